#include "sim/world/restore_program.h"

#include <utility>

#include "sim/env/sim_bulk_load.h"

namespace graphdb::sim {
namespace {

class IdleProgram : public Program {
 public:
  absl::Status Start() override { return absl::OkStatus(); }
  void HandleClient(v1::ClientRequest, Reply reply) override {
    v1::ClientResponse response;
    response.set_last(true);
    response.mutable_error()->set_code(static_cast<int32_t>(absl::StatusCode::kUnavailable));
    response.mutable_error()->set_reason(v1::FORMING);
    reply(std::move(response));
  }
  void VisitReplicas(absl::FunctionRef<void(const ReplicaView&)>) const override {}
};

class JobSource : public env::ImportSource {
 public:
  explicit JobSource(RestoreJob* job) : job_(*job) {}
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override {
    // Never as often in a row as makes a restore give up.
    const bool fails = job_.rng.Chance(job_.read_error_percent, 100) &&
                       failed_in_a_row_ + 1 < migrate::Restore::kTriesMax;
    failed_in_a_row_ = fails ? failed_in_a_row_ + 1 : 0;
    if (fails) return absl::UnavailableError("the file can't be read now (injected)");
    if (offset >= job_.file.size()) return std::string();
    return job_.file.substr(offset, bytes);
  }

 private:
  RestoreJob& job_;
  int failed_in_a_row_ = 0;
};

class RestoreProgram final : public IdleProgram {
 public:
  RestoreProgram(RestoreJob* job, env::Env& env)
      : job_(*job),
        env_(env),
        source_(job),
        load_(env.kv, env.scheduler, job->batch),
        derived_load_(env.kv, env.scheduler, job->batch) {}

  absl::Status Start() override {
    migrate::Restore::Options options;
    options.incremental = job_.incremental;
    options.force_consistency = job_.force_consistency;
    options.limits = LimitsOf(job_);
    const auto restore = std::make_shared<migrate::Restore>(
        migrate::Restore::Ports{source_, env_.kv, load_, env_.scheduler, nullptr,
                                job_.derives ? &derived_load_ : nullptr},
        std::move(options), [this](absl::StatusOr<storage::RestoreMarker> marker) {
          job_.outcome = restore_->outcome();
          job_.result = std::move(marker);
        });
    restore_ = restore.get();
    restore->Start();
    return absl::OkStatus();
  }

 private:
  RestoreJob& job_;
  env::Env& env_;
  JobSource source_;
  SimBulkLoad load_;
  SimBulkLoad derived_load_;
  const migrate::Restore* restore_ = nullptr;  // lives until it has reported its result
};

}  // namespace

migrate::Restore::Limits LimitsOf(const RestoreJob& job) {
  migrate::Restore::Limits limits;
  limits.compare_entries = job.batch;
  limits.piece_bytes = uint64_t{job.batch} * 200;
  return limits;
}

std::unique_ptr<Program> MakeRestoreProgram(RestoreJob* job, env::Env& env) {
  return std::make_unique<RestoreProgram>(job, env);
}

std::unique_ptr<Program> MakeIdleProgram() { return std::make_unique<IdleProgram>(); }

}  // namespace graphdb::sim
