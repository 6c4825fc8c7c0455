#include "core/cluster/topology/roster.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster {
namespace {

template <typename Members>
auto* Named(Members& members, const std::string& name) {
  const auto found = absl::c_find_if(members, [&](const auto& one) { return one.name() == name; });
  return found == members.end() ? nullptr : &*found;
}

bool SameAddresses(const v1::Member& a, const v1::Member& b) {
  return a.raft_address() == b.raft_address() && a.client_address() == b.client_address();
}

void CopyAddresses(const v1::Member& from, v1::Member* to) {
  to->set_raft_address(from.raft_address());
  to->set_client_address(from.client_address());
}

}  // namespace

Roster::Roster(NodeOptions& options, env::Env& env, Identity& identity)
    : options_(options),
      env_(env),
      identity_(identity),
      configured_(FirstTopology(options, 1).members()) {}

void Roster::Adopt() {
  if (!has_key()) return;
  v1::MemberRecord& record = identity_.record;
  const bool admitted_now = record.configured().empty();
  for (const v1::Member& now : configured_) {
    v1::Member* const used = Named(*record.mutable_roster(), now.name());
    if (used == nullptr || used->standing() == v1::Member::REMOVED) {
      env_.log.Log(env::LogLevel::kWarning, "cluster",
                   absl::StrCat("raft.peers lists ", now.name(), ", which is not a member; run ",
                                "`graphdb-cli node add`, or delete the entry"));
      continue;
    }
    const v1::Member* const before = Named(record.configured(), now.name());
    const bool edited = before == nullptr || !SameAddresses(*before, now);
    if (admitted_now ? now.name() == identity_.node : edited) CopyAddresses(now, used);
  }
  *record.mutable_configured() = configured_;
  UpdateOptions();
  if (record.has_upgrade_hold()) upgrade_hold_ = record.upgrade_hold();
  UpdateNetwork(v1::MetaStateView::default_instance());
  env_.network.SetClusterKeys(record.cluster_key(), record.next_key());
}

void Roster::SaveNewKey() {
  key_unsaved_ = true;
  Save([this] { key_unsaved_ = false; });
}

void Roster::Follow(const v1::MetaStateView& meta) {
  if (!HasTopology(meta)) return;
  v1::MemberRecord& record = identity_.record;
  const bool news = meta.topology().revision() > record.roster_revision() ||
                    (meta.key_enforced() && !record.key_enforced()) ||
                    meta.users().revision() > record.users_revision();
  if (!has_key()) TakeKey(meta);
  if (meta.key_epoch() > record.key_epoch()) TakeRotatedKeys(meta);
  if (meta.topology().revision() > record.roster_revision()) TakeMembers(meta.topology());
  if (meta.topology().edited()) identity_.peers.clear();
  UpdateNetwork(meta);
  if (!news) return;
  if (meta.key_enforced()) record.set_key_enforced(true);
  record.set_users_revision(std::max(record.users_revision(), meta.users().revision()));
  Save([this] { key_unsaved_ = false; });
}

void Roster::TakeKey(const v1::MetaStateView& meta) {
  v1::MemberRecord& record = identity_.record;
  record.set_cluster_key(meta.cluster_key());
  record.set_self(options_.self.value());
  *record.mutable_configured() = configured_;
  *record.mutable_roster() = configured_;
  key_unsaved_ = true;
  env_.network.SetClusterKeys(record.cluster_key(), record.next_key());
}

void Roster::TakeRotatedKeys(const v1::MetaStateView& meta) {
  v1::MemberRecord& record = identity_.record;
  record.set_key_epoch(meta.key_epoch());
  record.set_cluster_key(meta.cluster_key());
  record.set_next_key(meta.next_key());
  env_.network.SetClusterKeys(record.cluster_key(), record.next_key());
  ++key_writes_;
  Save([this] { --key_writes_; });
}

void Roster::TakeMembers(const v1::Topology& topology) {
  v1::MemberRecord& record = identity_.record;
  google::protobuf::RepeatedPtrField<v1::Member> members = topology.members();
  for (int i = 0; i < std::min(members.size(), record.roster_size()); ++i) {
    if (members[i].address_revision() == record.roster(i).address_revision()) {
      CopyAddresses(record.roster(i), &members[i]);
    }
  }
  *record.mutable_roster() = std::move(members);
  record.set_roster_revision(topology.revision());
  UpdateOptions();
}

void Roster::UpdateOptions() {
  options_.self = NodeId(record().self());
  options_.peers.clear();
  for (const v1::Member& member : record().roster()) {
    options_.peers.push_back({member.name(), member.raft_address(), member.client_address(),
                              member.standing() == v1::Member::REMOVED});
  }
}

void Roster::UpdateNetwork(const v1::MetaStateView& meta) {
  std::vector<env::Network::Peer> peers;
  for (const PeerSpec& peer : options_.peers) {
    const NodeId node(static_cast<uint32_t>(peers.size()));
    peers.push_back({peer.name, peer.raft_address, peer.removed, AwaitsReplacement(meta, node)});
  }
  if (peers == network_peers_) return;
  network_peers_ = std::move(peers);
  env_.network.SetPeers(options_.self, network_peers_);
}

bool Roster::IsRetired(NodeId node, StoreId store) const {
  const auto index = static_cast<int>(node.value());
  return index < record().roster_size() && shard::IsRetired(record().roster(index), store);
}

std::optional<v1::Member> Roster::NewerOwnAddresses(const v1::MetaStateView& meta) const {
  const auto self = static_cast<int>(record().self());
  if (!has_key() || self >= meta.topology().members_size()) return std::nullopt;
  const v1::Member& used = record().roster(self);
  const v1::Member& listed = meta.topology().members(self);
  if (used.address_revision() != listed.address_revision() || SameAddresses(used, listed)) {
    return std::nullopt;
  }
  return used;
}

void Roster::PutDropped(const v1::DroppedReplica& dropped, Saved saved) {
  auto& all = *identity_.record.mutable_dropped();
  const auto known =
      absl::c_find_if(all, [&](const auto& one) { return one.shard() == dropped.shard(); });
  *(known == all.end() ? all.Add() : &*known) = dropped;
  Save(std::move(saved));
}

void Roster::MarkOutdated(Saved saved) {
  identity_.record.set_outdated(true);
  Save(std::move(saved));
}

void Roster::PutScrub(const v1::ScrubRecord& scrub, Saved saved) {
  *identity_.record.mutable_scrub() = scrub;
  Save(std::move(saved));
}

void Roster::MergeHold(const v1::UpgradeHold& hold, Saved saved) {
  const bool news = hold.revision() > upgrade_hold_.revision() ||
                    hold.finalized_version() > upgrade_hold_.finalized_version();
  if (!news && saved == nullptr) return;
  upgrade_hold_.set_revision(std::max(upgrade_hold_.revision(), hold.revision()));
  upgrade_hold_.set_finalized_version(
      std::max(upgrade_hold_.finalized_version(), hold.finalized_version()));
  if (saved == nullptr) saved = [] {};
  if (!has_key() || GRAPHDB_MUTANT("rule-V2.hold-saved")) return saved();
  *identity_.record.mutable_upgrade_hold() = upgrade_hold_;
  Save(std::move(saved));
}

void Roster::Save(Saved saved) {
  waiting_.push_back(std::move(saved));
  if (!writing_) WriteFile();
}

void Roster::WriteFile() {
  writing_ = true;
  SaveIdentity(env_.disk, identity_,
               [this, covered = std::exchange(waiting_, {})](const absl::Status& status) mutable {
                 if (!status.ok()) return env_.process.Halt(status);
                 for (Saved& saved : covered) saved();
                 writing_ = false;
                 if (!waiting_.empty()) WriteFile();
               });
}

}  // namespace graphdb::cluster
