// The oracle `caches`: what a node's caches hold is what its engine holds. No function may be
// called while the node installs a snapshot.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/replica/record_cache.h"
#include "core/shard/index/vector_search.h"
#include "core/storage/adjacency_cache.h"
#include "core/storage/node_cache.h"
#include "core/txn/leader/short_lists.h"
#include "sim/check/history.h"

namespace graphdb::sim {

MaybeViolation CheckCachedNode(const env::KvReader& engine, const storage::NodeCache& cache,
                               const std::string& key);  // of a node, or a unique key
MaybeViolation CheckCachedList(const env::KvReader& engine, const std::string& prefix,
                               const storage::AdjacencyList& list);
// Does not see a cached record that the engine has deleted.
MaybeViolation CheckCachedRecords(const env::KvReader& engine, const cluster::RecordCache& cache);
// `name` is as shard::VectorPartName makes it.
MaybeViolation CheckVectorPart(const env::KvReader& engine, ShardId shard, const std::string& name,
                               const shard::VectorPart& part);
MaybeViolation CheckShortList(const env::KvReader& engine, ShardId shard,
                              const txn::ShortLists::Subject& subject, const txn::ShortList& list);

}  // namespace graphdb::sim
