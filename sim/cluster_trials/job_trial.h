// JobTrial: runs admin jobs and the router on node 0, which holds no replica. The trial answers for
// all nodes and shards, and a model of the meta group stores what the jobs change.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/cluster/control/context.h"
#include "sim/cluster_trials/lone_ports.h"
#include "sim/cluster_trials/meta_model.h"
#include "sim/cluster_trials/trial.h"

namespace graphdb::sim {

class JobTrial : public ClusterTrial,
                 protected cluster::RouterHost,
                 protected cluster::ControlHost {
 public:
  explicit JobTrial(Random& rng, bool plain = false);

 protected:
  using NodeAnswer = std::optional<v1::NodeResponse>;  // unset: the message is lost

  // Only nodes that are not down are asked. By default they report their name and their store.
  virtual NodeAnswer AnswerAsNode(uint32_t node, const v1::NodeRequest& request);
  virtual v1::ShardResponse AnswerAsShard(uint32_t node, const v1::ShardRequest& request);
  virtual v1::MetaResponse AnswerAsMeta(const v1::MetaRequest& request);
  std::string Situation() const override;

  // Each listed node but node 0 is down with a chance of one in `cases`, and always if it has not
  // joined.
  void DrawDownNodes(uint64_t cases);
  NodeNumbers Running() const;
  // `command` is an AdminRequest in protobuf's text format. Sets `status_` and `answer_`.
  void Execute(const std::string& command);
  // Runs the task and all that it leaves behind.
  template <typename T>
  std::optional<T> Finish(Task<T> task) {
    const auto result = std::make_shared<std::optional<T>>();
    const Duration begun = node_.loop.now();
    Spawn(std::move(task), [this, result, begun](T value) {
      took_ = node_.loop.now() - begun;
      result->emplace(std::move(value));
    });
    Expect(node_.Settle() && result->has_value(), "it does not end");
    return *result;
  }

  NodeId LeaderOf(ShardId group) const override;
  bool Hears(NodeId node) const override;
  const v1::MetaStateView& Meta() const override { return meta_.state; }
  bool holds_version() const override { return false; }

  MetaModel meta_;
  LonePorts node_;
  NodeNumbers down_;
  NodeNumbers cut_;                    // they run, but only other nodes reach them
  std::map<ShardId, NodeId> leaders_;  // as node 0 knows them; by default it leads itself
  Duration answer_delay_;              // may be set while an answer is made, for that answer
  uint64_t last_timestamp_ = 1000;
  std::optional<Instant> caller_end_;
  std::string command_;
  absl::Status status_;
  v1::AdminResponse answer_;
  Duration took_;
  cluster::Router router_{node_.options, node_.ports, node_.link, *this};
  cluster::BackgroundBudget background_{node_.ports};
  const cluster::control::Context context_{node_.options, node_.ports, node_.identity,
                                           router_,       *this,       background_};

 private:
  using Respond = absl::AnyInvocable<void(cluster::RpcResponse)>;

  void OnSent(uint32_t to, const v1::RpcRequest& request);
  void Serve(uint32_t node, ShardId group, const std::string& body, Respond respond);

  void ServeLocally(ShardId group, std::string body, Respond respond) override {
    Serve(0, group, body, std::move(respond));
  }
  const shard::ShardMap& Map() const override { return map_; }
  const cluster::GroupHost* Group(ShardId) const override { return nullptr; }
  void VisitHosts(absl::FunctionRef<void(const cluster::GroupHost&)>) const override {}
  const storage::AdjacencyCache& Adjacency() const override { return adjacency_; }
  bool groups_started() const override { return true; }
  bool draining() const override { return false; }
  bool declines_leadership() const override { return false; }
  uint64_t LogBytes() const override { return 0; }
  uint64_t LogSegments() const override { return 0; }
  void CompactLog(absl::AnyInvocable<void(absl::Status)>) override {}
  const std::string* AnnouncedRole(ShardId) const override { return nullptr; }
  std::string Ailment() const override { return ""; }
  bool HasStoppedAsOutdated(NodeId) const override { return false; }
  void ExpectUsers(uint64_t) override {}
  absl::Status ForceAlone(ShardId, Term, std::string) override { return absl::OkStatus(); }
  txn::TransactionManager& transactions() override;

  const shard::ShardMap map_ = shard::ShardMap::Equal(meta_.shards());
  const storage::AdjacencyCache adjacency_{0};
};

}  // namespace graphdb::sim
