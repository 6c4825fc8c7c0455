#include "core/cluster/live/transitions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutant.h"
#include "core/cluster/control/version_gate.h"
#include "core/cluster/live/status.h"
#include "core/cluster/live/switch.h"

namespace graphdb::cluster::live {
namespace {

using Changed = absl::StatusOr<bool>;

bool Record(Order order, std::string event, std::string detail, v1::LiveState* state) {
  order.event.event = std::move(event);
  order.event.detail = std::move(detail);
  AppendAudit(std::move(order.event), state);
  return true;
}

absl::Status CheckActive(const v1::LiveState& state) {
  if (IsActive(state)) return absl::OkStatus();
  if (state.phase() == v1::MIGRATION_FINALIZED) {
    return absl::FailedPreconditionError(
        "the migration is finalized, and the source no longer follows; to move the graph back, "
        "start a new migration into an empty database");
  }
  return absl::FailedPreconditionError(
      absl::StrCat(state.phase() == v1::MIGRATION_NONE ? "no migration has been started"
                                                       : "the migration was aborted",
                   "; run `graphdb-cli migrate start --source ADDRESS`"));
}

absl::Status CheckNotSwitching(const v1::LiveState& state) {
  if (state.phase() != v1::MIGRATION_SWITCHING) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "a ", SwitchName(state), " is under way; see its outcome with `graphdb-cli migrate status`"));
}

Changed PauseOrResume(Order order, v1::LiveState* state) {
  GRAPHDB_RETURN_IF_ERROR(CheckActive(*state));
  const bool pause = order.request.has_pause();
  if (!pause && state->phase() == v1::MIGRATION_STOPPED) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the migration has stopped: ", state->problem(), "; run `graphdb-cli migrate repair`"));
  }
  if (state->paused() == pause) return false;
  GRAPHDB_RETURN_IF_ERROR(CheckNotSwitching(*state));
  state->set_paused(pause);
  return Record(std::move(order), pause ? "pause" : "resume", "", state);
}

// It may precede `start`, so that the backfill is limited from its first page.
Changed Throttle(Order order, v1::LiveState* state) {
  if (state->phase() == v1::MIGRATION_FINALIZED) return CheckActive(*state);
  if (!shard::FeaturesOf(order.driver.context().host.Meta()).migration) {
    return absl::UnavailableError(
        control::VersionRefusal(order.driver.context(), "a live migration needs",
                                shard::VersionWith(&shard::Features::migration))
            .message());
  }
  const uint64_t rate = order.request.throttle();
  if (state->throttle() == rate) return false;
  state->set_throttle(rate);
  return Record(std::move(order), "throttle",
                rate == 0 ? "no limit" : absl::StrCat(rate, " keys per second"), state);
}

Changed ShiftReads(Order order, v1::LiveState* state) {
  GRAPHDB_RETURN_IF_ERROR(CheckActive(*state));
  if (state->cluster_is_primary()) {
    return absl::FailedPreconditionError(
        "the cluster is the primary and serves all reads; `graphdb-cli migrate rollback` returns "
        "reads and writes to the source");
  }
  const v1::ShiftReads& shift = order.request.shift_reads();
  const auto later = std::next(shift.percents().begin());
  const bool same_schedule =
      std::equal(later, shift.percents().end(), state->schedule().begin(),
                 state->schedule().end()) &&
      (state->schedule().empty() || state->schedule_interval_ms() == shift.interval_ms());
  const bool same_sample =
      shift.compare_one_in() == 0 || shift.compare_one_in() == state->compare_one_in();
  if (same_schedule && same_sample && state->read_percent() == shift.percents(0)) return false;
  // Moving reads back to the source needs no check.
  if (*std::max_element(shift.percents().begin(), shift.percents().end()) > state->read_percent()) {
    const std::string failed = FailedChecks(ChecksOf(order.driver, *state, Purpose::kReads));
    if (!failed.empty()) {
      return absl::FailedPreconditionError(absl::StrCat("cannot shift reads yet: ", failed));
    }
  }
  state->set_read_percent(shift.percents(0));
  state->mutable_schedule()->Assign(later, shift.percents().end());
  state->set_schedule_interval_ms(shift.interval_ms());
  if (shift.compare_one_in() != 0) state->set_compare_one_in(shift.compare_one_in());
  if (state->phase() == v1::MIGRATION_STREAMING && !IsSuspect(*state)) state->clear_problem();
  std::string detail = absl::StrCat(absl::StrJoin(shift.percents(), "%, "), "%");
  if (shift.percents_size() > 1) absl::StrAppend(&detail, ", every ", shift.interval_ms(), " ms");
  return Record(std::move(order), "shift-reads", std::move(detail), state);
}

Changed Abort(Order order, v1::LiveState* state) {
  if (state->phase() == v1::MIGRATION_ABORTED) return false;
  GRAPHDB_RETURN_IF_ERROR(CheckActive(*state));
  if (state->cluster_is_primary() && !GRAPHDB_MUTANT("rule-M3.abort-needs-source")) {
    return absl::FailedPreconditionError(
        "the cluster is the primary; run `graphdb-cli migrate rollback` first, so that the source "
        "keeps the cluster's writes");
  }
  state->set_cluster_is_primary(false);
  state->set_cluster_released(state->phase() == v1::MIGRATION_STARTING);
  EnterPhase(v1::MIGRATION_ABORTED, state);
  StopShiftingReads(state);
  state->clear_problem();
  return Record(std::move(order), "abort", "", state);
}

Changed Finalize(Order order, v1::LiveState* state) {
  if (state->phase() == v1::MIGRATION_FINALIZED) return false;
  GRAPHDB_RETURN_IF_ERROR(CheckActive(*state));
  GRAPHDB_RETURN_IF_ERROR(CheckNotSwitching(*state));
  if (!state->cluster_is_primary()) {
    return absl::FailedPreconditionError(
        "the source is still the primary; run `graphdb-cli migrate cutover` first, or end the "
        "migration with `graphdb-cli migrate abort`");
  }
  EnterPhase(v1::MIGRATION_FINALIZED, state);
  state->clear_problem();
  return Record(std::move(order), "finalize", "", state);
}

Changed Repair(Order order, v1::LiveState* state) {
  GRAPHDB_RETURN_IF_ERROR(CheckActive(*state));
  GRAPHDB_RETURN_IF_ERROR(CheckNotSwitching(*state));
  const bool copies = state->phase() == v1::MIGRATION_BACKFILLING && state->stream().base() == 0;
  if (copies || state->phase() == v1::MIGRATION_STARTING) return false;
  BeginStream(v1::MIGRATION_BACKFILLING, 0, state);
  state->clear_paused();
  return Record(std::move(order), "repair",
                state->cluster_is_primary() ? "the source copies the cluster anew"
                                            : "the cluster copies the source anew",
                state);
}

Changed Verified(Order order, v1::LiveState* state) {
  GRAPHDB_RETURN_IF_ERROR(CheckActive(*state));
  const v1::MigrationVerification& result = order.request.verified();
  const uint64_t begins = std::max(state->stream().base(), state->stream().progress().copy_at());
  if (!state->stream().progress().copy_done() || result.timestamp() < begins) {
    return absl::FailedPreconditionError(
        "the comparison is older than the follower's copy; run `graphdb-cli migrate verify` again");
  }
  if (state->has_verification() && result.timestamp() <= state->verification().timestamp()) {
    return false;
  }
  *state->mutable_verification() = result;
  if (result.differences() == 0) state->clear_read_mismatches();
  if (result.differences() != 0) StopShiftingReads(state);
  return Record(std::move(order), "verify",
                absl::StrCat("timestamp ", result.timestamp(), ", elements ", result.compared(),
                             ", differences ", result.differences()),
                state);
}

}  // namespace

Transition TransitionOf(const v1::MigrateRequest& request) {
  switch (request.action_case()) {
    case v1::MigrateRequest::kPause:
    case v1::MigrateRequest::kResume:
      return &PauseOrResume;
    case v1::MigrateRequest::kThrottle:
      return &Throttle;
    case v1::MigrateRequest::kShiftReads:
      return &ShiftReads;
    case v1::MigrateRequest::kAbort:
      return &Abort;
    case v1::MigrateRequest::kFinalize:
      return &Finalize;
    case v1::MigrateRequest::kRepair:
      return &Repair;
    case v1::MigrateRequest::kVerified:
      return &Verified;
    default:
      return nullptr;
  }
}

absl::Status CheckMaySwitch(bool to_cluster, const v1::LiveState& state) {
  const bool there = HasEnded(state) && state.cluster_is_primary() == to_cluster;
  return there ? absl::OkStatus() : CheckActive(state);
}

Changed PrepareRollback(Order order, v1::LiveState* state) {
  GRAPHDB_RETURN_IF_ERROR(CheckMaySwitch(false, *state));
  if (state->cluster_is_primary()) {
    if (!state->paused()) return false;
    state->clear_paused();
    return Record(std::move(order), "resume", "for a rollback", state);
  }
  const bool shifted = state->read_percent() != 0 || !state->schedule().empty();
  StopShiftingReads(state);
  if (state->phase() == v1::MIGRATION_SWITCHING) {
    order.event.detail = "a rollback was ordered";
    CancelSwitch(std::move(order.event), state);
    return true;
  }
  return shifted && Record(std::move(order), "shift-reads", "0%, for a rollback", state);
}

Changed BeginSwitch(Order order, v1::LiveState* state) {
  const bool to_cluster = order.request.has_cutover();
  GRAPHDB_RETURN_IF_ERROR(CheckMaySwitch(to_cluster, *state));
  if (state->cluster_is_primary() == to_cluster) {
    GRAPHDB_RETURN_IF_ERROR(CheckNotSwitching(*state));
    return false;
  }
  if (state->phase() == v1::MIGRATION_SWITCHING) return false;
  const std::vector<v1::MigrationCheck> checks = ChecksOf(order.driver, *state, Purpose::kSwitch);
  if (const std::string failed = FailedChecks(checks); !failed.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the ", SwitchName(*state), " cannot begin: ", failed));
  }
  EnterPhase(v1::MIGRATION_SWITCHING, state);
  state->clear_problem();
  const auto format = [](std::string* out, const v1::MigrationCheck& check) {
    absl::StrAppend(out, check.name(), ": ", check.value());
  };
  return Record(std::move(order), absl::StrCat(SwitchName(*state), "-begun"),
                absl::StrJoin(std::next(checks.begin()), checks.end(), ", ", format), state);
}

}  // namespace graphdb::cluster::live
