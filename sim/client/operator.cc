#include "sim/client/operator.h"

#include <google/protobuf/text_format.h>

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace graphdb::sim {
namespace {

constexpr Duration kCallTimeout = Duration::Seconds(15);
// During the faults a request or its answer may vanish, and the operator loses patience sooner.
constexpr Duration kCallTimeoutWithFaults = Duration::Seconds(3);
// Far longer than the faults last, and than any request's own timeout.
constexpr Duration kGoalLimit = Duration::Seconds(180);

CallResult Broken() { return {.kind = CallResult::Kind::kBroken, .response = {}}; }

std::string Excerpt(const google::protobuf::Message& message) {
  constexpr size_t kBytesMax = 1500;
  return message.ShortDebugString().substr(0, kBytesMax);
}

// Like the CLI, the operator marks the repetition of a write, which would otherwise run again.
v1::ClientRequest AttemptOf(v1::ClientRequest request, uint32_t attempt) {
  if (attempt == 0 || request.session() == 0 || request.has_admin()) return request;
  request.set_retry(true);
  request.set_attempt(request.attempt() + attempt);
  return request;
}

}  // namespace

v1::ClientRequest CypherCommand(const std::string& text) {
  v1::ClientRequest request;
  request.mutable_query()->set_text(text);
  return request;
}

v1::ClientRequest AdminCommand(const v1::AdminRequest& admin) {
  v1::ClientRequest request;
  *request.mutable_admin() = admin;
  return request;
}

v1::ClientRequest AdminCommand(const std::string& text) {
  v1::ClientRequest request;
  const bool parsed = google::protobuf::TextFormat::ParseFromString(text, request.mutable_admin());
  GRAPHDB_CHECK(parsed) << text;
  return request;
}

bool Answered(const CallResult& result) { return result.kind == CallResult::Kind::kAnswered; }

bool Succeeded(const CallResult& result) {
  return Answered(result) && result.response.error().code() == 0;
}

bool IsTransient(const CallResult& result) {
  const auto code = static_cast<absl::StatusCode>(result.response.error().code());
  return !Answered(result) || code == absl::StatusCode::kUnavailable ||
         code == absl::StatusCode::kDeadlineExceeded || code == absl::StatusCode::kAborted ||
         result.response.error().reason() == v1::OUTCOME_UNKNOWN;
}

std::string Describe(const CallResult& result) {
  return Answered(result) ? Excerpt(result.response) : "none";
}

void Operator::Send(Side side, NodeId gateway, const v1::ClientRequest& request, Done done) {
  if (network_ == nullptr) {
    return deployment_.world(side).Call(client_, gateway, request, /*write=*/false,
                                        std::move(done));
  }
  network_->Ask({Host::Kind::kClient, client_}, Host::Node(side, gateway.value()), request,
                deployment_.faults_on() ? kCallTimeoutWithFaults : kCallTimeout,
                [done](const absl::Status& status, bool, v1::ClientResponse response) {
                  done(status.ok() ? CallResult{.response = std::move(response)} : Broken());
                });
}

Operator::Pending Operator::Send(Side side, NodeId gateway, const v1::ClientRequest& request) {
  Pending call = std::make_shared<std::optional<CallResult>>();
  Send(side, gateway, request, [call](CallResult result) { *call = std::move(result); });
  return call;
}

void Operator::After(Duration delay, EventLoop::Callback action) {
  World& world = deployment_.outside();
  world.loop().After(delay, world.ClientLife(client_), "operator.wait", std::move(action));
}

std::optional<NodeId> Operator::NextGateway(const Attempts& attempts, uint32_t attempt) {
  if (deployment_.ended() || (attempts.gives_up && attempts.gives_up(attempt))) return std::nullopt;
  return attempts.gateway ? attempts.gateway() : gateway(attempts.side);
}

void Operator::NoteFailure(const v1::ClientRequest& request, const Attempts& attempts,
                           const CallResult& result, Progress* progress) {
  ++turn_;
  ++repeats_;
  ++progress->attempt;
  const Duration now = deployment_.now();
  // The faults of some runs end only when the operator has finished.
  if (deployment_.world(attempts.side).faults_on() && now < progress->begun + kGoalLimit)
    progress->calm_since = now;
  if (now <= progress->calm_since + attempts.limit) return;
  deployment_.FailToProgress(
      absl::StrCat("a request to ", SideName(attempts.side),
                   " still fails after the faults have ended", "\n    request: ", Excerpt(request),
                   "\n    answer: ", Describe(result)),
      "OK", Describe(result));
}

void Operator::AskThen(const v1::ClientRequest& request, const Attempts& attempts,
                       const Done& done) {
  Continue(request, attempts, done, {.begun = deployment_.now()});
}

// NOLINTBEGIN(misc-no-recursion): the request is repeated from a timer.
void Operator::Continue(const v1::ClientRequest& request, const Attempts& attempts,
                        const Done& done, Progress progress) {
  if (deployment_.ended()) return;
  const std::optional<NodeId> node = NextGateway(attempts, progress.attempt);
  if (!node) return done(Broken());
  Send(attempts.side, *node, AttemptOf(request, progress.attempt),
       [=, this](CallResult result) mutable {
         if (!attempts.repeats(result)) return done(std::move(result));
         NoteFailure(request, attempts, result, &progress);
         After(attempts.pause, [=, this] { Continue(request, attempts, done, progress); });
       });
}
// NOLINTEND(misc-no-recursion)

bool Operator::AwaitAnswer(absl::FunctionRef<bool()> answered) {
  const Duration end = deployment_.now() + kGoalLimit;
  while (deployment_.Step() && !answered()) {
    if (deployment_.now() > end)
      deployment_.FailToProgress("a node did not answer the operator", "an answer");
  }
  return !deployment_.ended();
}

CallResult Operator::Await(const Pending& call) {
  if (!call->has_value()) AwaitAnswer([&] { return call->has_value(); });
  return call->value_or(Broken());
}

CallResult Operator::Ask(const v1::ClientRequest& request, const Attempts& attempts) {
  Progress progress{.begun = deployment_.now()};
  while (const std::optional<NodeId> node = NextGateway(attempts, progress.attempt)) {
    const Pending call = Send(attempts.side, *node, AttemptOf(request, progress.attempt));
    interrupted_.reset();
    const auto over = [&] {
      if (attempts.after_event) attempts.after_event(progress.attempt, *node);
      return call->has_value() || interrupted_.has_value();
    };
    if (!AwaitAnswer(over)) break;
    if (!interrupted_ && !attempts.repeats(**call)) return std::move(**call);
    NoteFailure(request, attempts, call->value_or(Broken()), &progress);
    deployment_.For(interrupted_.value_or(attempts.pause));
  }
  return Broken();
}

std::optional<v1::ClientResponse> Operator::Require(const v1::ClientRequest& request,
                                                    const Attempts& attempts) {
  CallResult result = Ask(request, attempts);
  if (Succeeded(result)) return std::move(result.response);
  if (!Answered(result)) return std::nullopt;
  deployment_.Fail("refusal", absl::StrCat(SideName(attempts.side),
                                           " refused a valid admin request: ", Excerpt(request),
                                           ": ", result.response.error().message()));
  return std::nullopt;
}

migrate::AdminCall Operator::AdminCall(Attempts attempts) {
  return [this, attempts](const v1::AdminRequest& request) -> absl::StatusOr<v1::AdminResponse> {
    CallResult result = Ask(AdminCommand(request), attempts);
    if (!Answered(result)) return absl::CancelledError("the operator has given up");
    const v1::ErrorInfo& error = result.response.error();
    if (error.code() == 0) return std::move(*result.response.mutable_admin());
    return absl::Status(static_cast<absl::StatusCode>(error.code()), error.message());
  };
}

Operator::Pending Operator::Abandon(Side side, NodeId gateway, const v1::ClientRequest& request,
                                    uint64_t events) {
  World& world = deployment_.world(side);
  Pending call = std::make_shared<std::optional<CallResult>>();
  const auto unread = std::make_shared<std::optional<size_t>>(0);
  world.Stream(client_, gateway, request, {nullptr, [unread] { return *unread; }},
               [call](CallResult result) { *call = std::move(result); });
  const EventLoop& loop = world.loop();
  uint64_t seen = loop.events_dispatched();
  AwaitAnswer([&] {
    const bool ran = std::exchange(seen, loop.events_dispatched()) != loop.events_dispatched() &&
                     loop.last_ran() == NodeActor(gateway);
    return call->has_value() || (ran && events-- <= 1);
  });
  unread->reset();
  return call;
}

bool Operator::RunUntil(Duration limit, absl::FunctionRef<bool()> condition) {
  const auto over = std::make_shared<bool>(false);
  After(limit, [over] { *over = true; });
  while (!deployment_.ended() && !condition()) {
    if (*over || !deployment_.Step()) return false;
  }
  return !deployment_.ended();
}

bool Operator::Repeat(absl::string_view goal, absl::FunctionRef<bool()> attempt) {
  const Duration end = deployment_.now() + kGoalLimit;
  while (!deployment_.ended() && !attempt() && deployment_.For(Attempts().pause)) {
    if (deployment_.now() <= end) continue;
    deployment_.FailToProgress(
        absl::StrCat("timed out after ", DurationText(kGoalLimit), " waiting for ", goal), goal);
  }
  return !deployment_.ended();
}

bool Operator::AwaitHealthy(uint32_t voters, const Attempts& attempts) {
  return Repeat(absl::StrCat(SideName(attempts.side), " to become healthy"), [&] {
    const auto answer = Require(AdminCommand("cluster_status {}"), attempts);
    return answer && answer->admin().cluster_status().voters() >= voters &&
           absl::c_all_of(answer->admin().cluster_status().nodes(),
                          [](const v1::NodeStatus& node) { return node.health() == v1::HEALTHY; });
  });
}

}  // namespace graphdb::sim
