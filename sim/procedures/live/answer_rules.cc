#include "sim/procedures/live/answer_rules.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "sim/procedures/live/arbiter_rules.h"
#include "sim/procedures/live/event_rules.h"

namespace graphdb::sim {
namespace {

using Action = LiveStep::Action;

constexpr uint64_t kLagMsMax = 1000;

// The fields that a status and a state have in common.
template <typename Message>
auto SharedFields(const Message& one) {
  return std::tuple(one.migration_id(), one.phase(), one.cluster_is_primary(), one.epoch(),
                    one.source(), one.source_cluster(), one.paused(), one.throttle(),
                    one.read_percent(), one.reads_compared(), one.reads_not_compared(),
                    one.read_mismatches(), one.switches(), one.has_verification(),
                    one.verification().SerializeAsString());
}

// The runbook's next step, without `graphdb-cli migrate`.
absl::string_view NextCommand(const v1::LiveState& state, bool synced) {
  if (state.phase() == v1::MIGRATION_FINALIZED || state.abandoned()) return "";
  if (!IsRunning(state)) return "start --source ADDRESS";
  if (state.phase() == v1::MIGRATION_STOPPED || state.diverged() ||
      state.verification().differences() != 0) {
    return "repair";
  }
  if (!synced) return state.paused() ? "resume" : "status --wait-synced";
  if (state.cluster_is_primary()) return "finalize";
  if (!state.has_verification() || state.read_mismatches() != 0) return "verify";
  if (!state.schedule().empty()) return "status";
  if (state.read_percent() == 100) return "cutover";
  return state.read_percent() == 0 ? "shift-reads 10" : "shift-reads 100";
}

struct ExpectedCheck {
  std::optional<bool> passed;
  absl::string_view remedy;  // a part of it
  std::string value = {};    // empty: any
};

std::map<std::string, ExpectedCheck> ChecksOf(const v1::MigrationStatus& status,
                                              const v1::LiveState& state) {
  const std::optional<bool> if_synced = status.synced() ? std::optional(true) : std::nullopt;
  const uint64_t differences = state.verification().differences();
  const bool stopped = state.phase() == v1::MIGRATION_STOPPED;
  ExpectedCheck lag{if_synced, "--wait-synced"};
  // The check reads the clock again, which may by then show the next millisecond.
  const std::string later = absl::StrCat(status.lag_ms() + 1, " ms");
  const auto is_later = [&later](const v1::MigrationCheck& one) { return one.value() == later; };
  if (status.lag_ms() != 0 && absl::c_none_of(status.checks(), is_later)) {
    lag.value = absl::StrCat(status.lag_ms(), " ms");
  }
  if (status.lag_ms() != 0 && status.lag_ms() != kLagMsMax)
    lag.passed = status.lag_ms() < kLagMsMax;
  return {
      {"phase", {state.phase() == v1::MIGRATION_STREAMING, stopped ? "repair" : "--wait-synced"}},
      {"paused", {!state.paused(), "resume", state.paused() ? "yes" : "no"}},
      {"lag", lag},
      {"read mismatches",
       {state.read_mismatches() == 0, "verify", absl::StrCat(state.read_mismatches())}},
      {"differences in the last verification",
       {differences == 0, "repair",
        state.has_verification() ? absl::StrCat(differences) : "not run"}},
      {"digests", state.diverged() ? ExpectedCheck{false, "repair", "different"}
                                   : ExpectedCheck{if_synced, "--wait-synced"}},
      {"indexes", {std::nullopt, ""}},
      {"follower is read-only", {std::nullopt, "readonly disable` on the follower"}}};
}

std::string WhyChecksAreWrong(const v1::MigrationStatus& status, const v1::LiveState& state) {
  if (!IsRunning(state)) return status.checks().empty() ? "" : "it has checks without a migration";
  std::map<std::string, ExpectedCheck> expected = ChecksOf(status, state);
  for (const v1::MigrationCheck& check : status.checks()) {
    const auto entry = expected.extract(check.name());
    if (!entry || check.value().empty() || check.limit().empty() ||
        check.passed() != entry.mapped().passed.value_or(check.passed()) ||
        check.passed() != check.remedy().empty() ||
        (!check.passed() && !absl::StrContains(check.remedy(), entry.mapped().remedy)) ||
        (check.value() == check.limit() && !check.passed()) ||
        (!entry.mapped().value.empty() && check.value() != entry.mapped().value)) {
      return absl::StrCat("its check `", check.name(), "` is wrong");
    }
  }
  return expected.empty() ? "" : absl::StrCat("it lacks the check `", expected.begin()->first, "`");
}

std::string WhyDetailsAreWrong(const v1::MigrationStatus& status, const v1::LiveState& state) {
  const v1::LiveProgress& progress = state.stream().progress();
  if (status.keys_copied() < progress.keys_copied() || status.through() < progress.through()) {
    return "it is behind the checkpoint";
  }
  if (status.keys_total() != 0 &&
      (progress.copy_done() ? status.keys_total() != status.keys_copied()
                            : status.keys_total() < status.keys_copied())) {
    return "keys_total contradicts keys_copied";
  }
  if (status.synced() &&
      (state.phase() != v1::MIGRATION_STREAMING || state.paused() || !status.settled() ||
       status.lag_ms() > kLagMsMax || status.keys_total() != status.keys_copied())) {
    return "the follower cannot be synced";
  }
  if (state.settled() && !status.settled()) return "the migration is settled";
  if (state.phase() == v1::MIGRATION_STOPPED
          ? status.problem() != state.problem()
          : status.problem().empty() && !state.problem().empty()) {
    return "it does not state the problem: " + state.problem();
  }
  if (status.next_step_ms() > (state.schedule().empty() ? 0 : state.schedule_interval_ms())) {
    return "next_step_ms exceeds the interval of the schedule";
  }
  const absl::string_view next = NextCommand(state, status.synced());
  if (status.next_command() != (next.empty() ? "" : absl::StrCat("graphdb-cli migrate ", next))) {
    return absl::StrCat("the next command is `", next, "`");
  }
  return WhyChecksAreWrong(status, state);
}

bool IsHealthy(const v1::LiveState& state) {
  return state.phase() == v1::MIGRATION_STREAMING && !state.paused() && !IsKnownToDiffer(state);
}

// Whether `state` is at the first step of `schedule`, so that repeating it changes nothing.
bool HasJustBegun(const LiveStep& schedule, const v1::LiveState& state) {
  std::vector<uint32_t> percents = {state.read_percent()};
  percents.insert(percents.end(), state.schedule().begin(), state.schedule().end());
  return state.schedule_interval_ms() == schedule.number &&
         absl::c_equal(percents, CommandOf(schedule, "").shift_reads().percents());
}

std::optional<bool> SwitchSucceeds(bool to_cluster, const v1::LiveState& state) {
  const bool there = state.cluster_is_primary() == to_cluster;
  if (!IsRunning(state)) return there && HasEnded(state);
  if (state.phase() == v1::MIGRATION_SWITCHING) return std::nullopt;
  if (there) return true;
  const bool ready = state.phase() == v1::MIGRATION_STREAMING && !IsKnownToDiffer(state);
  return ready ? std::nullopt : std::optional(false);
}

}  // namespace

v1::MigrateRequest CommandOf(const LiveStep& step, const std::string& source) {
  v1::MigrateRequest command;
  command.set_actor("operator");
  switch (step.action) {
    case Action::kStart:
      command.set_start(source);
      break;
    case Action::kPause:
      command.set_pause(true);
      break;
    case Action::kResume:
      command.set_resume(true);
      break;
    case Action::kThrottle:
      command.set_throttle(step.number);
      break;
    case Action::kShift:
      command.mutable_shift_reads()->add_percents(step.number);
      command.mutable_shift_reads()->set_compare_one_in(1);
      break;
    case Action::kSchedule:
      for (const uint32_t percent : {10u, 50u, 100u}) {
        command.mutable_shift_reads()->add_percents(percent);
      }
      command.mutable_shift_reads()->set_interval_ms(step.number);
      break;
    case Action::kCutover:
    case Action::kDryRun:
      command.mutable_cutover()->set_dry_run(step.action == Action::kDryRun);
      break;
    case Action::kRollback:
      command.mutable_rollback();
      break;
    case Action::kRepair:
      command.set_repair(true);
      break;
    case Action::kAbort:
      command.set_abort(true);
      break;
    default:
      GRAPHDB_CHECK(step.action == Action::kFinalize) << StepText(step);
      command.set_finalize(true);
  }
  return command;
}

std::optional<bool> IsGoal(const LiveStep& step, const v1::LiveState& state) {
  switch (step.action) {
    case Action::kStart:
      return IsRunning(state);
    case Action::kPause:
    case Action::kResume:
      return state.paused() == (step.action == Action::kPause);
    case Action::kThrottle:
      return state.throttle() == step.number;
    case Action::kShift:
      return state.read_percent() == step.number && state.schedule().empty() &&
             state.compare_one_in() == 1;
    case Action::kCutover:
      return state.cluster_is_primary();
    case Action::kRollback:
      return !state.cluster_is_primary() && state.read_percent() == 0 &&
             state.phase() != v1::MIGRATION_SWITCHING;
    case Action::kAbort:
      return state.phase() == v1::MIGRATION_ABORTED;
    case Action::kFinalize:
      return state.phase() == v1::MIGRATION_FINALIZED;
    default:
      return std::nullopt;
  }
}

std::optional<bool> Succeeds(const LiveStep& command, const v1::LiveState& state) {
  const bool running = IsRunning(state);
  const bool steady = running && state.phase() != v1::MIGRATION_SWITCHING;
  const bool finalized = state.phase() == v1::MIGRATION_FINALIZED;
  switch (command.action) {
    case Action::kStart:
      return finalized ? std::optional(false) : std::nullopt;
    case Action::kPause:
    case Action::kRepair:
      return steady;
    case Action::kResume:
      return running && state.phase() != v1::MIGRATION_STOPPED;
    case Action::kThrottle:
      return !finalized;
    case Action::kAbort:
      return running ? !state.cluster_is_primary() : state.phase() == v1::MIGRATION_ABORTED;
    case Action::kFinalize:
      return finalized || (steady && state.cluster_is_primary());
    case Action::kDryRun:
      return running || finalized;
    case Action::kShift:
    case Action::kSchedule:
      if (!running || state.cluster_is_primary()) return false;
      if (command.action == Action::kShift && command.number <= state.read_percent()) return true;
      if (command.action == Action::kSchedule && HasJustBegun(command, state)) return true;
      // A schedule ends at 100 percent.
      if (state.read_percent() == 100 || IsHealthy(state)) return std::nullopt;
      return false;
    case Action::kCutover:
    case Action::kRollback:
      return SwitchSucceeds(command.action == Action::kCutover, state);
    default:
      return std::nullopt;
  }
}

std::string WhyStatusIsWrong(const v1::MigrationStatus& status,
                             absl::Span<const v1::LiveState> states) {
  std::string why = "the migration was in no such state while the command ran";
  for (const v1::LiveState& state : states) {
    if (SharedFields(status) != SharedFields(state) ||
        !absl::c_equal(status.schedule(), state.schedule()) ||
        status.fence_timestamp() != state.last_switch().fence_timestamp() ||
        status.digest() != state.last_switch().digest()) {
      continue;
    }
    why = WhyDetailsAreWrong(status, state);
    if (why.empty()) break;
  }
  return why;
}

}  // namespace graphdb::sim
