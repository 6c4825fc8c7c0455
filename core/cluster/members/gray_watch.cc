#include "core/cluster/members/gray_watch.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster {
namespace {

// A transfer, which loses no request, gets this long to succeed.
constexpr uint32_t kLooksUntilStepDown = 5;
// The others elect a leader meanwhile, unless they need this replica's log.
constexpr int64_t kElectionsSatOut = 4;
constexpr Duration kBeatsMissedAfter = Duration::Seconds(2);

bool IsMajority(const raft::MemberSet& voters, absl::FunctionRef<bool(NodeId)> counts) {
  const auto count = absl::c_count_if(voters, [&](const auto& one) { return counts(one.second); });
  return 2 * static_cast<size_t>(count) > voters.size();
}

}  // namespace

GrayWatch::GrayWatch(const NodeOptions& options, env::Env& env, PeerLink& link, GroupTable& groups,
                     Presence& presence, const Membership& membership)
    : options_(options),
      env_(env),
      link_(link),
      groups_(groups),
      presence_(presence),
      membership_(membership),
      links_(options, link),
      fitness_(options, env, groups, presence.vitals(), links_) {}

void GrayWatch::Tick() {
  load_.Tick(env_.clock.Monotonic(), options_.heartbeat);
  fitness_.NoteAwake();
  BackgroundBudget& background = groups_.background();
  background.SetPeers(presence_.vitals().BackgroundLoad());
  v1::Vitals vitals = fitness_.Vitals();
  vitals.set_has_clients(background.own().has_clients);
  vitals.set_background_percent(background.own().percent);
  presence_.SetVitals(std::move(vitals));
}

void GrayWatch::Look() {
  if (shard::FeaturesOf(groups_.meta()).link_probes) {
    if (SeesSymptom()) links_.Doubt();
    links_.Look([this](NodeId node) { return membership_.Hears(node); });
  }
  fitness_.Look(Membership::kPeriod);
  std::vector<ShardId> running;
  groups_.VisitHosts([&running](const GroupHost& host) {
    if (host.running()) running.push_back(host.group());
  });
  for (const ShardId id : running) LookAt(*groups_.Find(id));
}

bool GrayWatch::SeesSymptom() {
  bool seen = std::exchange(calls_timed_out_, link_.calls_timed_out()) != link_.calls_timed_out();
  const auto is_heard = [this](NodeId node) { return membership_.Hears(node); };
  groups_.VisitHosts([&](const GroupHost& host) {
    if (!host.running()) return;
    seen = seen || host.leader_node() == kNoNode ||
           absl::c_any_of(host.raft()->StuckFollowers(), is_heard);
  });
  // Heartbeats have a connection of their own, and either of the two may be dead.
  const auto misses_beats = [this](NodeId node) {
    return groups_.beats().SilenceOf(node) > kBeatsMissedAfter &&
           !GRAPHDB_MUTANT("rule-H4.misses-beats");
  };
  return seen || absl::c_any_of(OtherPeers(options_), [&](NodeId node) {
           return is_heard(node) && (!presence_.IsHeard(node) || misses_beats(node));
         });
}

bool GrayWatch::IsCutOffFrom(const GroupHost& group) const {
  const raft::MemberSet& voters = group.raft()->config().voters;
  return !voters.empty() &&
         !IsMajority(voters, [this](NodeId node) { return !links_.IsFaulty(node); });
}

bool GrayWatch::OthersCanElect(const GroupHost& group) const {
  return IsMajority(group.raft()->config().voters, [this](NodeId node) {
    return node != options_.self && membership_.Hears(node) && !links_.IsCutOff(node);
  });
}

raft::Allowances GrayWatch::TimeoutsOf(const GroupHost& group, bool gives_way) const {
  if (gives_way) return {.campaign = options_.election_timeout * kElectionsSatOut, .quorum = {}};
  if (!load_.busy() || GRAPHDB_MUTANT("rule-H5.busy-waits-longer")) return {};
  GRAPHDB_COVER("cluster.busy_node_waits");
  const Duration extra = options_.election_timeout * 3 / 2;
  // A process that has ended closes its connections, so its groups fail over as quickly as ever.
  const NodeId leader = group.leader_node();
  const bool may_be_busy = leader != kNoNode && env_.network.IsConnected(leader);
  return {.campaign = may_be_busy ? extra : Duration(), .quorum = extra};
}

void GrayWatch::LookAt(GroupHost& group) {
  if (!group.running()) return;
  const bool gives_way =
      IsCutOffFrom(group) && OthersCanElect(group) && !GRAPHDB_MUTANT("rule-H4.steps-down");
  raft::Allowances allowances = TimeoutsOf(group, gives_way);
  // A voter may be the first to answer heartbeats, although the rounds of reads never reach it.
  const auto is_faulty = [this](const auto& voter) { return links_.IsFaulty(voter.second); };
  allowances.reads_ask_all = absl::c_any_of(group.raft()->config().voters, is_faulty) &&
                             !GRAPHDB_MUTANT("rule-H4.reads-ask-all");
  group.raft()->Allow(allowances);
  uint32_t& looks = looks_cut_off_[group.group()];
  looks = gives_way && group.is_leader() ? looks + 1 : 0;
  if (looks < kLooksUntilStepDown) return;
  GRAPHDB_COVER("cluster.cut_off_leader_steps_down");
  group.StepDown();
}

bool GrayWatch::HasFitPeer() const {
  const std::vector<NodeId> peers = OtherPeers(options_);
  const auto is_heard = [this](NodeId node) { return membership_.Hears(node); };
  // A node that has just woken up has heard nobody lately.
  if (absl::c_none_of(peers, is_heard)) return !peers.empty();
  return absl::c_any_of(peers,
                        [&](NodeId node) { return is_heard(node) && !membership_.Declines(node); });
}

}  // namespace graphdb::cluster
