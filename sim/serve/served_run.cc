#include "sim/serve/served_run.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/graph/proto_convert.h"
#include "sim/env/mixing.h"
#include "sim/env/mutants_on.h"

namespace graphdb::sim {
namespace {

// The proxy and the nodes notice within this time that their clients have gone.
constexpr Duration kWindDown = Duration::Seconds(2);

std::string CountsText(const std::map<std::string, uint64_t>& counts) {
  return counts.empty() ? "none" : absl::StrJoin(counts, " ", absl::PairFormatter("="));
}

}  // namespace

ServedRun::ServedRun(const ServeSettings& settings, Output output, TestHooks hooks)
    : settings_(settings),
      output_(std::move(output)),
      snapshot_(hooks.snapshot),
      served_(settings, std::bind_front(&ServedRun::Log, this)),
      traffic_(settings, std::move(hooks), served_,
               {std::bind_front(&ServedRun::Close, this), std::bind_front(&ServedRun::Log, this),
                output_.logs_statements}),
      loop_(served_.deployment().outside().loop()) {
  SetActiveMutant(settings.mutant);
  ResetCoverCounts();
}

ServedRun::~ServedRun() { SetActiveMutant(""); }

void ServedRun::Start() {
  served_.Start(snapshot_);
  origin_ = loop_.now();
}

// It schedules nothing, because an event would show in the trace how often it was called.
void ServedRun::AdvanceTo(Duration time) {
  now_ = time;
  Duration due;
  while (!ended() && loop_.NextDue(&due) && due <= origin_ + time) served_.deployment().Step();
}

void ServedRun::Take(const ServeInput& input) {
  if (ended()) return;
  const uint64_t payload =
      Mix(Mix(HashBytes(input.bytes), input.connection), static_cast<uint64_t>(input.kind));
  const auto deliver = [this, input] { Deliver(input); };
  loop_.At(origin_ + now_, served_.proxy_life(), "serve.input", deliver, payload);
  AdvanceTo(now_);
}

void ServedRun::Deliver(const ServeInput& input) {
  if (input.kind == ServeInput::Kind::kOpen) return Open(input.connection);
  const auto found = clients_.find(input.connection);
  if (found == clients_.end() || found->second.closed) return;
  if (input.kind == ServeInput::Kind::kData) return found->second.connection->Receive(input.bytes);
  Close(input.connection);
}

void ServedRun::Open(uint64_t id) {
  ++connections_;
  const auto close = [this, id] {
    if (!clients_.at(id).connection->speaks_bolt()) {
      Log(absl::StrCat("connection ", id, " was refused: expected Bolt 4.4 or 5.x without TLS"));
    }
    Close(id);
  };
  clients_[id].connection = std::make_shared<BoltConnection>(
      loop_,
      BoltConnection::Options{.life = served_.proxy_life(),
                              .session = StreamSeed(settings_.seed, "serve.session", id) | 1,
                              .own_route = bolt::OwnRoute{settings_.address, /*is_default=*/true},
                              .write = std::bind_front(&ServedRun::Write, this, id),
                              .close = close,
                              .send = std::bind_front(&ServedRun::Send, this, id)});
}

void ServedRun::Write(uint64_t id, std::string bytes) {
  if (clients_.at(id).closed) return;
  loop_.FoldIntoTrace("serve.output", Mix(HashBytes(bytes), id));
  output_.write(id, std::move(bytes));
}

void ServedRun::Close(uint64_t id) {
  if (std::exchange(clients_.at(id).closed, true)) return;
  output_.close(id);
  traffic_.Forget(id);
  // The session may be on the stack.
  loop_.Soon(served_.proxy_life(), "serve.closed", [this, id] { clients_.erase(id); });
}

void ServedRun::Send(uint64_t id, v1::ClientRequest request, bolt::Reply reply,
                     bolt::Backlog backlog) {
  if (clients_.at(id).closed) return;
  // As in the write proxy. Trials read the logged parameters item by item.
  graph::UnpackForEarlierReleases(&request);
  traffic_.Send(id, {std::move(request), std::move(reply), std::move(backlog),
                     clients_.at(id).connection->agent()});
}

void ServedRun::Log(const std::string& text) const {
  output_.log(absl::StrFormat("%12s  %s", FormatTime(loop_.now() - origin_), text));
}

bool ServedRun::MayRunAhead() const {
  bool awaited = false;
  for (const auto& [id, client] : clients_) {
    if (client.connection->has_open_request()) {
      awaited = true;
    } else if (client.connection->has_open_call()) {
      return false;
    }
  }
  return awaited;
}

bool ServedRun::IsWaiting(uint64_t connection) const {
  const auto found = clients_.find(connection);
  return found != clients_.end() && found->second.connection->has_open_request();
}

bool ServedRun::IsFull(uint64_t connection) const {
  const auto found = clients_.find(connection);
  return found != clients_.end() && found->second.connection->IsFull();
}

RunResult ServedRun::Finish() {
  for (const auto& [id, client] : std::exchange(clients_, {})) {
    output_.close(id);
    traffic_.Forget(id);
  }
  AdvanceTo(now_ + kWindDown);
  if (!ended()) served_.CheckAtRest();
  return served_.deployment().SoFar();
}

std::string ServedRun::Summary() const {
  return absl::StrCat("clients: connections=", connections_, " statements=", traffic_.statements(),
                      " writes_committed=", traffic_.commits(),
                      "\nfaults: ", CountsText(traffic_.faults()), "\n");
}

}  // namespace graphdb::sim
