#include "core/cluster/backup/driver.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/cluster/backup/chains.h"
#include "core/cluster/backup/notes.h"
#include "core/cluster/backup/period.h"
#include "core/shard/records.h"

namespace graphdb::cluster::backup {
namespace {

constexpr Duration kLogPauseMax = Duration::Seconds(2);
constexpr Duration kLongPauseMax = Duration::Seconds(30);
// How often a backup that waits looks whether its database has become the primary.
constexpr Duration kWaitingPause = Duration::Seconds(1);
constexpr int kPutsMax = 4;
// An election is no problem of the backup.
constexpr int kFailuresBeforeReport = 2;

Task<bool> PauseBeforePut(const control::Context& context, v1::StandingHold hold, int failures) {
  if (failures >= kPutsMax) co_return false;
  co_await context.router.Sleep(PauseAfter(failures, kLongPauseMax));
  co_return IsInCharge(context, hold);
}

// What the activities assume of the full snapshots in the state, whichever edit has stored it.
void CheckFulls(const v1::BackupState& state) {
  uint64_t last = 0;
  for (const v1::FullBackup& full : state.fulls()) {
    GRAPHDB_CHECK_GT(full.moment().timestamp(), last) << "the full snapshots are out of order";
    last = full.moment().timestamp();
    GRAPHDB_CHECK_GE(last, full.chain()) << "a full snapshot is older than its chain";
  }
  GRAPHDB_CHECK_GE(state.usable_from(), state.pruned_below()) << "pruned moments are promised";
  for (const v1::RunningFull* run : {&state.running_full(), &state.first_full()}) {
    GRAPHDB_CHECK_GE(state.last_full_begun(), run->full().moment().timestamp())
        << "the full snapshot could enter the state a second time";
  }
  if (!HasBase(state)) return;
  const v1::FullBackup& base = *state.fulls().rbegin();
  GRAPHDB_CHECK(base.chain() == 0 || base.chain() == state.hold().begin())
      << "the base of chain " << state.hold().begin() << " belongs to chain " << base.chain();
  GRAPHDB_CHECK_GE(state.newest().timestamp(), state.through().timestamp());
  GRAPHDB_CHECK_LE(state.newest().timestamp(), std::max(state.through().timestamp(), last));
}

void CheckChain(const v1::BackupState& state) {
  GRAPHDB_CHECK_GE(state.through().timestamp(), state.hold().begin());
  GRAPHDB_CHECK(!state.has_first_full() || state.first_full().backup_hold() == state.hold().id())
      << "the first full snapshot of an ended chain is still due";
  const auto is_earlier = [](const v1::BackupNote& a, const v1::BackupNote& b) {
    return a.timestamp() < b.timestamp();
  };
  GRAPHDB_CHECK(absl::c_is_sorted(state.notes(), is_earlier) && state.notes_size() <= kNotesMax);
}

}  // namespace

bool IsInCharge(const control::Context& context, const v1::StandingHold& hold) {
  const v1::BackupState& state = context.host.Meta().backup();
  return context.host.LeaderOf(kMetaGroup) == context.options.self && state.running() &&
         state.hold().id() == hold.id();
}

PieceWriter::Options WriterOptions(const control::Context& context, const v1::StandingHold& hold) {
  return {context.options.history.backup_part_bytes,
          [&context, hold](int failures) { return PauseBeforePut(context, hold, failures); }};
}

bool Driver::IsReady(const Activity& activity) const {
  return !activity.running &&
         (!activity.retry_at.has_value() || context_.env.clock.Monotonic() >= *activity.retry_at);
}

void Driver::Tick() {
  const v1::MetaStateView& meta = context_.host.Meta();
  const v1::BackupState& state = meta.backup();
  if (CostlyChecksEnabled()) {
    CheckFulls(state);
    CheckChain(state);
  }
  if (!state.running() && !state.has_hold()) return StartFullIfDue();
  NoticeMigration();
  const Instant now = context_.env.clock.Monotonic();
  const bool waits = state.running() && state.waiting() && !state.has_hold();
  const Duration interval =
      waits ? kWaitingPause
            : Duration::Milliseconds(static_cast<int64_t>(state.settings().flush_every_ms()));
  const bool urgent =
      !waits && (!state.running() || !state.has_hold() || log_.failures > 0 || IsComplete(state) ||
                 state.through().timestamp() == state.hold().begin());
  // The interval may have been shortened.
  const bool due = !flush_due_.has_value() || now >= *flush_due_ || now + interval < *flush_due_;
  if (IsReady(log_) && (urgent || due)) {
    // Counted from the last deadline, so that the delays of ticks do not add up.
    const bool on_time =
        flush_due_.has_value() && now >= *flush_due_ && now < *flush_due_ + interval;
    flush_due_ = (on_time ? *flush_due_ : now) + interval;
    Start(&log_, ShipLog(context_, &progress_), kLogPauseMax);
  }
  StartFullIfDue();
  // After a loss, pruning may no longer be due, and then it has no problem either.
  const bool ends_problem = !context_.host.Meta().backup().prune_problem().empty();
  if ((IsPruningDue(context_.host.Meta()) || ends_problem) && IsReady(pruning_)) {
    Start(&pruning_, Prune(context_, &progress_), kLongPauseMax);
  }
  CheckIfDue();
}

void Driver::StartFullIfDue() {
  if (!IsFullSnapshotDue(context_.host.Meta()) || !IsReady(full_)) return;
  Start(&full_, ShipFullSnapshot(context_, &progress_), kLongPauseMax);
}

// After a switch of a live migration, the backup waits neither for its next flush nor for the pause
// after a failure. Only the shards of a source know of the switch.
void Driver::NoticeMigration() {
  const v1::BackupState& state = context_.host.Meta().backup();
  if (hold_id_ != state.hold().id()) full_.retry_at.reset();
  hold_id_ = state.hold().id();
  for (uint16_t number = 0; number < context_.options.num_shards; ++number) {
    const auto stored = shard::GetRecord<v1::ShardStateRecord>(context_.env.kv, "shard state",
                                                               shard::StateKey(ShardId(number)));
    if (!stored.ok() || !stored->has_value()) continue;
    const uint64_t stream = (*stored)->live().role().stream();
    if (std::exchange(live_stream_, stream) == stream) return;
    flush_due_.reset();
    log_.retry_at.reset();
    return;
  }
}

// A check that fails is simply repeated at the next turn. The log reports a target that is down.
void Driver::CheckIfDue() {
  const v1::BackupState& state = context_.host.Meta().backup();
  const Instant now = context_.env.clock.Monotonic();
  if (!checked_at_.has_value()) checked_at_ = now;
  if (checking_ || !state.running() || state.displaced() ||
      now < *checked_at_ + CheckInterval(state, patrol_) ||
      GRAPHDB_MUTANT("rule-B9.checks-periodically")) {
    return;
  }
  checking_ = true;
  Spawn(CheckTarget(context_, {.patrol = &patrol_}), [this](const absl::Status&) {
    checking_ = false;
    checked_at_ = context_.env.clock.Monotonic();
  });
}

void Driver::Start(Activity* activity, Task<absl::Status> work, Duration pause_max) {
  activity->running = true;
  Spawn(RunAndReport(activity, std::move(work), pause_max),
        [activity](const absl::Status&) { activity->running = false; });
}

Task<absl::Status> Driver::RunAndReport(Activity* activity, Task<absl::Status> work,
                                        Duration pause_max) {
  const absl::Status status = co_await work;
  activity->failures = status.ok() ? 0 : activity->failures + 1;
  activity->retry_at.reset();
  if (!status.ok()) {
    const Duration pause = PauseAfter(activity->failures, pause_max);
    activity->retry_at = context_.env.clock.Monotonic() + pause;
    if (absl::IsCancelled(status) || activity->failures < kFailuresBeforeReport) co_return status;
  }
  const std::string problem =
      status.ok() ? "" : absl::StrCat(context_.identity.node, ": ", Printable(status.message()));
  v1::BackupState known = context_.host.Meta().backup();
  const std::string before = *(known.*activity->problem)();
  if (before == problem) co_return status;
  if (before.empty() || problem.empty()) {
    context_.env.log.Log(
        status.ok() ? env::LogLevel::kInfo : env::LogLevel::kWarning, "backup",
        status.ok() ? "the backup continues" : "the backup is delayed: " + problem);
  }
  const Edit report = [&](const v1::MetaStateView&, v1::BackupState* state) {
    *(state->*activity->problem)() = problem;
    return absl::OkStatus();
  };
  co_return (co_await Update(context_, context_.host.Meta(), report)).status();
}

}  // namespace graphdb::cluster::backup
