// What a node concludes from the messages of its peers over time: whether a store is an older copy,
// when the version may rise, and which peers and links are unwell.
#include <algorithm>
#include <cstdlib>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "core/cluster/members/outage_watch.h"
#include "core/cluster/members/peer_vitals.h"
#include "core/cluster/members/store_check.h"
#include "core/cluster/node/upgrade.h"
#include "core/cluster/peer/link_watch.h"
#include "sim/cluster_trials/cluster_trials.h"
#include "sim/cluster_trials/lone_ports.h"
#include "sim/cluster_trials/trial.h"

namespace graphdb::sim {
namespace {

constexpr Duration kLook = Duration::Milliseconds(250);

// Rule P4. A witness hears a first process of node 0, and then a second one starts.
class StoreCheckTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    cluster::Identity first;
    first.store = StoreId(OneIn(5) ? 7 : 100);
    cluster::StoreCheck original(first, 1);
    original.Begin(1);
    uint64_t furthest = 0;
    for (uint32_t left = Below(4); left > 0; --left) {
      const uint64_t sequence = 2 + Below(4);
      Tell(original, sequence);
      if (first.store == StoreId(100)) furthest = std::max(furthest, sequence);
    }
    cluster::Identity second;
    second.store = StoreId(100);
    cluster::StoreCheck restarted(second, 3);
    const uint64_t recovered = 2 + Below(4);
    const bool outdated = furthest > recovered;
    restarted.Begin(recovered);
    Expect(Answer(&restarted, Tell(restarted, 0)) == outdated && restarted.HasAnswered(NodeId(1)),
           "it misjudges whether its store is outdated");
    // A copy stays one, however long its own log becomes.
    for (const uint64_t sequence : {8, 9}) {
      const v1::Presence said = Tell(restarted, sequence);
      Expect(witness_.IsOfCopy(NodeId(0), said) == outdated && said.asks() == 0,
             "a peer misjudges whether a process runs on a copy");
      Expect(Answer(&restarted, said) == outdated, "it takes its own progress for another's");
    }
  }

  v1::Presence Tell(const cluster::StoreCheck& process, uint64_t sequence) {
    v1::Presence presence;
    process.Fill(NodeId(1), sequence, &presence);
    witness_.Take(NodeId(0), presence);
    return presence;
  }

  bool Answer(cluster::StoreCheck* process, const v1::Presence& asked) const {
    v1::Presence answer;
    witness_.Fill(NodeId(0), 1, &answer);
    answer.set_answers(asked.asks());
    return process->Take(NodeId(1), answer);
  }

  const cluster::Identity witness_identity_;
  cluster::StoreCheck witness_{witness_identity_, 5};
};

// Rule V1. The version rises only if every member has said for a second that it knows the next.
class VersionStepsTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  enum Member : uint8_t {
    kAbsent,
    kOld,
    kJustUpgraded,
    kWentBack,
    kFellSilent,
    kJustReturned,
    kSteady
  };
  static constexpr uint32_t kNext = shard::kNewestClusterVersion;

  void Run() override {
    meta_.set_cluster_id("cluster");
    meta_.set_cluster_version(kNext - 1);
    meta_.add_members();
    for (uint32_t node = 1; node < node_.options.peers.size(); ++node) {
      meta_.add_members()->set_node(node);
      members_.push_back(OneIn(2) ? kSteady : static_cast<Member>(Below(kSteady)));
    }
    if (OneIn(8)) node_.options.newest_version = kNext - 1;
    for (int tenth = 0; tenth < 25; ++tenth) Hear(tenth);
    const bool rises = node_.options.newest_version == kNext &&
                       absl::c_all_of(members_, [](Member one) { return one == kSteady; });
    Expect(upgrade_.Next(meta_) == (rises ? std::optional(kNext) : std::nullopt),
           "the version wrongly rises or stays");
    for (int tenth = 0; tenth < 11 && rises; ++tenth) Hear(tenth);
    Expect(!rises || upgrade_.Next(meta_) == kNext, "a lost proposal is not repeated");
    Expect(upgrade_.OfShards(meta_, kNext + 1) == node_.options.newest_version &&
               upgrade_.OfShards(meta_, 1) == kNext - 1,
           "the shards follow the wrong version");
  }

  void Hear(int tenth) {
    node_.Pass(Duration::Milliseconds(100));
    const bool lately = tenth >= 18;
    for (uint32_t node = 1; node <= members_.size(); ++node) {
      const Member member = members_[node - 1];
      if (member == kAbsent || (member == kFellSilent && lately) ||
          (member == kJustReturned && !lately && tenth > 10)) {
        continue;
      }
      const bool old = member == kOld || member == (lately ? kWentBack : kJustUpgraded);
      upgrade_.NoteNewest(NodeId(node), old ? kNext - 1 : kNext);
    }
  }

  std::string Situation() const override { return "members: " + absl::StrJoin(members_, ", "); }

  LonePorts node_{rng_.Next(), 2 + Below(2)};
  cluster::Upgrade upgrade_{node_.options, node_.ports};
  v1::MetaStateView meta_;
  std::vector<Member> members_;
};

// Rule H4. Only peers that are heard count, each with the worst of its recent reports.
class VitalsTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  static constexpr int kReports = 10;

  struct Peer {
    bool falls_silent = false;
    uint64_t sync_us = 0;
    int bad_report = -1;  // it shows a stall and a long sync, and takes long to arrive
    int64_t behind_ms = 0;
    bool waits = false;
  };

  void Run() override {
    for (uint32_t left = Below(5); left > 0; --left) {
      Peer& peer = peers_.emplace_back();
      peer.falls_silent = OneIn(4);
      peer.sync_us = 1000 * Below(4);
      if (OneIn(3)) peer.bad_report = OneOf({1, kReports - 5, kReports - 1});
      peer.behind_ms = OneOf<int64_t>({0, 2000, 3000, -4000, 5000, 5000});
      peer.waits = OneIn(3);
    }
    for (int report = 0; report < kReports; ++report) Hear(report);
    std::vector<uint64_t> times;
    bool stalled = false;
    std::optional<int64_t> closest;
    for (uint32_t node = 0; node < peers_.size(); ++node) {
      const Peer& peer = peers_[node];
      Expect(vitals_.WaitsToLead(NodeId(node)) == (peer.waits || peer.falls_silent),
             "it misjudges whether a peer waits to lead");
      if (peer.falls_silent) continue;
      stalled = stalled || peer.bad_report > 1;
      if (peer.bad_report > 1 || peer.sync_us != 0)
        times.push_back(peer.bad_report > 1 ? 9000 : peer.sync_us);
      if (!closest || std::abs(peer.behind_ms) < std::abs(*closest)) closest = peer.behind_ms;
    }
    absl::c_sort(times);
    Expect(vitals_.TypicalSyncTime() ==
               Duration::Microseconds(times.empty() ? 0 : times[times.size() / 2]),
           "the typical time of a sync is not the median");
    Expect(vitals_.AreEnginesRunning() == (closest.has_value() && !stalled),
           "it misjudges the engines of its peers");
    Expect(vitals_.ClockOffsetMs() == (std::abs(closest.value_or(0)) > 2000 ? *closest : 0),
           "it misjudges the offset of its clock");
  }

  void Hear(int report) {
    node_.Pass(Duration::Milliseconds(500));
    for (uint32_t node = 0; node < peers_.size(); ++node) {
      const Peer& peer = peers_[node];
      if (peer.falls_silent && report >= kReports - 3) continue;
      const bool bad = report == peer.bad_report;
      v1::Vitals vitals;
      vitals.set_sync_us(bad ? 9000 : peer.sync_us);
      vitals.set_engine_stalled(bad);
      vitals.set_waits_to_lead(peer.waits == (report == kReports - 1));
      vitals.set_unix_ms(node_.clock.WallUnixMilliseconds() - peer.behind_ms - (bad ? 3000 : 0));
      vitals_.Add(NodeId(node), vitals);
    }
  }

  LonePorts node_{rng_.Next(), 1};
  cluster::PeerVitals vitals_{node_.clock};
  std::vector<Peer> peers_;
};

// Node 1 falls silent or restarts a few times, and node 2 is never heard.
class OutageTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  void Run() override {
    std::vector<bool> restarts;
    uint64_t process = 1;
    watch_.NoteProcess(NodeId(1), process);
    Look(1, /*heard=*/true);
    Expect(watch_.SilenceOf(NodeId(2)) >= Duration::Seconds(1),
           "an unheard peer counts as running");
    for (int round = 0; round < 3; ++round) {
      const int silent = OneOf({0, 3, 4, 8});
      Look(silent, /*heard=*/false);
      Expect(watch_.SilenceOf(NodeId(1)) == kLook * silent, "a silence has the wrong length");
      const bool restarted = OneIn(2);
      Look(static_cast<int>(Below(2)), /*heard=*/true);
      watch_.NoteProcess(NodeId(1), process += restarted ? 1 : 0);
      Look(24, /*heard=*/true);
      if (restarted || silent >= 4) restarts.push_back(restarted);
    }
    std::vector<bool> shown;
    int lasting = 0;
    for (const v1::Outage& outage : watch_.outages()) {
      if (outage.node() == NameOfNode(2)) {
        lasting += outage.ended_unix_ms() == 0 ? 1 : 2;
        continue;
      }
      shown.push_back(outage.restarted());
      const int64_t lasted_ms = outage.ended_unix_ms() - outage.began_unix_ms();
      Expect(lasted_ms >= 1000 && lasted_ms <= 2500, "an outage has the wrong times");
    }
    Expect(shown == restarts && lasting == 1, "it lists the wrong outages");
  }

  void Look(int times, bool heard) {
    for (int i = 0; i < times; ++i) {
      node_.Pass(kLook);
      watch_.Tick(kLook, [heard](NodeId node) { return heard && node == NodeId(1); });
    }
  }

  LonePorts node_{rng_.Next(), 3};
  cluster::OutageWatch watch_{node_.options, node_.ports};
};

// Rule H4. A link is faulty after three seconds without an answer of a peer that is heard.
class LinkTrial final : public ClusterTrial {
 public:
  using ClusterTrial::ClusterTrial;

 private:
  enum Link : uint8_t { kSound, kSilent, kLosesLarge, kLosesUrgent };

  void Run() override {
    node_.options.tuning.link_probe_bytes = 8;
    links_.push_back(kSilent);
    while (links_.size() < node_.options.peers.size())
      links_.push_back(static_cast<Link>(Below(4)));
    Look(4);
    Expect(probes_ == 0, "it probes without a doubt");
    v1::LinkProbe suspicion;
    suspicion.set_suspects(true);
    OneIn(2) ? watch_.Doubt() : watch_.OnProbe(NodeId(1), suspicion);
    Look(10);
    Judge(/*settled=*/false);
    Look(6);
    Judge(/*settled=*/true);
    for (Link& link : links_) {
      if (link != kSilent && OneIn(2)) link = OneOf({kSound, kSilent});
    }
    Look(4);
    Judge(/*settled=*/true);
  }

  void Look(int times) {
    for (int i = 0; i < times; ++i) {
      watch_.Look([this](NodeId node) { return links_[node.value()] != kSilent; });
      for (auto& [to, message] : std::exchange(node_.sent, {})) {
        v1::LinkProbe& probe = *message.mutable_link_probe();
        ++probes_;
        const bool lost = links_[to] == (probe.padding().empty() ? kLosesUrgent : kLosesLarge);
        if (probe.answers() || lost) continue;
        probe.set_answers(true);
        probe.set_cut_off(to == 1);
        watch_.OnProbe(NodeId(to), probe);
      }
    }
  }

  void Judge(bool settled) {
    size_t faulty = 0;
    size_t heard = 0;
    for (uint32_t node = 1; node < links_.size(); ++node) {
      const bool is_faulty = settled && links_[node] > kSilent;
      Expect(watch_.IsFaulty(NodeId(node)) == is_faulty, "it misjudges a link");
      Expect(watch_.IsCutOff(NodeId(node)) == (node == 1 && links_[node] != kSilent),
             "it misremembers whether a peer is cut off");
      faulty += is_faulty ? 1 : 0;
      heard += links_[node] != kSilent ? 1 : 0;
    }
    Expect(watch_.cut_off() == (faulty >= 2 && 2 * faulty > heard), "it misjudges who is to blame");
  }

  std::string Situation() const override { return "links: " + absl::StrJoin(links_, ", "); }

  LonePorts node_{rng_.Next(), 3 + Below(4)};
  cluster::LinkWatch watch_{node_.options, node_.link};
  std::vector<Link> links_;
  int probes_ = 0;
};

}  // namespace

std::string TryStoreCheck(Random& rng) { return ClusterTrial::Try<StoreCheckTrial>(rng); }
std::string TryVersionSteps(Random& rng) { return ClusterTrial::Try<VersionStepsTrial>(rng); }
std::string TryPeerVitals(Random& rng) { return ClusterTrial::Try<VitalsTrial>(rng); }
std::string TryOutageWatch(Random& rng) { return ClusterTrial::Try<OutageTrial>(rng); }
std::string TryLinkWatch(Random& rng) { return ClusterTrial::Try<LinkTrial>(rng); }

}  // namespace graphdb::sim
