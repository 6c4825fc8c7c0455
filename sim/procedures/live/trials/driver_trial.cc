// The driver and its commands between two scripted sides. Each trial tells one story, such as a
// source that is gone when the migration ends. The rules of the whole runs judge every state and
// every answer.
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "core/cluster/live/commands.h"
#include "core/cluster/live/driver.h"
#include "sim/procedures/live/answer_rules.h"
#include "sim/procedures/live/arbiter_rules.h"
#include "sim/procedures/live/event_rules.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

class DriverTrial {
 public:
  DriverTrial(Random& rng, Findings& findings) : rng_(rng), findings_(findings) {}

  void Run() {
    using T = DriverTrial;
    const auto story = Pick(rng_, {&T::GiveAnyCommands, &T::LetSourceLeave, &T::GiveForeignRole,
                                   &T::EndWithoutSource, &T::EndWithoutSource, &T::FollowSchedule,
                                   &T::StallSwitch, &T::StallSwitch, &T::CompareReads, &T::LoseLog,
                                   &T::MoveSource, &T::SwitchReadOnly, &T::RepairBackfill});
    const bool shifts_reads = story == &T::FollowSchedule || story == &T::CompareReads;
    sides_.BeginStream(/*cluster_is_primary=*/!shifts_reads && rng_.Chance(1, 2));
    Connect();
    FillAuditLog();
    (this->*story)();
    // The driver ends when there is nothing left to do.
    sides_.state.set_phase(v1::MIGRATION_FINALIZED);
    sides_.state.set_settled(true);
    sides_.StoreState();
    cluster_.before_meta = nullptr;
    cluster_.Settle();
  }

 private:
  using Action = LiveStep::Action;
  using Answer = absl::StatusOr<v1::MigrateResponse>;
  static constexpr int kAuditEntriesMax = 256;
  static constexpr Duration kSoon = Duration::Seconds(3);
  static constexpr Duration kWhile = Duration::Milliseconds(600);

  const v1::LiveState& state() const { return sides_.state; }
  bool In(v1::MigrationPhase phase) const { return state().phase() == phase; }

  // The source answers at `address_`, and the address "other:1" leads to another database.
  void Connect() {
    cluster_.options.live.switch_max = Duration::Milliseconds(300);
    const auto to_source = cluster_.on_call;
    cluster_.LinkTo(cluster_);
    cluster_.on_call = [this, to_source, to_other = cluster_.on_call](
                           const std::string& address, const auto& request, const auto& reply) {
      if (address == "other:1") return to_other(address, request, reply);
      const bool stalls = stalls_switches_ && In(v1::MIGRATION_SWITCHING);
      (stalls ? address == "moved:1" : address == address_) ? to_source(address, request, reply)
                                                            : reply(std::nullopt);
    };
    cluster_.before_meta = [this](const v1::MetaRequest& request) {
      const v1::LiveCell& cell = request.put_live().cell();
      if (cell.revision() == cluster_.meta.live().revision() + 1) OnState(cell.state());
    };
  }

  void FillAuditLog() {
    const int entries = rng_.Chance(1, 25) ? kAuditEntriesMax - 1 : 1;
    for (int i = 0; i < entries; ++i) cluster::live::AppendAudit({1, "", "", ""}, &sides_.state);
    sides_.StoreState();
  }

  void OnState(const std::string& bytes) {
    v1::LiveState next;
    GRAPHDB_CHECK(next.ParseFromString(bytes));
    if (rival_ &&
        (next.audit().rbegin()->number() != state().audit().rbegin()->number() || next.settled())) {
      return Overtake();
    }
    findings_.Add(CheckTransition(state(), next));
    findings_.Add(CheckAudit(state(), next));
    findings_.Add(CheckEvents(state(), next));
    const uint64_t last = next.audit().rbegin()->number();
    findings_.Equal("the entries of the audit log", std::min<uint64_t>(last, kAuditEntriesMax),
                    next.audit_size());
    if (const uint64_t gone = next.audit(0).number() - state().audit(0).number(); gone != 0) {
      findings_.Equal("the hash before the audit log",
                      state().audit(static_cast<int>(gone - 1)).hash(), next.audit_base_hash());
    }
    sides_.state = next;
    next.clear_audit();
    states_.push_back(std::move(next));
  }

  // Another node's change comes just before the one that the driver is offering.
  void Overtake() {
    const std::string event = std::exchange(rival_, nullptr)(&sides_.state);
    cluster::live::AppendAudit({1, "operator", event, ""}, &sides_.state);
    sides_.StoreState();
    states_.push_back(state());
  }

  void Begin() {
    states_ = {state()};
    v1::ShardDigest& digest = *Any(rng_, (rng_.Chance(1, 2) ? cluster_ : source_).shards)
                                   .mutable_live()
                                   ->mutable_digest();
    const bool streams = !address_.empty() && In(v1::MIGRATION_STREAMING);
    const bool has_digests = !streams || rng_.Chance(1, 2);
    digest.set_complete(has_digests);
    driver_.EnsureRunning();
    cluster_.Pass(Duration::Milliseconds(10));
    if (!streams) return;
    findings_.Whether("the follower is synced", has_digests, Status().synced());
    digest.set_complete(true);
    const uint64_t acknowledged = source_.last_timestamp;
    const uint64_t fresh = Fresh();
    findings_.Holds("only a cluster that follows is read, and above every write",
                    state().cluster_is_primary() ? fresh == 0 : fresh > acknowledged);
    cluster_.Pass(Duration::Milliseconds(10));
  }

  void Expect(absl::string_view what, absl::FunctionRef<bool()> condition) {
    findings_.Holds(what, cluster_.Within(kSoon, condition));
  }
  void ExpectSynced() {
    Expect("the follower catches up", [this] { return Status().synced(); });
  }
  static bool Has(const ScriptedNode& side, v1::LiveMode mode) {
    return absl::c_all_of(side.shards,
                          [mode](auto& one) { return one.live().role().mode() == mode; });
  }

  Task<absl::StatusOr<v1::DriverReply>> Ask(v1::DriverRequest request) {
    v1::DriverReply reply;
    const std::string bytes =
        co_await cluster::live::ServeAtDriver(driver_, request.SerializeAsString());
    GRAPHDB_CHECK(reply.ParseFromString(bytes));
    if (reply.code() == 0) co_return reply;
    co_return absl::Status(static_cast<absl::StatusCode>(reply.code()), reply.message());
  }

  // A command is `stale` if another came after the operator had given it.
  Task<Answer> Send(v1::MigrateRequest command, bool stale = false) {
    const size_t first = states_.size() - 1;
    v1::DriverRequest request;
    *request.mutable_command() = std::move(command);
    request.set_audit_number(state().audit().rbegin()->number() - (stale ? 1 : 0));
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::DriverReply reply, co_await Ask(std::move(request)));
    findings_.Equal(
        "what is wrong with the status", "",
        WhyStatusIsWrong(reply.command().status(), absl::MakeSpan(states_).subspan(first)));
    co_return reply.command();
  }

  Answer Give(Action action, uint32_t number = 0) {
    const LiveStep step{.action = action, .number = number};
    const size_t first = states_.size() - 1;
    Answer answer = cluster_.Await(Send(CommandOf(step, address_)));
    if (!answer.ok() && !absl::IsFailedPrecondition(answer.status())) return answer;
    const auto during = absl::MakeSpan(states_).subspan(first);
    const auto allows = [&](const auto& one) { return Succeeds(step, one) != !answer.ok(); };
    const auto reaches = [&](const auto& one) { return IsGoal(step, one) != false; };
    findings_.Holds(
        absl::StrCat("`", StepText(step), "` may end with ", answer.status().ToString()),
        absl::c_any_of(during, allows) && (!answer.ok() || absl::c_any_of(during, reaches)));
    return answer;
  }
  void Require(Action action, uint32_t number = 0) {
    findings_.Succeeds(Give(action, number).status());
  }

  v1::MigrationStatus Status() {
    v1::MigrateRequest command;
    command.set_status(true);
    return cluster_.Await(Send(command)).value_or(v1::MigrateResponse()).status();
  }

  Answer Verified(uint64_t differences) {
    v1::MigrateRequest command;
    command.set_actor("operator");
    command.mutable_verified()->set_timestamp(++sides_.primary().last_timestamp);
    command.mutable_verified()->set_differences(differences);
    return cluster_.Await(Send(command));
  }

  void GiveAnyCommands() {
    Begin();
    const v1::MigrateRequest throttle = CommandOf({.action = Action::kThrottle, .number = 7}, "");
    findings_.Ends({absl::StatusCode::kAborted}, cluster_.Await(Send(throttle, true)).status());
    v1::MigrateRequest dry_run;
    dry_run.mutable_rollback()->set_dry_run(true);
    findings_.Succeeds(cluster_.Await(Send(dry_run)).status());
    findings_.Equal("the changes by a stale command and a dry run", 0,
                    state().audit_size() - states_[0].audit_size());
    for (int left = 5; left > 0; --left) {
      const auto action = static_cast<Action>(rng_.Between(1, static_cast<int>(Action::kFinalize)));
      Give(action, action == Action::kSchedule ? 10'000 : 50).IgnoreError();
      if (rng_.Chance(2, 3)) continue;
      const bool is_ended = HasEnded(state());
      const absl::Status verified = Verified(rng_.Below(2)).status();
      if (is_ended) findings_.Ends(Refused("migration"), verified);
    }
  }

  void LetSourceLeave() {
    Begin();
    if (rng_.Chance(1, 2)) Require(Action::kPause);
    const bool cut_over = state().cluster_is_primary();
    v1::LiveRole left = RoleOf(v1::LIVE_NONE, uint64_t{2} << 32);
    left.set_abandoned(true);
    cluster_.Pass(Duration::Milliseconds(20));
    source_.SetRole(left);
    Expect("the migration ends", [this] { return In(v1::MIGRATION_ABORTED) && state().settled(); });
    findings_.Holds("the cluster stops serving",
                    Has(cluster_, cut_over ? v1::LIVE_FENCED : v1::LIVE_FOLLOWER));
    Status();
  }

  // A side that has a later role in this migration has heard from another driver.
  void GiveForeignRole() {
    Begin();
    const bool overtaken = rng_.Chance(1, 3);
    ScriptedNode& side = rng_.Chance(1, 2) ? source_ : cluster_;
    side.SetRole(overtaken ? RoleOf(v1::LIVE_FENCED, kStreamId + 1)
                           : RoleOf(v1::LIVE_FENCED, rng_.Chance(1, 2) ? 2 : 30, "other"));
    const bool stops = cluster_.Within(kWhile * 3, [this] { return In(v1::MIGRATION_STOPPED); });
    findings_.Whether("the migration stops", !overtaken, stops);
    cluster_.Pass(kWhile);
    if (stops && !state().cluster_is_primary()) Require(Action::kRollback);
    Status();
    findings_.Holds("a stop is recorded once", state().audit().rbegin()->number() <=
                                                   states_[0].audit().rbegin()->number() + 1);
  }

  // After a cutover, the end need not wait for a source that is known to have been the follower.
  void EndWithoutSource() {
    enum Evidence { kNone, kOwnCall, kPosition, kCopy };
    const Evidence evidence = Pick(rng_, {kNone, kOwnCall, kPosition, kCopy});
    v1::LiveStream& stream = *sides_.state.mutable_stream();
    if (evidence == kPosition) SetPosition(0, stream.mutable_progress());
    if (evidence == kCopy) stream.clear_base();
    if (evidence == kCopy) stream.mutable_progress()->set_copy_at(kStreamThrough);
    sides_.StoreState();
    if (evidence != kOwnCall) address_.clear();
    Begin();
    address_.clear();
    const bool cut_over = state().cluster_is_primary();
    Require(cut_over ? Action::kFinalize : Action::kAbort);
    findings_.Holds("the cluster has its final role",
                    Has(cluster_, cut_over ? v1::LIVE_NONE : v1::LIVE_FOLLOWER));
    if (!findings_.Whether("the end is settled", cut_over && evidence != kNone,
                           state().settled()) ||
        state().settled()) {
      return;
    }
    address_ = rng_.Chance(1, 2) ? "old:1" : "moved:1";
    if (address_ != "old:1")
      findings_.Ends(TryLater("still ending"), Give(Action::kStart).status());
    if (rng_.Chance(1, 2)) {
      rival_ = [](v1::LiveState* next) {
        next->set_epoch(next->epoch() + 1);
        return "start";
      };
    }
    Expect("the end is settled when the source is back", [this] { return state().settled(); });
    findings_.Equal("the source's epoch", state().epoch(), source_.shards[0].live().role().epoch());
  }

  void SetPosition(uint64_t first_shard, v1::LiveProgress* progress) {
    const auto shards = static_cast<int>(sides_.primary().shards.size());
    progress->mutable_position()->mutable_next()->Resize(shards, 0);
    progress->mutable_position()->mutable_bytes()->Resize(shards, 0);
    progress->mutable_position()->set_next(0, first_shard);
  }

  void FollowSchedule() {
    Begin();
    findings_.Succeeds(Verified(0).status());
    if (rng_.Chance(1, 2)) return rng_.Chance(1, 2) ? RollBackSchedule() : ReplaceSchedule();
    const bool lags = rng_.Chance(1, 2);
    Require(Action::kSchedule, 10'000);
    const uint32_t interval_ms = lags ? 1'300 : 400;
    for (const bool changes : {true, false}) {
      const Answer answer = Give(Action::kSchedule, interval_ms);
      findings_.Whether("a schedule is new", changes, answer.ok() && answer->changed());
    }
    if (lags) address_.clear();
    cluster_.Pass(Duration::Milliseconds(300));
    findings_.Equal("the share of reads before the second step", 10, state().read_percent());
    Expect("the schedule ends", [this] { return state().schedule().empty(); });
    findings_.Equal("the share of reads", lags ? 10 : 100, state().read_percent());
    Require(Action::kShift, 5);
    Status();
  }

  void ReplaceSchedule() {
    Require(Action::kSchedule, 100);
    rival_ = [ends = rng_.Chance(1, 2)](v1::LiveState* next) {
      ends ? next->clear_schedule() : next->set_schedule_interval_ms(10'000);
      return ends ? "schedule-stopped" : "shift-reads";
    };
    cluster_.Pass(kWhile);
    findings_.Equal("the share of reads under another schedule", 10, state().read_percent());
  }

  void RollBackSchedule() {
    v1::MigrateRequest command = CommandOf({.action = Action::kSchedule, .number = 10'000}, "");
    v1::ShiftReads& shift = *command.mutable_shift_reads();
    rng_.Chance(1, 2) ? shift.set_percents(0, 0) : shift.mutable_percents()->Truncate(1);
    findings_.Succeeds(cluster_.Await(Send(command)).status());
    Require(Action::kRollback);
    findings_.Equal("the steps of the schedule after a rollback", 0, state().schedule_size());
  }

  // The switch cannot reach the source, and other commands come before it is cancelled.
  void StallSwitch() {
    Begin();
    stalls_switches_ = true;
    const bool cut_over = state().cluster_is_primary();
    std::optional<Answer> outcome;
    Spawn(Send(CommandOf({.action = cut_over ? Action::kRollback : Action::kCutover}, "")),
          [&outcome](Answer answer) { outcome = std::move(answer); });
    cluster_.RunUntil([&] { return In(v1::MIGRATION_SWITCHING) || outcome.has_value(); });
    const v1::MigrateRequest move = CommandOf({.action = Action::kStart}, "moved:1");
    findings_.Ends(TryLater("under way"), cluster_.Await(Send(move)).status());
    for (int left = 2; left > 0 && In(v1::MIGRATION_SWITCHING); --left) {
      const Action action = Pick(rng_, {Action::kPause, Action::kRepair, Action::kFinalize,
                                        Action::kCutover, Action::kRollback, Action::kAbort});
      const absl::Status status = Give(action).status();
      if (cut_over && action == Action::kCutover) findings_.Ends(Refused("under way"), status);
    }
    cluster_.RunUntil([&] { return outcome.has_value(); });
    findings_.Ends(Refused(""), outcome->status());
    findings_.Whether("the cluster is the primary", cut_over, state().cluster_is_primary());
    Expect("the primary serves again", [this] {
      return Has(sides_.primary(), HasEnded(state()) ? v1::LIVE_NONE : v1::LIVE_PRIMARY);
    });
  }

  uint64_t Fresh() {
    v1::DriverRequest request;
    request.set_fresh(true);
    return cluster_.Await(Ask(request)).value_or(v1::DriverReply()).fresh();
  }

  void CompareReads() {
    Begin();
    findings_.Succeeds(Verified(0).status());
    Require(Action::kShift, 50);

    const uint64_t mismatches = rng_.Below(2);
    for (uint64_t round = 1; round <= 2; ++round) {
      for (const uint64_t stream : {kStreamId, kStreamId - 1}) {
        v1::DriverRequest request;
        request.mutable_compared()->set_stream(stream);
        request.mutable_compared()->set_reads(3);
        request.mutable_compared()->set_not_compared(2);
        request.mutable_compared()->set_mismatches(stream == kStreamId ? mismatches : 1);
        findings_.Succeeds(cluster_.Await(Ask(request)).status());
      }
      cluster_.Pass(mismatches == 0 ? kWhile * 2 + kWhile / 2 : Duration::Milliseconds(20));
      findings_.Equal("the compared reads, the others and the mismatches",
                      absl::StrCat(3 * round, " ", 2 * round, " ", mismatches * round),
                      absl::StrCat(state().reads_compared(), " ", state().reads_not_compared(), " ",
                                   state().read_mismatches()));
    }
    Status();
    Give(Action::kShift, 100).IgnoreError();
    findings_.Succeeds(Verified(rng_.Below(2)).status());
    Give(Action::kShift, 0).IgnoreError();
    Give(Action::kShift, 100).IgnoreError();
    Require(Action::kPause);
    findings_.Equal("the timestamp of a shifted read during a pause", 0, Fresh());
  }

  // The records are gone. That does no harm if another driver has applied them meanwhile.
  void LoseLog() {
    Begin();
    const bool applied = rng_.Chance(1, 2);
    ScriptedNode& primary = sides_.primary();
    primary.shards[0].set_next_change(3);
    primary.on_read = [this, applied](uint16_t, const v1::ShardRequest&) {
      if (applied) SetPosition(3, sides_.state.mutable_stream()->mutable_progress());
      if (applied) sides_.StoreState();
      v1::ShardResponse response;
      response.set_status(v1::SHARD_TOO_OLD);
      return response;
    };
    if (!applied && rng_.Chance(1, 3)) {
      rival_ = [&primary](v1::LiveState* next) {
        cluster::live::BeginStream(v1::MIGRATION_BACKFILLING, 0, next);
        primary.on_read = nullptr;
        primary.shards[0].mutable_holds(0)->set_first_change(3);
        return "repair";
      };
      cluster_.Pass(kWhile);
      return ExpectSynced();
    }
    const bool stops = cluster_.Within(kWhile, [this] { return In(v1::MIGRATION_STOPPED); });
    if (!findings_.Whether("the migration stops", !applied, stops) || applied) return;
    Give(Action::kResume).IgnoreError();
    Give(Action::kShift, 0).IgnoreError();
    primary.on_read = nullptr;
    primary.shards[0].mutable_holds(0)->set_first_change(3);
    Require(Action::kRepair);
    ExpectSynced();
  }

  void SwitchReadOnly() {
    const bool both = rng_.Chance(1, 2);
    Any(rng_, sides_.follower().shards).mutable_write_fence()->set_enabled(true);
    Any(rng_, sides_.primary().shards).mutable_write_fence()->set_enabled(both);
    Begin();
    // A rollback ends a pause by itself.
    if (both && state().cluster_is_primary()) Require(Action::kPause);
    const Answer answer = Give(state().cluster_is_primary() ? Action::kRollback : Action::kCutover);
    findings_.Ends(both ? Verdict() : Refused("cannot begin"), answer.status());
  }

  // The backfill continues an earlier copy, which the repair must replace.
  void RepairBackfill() {
    sides_.state.set_phase(v1::MIGRATION_BACKFILLING);
    sides_.state.set_paused(true);
    sides_.state.mutable_stream()->mutable_progress()->clear_retries_done();
    cluster::live::AppendAudit({1, "", "", ""}, &sides_.state);
    sides_.StoreState();
    Begin();
    Require(Action::kRepair);
    findings_.Equal("the base after a repair", 0, state().stream().base());
    ExpectSynced();
  }

  void MoveSource() {
    Begin();
    for (const char* wrong : {"other:1", "dead:1", "old:1,\x01"}) {
      const v1::MigrateRequest start = CommandOf({.action = Action::kStart}, wrong);
      findings_.Ends(Refused("is running"), cluster_.Await(Send(start)).status());
    }
    address_ = "moved:1";
    Require(Action::kStart);
    const uint64_t issued = sides_.primary().last_timestamp;
    Expect("the stream continues", [&] { return Status().through() > issued; });
    findings_.Equal("the address that the cluster names", address_,
                    absl::StrJoin(cluster_.shards[0].live().role().other_side(), ","));
  }

  Random& rng_;
  Findings& findings_;
  ScriptedSides sides_{rng_};
  ScriptedNode& cluster_ = sides_.cluster;
  ScriptedNode& source_ = sides_.source;
  cluster::live::Driver driver_{cluster_.context()};
  std::string address_ = "old:1";
  bool stalls_switches_ = false;
  std::vector<v1::LiveState> states_;
  std::function<std::string(v1::LiveState*)> rival_;  // returns the name of its event
};

}  // namespace

void TryDriver(Random& rng, Findings& findings) {
  findings.Begin("command", "the driver");
  DriverTrial(rng, findings).Run();
}

}  // namespace graphdb::sim::jobs
