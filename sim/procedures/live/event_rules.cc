#include "sim/procedures/live/event_rules.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/procedures/live/arbiter_rules.h"

namespace graphdb::sim {
namespace {

using State = v1::LiveState;

// Applies events to the state before them. Values that only the product can know, such as the text
// of a problem, are taken from the state after them. Each method returns false if its event must
// not happen in the state.
class Model {
 public:
  Model(const State& before, const State& after) : state_(before), after_(after) {}

  bool Apply(const v1::MigrationAuditEntry& entry);
  // Takes over what changes without an audit entry.
  bool ApplyCheckpoint();
  const State& state() const { return state_; }

 private:
  bool In(v1::MigrationPhase phase) const { return state_.phase() == phase; }
  bool Steady() const { return IsRunning(state_) && !In(v1::MIGRATION_SWITCHING); }
  bool Healthy() const {
    return In(v1::MIGRATION_STREAMING) && !state_.paused() && !IsKnownToDiffer(state_);
  }
  void Enter(v1::MigrationPhase phase);
  void BeginStream(v1::MigrationPhase phase, uint64_t base);
  void ReturnReads();
  bool TakeProblem();
  bool Start();
  bool Shift(const v1::MigrationAuditEntry& entry);
  bool Verify();
  bool End(const v1::MigrationAuditEntry& entry);
  bool Switch(absl::string_view stage);
  bool ApplyOfDriver(const std::string& event);

  State state_;
  const State& after_;
};

void Model::Enter(v1::MigrationPhase phase) {
  state_.set_phase(phase);
  state_.set_epoch(state_.epoch() + 1);
}

void Model::BeginStream(v1::MigrationPhase phase, uint64_t base) {
  Enter(phase);
  ReturnReads();
  state_.clear_stream();
  state_.mutable_stream()->set_id(state_.epoch());
  state_.mutable_stream()->set_base(base);
  v1::LiveProgress& progress = *state_.mutable_stream()->mutable_progress();
  progress.set_through(base);
  progress.set_copy_done(base != 0);
  progress.set_retries_done(phase == v1::MIGRATION_STREAMING);
  state_.clear_problem();
  state_.clear_diverged();
  state_.clear_verification();
  state_.clear_reads_compared();
  state_.clear_reads_not_compared();
  state_.clear_read_mismatches();
}

void Model::ReturnReads() {
  state_.clear_read_percent();
  state_.clear_schedule();
}

bool Model::TakeProblem() {
  state_.set_problem(after_.problem());
  return !after_.problem().empty();
}

bool Model::Start() {
  const State last = std::exchange(state_, State());
  state_.set_migration_id(after_.migration_id());
  state_.set_source(after_.source());
  state_.set_source_cluster(after_.source_cluster());
  state_.set_throttle(last.throttle());
  state_.set_epoch(std::max(last.epoch() + 1, after_.epoch()) - 1);
  if (last.phase() == v1::MIGRATION_ABORTED && after_.phase() == v1::MIGRATION_BACKFILLING) {
    BeginStream(v1::MIGRATION_BACKFILLING, 0);
  } else {
    Enter(v1::MIGRATION_STARTING);
  }
  return !IsRunning(last) && after_.migration_id() != last.migration_id() &&
         !after_.source().empty() && !after_.source_cluster().empty();
}

bool Model::Shift(const v1::MigrationAuditEntry& entry) {
  if (!IsRunning(state_) || state_.cluster_is_primary() ||
      !absl::StartsWith(entry.detail(), absl::StrCat(after_.read_percent(), "%"))) {
    return false;
  }
  if (absl::StrContains(entry.detail(), "for a rollback")) {
    const bool shifted = state_.read_percent() != 0 || !state_.schedule().empty();
    ReturnReads();
    return shifted;
  }
  const bool healthy = Healthy();
  if (!absl::StrContains(entry.detail(), ",") && entry.actor().empty() &&
      !state_.schedule().empty() && state_.schedule(0) == after_.read_percent()) {
    state_.set_read_percent(state_.schedule(0));
    state_.mutable_schedule()->erase(state_.schedule().begin());
    return healthy;
  }
  const bool raises = after_.read_percent() > state_.read_percent();
  state_.set_read_percent(after_.read_percent());
  *state_.mutable_schedule() = after_.schedule();
  if (In(v1::MIGRATION_STREAMING) && !IsKnownToDiffer(state_)) state_.clear_problem();
  const auto steps = std::count(entry.detail().begin(), entry.detail().end(), '%');
  return (healthy || !raises) && steps == after_.schedule_size() + 1;
}

bool Model::Verify() {
  const v1::MigrationVerification& result = after_.verification();
  const v1::LiveStream& stream = state_.stream();
  const bool current =
      stream.progress().copy_done() && result.timestamp() >= stream.base() &&
      result.timestamp() >= stream.progress().copy_at() &&
      (!state_.has_verification() || result.timestamp() > state_.verification().timestamp());
  *state_.mutable_verification() = result;
  if (result.differences() == 0) {
    state_.clear_read_mismatches();
  } else {
    ReturnReads();
  }
  return IsRunning(state_) && current;
}

bool Model::End(const v1::MigrationAuditEntry& entry) {
  const bool allowed = IsRunning(state_);
  const bool cut_over = state_.cluster_is_primary();
  state_.clear_paused();
  if (entry.event() == "abandoned") {
    state_.set_abandoned(cut_over);
    state_.set_cluster_is_primary(false);
    Enter(v1::MIGRATION_ABORTED);
    ReturnReads();
    return TakeProblem();
  }
  const bool finalizes = entry.event() == "finalize";
  const bool steady = Steady();
  state_.set_cluster_released(In(v1::MIGRATION_STARTING));
  Enter(finalizes ? v1::MIGRATION_FINALIZED : v1::MIGRATION_ABORTED);
  ReturnReads();
  // An abort with a detail is the driver's, which has found that the start is impossible.
  state_.set_problem(entry.detail());
  return allowed && cut_over == finalizes && (steady || !finalizes);
}

bool Model::Switch(absl::string_view stage) {
  if (stage == "-begun") {
    const bool healthy = Healthy();
    Enter(v1::MIGRATION_SWITCHING);
    state_.clear_problem();
    return healthy;
  }
  if (!In(v1::MIGRATION_SWITCHING)) return false;
  if (stage == "-cancelled") {
    Enter(v1::MIGRATION_STREAMING);
    const bool diverged = absl::StrContains(after_.problem(), "but the follower has");
    if (diverged) state_.set_diverged(true);
    if (diverged || absl::StrContains(after_.problem(), "a rollback was ordered")) ReturnReads();
    return TakeProblem();
  }
  state_.set_cluster_is_primary(!state_.cluster_is_primary());
  state_.set_switches(state_.switches() + 1);
  *state_.mutable_last_switch() = after_.last_switch();
  BeginStream(v1::MIGRATION_STREAMING, after_.last_switch().fence_timestamp());
  return stage.empty() && after_.last_switch().fence_timestamp() != 0 &&
         !after_.last_switch().digest().empty();
}

bool Model::ApplyOfDriver(const std::string& event) {
  if (event == "backfill") {
    const bool starting = In(v1::MIGRATION_STARTING);
    BeginStream(v1::MIGRATION_BACKFILLING, after_.stream().base());
    return starting && (after_.stream().base() == 0) == after_.stream().base_hold().empty();
  }
  if (event == "backfilled") {
    const bool copying = In(v1::MIGRATION_BACKFILLING);
    state_.set_phase(v1::MIGRATION_STREAMING);
    const v1::LiveProgress& progress = after_.stream().progress();
    return ApplyCheckpoint() && copying && progress.copy_done() && progress.retries_done();
  }
  if (event == "read-mismatch") {
    return state_.read_mismatches() == 0 && after_.read_mismatches() != 0 && ApplyCheckpoint();
  }
  const bool running = IsRunning(state_);
  if (event == "stopped") {
    state_.set_phase(v1::MIGRATION_STOPPED);
    ReturnReads();
    return running && TakeProblem();
  }
  const bool scheduled = !state_.schedule().empty();
  state_.clear_schedule();
  return event == "schedule-stopped" && scheduled && TakeProblem();
}

bool Model::Apply(const v1::MigrationAuditEntry& entry) {
  const std::string& event = entry.event();
  if (event == "start") return Start();
  if (event == "shift-reads") return Shift(entry);
  if (event == "verify") return Verify();
  if (event == "abort" || event == "abandoned" || event == "finalize") return End(entry);
  if (event == "pause" || event == "resume") {
    const bool changes = state_.paused() != (event == "pause");
    state_.set_paused(event == "pause");
    return changes && Steady() &&
           (event == "pause" || !In(v1::MIGRATION_STOPPED) || state_.cluster_is_primary());
  }
  if (event == "throttle") {
    const uint64_t rate = after_.throttle();
    const bool changes = state_.throttle() != rate;
    state_.set_throttle(rate);
    return changes && !In(v1::MIGRATION_FINALIZED) &&
           absl::StartsWith(entry.detail(), rate == 0 ? "no limit" : absl::StrCat(rate, " keys"));
  }
  if (event == "repair") {
    const bool copying = In(v1::MIGRATION_BACKFILLING) && state_.stream().base() == 0;
    const bool allowed = Steady() && !copying && !In(v1::MIGRATION_STARTING);
    BeginStream(v1::MIGRATION_BACKFILLING, 0);
    state_.clear_paused();
    return allowed;
  }
  if (event == "source-moved") {
    const bool allowed = !In(v1::MIGRATION_SWITCHING) && state_.source() != entry.detail();
    state_.set_source(entry.detail());
    if (IsRunning(state_)) Enter(state_.phase());
    return allowed;
  }
  const absl::string_view name = state_.cluster_is_primary() ? "rollback" : "cutover";
  if (absl::StartsWith(event, name)) return Switch(absl::string_view(event).substr(name.size()));
  return ApplyOfDriver(event);
}

bool Model::ApplyCheckpoint() {
  const v1::LiveProgress& earlier = state_.stream().progress();
  const v1::LiveProgress& later = after_.stream().progress();
  bool rises = later.through() >= earlier.through() && later.copy_done() >= earlier.copy_done() &&
               later.keys_copied() >= earlier.keys_copied() &&
               later.copy_after() >= earlier.copy_after() &&
               later.retries_done() >= earlier.retries_done() &&
               (earlier.copy_at() == 0 || later.copy_at() == earlier.copy_at()) &&
               later.position().next_size() >= earlier.position().next_size() &&
               after_.reads_compared() >= state_.reads_compared() &&
               after_.reads_not_compared() >= state_.reads_not_compared();
  for (int shard = 0; rises && shard < earlier.position().next_size(); ++shard) {
    rises = later.position().next(shard) >= earlier.position().next(shard);
  }
  if (after_.read_mismatches() > state_.read_mismatches()) ReturnReads();
  *state_.mutable_stream()->mutable_progress() = later;
  state_.set_reads_compared(after_.reads_compared());
  state_.set_reads_not_compared(after_.reads_not_compared());
  state_.set_read_mismatches(after_.read_mismatches());
  if (HasEnded(state_)) state_.set_settled(true);
  return rises;
}

// The fields that the model predicts, by name.
std::vector<std::pair<const char*, std::string>> FieldsOf(const State& state) {
  return {{"phase", v1::MigrationPhase_Name(state.phase())},
          {"epoch", absl::StrCat(state.epoch())},
          {"cluster_is_primary", absl::StrCat(state.cluster_is_primary())},
          {"source", state.source()},
          {"stream", absl::StrCat(state.stream().id(), " from ", state.stream().base())},
          {"progress", state.stream().progress().ShortDebugString()},
          {"switches", absl::StrCat(state.switches(), " ", state.last_switch().digest())},
          {"settled", absl::StrCat(state.settled())},
          {"cluster_released", absl::StrCat(state.cluster_released())},
          {"abandoned", absl::StrCat(state.abandoned())},
          {"diverged", absl::StrCat(state.diverged())},
          {"problem", state.problem()},
          {"paused", absl::StrCat(state.paused())},
          {"throttle", absl::StrCat(state.throttle())},
          {"read_percent", absl::StrCat(state.read_percent())},
          {"schedule", absl::StrJoin(state.schedule(), ",")},
          {"reads_compared", absl::StrCat(state.reads_compared())},
          {"reads_not_compared", absl::StrCat(state.reads_not_compared())},
          {"read_mismatches", absl::StrCat(state.read_mismatches())},
          {"verification", state.verification().ShortDebugString()}};
}

}  // namespace

bool IsKnownToDiffer(const v1::LiveState& state) {
  return state.diverged() || state.read_mismatches() + state.verification().differences() != 0;
}

MaybeViolation CheckEvents(const v1::LiveState& before, const v1::LiveState& after) {
  const uint64_t known = before.audit().empty() ? 0 : before.audit().rbegin()->number();
  Model model(before, after);
  std::string name = "a checkpoint";
  const auto violation = [&](absl::string_view what, absl::string_view due,
                             absl::string_view seen) {
    return Violation{"transition",
                     absl::StrCat("in the phase \"", DescribePhase(before), "\", ", name, what),
                     WithValues(due, seen, {.groups = {kMetaGroup}})};
  };
  int events = 0;
  for (const v1::MigrationAuditEntry& entry : after.audit()) {
    if (entry.number() <= known) continue;
    name = absl::StrCat("the event `", entry.event(), "` (", entry.detail(), ")");
    // A checkpoint that has two events is applied with the first.
    if (++events == 2 && entry.event() == "read-mismatch") continue;
    if (!model.Apply(entry)) {
      return violation(" is not allowed, or is recorded incompletely",
                       "an event that the phase allows", name);
    }
    if (entry.unix_ms() == 0) return violation(" has no time", "a time above 0", "0");
  }
  if (events == 0 && !model.ApplyCheckpoint()) {
    return violation(" takes progress back", AtLeast(before.stream().progress().ShortDebugString()),
                     after.stream().progress().ShortDebugString());
  }
  const auto expected = FieldsOf(model.state());
  const auto found = FieldsOf(after);
  for (size_t i = 0; i < found.size(); ++i) {
    if (found[i].second == expected[i].second) continue;
    return violation(absl::StrCat(" left `", found[i].first, "` at \"", found[i].second,
                                  "\"; expected \"", expected[i].second, "\""),
                     absl::StrCat(found[i].first, " \"", expected[i].second, "\""),
                     absl::StrCat(found[i].first, " \"", found[i].second, "\""));
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
