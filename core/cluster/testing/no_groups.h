// NoGroups: the host of jobs on a node without replicas, for tests that answer for the shards.
//
// Deterministic thread only.
#pragma once

#include <cstdlib>
#include <string>

#include "core/cluster/control/context.h"

namespace graphdb::cluster {

class NoGroups final : public ControlHost {
 public:
  const v1::MetaStateView& Meta() const override { return meta_; }
  const GroupHost* Group(ShardId) const override { return nullptr; }
  void VisitHosts(absl::FunctionRef<void(const GroupHost&)>) const override {}
  const storage::AdjacencyCache& Adjacency() const override { return adjacency_; }
  bool groups_started() const override { return true; }
  bool draining() const override { return false; }
  bool declines_leadership() const override { return false; }
  uint64_t LogBytes() const override { return 0; }
  uint64_t LogSegments() const override { return 0; }
  void CompactLog(absl::AnyInvocable<void(absl::Status)>) override {}
  NodeId LeaderOf(ShardId) const override { return kNoNode; }
  const std::string* AnnouncedRole(ShardId) const override { return nullptr; }
  std::string Ailment() const override { return ""; }
  bool HasStoppedAsOutdated(NodeId) const override { return false; }
  void ExpectUsers(uint64_t) override {}
  absl::Status ForceAlone(ShardId, Term, std::string) override { return absl::OkStatus(); }
  txn::TransactionManager& transactions() override { std::abort(); }

 private:
  const v1::MetaStateView meta_;
  const storage::AdjacencyCache adjacency_{0};
};

}  // namespace graphdb::cluster
