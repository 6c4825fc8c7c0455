#include "core/raft/harness/random_run.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/raft/describe.h"
#include "core/raft/harness/cluster.h"
#include "core/raft/harness/step_watch.h"

namespace graphdb::raft {
namespace {

constexpr int kStepsPerRun = 8000;
constexpr int kStepsPerSlowDisk = 1000;

class Run {
 public:
  Run(uint64_t seed, const RandomRunShape& shape)
      : shape_(shape), rng_(StreamSeed(seed, "raft.random_test", 0)), cluster_(Make(seed, shape)) {
    count_ = 3 + rng_.Below(3);
    Config config;
    for (uint64_t i = 1; i <= count_; ++i) {
      // Some replicas begin outside, to be added.
      if (i <= shape.founding_voters)
        config.voters[ReplicaId(i)] = NodeId(static_cast<uint32_t>(i));
    }
    for (uint64_t i = 1; i <= count_; ++i) {
      cluster_.Add(ReplicaId(i), i <= shape.founding_voters ? config : Config(), LogIndex(0));
    }
    calm_ = rng_.Chance(1, 3);
  }

  RandomRunResult Play() {
    for (int step = 0; step < kStepsPerRun; ++step) {
      if (shape_.has_slow_disk && step % kStepsPerSlowDisk == 0) slow_ = Leader();
      OneStep();
      watch_.AfterStep();
      if (step % 100 == 0) cluster_.CheckLogMatching();
    }
    std::string stalled = Settle();
    return {cluster_.committed_max(), cluster_.served().size(), std::move(stalled)};
  }

 private:
  static ClusterOptions Make(uint64_t seed, const RandomRunShape& shape) {
    ClusterOptions options;
    options.seed = seed;
    options.async_writes = true;
    options.async_apply = true;
    options.group.max_inflight_messages = 4;
    options.group.max_append_entries = shape.max_append_entries;
    options.group.thrifty_reads = shape.thrifty_reads;
    options.group.announce_commits = shape.announce_commits;
    return options;
  }

  ReplicaId Any() { return ReplicaId(1 + rng_.Below(count_)); }
  ReplicaId Leader() {
    ReplicaId best = Any();
    for (auto& [id, m] : cluster_.machines()) {
      if (!m.up || !m.group->is_leader()) continue;
      Machine& current = cluster_.machine(best);
      if (!current.up || !current.group->is_leader() || current.group->term() < m.group->term()) {
        best = id;
      }
    }
    // Now and then somebody else is asked, a deposed leader for instance.
    return rng_.Chance(1, 8) ? Any() : best;
  }

  void OneStep() {
    const uint64_t pick = rng_.Below(1000);
    if (pick < 400) return Network();
    if (pick < 800) return Local();
    if (pick < 900) return Time();
    if (pick < 985) return Request();
    if (!calm_) Trouble();
  }

  void Network() {
    if (cluster_.net().empty()) return;
    const size_t size = cluster_.net().size();
    // Mostly in order, sometimes not.
    const size_t at = rng_.Chance(1, 4) ? rng_.Below(size) : 0;
    if (size > 400 || rng_.Chance(1, calm_ ? 200 : 20)) {
      cluster_.DropMessage(at);
    } else {
      watch_.BeforeDelivery(cluster_.net()[at]);
      cluster_.Deliver(at, !calm_ && rng_.Chance(1, 10));
    }
  }

  void Local() {
    const ReplicaId id = Any();
    const uint64_t what = rng_.Below(10);
    if (what < 5) cluster_.HandleReady(id);
    if (what >= 5 && what < 8 && (id != slow_ || rng_.Chance(1, 20))) cluster_.CompleteWrite(id);
    if (what >= 8) cluster_.Apply(id, 1 + rng_.Below(5));
  }

  void Time() {
    const ReplicaId id = Any();
    const uint64_t ms = rng_.Chance(1, 20) ? rng_.Below(1500) : rng_.Below(calm_ ? 60 : 150);
    cluster_.Tick(id, Duration::Milliseconds(static_cast<int64_t>(ms)));
  }

  void Request() {
    const ReplicaId id = Leader();
    Machine& m = cluster_.machine(id);
    if (!m.up) return;
    const uint64_t what = rng_.Below(100);
    if (what < 50) {
      std::string data = "p" + std::to_string(++proposals_);
      (void)m.group->Propose(std::move(data)).status().ok();
    } else if (what < 80) {
      const ReadId read(++reads_);
      if (cluster_.Read(id, read).ok()) watch_.OnRead(id, read);
    } else if (what < 88) {
      (void)m.group->TransferLeader(Any()).ok();
    } else if (what < 95) {
      if (shape_.changes_config) ProposeConfig(&m);
    } else if (what < 98) {
      cluster_.FlushEngine(id);
      cluster_.Compact(id, m.applied);
    } else {
      GroupTestPeer::ForceProbing(m.group.get(), Any());
      m.group->ReportSnapshot(Any(), rng_.Chance(1, 2));
    }
  }

  void ProposeConfig(Machine* m) {
    Config target;
    for (uint64_t i = 1; i <= count_; ++i) {
      const uint64_t place = rng_.Below(6);
      if (place < 4) target.voters[ReplicaId(i)] = NodeId(static_cast<uint32_t>(i));
      if (place == 4) target.learners[ReplicaId(i)] = NodeId(static_cast<uint32_t>(i));
    }
    (void)m->group->ProposeConfig(target).status().ok();
  }

  void Trouble() {
    const ReplicaId id = Any();
    Machine& m = cluster_.machine(id);
    const uint64_t what = rng_.Below(10);
    if (what < 5) {
      if (!m.up) {
        GRAPHDB_CHECK_OK(cluster_.Restart(id));
        // As by a transfer: whoever hears a leader votes, too.
        if (rng_.Chance(1, 2)) GroupTestPeer::CampaignBluntly(m.group.get(), false, /*force=*/true);
        return;
      }
      const size_t keep = rng_.Below(m.writes.size() + 1);
      const uint64_t lost = rng_.Below(m.applied.value() - m.flushed.value() + 1);
      cluster_.Crash(id, keep, LogIndex(m.applied.value() - lost));
    } else if (what < 7) {
      const ReplicaId other = Any();
      if (other != id) cluster_.CutLink(id, other);
    } else if (what < 9) {
      cluster_.HealLinks();
    } else if (m.up) {
      m.group->ForgetLeader();
    }
  }

  // The faults end. Returns RandomRunResult::stalled.
  std::string Settle() {
    constexpr int kBeatsMax = 400;
    cluster_.HealLinks();
    for (auto& [id, m] : cluster_.machines()) {
      if (!m.up) GRAPHDB_CHECK_OK(cluster_.Restart(id));
    }
    cluster_.Stabilize();
    const LogIndex before = cluster_.committed_max();
    for (int beat = 0; beat < kBeatsMax && cluster_.committed_max() == before; ++beat) {
      for (auto& [id, m] : cluster_.machines()) {
        cluster_.Tick(id, Duration::Milliseconds(50));
        // A host reports the snapshots that the network has lost.
        for (uint64_t peer = 1; peer <= count_; ++peer) {
          m.group->ReportSnapshot(ReplicaId(peer), /*ok=*/false);
        }
        m.group->Propose("last").status().IgnoreError();
      }
      cluster_.Stabilize();
    }
    cluster_.CheckLogMatching();
    std::string stalled;
    if (cluster_.committed_max() > before) return stalled;
    for (auto& [id, m] : cluster_.machines()) {
      absl::StrAppend(&stalled, "\n    ", id.value(), ": ", DescribeStatus(m.group->GetStatus()),
                      " ", DescribeConfig(m.group->config()));
    }
    return stalled;
  }

  const RandomRunShape shape_;
  Random rng_;
  Cluster cluster_;
  StepWatch watch_{cluster_};
  ReplicaId slow_ = kNoReplica;
  uint64_t count_ = 0;
  bool calm_ = false;
  uint64_t proposals_ = 0;
  uint64_t reads_ = 0;
};

}  // namespace

RandomRunResult PlayRandomRun(uint64_t seed, const RandomRunShape& shape) {
  return Run(seed, shape).Play();
}

}  // namespace graphdb::raft
