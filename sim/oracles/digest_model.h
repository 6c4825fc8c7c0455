// The digest of a shard in a live migration (rule M3), computed without the code that maintains it.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "absl/strings/string_view.h"
#include "proto/shard.pb.h"

namespace graphdb::sim {

// `key` is a logical key. The counts wrap around.
void AddToDigest(absl::string_view key, absl::string_view value, v1::ShardDigest* digest);
void RemoveFromDigest(absl::string_view key, absl::string_view value, v1::ShardDigest* digest);

// The hash and the counts.
std::string DigestText(const v1::ShardDigest& digest);

}  // namespace graphdb::sim
