#include "core/cluster/admin/import_inspect.h"

#include <utility>

#include "core/cluster/control/copy_state.h"
#include "core/cluster/control/range_read.h"
#include "core/cluster/control/version_gate.h"
#include "core/graph/schema_proto.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/version_reader.h"

namespace graphdb::cluster::admin {

Task<absl::StatusOr<TargetFacts>> InspectTarget(control::JobRef job, v1::CopyState copy,
                                                control::ControlReplies replies,
                                                v1::ImportBegin file) {
  TargetFacts target;
  for (const v1::ShardControlReply& reply : replies) {
    target.written |= reply.written();
    target.held |= !reply.holds().empty();
    target.read_only |= reply.write_fence().enabled();
    target.migrates |= reply.live().role().mode() != v1::LIVE_NONE;
  }
  const bool decided = IsOfRows(file) ? target.written : IsCopyOf(copy, target.written, file);
  if (decided || target.migrates || control::IsPartial(copy)) co_return target;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await job->context.router.GetTimestamp());
  v1::ReadRequest read;
  read.set_read_ts(now.value());
  storage::KeyRange nodes = shard::AllKeysOf(storage::Tag::kNode);
  while (nodes.begin < nodes.end) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::ReadRangeResult page,
                                co_await control::ReadPage(job->context, read, &nodes));
    if (!page.entries().empty()) co_return target;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
  }
  target.empty = true;
  co_return target;
}

Task<absl::StatusOr<v1::LoadTarget>> DescribeLoadTarget(control::JobRef job) {
  GRAPHDB_CO_RETURN_IF_ERROR(
      (co_await control::AwaitRisingVersion(job->context,
                                            shard::VersionWith(&shard::Features::sorted_imports)))
          .status());
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(control::ControlReplies replies,
                              co_await control::ControlAll(job->context, nothing));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await job->context.MetaState());
  v1::LoadTarget described;
  for (const v1::SchemaIndex& index : meta.schema().indexes()) {
    if (!graph::IsConstraint(index.definition())) continue;
    *described.mutable_constraints()->add_indexes() = index.definition();
  }
  described.set_yielded_run(meta.copy().yielded_run());
  if (meta.copy().phase() != v1::COPY_IDLE) {
    described.set_yields(meta.copy().yields());
    described.set_obstacle(kOtherImportObstacle);
    described.set_run(meta.copy().run());
    described.set_rows_name(meta.copy().rows_name());
    described.set_versions_done(meta.copy().versions_done());
    co_return described;
  }
  v1::ImportBegin rows;
  rows.set_rows_name("any");
  GRAPHDB_CO_ASSIGN_OR_RETURN(const TargetFacts target,
                              co_await InspectTarget(job, meta.copy(), std::move(replies), rows));
  described.set_obstacle(ObstacleToRows(meta.cluster_version(), meta.copy(), target));
  co_return described;
}

}  // namespace graphdb::cluster::admin
