// One node, or one link, fails without going down. Clients of the other nodes must get their rate
// back, elections must cease, and every status must say what is true (rule H4).
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/cover.h"
#include "sim/env/mutants_on.h"
#include "sim/model/batches.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/health_oracle.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

constexpr Duration kRecoversWithin = Duration::Seconds(15);
constexpr Duration kReturnsWithin = Duration::Milliseconds(17'500);  // a clock may be slow
constexpr Duration kMeasuredFor = Duration::Seconds(4);
constexpr Duration kThinkTime = Duration::Milliseconds(50);
constexpr Duration kFaultLasts = Duration::Seconds(25);
constexpr uint64_t kTermsMax = 5;  // of one group, from the start of the fault
constexpr uint64_t kReadNodes = 4;
constexpr uint64_t kUnusedIds = 750'000'000;
constexpr size_t kTextBytes = 500;
constexpr uint32_t kLargeAbove = 400;

enum class Ailment : uint8_t {
  kSlowDisk,
  kStalledDisk,
  kStalledEngine,
  kLosesLarge,
  kLosesLargeOneWay,
  kLosesOrdinary,
  kLosesUrgent,
  kFreezes,
  // These need not be blamed on the node.
  kOneLink,
  kAllDisksSlow,
};

struct Progress {
  Term term;
  LogIndex commit;
};

class GrayDrill {
 public:
  GrayDrill(Console& console, const std::vector<Ailment>& ailments)
      : console_(console),
        world_(console.world()),
        ailment_(ailments[rng_.Below(ailments.size())]) {}

  void Run() {
    const ShardId shard(static_cast<uint16_t>(rng_.Below(console_.shards())));
    victim_ = world_.LeaderOf(shard).value_or(NodeId(0));
    // The last node often leads nothing, so that no election points to its fault.
    if (ailment_ == Ailment::kLosesUrgent && rng_.Chance(3, 4)) victim_ = console_.nodes().back();
    healthy_ = console_.AllBut(victim_);
    console_.SetGateways(healthy_);
    const double normal = WriteRate(kMeasuredFor / 3, kThinkTime);
    const double normal_reads = ReadRate(kMeasuredFor / 16);
    const std::map<ShardId, Progress> before = Look();
    console_.Note(absl::StrCat("gray failure ", static_cast<int>(ailment_), " of ", Name()));
    Strike();
    // Frequent appends make up for lost heartbeats, and so hide the fault.
    WriteRate(kRecoversWithin, kThinkTime * (ailment_ == Ailment::kLosesUrgent ? 2 : 8));
    const std::map<ShardId, Progress> recovered = Look();
    ExpectHalf("writes", normal, WriteRate(kMeasuredFor, kThinkTime));
    ExpectHalf("reads", normal_reads, ReadRate(kMeasuredFor / 4));
    if (!console_.ok()) return;
    for (const auto& [group, now] : Look()) {
      const uint64_t terms = now.term.value() - before.at(group).term.value();
      console_.Expect(terms <= kTermsMax,
                      absl::StrCat(GroupName(group), " has had ", terms, " new terms"),
                      {.nodes = {victim_}, .groups = {group}});
    }
    console_.Expect(!led_again_, Name() + " has led a group again between two freezes",
                    {.nodes = {victim_}});
    CheckClaims(recovered);
    freezing_.reset();
    for (const NodeId node : console_.nodes()) world_.Cure(node);
    if (ailment_ == Ailment::kSlowDisk) ExpectReturn();
    GRAPHDB_COVER("drill.gray_survived");
  }

 private:
  std::string Name() const { return NodeName(victim_); }

  // The manual says that a node leads nothing for 15 s after its disk was slow.
  void ExpectReturn() {
    console_.RunFor(kReturnsWithin);
    const v1::ClusterStatus status =
        console_.Insist(AdminCommand("cluster_status {}")).admin().cluster_status();
    if (!console_.ok()) return;
    const std::string& note = status.nodes(static_cast<int>(victim_.value())).note();
    console_.Expect(!absl::StrContains(note, "was slow"),
                    Name() + " has a sound disk again, but says: " + note, {.nodes = {victim_}});
  }

  void ExpectHalf(const char* requests, double normal, double degraded) {
    console_.Expect(ailment_ == Ailment::kAllDisksSlow || 2 * degraded >= normal,
                    absl::StrCat("clients of the healthy nodes have not got half of their rate of ",
                                 requests, " back"),
                    WithValues(absl::StrCat("at least ", normal / 2, " a second"),
                               absl::StrCat(degraded), {.nodes = {victim_}}));
  }

  double WriteRate(Duration time, Duration think) {
    const std::string text(kTextBytes, 'x');
    return Rate(CypherCommand("UNWIND [1, 2] AS i CREATE (:Drill {text: '" + text + "'})"), time,
                think);
  }

  double ReadRate(Duration time) {
    v1::ClientRequest read;
    for (uint64_t id = 1; id <= kReadNodes; ++id) AddGetNode(read.mutable_batch(), kUnusedIds + id);
    return Rate(read, time, kThinkTime / 5);
  }

  static uint64_t WaitsForReservations() {
    std::map<std::string, uint64_t> hits = CoverCounts();
    return hits["txn.commit_yields"] + hits["txn.refused_by_reservation"];
  }

  // The successful requests per second of one client. A workload's transaction may reserve all
  // nodes while its client thinks (rule T10), so requests are left out during which a write waited.
  double Rate(v1::ClientRequest request, Duration time, Duration think) {
    request.set_timeout_ms(1000);
    const Duration ends = world_.now() + time;
    Duration measured;
    int succeeded = 0;
    while (console_.ok() && world_.now() < ends) {
      const Duration begun = world_.now();
      const uint64_t waits = WaitsForReservations();
      const bool ok = Succeeded(console_.Call(console_.DrawGateway(), request));
      const bool counts = WaitsForReservations() == waits;
      console_.RunFor(think);
      if (!counts) continue;
      succeeded += ok ? 1 : 0;
      measured = measured + (world_.now() - begun);
    }
    return succeeded * 1e3 / static_cast<double>(measured.milliseconds() + 1);
  }

  std::map<ShardId, Progress> Look() const {
    std::map<ShardId, Progress> groups;
    for (const NodeId node : console_.nodes()) {
      world_.VisitReplicas(node, [&groups](const ReplicaView& view) {
        Progress& group = groups[view.group];
        group = {std::max(group.term, view.term), std::max(group.commit, view.commit)};
      });
    }
    return groups;
  }

  void Lose(FaultKind kind, NodeId from, NodeId to) {
    FaultAction action;
    action.kind = kind;
    action.from = from;
    action.to = to;
    action.amount = kFaultLasts;
    action.bytes = kind == FaultKind::kLoseLarge ? kLargeAbove : 0;
    world_.Apply(action);
  }

  void LoseWithAll(FaultKind kind, bool in, bool out) {
    for (const NodeId peer : healthy_) {
      if (in) Lose(kind, peer, victim_);
      if (out) Lose(kind, victim_, peer);
    }
  }

  // NOLINTBEGIN(misc-no-recursion): the freeze is repeated from a timer.
  void Freeze(const std::weak_ptr<Duration>& freezing) {
    const std::shared_ptr<Duration> time = freezing.lock();
    if (time == nullptr) return;
    console_.Pause(victim_, *time);
    console_.deployment().After(*time * 2, "drill.freeze", [this, freezing] {
      if (freezing.expired()) return;
      for (const auto& [group, progress] : Look()) led_again_ |= world_.LeaderOf(group) == victim_;
      Freeze(freezing);
    });
  }
  // NOLINTEND(misc-no-recursion)

  void Strike() {
    const Duration sync = Duration::Milliseconds(rng_.Between(300, 480));
    const bool inwards = rng_.Chance(1, ailment_ == Ailment::kLosesUrgent ? 4 : 2);
    switch (ailment_) {
      case Ailment::kSlowDisk:
        return console_.Strike(FaultKind::kSlowDisk, victim_, sync);
      case Ailment::kStalledDisk:
        return console_.Strike(FaultKind::kStallDisk, victim_, kFaultLasts);
      case Ailment::kStalledEngine:
        return console_.Strike(FaultKind::kStallEngine, victim_, kFaultLasts);
      case Ailment::kLosesLarge:
        return LoseWithAll(FaultKind::kLoseLarge, true, true);
      case Ailment::kLosesLargeOneWay:
        return LoseWithAll(FaultKind::kLoseLarge, inwards, !inwards);
      case Ailment::kLosesOrdinary:
        return LoseWithAll(FaultKind::kLoseOrdinary, inwards, !inwards);
      case Ailment::kLosesUrgent:
        return LoseWithAll(FaultKind::kLoseUrgent, inwards, !inwards);
      case Ailment::kOneLink:
        far_end_ = console_.Pick(healthy_);
        return Lose(FaultKind::kLoseLarge, victim_, far_end_);
      case Ailment::kFreezes:
        freezing_ = std::make_shared<Duration>(Duration::Milliseconds(rng_.Between(1'400, 2'400)));
        return Freeze(freezing_);
      case Ailment::kAllDisksSlow:
        for (const NodeId node : console_.nodes()) {
          console_.Strike(FaultKind::kSlowDisk, node, sync / 3);
        }
    }
  }

  // A replica that lacks what was committed seconds ago is not current.
  void CheckCurrent(const v1::ClusterHealth& health, const std::map<ShardId, Progress>& earlier) {
    for (const v1::GroupHealth& shown : health.groups()) {
      const ShardId id(static_cast<uint16_t>(shown.group()));
      for (const NodeId node : console_.nodes()) {
        if (!absl::c_linear_search(shown.current(), NodeName(node))) continue;
        world_.VisitReplicas(node, [&](const ReplicaView& view) {
          console_.Expect(view.group != id || view.durable >= earlier.at(id).commit,
                          absl::StrCat(NodeName(node), " is called current in ", GroupName(id),
                                       ", but its log does not advance"),
                          {.nodes = {node}, .groups = {id}});
        });
      }
    }
  }

  // Whether the faulty link keeps this node from a snapshot that it needs. It is then not ready.
  bool LacksSnapshot(NodeId node) const {
    bool lacks = false;
    world_.VisitReplicas(victim_, [&](const ReplicaView& leader) {
      world_.VisitReplicas(node, [&](const ReplicaView& view) {
        lacks |= leader.is_leader && view.group == leader.group && view.last.Next() < leader.first;
      });
    });
    return lacks && node == far_end_;
  }

  void CheckClaims(const std::map<ShardId, Progress>& earlier) {
    const v1::ClusterStatus status =
        console_.Insist(AdminCommand("cluster_status {}")).admin().cluster_status();
    if (!console_.ok()) return;
    const auto expect = [&](bool holds, const std::string& complaint) {
      console_.Expect(holds, absl::StrCat(complaint, "\n    status: ", status.ShortDebugString()),
                      {.nodes = {victim_}});
    };
    CheckCurrent(status.health(), earlier);
    for (const NodeId node : ailment_ == Ailment::kAllDisksSlow ? console_.nodes() : healthy_) {
      const auto fault = status.nodes(static_cast<int>(node.value())).fitness().fault();
      expect(fault == v1::NodeFitness::NONE &&
                 (WhyNotReady(world_, node).empty() || LacksSnapshot(node)),
             NodeName(node) + " is blamed: " + WhyNotReady(world_, node));
    }
    if (ailment_ > Ailment::kFreezes) return;
    expect(!WhyNotReady(world_, victim_).empty(), Name() + " is ready");
    for (const v1::NodeDuty& duty : status.health().nodes()) {
      const bool needed = duty.node() != Name() && console_.nodes().size() <= 4;
      expect(!needed || !duty.needed_by().empty(),
             duty.node() + " may stop, counting on " + Name());
    }
    if (ailment_ == Ailment::kFreezes) return;  // a frozen node cannot be told from a dead one
    const std::string advice = absl::StrJoin(status.health().remedies(), " ");
    expect(absl::StrContains(advice, Name() + " is running, but") &&
               !status.nodes(static_cast<int>(victim_.value())).note().empty(),
           "the status does not name the gray node and the reason");
  }

  Console& console_;
  World& world_;
  Random& rng_ = console_.rng();
  const Ailment ailment_;
  NodeId victim_;
  NodeId far_end_ = kNoNode;  // of a single faulty link
  std::vector<NodeId> healthy_;
  bool led_again_ = false;
  std::shared_ptr<Duration> freezing_;  // the length of each freeze, while there are more
};

}  // namespace

void DrillSlowDisk(Console& console) { GrayDrill(console, {Ailment::kSlowDisk}).Run(); }
void DrillStalledEngine(Console& console) { GrayDrill(console, {Ailment::kStalledEngine}).Run(); }
void DrillLossyLink(Console& console) { GrayDrill(console, {Ailment::kOneLink}).Run(); }
void DrillFreezes(Console& console) { GrayDrill(console, {Ailment::kFreezes}).Run(); }
void DrillLostBeats(Console& console) { GrayDrill(console, {Ailment::kLosesUrgent}).Run(); }
void DrillOnlyBeats(Console& console) { GrayDrill(console, {Ailment::kLosesOrdinary}).Run(); }

void DrillLossyNode(Console& console) {
  GrayDrill(console, {Ailment::kLosesLarge, Ailment::kLosesLargeOneWay}).Run();
}

void DrillGray(Console& console) {
  GrayDrill(console, {Ailment::kStalledDisk, Ailment::kAllDisksSlow}).Run();
}

}  // namespace graphdb::sim
