#include "core/cluster/members/fitness.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/api/health_text.h"

namespace graphdb::cluster {
namespace {

using Fault = v1::NodeFitness;

// A disk is slow if its syncs take this long, and so many times as long as those of its peers.
constexpr Duration kSlowSyncMin = Duration::Milliseconds(30);
constexpr int64_t kSlowFactor = 5;
constexpr Duration kSlowUntilUnfit = Duration::Seconds(3);
// Most of the time that a call waits for its leader. One such sync moves the leaderships.
constexpr Duration kHiccup = Duration::Milliseconds(500);
constexpr Duration kStalledAfter = Duration::Seconds(2);
constexpr Duration kEngineStalledAfter = Duration::Seconds(3);

constexpr Duration kFrozenAfter = Duration::Milliseconds(1100);
// A freeze and the losses of leadership that it causes count as one mishap.
constexpr Duration kOneMishapWithin = Duration::Seconds(1);
constexpr Duration kCalmAfter = Duration::Seconds(60);
constexpr Duration kFirstWait = Duration::Seconds(3);
constexpr uint32_t kWaitDoublingsMax = 4;
constexpr Duration kFreezesRemembered = Duration::Seconds(10);

}  // namespace

void Fitness::Series::Add(Instant now) {
  if (count > 0 && now - last > kCalmAfter) count = 0;
  if (count == 0 || now - last > kOneMishapWithin) ++count;
  last = now;
}

void Fitness::NoteAwake() {
  const Instant now = env_.clock.Monotonic();
  const std::optional<Instant> before = std::exchange(awake_at_, now);
  if (!before.has_value() || options_.peers.size() == 1) return;
  if (now - *before < kFrozenAfter) return;
  freezes_.Add(now);
  losses_.Add(now);
}

void Fitness::Look(Duration period) {
  NoteAwake();
  syncs_.Look(groups_.log(), env_.disk, period);
  CompareDisk(period);
  CompareEngine(period);
  CountLosses();
  v1::NodeFitness next = Judge();
  next.set_clock_offset_ms(peers_.ClockOffsetMs());
  LogChanges(next);
  verdict_ = std::move(next);
}

void Fitness::CompareDisk(Duration period) {
  const Instant now = env_.clock.Monotonic();
  const Duration own = syncs_.SyncTime();
  peers_sync_time_ = peers_.TypicalSyncTime();
  const bool compared = peers_sync_time_ > Duration();
  const bool slower = own >= kSlowSyncMin && own > peers_sync_time_ * kSlowFactor;
  const bool slow = compared && slower && !GRAPHDB_MUTANT("rule-H4.compares-disks");
  slow_for_ =
      std::clamp(slow ? slow_for_ + period : slow_for_ - period, Duration(), kSlowUntilUnfit);
  if (slow_for_ == kSlowUntilUnfit || slow_for_ == Duration()) slow_disk_ = slow;
  // The median of a log that is seldom written stays high for long after the disk has recovered.
  if (syncs_.latest() >= kSlowSyncMin || GRAPHDB_MUTANT("rule-H4.forgets-slow-disk")) {
    last_slow_sync_ = now;
  }
  if ((slow_disk_ || (slower && syncs_.stalled_for() >= kHiccup)) &&
      !GRAPHDB_MUTANT("cluster.leads-though-unfit")) {
    GRAPHDB_COVER("cluster.unfit_by_its_disk");
    slow_at_ = last_slow_sync_;
  } else if (slow_at_.has_value()) {
    const bool all_are_slow = own >= kSlowSyncMin && !slower;
    if (all_are_slow || now - *slow_at_ > kSlowDiskRemembered) slow_at_.reset();
  }
}

void Fitness::CompareEngine(Duration period) {
  const bool alone = env_.kv.Stalled() && peers_.AreEnginesRunning() &&
                     !GRAPHDB_MUTANT("rule-H4.compares-engines");
  engine_stalled_for_ = alone ? engine_stalled_for_ + period : Duration();
}

void Fitness::CountLosses() {
  uint64_t lost = 0;
  groups_.VisitHosts([&lost](const GroupHost& host) { lost += host.leaderships_lost(); });
  if (std::exchange(leaderships_lost_, lost) < lost) losses_.Add(env_.clock.Monotonic());
}

v1::NodeFitness Fitness::Judge() const {
  v1::NodeFitness verdict;
  const auto blame = [&verdict](Fault::Fault fault, const auto&... text) {
    verdict.set_fault(fault);
    verdict.set_reason(absl::StrCat(text...));
  };
  if (GRAPHDB_MUTANT("cluster.leads-though-unfit")) return verdict;
  const Duration stalled_after =
      GRAPHDB_MUTANT("rule-H4.stall-is-long") ? Duration::Milliseconds(1) : kStalledAfter;
  if (syncs_.stalled_for() >= stalled_after) {
    blame(Fault::STALLED_DISK, "a sync of its log has not ended after ",
          syncs_.stalled_for().milliseconds() / 1000, " s; check the disk");
  } else if (links_.cut_off()) {
    blame(Fault::LOST_MESSAGES,
          "its heartbeats or its large messages are lost; check the MTU and the firewall");
  } else if (freezes_.count > 1 && env_.clock.Monotonic() - freezes_.last < kFreezesRemembered) {
    blame(
        Fault::FREEZES, "its process has frozen ", freezes_.count,
        " times for more than a second; check for swapping, CPU limits and pauses of the machine");
  } else if (slow_disk_) {
    blame(Fault::SLOW_DISK, "the syncs of its log take ", syncs_.SyncTime().milliseconds(),
          " ms, and those of its peers ", std::max<int64_t>(peers_sync_time_.milliseconds(), 1),
          " ms; check the disk");
  } else if (engine_stalled_for_ >= kEngineStalledAfter) {
    blame(Fault::STALLED_ENGINE,
          "its storage engine has stalled, unlike those of its peers; check the disk");
  }
  return verdict;
}

void Fitness::LogChanges(const v1::NodeFitness& next) const {
  if (next.fault() != verdict_.fault()) {
    const bool fit = next.fault() == Fault::NONE;
    env_.log.Log(fit ? env::LogLevel::kInfo : env::LogLevel::kWarning, "cluster",
                 fit ? "this node is fit again" : "this node is unfit: " + next.reason());
  }
  if (next.clock_offset_ms() != 0 && verdict_.clock_offset_ms() == 0) {
    env_.log.Log(env::LogLevel::kWarning, "cluster", ClockOffsetText(next.clock_offset_ms()));
  }
}

std::string Fitness::Note() const {
  if (unfit() || !slow_at_.has_value()) return verdict_.reason();
  return "it leads no group for now, because a sync of its log was slow";
}

v1::Vitals Fitness::Vitals() const {
  v1::Vitals vitals;
  vitals.set_sync_us(static_cast<uint64_t>(syncs_.SyncTime().nanoseconds() / 1000));
  vitals.set_engine_stalled(env_.kv.Stalled());
  if (losses_.count > 0 && !GRAPHDB_MUTANT("rule-H4.waits-to-lead")) {
    const int64_t factor = int64_t{1} << std::min(losses_.count - 1, kWaitDoublingsMax);
    vitals.set_waits_to_lead(env_.clock.Monotonic() - losses_.last < kFirstWait * factor);
  }
  return vitals;
}

}  // namespace graphdb::cluster
