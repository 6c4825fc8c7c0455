#include "core/cluster/members/presence.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/api/repair.h"
#include "core/shard/cluster_version.h"
#include "core/shard/records.h"

namespace graphdb::cluster {
namespace {

bool VotesOn(const raft::Config& config, NodeId node) {
  return absl::c_any_of(config.voters, [node](const auto& voter) { return voter.second == node; });
}

}  // namespace

Presence::Presence(const NodeOptions& options, env::Env& env, const Identity& identity,
                   PeerLink& link, Roster& roster, const GroupTable& groups)
    : options_(options),
      env_(env),
      identity_(identity),
      link_(link),
      roster_(roster),
      groups_(groups),
      check_(identity, env.random.Stream("cluster.process", 0).Next() | 1) {}

void Presence::CheckStore(uint64_t recovered_sequence, absl::AnyInvocable<void()> passed) {
  if (!roster_.has_key()) return passed();
  check_.Begin(recovered_sequence);
  passed_ = std::move(passed);
  SendToAll();
  env_.scheduler.After(kCheckFor, "presence.check", [this] { Pass(); });
  GRAPHDB_MUTANT("rule-P4.ask-before-voting") ? Pass() : PassIfAllHaveAnswered();
}

void Presence::PassIfAllHaveAnswered() {
  for (const NodeId node : OtherPeers(options_)) {
    if (!check_.HasAnswered(node)) return;
  }
  Pass();
}

void Presence::Pass() {
  if (passed_ == nullptr || roster_.record().outdated()) return;
  std::exchange(passed_, nullptr)();
  link_.HoldRaft(AwaitsAnswerAtNewAddresses());
}

void Presence::Tick(bool disk_low) {
  disk_low_ = disk_low;
  if (!roster_.has_key()) return;
  link_.HoldRaft(AwaitsAnswerAtNewAddresses());
  StopIfUnanswered();
  std::string summary = absl::StrCat(disk_low, roster_.has_durable_key(), groups_.started(),
                                     own_vitals_.waits_to_lead());
  groups_.VisitHosts([&summary](const GroupHost& host) {
    if (host.is_leader()) absl::StrAppend(&summary, " ", host.group().value());
  });
  const Instant now = env_.clock.Monotonic();
  if (passed_ == nullptr && summary == summary_ && now < next_) return;
  summary_ = std::move(summary);
  next_ = now + kEvery;
  SendToAll();
}

void Presence::SetScrub(uint64_t request, const v1::Damage& damage) {
  scrub_request_ = std::max(scrub_request_, request);
  damage_ = damage;
  if (damage.ByteSizeLong() != 0) SendToAll();
}

v1::Presence Presence::Compose(NodeId to) const {
  v1::Presence presence;
  check_.Fill(to, groups_.started() ? groups_.log().durable_sequence() : 0, &presence);
  presence.set_outdated(roster_.record().outdated());
  presence.set_has_key(roster_.has_durable_key());
  presence.set_users_revision(groups_.meta().users().revision());
  presence.set_disk_low(disk_low_);
  presence.set_zone(options_.zone);
  presence.set_key_epoch(roster_.durable_key_epoch());
  presence.set_scrub_request(scrub_request_);
  if (shard::Features{options_.newest_version}.link_probes) {
    v1::Vitals& vitals = *presence.mutable_vitals() = own_vitals_;
    vitals.set_unix_ms(static_cast<uint64_t>(env_.clock.WallUnixMilliseconds()));
  }
  if (damage_.ByteSizeLong() != 0) *presence.mutable_damage() = damage_;
  if (roster_.upgrade_hold().ByteSizeLong() != 0) {
    *presence.mutable_upgrade_hold() = roster_.upgrade_hold();
  }
  if (const auto addresses = roster_.NewerOwnAddresses(groups_.meta())) {
    *presence.mutable_addresses() = *addresses;
  }
  groups_.VisitHosts([&](const GroupHost& host) {
    if (!host.is_leader() || host.group() == kMetaGroup || VotesOn(host.raft()->config(), to)) {
      return;
    }
    v1::Presence::Led* const led = presence.add_led();
    led->set_shard(host.group().value());
    led->set_term(host.raft()->term().value());
    const auto state = shard::GetRecord<v1::ShardStateRecord>(env_.kv, "shard state",
                                                              shard::StateKey(host.group()));
    if (state.ok() && state->has_value()) {
      led->set_live_role((*state)->live().role().SerializeAsString());
    }
  });
  return presence;
}

void Presence::Send(NodeId to, v1::Presence presence) {
  v1::PeerMessage message;
  *message.mutable_presence() = std::move(presence);
  link_.Send(to, std::move(message));
}

void Presence::SendToAll() {
  for (const NodeId node : OtherPeers(options_)) Send(node, Compose(node));
}

void Presence::OnPresence(NodeId from, StoreId store, const v1::Presence& presence) {
  if (!roster_.has_key()) return;
  if (check_.Take(from, presence) && !GRAPHDB_MUTANT("rule-P4.outdated-stops")) {
    return StopAsOutdated(from);
  }
  const Instant now = env_.clock.Monotonic();
  if (presence.outdated() && !HasStoppedAsOutdated(from)) {
    env_.log.Log(env::LogLevel::kError, "cluster", OutdatedText(options_.peers[from.value()].name));
  }
  if (presence.has_vitals() && !IsOfCopy(from, presence)) vitals_.Add(from, presence.vitals());
  if (!presence.has_vitals() && !GRAPHDB_MUTANT("rule-H4.forgets-vitals")) vitals_.Forget(from);
  said_[from] = {now, presence.disk_low(), presence.outdated(), store, presence.damage()};
  scrub_request_ = std::max(scrub_request_, presence.scrub_request());
  users_revision_ = std::max(users_revision_, presence.users_revision());
  if (groups_.started()) roster_.MergeHold(presence.upgrade_hold(), nullptr);
  std::erase_if(leaders_, [from](const auto& leader) { return leader.second.node == from; });
  for (const v1::Presence::Led& led : presence.led()) {
    if (led.shard() >= options_.num_shards) continue;
    const ShardId shard(static_cast<uint16_t>(led.shard()));
    const Leader* const known = FindLeader(shard);
    if (known == nullptr || known->led.term() <= led.term()) leaders_[shard] = {from, now, led};
  }
  if (presence.asks() != 0) {
    v1::Presence answer = Compose(from);
    answer.set_answers(presence.asks());
    answer.clear_asks();
    Send(from, std::move(answer));
  }
  PassIfAllHaveAnswered();
}

// The heartbeats of a copy would deny the leaderships of its original.
bool Presence::AwaitsAnswerAtNewAddresses() const {
  return said_.empty() && roster_.NewerOwnAddresses(groups_.meta()).has_value();
}

// The peers answer a copy at the addresses of its original, so this is all that it can learn.
void Presence::StopIfUnanswered() {
  const auto accepts = [this](NodeId node) { return env_.network.IsConnected(node); };
  if (!AwaitsAnswerAtNewAddresses() || !absl::c_all_of(OtherPeers(options_), accepts) ||
      OtherPeers(options_).size() < 2) {
    return unanswered_since_.reset();
  }
  const Instant now = env_.clock.Monotonic();
  if (!unanswered_since_.has_value()) unanswered_since_ = now;
  if (now - *unanswered_since_ < kAddressesTakenWithin || GRAPHDB_MUTANT("rule-P4.copy-stops")) {
    return;
  }
  GRAPHDB_COVER("members.copy_stopped");
  env_.process.Halt(absl::FailedPreconditionError(absl::StrCat(
      "the other nodes are running, but do not answer at the new addresses of ", identity_.node,
      ". If these folders are a copy, its original is still the member; restore a backup to get "
      "a separate database. Otherwise check that the peers can reach the new addresses")));
}

void Presence::StopAsOutdated(NodeId witness) {
  GRAPHDB_COVER("members.outdated_store");
  const absl::Status why = absl::DataLossError(absl::StrCat(
      options_.peers[witness.value()].name, " reports that ", OutdatedText(identity_.node)));
  roster_.MarkOutdated([this, why] {
    env_.scheduler.After(kLastWords, "presence.outdated", [this, why] { env_.process.Halt(why); });
  });
  SendToAll();
  link_.Mute();
}

const Presence::Leader* Presence::FindLeader(ShardId shard) const {
  const auto found = leaders_.find(shard);
  return found != leaders_.end() && IsRecent(found->second.at) ? &found->second : nullptr;
}

NodeId Presence::LeaderOf(ShardId shard) const {
  const Leader* const leader = FindLeader(shard);
  return leader == nullptr ? kNoNode : leader->node;
}

const std::string* Presence::LiveRoleOf(ShardId shard) const {
  const Leader* const leader = FindLeader(shard);
  return leader == nullptr ? nullptr : &leader->led.live_role();
}

bool Presence::IsHeard(NodeId node) const {
  const auto said = said_.find(node);
  return said != said_.end() && IsRecent(said->second.at);
}

bool Presence::IsDiskLow(NodeId node) const {
  if (node == options_.self) return disk_low_;
  const auto said = said_.find(node);
  return said != said_.end() && said->second.disk_low && IsRecent(said->second.at);
}

bool Presence::IsAnyDiskLow() const {
  return disk_low_ || absl::c_any_of(said_, [this](const auto& said) {
           return said.second.disk_low && IsRecent(said.second.at);
         });
}

const v1::Damage& Presence::DamageOf(NodeId node, StoreId store) const {
  if (store == identity_.store) return damage_;
  const auto said = said_.find(node);
  const bool known = said != said_.end() && said->second.store == store;
  return known ? said->second.damage : v1::Damage::default_instance();
}

bool Presence::HasStoppedAsOutdated(NodeId node) const {
  const auto said = said_.find(node);
  return said != said_.end() && said->second.outdated;
}

}  // namespace graphdb::cluster
