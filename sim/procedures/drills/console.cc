#include "sim/procedures/drills/console.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kTimeoutMs = 5000;
constexpr uint32_t kAdminTimeoutMs = 60'000;  // a digest waits for replicas that are down
constexpr uint32_t kDropPpmMax = 100'000;
constexpr uint64_t kFirstSession = uint64_t{0xd1} << 52;
constexpr size_t kShownBytesMax = 1500;

}  // namespace

Console::Console(Deployment& deployment, std::string oracle)
    : deployment_(deployment),
      world_(deployment.outside()),
      oracle_(std::move(oracle)),
      rng_(StreamSeed(world_.options().seed, "drill", 0)) {
  for (uint32_t n = 0; n < world_.options().nodes; ++n) nodes_.emplace_back(n);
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
  deployment_.SayStep(step);
}

// --- Expectations -------------------------------------------------------------

bool Console::Expect(bool holds, absl::string_view complaint, Clue clue) {
  return holds || deployment_.Fail(Violation{
                      oracle_, absl::StrCat(complaint, "\n    step: ", step_), std::move(clue)});
}

bool Console::ExpectEqual(absl::string_view subject, uint64_t expected, uint64_t observed,
                          Clue clue) {
  if (observed == expected) return true;
  const Violation found = Mismatch(oracle_, subject, expected, observed, std::move(clue));
  return Expect(false, found.message, found.clue);
}

bool Console::ExpectAnswer(bool holds, absl::string_view complaint, const CallResult& result,
                           absl::string_view expected) {
  return holds || Expect(false,
                         absl::StrCat(complaint, "\n    last request: ",
                                      last_request_.ShortDebugString().substr(0, kShownBytesMax),
                                      "\n    answer: ", Describe(result)),
                         WithValues(expected, "the answer " + Describe(result)));
}

bool Console::ExpectError(const CallResult& result, v1::ErrorReason reason,
                          absl::string_view text) {
  const v1::ErrorInfo& error = result.response.error();
  if (error.code() != 0 && error.reason() == reason && absl::StrContains(error.message(), text))
    return true;
  const std::string expected = absl::StrCat(v1::ErrorReason_Name(reason), " and '", text, "'");
  return ExpectAnswer(false, "a request did not fail with " + expected, result, expected);
}

void Console::ExpectRefusal(const v1::ClientRequest& request, v1::ErrorReason reason,
                            absl::string_view text) {
  ExpectError(Settle(request), reason, text);
}

// --- Time ---------------------------------------------------------------------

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
  if (!ok()) return;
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
  if (!ok()) return;
  HealNetwork();
  world_.StartWhoIsDown();
}

// --- Calls --------------------------------------------------------------------

v1::ClientRequest Console::Complete(v1::ClientRequest request) {
  request.set_session(kFirstSession + ++sessions_);
  request.set_sequence(1);
  return request;
}

v1::ClientRequest Console::Prepare(v1::ClientRequest request) {
  last_request_ = request;
  if (request.timeout_ms() == 0)
    request.set_timeout_ms(request.has_admin() ? kAdminTimeoutMs : kTimeoutMs);
  return request;
}

Console::Pending Console::Send(NodeId gateway, const v1::ClientRequest& request) {
  return operator_.Send(Side::kCluster, gateway, Complete(Prepare(request)));
}

Console::Pending Console::Abandon(const v1::ClientRequest& request) {
  Note("abandon " + request.ShortDebugString());
  const NodeId gateway = DrawGateway();
  const uint64_t events = rng_.Below(uint64_t{4} << rng_.Below(5));
  Pending call = operator_.Abandon(Side::kCluster, gateway, Prepare(request), events);
  const uint64_t dice = rng_.Below(4);
  if (dice == 0) Reboot(gateway);
  if (dice == 1) Pause(gateway, rng_.UniformDuration(kPoll * 2));
  return call;
}

CallResult Console::Call(NodeId gateway, const v1::ClientRequest& request) {
  return Await(Send(gateway, request));
}

CallResult Console::Settle(const v1::ClientRequest& request, std::optional<NodeId> gateway) {
  const uint64_t repeats = operator_.repeats();
  CallResult result = operator_.Ask(
      Prepare(request),
      {.gateway = [&] { return gateway.value_or(DrawGateway()); }, .limit = kPatience});
  repeated_ = operator_.repeats() != repeats;
  return result;
}

v1::ClientResponse Console::Insist(const v1::ClientRequest& request,
                                   std::optional<NodeId> gateway) {
  CallResult result = Settle(request, gateway);
  ExpectAnswer(Succeeded(result), "a valid request was refused", result, "success");
  return std::move(result.response);
}

}  // namespace graphdb::sim
