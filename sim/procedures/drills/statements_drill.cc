// What a gateway does with the statements that it runs: open transactions and unread results that
// outlast their timeouts, SHOW TRANSACTIONS, TERMINATE TRANSACTION, expressions that never end,
// overload, the memory budget, and the counters that the server exports.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/env/sim_workers.h"
#include "sim/procedures/drills/batches_trial.h"
#include "sim/procedures/drills/drills.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

constexpr uint64_t kBudgetBytes = 1u << 20;
// A request takes eight times its size. One of these fits the budget, but two do not.
constexpr size_t kLargeRequestBytes = kBudgetBytes / 16;
constexpr int64_t kRows = 800;  // more than a node leaves to the connection without waiting
constexpr Duration kTransactionTimeout = Duration::Milliseconds(1500);
constexpr Duration kDefaultTimeout = Duration::Seconds(10);
constexpr Duration kPromptly = Duration::Milliseconds(300);
constexpr Duration kStopsWithin = Duration::Seconds(1);
constexpr Duration kServedWithin = Duration::Seconds(5);
constexpr char kEndlessExpression[] =
    "RETURN reduce(a = 0, i IN range(1, 1000) | reduce(b = a, j IN range(1, 1000) | "
    "reduce(c = b, k IN range(1, 1000) | (c + i * j + k) % 7)))";
// It has just too much work for the event loop.
constexpr char kShortOnAWorker[] =
    "RETURN size([i IN range(1, 400) WHERE size(range(i, i + 260)) > 0])";

// The ways in which a transaction ends are numbered. The lower ones are those of Interrupt.
constexpr uint64_t kPauseEnding = 1;  // it takes much longer than the others
constexpr uint64_t kCommitEnding = 6;
constexpr uint64_t kReadOnlyEnding = 7;

enum class Stall : uint8_t { kTimesOut, kIsTerminated, kIsResumed };

// A request whose client reads its responses only when the drill lets it.
struct Stream {
  std::optional<size_t> unread = 0;  // unset: the client has gone
  std::string transaction;
  int64_t rows = 0;
  Duration sent;
  Duration ended;
  Console::Pending last = std::make_shared<std::optional<CallResult>>();
};
using StreamRef = std::shared_ptr<Stream>;

v1::ClientRequest ManyRows() {
  return CypherCommand(absl::StrCat("UNWIND range(1, ", kRows, ") AS i RETURN i"));
}

v1::ClientRequest Padded(v1::ClientRequest request, size_t bytes) {
  v1::MapEntry* const entry = request.mutable_query()->mutable_parameters()->add_entries();
  entry->set_key("padding");
  entry->mutable_value()->set_string_value(std::string(bytes, 'x'));
  return request;
}

class StatementsDrill {
 public:
  explicit StatementsDrill(Console& console)
      : console_(console), world_(console.world()), gateway_(console.DrawNode()) {}

  void Run(bool small_budget) {
    // The counters are exact only if the workloads use the other gateways. The restart ends what
    // they have left open here.
    world_.Reserve(gateway_, Console::kClient);
    if (small_budget) world_.config_changes(gateway_).memory_budget_bytes = kBudgetBytes;
    console_.Reboot(gateway_);
    AwaitWhole(console_);
    // The transactions update this node. A new node could conflict with an id that a client chose.
    console_.Insist(CypherCommand("MERGE (:DrillSlot)"));
    if (small_budget) {
      ExceedTheBudget();
      CrowdTheBudget();
    } else {
      for (uint64_t ending = 0; ending <= kReadOnlyEnding; ++ending) {
        if (ending != kPauseEnding || console_.rng().Chance(1, 4)) EndATransaction(ending);
      }
      for (const Stall stall : {Stall::kTimesOut, Stall::kIsTerminated, Stall::kIsResumed}) {
        StallAReader(stall);
      }
      CheckOtherAnswers();
      TimeOutAnExpression();
      OccupyTheWorkers();
      if (console_.rng().Chance(2, 3)) OverloadTheWorkers();
      RepeatForwardedWrites();
      RetryALostWrite();
      UseTheSchemaInATransaction();
    }
    console_.RunFor(kPromptly);
    if (!console_.ok()) return;
    const cluster::WorkStats work = OwnWork();
    console_.Expect(
        work.running == 0 && work.waiting_for_memory == 0 && work.memory_bytes == 0 &&
            (!small_budget || (work.memory_budget_bytes == kBudgetBytes &&
                               work.memory_bytes_peak >= kBudgetBytes / 2 &&
                               work.memory_bytes_peak <= kBudgetBytes)),
        absl::StrCat("an idle gateway reports ", work.running, " requests with ", work.memory_bytes,
                     " bytes, and a peak of ", work.memory_bytes_peak),
        {.nodes = {gateway_}});
    world_.Reserve(kNoNode, 0);
    world_.config_changes(gateway_).memory_budget_bytes.reset();
    if (small_budget) console_.Reboot(gateway_);
  }

 private:
  cluster::WorkStats Work() {
    const Program* const program = world_.program(gateway_);
    return program == nullptr ? cluster::WorkStats() : program->Server().work;
  }

  // The other gateways still forward the writes of the workloads, so it waits for a gap in those.
  cluster::WorkStats OwnWork() {
    const auto has_none = [this] { return Work().running_for_peers == 0; };
    console_.Expect(has_none() || console_.RunUntil(kServedWithin, has_none),
                    "a forwarded write does not end", {.nodes = {gateway_}});
    return Work();
  }

  StreamRef Open(const v1::ClientRequest& request, size_t unread) {
    StreamRef stream = std::make_shared<Stream>();
    stream->unread = unread;
    stream->sent = world_.now();
    World::Reader reader;
    reader.backlog = [stream] { return stream->unread; };
    reader.on_part = [stream](const v1::ClientResponse& part) {
      stream->transaction += part.transaction_id();
      stream->rows += part.rows().rows_size();
    };
    world_.Stream(Console::kClient, gateway_, console_.Complete(request), std::move(reader),
                  [stream, &world = world_](CallResult result) {
                    stream->rows += result.response.rows().rows_size();
                    stream->ended = world.now();
                    *stream->last = std::move(result);
                  });
    return stream;
  }

  // The gateway's clock may be off by a twentieth.
  void ExpectEndAfter(const Stream& stream, Duration time) {
    const Duration took = stream.ended - stream.sent;
    console_.Expect(took >= time - time / 16 && took <= time + time / 16 + kPromptly,
                    absl::StrCat("a request ended after ", took.milliseconds(), " ms instead of ",
                                 time.milliseconds()),
                    {.nodes = {gateway_}});
  }

  // Another node must list the statement once. Returns its id.
  std::string ExpectListed(const Stream& stream, const std::string& text,
                           const std::string& status) {
    const CallResult result =
        console_.Settle(CypherCommand("SHOW TRANSACTIONS YIELD transactionId, node, currentQuery, "
                                      "status, elapsedTime, estimatedUsedHeapMemory"));
    const int64_t elapsed_ms = (world_.now() - stream.sent).milliseconds();
    std::string id;
    int matches = 0;
    for (const v1::Row& row : result.response.rows().rows()) {
      if (row.values(1).string_value() != NodeName(gateway_) ||
          row.values(2).string_value() != text || row.values(3).string_value() != status) {
        continue;
      }
      id = row.values(0).string_value();
      const v1::TemporalValue& shown = row.values(4).temporal_value();
      const int64_t shown_ms = shown.seconds() * 1000 + shown.nanos() / 1'000'000;
      const bool timely = shown_ms <= elapsed_ms + elapsed_ms / 16 &&
                          shown_ms >= elapsed_ms / 2 - kPromptly.milliseconds() / 3;
      const bool holds_memory = row.values(5).int_value() > 0;
      matches += timely && holds_memory == (status != "Waiting for memory") ? 1 : 2;
    }
    console_.ExpectAnswer(matches == 1,
                          absl::StrCat("SHOW TRANSACTIONS does not list `", text, "` as ", status),
                          result);
    return id;
  }

  void Terminate(const std::string& id, const std::string& outcome) {
    const CallResult result =
        console_.Settle(CypherCommand(absl::StrCat("TERMINATE TRANSACTION '", id, "'")));
    const auto& rows = result.response.rows().rows();
    console_.ExpectAnswer(rows.size() == 1 && rows[0].values(0).string_value() == id &&
                              rows[0].values(1).string_value() == outcome,
                          absl::StrCat("TERMINATE TRANSACTION does not answer '", outcome, "'"),
                          result);
  }

  CallResult Step(const Stream& begun, v1::ClientRequest request, uint64_t step) {
    request.mutable_transaction()->set_id(begun.transaction);
    request.mutable_transaction()->set_step(step);
    return console_.Call(gateway_, request);
  }

  void EndATransaction(uint64_t ending) {
    console_.Note("open a transaction");
    v1::ClientRequest request;
    const bool read_only = ending == kReadOnlyEnding;
    request.mutable_begin()->set_read_only(read_only);
    request.set_timeout_ms(static_cast<uint32_t>(kTransactionTimeout.milliseconds()));
    const StreamRef begun = Open(request, 0);
    console_.RunUntil(Console::kPatience,
                      [&] { return !begun->transaction.empty() || begun->last->has_value(); });
    const CallResult written = Step(
        *begun, CypherCommand(absl::StrCat("MATCH (d:DrillSlot) SET d.drill = ", ++writes_)), 1);
    if (read_only) {
      console_.ExpectError(written, v1::READ_ONLY, "its transaction is read-only");
      console_.ExpectError(console_.Await(begun->last), v1::CONFLICT, "a statement failed");
    } else {
      console_.ExpectAnswer(Succeeded(written), "a step of a transaction failed", written);
    }
    const bool commits = ending == kCommitEnding;
    if (!read_only && !commits) Interrupt(*begun, ending);
    request.mutable_commit();
    const CallResult committed = Step(*begun, request, 2);
    if (commits) {
      console_.ExpectAnswer(Succeeded(committed) && Succeeded(console_.Await(begun->last)),
                            "a commit failed", committed);
    } else {
      console_.ExpectError(committed, v1::CONFLICT, "is not open on this node");
    }
    const CallResult found = console_.Settle(
        CypherCommand(absl::StrCat("MATCH (d:DrillSlot {drill: ", writes_, "}) RETURN 1")));
    console_.ExpectAnswer(found.response.rows().rows_size() == (commits ? 1 : 0),
                          "a transaction has another effect than was reported", found);
  }

  void Interrupt(Stream& begun, uint64_t dice) {
    const std::string id = ExpectListed(begun, "BEGIN", "Running");
    const uint64_t stopped_before = Work().stopped_total;
    v1::ClientRequest request;
    if (dice == 0) {
      GRAPHDB_COVER("drill.idle_transaction");
      console_.ExpectError(console_.Await(begun.last), v1::TIMED_OUT,
                           "the transaction timed out after 1500 ms; it had no effect");
      ExpectEndAfter(begun, kTransactionTimeout);
    } else if (dice == kPauseEnding) {
      console_.Pause(gateway_, kTransactionTimeout * 2);
      console_.ExpectError(console_.Await(begun.last), v1::TIMED_OUT, "it had no effect");
      AwaitWhole(console_);
    } else if (dice == 2) {
      Terminate(id, "Transaction terminated.");
      console_.ExpectError(console_.Await(begun.last), v1::TERMINATED, "it had no effect");
    } else if (dice == 3) {
      begun.unread.reset();
      console_.ExpectError(console_.Await(begun.last), v1::TIMED_OUT, "lost its client");
    } else if (dice == 4) {
      console_.ExpectError(Step(begun, CypherCommand("RETURN 1"), 3), v1::CONFLICT,
                           "one after the other");
      console_.ExpectError(console_.Await(begun.last), v1::CONFLICT, "one after the other");
    } else {
      request.mutable_rollback();
      const CallResult rolled_back = Step(begun, request, 0);
      console_.ExpectAnswer(Succeeded(rolled_back) && Succeeded(console_.Await(begun.last)),
                            "a rollback failed", rolled_back);
    }
    console_.RunFor(Console::kPoll);
    console_.ExpectEqual("the count of stopped requests", stopped_before + (dice < 4 ? 1 : 0),
                         Work().stopped_total, {.nodes = {gateway_}});
    Terminate(id, "Transaction not found.");
  }

  void ExpectAllRows(const Stream& stream) {
    const CallResult result = console_.Await(stream.last);
    console_.ExpectAnswer(Succeeded(result) && stream.rows == kRows,
                          "a slow reader did not get its whole result", result);
  }

  void StallAReader(Stall stall) {
    console_.Note("leave a result unread");
    const uint64_t slow_before = Work().slow_total;
    v1::ClientRequest request = ManyRows();
    if (stall == Stall::kTimesOut)
      request.set_timeout_ms(static_cast<uint32_t>(kTransactionTimeout.milliseconds()));
    const StreamRef stream = Open(request, SIZE_MAX);
    console_.RunFor(kPromptly);
    const std::string id = ExpectListed(*stream, request.query().text(), "Waiting for the client");
    if (stall == Stall::kTimesOut) {
      console_.ExpectError(console_.Await(stream->last), v1::TIMED_OUT,
                           "the read timed out after 1500 ms while it waited for the client");
      ExpectEndAfter(*stream, kTransactionTimeout);
    } else if (stall == Stall::kIsTerminated) {
      Terminate(id, "Transaction terminated.");
      console_.ExpectError(console_.Await(stream->last), v1::TERMINATED, "the read was stopped");
    } else {
      // The default timeout does not count the time in which the client does not read.
      if (console_.rng().Chance(1, 3)) console_.RunFor(kDefaultTimeout + kDefaultTimeout / 8);
      stream->unread = 0;
      ExpectAllRows(*stream);
    }
    console_.RunFor(Console::kPoll);
    const Duration took = stream->ended - stream->sent;
    if (took > kPromptly * 3 && took < kPromptly * 4) return;  // too near to the threshold of 1 s
    console_.ExpectEqual("the count of slow statements",
                         slow_before + (took > Duration::Seconds(1) ? 1 : 0), Work().slow_total,
                         {.nodes = {gateway_}});
  }

  // The simulated threads know what still runs, whatever the gateway has told its clients.
  size_t LongJobs() {
    const SimWorkers* const workers = world_.workers(gateway_);
    return workers == nullptr ? 0 : workers->long_jobs();
  }

  void ExpectIdleWorkers(absl::string_view cause) {
    console_.Expect(console_.RunUntil(kStopsWithin, [this] { return LongJobs() == 0; }),
                    absl::StrCat("an expression still runs a second after ", cause),
                    {.nodes = {gateway_}});
  }

  void TimeOutAnExpression() {
    console_.Note("let an endless expression time out");
    v1::ClientRequest request = CypherCommand(kEndlessExpression);
    request.set_timeout_ms(100);
    const StreamRef stream = Open(request, 0);
    console_.ExpectError(console_.Await(stream->last), v1::TIMED_OUT, "timed out after 100 ms");
    ExpectIdleWorkers("its timeout");
  }

  void OccupyTheWorkers() {
    const SimWorkers* const workers = world_.workers(gateway_);
    if (!console_.ok() || workers == nullptr) return;
    console_.Note("give each worker an endless expression");
    v1::ClientRequest request = CypherCommand(kEndlessExpression);
    request.set_timeout_ms(60'000);
    std::vector<StreamRef> endless(workers->threads());
    for (StreamRef& stream : endless) stream = Open(request, 0);
    if (console_.RunUntil(kServedWithin, [&] { return LongJobs() >= endless.size(); })) {
      GRAPHDB_COVER("drill.workers_occupied");
      const StreamRef brief = Open(CypherCommand(kShortOnAWorker), 0);
      console_.Expect(console_.RunUntil(kServedWithin, [&] { return brief->last->has_value(); }),
                      "a short statement is not served beside long ones", {.nodes = {gateway_}});
    }
    for (const StreamRef& stream : endless) stream->unread.reset();
    for (const StreamRef& stream : endless) {
      console_.ExpectError(console_.Await(stream->last), v1::TIMED_OUT, "lost its client");
    }
    ExpectIdleWorkers("its client has gone");
  }

  // With equal shares, each would get less than half of the time that it needs.
  void OverloadTheWorkers() {
    const SimWorkers* const workers = world_.workers(gateway_);
    if (!console_.ok() || workers == nullptr) return;
    console_.Note("overload the workers");
    v1::ClientRequest request = CypherCommand(kShortOnAWorker);
    request.set_timeout_ms(700);
    std::vector<StreamRef> streams(64 * workers->threads());
    for (StreamRef& stream : streams) stream = Open(request, 0);
    size_t answers = 0;
    for (const StreamRef& stream : streams) {
      const CallResult result = console_.Await(stream->last);
      if (!Succeeded(result)) console_.ExpectError(result, v1::TIMED_OUT, "timed out after 700 ms");
      answers += Succeeded(result) ? 1 : 0;
    }
    console_.Expect(answers >= 3 * streams.size() / 64,
                    absl::StrCat("overloaded workers answered ", answers, " statements"),
                    {.nodes = {gateway_}});
    ExpectIdleWorkers("its timeout");
  }

  // Each statement fits the budget alone, and keeps its list while it is on a worker.
  void CrowdTheBudget() {
    console_.Note("let statements compete for the memory budget");
    const std::string read =
        absl::StrCat("UNWIND range(1, 45) AS k WITH collect(toString(k) + $padding) AS held ",
                     kShortOnAWorker, " + size(held)");
    const std::string mark = absl::StrCat("(d:Drill {mark: ", console_.rng().Below(1u << 30), "})");
    std::vector<StreamRef> readers(6);
    for (StreamRef& stream : readers) stream = Open(Padded(CypherCommand(read), 4096), 0);
    const StreamRef writer =
        Open(Padded(CypherCommand(absl::StrCat("CREATE ", mark, " WITH d ", read)), 4096), 0);
    for (const StreamRef& stream : readers) {
      const CallResult result = console_.Await(stream->last);
      console_.ExpectAnswer(Succeeded(result) && stream->rows == 1,
                            "a statement that fits the budget failed beside others", result);
    }
    const CallResult written = console_.Await(writer->last);
    if (!Succeeded(written)) console_.ExpectError(written, v1::UNAVAILABLE_SHARD, "memory_budget");
    const CallResult found =
        console_.Settle(CypherCommand(absl::StrCat("MATCH ", mark, " RETURN 1")));
    console_.ExpectAnswer(found.response.rows().rows_size() == (Succeeded(written) ? 1 : 0),
                          "a write that waited for memory has another effect than was reported",
                          found);
  }

  void ExceedTheBudget() {
    console_.Note("exceed the memory budget");
    const uint64_t refusals_before = Work().memory_refusals_total;
    // An eighth of the budget is kept for small requests.
    console_.ExpectError(
        console_.Settle(Padded(CypherCommand("RETURN 1"), kBudgetBytes / 8 * 15 / 16), gateway_),
        v1::LIMIT, "query.memory_budget");
    console_.ExpectEqual("the count of refused requests", refusals_before + 1,
                         Work().memory_refusals_total, {.nodes = {gateway_}});
    const StreamRef first = Open(Padded(ManyRows(), kLargeRequestBytes), SIZE_MAX);
    console_.RunFor(kPromptly);
    v1::ClientRequest request = Padded(ManyRows(), kLargeRequestBytes);
    const bool gives_up = console_.rng().Chance(1, 3);
    if (gives_up) request.set_timeout_ms(static_cast<uint32_t>(kTransactionTimeout.milliseconds()));
    const StreamRef second = Open(request, 0);
    console_.RunFor(kPromptly);
    ExpectListed(*second, request.query().text(), "Waiting for memory");
    console_.Insist(CypherCommand("RETURN 1"), gateway_);
    const cluster::WorkStats work = Work();
    console_.ExpectEqual("waiting requests", 1, work.waiting_for_memory, {.nodes = {gateway_}});
    console_.ExpectEqual("running requests", 2, work.running - work.running_for_peers,
                         {.nodes = {gateway_}});
    if (gives_up)
      console_.ExpectError(console_.Await(second->last), v1::TIMED_OUT, "while it waited for room");
    first->unread = 0;
    ExpectAllRows(*first);
    if (!gives_up) ExpectAllRows(*second);
    const v1::ClientRequest hoarder =
        Padded(CypherCommand("UNWIND range(1, 200) AS i RETURN collect(toString(i) + $padding)"),
               kBudgetBytes / 64);
    console_.ExpectError(console_.Settle(hoarder, gateway_), v1::LIMIT, "query.memory_budget");
  }

  void CheckOtherAnswers() {
    console_.Note("check the other parts of answers");
    const std::pair<const char*, v1::StatementKind> kinds[] = {
        {"RETURN 1", v1::STATEMENT_READ},
        {"EXPLAIN CREATE (:Drill)", v1::STATEMENT_EXPLAIN},
        {"CREATE (:Drill)", v1::STATEMENT_WRITE},
        {"CREATE (:Drill) RETURN 1", v1::STATEMENT_READ_WRITE},
        {"DROP INDEX drill IF EXISTS", v1::STATEMENT_SCHEMA}};
    for (const auto& [text, kind] : kinds) {
      const CallResult result = console_.Settle(CypherCommand(text));
      console_.ExpectAnswer(result.response.statement_kind() == kind,
                            "the kind of a statement is wrong", result);
      if (kind == v1::STATEMENT_EXPLAIN) continue;
      const CallResult explained = console_.Settle(CypherCommand(absl::StrCat("EXPLAIN ", text)));
      console_.ExpectAnswer(explained.response.explained_kind() == kind,
                            "the kind of an explained statement is wrong", explained);
    }
    const CallResult profiled =
        console_.Settle(CypherCommand("PROFILE UNWIND [1, 2] AS i RETURN i"));
    const auto& profile = profiled.response.rows().profile();
    console_.ExpectAnswer(!profile.empty() && profile[0].rows() == 2,
                          "PROFILE does not count the rows", profiled);
    world_.csv_files().Put("drill.csv", {{"a", " b"}, {"1", "2"}});
    const CallResult loaded = console_.Settle(
        CypherCommand("LOAD CSV WITH HEADERS FROM 'file:///drill.csv' AS row RETURN row.a"));
    const auto& notifications = loaded.response.rows().notifications();
    console_.ExpectAnswer(
        notifications.size() == 1 && notifications[0].code() == "CsvSpacesInHeader",
        "a notification is missing", loaded);
    v1::ClientRequest on_system = CypherCommand("MATCH (n) RETURN n");
    on_system.mutable_query()->set_administrative_only(true);
    console_.ExpectRefusal(on_system, v1::SEMANTIC, "only administrative commands");
    console_.ExpectRefusal(v1::ClientRequest(), v1::SEMANTIC, "a request holds");
  }

  // A write that has matched nothing must not take effect once its condition holds (rule T14).
  void RepeatForwardedWrites() {
    console_.Note("repeat the messages of writes that match nothing");
    const std::string match = MatchOfSlot();
    LinkProfile repeating;
    repeating.copy_ppm = 1'000'000;
    repeating.copy_max = kPromptly;
    for (int round = 0; round < 4; ++round) {
      if (round == 2) world_.fabric().SetProfile(repeating);  // the gateway has its ticket
      console_.Call(gateway_, CypherCommand(match + " AND n.open SET n.late = true"));
    }
    console_.HealNetwork();
    ExpectNoLateWrite(match, kPromptly);
  }

  // The client does not number its attempts, and the gateway does not notice that it has gone.
  void RetryALostWrite() {
    if (console_.nodes().size() < 3) return;
    console_.Note("retry a write whose first gateway has lost its messages");
    const std::string match = MatchOfSlot();
    v1::ClientRequest request =
        console_.Complete(CypherCommand(match + " AND n.open SET n.late = true"));
    const auto send = [&](NodeId gateway) {
      const auto answer = std::make_shared<std::optional<CallResult>>();
      World::Reader reader;
      reader.backlog = [] { return 0; };
      world_.Stream(Console::kClient, gateway, request, std::move(reader),
                    [answer](CallResult result) { *answer = std::move(result); });
      return answer;
    };
    for (const NodeId other : console_.AllBut(gateway_)) console_.Cut(gateway_, other);
    const Console::Pending first = send(gateway_);
    console_.RunFor(Duration::Milliseconds(20));
    console_.HealNetwork();
    request.set_retry(true);
    if (Succeeded(console_.Await(send(console_.Pick(console_.AllBut(gateway_)))))) {
      ExpectNoLateWrite(match, kStopsWithin * 2);
    }
    console_.Await(first);
  }

  std::string MatchOfSlot() {
    const v1::QueryRows slot =
        console_.Insist(CypherCommand("MATCH (n:DrillSlot) RETURN id(n)")).rows();
    return absl::StrCat("MATCH (n) WHERE id(n) = ",
                        slot.rows().empty() ? 0 : slot.rows(0).values(0).int_value());
  }

  void ExpectNoLateWrite(const std::string& match, Duration within) {
    console_.Insist(CypherCommand(match + " SET n.open = true"));
    console_.RunFor(within);
    const CallResult late = console_.Settle(CypherCommand(match + " AND n.late RETURN n"));
    console_.ExpectAnswer(late.response.rows().rows().empty(),
                          "a write has run again after its client was answered", late);
    console_.Insist(CypherCommand(match + " REMOVE n.open"));
  }

  void UseTheSchemaInATransaction() {
    console_.Note("change and list the schema in a transaction");
    v1::ClientRequest request;
    request.mutable_begin();
    const StreamRef begun = Open(request, 0);
    console_.RunUntil(Console::kPatience,
                      [&] { return !begun->transaction.empty() || begun->last->has_value(); });
    const std::pair<const char*, int> steps[] = {
        {"CREATE INDEX drill_step FOR (n:DrillStep) ON (n.step)", 0},
        {"CALL db.awaitIndex('drill_step')", 0},
        {"SHOW INDEXES WHERE name = 'drill_step' AND state = 'ONLINE'", 1},
        {"SHOW TRANSACTIONS WHERE currentQuery STARTS WITH 'SHOW TRANSACTIONS WHERE'", 1},
        {"DROP INDEX drill_step", 0},
        {"SHOW INDEXES WHERE name = 'drill_step'", 0}};
    uint64_t step = 0;
    for (const auto& [text, rows] : steps) {
      const CallResult result = Step(*begun, CypherCommand(text), ++step);
      console_.ExpectAnswer(Succeeded(result) && result.response.rows().rows_size() == rows,
                            absl::StrCat("`", text, "` does not return ", rows, " rows"), result);
    }
    request.mutable_commit();
    const CallResult committed = Step(*begun, request, ++step);
    console_.ExpectAnswer(Succeeded(committed), "a commit failed", committed);
  }

  Console& console_;
  World& world_;
  const NodeId gateway_;
  int64_t writes_ = 0;
};

}  // namespace

void DrillStatements(Console& console) {
  for (const bool small_budget : {false, true}) {
    if (console.ok()) StatementsDrill(console).Run(small_budget);
    AwaitWhole(console);
  }
  if (console.ok()) TryBatches(console);
}

}  // namespace graphdb::sim
