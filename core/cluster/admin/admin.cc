#include "core/cluster/admin/admin.h"

#include <utility>

#include "core/base/mutant.h"
#include "core/cluster/admin/command_table.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/stats.h"
#include "core/cluster/api/client_call.h"
#include "core/cluster/backup/commands.h"
#include "core/cluster/live/commands.h"
#include "core/cluster/live/driver.h"
#include "core/cluster/live/side.h"
#include "core/cluster/replica/replica_scan.h"
#include "core/cluster/schema/advance.h"
#include "core/cluster/schema/key_sets.h"

namespace graphdb::cluster {
namespace {

// Longer than a job that waits for a scan ever pauses between two status requests.
constexpr Duration kScanAwaitedFor = admin::kSilentFor * 3;

v1::ErrorReason ReasonOf(absl::StatusCode code) {
  switch (code) {
    case absl::StatusCode::kDeadlineExceeded:
      return v1::TIMED_OUT;
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kDataLoss:
      return v1::WRONG_STATE;
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kUnimplemented:
      return v1::SEMANTIC;
    default:
      return v1::UNAVAILABLE_SHARD;
  }
}

v1::ClientResponse Failed(const absl::Status& status) {
  return ErrorResponse(status.code(), ReasonOf(status.code()), std::string(status.message()));
}

}  // namespace

Admin::Admin(const control::Context& context)
    : context_(context), driver_(std::make_unique<live::Driver>(context_)) {
  context_.wake_schema = [this] {
    if (context_.host.LeaderOf(kMetaGroup) == context_.options.self) AdvanceSchema();
  };
}

Admin::~Admin() = default;

void Admin::Run(v1::ClientRequest request, Reply reply, Backlog backlog) {
  const admin::Command* const command = admin::FindCommand(request.admin());
  if (command == nullptr) {
    reply(Failed(absl::InvalidArgumentError("this server does not know the admin request")));
    return;
  }
  control::Caller caller{std::move(reply), std::move(backlog), std::nullopt};
  if (request.timeout_ms() > 0) {
    caller.end = context_.env.clock.Monotonic() + Duration::Milliseconds(request.timeout_ms());
  }
  const auto job = std::make_shared<control::Job>(
      control::Job{context_, std::move(*request.mutable_admin()), std::move(caller)});
  Spawn(command->run(job), [job](absl::StatusOr<v1::ClientResponse> result) {
    v1::ClientResponse response = result.ok() ? *std::move(result) : Failed(result.status());
    response.set_last(true);
    job->caller.reply(std::move(response));
  });
}

void Admin::AdvanceSchema() {
  if (advancing_schema_ || schema::AllOnline(context_.host.Meta().schema()) ||
      GRAPHDB_MUTANT("rule-X6.leader-finishes")) {
    return;
  }
  advancing_schema_ = true;
  Spawn(schema::AdvanceAll(context_, key_builds_),
        [this](const absl::Status&) { advancing_schema_ = false; });
}

void Admin::TickAsMetaLeader() {
  driver_->EnsureRunning();
  backup_.Tick();
  feed_.Tick();
  AdvanceSchema();
  if (!advancing_keys_ && schema::HasKeyWork(context_.host.Meta()) &&
      !GRAPHDB_MUTANT("rule-X7.leader-builds")) {
    advancing_keys_ = true;
    Spawn(schema::AdvanceKeySets(context_, key_builds_), [this] { advancing_keys_ = false; });
  }
  if (ending_import_ || context_.host.Meta().copy().phase() != v1::COPY_ENDING) return;
  ending_import_ = true;
  Spawn(admin::EndDecidedImport(context_), [this](const absl::Status&) { ending_import_ = false; });
}

void Admin::Serve(v1::NodeRequest request, absl::AnyInvocable<void(v1::NodeResponse)> reply) {
  const bool checks = request.has_scan() || request.has_verify_files();
  Spawn(Answer(std::move(request)),
        [checks, reply = std::move(reply)](control::NodeAnswer answer) mutable {
          v1::NodeResponse refusal;
          if (!answer.ok() && !GRAPHDB_MUTANT("cluster.scan-failure-lost")) {
            refusal.set_refusal(std::string(answer.status().message()));
            refusal.set_damaged(checks && absl::IsDataLoss(answer.status()));
          }
          reply(answer.ok() ? *std::move(answer) : std::move(refusal));
        });
}

Task<control::NodeAnswer> Admin::Answer(v1::NodeRequest request) {
  v1::NodeResponse response;
  if (request.has_status()) {
    if (request.status().has_upgrade_hold() && context_.host.groups_started()) {
      Completion<void> saved;
      context_.host.MergeHold(request.status().upgrade_hold(),
                              [saved]() mutable { saved.Resolve(); });
      co_await saved;
    }
    *response.mutable_status() = admin::OwnStatus(context_);
    if (request.status().replicas()) *response.mutable_replicas() = admin::OwnReplicaLogs(context_);
    if (request.status().outages()) {
      for (v1::Outage& outage : context_.host.Outages()) {
        *response.mutable_status()->add_outages() = std::move(outage);
      }
    }
    NoteAwaited(Timestamp(request.status().awaits_scans_at()));
    if (const uint64_t revision = request.status().users_revision(); revision != 0) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await admin::AwaitOwnUsers(context_, revision));
    }
  } else if (request.has_replica_logs() || request.has_force_group()) {
    if (request.has_force_group()) {
      GRAPHDB_CO_RETURN_IF_ERROR(admin::ForceOwnGroup(context_, request.force_group()));
    }
    *response.mutable_replica_logs() = admin::OwnReplicaLogs(context_);
  } else if (request.has_scan()) {
    NoteAwaited(Timestamp(request.scan().timestamp()));
    co_return co_await ScanOrJoin(request.scan());
  } else if (request.has_verify_files()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(*response.mutable_verified_files(),
                                co_await file_verifier_.Poll(request.verify_files()));
  } else if (request.has_compact_log()) {
    co_return co_await admin::CompactOwnLog(context_);
  } else if (request.has_shard_map()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(*response.mutable_shard_map(), admin::OwnShardMap(context_));
  } else if (request.has_probe_target()) {
    response = co_await backup::Probe(context_, request.probe_target());
  } else if (request.has_live()) {
    response.set_live(co_await live::ServeAtDriver(*driver_, request.live()));
  } else if (request.has_question() && context_.options.answer_question != nullptr) {
    Completion<std::string> answered;
    context_.options.answer_question(request.question(), [answered](std::string answer) mutable {
      answered.Resolve(std::move(answer));
    });
    response.set_answer(co_await answered);
  }
  co_return response;
}

void Admin::NoteAwaited(Timestamp ts) {
  std::erase_if(awaited_, [this](const auto& noted) { return !IsAwaited(noted.first); });
  if (ts != Timestamp()) awaited_[ts] = context_.env.clock.Monotonic();
}

bool Admin::IsAwaited(Timestamp ts) const {
  const auto noted = awaited_.find(ts);
  return noted != awaited_.end() &&
         context_.env.clock.Monotonic() - noted->second < kScanAwaitedFor;
}

Task<control::NodeAnswer> Admin::ScanOrJoin(v1::ReplicaScanRequest request) {
  const std::string key = request.SerializeAsString();
  if (!scans_.try_emplace(key).second) {
    Completion<control::NodeAnswer> joined;
    scans_[key].push_back(joined);
    co_return co_await joined;
  }
  const control::NodeAnswer answer = co_await Scan(std::move(request));
  std::vector<Completion<control::NodeAnswer>> waiting = std::move(scans_[key]);
  scans_.erase(key);
  for (Completion<control::NodeAnswer>& joined : waiting) joined.Resolve(answer);
  co_return answer;
}

Task<control::NodeAnswer> Admin::Scan(v1::ReplicaScanRequest request) {
  const ShardId shard(static_cast<uint16_t>(request.shard()));
  const GroupHost* group = context_.host.Group(shard);
  if (group == nullptr || !group->running()) co_return absl::UnavailableError("no such replica");
  const Timestamp ts(request.timestamp());
  ReplicaScan scan(context_.options, context_.env, context_.router, *group,
                   request.newest() ? kMaxTimestamp : ts);
  if (request.applied() == 0) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await scan.SettleOnLeader(request.copied()));
  } else {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await scan.WaitApplied(LogIndex(request.applied())));
  }
  const std::function<bool()> awaited = [this, ts] { return IsAwaited(ts); };
  v1::NodeResponse response;
  GRAPHDB_CO_ASSIGN_OR_RETURN(*response.mutable_scan(),
                              co_await scan.Run(awaited, request.structure(), request.recount()));
  response.mutable_scan()->set_node(context_.identity.node);
  response.mutable_scan()->set_leader(request.applied() == 0);
  co_return response;
}

}  // namespace graphdb::cluster
