// Compares one answer of a shard with a naive reading of the engine that it was served from, and
// says which data the answer depends on.
//
//   - Each key, holder of a unique key and element of a search is the version at the timestamp.
//   - A page of a range or a search lacks nothing and has nothing else.
//   - No key or range was read past the write intent of a transaction that may commit below it.
//
// What it does not see: the results of programs, counts, images, and searches for terms, vectors
// or constraints. ResultWatch still checks that they miss no commit.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/env/kv_engine.h"
#include "core/shard/node_filter.h"
#include "core/storage/keys.h"
#include "proto/shard.pb.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// The data on which some answers depend.
struct ReadData {
  std::vector<std::string> keys;
  std::vector<storage::KeyRange> ranges;
  std::vector<v1::NodeFilter> filters;
};

// The keys that were answered for, and the parts of the ranges that were.
void AddKeysAndRanges(const v1::ReadRequest& request, const v1::ReadResponse& response,
                      ReadData* data);
// All that the shard had to know at the timestamp.
ReadData DataOfAnswer(const v1::ReadRequest& request, const v1::ReadResponse& response);

// Scans are paid from `credit`, in entries of the engine, and are skipped while it is negative.
MaybeViolation CheckAnswer(const env::KvReader& engine, ShardId shard,
                           const v1::ReadRequest& request, const v1::ReadResponse& response,
                           int64_t* credit);

}  // namespace graphdb::sim
