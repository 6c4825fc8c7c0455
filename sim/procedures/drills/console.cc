#include "sim/procedures/drills/console.h"

#include <google/protobuf/text_format.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kTimeoutMs = 5000;
constexpr uint32_t kAdminTimeoutMs = 60'000;  // a digest waits for replicas that are down
constexpr uint32_t kDropPpmMax = 100'000;
constexpr uint64_t kEventsMax = 3'000'000;
constexpr uint64_t kFirstSession = uint64_t{0xd1} << 52;
constexpr size_t kShownBytesMax = 1500;

CallResult Broken() { return {.kind = CallResult::Kind::kBroken, .response = {}}; }

}  // namespace

Console::Console(World& world, std::string oracle)
    : world_(world),
      oracle_(std::move(oracle)),
      last_event_(world.loop().events_dispatched() + kEventsMax),
      rng_(StreamSeed(world.options().seed, "drill", 0)) {
  for (uint32_t n = 0; n < world.options().nodes; ++n) nodes_.emplace_back(n);
  gateways_ = nodes_;
}

std::vector<NodeId> Console::AllBut(NodeId node) const {
  std::vector<NodeId> others = nodes_;
  std::erase(others, node);
  return others;
}

void Console::Note(const std::string& step) {
  if (!ok()) return;
  step_ = step;
  world_.Record(TraceEvent::Kind::kFault, kWorldActor, 0, step);
  if (world_.trace().enabled())
    world_.trace().Line(env::LogLevel::kInfo, kWorldActor, "operator", step);
}

// --- Expectations -------------------------------------------------------------

bool Console::Expect(bool holds, absl::string_view complaint, Clue clue) {
  if (holds || !ok()) return holds;
  violation_ = Violation{oracle_, absl::StrCat(complaint, "\n    step: ", step_), std::move(clue)};
  return false;
}

bool Console::ExpectAnswer(bool holds, absl::string_view complaint, const CallResult& result) {
  return holds || Expect(false, absl::StrCat(complaint, "\n    last request: ", last_request_,
                                             "\n    answer: ", Describe(result)));
}

bool Console::ExpectError(const CallResult& result, v1::ErrorReason reason,
                          absl::string_view text) {
  const v1::ErrorInfo& error = result.response.error();
  return ExpectAnswer(
      error.code() != 0 && error.reason() == reason && absl::StrContains(error.message(), text),
      absl::StrCat("a request did not fail with ", v1::ErrorReason_Name(reason), " and '", text,
                   "'"),
      result);
}

void Console::ExpectRefusal(const v1::ClientRequest& request, v1::ErrorReason reason,
                            absl::string_view text) {
  ExpectError(Settle(request), reason, text);
}

// --- Time ---------------------------------------------------------------------

bool Console::RunUntil(Duration limit, absl::FunctionRef<bool()> condition) {
  const auto over = std::make_shared<bool>(false);
  world_.loop().After(limit, world_.ClientLife(kReliableClient), "operator.wait",
                      [over] { *over = true; });
  while (ok() && !condition()) {
    if (*over || !world_.Step()) return false;
    if (world_.loop().events_dispatched() < last_event_) continue;
    Expect(false, absl::StrCat("the drill took more than ", kEventsMax, " events"));
  }
  return ok();
}

void Console::RunFor(Duration time) {
  RunUntil(time, [] { return false; });
}

void Console::Eventually(absl::FunctionRef<MaybeViolation()> flaw) {
  for (const Duration end = world_.now() + kPatience; ok(); RunFor(kPoll)) {
    const MaybeViolation found = flaw();
    if (!found) return;
    if (world_.now() < end) continue;
    Expect(false, absl::StrCat("after ", DurationText(kPatience), ", ", found->message),
           found->clue);
  }
}

// --- Faults -------------------------------------------------------------------

void Console::Disturb() {
  const NodeId node = DrawNode();
  const uint64_t dice = rng_.Below(9);
  if (!world_.Up(node)) return Restart(node);
  if (dice < 2) return Crash(node);
  if (dice < 4) return HealNetwork();
  if (dice < 6) return Isolate(node);
  if (dice < 7) {
    FaultAction transfer;
    transfer.kind = FaultKind::kTransfer;
    transfer.target = {FaultTarget::Kind::kLeader, NodeId(), kMetaGroup};
    transfer.to = node;
    return world_.Apply(transfer);
  }
  LinkProfile lossy;
  lossy.drop_ppm = static_cast<uint32_t>(rng_.Below(kDropPpmMax));
  lossy.delay_mean = lossy.delay_mean + rng_.UniformDuration(Duration::Milliseconds(20));
  world_.fabric().SetProfile(lossy);
}

void Console::Strike(FaultKind kind, NodeId node, Duration amount) {
  FaultAction action;
  action.kind = kind;
  action.target.node = node;
  action.amount = amount;
  action.power = rng_.Chance(3, 4);
  if (ok()) world_.Apply(action);
}

void Console::Crash(NodeId node) { Strike(FaultKind::kCrash, node); }

void Console::Restart(NodeId node) { Strike(FaultKind::kRestart, node); }

void Console::Reboot(NodeId node) {
  Crash(node);
  Restart(node);
}

void Console::Pause(NodeId node, Duration time) { Strike(FaultKind::kPause, node, time); }

void Console::Cut(NodeId from, NodeId to) {
  FaultAction action;
  action.kind = FaultKind::kCut;
  action.from = from;
  action.to = to;
  world_.Apply(action);
}

void Console::Isolate(NodeId node) {
  FaultAction action;
  action.kind = FaultKind::kPartition;
  action.groups = {{node}, AllBut(node)};
  world_.Apply(action);
}

void Console::HealNetwork() {
  FaultAction action;
  action.kind = FaultKind::kHeal;
  world_.Apply(action);
  world_.fabric().SetProfile(LinkProfile());
}

void Console::Calm() {
  HealNetwork();
  world_.StartWhoIsDown();
}

// --- Calls --------------------------------------------------------------------

v1::ClientRequest Console::Complete(v1::ClientRequest request) {
  if (!request.has_credentials()) request.mutable_credentials()->set_user(user_);
  request.set_session(kFirstSession + ++sessions_);
  request.set_sequence(1);
  return request;
}

Console::Pending Console::Send(NodeId gateway, const v1::ClientRequest& request) {
  if (!ok()) return std::make_shared<std::optional<CallResult>>(Broken());
  v1::ClientRequest complete = Complete(request);
  if (request.timeout_ms() == 0) {
    complete.set_timeout_ms(request.has_admin() ? kAdminTimeoutMs : kTimeoutMs);
  }
  last_request_ =
      absl::StrCat(request.ShortDebugString().substr(0, kShownBytesMax), " to ", NodeName(gateway));
  Pending call = std::make_shared<std::optional<CallResult>>();
  world_.Call(kReliableClient, gateway, complete, /*write=*/false,
              [call](CallResult result) { *call = std::move(result); });
  return call;
}

CallResult Console::Await(const Pending& call) {
  ExpectAnswer(RunUntil(kPatience, [&call] { return call->has_value(); }),
               "a running node did not answer a request", Broken());
  return call->value_or(Broken());
}

CallResult Console::Call(NodeId gateway, const v1::ClientRequest& request) {
  return Await(Send(gateway, request));
}

CallResult Console::Settle(const v1::ClientRequest& request, std::optional<NodeId> gateway) {
  const Duration end = world_.now() + kPatience;
  for (repeated_ = false;; repeated_ = true) {  // ends with the time
    CallResult result = Call(gateway.value_or(DrawGateway()), request);
    if (!IsTransient(result) || !ok()) return result;
    ExpectAnswer(world_.now() < end, "a request kept failing although the faults had ended",
                 result);
    RunFor(kPoll * 2);
  }
}

v1::ClientResponse Console::Insist(const v1::ClientRequest& request,
                                   std::optional<NodeId> gateway) {
  CallResult result = Settle(request, gateway);
  ExpectAnswer(Succeeded(result), "a valid request was refused", result);
  return std::move(result.response);
}

}  // namespace graphdb::sim
