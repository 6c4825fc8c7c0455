// ShardClient: how the gateway side of a node reaches shards, timestamps and
// ids. core/cluster implements it with routing, leader hints and retries.
//
// Contract of Send:
//   1. It goes to the leader of `shard`; `shard` and `epoch` of the request are
//      filled in here. NOT_LEADER and BUSY are tried again until the client's
//      own limit (about 2 s): every ShardRequest may safely be sent twice.
//   2. An error status means: no answer; the request may have had its effect,
//      or may have it later. A ShardResponse with any other status is final.
//
// Contract of all: every task ends, also when the node drains. Whether one ends
// inside the call that started it is left open.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/random.h"
#include "core/env/task.h"
#include "core/env/time.h"
#include "core/graph/element.h"
#include "core/shard/cluster_version.h"
#include "core/shard/shard_map.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

// [first, first + count).
struct IdBlock {
  uint64_t first = 0;
  uint32_t count = 0;
};

// A timestamp, and how many of those that follow it were issued with it.
struct TimestampBlock {
  Timestamp first;
  uint32_t spares = 0;
};

class ShardClient {
 public:
  virtual ~ShardClient() = default;
  virtual Task<absl::StatusOr<v1::ShardResponse>> Send(ShardId shard, v1::ShardRequest request) = 0;
  // A client that lasts as long as the node, for a request that nobody may wait for.
  virtual ShardClient& Lasting() { return *this; }
  // Between these two calls, reads at `ts` belong to a statement that has a timeout of its own.
  // They wait for a busy leader until `*stop` is an error, and then no longer for any.
  virtual void BeginReads(Timestamp ts, const absl::Status* stop) {}
  virtual void EndReads(Timestamp ts, const absl::Status* stop) {}
  // Issued after the call. kUnavailable.
  virtual Task<absl::StatusOr<Timestamp>> GetTimestamp() = 0;
  // Likewise, with at most `spares` more.
  virtual Task<absl::StatusOr<TimestampBlock>> GetTimestampBlock(uint32_t spares) {
    const absl::StatusOr<Timestamp> first = co_await GetTimestamp();
    if (!first.ok()) co_return first.status();
    co_return TimestampBlock{*first};
  }
  virtual Task<absl::StatusOr<IdBlock>> AllocateIds(uint32_t count) = 0;
  // Ids that were allocated at or below this value must not be used: an import may have brought
  // the same ids. Current as of the last timestamp that was received.
  virtual uint64_t IdFloor() const { return 0; }
  // The next two are current as of the last timestamp that was received.
  virtual uint32_t ClusterVersion() const { return shard::kFirstClusterVersion; }
  virtual Task<absl::StatusOr<std::shared_ptr<const v1::Schema>>> Schema() {
    co_return std::make_shared<const v1::Schema>();
  }
  shard::Features features() const { return {ClusterVersion()}; }
  // Whether this node holds the cluster version back.
  virtual bool HoldsVersion() const { return false; }
  // Whether the cluster has no other node, which could be waiting for this one.
  virtual bool IsOnlyNode() const { return false; }
  // When the gateway of another loop of this node last began a transaction, as of the last answer.
  virtual std::optional<Instant> LastStartOnOtherLoop() const { return std::nullopt; }
  // Runs here what shards below cluster version 3 cannot (core/graph/node_program.h).
  virtual absl::StatusOr<std::string> RunProgram(absl::string_view program,
                                                 std::vector<graph::Node> nodes) {
    return absl::UnimplementedError("this client cannot run programs");
  }
  virtual Task<void> Sleep(Duration duration) = 0;
  virtual Instant Now() const = 0;
  // The newest map this node knows of; not empty once the cluster is founded.
  virtual const shard::ShardMap& map() const = 0;
};

using ShardRequests = std::vector<std::pair<ShardId, v1::ShardRequest>>;
using ShardAnswers = std::vector<absl::StatusOr<v1::ShardResponse>>;
// Sends all at once. The answers are in the order of the requests.
Task<ShardAnswers> SendAll(ShardClient& client, ShardRequests requests);

}  // namespace graphdb::txn
