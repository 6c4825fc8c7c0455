#include "sim/serve/served_run.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/escape.h"
#include "core/client/error_message.h"
#include "sim/env/mixing.h"
#include "sim/env/mutants_on.h"

namespace graphdb::sim {
namespace {

constexpr size_t kPlansKept = 1000;
// The proxy and the nodes notice within this time that their clients have gone.
constexpr Duration kWindDown = Duration::Seconds(2);

std::string OneLine(absl::string_view text) {
  const std::string shortened = client::FitErrorMessage(text);
  return EscapeControl(
      absl::StrJoin(absl::StrSplit(shortened, absl::ByAnyChar(" \t\r\n"), absl::SkipEmpty()), " "));
}

std::string CountsText(const std::map<std::string, uint64_t>& counts) {
  return counts.empty() ? "none" : absl::StrJoin(counts, " ", absl::PairFormatter("="));
}

}  // namespace

ServedRun::ServedRun(const ServeSettings& settings, Output output)
    : settings_(settings),
      output_(std::move(output)),
      deck_(settings.seed, settings.faults),
      plans_(kPlansKept),
      served_(settings, std::bind_front(&ServedRun::Log, this)),
      loop_(served_.deployment().outside().loop()) {
  SetActiveMutant(settings.mutant);
  ResetCoverCounts();
}

ServedRun::~ServedRun() { SetActiveMutant(""); }

void ServedRun::Start() {
  served_.Start();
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
  // The session may be on the stack.
  loop_.Soon(served_.proxy_life(), "serve.closed", [this, id] { clients_.erase(id); });
}

void ServedRun::Send(uint64_t id, v1::ClientRequest request, bolt::Reply reply,
                     bolt::Backlog backlog) {
  if (clients_.at(id).closed) return;
  const bool ends = request.has_commit() || (request.has_query() && !request.has_transaction());
  const bool repeats = request.attempt() > 0;
  if (!repeats) NoteRequest(id, request);
  const bool commits = ends && !clients_.at(id).last_write.empty();
  const std::optional<CommitFault> fault =
      commits && !repeats ? deck_.Deal(served_.calm()) : std::nullopt;
  if (fault == CommitFault::kLostRequest) {
    NoteFault(id, *fault, "the connection breaks before the commit, which has no effect");
    return Close(id);
  }
  if (fault == CommitFault::kLostAnswer) {
    reply = LoseAnswer(id, std::move(reply));
  } else if (fault.has_value()) {
    NoteFault(id, *fault, served_.Strike(*fault));
  }
  if (request.has_query() || request.has_commit()) reply = Observe(id, commits, std::move(reply));
  served_.proxy().HandleClient(std::move(request), std::move(reply), std::move(backlog));
}

void ServedRun::NoteRequest(uint64_t id, const v1::ClientRequest& request) {
  std::string& last_write = clients_.at(id).last_write;
  if (!request.has_transaction()) last_write.clear();
  if (request.has_begin()) LogStep(id, "BEGIN");
  if (request.has_commit()) LogStep(id, "COMMIT");
  if (request.has_rollback()) LogStep(id, "ROLLBACK");
  if (!request.has_query()) return;
  ++statements_;
  const std::string& text = request.query().text();
  LogStep(id, text);
  const auto plan = plans_.Get(text, cypher::PrepareOptions());
  if (plan.ok() && (*plan)->is_write() && !(*plan)->changes_schema()) last_write = text;
}

bolt::Reply ServedRun::LoseAnswer(uint64_t id, bolt::Reply reply) {
  return [this, id, reply = std::move(reply)](v1::ClientResponse response) mutable {
    if (!response.last()) return;
    if (response.error().code() != 0 || !clients_.contains(id)) {
      deck_.PutBack(CommitFault::kLostAnswer);
      return reply(std::move(response));
    }
    NoteFault(id, CommitFault::kLostAnswer,
              "the transaction has committed, but the connection breaks before the answer");
    Close(id);
  };
}

bolt::Reply ServedRun::Observe(uint64_t id, bool commits, bolt::Reply reply) {
  return [this, id, commits, reply = std::move(reply)](v1::ClientResponse response) mutable {
    if (response.error().code() != 0) {
      LogStep(id, "the database answers: " + response.error().message());
    } else if (response.last() && commits) {
      ++commits_;
      LogStep(id, absl::StrCat("committed at timestamp ", response.commit_timestamp()));
    }
    reply(std::move(response));
  };
}

void ServedRun::NoteFault(uint64_t id, CommitFault fault, absl::string_view what) {
  ++faults_[CommitFaultName(fault)];
  Log(absl::StrCat(CommitFaultName(fault), ": ", what));
  Log(absl::StrCat("  connection ", id, " was committing: ", OneLine(clients_.at(id).last_write)));
}

void ServedRun::Log(const std::string& text) const {
  output_.log(absl::StrFormat("%12s  %s", FormatTime(loop_.now() - origin_), text));
}

void ServedRun::LogStep(uint64_t id, absl::string_view text) const {
  if (output_.logs_statements) Log(absl::StrCat("connection ", id, ": ", OneLine(text)));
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
  for (const auto& [id, client] : std::exchange(clients_, {})) output_.close(id);
  AdvanceTo(now_ + kWindDown);
  if (!ended()) served_.CheckAtRest();
  return served_.deployment().SoFar();
}

std::string ServedRun::Summary() const {
  return absl::StrCat("clients: connections=", connections_, " statements=", statements_,
                      " writes_committed=", commits_, "\nfaults: ", CountsText(faults_), "\n");
}

}  // namespace graphdb::sim
