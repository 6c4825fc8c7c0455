#include "core/txn/leader/changes.h"

#include <algorithm>

#include "core/shard/index/edge_changes.h"
#include "core/shard/index/journal.h"
#include "core/shard/records.h"
#include "core/shard/rewrites.h"
#include "core/shard/shard_pages.h"

namespace graphdb::txn {

bool IsUnchanged(const LocalReplica& replica, Timestamp since, const shard::Touched& touched,
                 const shard::NodeFilters& filters) {
  const shard::ShardStateView& view = replica.state();
  // Below these, versions may have been collected, or copied without a record in the journal.
  if (since < std::max({view.start_ts_floor, view.read_floor, view.serves_from})) return false;
  if (view.import.step() != v1::IMPORT_NONE && view.import.step() != v1::IMPORT_END) return false;
  const ShardId shard = replica.options().shard;
  const bool only_keys = touched.ranges.empty() && filters.empty() && view.last_rewrite <= since;
  const auto keys_are_unchanged = [&](const shard::EdgeChanges* edges) {
    const auto versions = shard::LookUpKeys(replica.engine(), since, touched,
                                            {.nodes = replica.options().nodes, .edges = edges});
    return versions.ok() && !versions->newer.has_value();
  };
  const size_t stored_edges = touched.StoredEdges();
  if (only_keys && stored_edges == 0) return keys_are_unchanged(nullptr);
  const auto state = shard::GetRecord<v1::ShardStateRecord>(replica.engine(), "shard state",
                                                            shard::StateKey(shard));
  if (!state.ok() || !state->has_value()) return false;
  const auto edges =
      shard::EdgeChanges::Since(replica.engine(), shard, **state, since, stored_edges);
  if (!edges.ok() || !keys_are_unchanged(&*edges)) return false;
  const auto rewritten = shard::RewrittenAfter(replica.engine(), shard, **state, since, touched);
  if (!rewritten.ok() || rewritten->has_value()) return false;
  const shard::ChangeFinder changes(replica.engine(), shard, **state, since,
                                    shard::ShardPages().range_entries);
  return !changes.InRanges(touched.ranges, *edges).value_or(true) &&
         changes.InFilters(filters).value_or(shard::Finding::kChanged) ==
             shard::Finding::kUnchanged;
}

}  // namespace graphdb::txn
