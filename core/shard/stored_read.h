// ReadStored: answers a read from what a replica has stored. The caller has made sure that every
// commit at or below the timestamp is applied (rules T2 and T3).
//
// It changes nothing but the caches in ReadOptions, and any thread may call it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/graph/node_program.h"
#include "core/storage/adjacency_cache.h"
#include "core/storage/keys.h"
#include "core/storage/node_cache.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

class IntentFinder;
struct SearchAids;

// A ReadRequest that has been checked.
struct StoredRead {
  std::vector<std::string> keys;
  std::vector<storage::KeyRange> ranges;
  std::vector<uint32_t> limits;  // of entries, for each range; 0: none
  bool plain_scan = false;
  bool for_copy = false;      // the ranges are a page of a snapshot or a backfill
  bool packed = false;        // the ranges are answered with ReadRangeResult.packed
  bool packed_found = false;  // the keys are answered with ReadResponse.packed_found
  std::optional<v1::SearchNodes> search;
  std::vector<v1::CountElements> counts;
  std::optional<v1::ImageRead> image;
  std::vector<uint64_t> void_sets;   // the unique keys of these generations are answered as blank
  std::vector<std::string> holders;  // further nodes, for ReadResponse.packed_holders
  // During an import, elements are read at a timestamp of the source, which may be below those of
  // their unique keys. The keys are then read at this one.
  std::optional<Timestamp> unique_keys_ts;
};

struct ReadOptions {
  ShardId shard;
  uint32_t entries_max = 0;  // of a range or a search
  size_t bytes_max = 0;      // of the response
  bool shortest = false;     // answers as little as it may
  graph::RunNodeProgram run_program;
  // Each may be null. They must be of the state that the reader shows.
  storage::AdjacencyCache* cache = nullptr;
  storage::NodeCache* nodes = nullptr;
  SearchAids* aids = nullptr;
};

absl::StatusOr<v1::ReadResponse> ReadStored(const env::KvReader& reader, const StoredRead& read,
                                            Timestamp ts, const ReadOptions& options);

// The keys of the nodes in `slots` that the unique keys of a small read name at `ts`. Reading them
// along with it saves the gateway a round trip.
absl::StatusOr<std::vector<std::string>> LocalHolders(storage::NodeReader keys,
                                                      const storage::SlotSet& slots,
                                                      const StoredRead& read, Timestamp ts);

// Transactions that are undecided and may commit something at or below `ts` that `read` would see.
// If there are any, it returns at least one, but not necessarily all.
absl::StatusOr<std::set<Timestamp>> BlockersOf(const IntentFinder& intents, const StoredRead& read,
                                               Timestamp ts);

}  // namespace graphdb::shard
