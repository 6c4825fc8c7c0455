// The job behind `snapshot create` and `export`: takes the hold, chooses the timestamp, and writes
// a full snapshot or a delta.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/buggify.h"
#include "core/base/mutant.h"
#include "core/cluster/admin/carried_indexes.h"
#include "core/cluster/admin/delta.h"
#include "core/cluster/admin/file_stream.h"
#include "core/cluster/admin/history.h"
#include "core/cluster/admin/holds.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/spare_holds.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/snapshot_source.h"
#include "core/cluster/live/route.h"

namespace graphdb::cluster::admin {
namespace {

constexpr Duration kDawdlesFor = Duration::Seconds(2);

struct Plan {
  snapshot::SnapshotHeader header;
  shard::ShardMap map;
  v1::Schema schema;                     // as ReadMeta found it
  std::vector<graph::UserRecord> users;  // likewise
  std::shared_ptr<control::Hold> hold;   // null if the file has none
  std::string no_hold;                   // why not
};

absl::Status RecoveredError() {
  return absl::AbortedError(
      "`cluster recover` began a new history while the file was written; create a full snapshot");
}

Task<absl::Status> ReadMeta(const control::Context& context, Plan* plan) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  // Not the node's own map: a node that has just joined has none yet.
  absl::StatusOr<shard::ShardMap> map = shard::ShardMap::FromProto(meta.map());
  if (GRAPHDB_MUTANT("cluster.snapshot-own-map")) map = shard::ShardMap(context.router.map());
  if (!map.ok()) co_return absl::UnavailableError(map.status().message());
  // The graph has already been replaced, and the constraints are still those of the earlier one.
  if (meta.copy().phase() == v1::COPY_ENDING && meta.copy().has_next_indexes()) {
    co_return absl::UnavailableError("an import is ending");
  }
  plan->map = *std::move(map);
  plan->schema = meta.schema();
  plan->header.cluster = absl::BytesToHexString(context.identity.cluster_id);
  plan->header.created_by = context.options.program;
  plan->header.shards = context.options.num_shards;
  plan->header.id_bound = meta.id_bound();
  plan->header.history = HistoryOf(meta);
  plan->users = control::UsersOf(meta);
  co_return absl::OkStatus();
}

// The hold comes first, so that every commit above the timestamp is in the change log (rule C1).
Task<absl::Status> PlanNewFile(const control::Context& context, bool delta, Plan* plan) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView before, co_await context.MetaState());
  Timestamp early;
  if (GRAPHDB_MUTANT("rule-C1.hold-first")) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(early, co_await context.router.GetTimestamp());
  }
  plan->hold = delta ? control::Hold::ForDelta(context) : control::Hold::ForSnapshot(context);
  const absl::Status taken = co_await plan->hold->Take();
  if (absl::IsFailedPrecondition(taken)) {
    plan->hold = nullptr;
    plan->no_hold = std::string(taken.message());
  } else if (!taken.ok()) {
    co_return taken;
  }
  snapshot::SnapshotHeader& header = plan->header;
  GRAPHDB_CO_ASSIGN_OR_RETURN(header.to_seq, co_await context.router.GetTimestamp());
  if (early != Timestamp()) header.to_seq = early;
  // A commit at a spare timestamp may still use a later id, so readers also cover the elements.
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMeta(context, plan));
  if (header.history != HistoryOf(before)) co_return RecoveredError();
  header.indexes = schema::InForceThroughout(before.schema(), plan->schema);
  if (plan->hold == nullptr) {
    Random random = context.env.random.Stream("cluster.snapshot", header.to_seq.value());
    header.snapshot_id = absl::StrFormat("%032x", random.Next());
    co_return absl::OkStatus();
  }
  header.snapshot_id = plan->hold->id();
  if (delta) co_return absl::OkStatus();
  const absl::Status set = co_await plan->hold->SetTimestamp(header.to_seq, header.id_bound,
                                                             schema::ForHold(header.indexes));
  co_return absl::IsFailedPrecondition(set) ? absl::OkStatus() : set;  // Finish reports that
}

// Repeats the header of an export that was interrupted, so that the file is the same.
Task<absl::Status> PlanResumedFile(const control::Context& context, std::string id, Plan* plan) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<control::HoldView> holds,
                              co_await ListHolds(context));
  const control::HoldView* const hold = control::FindHold(holds, id);
  if (hold == nullptr || hold->info.kind() != v1::HOLD_SNAPSHOT || hold->info.timestamp() == 0 ||
      !hold->info.lost().empty()) {
    co_return absl::FailedPreconditionError(
        absl::StrCat("export ", absl::CHexEscape(id.substr(0, 64)), " cannot be resumed, because ",
                     "it has no hold on this database; run the export again without --resume"));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMeta(context, plan));
  if (hold->info.timestamp() < plan->header.history.forked_at.value()) co_return RecoveredError();
  plan->header.to_seq = Timestamp(hold->info.timestamp());
  plan->header.id_bound = hold->id_bound;
  plan->header.indexes = schema::FromProto(hold->indexes);
  if (!hold->indexes.digest().empty()) {
    plan->header.indexes = schema::FromProto(schema::InForce(plan->schema));
    if (schema::ForHold(plan->header.indexes).digest() != hold->indexes.digest()) {
      co_return absl::FailedPreconditionError(
          absl::StrCat("export ", id, " cannot be resumed, because indexes or constraints have ",
                       "changed; run the export again without --resume"));
    }
  }
  plan->header.snapshot_id = id;
  plan->hold = control::Hold::Adopt(context, std::move(id));
  co_return co_await plan->hold->Renew();
}

control::JobResult WriteFull(control::JobRef job, snapshot::SnapshotHeader header,
                             shard::ShardMap map) {
  const control::Context& context = job->context;
  FileStream file(job, header);
  control::SnapshotSource source(context, std::move(map), header.to_seq);
  source.YieldToClients();
  const control::SnapshotSource::Visit add = [&file](const snapshot::SnapshotRecord& e) {
    return file.Add(e);
  };
  while (!source.done()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await file.Flush(source.phase(), source.PhaseDone()));
    // As for a slow client.
    if (GRAPHDB_BUGGIFY("cluster.snapshot_dawdles")) {
      co_await context.router.Sleep(kDawdlesFor);
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await source.Next(add));
  }
  co_return file.Finish();
}

control::JobResult PlanAndWrite(control::JobRef job, Plan* plan) {
  const v1::SnapshotRequest& request = job->request.snapshot();
  if (request.incremental()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await ReleaseSpareHolds(job->context, request.base_id()));
  }
  if (request.resume_id().empty()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await PlanNewFile(job->context, request.incremental(), plan));
  } else {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await PlanResumedFile(job->context, request.resume_id(), plan));
  }
  if (request.users() == v1::SnapshotRequest::USERS_INCLUDE) plan->header.users = plan->users;
  auto write = request.incremental() ? WriteDelta(job, plan->header)
                                     : WriteFull(job, plan->header, plan->map);
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::ClientResponse last, co_await std::move(write));
  // The footer is held back, because the shards may have been read in different histories.
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView after, co_await job->context.MetaState());
  if (HistoryOf(after) != plan->header.history) co_return RecoveredError();
  co_return last;
}

bool IsExport(const v1::SnapshotRequest& request) {
  return request.resumable() || !request.resume_id().empty();
}

absl::Status CheckSnapshotRequest(const v1::SnapshotRequest& request) {
  if (request.incremental() && !request.resume_id().empty()) {
    return absl::InvalidArgumentError("only a full export can be resumed");
  }
  if (!v1::SnapshotRequest::Users_IsValid(request.users())) {
    return absl::InvalidArgumentError(
        absl::StrCat("users: got ", request.users(), ", expected USERS_INCLUDE or USERS_OMIT"));
  }
  if (request.users() == v1::SnapshotRequest::USERS_INCLUDE && IsExport(request)) {
    return absl::InvalidArgumentError("an export that can be resumed cannot include the users");
  }
  return absl::OkStatus();
}

// Finishes the hold of a complete file. Returns the warning for the client, which may be empty.
Task<std::string> Conclude(control::JobRef job, Plan* plan) {
  const v1::SnapshotRequest& request = job->request.snapshot();
  if (plan->hold != nullptr) {
    const absl::Status finished = co_await plan->hold->Finish(plan->header.to_seq);
    plan->no_hold = std::string(finished.message());
  }
  std::vector<std::string> warnings;
  if (!plan->no_hold.empty()) {
    std::string text =
        co_await WarningWithoutHold(job->context, plan->header.to_seq, plan->no_hold);
    warnings.push_back(std::move(text));
  }
  if (request.users() == v1::SnapshotRequest::USERS_UNSET && !IsExport(request) &&
      !plan->users.empty()) {
    warnings.emplace_back(
        "the file lacks the users, so a database that is restored from it is open to everyone; "
        "create backups with a current graphdb-cli");
  }
  co_return absl::StrJoin(warnings, "; ");
}

}  // namespace

control::JobResult Snapshot(control::JobRef job) {
  const v1::SnapshotRequest& request = job->request.snapshot();
  GRAPHDB_CO_RETURN_IF_ERROR(CheckSnapshotRequest(request));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MigrationRoute role,
                              co_await live::ConfirmedRole(job->context));
  if (role.role() == v1::MigrationRoute::FOLLOWER) {
    co_return absl::FailedPreconditionError(
        "this database is not the primary of its live migration; take the snapshot or export from "
        "the primary, which `graphdb-cli cluster status` names");
  }
  if (role.role() == v1::MigrationRoute::PAUSED) {
    co_return absl::UnavailableError(
        "a live migration has paused this database to switch its primary; if that does not end, "
        "see `graphdb-cli migrate status` on the new cluster");
  }
  Plan plan;
  absl::StatusOr<v1::ClientResponse> last = co_await PlanAndWrite(job, &plan);
  if (!last.ok()) {
    if (plan.hold == nullptr) co_return last;
    if (IsExport(request) && plan.header.to_seq != Timestamp()) {
      plan.hold->StopRenewing();
    } else {
      plan.hold->ReleaseInBackground();
    }
    co_return last;
  }
  const std::string warning = co_await Conclude(job, &plan);
  last->mutable_admin()->mutable_snapshot()->set_warning(warning);
  co_return last;
}

}  // namespace graphdb::cluster::admin
