#include "sim/rehearse/recorded_workload.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/bolt/framing.h"
#include "core/bolt/packstream.h"
#include "core/bolt/version.h"
#include "core/cypher/api/plan_cache.h"
#include "sim/rehearse/bolt_tags.h"
#include "sim/rehearse/statement_text.h"
#include "sim/serve/client_transaction.h"
#include "sim/serve/steering.h"

namespace graphdb::sim::rehearse {
namespace {

// A transaction whose commit the application has asked for.
struct Sent {
  Statement statement = {};
  bool is_fixture = false;  // auto-commit, or sent while the faults were paused
  bool suits = true;
};

class SentTransactions {
 public:
  void Add(const ServeInput& input, const std::string& place) {
    if (input.kind == ServeInput::Kind::kClose) connections_.erase(input.connection);
    if (input.kind != ServeInput::Kind::kData) return;
    Connection& connection = connections_[input.connection];
    absl::string_view bytes = input.bytes;
    const size_t skipped = std::min(bytes.size(), connection.handshake_left);
    bytes.remove_prefix(skipped);
    connection.handshake_left -= skipped;
    while (!bytes.empty()) {
      const std::optional<std::string> whole =
          connection.chunks.Take(&bytes).value_or(std::nullopt);
      if (!whole.has_value()) continue;
      const absl::StatusOr<bolt::Message> message = bolt::Decode(*whole);
      if (message.ok()) OnMessage(*message, place, connection.open);
    }
  }

  std::vector<Sent> all;
  size_t unsuitable = 0;

 private:
  struct Connection {
    size_t handshake_left = bolt::kHandshakeBytes;
    bolt::Dechunker chunks;
    Sent open;
  };

  void OnMessage(const bolt::Message& message, const std::string& place, Sent& open) {
    const uint8_t tag = message.tag;
    if (tag == kBoltBegin || tag == kBoltReset || tag == kBoltRollback) open = {};
    if (tag == kBoltBegin) open.statement.in_transaction = true;
    if (tag == kBoltRun && message.fields.size() >= 2) {
      v1::QueryRequest query;
      query.set_text(message.fields[0].string_value());
      *query.mutable_parameters() = message.fields[1].map_value();
      if (open.statement.place.empty()) open.statement.place = place;
      AddStatement(query, open);
    }
    if (tag != (open.statement.in_transaction ? kBoltCommit : kBoltRun)) return;
    Sent sent = std::exchange(open, {});
    sent.is_fixture = paused_ || !sent.statement.in_transaction;
    unsuitable += sent.suits ? 0 : 1;
    if (sent.suits && !sent.statement.steps.empty()) all.push_back(std::move(sent));
  }

  void AddStatement(const v1::QueryRequest& query, Sent& open) {
    if (const std::optional<Steering> steering = SteeringOf(query).value_or(std::nullopt)) {
      if (steering->action == Steering::Action::kPause) paused_ = true;
      if (steering->action == Steering::Action::kResume) paused_ = false;
      return;
    }
    const auto plan = plans_.Get(query.text(), {});
    open.suits = open.suits && plan.ok() && WhyNotRehearsable(**plan) == nullptr;
    if (open.suits) open.statement.Add({query}, **plan);
  }

  std::map<uint64_t, Connection> connections_;
  cypher::PlanCache plans_{1000};
  bool paused_ = false;
};

}  // namespace

absl::StatusOr<std::string> TakeRecording(const ServeRecording& recording, const std::string& file,
                                          System* system) {
  SentTransactions sent;
  for (const RecordedInput& one : recording.inputs) {
    sent.Add(one.input, absl::StrCat(file, ": line ", one.line));
  }
  // Fixtures before the application's first write are the setup. Later ones would undo the work of
  // the other clients.
  const auto is_work = [](const Sent& one) {
    return one.statement.writes && !one.statement.is_command && !one.is_fixture;
  };
  const bool has_fixtures = absl::c_any_of(sent.all, is_work);
  bool has_begun = false;
  size_t left_out = sent.unsuitable;
  std::map<std::string, uint32_t> kinds;
  for (Sent& one : sent.all) {
    has_begun |= is_work(one);
    Statement& statement = one.statement;
    if (statement.is_command || (has_fixtures && one.is_fixture && statement.writes)) {
      statement.when = When::kSetUp;
      left_out += has_begun ? 1 : 0;
      if (!has_begun) system->statements.push_back(std::move(statement));
      continue;
    }
    std::string shape;
    for (const Step& step : statement.steps) shape += ShapeOf(step.query.text()) + ";";
    const auto [kind, is_new] = kinds.emplace(shape, system->statements.size());
    system->recorded.push_back({kind->second, statement.steps});
    statement.name = OneLine(statement.steps[0].query.text(), kTitleBytes);
    if (is_new) system->statements.push_back(std::move(statement));
  }
  if (kinds.empty()) {
    return absl::InvalidArgumentError(file +
                                      ": the recording has no transaction that can be rehearsed");
  }
  return absl::StrCat("recording: ", system->recorded.size(), " transactions of ", kinds.size(),
                      " kinds, ", system->statements.size() - kinds.size(), " for the setup, ",
                      left_out, " left out");
}

}  // namespace graphdb::sim::rehearse
