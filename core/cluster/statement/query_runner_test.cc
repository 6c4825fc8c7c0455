// Statements as the gateway runs them: responses, back pressure, memory, stops and threads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/statement/gateway.h"
#include "core/cluster/statement/registry.h"
#include "core/cluster/statement/result_stream.h"
#include "core/cluster/testing/standing_env_testing.h"
#include "core/env/workers.h"

namespace graphdb::cluster {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr char kEndless[] =
    "UNWIND range(1, 50000) AS a UNWIND range(1, 50000) AS b RETURN count(*) AS n";
constexpr char kManyRows[] = "UNWIND range(1, 200) AS a UNWIND range(1, 500) AS b RETURN b";
constexpr Duration kJobTime = Duration::Milliseconds(1);

// A cluster that issues timestamps and ids, and whose shards never answer.
class NoShards final : public txn::ShardClient {
 public:
  Task<absl::StatusOr<v1::ShardResponse>> Send(ShardId, v1::ShardRequest) override {
    Completion<absl::StatusOr<v1::ShardResponse>> answer = sent.emplace_back();
    co_return co_await answer;
  }
  Task<absl::StatusOr<Timestamp>> GetTimestamp() override { co_return Timestamp(++last_); }
  Task<absl::StatusOr<txn::IdBlock>> AllocateIds(uint32_t count) override {
    co_return txn::IdBlock{(last_ += count) - count + 1, count};
  }
  Task<void> Sleep(Duration) override { co_return; }
  Instant Now() const override { return Instant(); }
  const shard::ShardMap& map() const override { return map_; }

  std::deque<Completion<absl::StatusOr<v1::ShardResponse>>> sent;

 private:
  uint64_t last_ = 0;
  const shard::ShardMap map_ = shard::ShardMap::Equal(1);
};

// Each job takes kJobTime and ends at its first chance.
class TimedWorkers final : public env::Workers {
 public:
  explicit TimedWorkers(Timers& timers) : timers_(timers) {}
  void Run(Lane, const char* kind, Job work, Job done) override {
    ++jobs;
    timers_.After(kJobTime, kind, [work = std::move(work), done = std::move(done)]() mutable {
      work();
      done();
    });
  }
  void RunFor(Owner, const char* kind, Job work, Job done) override {
    Run(Lane::kStatement, kind, std::move(work), std::move(done));
  }
  void SetPriorities(Priorities) override {}
  size_t threads() const override { return 2; }
  bool SliceIsOver() override { return true; }
  bool Pause(absl::FunctionRef<bool()> wanted) override { return wanted(); }
  int64_t AddReservedBytes(int64_t bytes) override { return reserved_ += bytes; }

  int jobs = 0;

 private:
  Timers& timers_;
  int64_t reserved_ = 0;
};

class NotedLog final : public env::EventLog {
 public:
  void Log(env::LogLevel, absl::string_view, absl::string_view text) override {
    lines.emplace_back(text);
  }
  std::vector<std::string> lines;
};

struct Client {
  size_t Rows() const {
    size_t rows = 0;
    for (const auto& response : responses) rows += response.rows().rows_size();
    return rows;
  }
  bool ended() const { return !responses.empty() && responses.back().last(); }
  v1::ErrorInfo error() const { return ended() ? responses.back().error() : v1::ErrorInfo(); }

  std::vector<v1::ClientResponse> responses;
  bool reads = true;
  bool gone = false;
  size_t unread = 0;
};

class StatementTest : public testing::Test, protected StandingEnv {
 protected:
  StatementTest() { options_.peers = {{"node1", "", ""}}; }

  Gateway& gateway() {
    if (!gateway_.has_value())
      gateway_.emplace(options_, statement::HostLoop::Of(timed_), shards_, node_);
    return *gateway_;
  }
  static v1::ClientRequest Query(const std::string& text, uint32_t timeout_ms = 60'000) {
    v1::ClientRequest request;
    request.mutable_query()->set_text(text);
    request.set_timeout_ms(timeout_ms);
    return request;
  }
  static v1::ClientRequest WithText(v1::ClientRequest request, std::string value) {
    v1::MapEntry* entry = request.mutable_query()->mutable_parameters()->add_entries();
    entry->set_key("text");
    entry->mutable_value()->set_string_value(std::move(value));
    return request;
  }
  Client& Ask(v1::ClientRequest request, bool reads = true) {
    Client& client = clients_.emplace_back();
    client.reads = reads;
    gateway().Run(
        std::move(request),
        [&client](v1::ClientResponse response) {
          EXPECT_FALSE(client.ended());
          client.unread += response.ByteSizeLong();
          client.responses.push_back(std::move(response));
        },
        [&client]() -> std::optional<size_t> {
          if (client.reads) client.unread = 0;
          return client.gone ? std::nullopt : std::make_optional(client.unread);
        });
    return client;
  }
  void Run(int64_t ms) { timers_.RunFor(Duration::Milliseconds(ms)); }
  v1::StatementList Show() { return gateway().Serve({}); }
  std::string Terminate(const std::string& id) {
    v1::StatementsRequest request;
    request.set_terminate(id);
    return gateway().Serve(request).outcome();
  }
  void ExpectIdle() {
    EXPECT_EQ(gateway().running(), 0u);
    EXPECT_EQ(gateway().work().memory_bytes, 0u);
  }

  NodeOptions options_;
  Timers timers_{&clock_};
  TimedWorkers workers_{timers_};
  NotedLog log_;
  env::Env timed_{clock_,  timers_, network_, disk_,   kv_,
                  random_, log_,    process_, nullptr, &workers_};
  NoShards shards_;
  std::deque<Client> clients_;
  statement::NodeServices node_{options_, timed_};
  std::optional<Gateway> gateway_;
};

TEST_F(StatementTest, RowsAreCutByNumberAndByBytes) {
  constexpr size_t kLong = 300 << 10;
  std::vector<size_t> sizes = {kLong, kLong, kLong, kLong, kLong, 5u << 20, 1, 1};
  sizes.resize(sizes.size() + options_.tuning.rows_per_response, 1);
  std::string list;
  for (const size_t size : sizes) absl::StrAppend(&list, list.empty() ? "" : ",", size);
  const Client& client = Ask(WithText(
      Query("UNWIND [" + list + "] AS n RETURN left($text, n) AS x"), std::string(5u << 20, 'x')));
  Run(1000);
  ASSERT_TRUE(client.ended());
  std::vector<size_t> back;
  std::vector<int> counts;
  for (const v1::ClientResponse& response : client.responses) {
    const v1::QueryRows& piece = response.rows();
    counts.push_back(piece.rows_size());
    EXPECT_TRUE(piece.rows_size() == 1 ||
                piece.ByteSizeLong() < statement::kRowBytesPerResponse + 1000);
    EXPECT_EQ(piece.columns_size(), counts.size() == 1 ? 1 : 0);
    EXPECT_EQ(piece.has_counters(), response.last());
    for (const v1::Row& row : piece.rows()) back.push_back(row.values(0).string_value().size());
  }
  EXPECT_EQ(back, sizes) << client.error().message();
  EXPECT_THAT(counts, ElementsAre(3, 2, 1, 256, 2));
}

TEST_F(StatementTest, ASmallStatementIsOneResponseAndNeedsNoWorker) {
  const Client& client = Ask(Query("UNWIND [] AS x RETURN x"));
  ASSERT_EQ(client.responses.size(), 1u);
  EXPECT_TRUE(client.ended());
  EXPECT_THAT(client.responses[0].rows().columns(), ElementsAre("x"));
  EXPECT_EQ(workers_.jobs, 0);
}

TEST_F(StatementTest, AProfileComesWithTheLastResponse) {
  const Client& client = Ask(Query("PROFILE UNWIND [1, 2] AS x RETURN x"));
  ASSERT_TRUE(client.ended());
  const v1::QueryRows& rows = client.responses.back().rows();
  EXPECT_EQ(client.Rows(), 2u);
  ASSERT_EQ(rows.profile_size(), 3);
  EXPECT_EQ(rows.profile(1).name(), "Unwind");
  EXPECT_EQ(rows.profile(1).rows(), 2u);
}

TEST_F(StatementTest, AnExpensiveExpressionMovesToAWorker) {
  for (const char* text : {"RETURN size([x IN range(1, 200000) | x]) AS n",
                           "UNWIND [size(range(1, 200000))] AS n RETURN n"}) {
    const Client& client = Ask(Query(text));
    EXPECT_FALSE(client.ended()) << text;
    Run(100);
    ASSERT_EQ(client.Rows(), 1u) << client.error().message();
    EXPECT_EQ(client.responses[0].rows().rows(0).values(0).int_value(), 200000);
  }
}

TEST_F(StatementTest, ASlowReaderHoldsBackALargeResult) {
  Client& client = Ask(Query(kManyRows), /*reads=*/false);
  Run(5000);
  EXPECT_GT(client.Rows(), 0u);
  EXPECT_LT(client.Rows(), 20'000u);
  EXPECT_EQ(Show().statements(0).status(), "Waiting for the client");
  client.reads = true;
  Run(5000);
  EXPECT_EQ(client.Rows(), 100'000u);
  EXPECT_TRUE(client.ended());
  EXPECT_LT(gateway().work().memory_bytes_peak, 4u << 20);
  ExpectIdle();
}

TEST_F(StatementTest, OnlyTheDefaultTimeoutLeavesOutTheWaitForTheClient) {
  Client& unhurried = Ask(Query(kManyRows, 0), /*reads=*/false);
  const Client& hurried = Ask(Query(kManyRows, kDefaultTimeoutMs), /*reads=*/false);
  Run(3 * kDefaultTimeoutMs);
  EXPECT_EQ(hurried.error().reason(), v1::TIMED_OUT);
  EXPECT_THAT(hurried.error().message(), HasSubstr("waited for the client"));
  unhurried.reads = true;
  Run(5000);
  EXPECT_EQ(unhurried.Rows(), 100'000u);
  const Client& asleep = Ask(Query(kManyRows, 0), /*reads=*/false);
  Run(kTimeoutMsMax + 1000);
  EXPECT_EQ(asleep.error().reason(), v1::TIMED_OUT);
}

TEST_F(StatementTest, AnErrorAfterRowsIsInTheLastResponse) {
  const Client& client = Ask(Query("UNWIND range(50000, 0, -1) AS x RETURN 1 / x"));
  Run(1000);
  EXPECT_GT(client.Rows(), 0u);
  EXPECT_NE(client.error().code(), 0);
}

TEST_F(StatementTest, AWriteSendsNoRowsBeforeItsCommit) {
  const Client& client =
      Ask(Query("CREATE (n) WITH n UNWIND range(1, 30000) AS x RETURN x", /*timeout_ms=*/500));
  Run(400);
  EXPECT_FALSE(shards_.sent.empty());
  EXPECT_TRUE(client.responses.empty());
  const v1::RunningStatement shown = Show().statements(0);
  EXPECT_EQ(shown.status(), "Committing");
  EXPECT_THAT(Terminate(shown.id()), HasSubstr("cannot be stopped"));
  Run(200);
  EXPECT_EQ(client.error().reason(), v1::OUTCOME_UNKNOWN);
  for (size_t i = 0; i < shards_.sent.size(); ++i)
    shards_.sent[i].Resolve(absl::UnavailableError(""));
}

TEST_F(StatementTest, ALargeStatementFailsAtTheBudgetWhileSmallOnesRun) {
  options_.memory_budget_bytes = 4u << 20;
  const Client& large = Ask(
      Query("UNWIND range(1, 1000) AS a UNWIND range(1, 1000) AS b RETURN count(DISTINCT [a, b])"));
  while (!large.ended()) {
    EXPECT_EQ(Ask(Query("RETURN 1")).Rows(), 1u);
    Run(1);
  }
  EXPECT_EQ(large.error().reason(), v1::LIMIT);
  EXPECT_THAT(large.error().message(), HasSubstr("query.memory_budget"));
  EXPECT_LE(gateway().work().memory_bytes_peak, options_.memory_budget_bytes);
  EXPECT_EQ(gateway().work().memory_refusals_total, 1u);
  ExpectIdle();
}

TEST_F(StatementTest, TheWritesOfATransactionCountTowardsTheBudget) {
  options_.memory_budget_bytes = 4u << 20;
  const Client& client = Ask(
      WithText(Query("UNWIND range(1, 20) AS i CREATE ({t: $text})"), std::string(100'000, 'x')));
  Run(100);
  EXPECT_THAT(client.error().message(), HasSubstr("query.memory_budget"));
  EXPECT_TRUE(shards_.sent.empty());
}

TEST(MemoryEstimateTest, AnElementCountsTheValuesOfItsProperties) {
  auto record = std::make_shared<cypher::NodeRecord>();
  record->node.properties["text"] = graph::Value::String(std::string(100'000, 'x'));
  EXPECT_GT(cypher::Datum::Node(record).MemoryBytes(), 100'000u);
}

TEST_F(StatementTest, ARequestWaitsForRoomInTheBudget) {
  options_.memory_budget_bytes = 16u << 20;
  const std::string text(1u << 20, 'x');
  Ask(WithText(Query(kEndless, 300), text));
  const Client& patient = Ask(WithText(Query("RETURN size($text)"), text));
  const Client& impatient = Ask(WithText(Query("RETURN size($text)", 50), text));
  const Client& too_large = Ask(WithText(Query("RETURN size($text)"), text + text));
  EXPECT_EQ(too_large.error().reason(), v1::LIMIT);
  Run(200);
  EXPECT_EQ(Show().statements(1).status(), "Waiting for memory");
  EXPECT_THAT(impatient.error().message(), HasSubstr("query.memory_budget"));
  Run(200);
  EXPECT_EQ(patient.Rows(), 1u);
  ExpectIdle();
}

// It holds 16 times its parameter during several jobs.
constexpr char kHoldsMemory[] =
    "UNWIND range(1, 16) AS i WITH collect(toString(i) + $text) AS held "
    "UNWIND range(1, 30000) AS x RETURN sum(size(held))";

TEST_F(StatementTest, StatementsThatFitAloneTakeTurns) {
  options_.memory_budget_bytes = 8u << 20;
  for (int i = 0; i < 6; ++i) Ask(WithText(Query(kHoldsMemory), std::string(80'000, 'x')));
  bool has_waited = false;
  for (int ms = 0; ms < 4000; ++ms) {
    Run(1);
    has_waited |= gateway().work().waiting_to_run_again > 0;
  }
  EXPECT_TRUE(has_waited);
  for (const Client& client : clients_) {
    ASSERT_EQ(client.Rows(), 1u) << client.error().message();
    EXPECT_EQ(client.responses[0].rows().rows(0).values(0).int_value(), 16 * 30000);
  }
  EXPECT_LE(gateway().work().memory_bytes_peak, options_.memory_budget_bytes);
  ExpectIdle();
}

// Their requests alone take more than half of the budget.
TEST_F(StatementTest, WaitingStatementsDoNotWaitForEachOther) {
  options_.memory_budget_bytes = 8u << 20;
  for (int i = 0; i < 10; ++i) Ask(WithText(Query(kHoldsMemory), std::string(80'000, 'x')));
  Run(4000);
  EXPECT_EQ(clients_.front().Rows(), 1u) << clients_.front().error().message();
  for (const Client& client : clients_) {
    EXPECT_TRUE(client.Rows() == 1 || client.error().reason() == v1::UNAVAILABLE_SHARD);
  }
  ExpectIdle();
}

TEST_F(StatementTest, MemoryThatIsNotFreedGivesATransientError) {
  options_.memory_budget_bytes = 8u << 20;
  Client& hoarder = Ask(WithText(Query(kManyRows), std::string(500'000, 'x')), /*reads=*/false);
  Run(100);
  const Client& crowded = Ask(WithText(Query(kHoldsMemory), std::string(140'000, 'x')));
  Run(4000);
  ASSERT_EQ(Show().statements_size(), 2) << hoarder.error().message() << crowded.error().message();
  EXPECT_EQ(Show().statements(1).status(), "Waiting for memory");
  Run(2000);
  EXPECT_EQ(crowded.error().reason(), v1::UNAVAILABLE_SHARD) << crowded.error().message();
  EXPECT_EQ(crowded.error().error_type(), "MemoryInUse");
  hoarder.gone = true;
  Run(200);
  ExpectIdle();
}

TEST(OverloadControlTest, PrefersThoseThatCanStillEndInTime) {
  const auto at = [](int64_t ms) { return Instant() + Duration::Milliseconds(ms); };
  const auto ending = [&](uint64_t owner, int64_t ms, int64_t timeout_ms = 1000) {
    return statement::OverloadControl::Heavy{
        owner, {at(ms), Duration::Milliseconds(timeout_ms)}, /*jobs=*/1};
  };
  statement::OverloadControl control;
  const env::Workers::Priorities equal;
  EXPECT_EQ(control.Choose({ending(1, 100), ending(2, 100)}, 1, at(0)), equal);
  EXPECT_EQ(control.Choose({ending(1, 800), ending(2, 900), ending(3, 990)}, 1, at(0)), equal);
  env::Workers::Priorities chosen = control.Choose(
      {ending(1, 100), ending(2, 400), ending(3, 500), ending(4, 900), ending(5, 30'000, 60'000)},
      1, at(0));
  EXPECT_THAT(chosen.preferred, ElementsAre(2, 3));
  EXPECT_THAT(chosen.deferred, ElementsAre(1, 4, 5));

  // A statement that took 400 ms shows that 450 ms are too few.
  control.NoteEnd(2, ending(2, 400).limit, at(400));
  chosen = control.Choose({ending(3, 500), ending(4, 850), ending(6, 1100)}, 1, at(400));
  EXPECT_THAT(chosen.preferred, ElementsAre(3, 6));
}

TEST_F(StatementTest, AStoppedWriteEndsAndDoesNotCommit) {
  const std::string write = absl::StrCat("CREATE (n) WITH n ", kEndless);
  const Client& timed_out = Ask(Query(write, 20));
  Client& gone = Ask(Query(write));
  const Client& terminated = Ask(Query(write));
  Run(10);
  ASSERT_EQ(Show().statements_size(), 3);
  const v1::RunningStatement shown = Show().statements(2);
  EXPECT_EQ(shown.text(), write);
  EXPECT_EQ(shown.elapsed_ms(), 10u);
  EXPECT_EQ(Terminate(shown.id()), "Transaction terminated.");
  gone.gone = true;
  Run(110);
  ExpectIdle();
  EXPECT_EQ(Terminate(shown.id()), "Transaction not found.");
  EXPECT_EQ(timed_out.error().reason(), v1::TIMED_OUT);
  EXPECT_THAT(timed_out.error().message(), HasSubstr("no effect"));
  EXPECT_EQ(terminated.error().reason(), v1::TERMINATED);
  EXPECT_TRUE(shards_.sent.empty());
  EXPECT_EQ(gateway().work().stopped_total, 3u);
}

TEST_F(StatementTest, NothingIsCommittedForAClientThatHasJustGone) {
  Ask(Query("CREATE (n) WITH n UNWIND range(1, 10000) AS x RETURN count(x)")).gone = true;
  Run(50);
  EXPECT_TRUE(shards_.sent.empty());
  ExpectIdle();
}

TEST_F(StatementTest, ASlowStatementIsLoggedShortenedAndWithoutParameters) {
  options_.slow_statement = Duration::Milliseconds(10);
  Ask(Query("RETURN 1"));
  std::string text = absl::StrCat(kEndless, " //");
  while (text.size() < 2 * statement::kShownTextBytesMax) text += "\xc3\xa4";
  Ask(WithText(Query(text, 20), "secret"));
  Run(100);
  ASSERT_EQ(log_.lines.size(), 1u);
  EXPECT_THAT(log_.lines[0], HasSubstr("slow statement node1-transaction-"));
  EXPECT_THAT(log_.lines[0], HasSubstr(absl::StrCat("TIMED_OUT: ", kEndless)));
  EXPECT_THAT(log_.lines[0], testing::EndsWith("\xc3\xa4..."));
  EXPECT_THAT(log_.lines[0], Not(HasSubstr("secret")));
  EXPECT_LT(log_.lines[0].size(), statement::kShownTextBytesMax + 100);
}

}  // namespace
}  // namespace graphdb::cluster
