// Reshaper: an operator who changes the members while the faults last. It replaces, drains, removes
// and adds nodes, moves replicas, fills disks and forges messages. When the faults have ended, it
// gives every node every shard again, so that the final oracles apply unchanged.
//
// As an oracle it checks that:
//   1. A forged message stops no member.
//   2. A node on an older copy of its folders starts no replica while a peer can tell.
//   3. Writes are refused by name while every disk is full.
//   4. Every change completes, and a node that has lost a shard holds none of its keys.
//   5. A move never leaves a shard with fewer voters than its replication factor.
//   6. A node that has been removed votes in no group.
//   7. A node deletes no replica that votes.
//   8. Every answer is consistent, and shows the change that was asked for.
//
// It destroys a disk only while every group can do without it. It destroys the founder's only with
// RunOptions::reshapes_founder, and first clears `raft.bootstrap` in the founder's config.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/env/random.h"
#include "core/env/task.h"
#include "proto/client.pb.h"
#include "sim/check/history.h"
#include "sim/client/operator.h"
#include "sim/deployment/activity.h"
#include "sim/deployment/deployment.h"

namespace graphdb::sim {

class Reshaper final : public Activity {
 public:
  explicit Reshaper(Deployment& deployment);

  // Does nothing unless RunOptions::reshape_mean is set.
  void Start() override;
  bool Finish() override;
  // Destroys the disk of one node and replaces it, in the background. Does nothing while another
  // change is under way.
  void StartReplacing(NodeId node);

 private:
  static constexpr Duration kFinishLimit = Duration::Seconds(180);

  MaybeViolation Look();
  std::string Describe() const;

  // Unset if the request was refused for good.
  using State = std::optional<v1::MembershipState>;

  void Launch(Task<void> task);
  Task<void> Run();
  Task<void> ReplaceOnce(NodeId node);
  Task<bool> Step(bool may_destroy);
  Task<void> RegainShape();

  Task<bool> Move(v1::MembershipState state);
  Task<bool> Balance(uint32_t factor);
  Task<bool> Drain(std::string name, bool remove);
  Task<bool> Replace(NodeId node, bool from_old_copy, bool at_once = false);
  Task<bool> FillDisks();
  Task<void> CheckRefusalOfWrites();
  Task<void> AwaitDeletions(v1::MembershipState state);
  void Forge(NodeId target);

  Task<State> Ask(v1::MembershipRequest request);
  Task<v1::MembershipState> List();
  Task<v1::MembershipState> AwaitSettled();
  Completion<CallResult> Call(NodeId gateway, const v1::ClientRequest& request);
  Completion<void> Sleep(Duration time);

  void CheckVoters();
  void CheckTerms();
  void CheckDeletions();
  void CheckRemoved();
  void InterruptDeletions();
  Task<void> CrashSoon(NodeId node);
  bool Votes(NodeId node, ShardId group) const;
  bool CanLoseADisk() const;
  bool IsCalm() const;
  NodeId DrawNode();
  // Draws a node that may lose its disk.
  NodeId DrawVictim();
  void Note(std::string doing);
  void Fail(NodeId node, const std::string& what);
  void Fail(NodeId node, ShardId group, const std::string& what);

  Deployment& deployment_;
  World& world_;
  Operator operator_{deployment_};
  Random rng_;
  bool running_ = false;
  bool watches_ = false;
  bool only_moves_ =
      false;  // no node has been drained or replaced since all replicas were in place
  std::string doing_;
  CallResult last_answer_;
  std::string cluster_id_;
  std::optional<std::pair<NodeId, StoreId>> outdated_;
  // The highest term of each group that a node has shown, by node and its incarnation.
  std::map<std::tuple<NodeId, uint64_t, ShardId>, Term> terms_;
  // The number of deletions of each group that a node has shown, likewise.
  std::map<std::tuple<NodeId, uint64_t, ShardId>, uint32_t> generations_;
  // The number of replicas that a node has shown last, likewise.
  std::map<std::pair<NodeId, uint64_t>, uint32_t> replicas_;
  std::optional<NodeId> removed_;
  // The epoch and the voting nodes of the newest config that each group has shown.
  std::map<ShardId, std::pair<LogIndex, uint64_t>> configs_;
  MaybeViolation violation_;
};

}  // namespace graphdb::sim
