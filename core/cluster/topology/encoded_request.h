// A request to a shard as it is sent, with what the router has to know about it. A gateway loop
// encodes its requests and decodes the answers itself, so the node's loop only passes bytes on.
//
// Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/time.h"
#include "core/shard/shard_map.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

// What has come with the timestamps that a node has received.
struct TimestampNews {
  // Of the newest block: its election mark, and its last timestamp.
  uint64_t election_mark = 0;
  uint64_t marked_through = 0;
  // The highest of each.
  uint64_t id_floor = 0;
  uint32_t cluster_version = 0;
  uint64_t schema_revision = 0;
  uint64_t users_revision = 0;
};

struct EncodedRequest {
  enum class Kind : uint8_t {
    kOther,
    kRead,       // for the statements that read at `read_ts`
    kImagePage,  // which serves other statements too
    kCommit,     // also a prepare or a decision
    kReserve,    // except a release
  };

  ShardId shard;
  Epoch epoch;
  Kind kind = Kind::kOther;
  Timestamp read_ts = {};
  bool reads_copy = false;
  std::string body = {};
};

// kUnavailable if `map` lacks the shard.
absl::StatusOr<EncodedRequest> Encode(ShardId shard, v1::ShardRequest request,
                                      const shard::ShardMap& map, const TimestampNews& news);
// Decodes no more of a ShardResponse than it must. Unset if it is malformed.
std::optional<v1::ShardStatus> StatusOfResponse(const std::string& bytes);
// Reuses the memory of `*response`. An error is kUnavailable, as for a lost answer.
absl::Status DecodeResponse(const absl::StatusOr<std::string>& bytes, v1::ShardResponse* response);

}  // namespace graphdb::cluster
