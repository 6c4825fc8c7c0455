// LoopRouter: txn::ShardClient for a gateway loop. It passes each request to the Router, which
// belongs to the node's loop.
//
// Invariant: what ShardClient promises as of the last timestamp arrives together with it.
//
// It belongs to the gateway loop.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cluster/loops/node_view.h"
#include "core/cluster/statement/host_loop.h"
#include "core/cluster/topology/router.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::cluster::loops {

// The timestamps at which statements read, and whether each statement has been stopped.
using Readers = std::vector<std::pair<Timestamp, bool>>;

class LoopRouter final : public txn::ShardClient {
 public:
  LoopRouter(const statement::HostLoop& loop, Router& router)
      : loop_(loop), router_(loop.ToNodeLoop(router)) {}

  void Learn(const NodeView& view);
  // The router needs them only for reads that have waited for Router::kCallFor, so it is told
  // periodically.
  Readers readers() const;

  Task<absl::StatusOr<v1::ShardResponse>> Send(ShardId shard, v1::ShardRequest request) override;
  void BeginReads(Timestamp ts, const absl::Status* stop) override { readers_.emplace(ts, stop); }
  void EndReads(Timestamp ts, const absl::Status* stop) override;
  Task<absl::StatusOr<Timestamp>> GetTimestamp() override;
  Task<absl::StatusOr<txn::TimestampBlock>> GetTimestampBlock(uint32_t spares) override;
  Task<absl::StatusOr<txn::IdBlock>> AllocateIds(uint32_t count) override;
  uint64_t IdFloor() const override { return news_.timestamps.id_floor; }
  uint32_t ClusterVersion() const override;
  Task<absl::StatusOr<std::shared_ptr<const v1::Schema>>> Schema() override;
  bool HoldsVersion() const override { return state_.holds_version; }
  bool IsOnlyNode() const override { return state_.is_only_node; }
  std::optional<Instant> LastStartOnOtherLoop() const override { return news_.other_start; }
  absl::StatusOr<std::string> RunProgram(absl::string_view program,
                                         std::vector<graph::Node> nodes) override;
  Task<void> Sleep(Duration duration) override;
  Instant Now() const override { return loop_.env.clock.Monotonic(); }
  const shard::ShardMap& map() const override { return map_; }

 private:
  // It accompanies each answer.
  struct News {
    TimestampNews timestamps;
    std::optional<Instant> other_start;
  };

  // `start` is called with the router on its loop, and returns a Task<Value>.
  template <typename Value, typename Start>
  Completion<std::pair<Value, News>> Ask(const char* kind, Start start) const;

  const statement::HostLoop& loop_;
  const env::LoopRef<Router> router_;
  NodeView::State state_;
  shard::ShardMap map_;
  News news_;
  std::shared_ptr<const v1::Schema> schema_ = std::make_shared<const v1::Schema>();
  std::multimap<Timestamp, const absl::Status*> readers_;
};

}  // namespace graphdb::cluster::loops
