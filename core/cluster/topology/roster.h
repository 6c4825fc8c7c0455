// Roster: what a member keeps in its identity file since cluster version 4, so that it can reach
// and recognize the other members before its replica of the meta group is current.
//
// It is the only writer of that file once the node is a member. It keeps NodeOptions::peers and the
// network's list of peers equal to its own.
//
// Invariants:
//   1. An address that has changed in the config file since the last start is used until the
//      topology has a newer one for that node.
//   2. The cluster key is reported as stored only when it is durable.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/cluster/api/node_options.h"
#include "core/cluster/peer/identity.h"
#include "core/env/env.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster {

class Roster {
 public:
  using Saved = absl::AnyInvocable<void()>;

  Roster(NodeOptions& options, env::Env& env, Identity& identity);

  // Merges the config into a record that was just loaded or received. The caller saves the
  // identity.
  void Adopt();
  // For a running member that has received its record from a peer.
  void SaveNewKey();
  // For a node that is being admitted, whose identity the caller saves.
  void set_key_unsaved(bool unsaved) { key_unsaved_ = unsaved; }
  // Takes what is new in this node's view of the meta group, and saves it.
  void Follow(const v1::MetaStateView& meta);

  const v1::MemberRecord& record() const { return identity_.record; }
  bool has_key() const { return !record().cluster_key().empty(); }
  bool has_durable_key() const { return has_key() && !key_unsaved_; }
  bool IsRetired(NodeId node, StoreId store) const;
  // 0 while the keys are being written.
  uint64_t durable_key_epoch() const {
    return has_durable_key() && key_writes_ == 0 ? record().key_epoch() : 0;
  }
  const v1::UpgradeHold& upgrade_hold() const { return upgrade_hold_; }
  bool IsRemoved(NodeId node) const { return options_.peers[node.value()].removed; }
  // Set if this node's config file has other addresses for it than the topology.
  std::optional<v1::Member> NewerOwnAddresses(const v1::MetaStateView& meta) const;

  // `saved` runs when the change is durable. If that fails, the node halts.
  void PutDropped(const v1::DroppedReplica& dropped, Saved saved);
  void MarkOutdated(Saved saved);
  // Requires has_key().
  void PutScrub(const v1::ScrubRecord& scrub, Saved saved);
  // Below cluster version 4 there is no record, and the hold lasts only as long as the process.
  // `saved` may be null.
  void MergeHold(const v1::UpgradeHold& hold, Saved saved);
  // `saved` runs once the present record is durable.
  void Save(Saved saved);

 private:
  void TakeKey(const v1::MetaStateView& meta);
  void TakeRotatedKeys(const v1::MetaStateView& meta);
  void TakeMembers(const v1::Topology& topology);
  void UpdateOptions();
  void UpdateNetwork(const v1::MetaStateView& meta);
  void WriteFile();

  NodeOptions& options_;
  env::Env& env_;
  Identity& identity_;
  google::protobuf::RepeatedPtrField<v1::Member> configured_;
  std::vector<env::Network::Peer> network_peers_;  // as last set
  bool key_unsaved_ = false;
  uint32_t key_writes_ = 0;  // of rotated keys, not yet durable
  v1::UpgradeHold upgrade_hold_;
  bool writing_ = false;
  std::vector<Saved> waiting_;  // for the next write
};

}  // namespace graphdb::cluster
