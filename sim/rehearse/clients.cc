#include "sim/rehearse/clients.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/graph/proto_convert.h"
#include "sim/rehearse/value_text.h"

namespace graphdb::sim::rehearse {
namespace {

// It runs the setup and the invariants. The clients below it run the load.
constexpr uint32_t kInspector = kFirstTerminal - 1;
constexpr Duration kBurstPeriod = Duration::Milliseconds(100);
constexpr Duration kBurstSpread = Duration::Milliseconds(5);
// Not a multiple of kBurstPeriod, so that invariants run at every stage of a burst.
constexpr Duration kInvariantPeriod = Duration::Milliseconds(201);
constexpr Duration kAttemptTimeout = Duration::Seconds(3);
constexpr Duration kSetUpTimeout = Duration::Seconds(50);

std::string Summary(const Job& job) {
  v1::MapValue shown = job.steps->front().query.parameters();
  for (const auto& [name, value] : job.values) {
    v1::MapEntry* const entry = shown.add_entries();
    entry->set_key(name);
    *entry->mutable_value() = value;
  }
  return job.statement->name + (shown.entries().empty() ? "" : " " + MapText(shown));
}

}  // namespace

Duration DuringNextBurst(Duration elapsed, Random& random) {
  return kBurstPeriod * (elapsed.nanoseconds() / kBurstPeriod.nanoseconds() + 1) +
         random.UniformDuration(kBurstSpread * 3);
}

std::string Call::Describe() const {
  if (number != 0) return absl::StrCat("request ", number, " (", Summary(job), ")");
  return "the statement at " + job.statement->place;
}

Clients::Clients(Site& site, const System& system)
    : site_(site),
      deployment_(site.deployment()),
      system_(system),
      workload_(system, deployment_.seed()) {
  World& world = deployment_.outside();
  for (uint32_t n = 0; n <= kInspector; ++n) {
    const bool is_driver = system.client == ClientKind::kBolt && n != kInspector;
    clients_.push_back({is_driver
                            ? MakeBoltConnector(world, n, [&site] { return site.LosesCommits(); })
                            : MakeLibraryConnector(world, n)});
  }
}

void Clients::ConnectTo(Side side) {
  side_ = side;
  hosts_ = site_.network().NodesOf(side);
  if (phase_ == Phase::kSetUp) hosts_.resize(site_.layout(side).size());
}

bool Clients::SetUp() {
  for (Statement& statement : workload_.statements()) {
    if (statement.when != When::kSetUp) continue;
    if (!FillGenerators(statement)) return false;
    if (Require(workload_.Draw(statement, kRequestsMax + 1 + calls_.size())) == nullptr)
      return false;
  }
  if (Require("CALL db.awaitIndexes()", "building the indexes") == nullptr) return false;
  for (Statement& statement : workload_.statements()) {
    if (statement.when != When::kSetUp && statement.weight > 0 && !FillGenerators(statement))
      return false;
  }
  return CheckInvariants();
}

bool Clients::FillGenerators(Statement& statement) {
  for (auto& [name, generator] : statement.parameters) {
    if (generator.kind != Generator::Kind::kQuery) continue;
    const std::string place = absl::StrCat(generator.place, ": @param ", name);
    const v1::QueryRows* const rows = Require(generator.query, place);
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

const v1::QueryRows* Clients::Require(const std::string& text, const std::string& place) {
  Statement& statement = own_statements_.emplace_back();
  statement.steps.emplace_back().query.set_text(text);
  statement.place = place;
  statement.when = When::kSetUp;
  return Require({&statement, &statement.steps});
}

const v1::QueryRows* Clients::Require(const Job& job) {
  Begin(kInspector, {job});
  if (!deployment_.Until("the answer to a statement",
                         [&] { return clients_[kInspector].calls.empty(); })) {
    return nullptr;
  }
  const AttemptResult& result = calls_.back().result;
  if (result.outcome == Outcome::kOk) return &calls_.back().rows.back();
  const std::string message = absl::StrCat(job.statement->place, ": ", result.message);
  if (phase_ == Phase::kSetUp) {
    deployment_.Fail("input", message);
  } else {
    deployment_.Fail(Violation{result.caused_by_statement ? "invariant" : "liveness", message,
                               WithValues("OK", result.message)});
  }
  return nullptr;
}

bool Clients::CheckInvariants() {
  return absl::c_all_of(system_.invariants, [this](const Statement& invariant) {
    const v1::QueryRows* const rows = Require({&invariant, &invariant.steps});
    return rows != nullptr && CheckNoRows(invariant, *rows);
  });
}

// The first line of the message identifies the invariant, which the shrinker relies on.
bool Clients::CheckNoRows(const Statement& invariant, const v1::QueryRows& rows) {
  if (rows.rows().empty()) return true;
  const std::string table = FirstRowsText(rows);
  const std::string what = BrokenInvariantText(invariant);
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
    return absl::c_all_of(clients_, [](const Client& client) { return client.calls.empty(); });
  });
}

void Clients::ScheduleBurst(uint32_t first_number) {
  if (phase_ != Phase::kLoad || first_number > kRequestsMax) return;
  const uint32_t end = first_number + kBurstRequests;
  for (uint32_t number = first_number; number < end; ++number) {
    Random random(StreamSeed(deployment_.seed(), "rehearse.request", number));
    const Duration delay = random.UniformDuration(kBurstSpread);
    deployment_.After(delay, "rehearse.request", [this, number] { SendRequest(number); });
  }
  deployment_.After(kBurstPeriod, "rehearse.burst", [this, end] { ScheduleBurst(end); });
}

// A request is skipped if every client is waiting, unless it is the only one of its statement.
void Clients::SendRequest(uint32_t number) {
  if (phase_ != Phase::kLoad || !Selects(site_.run().requests, number)) return;
  Job job = workload_.Request(number);
  for (uint32_t client = 0; client < kInspector; ++client) {
    if (clients_[client].calls.empty()) return BeginRequest(client, number, std::move(job));
  }
  if (job.statement->when != When::kOnce) return;
  deployment_.After(kBurstPeriod / 2, "rehearse.request", [this, number] { SendRequest(number); });
}

void Clients::PollInvariants() {
  if (phase_ != Phase::kLoad) return;
  if (clients_[kInspector].calls.empty()) {
    const Statement& invariant =
        system_.invariants[invariants_polled_++ % system_.invariants.size()];
    Begin(kInspector, {{&invariant, &invariant.steps}});
  }
  deployment_.After(kInvariantPeriod, "rehearse.invariant", [this] { PollInvariants(); });
}

void Clients::BeginRequest(uint32_t client, uint32_t number, Job job) {
  site_.timeline().push_back({.kind = Entry::Kind::kRequest,
                              .number = number,
                              .at = site_.elapsed(),
                              .text = Summary(job),
                              .statement = workload_.IndexOf(job),
                              .writes = job.statement->writes && !job.statement->is_command});
  Begin(client, {std::move(job), number, site_.timeline().size() - 1});
}

void Clients::Begin(uint32_t client, Call planned) {
  clients_[client].calls.push_back(calls_.size());
  Call& call = calls_.emplace_back(std::move(planned));
  call.side = side_;
  call.values = call.job.values;
  const Statement& statement = *call.job.statement;
  const bool is_managed = system_.client == ClientKind::kBolt && client != kInspector &&
                          !statement.is_command && system_.recorded.empty();
  Attempt attempt{.statements = call.job.steps->size(),
                  .writes = statement.writes,
                  .in_transaction = statement.in_transaction || is_managed,
                  .timeout = phase_ == Phase::kLoad ? kAttemptTimeout : kSetUpTimeout};
  attempt.next = [this, &call] {
    auto query = workload_.QueryOf(call.job, call.queries.size(), call.values);
    if (query.has_value()) {
      site_.executions().Mark(&*query);
      call.queries.push_back(*query);
    }
    return query;
  };
  attempt.on_rows = [&call](v1::QueryRows rows) {
    PassOn(call.rows.emplace_back(std::move(rows)), &call.values);
  };
  attempt.on_retry = [this, &call](const std::string& error) { NoteRetry(call, error); };
  attempt.done = std::bind_front(&Clients::Finish, this, client);
  const Random random(StreamSeed(
      deployment_.seed(), "rehearse.call",
      (call.number != 0 ? call.number : invariants_polled_) << 8 | clients_[client].calls.size()));
  const Connector::Identity identity = clients_[client].connector->Start(
      Gateways(site_.network(), hosts_), random, std::move(attempt));
  LiveHistory::Request request;
  request.client = client;
  request.write = statement.writes;
  request.session = identity.session;
  request.sequence = identity.sequence;
  request.statement = true;
  request.invoked = deployment_.now();
  site_.history().Begin(std::move(request));
}

void Clients::NoteRetry(const Call& call, const std::string& error) {
  if (call.number == 0) return;
  site_.timeline().push_back(
      {.kind = Entry::Kind::kRetry, .number = call.number, .at = site_.elapsed(), .error = error});
}

void Clients::Finish(uint32_t client, AttemptResult result) {
  std::vector<size_t>& attempts = clients_[client].calls;
  Call& call = calls_[attempts.back()];
  call.result = std::move(result);
  site_.history().End(attempts.back(), deployment_.now(), call.result.outcome, {});
  const Duration spent = deployment_.now() - site_.history().at(attempts[0]).invoked;
  const std::optional<Duration> pause =
      clients_[client].connector->Backoff(static_cast<uint32_t>(attempts.size()), spent);
  if (call.result.may_repeat && pause.has_value()) {
    NoteRetry(call, call.result.error);
    return deployment_.After(*pause, "rehearse.retry", [this, client, &call] {
      Begin(client, {call.job, call.number, call.entry});
    });
  }
  if (call.number != 0) NoteAnswer(attempts);
  attempts.clear();
  const bool completed =
      call.result.outcome == Outcome::kOk && call.rows.size() == call.job.steps->size();
  if (!completed || phase_ == Phase::kSetUp) return;
  if (call.number == 0) {
    CheckNoRows(*call.job.statement, call.rows[0]);
  } else if (auto next = workload_.Following(call.job, call.number, call.values)) {
    BeginRequest(client, call.number, *std::move(next));
  }
}

void Clients::NoteAnswer(const std::vector<size_t>& attempts) {
  const Call& call = calls_[attempts.back()];
  Entry& entry = site_.timeline()[call.entry];
  entry.answered = true;
  entry.completed = site_.elapsed();
  entry.error = call.result.error;
  entry.message = call.result.message;
  for (const size_t attempt : attempts) entry.commits += site_.history().at(attempt).commits.size();
  if (call.result.outcome != Outcome::kOk) {
    entry.unavailable = !call.result.caused_by_statement;
    return;
  }
  entry.effective = entry.writes
                        ? entry.commits > 0
                        : call.job.statement->is_command || !call.rows.back().rows().empty();
  if (call.rows.size() < call.job.steps->size()) {
    entry.obstacle = "it was rolled back, because a statement returned no row";
  }
}

}  // namespace graphdb::sim::rehearse
