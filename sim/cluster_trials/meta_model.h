// MetaModel: a random state of the meta group, with the terms in which the rules speak of it.
//
// Node 0 is active and has joined. Others may be draining or removed, may wait for their
// replacement or may never have started, and the voters of a shard may differ from its placement.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/ids.h"
#include "core/env/random.h"
#include "proto/shard.pb.h"

namespace graphdb::sim {

using NodeNumbers = std::set<uint32_t>;
using NodeTest = absl::FunctionRef<bool(uint32_t)>;

NodeNumbers Those(const NodeNumbers& nodes, NodeTest test);
bool AreMost(const NodeNumbers& nodes, NodeTest test);
std::string NameOfNode(uint32_t node);

template <typename Names>
bool AreNamesOf(const Names& names, const NodeNumbers& nodes) {
  auto name = names.begin();
  for (const uint32_t node : nodes) {
    if (name == names.end() || *name++ != NameOfNode(node)) return false;
  }
  return name == names.end();
}

struct MetaModel {
  // In a plain cluster, every node is active and has joined.
  explicit MetaModel(Random& rng, bool plain = false);

  const v1::Topology& topology() const { return state.topology(); }
  v1::Topology& topology() { return *state.mutable_topology(); }
  const v1::Member& member(uint32_t node) const { return topology().members(node); }
  uint32_t size() const { return topology().members_size(); }
  uint32_t shards() const { return state.num_shards(); }
  // The meta group, and then the shards.
  std::vector<ShardId> Groups() const;

  NodeNumbers Where(NodeTest test) const;
  NodeNumbers Listed() const;  // not removed
  bool IsActive(uint32_t node) const { return member(node).standing() == v1::Member::ACTIVE; }
  bool HasJoined(uint32_t node) const;
  bool AwaitsReplacement(uint32_t node) const;
  bool IsPlaced(uint32_t node) const;
  // Whether a command may give it replicas.
  bool CanHold(uint32_t node) const;
  // The store that the node has, or with which it will join. Its retired ones are lower.
  uint64_t StoreOf(uint32_t node) const;

  NodeNumbers Placed(uint32_t shard) const;
  // By the shard's last report, including retired stores.
  NodeNumbers Voters(uint32_t shard) const;
  // How many of `nodes` share the zone of `node`. A node without a zone is a zone of its own.
  size_t InZoneOf(uint32_t node, const NodeNumbers& nodes) const;
  // Whether no replica could move to one of `takers` in a zone that has two fewer.
  bool IsSpread(const NodeNumbers& holders, const NodeNumbers& takers) const;

  void Join(uint32_t node);
  // Gives each of these nodes a vote with its present store.
  void AddReplicas(const NodeNumbers& nodes,
                   google::protobuf::RepeatedPtrField<v1::Replica>* replicas) const;

  v1::MetaStateView state;
};

}  // namespace graphdb::sim
