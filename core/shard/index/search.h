// Search: one page of the nodes of a shard that match a filter at a timestamp.
//
// It reads the filter's index if the shard has built it. Otherwise it tests the nodes of the label,
// or all nodes, in the order of their keys. A cursor is one byte for that choice and a position
// (core/shard/index/entries.h), so a search continues in the way that it began.
//
// Pure functions of the reader; thread-safe.
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "core/env/kv_engine.h"
#include "core/graph/node_program.h"
#include "proto/records.pb.h"

namespace graphdb::shard {

inline constexpr char kByIndex = 'i';
inline constexpr char kByNode = 'n';

struct SearchLimits {
  size_t nodes_max = 0;
  size_t bytes_max = 0;
};

absl::Status CheckSearch(const v1::SearchNodes& search);

absl::StatusOr<v1::SearchResult> Search(const env::KvReader& reader, ShardId shard,
                                        const v1::ShardStateRecord& state,
                                        const v1::SearchNodes& search, Timestamp ts,
                                        const SearchLimits& limits);

// Replaces the nodes of `result` with the program's output or failure.
absl::Status Reduce(const graph::RunNodeProgram& run, const std::string& program,
                    const graph::ReadRelationships& relationships, v1::SearchResult* result);

}  // namespace graphdb::shard
