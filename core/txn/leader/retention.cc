#include "core/txn/leader/retention.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/shard/cluster_version.h"
#include "core/shard/garbage_queue.h"
#include "core/shard/records.h"

namespace graphdb::txn {
namespace {

// While garbage only waits, the clock is stored at doubling intervals up to this one.
constexpr uint32_t kClockStorePeriodsMax = 128;

bool StoresClock(const shard::ShardStateView& state) {
  return shard::FeaturesOf(state).garbage_queue;
}

v1::MarkLimits MarkLimitsOf(const ShardLeaderOptions& options, const RetentionClock& clock) {
  const int64_t now_ms = options.wall_unix_ms == nullptr ? 0 : options.wall_unix_ms();
  const Duration retention = options.janitor_period * int64_t{options.session_retention_periods};
  v1::MarkLimits limits;
  limits.set_expired_below(clock.Ago(options.session_retention_periods).value());
  limits.set_now_unix_s(static_cast<uint64_t>(std::max<int64_t>(now_ms, 0) / 1000));
  limits.set_retention_s(static_cast<uint64_t>(retention.milliseconds() / 1000));
  limits.set_expired_max(options.expired_sessions_max);
  limits.set_held_max(options.held_sessions_max);
  return limits;
}

}  // namespace

void Retention::BeginPeriod() {
  if (periods_ == 0 && StoresClock(replica_.state()) && !GRAPHDB_MUTANT("rule-L5.clock-survives")) {
    // A clock that cannot be read starts again, which only delays collection.
    const auto stored = shard::GetRecord<v1::RetentionClock>(
        replica_.engine(), "retention clock", shard::RetentionClockKey(replica_.options().shard));
    if (stored.ok() && stored->has_value()) clock_ = RetentionClock(**stored);
  }
  ++periods_;
  clock_.Tick(replica_.newest_issued());
  std::erase_if(kept_until_, [this](const auto& kept) { return kept.second < periods_; });
}

void Retention::EndPeriod() {
  if (periods_ % kFloorPeriods == 0) ProposeFloors();
  collector_.OnPeriod();
}

void Retention::KeepAlive(Timestamp start_ts) {
  kept_until_[start_ts] = periods_ + replica_.options().txn_life_periods;
  NoteActivity();
}

// A large backlog is dropped or collected as fast as the log allows, not once per period.
void Retention::OnApplied(const shard::ApplyResult& result) {
  if (result.kind == v1::ShardCommand::kRaiseFloors) more_to_drop_ = result.more_to_drop;
  if (more_to_drop_) DropMore();
  collector_.OnApplied(result);
}

bool Retention::IsIdle() const {
  return collector_.IsIdle() && periods_ > active_period_ + LongestRetention() + 2 * kFloorPeriods;
}

uint32_t Retention::LongestRetention() const {
  return std::max({replica_.options().txn_life_periods, replica_.options().dedupe_retention_periods,
                   replica_.options().version_retention_periods});
}

Timestamp Retention::RetainedFrom() const {
  const ShardLeaderOptions& options = replica_.options();
  // Below the start_ts floor in any case.
  const Timestamp read =
      clock_.Ago(std::max(options.txn_life_periods, options.version_retention_periods));
  if (options.read_floor_max == nullptr || GRAPHDB_MUTANT("rule-B5.keeps-versions")) return read;
  return std::min(read, options.read_floor_max());
}

// The clock travels with every rise of the floors. It needs an entry of its own only while garbage
// ages and no floor rises.
bool Retention::ShouldStoreClock() const {
  const shard::ShardStateView& state = replica_.state();
  if (!StoresClock(state) || state.collect_due == Timestamp()) return false;
  if (clock_.newest() > stored_newest_) return true;
  return clock_.AgeOf(clock_.newest()) <= LongestRetention() &&
         periods_ - stored_period_ >= std::min(stored_period_, kClockStorePeriodsMax);
}

void Retention::ProposeFloors() {
  // A new leader does not know which transactions are kept alive, so it gives them time to say so.
  const uint32_t life = replica_.options().txn_life_periods;
  Timestamp start = periods_ > life ? clock_.Ago(life) : Timestamp();
  if (!kept_until_.empty() && !GRAPHDB_MUTANT("rule-T8.kept-alive")) {
    start = std::min(start, kept_until_.begin()->first);
  }
  const Timestamp dedupe = clock_.Ago(replica_.options().dedupe_retention_periods);
  const Timestamp read = RetainedFrom();
  const bool held = replica_.state().versions_held_from != Timestamp() &&
                    replica_.state().versions_held_from <= replica_.state().read_floor;
  const bool collects =
      replica_.state().collect_due != Timestamp() && read > replica_.state().read_floor && !held;
  const bool rises = start > replica_.state().start_ts_floor ||
                     dedupe > replica_.state().dedupe_floor || collects || ShouldStoreClock();
  if (!rises && more_to_drop_) return DropMore();
  if (!rises || proposals_.Contains(floors_proposal_)) return;
  GRAPHDB_COVER("txn.floors_raised");
  const auto is_spared = [start](const auto& kept) { return start <= kept.first; };
  GRAPHDB_CHECK_SIM(std::ranges::all_of(kept_until_, is_spared))
      << "the floor " << start << " passes a transaction that is kept alive";
  const auto has_age = [this](Timestamp ts, uint32_t periods) {
    return ts == Timestamp() || clock_.AgeOf(ts) >= periods;
  };
  GRAPHDB_CHECK_SIM(has_age(start, life) && has_age(read, life) &&
                    has_age(read, replica_.options().version_retention_periods) &&
                    has_age(dedupe, replica_.options().dedupe_retention_periods))
      << "a floor rises before its retention has passed";
  v1::ShardCommand command;
  command.mutable_raise_floors()->set_start_ts_floor(start.value());
  command.mutable_raise_floors()->set_dedupe_floor(dedupe.value());
  command.mutable_raise_floors()->set_read_floor(read.value());
  if (StoresClock(replica_.state())) {
    *command.mutable_raise_floors()->mutable_clock() = clock_.Store();
    stored_period_ = periods_;
    stored_newest_ = clock_.newest();
  }
  // Cluster version 10 would remove marks without a trace, so none expires there.
  if (shard::FeaturesOf(replica_.state()).forgotten_sessions) {
    *command.mutable_raise_floors()->mutable_marks() = MarkLimitsOf(replica_.options(), clock_);
  }
  floors_proposal_ = proposals_.Propose(std::move(command), {});
}

// What is left below the floors as they are: to raise them, with each of many entries, would
// take a look at all records each time.
void Retention::DropMore() {
  if (proposals_.Contains(drop_proposal_)) return;
  v1::ShardCommand command;
  command.mutable_raise_floors();
  drop_proposal_ = proposals_.Propose(std::move(command), {});
}

v1::CollectionStats::Wait Retention::WaitsFor() const {
  using Stats = v1::CollectionStats;
  const shard::ShardStateView& state = replica_.state();
  const Timestamp due = state.collect_due;
  if (collector_.IsIdle()) return Stats::NOTHING;
  if (state.import.copying()) return Stats::IMPORT;
  if (due <= state.read_floor) return Stats::COLLECTOR;
  if (RetainedFrom() < due) return Stats::RETENTION;
  if (state.versions_held_from != Timestamp() && state.versions_held_from < due) return Stats::HOLD;
  if (state.live_mode == v1::LIVE_FOLLOWER || state.live_mode == v1::LIVE_FENCED) {
    return Stats::MIGRATION;
  }
  // Otherwise the floors are about to rise.
  const bool rose = periods_ > replica_.options().txn_life_periods + kFloorPeriods;
  return rose && state.start_ts_floor < due ? Stats::TRANSACTION : Stats::RETENTION;
}

void Retention::Describe(v1::CollectionStats* stats) const {
  const shard::ShardStateView& state = replica_.state();
  stats->set_backlog(state.collect_backlog);
  stats->set_walking(state.walking);
  stats->set_waits_for(WaitsFor());
  if (state.collect_due == Timestamp()) return;
  const auto period_ms = static_cast<uint64_t>(replica_.options().janitor_period.milliseconds());
  stats->set_age_ms(clock_.AgeOf(state.collect_due) * period_ms);
}

}  // namespace graphdb::txn
