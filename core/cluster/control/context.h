// What every job on the whole cluster works with: the node it runs on, and the client it answers.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/client_call.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/peer/identity.h"
#include "core/cluster/replica/background_budget.h"
#include "core/cluster/replica/group_host.h"
#include "core/cluster/topology/router.h"
#include "core/env/env.h"
#include "core/storage/adjacency_cache.h"
#include "proto/peer.pb.h"

namespace graphdb::txn {
class TransactionManager;
}

namespace graphdb::cluster {

// What such jobs need of the node.
class ControlHost {
 public:
  virtual ~ControlHost() = default;
  virtual const v1::MetaStateView& Meta() const = 0;
  virtual const GroupHost* Group(ShardId group) const = 0;
  virtual void VisitHosts(absl::FunctionRef<void(const GroupHost&)> visit) const = 0;
  virtual const storage::AdjacencyCache& Adjacency() const = 0;
  virtual bool groups_started() const = 0;
  virtual bool draining() const = 0;
  virtual bool declines_leadership() const = 0;
  virtual uint64_t LogBytes() const = 0;
  virtual uint64_t LogSegments() const = 0;
  // Flushes the engine, then drops the log entries that no reachable follower needs.
  virtual void CompactLog(absl::AnyInvocable<void(absl::Status)> done) = 0;
  // kNoNode if this node does not know.
  virtual NodeId LeaderOf(ShardId group) const = 0;
  // An encoded LiveRole of a shard in which this node has no vote; null if none was announced.
  virtual const std::string* AnnouncedRole(ShardId shard) const = 0;
  // Why the node is not healthy, if it knows; otherwise empty.
  virtual std::string Ailment() const = 0;
  virtual bool HasStoppedAsOutdated(NodeId node) const = 0;
  // No client is admitted until this node has applied that revision.
  virtual void ExpectUsers(uint64_t revision) = 0;
  virtual absl::Status ForceAlone(ShardId group, Term term, std::string command) = 0;
  virtual txn::TransactionManager& transactions() = 0;

  // The revision of the list of users that would survive a crash of this node.
  virtual uint64_t stored_users() const { return 0; }
  virtual bool holds_version() const { return false; }
  // The hold of the cluster version as this node knows it.
  virtual v1::UpgradeHold upgrade_hold() const { return {}; }
  // `saved` runs once the merged hold is durable. Requires groups_started().
  virtual void MergeHold(const v1::UpgradeHold& hold, absl::AnyInvocable<void()> saved) { saved(); }
  virtual v1::NodeFitness fitness() const { return {}; }
  virtual std::vector<v1::Outage> Outages() const { return {}; }
  // As in ClusterStatus.
  virtual std::string RepairNote() const { return ""; }
  // What the node has said of its present store, even if it is down by now.
  virtual v1::Damage DamageOf(NodeId node) const { return {}; }
};

namespace control {

using NodeAnswer = absl::StatusOr<v1::NodeResponse>;

inline constexpr Duration kAskNodeFor = Duration::Milliseconds(800);

// Outlives every job.
struct Context {
  const NodeOptions& options;
  env::Env& env;
  const Identity& identity;
  Router& router;
  ControlHost& host;
  BackgroundBudget& background;
  // If set, it lets the meta leader attend to the schema before its next tick, if it is this node.
  mutable std::function<void()> wake_schema = nullptr;
  mutable uint32_t change_streams = 0;  // that this node is serving

  std::string NodeName(NodeId node) const;
  Task<NodeAnswer> AskNode(NodeId node, v1::NodeRequest request, Duration timeout) const;
  // Asks all nodes at once. The answers are by node number, with an error for each number that
  // is not in use, and for `except`, which is not asked.
  std::vector<Completion<NodeAnswer>> AskAll(const v1::NodeRequest& request, Duration timeout,
                                             std::optional<NodeId> except = {}) const;
  // A linearizable read of the meta group's state. With a scope, a large schema is partial.
  Task<absl::StatusOr<v1::MetaStateView>> MetaState(std::optional<v1::IndexScope> scope = {}) const;
};

// The client of a job.
struct Caller {
  Reply reply;  // for the parts of an answer that precede the last one
  Backlog backlog;
  std::optional<Instant> end;
};

// One admin request. A job returns the last response, or an error:
//   kFailedPrecondition, kDataLoss  the request does not fit the database; retrying will not help
//   kInvalidArgument                the request is malformed
//   any other code                  the client may retry
struct Job {
  const Context& context;
  v1::AdminRequest request;
  Caller caller;

  // Flow control for long jobs: waits until the client can take more. Fails if it has gone or its
  // deadline has passed.
  Task<absl::Status> WaitForCaller() const;
};
using JobRef = std::shared_ptr<Job>;
using JobResult = Task<absl::StatusOr<v1::ClientResponse>>;

}  // namespace control
}  // namespace graphdb::cluster
