// The pages of the scan of a constraint, one function for each stage (v1::ScanMark::Stage).
//
// Each page is read at a timestamp of its own, so that a scan may take any time. That misses
// nothing, because no new violation can be committed, and writers maintain the unique keys.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/control/context.h"
#include "core/txn/client/key_build.h"
#include "core/txn/client/property_constraints.h"
#include "core/txn/client/search_pages.h"

namespace graphdb::cluster::schema {

// What it refers to outlives the page.
struct PageRequest {
  const control::Context& context;
  txn::TransactionManager& manager;
  const v1::IndexDefinition& constraint;
  std::optional<std::string> cursor;  // unset for the first page
  uint32_t limit = 0;                 // of each shard
};

struct ScannedPage {
  std::optional<std::string> next;  // unset after the last page
  std::optional<txn::Breach> breach;
  txn::KeyBuildStep::Outcome keys = txn::KeyBuildStep::Outcome::kDone;
  Timestamp read_at;
  // Of FindNeighbors: the entries that it has passed, and an estimate of all.
  uint64_t entries = 0;
  uint64_t expected = 0;
};

using KeyBatches = std::map<ShardId, txn::KeyHolders>;

// A page of WriteKeys that is not committed yet. It must not outlive the manager.
struct KeyPage {
  ScannedPage scanned;
  std::vector<std::unique_ptr<txn::DistributedTransaction>> writers;  // one for each shard
  KeyBatches batches;
};

// Tests each element against an existence, type or key constraint.
txn::AsyncOr<ScannedPage> TestElements(PageRequest request);
// Merges the index entries of all shards, and reads only the elements that share an index key.
txn::AsyncOr<ScannedPage> FindNeighbors(PageRequest request);
// Requires that no two nodes share a value. Each shard gets its keys in one transaction.
// Meanwhile it may read the next page into `ahead`, which the call for that page takes. The read
// and each commit are steps of the budget for background work.
txn::AsyncOr<ScannedPage> WriteKeys(PageRequest request, v1::KeySet set,
                                    std::optional<KeyPage>* ahead);

// The most elements that a page takes from each shard.
uint32_t ElementsPerPage(const control::Context& context);
// The unique keys of a page of nodes at `ts`, for SortedKeys. The page has the size of a step of
// the budget for background work.
txn::AsyncOr<txn::PartResults> ReadPackedKeys(const control::Context& context,
                                              const v1::IndexDefinition& constraint, Timestamp ts,
                                              std::optional<std::string> cursor);

// How far a cursor of TestElements, WriteKeys or ReadPackedKeys has come, from 0 to 1.
double ShareBefore(const shard::ShardMap& map, const std::string& cursor);

}  // namespace graphdb::cluster::schema
