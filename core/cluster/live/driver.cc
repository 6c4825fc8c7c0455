#include "core/cluster/live/driver.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/live/start.h"
#include "core/cluster/live/status.h"
#include "core/cluster/live/switch.h"
#include "core/shard/live_side.h"

namespace graphdb::cluster::live {
namespace {

constexpr Duration kRetryFirst = Duration::Milliseconds(5);
constexpr Duration kRetryMax = Duration::Milliseconds(250);
// After a switch, the writes that were held get the processors and the disks before the next round.
constexpr Duration kHeldWritesFirst = Duration::Milliseconds(50);
constexpr Duration kIdlePeriod = Duration::Seconds(1);

bool NeedsDriver(const v1::LiveState& state) {
  return IsActive(state) || (HasEnded(state) && !state.settled());
}

// The number of the audit entry that set the present share of reads.
uint64_t StepNumber(const v1::LiveState& state) {
  for (auto entry = state.audit().rbegin(); entry != state.audit().rend(); ++entry) {
    if (entry->event() == "shift-reads") return entry->number();
  }
  return 1;
}

Duration IntervalOf(const v1::LiveState& state) {
  return Duration::Milliseconds(static_cast<int64_t>(state.schedule_interval_ms()));
}

}  // namespace

bool Driver::Leads() const { return context_.host.LeaderOf(kMetaGroup) == context_.options.self; }

void Driver::EnsureRunning() {
  if (session_.has_value() || !NeedsDriver(store_.Known()) || !Leads()) return;
  session_ = Session();
  Spawn(Run(), [this] {
    const std::shared_ptr<Stream> stream = std::move(session_->stream);
    session_.reset();
    if (stream != nullptr) stream->End();
  });
}

void Driver::Wake() {
  EnsureRunning();
  woken_ = true;
  if (!pause_.has_value()) return;
  context_.env.scheduler.Cancel(pause_timer_);
  context_.env.scheduler.Post(
      "live.wake", [pause = *std::exchange(pause_, std::nullopt)]() mutable { pause.Resolve(); });
}

Task<void> Driver::Pause(Duration duration) {
  Completion<void> pause;
  pause_ = pause;
  pause_timer_ = context_.env.scheduler.After(woken_ ? Duration() : duration, "live.pause", [this] {
    std::exchange(pause_, std::nullopt)->Resolve();
  });
  co_await pause;
}

AuditEvent Driver::Event(std::string event, std::string detail) const {
  return {context_.env.clock.WallUnixMilliseconds(), "", std::move(event), std::move(detail)};
}

Task<void> Driver::Run() {
  Duration retry = kRetryFirst;
  // A new leader may not have applied everything that is committed.
  bool current = false;
  std::string source;
  while (Leads() && NeedsDriver(store_.Known())) {
    // As if the leadership had been lost and won again.
    const auto restarts = [] { return GRAPHDB_BUGGIFY("live.driver_restarts"); };
    if (restarts() && restarts()) break;
    woken_ = false;
    absl::StatusOr<Duration> pause = Duration();
    if (current) {
      const v1::LiveState state = store_.Known();
      if (std::exchange(source, state.source()) != state.source() && session_->stream != nullptr) {
        std::exchange(session_->stream, nullptr)->End();  // it calls the earlier address
      }
      pause = co_await Step(state);
      if (absl::IsOutOfRange(pause.status())) {
        (co_await Stop(state, std::string(pause.status().message()))).IgnoreError();
      }
    } else if (const absl::Status refreshed = co_await store_.Refresh(); !refreshed.ok()) {
      pause = refreshed;
    } else {
      current = true;
    }
    if (pause.ok()) {
      retry = kRetryFirst;
      session_->error.clear();
      co_await Pause(*pause);
      continue;
    }
    if (session_->error != pause.status().message()) {
      session_->error = std::string(pause.status().message());
      context_.env.log.Log(env::LogLevel::kWarning, "migration", session_->error);
    }
    if (absl::IsAborted(pause.status())) {
      session_->source_epoch = session_->cluster_epoch = 0;
      current = false;
    }
    co_await context_.router.Sleep(retry);
    retry = std::min(retry * 2, kRetryMax);
  }
}

void Driver::UseStreamOf(const v1::LiveState& state) {
  std::shared_ptr<Stream>& stream = session_->stream;
  const bool runs = IsActive(state) && state.stream().id() != 0;
  if (stream != nullptr && (!runs || stream->id() != state.stream().id())) {
    session_->compared.Clear();
    std::exchange(stream, nullptr)->End();
  }
  if (runs && stream == nullptr) stream = std::make_shared<Stream>(context_, link_, state);
  if (runs) stream->Follow(state);
}

Driver::StepResult Driver::Step(v1::LiveState state) {
  UseStreamOf(state);
  if (state.phase() == v1::MIGRATION_STARTING) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await ChooseFirstStream(context_, store_, link_, state));
    co_return Duration();
  }
  if (state.phase() == v1::MIGRATION_SWITCHING) co_return co_await Switch(state);
  if (HasEnded(state)) co_return co_await Settle(state);
  const bool switched = session_->pausing;
  GRAPHDB_CO_RETURN_IF_ERROR(co_await AssignRoles(state));
  if (switched) co_return kHeldWritesFirst;
  GRAPHDB_CHECK_SIM(HasAssigned(state, Side::kSource) && HasAssigned(state, Side::kCluster) &&
                    StreamOf(state) != nullptr)
      << "a stream runs only between sides that have their roles";
  if (state.paused() || state.phase() == v1::MIGRATION_STOPPED) co_return co_await Idle(state);
  if (state.phase() == v1::MIGRATION_BACKFILLING) co_return co_await Backfill(state);
  // One sort builds an index after the backfill. Entries that came with each run would lie all over
  // the index, and compaction would rewrite it again and again.
  session_->stream->indexes()->Poll();
  co_return co_await Follow(state);
}

// The primary comes first: clients are waiting for it, and it does not depend on the follower.
Task<absl::Status> Driver::AssignRoles(v1::LiveState state) {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Assign(state, PrimaryOf(state)));
  // Only a switch that was decided begins a stream.
  if (std::exchange(session_->pausing, false) && state.stream().id() > session_->switch_epoch) {
    session_->last_pause = Now() - session_->switch_begun;
  }
  co_return co_await Assign(state, FollowerOf(state));
}

Task<absl::Status> Driver::Assign(v1::LiveState state, Side side) {
  GRAPHDB_CHECK_SIM(state.epoch() <= store_.Known().epoch()) << "the role is not committed";
  if (HasAssigned(state, side)) co_return absl::OkStatus();
  v1::SideRequest request;
  *request.mutable_assign() = AssignmentOf(context_, state, side);
  if (GRAPHDB_MUTANT("rule-M3.roles-are-confirmed")) {
    (side == Side::kSource ? session_->source_epoch : session_->cluster_epoch) = state.epoch();
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::SideReply reply,
                              co_await link_.Call(SourceOf(state), side, std::move(request)));
  // A side that has left an ended migration needs no role in it.
  if (reply.refused() && !HasEnded(state)) co_return co_await OnRefusal(state, side, reply.state());
  if (side == PrimaryOf(state)) session_->copy_at = reply.timestamp();
  (side == Side::kSource ? session_->source_epoch : session_->cluster_epoch) = state.epoch();
  co_return absl::OkStatus();
}

// Always fails, because the step cannot continue.
Task<absl::Status> Driver::OnRefusal(v1::LiveState state, Side side, v1::SideState found) {
  const bool left = found.role().epoch() >= state.epoch() + shard::kAbandonedEpochStep / 2;
  if (side == Side::kSource && left && !GRAPHDB_MUTANT("rule-M3.abandoned-stops")) {
    GRAPHDB_COVER("live.abandoned");
    const StateStore::Edit abandon = [&](v1::LiveState* next) {
      if (next->epoch() != state.epoch()) return false;
      next->set_abandoned(next->cluster_is_primary());
      next->set_cluster_is_primary(false);
      next->set_problem("the source left the migration with `readonly disable --arbiter-lost`");
      EnterPhase(v1::MIGRATION_ABORTED, next);
      StopShiftingReads(next);
      AppendAudit(Event("abandoned", next->problem()), next);
      return true;
    };
    GRAPHDB_CO_RETURN_IF_ERROR((co_await store_.Update(abandon)).status());
    co_return absl::AbortedError("the source has left the migration");
  }
  const bool overtaken =
      found.role().migration_id() == state.migration_id() && found.role().epoch() > state.epoch();
  if (overtaken) co_return absl::AbortedError("another node has changed the migration");
  co_return absl::OutOfRangeError(
      absl::StrCat(side == Side::kSource ? "the source" : "this cluster",
                   " refuses its role: it is part of another migration, runs an import, or was "
                   "restored from an older copy"));
}

Driver::StepResult Driver::Settle(v1::LiveState state) {
  // The cluster's role must not wait for a source that may be gone.
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Assign(state, Side::kCluster));
  const absl::Status told = co_await Assign(state, Side::kSource);
  // After an abort the source may be waiting to serve. After a cutover it names the cluster to its
  // clients only once it has been the follower, which any progress of the stream shows.
  const v1::LiveProgress& progress = state.stream().progress();
  const bool followed = session_->source_epoch >= state.stream().id() || progress.copy_at() != 0 ||
                        !progress.position().next().empty();
  if (!told.ok() && (state.phase() == v1::MIGRATION_ABORTED || !followed)) co_return told;
  const StateStore::Edit settle = [&](v1::LiveState* next) {
    if (next->epoch() != state.epoch() || next->settled()) return false;
    next->set_settled(true);
    return true;
  };
  GRAPHDB_CO_RETURN_IF_ERROR((co_await store_.Update(settle)).status());
  co_return Duration();
}

Driver::StepResult Driver::Backfill(v1::LiveState state) {
  const std::shared_ptr<Stream> stream = session_->stream;
  if (!stream->progress().copy_done() && stream->progress().copy_at() == 0) {
    GRAPHDB_CHECK_SIM(session_->copy_at > state.last_switch().fence_timestamp())
        << "timestamp " << session_->copy_at << " is not one of the present primary";
    const StateStore::Edit choose = [&](v1::LiveState* next) {
      if (next->epoch() != state.epoch() || next->stream().progress().copy_at() != 0) return false;
      next->mutable_stream()->mutable_progress()->set_copy_at(session_->copy_at);
      return true;
    };
    GRAPHDB_CO_RETURN_IF_ERROR((co_await store_.Update(choose)).status());
    co_return Duration();
  }
  stream->ComputeDigest(PrimaryOf(state));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Duration pause, co_await stream->CopyStep());
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Checkpoint(stream->progress().retries_done()));
  co_return pause;
}

Driver::StepResult Driver::Follow(v1::LiveState state) {
  const std::shared_ptr<Stream> stream = session_->stream;
  const absl::StatusOr<Duration> pause = co_await stream->Round();
  if (pause.ok()) {
    stream->ComputeDigest(Side::kSource);
    stream->ComputeDigest(Side::kCluster);
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Checkpoint(session_->compared.mismatches() != 0));
  if (!state.schedule().empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await AdvanceSchedule(state));
  co_return pause;
}

Driver::StepResult Driver::Switch(v1::LiveState state) {
  if (session_->switch_epoch != state.epoch()) {
    session_->switch_epoch = state.epoch();
    session_->switch_begun = Now();
    session_->pausing = true;
  }
  const bool late = Now() - session_->switch_begun > context_.options.live.switch_max;
  GRAPHDB_CO_RETURN_IF_ERROR(
      co_await TrySwitch(context_, store_, *session_->stream, state, late, session_->error));
  co_return Duration();
}

// Notices if the source has left the migration.
Driver::StepResult Driver::Idle(v1::LiveState state) {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Checkpoint(true));
  v1::SideRequest request;
  request.mutable_describe();
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const v1::SideReply reply,
      co_await link_.Call(SourceOf(state), Side::kSource, std::move(request)));
  if (reply.state().role().epoch() > state.epoch()) {
    co_return co_await OnRefusal(state, Side::kSource, reply.state());
  }
  co_return kIdlePeriod;
}

Task<absl::Status> Driver::Checkpoint(bool now) {
  if (!now && Now() - session_->checkpoint_at < context_.options.live.checkpoint_period) {
    co_return absl::OkStatus();
  }
  session_->checkpoint_at = Now();
  const std::shared_ptr<Stream> stream = session_->stream;
  const v1::ComparedReads compared = session_->compared;
  // Totals, so that repeating the edit does not count a read twice.
  const uint64_t reads = store_.Known().reads_compared() + compared.reads();
  const uint64_t mismatches = store_.Known().read_mismatches() + compared.mismatches();
  const uint64_t not_compared = store_.Known().reads_not_compared() + compared.not_compared();
  const StateStore::Edit edit = [&](v1::LiveState* next) {
    if (!IsActive(*next) || next->stream().id() != stream->id()) return false;
    bool changed = MergeProgress(stream->progress(), next->mutable_stream()->mutable_progress());
    if (next->phase() == v1::MIGRATION_BACKFILLING && stream->progress().retries_done()) {
      next->set_phase(v1::MIGRATION_STREAMING);
      AppendAudit(Event("backfilled", absl::StrCat(stream->progress().keys_copied(),
                                                   " keys copied; complete through timestamp ",
                                                   stream->progress().through())),
                  next);
      changed = true;
    }
    if (compared.not_compared() != 0 && not_compared > next->reads_not_compared()) {
      next->set_reads_not_compared(not_compared);
      changed = true;
    }
    if (compared.reads() == 0 || reads <= next->reads_compared()) return changed;
    next->set_reads_compared(reads);
    if (compared.mismatches() == 0) return true;
    const bool first = next->read_mismatches() == 0;
    next->set_read_mismatches(mismatches);
    StopShiftingReads(next);
    if (first) AppendAudit(Event("read-mismatch", "all reads go to the primary again"), next);
    return true;
  };
  GRAPHDB_CO_RETURN_IF_ERROR((co_await store_.Update(edit)).status());
  GRAPHDB_CHECK_SIM(session_->stream == stream && session_->compared.reads() >= compared.reads())
      << "the stream has changed during its checkpoint";
  session_->compared.set_reads(session_->compared.reads() - compared.reads());
  session_->compared.set_mismatches(session_->compared.mismatches() - compared.mismatches());
  session_->compared.set_not_compared(session_->compared.not_compared() - compared.not_compared());
  co_return absl::OkStatus();
}

Task<absl::Status> Driver::AdvanceSchedule(v1::LiveState state) {
  const uint64_t step = StepNumber(state);
  if (std::exchange(session_->step_number, step) != step) session_->step_begun = Now();
  if (Now() - session_->step_begun < IntervalOf(state)) co_return absl::OkStatus();
  const StateStore::Edit advance = [&](v1::LiveState* next) {
    if (next->schedule().empty() || StepNumber(*next) != step) return false;
    const std::string failed = FailedChecks(ChecksOf(*this, *next, Purpose::kReads));
    if (failed.empty()) {
      next->set_read_percent(next->schedule(0));
      next->mutable_schedule()->erase(next->schedule().begin());
      AppendAudit(Event("shift-reads", absl::StrCat(next->read_percent(), "%")), next);
    } else {
      next->clear_schedule();
      next->set_problem(
          absl::StrCat("the schedule stopped at ", next->read_percent(), "%: ", failed));
      AppendAudit(Event("schedule-stopped", next->problem()), next);
    }
    return true;
  };
  co_return (co_await store_.Update(advance)).status();
}

// Another driver may have applied the records and let the primary drop them. Its checkpoint then
// shows that, and nothing is lost.
Task<absl::Status> Driver::Stop(v1::LiveState state, std::string why) {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await store_.Refresh());
  const StateStore::Edit stop = [&](v1::LiveState* next) {
    if (next->epoch() != state.epoch() || next->phase() == v1::MIGRATION_STOPPED) return false;
    if (session_->stream == nullptr) return false;
    v1::LiveProgress own = session_->stream->progress();
    if (MergeProgress(next->stream().progress(), &own)) return false;
    GRAPHDB_COVER("live.stopped");
    next->set_phase(v1::MIGRATION_STOPPED);
    next->set_problem(why);
    StopShiftingReads(next);
    AppendAudit(Event("stopped", why), next);
    return true;
  };
  co_return (co_await store_.Update(stop)).status();
}

Task<uint64_t> Driver::AwaitFresh() {
  const v1::LiveState& state = store_.Known();
  const bool follows = state.phase() == v1::MIGRATION_STREAMING && !state.cluster_is_primary();
  if (!follows || state.paused() || StreamOf(state) == nullptr) co_return 0;
  Completion<uint64_t> fresh = session_->stream->AwaitFresh();
  Wake();
  co_return co_await fresh;
}

void Driver::CountReads(const v1::ComparedReads& compared) {
  if (!session_ || session_->stream == nullptr || session_->stream->id() != compared.stream()) {
    return;
  }
  session_->compared.set_reads(session_->compared.reads() + compared.reads());
  session_->compared.set_mismatches(session_->compared.mismatches() + compared.mismatches());
  session_->compared.set_not_compared(session_->compared.not_compared() + compared.not_compared());
  if (compared.mismatches() != 0) Wake();
}

const Stream* Driver::StreamOf(const v1::LiveState& state) const {
  const Stream* const stream = session_.has_value() ? session_->stream.get() : nullptr;
  return stream != nullptr && stream->id() == state.stream().id() ? stream : nullptr;
}

bool Driver::HasAssigned(const v1::LiveState& state, Side side) const {
  if (state.settled()) return true;
  return session_.has_value() && (side == Side::kSource ? session_->source_epoch
                                                        : session_->cluster_epoch) == state.epoch();
}

void Driver::Describe(const v1::LiveState& state, v1::MigrationStatus* status) const {
  status->set_settled(HasAssigned(state, Side::kSource) && HasAssigned(state, Side::kCluster));
  if (!session_.has_value()) return;
  if (const Stream* const stream = StreamOf(state)) stream->Describe(state, status);
  if (!session_->error.empty() && state.phase() != v1::MIGRATION_STOPPED) {
    status->set_problem(session_->error);
  }
  status->set_last_pause_us(static_cast<uint64_t>(session_->last_pause.nanoseconds() / 1000));
  if (state.schedule().empty()) return;
  const Duration passed =
      session_->step_number == StepNumber(state) ? Now() - session_->step_begun : Duration();
  status->set_next_step_ms(
      static_cast<uint64_t>(std::max(IntervalOf(state) - passed, Duration()).milliseconds()));
}

}  // namespace graphdb::cluster::live
