// The job behind `snapshot create` and `export`: takes the hold, chooses the timestamp, and writes
// a full snapshot or a delta.
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/buggify.h"
#include "core/base/mutant.h"
#include "core/cluster/admin/carried_indexes.h"
#include "core/cluster/admin/delta.h"
#include "core/cluster/admin/file_stream.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/snapshot_source.h"
#include "core/cluster/control/hold.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/live/route.h"

namespace graphdb::cluster::admin {
namespace {

constexpr Duration kDawdlesFor = Duration::Seconds(2);

struct Plan {
  SnapshotHeader header;
  shard::ShardMap map;
  v1::Schema schema;                    // as ReadMeta found it
  std::shared_ptr<control::Hold> hold;  // null if the file has none
  std::string no_hold;                  // why not
};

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
  plan->header.cluster_id = context.identity.cluster_id;
  plan->header.num_shards = context.options.num_shards;
  plan->header.id_bound = meta.id_bound();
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
  SnapshotHeader& header = plan->header;
  GRAPHDB_CO_ASSIGN_OR_RETURN(header.at, co_await context.router.GetTimestamp());
  if (early != Timestamp()) header.at = early;
  // Read after the timestamp: an id that is in use at the timestamp was allocated before it.
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMeta(context, plan));
  header.indexes = InForceThroughout(before.schema(), plan->schema);
  if (plan->hold == nullptr) {
    Random random = context.env.random.Stream("cluster.snapshot", header.at.value());
    header.snapshot_id = absl::StrFormat("%032x", random.Next());
    co_return absl::OkStatus();
  }
  header.snapshot_id = plan->hold->id();
  if (delta) co_return absl::OkStatus();
  const absl::Status set = co_await plan->hold->SetTimestamp(header.at, header.id_bound,
                                                             schema::ToProto(header.indexes));
  co_return absl::IsFailedPrecondition(set) ? absl::OkStatus() : set;  // Finish reports that
}

// Repeats the header of an export that was interrupted, so that the file is the same.
Task<absl::Status> PlanResumedFile(const control::Context& context, std::string id, Plan* plan) {
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await control::ControlAll(context, nothing));
  const std::vector<control::HoldView> holds = control::MergeHolds(replies);
  const control::HoldView* const hold = control::FindHold(holds, id);
  if (hold == nullptr || hold->info.kind() != v1::HOLD_SNAPSHOT || hold->info.timestamp() == 0 ||
      !hold->info.lost().empty()) {
    co_return absl::FailedPreconditionError(
        absl::StrCat("export ", absl::CHexEscape(id.substr(0, 64)), " cannot be resumed, because ",
                     "it has no hold on this database; run the export again without --resume"));
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadMeta(context, plan));
  plan->header.at = Timestamp(hold->info.timestamp());
  plan->header.id_bound = hold->id_bound;
  plan->header.indexes = schema::FromProto(hold->indexes);
  plan->header.snapshot_id = id;
  plan->hold = control::Hold::Adopt(context, std::move(id));
  co_return co_await plan->hold->Renew();
}

control::JobResult WriteFull(control::JobRef job, SnapshotHeader header, shard::ShardMap map) {
  const control::Context& context = job->context;
  FileStream file(job);
  GRAPHDB_CO_RETURN_IF_ERROR(file.Begin(header));
  SnapshotSource source(context.router, context.env.workers, std::move(map), header.at,
                        context.options.snapshot_page_entries);
  const SnapshotSource::Visit add = [&file](const ElementVersion& e) { return file.Add(e); };
  while (!source.done()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await file.Flush(source.phase(), source.PhaseDone()));
    // As for a slow client.
    if (GRAPHDB_BUGGIFY("cluster.snapshot_dawdles")) {
      (void)co_await context.router.Sleep(kDawdlesFor);
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await source.Next(add));
  }
  co_return file.Finish();
}

control::JobResult PlanAndWrite(control::JobRef job, Plan* plan) {
  const v1::SnapshotRequest& request = job->request.snapshot();
  if (request.resume_id().empty()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await PlanNewFile(job->context, request.incremental(), plan));
  } else {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await PlanResumedFile(job->context, request.resume_id(), plan));
  }
  if (request.incremental()) co_return co_await WriteDelta(job, plan->header);
  co_return co_await WriteFull(job, plan->header, plan->map);
}

}  // namespace

control::JobResult Snapshot(control::JobRef job) {
  const v1::SnapshotRequest& request = job->request.snapshot();
  if (job->context.options.make_snapshot_writer == nullptr) {
    co_return absl::UnimplementedError("this program writes no snapshots");
  }
  if (request.incremental() && !request.resume_id().empty()) {
    co_return absl::InvalidArgumentError("only a full export can be resumed");
  }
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
    const bool resumable = request.resumable() || !request.resume_id().empty();
    if (plan.hold == nullptr) co_return last;
    if (resumable && plan.header.at != Timestamp()) {
      plan.hold->StopRenewing();
    } else {
      plan.hold->ReleaseInBackground();
    }
    co_return last;
  }
  if (plan.hold != nullptr) {
    const absl::Status finished = co_await plan.hold->Finish(plan.header.at);
    plan.no_hold = std::string(finished.message());
  }
  if (!plan.no_hold.empty()) {
    last->mutable_admin()->mutable_snapshot()->set_warning(absl::StrCat(
        "the file is complete, but the changes after it are not kept, so it cannot be the base of ",
        "a delta: ", plan.no_hold));
  }
  co_return last;
}

}  // namespace graphdb::cluster::admin
