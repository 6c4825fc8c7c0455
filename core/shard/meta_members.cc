#include "core/shard/meta_members.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "core/base/mutant.h"

namespace graphdb::shard {
namespace {

bool MayJoin(const v1::Topology& topology, const v1::MetaMember& member) {
  if (member.node() >= static_cast<uint32_t>(topology.members_size())) return false;
  const v1::Member& listed = topology.members(static_cast<int>(member.node()));
  return listed.standing() != v1::Member::REMOVED && !IsRetired(listed, StoreId(member.store_id()));
}

void FinishRotation(v1::MetaStateView* state) {
  if (state->next_key().empty()) return;
  const auto confirmed = [state](const v1::MetaMember& member) {
    return member.key_epoch() >= state->key_epoch();
  };
  if (!absl::c_all_of(state->members(), confirmed) && !GRAPHDB_MUTANT("rule-A5.all-have-key")) {
    return;
  }
  state->set_cluster_key(state->next_key());
  state->clear_next_key();
  state->set_key_epoch(state->key_epoch() + 1);
}

void UpdateFlags(v1::MetaStateView* state) {
  FinishRotation(state);
  const auto has_key = [](const v1::MetaMember& member) { return member.has_key(); };
  if (absl::c_all_of(state->members(), has_key) || GRAPHDB_MUTANT("rule-A2.enforce-when-stored")) {
    state->set_key_enforced(true);
  }
  const v1::Topology& topology = state->topology();
  bool formed = static_cast<size_t>(state->members_size()) >=
                MajorityOf(static_cast<size_t>(topology.members_size()));
  for (int shard = 0; formed && shard < topology.shards_size(); ++shard) {
    formed = static_cast<size_t>(state->replicas(shard).voters_size()) >=
             MajorityOf(static_cast<size_t>(topology.shards(shard).nodes_size()));
  }
  if (formed) state->set_formed(true);
}

}  // namespace

const v1::MetaMember* FindMember(const v1::MetaStateView& meta, NodeId node) {
  for (const v1::MetaMember& member : meta.members()) {
    if (member.node() == node.value()) return &member;
  }
  return nullptr;
}

bool IsRetired(const v1::Member& member, StoreId store) {
  return absl::c_linear_search(member.retired_stores(), store.value());
}

void ApplyTopology(const v1::PutTopology& put, v1::MetaStateView* state) {
  const v1::Topology& next = put.topology();
  if (next.revision() != state->topology().revision() + 1) return;
  if (static_cast<uint32_t>(next.shards_size()) != state->num_shards()) return;
  // A store that was admitted after the proposer had read the state would leave unretired.
  for (const v1::MetaMember& member : state->members()) {
    if (member.node() >= static_cast<uint32_t>(next.members_size())) return;
    const v1::Member& listed = next.members(static_cast<int>(member.node()));
    if (!MayJoin(next, member) && !IsRetired(listed, StoreId(member.store_id()))) return;
  }
  *state->mutable_topology() = next;
  if (state->cluster_key().empty()) state->set_cluster_key(put.cluster_key());
  while (state->replicas_size() < next.shards_size()) {
    const auto shard = static_cast<uint32_t>(state->replicas_size());
    state->add_replicas()->set_shard(shard);
  }
  auto& members = *state->mutable_members();
  const auto leaves = [&next](const v1::MetaMember& member) { return !MayJoin(next, member); };
  members.erase(std::remove_if(members.begin(), members.end(), leaves), members.end());
  UpdateFlags(state);
}

void ApplyMember(const v1::MetaMember& member, v1::MetaStateView* state) {
  auto& members = *state->mutable_members();
  const auto known = absl::c_find_if(
      members, [&member](const v1::MetaMember& other) { return other.node() == member.node(); });
  if (!HasTopology(*state)) {
    // A new member goes last, so that the founder stays first.
    *(known == members.end() ? members.Add() : &*known) = member;
    return;
  }
  if (!MayJoin(state->topology(), member)) return;
  if (known == members.end()) {
    *members.Add() = member;
  } else if (known->store_id() == member.store_id() && member.has_key()) {
    known->set_has_key(true);
    known->set_key_epoch(std::max(known->key_epoch(), member.key_epoch()));
  }
  UpdateFlags(state);
}

void ApplyReport(const v1::ReplicaReport& report, v1::MetaStateView* state) {
  if (report.shard() >= static_cast<uint32_t>(state->replicas_size())) return;
  v1::ReplicaReport& stored = *state->mutable_replicas(static_cast<int>(report.shard()));
  // Terms come first, because `cluster recover` can move a log back.
  if (std::pair(report.applied_term(), report.applied_index()) <=
      std::pair(stored.applied_term(), stored.applied_index())) {
    return;
  }
  stored = report;
  UpdateFlags(state);
}

void ApplyRotateKey(const v1::RotateKey& rotate, v1::MetaStateView* state) {
  if (rotate.key_epoch() != state->key_epoch() || !state->next_key().empty()) return;
  if (rotate.next_key().empty()) return;
  state->set_next_key(rotate.next_key());
  state->set_key_epoch(state->key_epoch() + 1);
}

}  // namespace graphdb::shard
