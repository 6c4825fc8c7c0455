// ReadImagePage: a page of a shard's elements for a gateway's read cache, either all of them or
// those that have changed between two timestamps (rules R1 and R2).
//
// The journal names the nodes at which something was written, and their versions say what. A
// relationship is found at its start node only, so many incoming ones cost nothing.
//
// Pure function over a reader; thread-safe.
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "proto/records.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::shard {

// A page ends after about so many keys or bytes.
struct ImageLimits {
  size_t keys_max = 0;
  size_t bytes_max = 0;
};

// As in ImagePage.
std::string LineageOf(const v1::ShardStateRecord& state);

absl::StatusOr<v1::ImagePage> ReadImagePage(const env::KvReader& reader, ShardId shard,
                                            const v1::ShardStateRecord& state,
                                            const v1::ImageRead& read, Timestamp ts,
                                            const ImageLimits& limits);

}  // namespace graphdb::shard
