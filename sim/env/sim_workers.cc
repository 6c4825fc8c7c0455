#include "sim/env/sim_workers.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"

namespace graphdb::sim {
namespace {

// A job shows that it works by asking whether its slice is over. One that has asked so often
// without a pause ignores the answer.
constexpr uint32_t kFreeQuestions = 256;
constexpr uint32_t kQuestionsPerSlice = 4;
constexpr int kSlicesAfterStopMax = 16;  // a job that needs more is abandoned

}  // namespace

struct SimWorkers::Running {
  Lane lane = Lane::kRead;
  Owner owner = 0;
  const char* kind = "";
  Job work;
  Job done;
  std::unique_ptr<Fiber> fiber;                       // while a statement's work is under way
  const absl::FunctionRef<bool()>* wanted = nullptr;  // during a pause
  bool is_wanted = true;
  uint32_t questions = 0;
};

// Most jobs find an idle thread.
Duration SimWorkers::DrawDelay() {
  const Duration most = random_.Chance(1, 32) ? delay_max_ : delay_max_ / 100;
  return random_.UniformDuration(most + Duration::Nanoseconds(1));
}

void SimWorkers::Run(Lane lane, const char* kind, Job work, Job done) {
  Submit(lane, 0, kind, std::move(work), std::move(done));
}

void SimWorkers::RunFor(Owner owner, const char* kind, Job work, Job done) {
  Submit(Lane::kStatement, owner, kind, std::move(work), std::move(done));
}

void SimWorkers::Submit(Lane lane, Owner owner, const char* kind, Job work, Job done) {
  auto job = std::make_shared<Running>();
  job->lane = lane;
  job->owner = owner;
  job->kind = kind;
  job->work = std::move(work);
  job->done = std::move(done);
  scheduler_.Complete(DrawDelay(), kind, 0, [this, job = std::move(job)]() mutable {
    waiting_.push_back(std::move(job));
    Dispatch();
  });
}

SimWorkers::RunningRef SimWorkers::TakeNext() {
  std::array<bool, env::WorkerShares::kPriorityCount> has_job{};
  for (const RunningRef& job : waiting_) has_job[shares_.Of(job->owner)] = true;
  const auto priority = shares_.Next(has_job);
  const auto next = std::ranges::find_if(
      waiting_, [&](const RunningRef& job) { return shares_.Of(job->owner) == priority; });
  RunningRef job = std::move(*next);
  waiting_.erase(next);
  return job;
}

void SimWorkers::Dispatch() {
  while (occupied_ < threads() && !waiting_.empty()) {
    const RunningRef job = TakeNext();
    const bool is_slow = job->lane == Lane::kBackground && background_job_time_ > Duration();
    blocked_for_ = is_slow ? background_job_time_ : Duration();
    if (is_slow) ++slow_jobs_[job->kind];
    if (!Advance(job)) {
      ++occupied_;
      shares_.Charge(shares_.Of(job->owner), kSlice);
      scheduler_.Complete(kSlice + blocked_for_, "worker.slice", 0, [this, job] { EndSlice(job); });
    } else if (blocked_for_ == Duration()) {
      scheduler_.Complete(DrawDelay(), "worker.done", 0, [job] { job->done(); });
    } else {
      if (!is_slow) GRAPHDB_COVER("sim_disk.worker_blocked");
      ++occupied_;
      scheduler_.Complete(blocked_for_, "worker.done", 0, [this, job] {
        --occupied_;
        Dispatch();
        job->done();
      });
    }
  }
}

uint64_t SimWorkers::SlowJobs(absl::string_view kind) const {
  const auto found = slow_jobs_.find(kind);
  return found == slow_jobs_.end() ? 0 : found->second;
}

void SimWorkers::Block(Duration until, Duration latency) {
  blocked_for_ =
      std::max(blocked_for_, std::max(until - scheduler_.loop().now(), Duration()) + latency);
}

bool SimWorkers::Advance(const RunningRef& ref) {
  Running& job = *ref;
  if (job.lane != Lane::kStatement) {
    job.work();
    return true;
  }
  const bool begins = job.fiber == nullptr;
  if (begins) {
    job.fiber = spare_fiber_ != nullptr ? std::move(spare_fiber_) : std::make_unique<Fiber>();
    long_jobs_.push_back(ref);
  }
  on_fiber_ = &job;
  const bool ended = begins ? job.fiber->Start(&job.work) : job.fiber->Resume();
  on_fiber_ = nullptr;
  if (!ended) return false;
  std::erase(long_jobs_, ref);
  spare_fiber_ = std::move(job.fiber);
  return true;
}

void SimWorkers::Stop() {
  stopped_ = true;
  for (const RunningRef& job : std::exchange(long_jobs_, {})) {
    job->is_wanted = false;
    for (int slice = 0; slice < kSlicesAfterStopMax; ++slice) {
      if (Advance(job)) break;
    }
  }
}

void SimWorkers::EndSlice(const RunningRef& job) {
  --occupied_;
  if (job->wanted == nullptr) {
    waiting_.push_front(job);
  } else {
    job->is_wanted = (*std::exchange(job->wanted, nullptr))();
    waiting_.push_back(job);
  }
  Dispatch();
}

bool SimWorkers::SliceIsOver() {
  if (on_fiber_ != nullptr && ++on_fiber_->questions > kFreeQuestions &&
      on_fiber_->questions % kQuestionsPerSlice == 0) {
    on_fiber_->fiber->Suspend();
  }
  return stopped_ || random_.Chance(1, kQuestionsPerSlice);
}

bool SimWorkers::Pause(absl::FunctionRef<bool()> wanted) {
  GRAPHDB_CHECK(on_fiber_ != nullptr) << "only the job of a statement may pause";
  Running& job = *on_fiber_;
  job.wanted = &wanted;
  job.questions = 0;
  job.fiber->Suspend();
  return job.is_wanted;
}

}  // namespace graphdb::sim
