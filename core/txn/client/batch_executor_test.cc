// Element operations over a toy cluster of three shards: what a client asks and
// hears, transactions that see their own writes, and exactly once.
#include "core/txn/client/batch_executor.h"

#include <google/protobuf/text_format.h>

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/shard/planted.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/testing/toy_cluster.h"
#include "gtest/gtest.h"

namespace graphdb::txn {
namespace {

class BatchExecutorTest : public testing::Test {
 protected:
  BatchExecutorTest() : cluster_(Options()), gateway_(cluster_.AddGateway()) { PlantMutant(""); }

  static ToyOptions Options() {
    ToyOptions options;
    options.seed = 5;
    options.leader.read_entries_max = 4;  // lists of relationships come in pages
    return options;
  }
  v1::ClientResponse Run(const std::string& ops, uint64_t sequence = 0, bool retry = false) {
    v1::ClientRequest request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(ops, request.mutable_batch()));
    if (sequence != 0) request.set_session(77);
    request.set_sequence(sequence);
    request.set_retry(retry);
    return Execute(gateway_.manager(), request);
  }
  v1::ClientResponse RunWithin(const TransactionLimits& limits, const std::string& ops) {
    v1::ClientRequest request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(ops, request.mutable_batch()));
    TransactionManager manager(gateway_, Random(cluster_.Draw()), limits);
    return Execute(manager, request);
  }
  v1::ClientResponse Execute(TransactionManager& manager, const v1::ClientRequest& request) {
    std::optional<v1::ClientResponse> response;
    Spawn(ExecuteBatch(manager, request), [&](v1::ClientResponse r) { response = std::move(r); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return response.has_value(); }, Duration::Seconds(30)));
    return *response;
  }
  absl::Status RunBody(TransactionManager& manager, const TransactionManager::Body& body) {
    absl::Status ended = absl::UnknownError("not yet");
    bool done = false;
    Spawn(manager.Run({}, body), [&](const absl::StatusOr<RunOutcome>& outcome) {
      ended = outcome.status();
      done = true;
    });
    EXPECT_TRUE(cluster_.RunUntil([&] { return done; }, Duration::Seconds(30)));
    return ended;
  }

  ToyCluster cluster_;
  ToyGateway& gateway_;
};

constexpr char kPair[] =
    "ops { create_node { labels: 'B' labels: 'A' id: 1 } } ops { create_node { id: 2 } } "
    "ops { create_edge { type: 'KNOWS' start { created_by_op: 0 } end { id: 2 } "
    "      properties { entries { key: 'w' value { int_value: 3 } } } } }";

TEST_F(BatchExecutorTest, CreatesReadsAndExpandsOverShards) {
  const v1::ClientResponse made = Run(kPair);
  ASSERT_EQ(made.error().code(), 0) << made.error().message();
  EXPECT_GT(made.commit_timestamp(), 0u);
  const uint64_t edge = made.batch().results(2).edge().id();
  EXPECT_NE(edge, 0u);
  const v1::ClientResponse read =
      Run("ops { get_node { id: 1 } } ops { expand { id: 2 direction: INCOMING } } "
          "ops { get_node { id: 9 } } ops { expand { id: 1 direction: BOTH type: 'HATES' } }");
  ASSERT_EQ(read.error().code(), 0) << read.error().message();
  EXPECT_EQ(read.batch().results(0).node().labels(0), "A");
  ASSERT_EQ(read.batch().results(1).edges().edges_size(), 1);
  const v1::RelationshipValue& seen = read.batch().results(1).edges().edges(0);
  EXPECT_EQ(seen.id(), edge);
  EXPECT_EQ(seen.properties().entries(0).value().int_value(), 3);
  EXPECT_EQ(read.batch().results(2).result_case(), v1::ElementResult::RESULT_NOT_SET);
  EXPECT_EQ(read.batch().results(3).edges().edges_size(), 0);
}

TEST_F(BatchExecutorTest, IdsThatTheClusterChoosesKeepClearOfNamedOnes) {
  // Where the toy's allocator begins, and more of them than a transaction has attempts.
  constexpr uint64_t kFirst = 1000, kLast = 1039;
  for (uint64_t id = kFirst; id <= kLast; ++id) {
    Run(absl::StrCat("ops { create_node { id: ", id, " } }"));
  }
  const v1::ClientResponse made = Run("ops { create_node {} } ops { create_node {} }");
  ASSERT_EQ(made.error().code(), 0) << made.error().message();
  EXPECT_GT(made.batch().results(0).node().id(), kLast);
  EXPECT_GT(made.batch().results(1).node().id(), kLast);
}

TEST_F(BatchExecutorTest, ABatchSeesItsOwnWrites) {
  const v1::ClientResponse response =
      Run("ops { create_node { id: 1 } } ops { add_integer { id: 1 property: 'n' delta: 5 } } "
          "ops { append_to_list { id: 1 property: 'l' item { int_value: 1 } } } "
          "ops { append_to_list { id: 1 property: 'l' item { int_value: 2 } } } "
          "ops { create_edge { type: 'SELF' start { id: 1 } end { id: 1 } } } "
          "ops { expand { id: 1 direction: BOTH } } ops { get_node { id: 1 } }");
  ASSERT_EQ(response.error().code(), 0) << response.error().message();
  EXPECT_EQ(response.batch().results(1).value().int_value(), 5);
  EXPECT_EQ(response.batch().results(3).value().list_value().items_size(), 1);
  EXPECT_EQ(response.batch().results(5).edges().edges_size(), 1) << "a loop is listed once";
  EXPECT_EQ(response.batch().results(6).node().properties().entries_size(), 2);
}

TEST_F(BatchExecutorTest, ABatchSeesItsOwnDeletes) {
  const v1::ClientResponse made = Run(kPair);
  const uint64_t edge = made.batch().results(2).edge().id();
  const v1::ClientResponse response =
      Run(absl::StrCat("ops { delete_edge { id: ", edge, " } } ops { get_edge { id: ", edge,
                       " } } ops { expand { id: 1 direction: OUTGOING } } "
                       "ops { expand { id: 2 direction: BOTH type: 'KNOWS' } } "
                       "ops { delete_node { id: 2 detach: true } } ops { get_node { id: 2 } }"));
  ASSERT_EQ(response.error().code(), 0) << response.error().message();
  EXPECT_EQ(response.batch().results(1).result_case(), v1::ElementResult::RESULT_NOT_SET);
  EXPECT_EQ(response.batch().results(2).edges().edges_size(), 0);
  EXPECT_EQ(response.batch().results(3).edges().edges_size(), 0);
  EXPECT_EQ(response.batch().results(5).result_case(), v1::ElementResult::RESULT_NOT_SET);
}

TEST_F(BatchExecutorTest, ConstraintsAreRefusedWithTheirReason) {
  ASSERT_EQ(Run(kPair).error().code(), 0);
  EXPECT_EQ(Run("ops { create_node { id: 1 } }").error().reason(), v1::CONSTRAINT);
  EXPECT_EQ(Run("ops { delete_node { id: 2 } }").error().reason(), v1::CONSTRAINT);
  EXPECT_EQ(Run("ops { create_edge { type: 'T' start { id: 1 } end { id: 9 } } }").error().reason(),
            v1::CONSTRAINT);
  EXPECT_EQ(Run("ops { add_integer { id: 1 property: 'n' delta: -1 } }").error().reason(),
            v1::CONSTRAINT);
  EXPECT_EQ(Run("ops { update_node { id: 9 } }").error().reason(), v1::NO_SUCH_ELEMENT);
  EXPECT_EQ(Run("ops { create_edge { type: 'T' start { created_by_op: 3 } end { id: 1 } } }")
                .error()
                .code(),
            static_cast<int>(absl::StatusCode::kInvalidArgument));
  const v1::ClientResponse gone = Run("ops { delete_node { id: 2 detach: true } }");
  EXPECT_EQ(gone.error().code(), 0) << gone.error().message();
  const v1::ClientResponse left = Run("ops { expand { id: 1 direction: BOTH } }");
  EXPECT_EQ(left.batch().results(0).edges().edges_size(), 0);
}

TEST_F(BatchExecutorTest, ARelationshipThatIsTakenAwayAgainNeedsItsNodesToo) {
  ASSERT_EQ(Run(kPair).error().code(), 0);
  const v1::ClientResponse refused =
      Run("ops { create_edge { type: 'T' start { id: 1 } end { id: 9 } } } "
          "ops { delete_node { id: 1 detach: true } }");
  EXPECT_EQ(refused.error().reason(), v1::CONSTRAINT) << refused.ShortDebugString();
  const v1::ClientResponse good =
      Run("ops { create_node { id: 9 } } ops { create_edge { type: 'T' start { id: 1 } end { id: 9 "
          "} } } ops { delete_node { id: 9 detach: true } }");
  EXPECT_EQ(good.error().code(), 0) << good.error().message();
}

TEST_F(BatchExecutorTest, ANodeMayGoBeforeARelationshipOfTheSameTransaction) {
  ASSERT_EQ(Run(kPair).error().code(), 0);
  const std::string edge = "ops { create_edge { type: 'T' start { id: 8 } end { id: 9 } } } ";
  const std::string gone = "ops { delete_node { id: 8 } } ";
  const std::string nodes = "ops { create_node { id: 8 } } ops { create_node { id: 9 } } ";
  const std::string detach = "ops { delete_node { id: 9 detach: true } }";
  const v1::ClientResponse good = Run(nodes + edge + gone + detach);
  EXPECT_EQ(good.error().code(), 0) << good.error().message();
  const v1::ClientResponse refused = Run(nodes + gone + edge + detach);
  EXPECT_EQ(refused.error().reason(), v1::CONSTRAINT) << "it was made when the node had gone";
}

TEST_F(BatchExecutorTest, NoRelationshipIsOfATypeThatIsTooLong) {
  ASSERT_EQ(Run(kPair).error().code(), 0);
  const std::string type(70'000, 'T');
  const v1::ClientResponse response =
      Run(absl::StrCat("ops { expand { id: 1 direction: BOTH type: '", type, "' } }"));
  ASSERT_EQ(response.error().code(), 0) << response.error().message();
  EXPECT_EQ(response.batch().results(0).edges().edges_size(), 0);
}

TEST_F(BatchExecutorTest, ABatchCreatesANodeOnce) {
  const v1::ClientResponse twice =
      Run("ops { create_node { id: 1 } } ops { create_node { id: 1 labels: 'Second' } }");
  EXPECT_EQ(twice.error().reason(), v1::CONSTRAINT) << twice.ShortDebugString();
  EXPECT_FALSE(Run("ops { get_node { id: 1 } }").batch().results(0).has_node());
}

TEST_F(BatchExecutorTest, UpdatesAndDeletesRelationships) {
  const uint64_t edge = Run(kPair).batch().results(2).edge().id();
  const std::string id = std::to_string(edge);
  EXPECT_EQ(Run("ops { update_edge { id: " + id +
                " set { entries { key: 'w' } entries { key: 'x' value { int_value: 1 } } } } }")
                .error()
                .code(),
            0);
  const v1::ClientResponse read = Run("ops { get_edge { id: " + id + " } }");
  ASSERT_EQ(read.batch().results(0).edge().properties().entries_size(), 1);
  EXPECT_EQ(read.batch().results(0).edge().properties().entries(0).key(), "x");
  EXPECT_EQ(Run("ops { delete_edge { id: " + id + " } }").error().code(), 0);
  EXPECT_EQ(Run("ops { get_edge { id: " + id + " } }").batch().results(0).result_case(),
            v1::ElementResult::RESULT_NOT_SET);
}

TEST_F(BatchExecutorTest, ARetryIsToldWhatTheFirstAttemptWas) {
  const v1::ClientResponse first = Run(kPair, 1);
  ASSERT_EQ(first.error().code(), 0);
  const v1::ClientResponse again = Run(kPair, 1, true);
  EXPECT_EQ(again.SerializeAsString(), first.SerializeAsString());
  // Without the flag, too, it commits once.
  const v1::ClientResponse plain = Run("ops { add_integer { id: 1 property: 'n' delta: 1 } }", 2);
  const v1::ClientResponse copy = Run("ops { add_integer { id: 1 property: 'n' delta: 1 } }", 2);
  EXPECT_EQ(copy.batch().results(0).value().int_value(), 1);
  EXPECT_EQ(copy.commit_timestamp(), plain.commit_timestamp());
}

TEST_F(BatchExecutorTest, LimitsAreNamed) {
  TransactionLimits limits;
  limits.write_keys_max = 2;
  const v1::ErrorInfo refused =
      RunWithin(limits, "ops { create_node {} } ops { create_node {} } ops { create_node {} }")
          .error();
  EXPECT_EQ(refused.reason(), v1::LIMIT);
  EXPECT_NE(refused.message().find("txn.write_keys_max"), std::string::npos);
  EXPECT_EQ(refused.message().find("DELETE"), std::string::npos);
}

// A MERGE of many rows looks through all nodes for each of them.
TEST_F(BatchExecutorTest, WhatIsReadAgainCountsAndTravelsOnce) {
  std::string ops;
  for (int id = 1; id <= 50; ++id) absl::StrAppend(&ops, "ops { create_node { id: ", id, " } } ");
  ASSERT_EQ(Run(ops).error().code(), 0);
  TransactionLimits limits;
  limits.read_ranges_max = 20;    // the pages of one scan, four nodes each
  limits.commit_bytes_max = 100;  // a node and one range
  TransactionManager manager(gateway_, Random(1), limits);
  const TransactionManager::Body body =
      [](GraphTransaction& txn) -> Task<absl::StatusOr<std::string>> {
    const std::string any_label;
    for (int scan = 0; scan < 30; ++scan) {
      std::optional<std::string> cursor;
      do {
        const absl::StatusOr<ElementPage> page = co_await txn.ScanNodes(any_label, cursor);
        if (!page.ok()) co_return page.status();
        cursor = page->next;
      } while (cursor.has_value());
    }
    const graph::Node node;
    const absl::StatusOr<ElementId> made = co_await txn.CreateNode(node);
    if (!made.ok()) co_return made.status();
    co_return std::string();
  };
  const absl::Status status = RunBody(manager, body);
  EXPECT_TRUE(status.ok()) << status;
}

TEST_F(BatchExecutorTest, WhatIsWrittenAgainCountsOnce) {
  TransactionLimits limits;
  limits.write_bytes_max = 3000;
  const std::string text = absl::StrCat(" { entries { key: 't' value { string_value: '",
                                        std::string(1000, 'x'), "' } } } } } ");
  std::string ops = "ops { create_node { id: 1 } } ";
  for (int i = 0; i < 9; ++i) absl::StrAppend(&ops, "ops { update_node { id: 1 set", text);
  EXPECT_EQ(RunWithin(limits, ops).error().code(), 0);
  for (int i = 0; i < 3; ++i) absl::StrAppend(&ops, "ops { create_node { properties", text);
  const v1::ErrorInfo refused = RunWithin(limits, ops).error();
  EXPECT_EQ(refused.reason(), v1::LIMIT);
  EXPECT_NE(refused.message().find("txn.write_bytes_max"), std::string::npos);
}

TEST_F(BatchExecutorTest, WhoTakesLongerThanATransactionLivesIsToldAtOnce) {
  int runs = 0;
  const TransactionManager::Body body =
      [&](GraphTransaction& txn) -> Task<absl::StatusOr<std::string>> {
    ++runs;
    graph::Node node;
    node.id = ElementId(1);
    const absl::StatusOr<ElementId> made = co_await txn.CreateNode(node);
    if (!made.ok()) co_return made.status();
    co_await gateway_.Sleep(Duration::Seconds(40));
    co_return std::string();
  };
  std::optional<absl::Status> status;
  Spawn(gateway_.manager().Run({}, body),
        [&](const absl::StatusOr<RunOutcome>& outcome) { status = outcome.status(); });
  ASSERT_TRUE(cluster_.RunUntil([&] { return runs > 0; }, Duration::Seconds(1)));
  // The shards count by what they hear of others.
  std::string ops;
  for (int id = 2; id < 20; ++id) absl::StrAppend(&ops, "ops { create_node { id: ", id, " } } ");
  ASSERT_EQ(Run(ops).error().code(), 0);
  ASSERT_TRUE(cluster_.RunUntil([&] { return status.has_value(); }, Duration::Seconds(500)));
  EXPECT_EQ(runs, 1);
  EXPECT_EQ(status->code(), absl::StatusCode::kResourceExhausted) << *status;
  EXPECT_NE(status->message().find("txn.life"), std::string::npos) << *status;
}

// Whoever aborted it is out of the way by now: the time that it took is no reason.
TEST_F(BatchExecutorTest, WhoIsAbortedByAnotherRunsAgainHoweverLongItTook) {
  TransactionLimits limits;
  limits.life = Duration::Milliseconds(500);
  TransactionManager manager(gateway_, Random(cluster_.Draw()), limits);
  int runs = 0;
  const TransactionManager::Body body =
      [&](GraphTransaction& txn) -> Task<absl::StatusOr<std::string>> {
    graph::Node node;
    node.id = ElementId(1);
    const absl::StatusOr<ElementId> made = co_await txn.CreateNode(node);
    if (!made.ok()) co_return made.status();
    if (++runs > 1) co_return std::string();
    co_await gateway_.Sleep(Duration::Seconds(1));
    const Slot home = storage::SlotOfKey(storage::NodeKey(ElementId(1)));
    v1::ShardRequest abort;
    abort.mutable_question()->set_mode(v1::ABORT);
    v1::TxnId* const id = abort.mutable_question()->mutable_txn();
    id->set_start_ts(txn.start_ts().value());
    id->set_home_slot(home.value());
    id->set_session(1);
    id->set_sequence(1);
    const absl::StatusOr<v1::ShardResponse> answer =
        co_await gateway_.Send(cluster_.map().ShardOf(home), std::move(abort));
    if (!answer.ok()) co_return answer.status();
    EXPECT_EQ(answer->state().state(), v1::TXN_ABORTED) << answer->ShortDebugString();
    co_return std::string();
  };
  const absl::Status status = RunBody(manager, body);
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_EQ(runs, 2);
}

std::string Star(int leaves) {
  std::string ops = "ops { create_node { id: 1 } } ";
  for (int i = 0; i < leaves; ++i) {
    absl::StrAppend(
        &ops, "ops { create_node { id: ", 10 + i, " } } ops { create_edge { type: 'T' ",
        i % 2 == 0 ? "start { id: 1 } end { id: " : "end { id: 1 } start { id: ", 10 + i,
        " } properties { entries { key: 'i' value { int_value: ", i, " } } } } } ");
  }
  return ops;
}

TEST_F(BatchExecutorTest, ListsOfManyPagesAreWhole) {
  ASSERT_EQ(Run(Star(50)).error().code(), 0);
  // Two of them are this batch's own, and one is gone from the second page on.
  const v1::ClientResponse read =
      Run("ops { create_edge { type: 'T' start { id: 1 } end { id: 10 } } } "
          "ops { create_edge { type: 'T' start { id: 11 } end { id: 1 } } } "
          "ops { delete_node { id: 30 detach: true } } ops { expand { id: 1 direction: BOTH } }");
  ASSERT_EQ(read.error().code(), 0) << read.error().message();
  std::set<uint64_t> ids;
  std::set<int64_t> values;
  for (const v1::RelationshipValue& edge : read.batch().results(3).edges().edges()) {
    ids.insert(edge.id());
    if (edge.properties().entries_size() == 1) {
      values.insert(edge.properties().entries(0).value().int_value());
    }
  }
  EXPECT_EQ(read.batch().results(3).edges().edges_size(), 51);
  EXPECT_EQ(ids.size(), 51u) << "each once";
  EXPECT_EQ(values.size(), 49u) << "with its properties, from either side";
  EXPECT_EQ(values.count(20), 0u);
  EXPECT_EQ(Run("ops { delete_node { id: 1 detach: true } }").error().code(), 0);
}

TEST_F(BatchExecutorTest, ATooLargeDetachSaysHowToDeleteInParts) {
  ASSERT_EQ(Run(Star(50)).error().code(), 0);
  for (const size_t limit : {10, 60}) {  // below the relationships, and below their keys
    TransactionLimits limits;
    limits.write_keys_max = limit;
    const v1::ErrorInfo refused =
        RunWithin(limits, "ops { delete_node { id: 1 detach: true } }").error();
    EXPECT_EQ(refused.reason(), v1::LIMIT);
    const std::string& message = refused.message();
    EXPECT_NE(message.find("txn.write_keys_max"), std::string::npos) << message;
    EXPECT_NE(message.find("`MATCH (n)-[r]-() WHERE id(n) = 1 WITH r LIMIT 1000 DELETE r`"),
              std::string::npos)
        << message;
  }
}

TEST_F(BatchExecutorTest, ASinkThatRefusesEndsTheReading) {
  ASSERT_EQ(Run(Star(50)).error().code(), 0);
  int given = 0;
  absl::Status ended;
  const TransactionManager::Body body =
      [&](GraphTransaction& txn) -> Task<absl::StatusOr<std::string>> {
    ExpandSpec spec;
    spec.from.push_back(ElementId(1));
    const RelationshipSink sink = [&given](size_t, const graph::Relationship&) {
      return ++given < 6 ? absl::OkStatus() : absl::ResourceExhaustedError("enough");
    };
    ended = (co_await txn.Expand(std::move(spec), sink)).status();
    co_return std::string();
  };
  bool done = false;
  Spawn(gateway_.manager().Run({.read_only = true, .read_at = {}}, body),
        [&](absl::StatusOr<RunOutcome>) { done = true; });
  ASSERT_TRUE(cluster_.RunUntil([&] { return done; }, Duration::Seconds(30)));
  EXPECT_EQ(ended, absl::ResourceExhaustedError("enough"));
  EXPECT_EQ(given, 6);
}

// So that a node with more relationships than a transaction may read loses them in parts.
TEST_F(BatchExecutorTest, WhoeverHasEnoughReadsNoFurther) {
  ASSERT_EQ(Run(Star(50)).error().code(), 0);
  TransactionLimits limits;
  limits.read_keys_max = 10;
  TransactionManager manager(gateway_, Random(1), limits);
  for (const size_t enough : {size_t{0}, size_t{8}, SIZE_MAX}) {
    size_t given = 0;
    absl::Status ended;
    const TransactionManager::Body body =
        [&](GraphTransaction& txn) -> Task<absl::StatusOr<std::string>> {
      given = 0;
      ExpandSpec spec;
      spec.from.push_back(ElementId(1));
      spec.direction = graph::Direction::kIncoming;
      spec.enough = enough;
      const RelationshipSink sink = [&given](size_t, const graph::Relationship&) {
        ++given;
        return absl::OkStatus();
      };
      ended = (co_await txn.Expand(std::move(spec), sink)).status();
      co_return std::string();
    };
    (void)RunBody(manager, body);
    EXPECT_EQ(ended.ok(), enough != SIZE_MAX) << ended;
    if (ended.ok()) {
      EXPECT_EQ(given, enough);
    }
  }
}

TEST_F(BatchExecutorTest, ACursorGivesEachRelationshipOnceWithoutReadingProperties) {
  ASSERT_EQ(Run(Star(50)).error().code(), 0);
  const int all =
      Run("ops { expand { id: 1 direction: BOTH } }").batch().results(0).edges().edges_size();
  TransactionLimits limits;
  limits.read_keys_max = 10;  // fewer than the properties would take
  TransactionManager manager(gateway_, Random(1), limits);
  std::vector<RelationshipId> given;
  int calls = 0;
  const TransactionManager::Body body = [&](GraphTransaction& txn) -> AsyncOr<std::string> {
    ExpandSpec spec;
    spec.from.push_back(ElementId(1));
    spec.enough = 8;
    spec.properties = false;
    spec.cursor = std::make_shared<ExpandCursor>();
    const RelationshipSink sink = [&given](size_t, const graph::Relationship& relationship) {
      given.push_back(relationship.id);
      return absl::OkStatus();
    };
    for (bool more = true; more; more = spec.cursor->more, ++calls) {
      const absl::StatusOr<bool> expanded = co_await txn.Expand(spec, sink);
      if (!expanded.ok()) co_return expanded.status();
    }
    co_return std::string();
  };
  (void)RunBody(manager, body);
  EXPECT_GE(calls, 4);
  EXPECT_EQ(given.size(), static_cast<size_t>(all));
  std::sort(given.begin(), given.end());
  EXPECT_EQ(std::adjacent_find(given.begin(), given.end()), given.end());
}

TEST_F(BatchExecutorTest, WhatABatchAnswersIsBounded) {
  ASSERT_EQ(Run(Star(50)).error().code(), 0);
  TransactionLimits limits;
  limits.batch_result_bytes_max = 300;
  for (const char* ops :
       {"ops { expand { id: 1 direction: BOTH } }",
        "ops { expand { id: 1 direction: OUTGOING } } "
        "ops { get_node { id: 1 } } ops { expand { id: 1 direction: OUTGOING } }"}) {
    const v1::ErrorInfo refused = RunWithin(limits, ops).error();
    EXPECT_EQ(refused.reason(), v1::LIMIT);
    EXPECT_NE(refused.message().find("batch.result_bytes_max"), std::string::npos);
  }
}

// What is only read travels with the commit, too: long ranges made a message
// that no log takes, and the network stopped the node for it.
TEST_F(BatchExecutorTest, WhatACommitCarriesIsBounded) {
  TransactionLimits limits;
  limits.commit_bytes_max = 1000;
  const std::string expand = absl::StrCat("ops { expand { id: 1 direction: OUTGOING type: '",
                                          std::string(800, 'T'), "' } } ");
  ASSERT_EQ(Run("ops { create_node { id: 1 } }").error().code(), 0);
  EXPECT_EQ(RunWithin(limits, "ops { create_node { id: 2 } }").error().code(), 0);
  EXPECT_EQ(RunWithin(limits, expand).error().code(), 0) << "a reader commits nothing";
  const v1::ErrorInfo refused = RunWithin(limits, expand + "ops { create_node { id: 3 } }").error();
  EXPECT_EQ(refused.reason(), v1::LIMIT);
  EXPECT_NE(refused.message().find("txn.commit_bytes_max"), std::string::npos);
  EXPECT_EQ(Run("ops { get_node { id: 3 } }").batch().results(0).result_case(),
            v1::ElementResult::RESULT_NOT_SET);
}

}  // namespace
}  // namespace graphdb::txn
