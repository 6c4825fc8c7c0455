#include "core/cluster/replica/background_budget.h"

#include <algorithm>

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb::cluster {
namespace {

// A node has clients if two requests began within this time. A single long statement therefore does
// not slow down the index or the cache that it waits for.
constexpr Duration kClientsWithin = Duration::Seconds(1);
constexpr Duration kProbePeriod = Duration::Milliseconds(20);
constexpr Duration kLateAfter = Duration::Milliseconds(2);
// With these two, the share settles at half a processor if one probe in 20 is late, and at the
// minimum if one in five is.
constexpr uint32_t kRisePermille = 5;
constexpr uint32_t kFallDivisor = 5;
// The share also rises while no job runs, so a job begins with the highest one.
constexpr uint32_t kPermillePerWorker = 250;
// A long delay counts as one late probe for each period, up to this many.
constexpr int64_t kFallsMax = 4;
// A step is charged the time that it has taken, within these bounds. A longer one has mostly waited
// for a disk or for another node.
constexpr Duration kChargeMin = Duration::Milliseconds(1);
constexpr Duration kChargeMax = Duration::Milliseconds(50);
// It is taken at the admission, so that not all waiting steps begin at once.
constexpr Duration kDeposit = Duration::Milliseconds(5);
constexpr Duration kAdmissionPauseMin = Duration::Milliseconds(1);
// Steps that spend saved time begin together.
constexpr Duration kSavedFor = Duration::Milliseconds(20);
// It bounds the time for which one step occupies the loop. Smaller steps lengthen the jobs, because
// each step also has a fixed cost.
constexpr uint32_t kLimitedStepItems = 1'000;

}  // namespace

void BackgroundBudget::NoteRequests(uint64_t count) {
  if (count == 0) return;
  const Instant now = env_.clock.Monotonic();
  earlier_request_ = count > 1 ? now : last_request_;
  last_request_ = now;
  LimitIfNeeded();
}

void BackgroundBudget::SetPeers(Load peers) {
  if (GRAPHDB_MUTANT("rule-W6.follows-peers")) return;
  if (limited()) Fill();
  peers_ = peers;
  LimitIfNeeded();
}

bool BackgroundBudget::HasOwnClients() const {
  return earlier_request_.has_value() &&
         env_.clock.Monotonic() - *earlier_request_ <= kClientsWithin;
}

BackgroundBudget::Load BackgroundBudget::own() const {
  return {HasOwnClients(), limited() ? own_permille_ / 10 : 0};
}

uint32_t BackgroundBudget::percent() const {
  if (!limited()) return 0;
  const uint32_t own = own_permille_ / 10;
  return peers_.percent == 0 ? own : std::min(own, std::max(peers_.percent, kPercentMin));
}

uint32_t BackgroundBudget::StepItems(uint32_t unlimited) const {
  return limited() ? std::min(unlimited, kLimitedStepItems) : unlimited;
}

void BackgroundBudget::LimitIfNeeded() {
  if (limited() || (!peers_.has_clients && !HasOwnClients())) return;
  const Instant now = env_.clock.Monotonic();
  limit_.emplace(Limit{.since = now, .filled = now, .balance = kDeposit});
  env_.kv.LimitBackgroundWork(percent());
  ArmProbe();
}

void BackgroundBudget::ArmProbe() {
  const Instant due = env_.clock.Monotonic() + kProbePeriod;
  env_.scheduler.After(kProbePeriod, "background.probe",
                       [this, due] { Probe(env_.clock.Monotonic() - due); });
}

void BackgroundBudget::Probe(Duration lateness) {
  GRAPHDB_CHECK(limit_.has_value());
  if (!peers_.has_clients && !HasOwnClients()) {
    env_.scheduler.Cancel(limit_->timer);
    for (Waiter& waiter : limit_->waiting) Release(std::move(waiter));
    limit_.reset();
    return env_.kv.LimitBackgroundWork(0);
  }
  Fill();
  const bool is_late = (lateness > kLateAfter || GRAPHDB_BUGGIFY("background.loop_seems_late")) &&
                       !GRAPHDB_MUTANT("rule-W6.yields-to-late-loop");
  if (is_late) {
    const int64_t periods = lateness.nanoseconds() / kProbePeriod.nanoseconds();
    for (int64_t falls = std::min(1 + periods, kFallsMax); falls > 0; --falls) {
      own_permille_ = std::max(own_permille_ - own_permille_ / kFallDivisor, kPercentMin * 10);
    }
  } else {
    const size_t threads = env_.workers == nullptr ? 0 : env_.workers->threads();
    const auto most = static_cast<uint32_t>(std::max<size_t>(threads, 2)) * kPermillePerWorker;
    own_permille_ = std::min(own_permille_ + kRisePermille, most);
  }
  GRAPHDB_CHECK_GE(percent(), kPercentMin);
  env_.kv.LimitBackgroundWork(percent());
  ArmProbe();
}

void BackgroundBudget::Fill() {
  GRAPHDB_CHECK(limit_.has_value());
  const Instant now = env_.clock.Monotonic();
  const Duration passed = std::min(now - std::exchange(limit_->filled, now), kWaitMax);
  // Steps that were admitted because they had waited too long leave no lasting debt.
  limit_->balance =
      std::clamp(limit_->balance + passed * percent() / 100,
                 Duration() - kWaitMax * percent() / 100, kSavedFor * percent() / 100);
}

Completion<Instant> BackgroundBudget::Admit() {
  Completion<Instant> admitted;
  const Instant now = env_.clock.Monotonic();
  if (!limit_.has_value()) {
    admitted.Resolve(now);
    return admitted;
  }
  Fill();
  if (limit_->waiting.empty() && limit_->balance > Duration()) {
    limit_->balance = limit_->balance - kDeposit;
    admitted.Resolve(now);
    return admitted;
  }
  GRAPHDB_COVER("background.step_waits");
  limit_->waiting.push_back({now, admitted});
  AdmitDue();
  return admitted;
}

void BackgroundBudget::Charge(Instant begun) {
  if (!limit_.has_value() || begun < limit_->since) return;
  const Duration took = std::clamp(env_.clock.Monotonic() - begun, kChargeMin, kChargeMax);
  limit_->balance = limit_->balance + kDeposit - took;
  AdmitDue();
}

// It has a timer of its own. Steps that began with a probe would never delay the next probe.
void BackgroundBudget::AdmitDue() {
  GRAPHDB_CHECK(limit_.has_value());
  Fill();
  Limit& limit = *limit_;
  env_.scheduler.Cancel(std::exchange(limit.timer, env::kNoTimer));
  const Instant now = env_.clock.Monotonic();
  while (!limit.waiting.empty() &&
         (limit.balance > Duration() || now - limit.waiting.front().asked >= kWaitMax)) {
    limit.balance = limit.balance - kDeposit;
    Release(std::move(limit.waiting.front()));
    limit.waiting.pop_front();
  }
  if (limit.waiting.empty() || GRAPHDB_MUTANT("rule-W6.admits-under-load")) return;
  const Duration until_paid = (Duration() - limit.balance) * 100 / percent();
  const Duration pause = std::min(until_paid, limit.waiting.front().asked + kWaitMax - now);
  limit.timer = env_.scheduler.After(std::max(pause, kAdmissionPauseMin), "background.admit",
                                     [this] { AdmitDue(); });
}

// In an event of its own, because the caller may be in the middle of applying an entry.
void BackgroundBudget::Release(Waiter waiter) {
  waited_ = waited_ + (env_.clock.Monotonic() - waiter.asked);
  env_.scheduler.Post("background.step", [this, admitted = std::move(waiter.admitted)]() mutable {
    admitted.Resolve(env_.clock.Monotonic());
  });
}

}  // namespace graphdb::cluster
