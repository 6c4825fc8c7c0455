#include "sim/rehearse/faults.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/rehearse/clients.h"

namespace graphdb::sim::rehearse {
namespace {

constexpr Duration kFaultPeriod = Duration::Milliseconds(1500);
constexpr int64_t kFaultMsMin = 100;
constexpr int64_t kFaultMsMax = 1800;
constexpr Duration kLostCommitsTime = Duration::Milliseconds(300);
constexpr Duration kShortestStep = Duration::Milliseconds(10);
constexpr Duration kSlowSync = Duration::Milliseconds(200);
constexpr NetworkRates kLossyNetwork = {
    .drop_ppm = 50'000, .duplicate_ppm = 50'000, .tail_ppm = 100'000};

// One fault. Each method starts one kind, schedules its end and describes it.
class Fault {
 public:
  Fault(Site& site, Side side, NodeId node, Duration length)
      : site_(site),
        world_(site.deployment().world(side)),
        side_(side),
        host_(Host::Node(side, node.value())),
        length_(length) {
    begin_.target.node = end_.target.node = node;
    end_.at = length;
  }

  std::string CutPower() { return Play(FaultKind::kCrash, FaultKind::kRestart, " loses power"); }
  std::string Kill() {
    begin_.power = false;
    return Play(FaultKind::kCrash, FaultKind::kRestart, " is killed and stays down");
  }
  std::string Isolate() {
    begin_.groups = {{begin_.target.node}};
    for (const Host other : site_.network().NodesOf(OtherSide(side_))) {
      Cut(host_, other);
      Cut(other, host_);
    }
    return Play(FaultKind::kPartition, FaultKind::kHeal, " is cut off from the other nodes");
  }
  std::string Stall() {
    site_.Apply(side_, begin_.target.node, FaultKind::kPause, length_);
    return ActorName(host_.actor()) + " stalls";
  }
  std::string SlowDisk() {
    begin_.amount = kSlowSync;
    end_.amount = world_.options().disk.sync_latency_max;
    return Play(FaultKind::kSlowDisk, FaultKind::kSlowDisk, " has a slow disk");
  }
  std::string DisturbNetwork() {
    if (world_.options().nodes == 1) return LoseAnswers();
    begin_.network = kLossyNetwork;
    return Play(FaultKind::kNetwork, FaultKind::kNetwork, " and its peers have a lossy network");
  }
  std::string LoseAnswers() {
    Cut(host_, {Host::Kind::kProxy, 0});
    for (uint32_t n = 0; n < kClientHosts; ++n) Cut(host_, {Host::Kind::kClient, n});
    return absl::StrCat("the answers of ", ActorName(host_.actor()), " are lost");
  }
  std::string KillProxy() {
    if (site_.run().change != Change::kLiveMigration) return LoseAnswers();
    site_.proxies().Kill(0, length_);
    return "the write proxy is killed and stays down";
  }

 private:
  std::string Play(FaultKind begin, FaultKind end, const char* description) {
    begin_.kind = begin;
    end_.kind = end;
    world_.Play({begin_, end_});
    return ActorName(host_.actor()) + description;
  }
  void Cut(Host from, Host to) { site_.network().Cut(from, to, world_.now() + length_); }

  Site& site_;
  World& world_;
  const Side side_;
  const Host host_;
  const Duration length_;
  FaultAction begin_;
  FaultAction end_;
};

constexpr std::string (Fault::* kFaultKinds[])() = {
    &Fault::CutPower, &Fault::Kill,           &Fault::Isolate,     &Fault::Stall,
    &Fault::SlowDisk, &Fault::DisturbNetwork, &Fault::LoseAnswers, &Fault::KillProxy};

void NoteFault(Site& site, uint32_t number, const std::string& what, Duration length) {
  const std::string text = absl::StrCat(what, " for ", DurationText(length));
  site.deployment().SayFault(text);
  site.timeline().push_back({Entry::Kind::kFault, number, site.elapsed(), text});
}

// The bundle does not say whether a node that restarted had lost its power.
void Replay(Site& site, uint32_t number, const Outage& outage, Random random) {
  const NodeId node(outage.node);
  if (!site.deployment().world(Side::kCluster).Up(node) || !site.deployment().faults_on()) return;
  Fault fault(site, Side::kCluster, node, outage.length);
  const auto crash = random.Chance(1, 2) ? &Fault::CutPower : &Fault::Kill;
  NoteFault(site, number, (fault.*(outage.crash ? crash : &Fault::Isolate))(), outage.length);
}

// The seed shifts the whole sequence against the requests.
Duration ScheduleOutages(Site& site, const std::vector<Outage>& outages) {
  Random shift_random(StreamSeed(site.run().seed, "rehearse.outages", 0));
  const Duration shift = DuringNextBurst(shift_random.UniformDuration(kFaultPeriod), shift_random);
  Duration end;
  for (uint32_t number = 1; number <= outages.size(); ++number) {
    if (!Selects(site.run().faults, number)) continue;
    const Outage& outage = outages[number - 1];
    const Random random(StreamSeed(site.run().seed, "rehearse.fault", number));
    site.deployment().After(shift + outage.at, "rehearse.fault", [&site, number, &outage, random] {
      Replay(site, number, outage, random);
    });
    end = std::max(end, shift + outage.at + outage.length);
  }
  return end;
}

void Strike(Site& site, uint32_t number, Random random) {
  std::vector<std::pair<Side, NodeId>> members;
  for (const Side side : kBothSides) {
    World& world = site.deployment().world(side);
    for (uint32_t n = 0; n < world.options().nodes; ++n) {
      const Program* const program = world.program(NodeId(n));
      if (program != nullptr && program->MemberStore() != StoreId()) members.emplace_back(side, n);
    }
  }
  if (members.empty() || !site.deployment().faults_on()) return;
  const Duration length = Duration::Milliseconds(random.Between(kFaultMsMin, kFaultMsMax));
  const auto kind = kFaultKinds[random.Below(std::size(kFaultKinds))];
  if (site.system().client == ClientKind::kBolt && number % 3 == 1 && number <= kTimedFaultsMax) {
    site.LoseCommitsFor(kLostCommitsTime);
    return NoteFault(site, number, "connections break before the answers to commits",
                     kLostCommitsTime);
  }
  const auto [side, node] = members[random.Below(members.size())];
  NoteFault(site, number, (Fault(site, side, node, length).*kind)(), length);
}

}  // namespace

void ScheduleFaultInStep(Site& site, uint32_t step) {
  const uint32_t number = kTimedFaultsMax + step;
  if (site.system().outages || number > kFaultsMax || !Selects(site.run().faults, number)) return;
  if ((step + StreamSeed(site.run().seed, "rehearse.steps", 0)) % 2 == 0) return;
  Random random(StreamSeed(site.run().seed, "rehearse.fault", number));
  const Duration delay = random.UniformDuration(kShortestStep);
  site.deployment().After(delay, "rehearse.fault",
                          [&site, number, random] { Strike(site, number, random); });
}

Duration ScheduleFaults(Site& site) {
  if (site.system().outages) return ScheduleOutages(site, *site.system().outages);
  for (uint32_t number = 1; number <= kTimedFaultsMax; ++number) {
    if (!Selects(site.run().faults, number)) continue;
    Random random(StreamSeed(site.run().seed, "rehearse.fault", number));
    const Duration earliest = kFaultPeriod * (number - 1) + random.UniformDuration(kFaultPeriod);
    const Duration at = DuringNextBurst(earliest, random);
    site.deployment().After(at, "rehearse.fault",
                            [&site, number, random] { Strike(site, number, random); });
  }
  return Duration();
}

}  // namespace graphdb::sim::rehearse
