#include "core/cluster/live/commands.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/live/driver.h"
#include "core/cluster/live/route.h"
#include "core/cluster/live/start.h"
#include "core/cluster/live/status.h"
#include "core/cluster/live/switch.h"
#include "core/cluster/live/transitions.h"

namespace graphdb::cluster::live {
namespace {

constexpr Duration kPoll = Duration::Milliseconds(5);
// For the source's answer and the commits of a command, in addition to the time of a switch.
constexpr Duration kCommandTime = Duration::Seconds(6);
// A switch compares the indexes again at its fence, so a slow comparison need not delay it.
constexpr Duration kCompareIndexesWait = Duration::Milliseconds(200);
constexpr Duration kSettleWait = Duration::Seconds(2);

bool IsSwitch(const v1::MigrateRequest& request) {
  return (request.has_cutover() && !request.cutover().dry_run()) ||
         (request.has_rollback() && !request.rollback().dry_run());
}

// One command at the driver's node.
class Command {
 public:
  Command(Driver& driver, const v1::DriverRequest& request)
      : driver_(driver),
        store_(driver.store()),
        request_(request.command()),
        audit_number_(request.audit_number()) {}

  Task<absl::StatusOr<v1::MigrateResponse>> Run();

 private:
  Task<absl::Status> Act();
  Task<absl::Status> Start();
  // If the address of `start` leads to the source of `state`, stores it and returns true.
  Task<absl::StatusOr<bool>> FollowMovedSource(v1::LiveState state);
  Task<absl::Status> Switch(bool to_cluster);
  // Applies an edit, unless another change came after the operator gave the command.
  Task<absl::Status> Change(StateStore::Edit edit);
  Task<absl::Status> Apply(Transition transition);
  // Waits until `done` holds or the time is over, and returns whether it holds.
  Task<bool> Await(std::function<bool()> done, Duration limit);
  Task<bool> AwaitChecks(Purpose purpose);
  AuditEvent Event() const {
    return {driver_.context().env.clock.WallUnixMilliseconds(), request_.actor(), "", ""};
  }

  Driver& driver_;
  StateStore& store_;
  const v1::MigrateRequest request_;
  uint64_t audit_number_;
  bool changed_ = false;
};

Task<absl::Status> Command::Change(StateStore::Edit edit) {
  uint64_t number = audit_number_;
  const StateStore::Edit guarded = [&](v1::LiveState* next) -> absl::StatusOr<bool> {
    const bool current = LastAuditNumber(*next) == audit_number_;
    GRAPHDB_ASSIGN_OR_RETURN(const bool changed, edit(next));
    if (changed && !current) return absl::AbortedError("the migration changed at the same time");
    if (changed) number = LastAuditNumber(*next);
    return changed;
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(const bool changed, co_await store_.Update(guarded));
  if (changed) audit_number_ = number;
  changed_ = changed_ || changed;
  driver_.Wake();
  co_return absl::OkStatus();
}

Task<absl::Status> Command::Apply(Transition transition) {
  return Change([this, transition](v1::LiveState* next) {
    return transition({request_, Event(), driver_}, next);
  });
}

Task<bool> Command::Await(std::function<bool()> done, Duration limit) {
  const Context& context = driver_.context();
  const Instant end = context.env.clock.Monotonic() + limit;
  while (!done()) {
    if (!driver_.Leads() || context.env.clock.Monotonic() >= end) co_return false;
    co_await context.router.Sleep(kPoll);
  }
  co_return true;
}

// A driver that has just begun or resumed needs a round before it knows the lag.
Task<bool> Command::AwaitChecks(Purpose purpose) {
  return Await(
      [this, purpose, begun = driver_.context().env.clock.Monotonic()] {
        const v1::LiveState& state = store_.Known();
        if (state.phase() != v1::MIGRATION_STREAMING || state.paused() || IsSuspect(state)) {
          return true;
        }
        const Stream* const stream = driver_.StreamOf(state);
        const Duration waited = driver_.context().env.clock.Monotonic() - begun;
        const bool current = purpose == Purpose::kReads || waited >= kCompareIndexesWait ||
                             (stream != nullptr && stream->indexes()->ComparedSince(begun));
        return current && FailedChecks(ChecksOf(driver_, state, purpose)).empty();
      },
      kSettleWait);
}

Task<absl::StatusOr<bool>> Command::FollowMovedSource(v1::LiveState state) {
  const std::string& address = request_.start();
  if (address.size() > kSourceBytesMax ||
      !std::all_of(address.begin(), address.end(), absl::ascii_isprint)) {
    co_return false;
  }
  v1::SideRequest describe;
  describe.mutable_describe();
  const SourceName moved{address, state.source_cluster()};
  Link link(driver_.context());
  const absl::StatusOr<v1::SideReply> found = co_await link.Call(moved, Side::kSource, describe);
  if (!found.ok()) co_return false;
  const StateStore::Edit move = [&](v1::LiveState* next) -> absl::StatusOr<bool> {
    if (next->source() == address) return false;
    if (next->phase() == v1::MIGRATION_SWITCHING) {
      return absl::UnavailableError("a switch of the primary is under way");
    }
    next->set_source(address);
    // The cluster's shards learn the address with their next role.
    if (IsActive(*next)) EnterPhase(next->phase(), next);
    AuditEvent event = Event();
    event.event = "source-moved";
    event.detail = address;
    AppendAudit(std::move(event), next);
    return true;
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Change(move));
  co_return true;
}

Task<absl::Status> Command::Start() {
  const v1::LiveState previous = store_.Known();
  const bool same = SplitAddresses(previous.source()) == SplitAddresses(request_.start());
  if (!same && (IsActive(previous) || (HasEnded(previous) && !previous.settled()))) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool moved, co_await FollowMovedSource(previous));
    if (moved && IsActive(previous)) co_return absl::OkStatus();
    if (moved) co_return absl::UnavailableError("the last migration is still ending");
  }
  if (IsActive(previous)) {
    if (same) co_return absl::OkStatus();
    co_return absl::FailedPreconditionError(
        absl::StrCat("a migration from ", previous.source(), " is running; see ",
                     "`graphdb-cli migrate status`, or end it with `graphdb-cli migrate abort`"));
  }
  if (previous.phase() == v1::MIGRATION_FINALIZED && previous.source() == request_.start()) {
    co_return absl::FailedPreconditionError("the migration from this source is already finalized");
  }
  absl::StatusOr<v1::LiveState> first =
      co_await PlanMigration(driver_.context(), driver_.link(), previous, request_.start());
  if (!first.ok()) {
    // The same command from another terminal makes both sides look taken.
    GRAPHDB_CO_RETURN_IF_ERROR(co_await store_.Refresh());
    const bool overtaken = store_.Known().epoch() != previous.epoch();
    co_return overtaken ? absl::AbortedError("the migration changed at the same time")
                        : first.status();
  }
  AuditEvent event = Event();
  event.event = "start";
  event.detail = absl::StrCat("source ", first->source(), ", cluster ", first->source_cluster());
  AppendAudit(std::move(event), &*first);
  const StateStore::Edit start = [&](v1::LiveState* next) {
    if (next->migration_id() == first->migration_id()) return false;
    *next = *first;
    return true;
  };
  co_return co_await Change(start);
}

Task<absl::Status> Command::Switch(bool to_cluster) {
  if (!to_cluster) GRAPHDB_CO_RETURN_IF_ERROR(co_await Apply(&PrepareRollback));
  if (store_.Known().cluster_is_primary() != to_cluster) {
    (void)co_await AwaitChecks(Purpose::kSwitch);
  }
  if (!driver_.Leads()) co_return absl::UnavailableError("the meta group has a new leader");
  const uint32_t switches = store_.Known().switches();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Apply(&BeginSwitch));
  const std::function<bool()> ended = [this, to_cluster] {
    const v1::LiveState& state = store_.Known();
    if (state.phase() == v1::MIGRATION_SWITCHING) return false;
    if (state.cluster_is_primary() != to_cluster) return true;
    // In these phases the source may never have been given a role.
    if (state.phase() == v1::MIGRATION_STARTING || state.phase() == v1::MIGRATION_STOPPED) {
      return true;
    }
    return driver_.HasAssigned(state, PrimaryOf(state));
  };
  if (!co_await Await(ended, driver_.context().options.live.switch_max + kSettleWait)) {
    const std::string problem = StatusOf(driver_, store_.Known()).problem();
    co_return absl::UnavailableError(
        absl::StrCat("the new primary does not serve yet", problem.empty() ? "" : ": ", problem));
  }
  const v1::LiveState& state = store_.Known();
  if (state.cluster_is_primary() == to_cluster) co_return absl::OkStatus();
  const bool cancelled = state.switches() == switches && !state.problem().empty();
  co_return absl::FailedPreconditionError(
      cancelled ? absl::StrCat(state.problem(), "; the primary is unchanged")
                : "another command changed the migration; see `graphdb-cli migrate audit`");
}

Task<absl::Status> Command::Act() {
  if (request_.has_start()) co_return co_await Start();
  if (IsSwitch(request_)) co_return co_await Switch(request_.has_cutover());
  if (request_.has_cutover() || request_.has_rollback()) {
    (void)co_await AwaitChecks(Purpose::kSwitch);
    co_return CheckMaySwitch(request_.has_cutover(), store_.Known());
  }
  const Transition transition = TransitionOf(request_);
  if (transition == nullptr) co_return absl::OkStatus();
  const auto& percents = request_.shift_reads().percents();
  if (std::any_of(percents.begin(), percents.end(), [](uint32_t one) { return one != 0; })) {
    (void)co_await AwaitChecks(Purpose::kReads);
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Apply(transition));
  const std::function<bool()> settled = [this] {
    return !HasEnded(store_.Known()) || store_.Known().settled();
  };
  (void)co_await Await(settled, kSettleWait);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<v1::MigrateResponse>> Command::Run() {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await store_.Refresh());
  driver_.EnsureRunning();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Act());
  const v1::LiveState& state = store_.Known();
  v1::MigrateResponse response;
  response.set_changed(changed_);
  *response.mutable_status() = StatusOf(driver_, state);
  if (IsSwitch(request_)) {
    v1::MigrationStatus& status = *response.mutable_status();
    status.clear_feed_loss();
    if (state.last_switch().has_feed_loss()) {
      *status.mutable_feed_loss() = state.last_switch().feed_loss();
    }
  }
  if (request_.has_audit()) {
    *response.mutable_audit() = state.audit();
    response.set_audit_base_hash(state.audit_base_hash());
  }
  co_return response;
}

absl::Status Validate(const v1::MigrateRequest& request) {
  if (request.action_case() == v1::MigrateRequest::ACTION_NOT_SET) {
    return absl::InvalidArgumentError("this server does not know the migrate command");
  }
  if (request.actor().size() > kActorBytesMax) {
    return absl::InvalidArgumentError(absl::StrCat("the actor has ", request.actor().size(),
                                                   " bytes; migration.actor_bytes_max is ",
                                                   kActorBytesMax));
  }
  if (!request.has_shift_reads()) return absl::OkStatus();
  const v1::ShiftReads& shift = request.shift_reads();
  if (shift.percents().empty() || shift.percents_size() > kScheduleStepsMax) {
    return absl::InvalidArgumentError(absl::StrCat("the schedule has ", shift.percents_size(),
                                                   " steps; expected 1 to ", kScheduleStepsMax));
  }
  for (const uint32_t percent : shift.percents()) {
    if (percent <= 100) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("the share of reads is ", percent, "; expected 0 to 100"));
  }
  if (shift.percents_size() > 1 &&
      (shift.interval_ms() == 0 || shift.interval_ms() > kScheduleIntervalMsMax)) {
    return absl::InvalidArgumentError(
        absl::StrCat("the interval is ", shift.interval_ms(), " ms; expected 1 ms to 30 days"));
  }
  return absl::OkStatus();
}

Task<absl::StatusOr<v1::DriverReply>> Serve(Driver& driver, v1::DriverRequest request) {
  if (!driver.Leads()) co_return absl::UnavailableError("the meta group has a new leader");
  v1::DriverReply reply;
  if (request.has_fresh()) reply.set_fresh(co_await driver.AwaitFresh());
  if (request.has_compared()) driver.CountReads(request.compared());
  if (request.has_command()) {
    Command command(driver, request);
    GRAPHDB_CO_ASSIGN_OR_RETURN(*reply.mutable_command(), co_await command.Run());
  }
  co_return reply;
}

// Asks the shards only before a refusal, so that `migrate status` works while one is down.
Task<absl::Status> CheckIsNoSource(const control::Context& context, StateStore* store) {
  if (!IsSource(OwnRole(context), store->Known())) co_return absl::OkStatus();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MigrationRoute role, co_await ConfirmedRole(context));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await store->Refresh());
  if (!IsSource(role, store->Known())) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(absl::StrCat(
      "this database is the source of migration ", role.migration_id(),
      "; send `migrate` commands to the new cluster at ", absl::StrJoin(role.other_side(), ",")));
}

}  // namespace

Task<std::string> ServeAtDriver(Driver& driver, std::string request) {
  v1::DriverRequest parsed;
  absl::StatusOr<v1::DriverReply> reply = absl::InvalidArgumentError("malformed driver request");
  if (parsed.ParseFromString(request)) reply = co_await Serve(driver, std::move(parsed));
  if (reply.ok()) co_return reply->SerializeAsString();
  v1::DriverReply failure;
  failure.set_code(static_cast<int32_t>(reply.status().code()));
  failure.set_message(std::string(reply.status().message()));
  co_return failure.SerializeAsString();
}

Task<absl::StatusOr<v1::DriverReply>> AskDriver(const control::Context& context,
                                                v1::DriverRequest request, Duration timeout) {
  const GroupHost* const meta = context.host.Group(kMetaGroup);
  if (meta == nullptr || meta->leader_node() == kNoNode) {
    co_return absl::UnavailableError("the meta group has no leader");
  }
  v1::NodeRequest wrapped;
  wrapped.set_live(request.SerializeAsString());
  const control::NodeAnswer answer =
      co_await context.AskNode(meta->leader_node(), std::move(wrapped), timeout);
  if (!answer.ok()) co_return absl::UnavailableError(answer.status().message());
  v1::DriverReply reply;
  if (!reply.ParseFromString(answer->live())) co_return absl::DataLossError("malformed answer");
  if (reply.code() == 0) co_return reply;
  co_return absl::Status(static_cast<absl::StatusCode>(reply.code()), reply.message());
}

control::JobResult Migrate(control::JobRef job) {
  const control::Context& context = job->context;
  const v1::MigrateRequest& command = job->request.migrate();
  GRAPHDB_CO_RETURN_IF_ERROR(Validate(command));
  v1::ClientResponse response;
  v1::MigrateResponse* const result = response.mutable_admin()->mutable_migrate();
  if (command.has_route()) {
    *result->mutable_route() = OwnRoute(context);
    co_return response;
  }
  StateStore store(context);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await store.Refresh());
  GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckIsNoSource(context, &store));
  v1::DriverRequest request;
  *request.mutable_command() = command;
  request.set_audit_number(LastAuditNumber(store.Known()));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
  const bool reads = command.has_status() || command.has_audit();
  const Duration timeout = reads ? kSettleWait : kCommandTime + context.options.live.switch_max;
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::DriverReply reply,
                              co_await AskDriver(context, std::move(request), timeout));
  *result = std::move(*reply.mutable_command());
  co_return response;
}

}  // namespace graphdb::cluster::live
