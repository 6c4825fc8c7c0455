#include "core/cluster/members/steward.h"

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/members/self_repair.h"
#include "core/cluster/topology/placement.h"

namespace graphdb::cluster {
namespace {

// The nodes that `next` gives a shard which they do not have in `now`.
std::set<NodeId> ReceiversOf(const v1::Topology& now, const v1::Topology& next) {
  std::set<NodeId> receivers;
  for (int shard = 0; shard < next.shards_size(); ++shard) {
    for (const uint32_t node : next.shards(shard).nodes()) {
      if (!absl::c_linear_search(now.shards(shard).nodes(), node)) receivers.insert(NodeId(node));
    }
  }
  return receivers;
}

}  // namespace

void Steward::Admit(NodeId node, StoreId store) {
  if (store == StoreId() || !admitting_.insert(node).second) return;
  Spawn(RecordAndAdmit(node, store), [this, node] { admitting_.erase(node); });
}

Task<void> Steward::RecordAndAdmit(NodeId node, StoreId store) {
  v1::MetaRequest request;
  *request.mutable_put_member()->mutable_member() = MemberOf(options_, node, store);
  const absl::StatusOr<v1::MetaResponse> answer = co_await router_.AskMeta(std::move(request));
  if (!answer.ok()) co_return;
  const v1::MetaStateView& meta = answer->state();
  const v1::MetaMember* const member = shard::FindMember(meta, node);
  if (member == nullptr || member->store_id() != store.value() || member->has_key()) co_return;
  env_.log.Log(env::LogLevel::kInfo, "admission", absl::StrCat("admitting ", member->name()));
  v1::PeerMessage message;
  v1::Admit* const admit = message.mutable_admit();
  admit->set_cluster_id(meta.cluster_id());
  admit->set_num_shards(meta.num_shards());
  admit->set_store_id(store.value());
  v1::MemberRecord* const record = admit->mutable_record();
  record->set_cluster_key(meta.cluster_key());
  record->set_key_enforced(meta.key_enforced());
  record->set_key_epoch(meta.key_epoch());
  record->set_next_key(meta.next_key());
  record->set_self(node.value());
  *record->mutable_roster() = meta.topology().members();
  record->set_roster_revision(meta.topology().revision());
  record->set_users_revision(meta.users().revision());
  link_.Send(node, std::move(message));
}

void Steward::Dismiss(NodeId node, StoreId store) {
  const Instant now = env_.clock.Monotonic();
  const auto [last, first] = dismissed_.emplace(node, now);
  if (!first && now - last->second < kDismissEvery) return;
  last->second = now;
  GRAPHDB_COVER("members.retired_store_dismissed");
  const std::string& name = options_.peers[node.value()].name;
  v1::PeerMessage message;
  v1::Refuse* const refuse = message.mutable_refuse();
  refuse->set_store_id(store.value());
  refuse->set_cluster_id(link_.cluster_id());
  refuse->set_other_store(true);
  refuse->set_replaced(!roster_.IsRemoved(node));
  refuse->set_reason(roster_.IsRemoved(node)
                         ? absl::StrCat(name, " has been removed; to use it again, run ",
                                        "`graphdb-cli node add ", name, "` and start it")
                         : absl::StrCat(name, " has been replaced, so its data is obsolete"));
  link_.Send(node, std::move(message));
}

void Steward::Tick() {
  const v1::MetaStateView& meta = groups_.meta();
  if (!groups_.LeadsMeta() || !shard::FeaturesOf(meta).membership) return;
  if (!HasTopology(meta)) {
    v1::MetaCommand command;
    *command.mutable_put_topology()->mutable_topology() = FirstTopology(options_, 0);
    command.mutable_put_topology()->set_cluster_key(env_.random.Secret(kClusterKeyBytes));
    return groups_.meta_host()->Propose(std::move(command));
  }
  if (roster_.has_durable_key())
    ConfirmKey(options_.self, groups_.store(), roster_.durable_key_epoch());
  if (const auto addresses = roster_.NewerOwnAddresses(meta)) {
    ChangeAddresses(options_.self, *addresses);
  }
  ChangeZone(options_.self, groups_.store(), options_.zone);
  if (meta.formed()) Repair();
}

void Steward::Repair() {
  if (asks_receivers_) return;
  RepairStep step =
      NextRepairStep(groups_.meta(), [this](NodeId node) { return outages_.SilenceOf(node); });
  if (std::exchange(last_note_, step.note) != step.note && !step.note.empty()) {
    env_.log.Log(env::LogLevel::kWarning, "cluster",
                 step.next.has_value() ? step.note : "automatic repair waits: " + step.note);
  }
  if (!step.next.has_value()) return;
  asks_receivers_ = true;
  Spawn(OfferIfReceiversAnswer(*std::move(step.next)), [this] { asks_receivers_ = false; });
}

// A delayed message makes a dead node seem alive for a moment, but it cannot answer (rule H3).
Task<void> Steward::OfferIfReceiversAnswer(v1::Topology next) {
  const std::set<NodeId> receivers = ReceiversOf(groups_.meta().topology(), next);
  v1::NodeRequest request;
  request.mutable_status();
  for (const NodeId node : receivers) {
    if (node == options_.self || GRAPHDB_MUTANT("rule-H3.not-to-silent")) continue;
    const CallResult answer =
        co_await router_.ProbeNode(node, request.SerializeAsString(), kReceiverAnswersWithin);
    if (!answer.ok() || !answer->status.ok()) co_return;
  }
  if (groups_.LeadsMeta()) Offer(std::move(next));
}

void Steward::ChangeZone(NodeId node, StoreId store, const std::string& zone) {
  const v1::MetaStateView& meta = groups_.meta();
  const v1::MetaMember* const member = shard::FindMember(meta, node);
  if (!shard::FeaturesOf(meta).operations || member == nullptr ||
      member->store_id() != store.value()) {
    return;
  }
  const auto index = static_cast<int>(node.value());
  if (meta.topology().members(index).zone() == zone) return;
  v1::Topology next = meta.topology();
  next.mutable_members(index)->set_zone(zone);
  Offer(std::move(next));
}

// It has no effect if the topology has changed since this node's view of it.
void Steward::Offer(v1::Topology next) {
  next.set_revision(next.revision() + 1);
  v1::MetaCommand command;
  *command.mutable_put_topology()->mutable_topology() = std::move(next);
  groups_.meta_host()->Propose(std::move(command));
}

void Steward::OnPresence(NodeId from, StoreId store, const v1::Presence& presence, bool of_copy) {
  const Instant now = env_.clock.Monotonic();
  const bool runs = presence.has_own();  // it has passed the check of its store
  if (runs && !presence.has_addresses()) heard_unmoved_[from] = now;
  if (!groups_.LeadsMeta() || !HasTopology(groups_.meta())) return;
  if (presence.has_key()) ConfirmKey(from, store, presence.key_epoch());
  const auto unmoved = heard_unmoved_.find(from);
  const bool has_rival = presence.has_addresses() && unmoved != heard_unmoved_.end() &&
                         now - unmoved->second < kOriginalSilentFor;
  if ((of_copy || has_rival) && !GRAPHDB_MUTANT("rule-P4.original-keeps-addresses")) return;
  ChangeZone(from, store, presence.zone());
  if (presence.has_addresses()) ChangeAddresses(from, presence.addresses());
}

void Steward::ConfirmKey(NodeId node, StoreId store, uint64_t key_epoch) {
  const v1::MetaMember* const member = shard::FindMember(groups_.meta(), node);
  if (member == nullptr || member->store_id() != store.value()) return;
  const bool rotates = !groups_.meta().next_key().empty() && key_epoch > member->key_epoch();
  if (member->has_key() && !rotates) return;
  v1::MetaCommand command;
  *command.mutable_put_member()->mutable_member() = *member;
  command.mutable_put_member()->mutable_member()->set_has_key(true);
  command.mutable_put_member()->mutable_member()->set_key_epoch(key_epoch);
  groups_.meta_host()->Propose(std::move(command));
}

void Steward::ChangeAddresses(NodeId node, const v1::Member& addresses) {
  v1::Topology next = groups_.meta().topology();
  if (node.value() >= static_cast<uint32_t>(next.members_size())) return;
  v1::Member* const member = next.mutable_members(static_cast<int>(node.value()));
  if (member->address_revision() != addresses.address_revision()) return;
  env_.log.Log(env::LogLevel::kInfo, "cluster",
               absl::StrCat(member->name(), " is now at ", addresses.raft_address(),
                            ", and for clients at ", addresses.client_address()));
  if (member->raft_address() != addresses.raft_address()) next.set_edited(true);
  member->set_raft_address(addresses.raft_address());
  member->set_client_address(addresses.client_address());
  member->set_address_revision(member->address_revision() + 1);
  Offer(std::move(next));
}

}  // namespace graphdb::cluster
