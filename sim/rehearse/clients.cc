#include "sim/rehearse/clients.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/graph/proto_convert.h"
#include "sim/rehearse/model_graph.h"

namespace graphdb::sim::rehearse {
namespace {

// It runs the setup and the invariants. The clients below it run the load.
constexpr uint32_t kInspector = kFirstTerminal - 1;
constexpr uint32_t kBurstRequests = 4;
constexpr Duration kBurstPeriod = Duration::Milliseconds(100);
constexpr Duration kBurstSpread = Duration::Milliseconds(5);
// Not a multiple of kBurstPeriod, so that invariants run at every stage of a burst.
constexpr Duration kInvariantPeriod = Duration::Milliseconds(201);
constexpr Duration kAttemptTimeout = Duration::Seconds(3);
constexpr Duration kSetUpTimeout = Duration::Seconds(50);
constexpr Duration kRequestPatience = Duration::Seconds(10);
constexpr int kRowsShown = 3;

Call CallOf(const std::string& text) {
  Call call;
  call.request.mutable_query()->set_text(text);
  return call;
}

Call CallOf(const Statement& statement, Random random = Random(0), uint64_t unique = 0) {
  Call call = CallOf(statement.text);
  call.statement = &statement;
  for (const auto& [name, generator] : statement.parameters) {
    v1::MapEntry* const entry = call.request.mutable_query()->mutable_parameters()->add_entries();
    entry->set_key(name);
    *entry->mutable_value() = generator.Draw(random, unique);
  }
  return call;
}

std::string Summary(const Call& call) {
  if (call.statement == nullptr) return call.request.query().text();
  if (call.statement->parameters.empty()) return call.statement->name;
  return absl::StrCat(call.statement->name, " ", MapText(call.request.query().parameters()));
}

std::string ErrorName(const v1::ErrorInfo& error) {
  if (error.reason() != v1::REASON_NONE) return v1::ErrorReason_Name(error.reason());
  return absl::StatusCodeToString(static_cast<absl::StatusCode>(error.code()));
}

// The position and the excerpt of a Cypher error refer to the statement and not to the file.
std::string CauseOf(const v1::ErrorInfo& error) {
  const std::string line = error.message().substr(0, error.message().find('\n'));
  const size_t colon = line.find(": ");
  return line.starts_with("line ") && colon != std::string::npos ? line.substr(colon + 2) : line;
}

bool IsCausedByStatement(v1::ErrorReason reason) {
  return reason == v1::SYNTAX || reason == v1::SEMANTIC || reason == v1::CONSTRAINT ||
         reason == v1::LIMIT || reason == v1::NO_SUCH_ELEMENT;
}

}  // namespace

Duration DuringNextBurst(Duration elapsed, Random& random) {
  return kBurstPeriod * (elapsed.nanoseconds() / kBurstPeriod.nanoseconds() + 1) +
         random.UniformDuration(kBurstSpread * 3);
}

std::string Call::Describe() const {
  if (number != 0) return absl::StrCat("request ", number, " (", Summary(*this), ")");
  return statement == nullptr ? Summary(*this) : "the statement at " + statement->place;
}

Clients::Clients(Site& site, const System& system)
    : site_(site), deployment_(site.deployment()), system_(system), statements_(system.statements) {
  for (uint32_t n = 0; n <= kInspector; ++n) {
    sessions_.emplace_back(deployment_.outside(), n, Random(n), counters_);
  }
  uint64_t sum = 0;
  for (const Statement& one : statements_)
    weight_sums_.push_back(sum += one.setup ? 0 : one.weight);
}

void Clients::ConnectTo(Side side) {
  side_ = side;
  hosts_ = site_.network().NodesOf(side);
  if (phase_ == Phase::kSetUp) hosts_.resize(site_.layout(side).size());
}

bool Clients::SetUp() {
  for (Statement& statement : statements_) {
    if (!statement.setup) continue;
    if (!FillGenerators(statement)) return false;
    const uint64_t unique = kRequestsMax + 1 + calls_.size();
    const Random random(StreamSeed(deployment_.seed(), "rehearse.request", unique));
    if (Require(CallOf(statement, random, unique), statement.place) == nullptr) return false;
  }
  if (Require(CallOf("CALL db.awaitIndexes()"), "building the indexes") == nullptr) return false;
  for (Statement& statement : statements_) {
    if (!statement.setup && statement.weight > 0 && !FillGenerators(statement)) return false;
  }
  return CheckInvariants();
}

bool Clients::FillGenerators(Statement& statement) {
  for (auto& [name, generator] : statement.parameters) {
    if (generator.kind != Generator::Kind::kQuery) continue;
    const std::string place = absl::StrCat(generator.place, ": @param ", name);
    const v1::QueryRows* const rows = Require(CallOf(generator.query), place);
    if (rows == nullptr) return false;
    if (rows->rows().empty())
      return deployment_.Fail("input", place + ": the query returns no rows");
    // Sorted, so that the draws do not depend on how the graph is stored.
    std::multimap<std::string, const v1::Value*> sorted;
    for (const v1::Row& row : rows->rows()) {
      sorted.emplace(RowText(row), &row.values(0));
      if (graph::FromProto(row.values(0)).ok()) continue;
      return deployment_.Fail("input", place +
                                           ": a node, relationship or path cannot be a parameter; "
                                           "return a property or an id");
    }
    for (const auto& [text, value] : sorted) generator.values.push_back(*value);
  }
  return true;
}

const v1::QueryRows* Clients::Require(Call call, const std::string& place) {
  Begin(kInspector, std::move(call));
  if (!deployment_.Until("the answer to a statement",
                         [&] { return !sessions_[kInspector].busy(); })) {
    return nullptr;
  }
  const v1::ClientResponse& response = site_.history().at(calls_.size() - 1).response;
  if (response.error().code() == 0) return &response.rows();
  const std::string message = absl::StrCat(place, ": ", CauseOf(response.error()));
  if (phase_ == Phase::kSetUp) {
    deployment_.Fail("input", message);
  } else {
    deployment_.Fail(
        Violation{IsCausedByStatement(response.error().reason()) ? "invariant" : "liveness",
                  message, WithValues("OK", CauseOf(response.error()))});
  }
  return nullptr;
}

bool Clients::CheckInvariants() {
  return absl::c_all_of(system_.invariants, [this](const Statement& invariant) {
    const v1::QueryRows* const rows = Require(CallOf(invariant), invariant.place);
    return rows != nullptr && CheckNoRows(invariant, *rows);
  });
}

// The first line of the message identifies the invariant, which the shrinker relies on.
bool Clients::CheckNoRows(const Statement& invariant, const v1::QueryRows& rows) {
  if (rows.rows().empty()) return true;
  std::string table = absl::StrCat("\n    ", absl::StrJoin(rows.columns(), " | "));
  for (int i = 0; i < std::min(rows.rows_size(), kRowsShown); ++i) {
    absl::StrAppend(&table, "\n    ", RowText(rows.rows(i)));
  }
  if (rows.rows_size() > kRowsShown) {
    absl::StrAppend(&table, "\n    and ", rows.rows_size() - kRowsShown, " more");
  }
  const bool named = !invariant.place.ends_with(": " + invariant.name);
  const std::string what = absl::StrCat(
      invariant.place, ": ", named ? "'" + invariant.name + "'" : "the invariant", " returns rows");
  if (phase_ == Phase::kSetUp)
    return deployment_.Fail("input", what + " before the load begins" + table);
  return deployment_.Fail(
      Violation{"invariant", what + table, WithValues("no rows", RowText(rows.rows(0)))});
}

void Clients::StartLoad() {
  phase_ = Phase::kLoad;
  ScheduleBurst(1);
  if (!system_.invariants.empty()) PollInvariants();
}

bool Clients::StopLoad() {
  phase_ = Phase::kStopped;
  site_.timeline().push_back({.kind = Entry::Kind::kLoadEnd, .at = site_.elapsed()});
  return deployment_.Poll("the clients' last answers", [this] {
    return absl::c_none_of(sessions_, [](const Session& session) { return session.busy(); });
  });
}

void Clients::ScheduleBurst(uint32_t first_number) {
  if (phase_ != Phase::kLoad || first_number > kRequestsMax) return;
  const uint32_t end = first_number + kBurstRequests;
  for (uint32_t number = first_number; number < end; ++number) {
    Random random(StreamSeed(deployment_.seed(), "rehearse.request", number));
    const Duration delay = random.UniformDuration(kBurstSpread);
    deployment_.After(delay, "rehearse.request",
                      [this, number, random] { SendRequest(number, random); });
  }
  deployment_.After(kBurstPeriod, "rehearse.burst", [this, end] { ScheduleBurst(end); });
}

// A request is skipped if every client is waiting.
void Clients::SendRequest(uint32_t number, Random random) {
  if (phase_ != Phase::kLoad || !Selects(site_.run().requests, number)) return;
  uint32_t client = 0;
  while (client < kInspector && sessions_[client].busy()) ++client;
  if (client == kInspector) return;
  const auto index = static_cast<uint32_t>(
      absl::c_upper_bound(weight_sums_, random.Below(weight_sums_.back())) - weight_sums_.begin());
  Call call = CallOf(statements_[index], random, number);
  call.number = number;
  call.entry = site_.timeline().size();
  site_.timeline().push_back({.kind = Entry::Kind::kRequest,
                              .number = number,
                              .at = site_.elapsed(),
                              .text = Summary(call),
                              .statement = index,
                              .writes = call.statement->writes});
  Begin(client, std::move(call));
}

void Clients::PollInvariants() {
  if (phase_ != Phase::kLoad) return;
  if (!sessions_[kInspector].busy()) {
    Begin(kInspector, CallOf(system_.invariants[invariants_polled_++ % system_.invariants.size()]));
  }
  deployment_.After(kInvariantPeriod, "rehearse.invariant", [this] { PollInvariants(); });
}

void Clients::Begin(uint32_t client, Call call) {
  const bool writes = call.statement != nullptr && call.statement->writes;
  call.side = side_;
  PlannedOp op;
  op.write = writes;
  op.query = call.request.query();
  op.query.set_read_only(!writes);
  SessionPolicy policy{.attempts_max = 0,
                       .timeout = phase_ == Phase::kLoad ? kAttemptTimeout : kSetUpTimeout,
                       .like_library = true,
                       .gives_up_after = kRequestPatience};
  policy.on_error = [this, number = call.number](const v1::ClientResponse& response, bool repeats) {
    if (number == 0 || !repeats) return;
    site_.timeline().push_back({.kind = Entry::Kind::kRetry,
                                .number = number,
                                .at = site_.elapsed(),
                                .error = ErrorName(response.error())});
  };
  Session& session = sessions_[client];
  session.rng() = Random(StreamSeed(deployment_.seed(), "rehearse.call",
                                    call.number != 0 ? call.number : invariants_polled_));
  session.ConnectTo(Gateways(site_.network(), hosts_));
  session.Run(op, policy, [this, index = calls_.size()](const OpOutcome& outcome) {
    Finish(index, outcome.outcome, ResponseOf(outcome));
  });
  call.request = session.request();
  LiveHistory::Request request;
  request.client = client;
  request.write = writes;
  request.session = call.request.session();
  request.sequence = call.request.sequence();
  request.statement = true;
  request.invoked = deployment_.now();
  site_.history().Begin(std::move(request));
  calls_.push_back(std::move(call));
}

void Clients::Finish(size_t index, Outcome outcome, v1::ClientResponse response) {
  const Call& call = calls_[index];
  const v1::ErrorInfo& error = response.error();
  if (call.number != 0) {
    Entry& entry = site_.timeline()[call.entry];
    entry.answered = true;
    entry.completed = site_.elapsed();
    if (outcome == Outcome::kOk) {
      entry.effective = entry.writes ? !site_.history().at(index).commits.empty()
                                     : !response.rows().rows().empty();
    } else {
      entry.error = outcome == Outcome::kInfo ? "OUTCOME_UNKNOWN" : ErrorName(error);
      entry.message = CauseOf(error);
      entry.unavailable = !IsCausedByStatement(error.reason());
    }
  } else if (phase_ != Phase::kSetUp && outcome == Outcome::kOk) {
    CheckNoRows(*call.statement, response.rows());
  }
  site_.history().End(index, deployment_.now(), outcome, std::move(response));
}

}  // namespace graphdb::sim::rehearse
