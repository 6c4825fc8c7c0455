#include "core/shard/index/edge_changes.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/journal.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

constexpr Threshold kJournalEdgeLookupsMin{"journal-edge-lookups", 8};
// Reading this many ids of the journal, or one record, takes less time than a lookup.
constexpr size_t kJournalIdsPerLookup = 32;

}  // namespace

absl::StatusOr<EdgeChanges> EdgeChanges::Since(const env::KvReader& reader, ShardId shard,
                                               const v1::ShardStateRecord& state, Timestamp ts,
                                               size_t lookups) {
  EdgeChanges changes;
  if (lookups < kJournalEdgeLookupsMin() || !FeaturesOf(state).bulk_writes ||
      !JournalCovers(state.indexes(), ts)) {
    return changes;
  }
  std::vector<uint64_t> nodes;
  size_t cost = 0;
  const auto gives_up = [&](const v1::JournalRecord& record) -> absl::StatusOr<bool> {
    const auto ids = static_cast<size_t>(record.edge_nodes_size() + record.nodes_size());
    cost += 1 + ids / kJournalIdsPerLookup;
    if (!GRAPHDB_MUTANT("rule-X3.journal-names-edges")) {
      nodes.insert(nodes.end(), record.edge_nodes().begin(), record.edge_nodes().end());
    }
    return cost > lookups;
  };
  GRAPHDB_ASSIGN_OR_RETURN(const bool unknown, AnyCommitAfter(reader, shard, ts, gives_up));
  if (unknown) return changes;
  GRAPHDB_COVER("shard.edges_validated_by_journal");
  absl::c_sort(nodes);
  changes.nodes_ = std::move(nodes);
  return changes;
}

bool EdgeChanges::MayInclude(absl::string_view logical_key) const {
  return !nodes_.has_value() || !IsEdgeKey(logical_key) ||
         absl::c_binary_search(*nodes_, IdAt(EdgePrefixOf(logical_key)).value());
}

bool EdgeChanges::MayInclude(const storage::KeyRange& range) const {
  return !nodes_.has_value() || !IsWithinEdgesOfNode(range) || MayInclude(range.begin);
}

}  // namespace graphdb::shard
