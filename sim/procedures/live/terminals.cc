#include "sim/procedures/live/terminals.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/procedures/live/answer_rules.h"

namespace graphdb::sim {
namespace {

using Action = LiveStep::Action;

constexpr Duration kPatienceWithFaults = Duration::Seconds(5);

LiveStep OppositeOf(const LiveStep& step) {
  switch (step.action) {
    case Action::kStart:
      return {.action = Action::kAbort};
    case Action::kResume:
    case Action::kRepair:
      return {.action = Action::kPause};
    case Action::kPause:
      return {.action = Action::kResume};
    case Action::kThrottle:
      return {.action = Action::kThrottle};
    case Action::kRollback:
    case Action::kAbort:
      return {.action = Action::kCutover};
    default:
      return {.action = Action::kRollback};
  }
}

// Whether a switch, or the whole migration, has ended between the first state and the last.
bool HasSeenOutcome(absl::Span<const v1::LiveState> states) {
  const auto ends = [](const v1::LiveState& before, const v1::LiveState& after) {
    return before.phase() != after.phase() &&
           (before.phase() == v1::MIGRATION_SWITCHING || HasEnded(after));
  };
  return absl::c_adjacent_find(states, ends) != states.end();
}

bool HasDigest(const CommittedState& side) {
  return absl::c_all_of(side.shards(), [](const v1::ShardStateRecord& shard) {
    return shard.live().digest().complete() || shard.live().role().abandoned();
  });
}

// The node that has the most entries left to apply, of those that run.
uint32_t LaggardOf(const World& world) {
  std::map<ShardId, LogIndex> newest;
  const uint32_t nodes = world.options().nodes;
  for (uint32_t n = 0; n < nodes; ++n) {
    world.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      newest[view.group] = std::max(newest[view.group], view.applied);
    });
  }
  std::vector<uint64_t> lags(nodes);
  for (uint32_t n = 0; n < nodes; ++n) {
    if (!world.Awake(NodeId(n))) continue;
    world.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      lags[n] += newest[view.group].value() - view.applied.value();
    });
  }
  return static_cast<uint32_t>(std::max_element(lags.begin(), lags.end()) - lags.begin());
}

}  // namespace

Attempts Terminals::AttemptsOn(Side side, bool snapshot) {
  const auto gives_up = [=, this, begun = Duration()](uint32_t attempt) mutable {
    if (attempt == 0) begun = deployment_.now();
    if (attempt == 0 && ask_laggard_) first_.TurnTo(NodeId(LaggardOf(deployment_.world(side))));
    if (deployment_.faults_on() && deployment_.now() > begun + kPatienceWithFaults) return true;
    // A source that was paused for a switch gives no snapshot until it has left the migration.
    return cluster_lost_ && (side == Side::kCluster || (snapshot && !watch_.Serves(Side::kSource)));
  };
  return {.side = side, .gives_up = gives_up};
}

std::optional<v1::ClientResponse> Terminals::Ask(Side side, const v1::ClientRequest& request) {
  CallResult result = first_.Ask(request, AttemptsOn(side, request.admin().has_snapshot()));
  return Answered(result) ? std::optional(std::move(result.response)) : std::nullopt;
}

std::optional<v1::ClientResponse> Terminals::Admin(Side side, const v1::AdminRequest& request) {
  return Ask(side, AdminCommand(request));
}

std::optional<v1::AdminResponse> Terminals::Require(Side side, const v1::AdminRequest& request) {
  const auto answer =
      first_.Require(AdminCommand(request), AttemptsOn(side, request.has_snapshot()));
  return answer ? std::optional(answer->admin()) : std::nullopt;
}

migrate::AdminCall Terminals::CallTo(Side side) {
  return first_.AdminCall(AttemptsOn(side, /*snapshot=*/false));
}

v1::ClientRequest Terminals::RequestOf(const LiveStep& step) {
  const auto address = [](std::string* out, Host host) { *out += host.address(); };
  v1::ClientRequest request;
  *request.mutable_admin()->mutable_migrate() =
      CommandOf(step, absl::StrJoin(network_.NodesOf(Side::kSource), ",", address));
  return request;
}

void Terminals::CheckAnswer(const LiveStep& step, size_t first_state,
                            const v1::ClientResponse& answer) {
  const v1::ErrorInfo& error = answer.error();
  const bool changed = answer.admin().migrate().changed();
  const std::string name = absl::StrCat("`", StepText(step), "` ");
  deployment_.SayStep(name + (error.code() != 0 ? "is refused: " + error.message()
                              : changed         ? "succeeds"
                                                : "succeeds and changes nothing"));
  const auto contradicts = [&](const v1::LiveState& state) {
    return Succeeds(step, state) == (error.code() != 0);
  };
  if (absl::c_all_of(absl::MakeSpan(watch_.states()).subspan(first_state), contradicts)) {
    deployment_.Fail("command",
                     absl::StrCat(name, error.code() == 0 ? "succeeded" : "was refused",
                                  " in the phase \"", DescribePhase(watch_.states()[first_state]),
                                  "\", which is wrong there. ", error.message()));
  }
  if (absl::StrContains(error.message(), "another command changed") &&
      !HasSeenOutcome(absl::MakeSpan(watch_.states()).subspan(first_state))) {
    deployment_.Fail("command", name + "reported a failure before the switch had ended");
  }
  if (error.code() != 0) {
    const bool advises =
        absl::StrContains(error.message(), "; ") || absl::StrContains(error.message(), "already");
    if (error.reason() == v1::WRONG_STATE && advises) return;
    deployment_.Fail(
        Mismatch("command", name + "was refused", "WRONG_STATE and advice",
                 absl::StrCat(v1::ErrorReason_Name(error.reason()), ": ", error.message())));
    return;
  }
  bool reached = false;
  bool missed = false;
  for (size_t i = first_state; i < watch_.states().size(); ++i) {
    const std::optional<bool> goal = IsGoal(step, watch_.states()[i]);
    reached = reached || goal.value_or(true);
    // `start` also changes the source's addresses, or their spelling.
    const bool moves = step.action == Action::kStart &&
                       watch_.states()[i].source() != answer.admin().migrate().status().source();
    missed = missed || moves || !goal.value_or(step.action == Action::kDryRun);
  }
  if (!reached) deployment_.Fail("command", name + "succeeded, but did not take effect");
  if (changed && !missed) deployment_.Fail("command", name + "made a change, but none was needed");
  const v1::MigrationStatus& status = answer.admin().migrate().status();
  if ((step.action == Action::kCutover || step.action == Action::kRollback) &&
      status.phase() == v1::MIGRATION_STREAMING && status.epoch() == watch_.state().epoch() &&
      !watch_.HasRole(watch_.primary())) {
    deployment_.Fail("command", name + "succeeded before the primary served");
  }
  CheckStatus(first_state, status);
}

void Terminals::CheckStatus(size_t first_state, const v1::MigrationStatus& status) {
  std::string why = WhyStatusIsWrong(status, absl::MakeSpan(watch_.states()).subspan(first_state));
  const v1::LiveState& state = watch_.state();
  if (IsRunning(state) && status.epoch() == state.epoch()) {
    if (status.settled() && watch_.RolesAreChanging()) why = "a shard has not received its role";
    for (const Side side : kBothSides) {
      if (status.synced() && !HasDigest(watch_.committed(side))) why = "a digest is not ready";
    }
    if (status.through() > state.stream().progress().through()) {
      watch_.CheckComplete("`migrate status`", Timestamp(status.through()));
    }
  }
  if (why.empty()) return;
  deployment_.Fail(Violation{
      "status",
      absl::StrCat("`migrate status` is wrong, because ", why, ": ", status.ShortDebugString()),
      {.groups = {kMetaGroup}}});
}

std::optional<v1::ClientResponse> Terminals::Command(const LiveStep& step) {
  if (!deployment_.faults_on() || !rng_.Chance(abandon_percent_, 100)) return Run(step);
  deployment_.SayStep(absl::StrCat("abandons `", StepText(step), "`"));
  const NodeId gateway(static_cast<uint32_t>(rng_.Below(deployment_.outside().options().nodes)));
  const uint64_t events = rng_.Below(uint64_t{4} << rng_.Below(7));
  abandoned_.push_back(first_.Abandon(Side::kCluster, gateway, RequestOf(step), events));
  return rng_.Chance(2, 3) && Run(OppositeOf(step)) ? Run(step) : std::nullopt;
}

bool Terminals::GiveFutileCommands() {
  const v1::LiveState& state = watch_.state();
  for (const Action action : {Action::kStart, Action::kPause, Action::kResume, Action::kThrottle,
                              Action::kShift, Action::kCutover, Action::kRollback, Action::kDryRun,
                              Action::kRepair, Action::kAbort, Action::kFinalize}) {
    LiveStep step{.action = action};
    if (action == Action::kThrottle) step.number = static_cast<uint32_t>(state.throttle());
    if (action == Action::kShift) step.number = 100;
    const bool futile = Succeeds(step, state) == false || IsGoal(step, state) == true;
    if (futile && !Run(step)) break;
  }
  return !deployment_.ended();
}

bool Terminals::busy_in_background() const {
  return in_background_ > 0 ||
         absl::c_any_of(abandoned_, [](const auto& call) { return !call->has_value(); });
}

std::optional<v1::ClientResponse> Terminals::Run(const LiveStep& step) {
  deployment_.SayStep(absl::StrCat("runs `", StepText(step), "`"));
  const size_t first_state = watch_.states().size() - 1;
  std::optional<v1::ClientResponse> answer = Ask(Side::kCluster, RequestOf(step));
  if (answer) CheckAnswer(step, first_state, *answer);
  return answer;
}

void Terminals::CommandInBackground(const LiveStep& step) {
  deployment_.SayStep(absl::StrCat("a second terminal runs `", StepText(step), "`"));
  const size_t first_state = watch_.states().size() - 1;
  ++in_background_;
  const NodeId gateway(static_cast<uint32_t>(first_state % deployment_.outside().options().nodes));
  second_.Send(Side::kCluster, gateway, RequestOf(step), [=, this](const CallResult& result) {
    --in_background_;
    if (!IsTransient(result)) CheckAnswer(step, first_state, result.response);
  });
}

std::optional<v1::MigrationStatus> Terminals::Status() {
  v1::AdminRequest request;
  request.mutable_migrate()->set_status(true);
  const size_t first_state = watch_.states().size() - 1;
  const std::optional<v1::AdminResponse> answer = Require(Side::kCluster, request);
  if (answer) CheckStatus(first_state, answer->migrate().status());
  return answer ? std::optional(answer->migrate().status()) : std::nullopt;
}

}  // namespace graphdb::sim
