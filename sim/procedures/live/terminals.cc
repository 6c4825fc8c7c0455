#include "sim/procedures/live/terminals.h"

#include <algorithm>
#include <map>
#include <memory>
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

constexpr Duration kTimeout = Duration::Seconds(15);
// During the faults a request or its answer may vanish, and the operator loses patience sooner.
constexpr Duration kTimeoutWithFaults = Duration::Seconds(3);
constexpr Duration kPatienceWithFaults = Duration::Seconds(5);
constexpr Duration kPause = Duration::Milliseconds(100);
constexpr size_t kExcerptMax = 200;

bool IsTemporary(const v1::ErrorInfo& error) {
  const auto code = static_cast<absl::StatusCode>(error.code());
  return code == absl::StatusCode::kUnavailable || code == absl::StatusCode::kDeadlineExceeded ||
         code == absl::StatusCode::kAborted || error.reason() == v1::OUTCOME_UNKNOWN;
}

// Whether the state is the one that the command asks for. Unset if the command has no such state.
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

std::optional<v1::ClientResponse> Terminals::Ask(Side side, const v1::ClientRequest& request) {
  const std::vector<Host> nodes = network_.NodesOf(side);
  const Duration begun = deployment_.now();
  if (ask_laggard_) gateway_ = LaggardOf(deployment_.world(side));
  // A source that was paused for a switch gives no snapshot until it has left the migration.
  const auto lost = [&] {
    return cluster_lost_ && (side == Side::kCluster ||
                             (request.admin().has_snapshot() && !watch_.Serves(Side::kSource)));
  };
  while (!deployment_.ended() && !lost()) {
    const auto answer = std::make_shared<std::optional<v1::ClientResponse>>();
    network_.Ask({Host::Kind::kClient, kFirstTerminal}, nodes[gateway_ % nodes.size()], request,
                 deployment_.faults_on() ? kTimeoutWithFaults : kTimeout,
                 [answer](const absl::Status& status, bool, v1::ClientResponse response) {
                   *answer = std::move(response);
                   if (status.ok()) return;
                   (*answer)->mutable_error()->set_code(static_cast<int32_t>(status.code()));
                   (*answer)->mutable_error()->set_message(std::string(status.message()));
                 });
    interrupted_.reset();
    const auto done = [&] { return answer->has_value() || interrupted_.has_value(); };
    if (!deployment_.Until("the answer to an admin request", done)) break;
    if (!interrupted_.has_value() && !IsTemporary((*answer)->error())) return *answer;
    ++gateway_;
    if (deployment_.faults_on() && deployment_.now() > begun + kPatienceWithFaults) break;
    if (deployment_.now() > begun + Deployment::kLimit && answer->has_value()) {
      deployment_.FailToProgress(absl::StrCat(
          "a request to ", SideName(side), " still fails after the faults have ended: ",
          request.ShortDebugString().substr(0, kExcerptMax), ": ", (*answer)->error().message()));
    }
    deployment_.For(interrupted_.value_or(kPause));
  }
  return std::nullopt;
}

std::optional<v1::ClientResponse> Terminals::Admin(Side side, const v1::AdminRequest& request) {
  v1::ClientRequest wrapped;
  *wrapped.mutable_admin() = request;
  return Ask(side, wrapped);
}

std::optional<v1::AdminResponse> Terminals::Require(Side side, const v1::AdminRequest& request) {
  std::optional<v1::ClientResponse> answer = Admin(side, request);
  if (!answer) return std::nullopt;
  if (answer->error().code() == 0) return std::move(*answer->mutable_admin());
  deployment_.Fail("refusal", absl::StrCat(SideName(side), " refused a valid admin request: ",
                                           request.ShortDebugString().substr(0, kExcerptMax), ": ",
                                           answer->error().message()));
  return std::nullopt;
}

migrate::AdminCall Terminals::CallTo(Side side) {
  return [this, side](const v1::AdminRequest& request) -> absl::StatusOr<v1::AdminResponse> {
    std::optional<v1::ClientResponse> answer = Admin(side, request);
    if (!answer) return absl::CancelledError("the operator has given up");
    const v1::ErrorInfo& error = answer->error();
    if (error.code() == 0) return std::move(*answer->mutable_admin());
    return absl::Status(static_cast<absl::StatusCode>(error.code()), error.message());
  };
}

v1::ClientRequest Terminals::RequestOf(const LiveStep& step) {
  v1::ClientRequest request;
  v1::MigrateRequest& command = *request.mutable_admin()->mutable_migrate();
  command.set_actor("operator");
  const auto address = [](std::string* out, Host host) { *out += host.address(); };
  switch (step.action) {
    case Action::kStart:
      command.set_start(absl::StrJoin(network_.NodesOf(Side::kSource), ",", address));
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
  if (error.code() != 0) {
    const bool advises =
        absl::StrContains(error.message(), "; ") || absl::StrContains(error.message(), "already");
    if (error.reason() == v1::WRONG_STATE && advises) return;
    deployment_.Fail("command",
                     absl::StrCat(name, "was refused with ", v1::ErrorReason_Name(error.reason()),
                                  " instead of WRONG_STATE and advice: ", error.message()));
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
  CheckStatus(first_state, answer.admin().migrate().status());
}

void Terminals::CheckStatus(size_t first_state, const v1::MigrationStatus& status) {
  std::string why = WhyStatusIsWrong(status, absl::MakeSpan(watch_.states()).subspan(first_state));
  const v1::LiveState& state = watch_.state();
  if (status.settled() && IsRunning(state) && status.epoch() == state.epoch() &&
      watch_.RolesAreChanging()) {
    why = "a shard has not received its role";
  }
  if (why.empty()) return;
  deployment_.Fail(Violation{
      "status",
      absl::StrCat("`migrate status` is wrong, because ", why, ": ", status.ShortDebugString()),
      {.groups = {kMetaGroup}}});
}

std::optional<v1::ClientResponse> Terminals::Command(const LiveStep& step) {
  deployment_.SayStep(absl::StrCat("runs `", StepText(step), "`"));
  const size_t first_state = watch_.states().size() - 1;
  std::optional<v1::ClientResponse> answer = Ask(Side::kCluster, RequestOf(step));
  if (answer) CheckAnswer(step, first_state, *answer);
  return answer;
}

void Terminals::CommandInBackground(const LiveStep& step) {
  deployment_.SayStep(absl::StrCat("a second terminal runs `", StepText(step), "`"));
  const std::vector<Host> nodes = network_.NodesOf(Side::kCluster);
  const size_t first_state = watch_.states().size() - 1;
  ++in_background_;
  network_.Ask({Host::Kind::kClient, kFirstTerminal + 1}, nodes[first_state % nodes.size()],
               RequestOf(step), kTimeoutWithFaults,
               [this, step, first_state](const absl::Status& status, bool,
                                         const v1::ClientResponse& answer) {
                 --in_background_;
                 if (!status.ok() || IsTemporary(answer.error())) return;
                 CheckAnswer(step, first_state, answer);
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
