// The timers of one node are late, as on an overloaded machine, and that node has clients. A
// snapshot and a scrub must then leave most of the time to the clients on every node, and must
// still advance (rule W6). The drill counts the jobs that the simulated workers have run.
#include <cstdint>
#include <map>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/env/sim_workers.h"
#include "sim/procedures/drills/drills.h"

namespace graphdb::sim {
namespace {

constexpr Duration kTimersLateBy = Duration::Milliseconds(4);
constexpr Duration kBackgroundJobTakes = Duration::Milliseconds(20);
constexpr Duration kBetweenRequests = Duration::Milliseconds(50);
constexpr Duration kNoticedWithin = Duration::Seconds(2);
constexpr Duration kShareWindow = Duration::Seconds(2);
// The rule promises a tenth, and a step each second to every job that waits.
constexpr int64_t kPercentTolerated = 35;
constexpr int kShareWindows = 5;
constexpr int kFillingWrites = 15;  // each is below the smallest limits of a transaction

class BackgroundDrill {
 public:
  explicit BackgroundDrill(Console& console)
      : console_(console), world_(console.world()), late_(console.DrawNode()) {}

  void Run() {
    for (int i = 0; i < kFillingWrites; ++i) {
      console_.Insist(CypherCommand("UNWIND range(1, 4) AS i CREATE (:Maintained {n: i})"));
    }
    console_.Note(absl::StrCat("the timers of ", NodeName(late_), " become late"));
    for (const NodeId node : console_.nodes()) {
      Strain(node, node == late_ ? kTimersLateBy : Duration(), kBackgroundJobTakes);
    }
    RunWithClients(kNoticedWithin);
    const NodeId gateway = console_.DrawNode();
    console_.Note(absl::StrCat("begin a snapshot on ", NodeName(gateway)));
    v1::ClientRequest request = AdminCommand("snapshot {}");
    request.set_timeout_ms(static_cast<uint32_t>(Console::kPatience.milliseconds()));
    const Console::Pending snapshot = console_.Send(gateway, request);
    if (console_.rng().Chance(1, 2)) console_.Send(late_, AdminCommand("scrub { start: true }"));
    const uint64_t pages_before = JobsOf(gateway, {"snapshot.encode"});
    for (int i = 0; i < kShareWindows && console_.ok() && !snapshot->has_value(); ++i) {
      ExpectRoomForClients();
    }
    if (snapshot->has_value()) {
      GRAPHDB_COVER("drill.background_ended_under_load");
    } else {
      const uint64_t pages = JobsOf(gateway, {"snapshot.encode"}) - pages_before;
      console_.Expect(pages >= kShareWindows,
                      absl::StrCat("a snapshot beside clients has read only ", pages, " pages in ",
                                   (kShareWindow * kShareWindows).milliseconds(), " ms"),
                      {.nodes = {gateway}});
    }
    for (const NodeId node : console_.nodes()) Strain(node, Duration(), Duration());
    console_.Await(snapshot);
  }

 private:
  // It lasts until the node restarts.
  void Strain(NodeId node, Duration timers_late_by, Duration job_time) {
    SimWorkers* const workers = world_.workers(node);
    if (workers == nullptr) return;
    workers->scheduler().SetLateness(timers_late_by);
    workers->SlowDownBackground(job_time);
  }

  void RunWithClients(Duration time) {
    for (const Duration end = world_.now() + time; console_.ok() && world_.now() < end;) {
      console_.Send(late_, CypherCommand("RETURN 1"));
      console_.RunFor(kBetweenRequests);
    }
  }

  uint64_t JobsOf(NodeId node, std::initializer_list<absl::string_view> kinds) const {
    const SimWorkers* const workers = world_.workers(node);
    uint64_t jobs = 0;
    for (const absl::string_view kind : kinds) {
      jobs += workers == nullptr ? 0 : workers->SlowJobs(kind);
    }
    return jobs;
  }

  // Each of these is the only job of its step.
  uint64_t StepsOf(NodeId node) const {
    return JobsOf(node, {"snapshot.encode", "scrub.digest", "scrub.cache", "image.decode"});
  }

  // The others know of the late node only while its messages arrive.
  bool PeersAreTold() const {
    const LinkProfile& network = world_.options().network;
    return network.drop_ppm == 0 && network.reset_ppm == 0 && network.tail_ppm == 0;
  }

  void ExpectRoomForClients() {
    std::map<NodeId, uint64_t> before;
    for (const NodeId node : console_.nodes()) before[node] = StepsOf(node);
    RunWithClients(kShareWindow);
    for (const NodeId node : console_.nodes()) {
      if (node != late_ && !PeersAreTold()) continue;
      const Duration used =
          kBackgroundJobTakes * static_cast<int64_t>(StepsOf(node) - before[node]);
      console_.Expect(used <= kShareWindow * kPercentTolerated / 100,
                      absl::StrCat("background jobs took ", used.milliseconds(), " of ",
                                   kShareWindow.milliseconds(), " ms on ", NodeName(node),
                                   " while the timers of ", NodeName(late_), " were late"),
                      {.nodes = {node, late_}});
    }
  }

  Console& console_;
  World& world_;
  const NodeId late_;
};

}  // namespace

void DrillBackground(Console& console) { BackgroundDrill(console).Run(); }

}  // namespace graphdb::sim
