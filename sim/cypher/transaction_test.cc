// Transactions of several statements on a simulated cluster. The first part has one test for each
// anomaly of the LDBC ACID suite, with the interleaving that would show it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "sim/cypher/test_cluster.h"
#include "sim/env/mutants_on.h"

namespace graphdb::sim {
namespace {

constexpr int64_t kFailed = -1;

int64_t NumberIn(const v1::ClientResponse& response) {
  EXPECT_EQ(response.error().message(), "");
  const auto& rows = response.rows().rows();
  return rows.size() == 1 ? rows[0].values(0).int_value() : kFailed;
}

class Txn {
 public:
  Txn(TestCluster& cluster, uint32_t node, uint32_t timeout_ms = 30'000)
      : cluster_(cluster), node_(node) {
    begin_.mutable_begin();
    begin_.set_session(static_cast<uint64_t>(cluster.world().now().nanoseconds()));
    begin_.set_sequence(1);
    begin_.set_timeout_ms(timeout_ms);
    ref_.set_id(cluster.Call(node_, begin_).response.transaction_id());
    EXPECT_NE(ref_.id(), "");
  }

  v1::ClientResponse Try(const std::string& text) {
    v1::ClientRequest request;
    request.mutable_query()->set_text(text);
    return Send(request);
  }
  int64_t Run(const std::string& text) { return NumberIn(Try(text)); }

  v1::ClientResponse Commit() {
    v1::ClientRequest request;
    request.mutable_commit();
    return Send(request);
  }
  // The only acceptable failure is a conflict.
  bool Commits() { return Succeeded(Commit()); }
  bool HasCommittedAccordingTo(uint32_t node) {
    v1::ClientRequest request = begin_;
    request.mutable_commit();
    request.set_retry(true);
    request.set_attempt(1);
    return Succeeded(cluster_.Call(NodeId(node), request).response);
  }
  void Rollback() {
    v1::ClientRequest request;
    request.mutable_rollback();
    EXPECT_TRUE(Succeeded(Send(request)));
  }
  // Runs the statement, and meanwhile discards the rows of the step that lies `back` before it.
  v1::ClientResponse TryAndDiscard(const std::string& text, uint64_t back = 0) {
    v1::ClientRequest discard;
    discard.mutable_discard();
    *discard.mutable_transaction() = ref_;
    discard.mutable_transaction()->set_step(ref_.step() + 1 - back);
    World& world = cluster_.world();
    for (int64_t ms = 1; ms <= 20; ++ms) {
      world.loop().After(Duration::Milliseconds(ms), world.ClientLife(1), "test.discard",
                         [&world, node = node_, discard] {
                           world.Call(1, node, discard, false, [](const CallResult&) {});
                         });
    }
    return Try(text);
  }
  v1::ClientResponse Send(v1::ClientRequest request) {
    ref_.set_step(ref_.step() + 1);
    *request.mutable_transaction() = ref_;
    return cluster_.Call(node_, request).response;
  }
  void LoseAStep() { ref_.set_step(ref_.step() + 1); }

 private:
  static bool Succeeded(const v1::ClientResponse& response) {
    if (response.error().code() == 0) return true;
    EXPECT_EQ(response.error().reason(), v1::CONFLICT) << response.error().message();
    return false;
  }

  TestCluster& cluster_;
  const NodeId node_;
  v1::ClientRequest begin_;
  v1::TransactionRef ref_;
};

constexpr char kA[] = "MATCH (p:P {id: 1}) ";
constexpr char kB[] = "MATCH (p:P {id: 2}) ";
constexpr char kReadA[] = "MATCH (p:P {id: 1}) RETURN p.v";
constexpr char kReadB[] = "MATCH (p:P {id: 2}) RETURN p.v";
constexpr char kSum[] = "MATCH (p:P) RETURN sum(p.v)";

std::string Set(const char* match, int value) {
  return match + ("SET p.v = " + std::to_string(value));
}

class TransactionTest : public ::testing::Test {
 protected:
  // Separate statements, so that the nodes lie in different shards.
  TransactionTest() {
    for (int id = 1; id <= 4; ++id) Run("CREATE (:P {id: " + std::to_string(id) + ", v: 1})");
    Run("MATCH (a:P), (b:P) WHERE b.id = a.id % 4 + 1 CREATE (a)-[:KNOWS]->(b)");
  }
  ~TransactionTest() override { SetActiveMutant(""); }

  v1::ClientResponse Try(const std::string& text) {
    v1::ClientRequest request;
    request.mutable_query()->set_text(text);
    return cluster_.Call(NodeId(2), request).response;
  }
  int64_t Run(const std::string& text) { return NumberIn(Try(text)); }

  Txn Begin(uint32_t node) { return {cluster_, node}; }

  TestCluster cluster_;
};

TEST_F(TransactionTest, AtomicityOfCommit) {
  Txn t = Begin(0);
  t.Run(Set(kA, 10));
  t.Run(kB + std::string("CREATE (p)-[:KNOWS]->(:P {id: 5, v: 100})"));
  EXPECT_EQ(t.Run(kSum), 113);
  EXPECT_EQ(Run(kSum), 4);
  EXPECT_TRUE(t.Commits());
  EXPECT_EQ(Run(kSum), 113);
}

TEST_F(TransactionTest, AtomicityOfRollback) {
  Txn t = Begin(0);
  t.Run(Set(kA, 10));
  t.Run("CREATE (:P {v: 100})");
  t.Rollback();
  EXPECT_FALSE(t.Commits());
  EXPECT_EQ(Run(kSum), 4);
}

TEST_F(TransactionTest, NoDirtyWriteG0) {
  Txn t = Begin(0);
  Txn u = Begin(1);
  t.Run(Set(kA, 10));
  u.Run(Set(kA, 20));
  u.Run(Set(kB, 20));
  t.Run(Set(kB, 10));
  EXPECT_TRUE(t.Commits());
  const int64_t last = u.Commits() ? 20 : 10;
  EXPECT_EQ(Run(kReadA), last);
  EXPECT_EQ(Run(kReadB), last);
}

TEST_F(TransactionTest, NoAbortedReadG1a) {
  Txn t = Begin(0);
  t.Run(Set(kA, 2));
  EXPECT_EQ(Begin(0).Run(kReadA), 1);
  t.Rollback();
  EXPECT_EQ(Begin(0).Run(kReadA), 1);
}

TEST_F(TransactionTest, NoIntermediateReadG1b) {
  Txn t = Begin(0);
  t.Run(Set(kA, 2));
  EXPECT_EQ(Begin(0).Run(kReadA), 1);
  t.Run(Set(kA, 3));
  EXPECT_TRUE(t.Commits());
  EXPECT_EQ(Begin(1).Run(kReadA), 3);
}

TEST_F(TransactionTest, NoCircularInformationFlowG1c) {
  Txn t = Begin(0);
  Txn u = Begin(1);
  t.Run(Set(kA, 10));
  u.Run(Set(kB, 20));
  EXPECT_EQ(t.Run(kReadB), 1);
  EXPECT_EQ(u.Run(kReadA), 1);
  EXPECT_TRUE(t.Commits());
  EXPECT_FALSE(u.Commits());
}

TEST_F(TransactionTest, NoItemManyPreceders) {
  Txn t = Begin(0);
  EXPECT_EQ(t.Run(kReadA), 1);
  Run(Set(kA, 2));
  EXPECT_EQ(t.Run(kReadA), 1);
  EXPECT_TRUE(t.Commits());
}

TEST_F(TransactionTest, NoPredicateManyPreceders) {
  const std::string likes = kA + std::string("MATCH (p)<-[:LIKES]-(q) RETURN count(q)");
  Txn t = Begin(0);
  EXPECT_EQ(t.Run(likes), 0);
  Run(kA + std::string("CREATE (p)<-[:LIKES]-()"));
  EXPECT_EQ(t.Run(likes), 0);
  EXPECT_EQ(Run(likes), 1);
}

TEST_F(TransactionTest, NoObservedTransactionVanishes) {
  Run("MATCH (p:P) SET p.v = 2");
  Txn t = Begin(0);
  EXPECT_EQ(t.Run(kReadA), 2);
  Run("MATCH (p:P) SET p.v = 3");
  EXPECT_EQ(t.Run(kA + std::string("MATCH (p)-[:KNOWS*1..4]->(q) RETURN sum(q.v)")), 8);
}

TEST_F(TransactionTest, NoFracturedRead) {
  Txn t = Begin(0);
  EXPECT_EQ(t.Run(kReadA), 1);
  Txn u = Begin(1);
  u.Run(Set(kA, 2));
  u.Run(Set(kB, 2));
  EXPECT_TRUE(u.Commits());
  EXPECT_EQ(t.Run(kReadB), 1);
}

TEST_F(TransactionTest, NoLostUpdate) {
  Txn t = Begin(0);
  Txn u = Begin(1);
  for (Txn* each : {&t, &u}) each->Run(kA + std::string("SET p.v = p.v + 1"));
  EXPECT_TRUE(t.Commits());
  EXPECT_FALSE(u.Commits());
  EXPECT_EQ(Run(kReadA), 2);
}

// Each of these reads is planned in another way. Every one must be validated at the commit.
TEST_F(TransactionTest, NoWriteSkew) {
  Run("CREATE INDEX FOR (p:P) ON (p.on)");
  const char* const reads[] = {"MATCH (n) RETURN count(n)",
                               "MATCH (p:P) RETURN count(*)",
                               "MATCH (p:P) WHERE p.v > 0 RETURN sum(p.v)",
                               "MATCH (p:P {on: date('2024-02-29')}) RETURN count(p)",
                               "MATCH ()-[r]->() RETURN count(r)",
                               "MATCH ()-[r:KNOWS]->() RETURN count(*)",
                               "MATCH (p:P {id: 1})-[:KNOWS]->() RETURN count(*)",
                               "MATCH (p:P {id: 1})-[*1..2]->(q) RETURN count(DISTINCT q)",
                               "CALL db.labels() YIELD label RETURN count(label)"};
  const std::string write =
      kA + std::string("CREATE (p)-[:KNOWS]->(:P {v: 1, on: date('2024-02-29')})");
  for (const char* read : reads) {
    Txn t = Begin(0);
    t.Run(read);
    Run(write);
    t.Run("CREATE (:Conclusion)");
    EXPECT_FALSE(t.Commits()) << read;
  }
}

TEST_F(TransactionTest, AFailedStatementEndsTheTransaction) {
  Txn t = Begin(0);
  t.Run(Set(kA, 10));
  EXPECT_NE(t.Try("RETURN 1 / 0").error().code(), 0);
  EXPECT_FALSE(t.Commits());
  EXPECT_EQ(Run(kReadA), 1);
}

TEST_F(TransactionTest, ItIsRolledBackWhenItsTimeIsUp) {
  Txn t(cluster_, 0, 1'000);
  t.Run(Set(kA, 10));
  EXPECT_EQ(Try("SHOW TRANSACTIONS").rows().rows_size(), 2);
  cluster_.RunFor(Duration::Seconds(2));
  EXPECT_EQ(Try("SHOW TRANSACTIONS").rows().rows_size(), 1);
  EXPECT_FALSE(t.Commits());
}

TEST_F(TransactionTest, ItDoesNotCommitWithoutOneOfItsSteps) {
  for (const bool mutated : {false, true}) {
    SetActiveMutant(mutated ? "rule-T9.steps-in-order" : "");
    Txn t = Begin(0);
    t.Run(Set(kA, 10));
    t.LoseAStep();
    EXPECT_EQ(t.Commits(), mutated);
  }
}

TEST_F(TransactionTest, AnotherNodeSettlesTheOutcome) {
  Txn t = Begin(0);
  t.Run(Set(kA, 10));
  EXPECT_TRUE(t.Commits());
  EXPECT_TRUE(t.HasCommittedAccordingTo(1));
  Txn late = Begin(0);
  late.Run(Set(kA, 20));
  EXPECT_FALSE(late.HasCommittedAccordingTo(1));
  EXPECT_NE(late.Commit().error().code(), 0);
  EXPECT_EQ(Run(kReadA), 10);
}

constexpr char kManyRows[] =
    "UNWIND range(1, 20000) AS i MATCH (p:P {id: 1 + i % 4})-[:KNOWS]->(q) RETURN q.id";

TEST_F(TransactionTest, ADiscardEndsAReadButNotItsTransaction) {
  Txn t = Begin(0);
  t.Run(Set(kA, 10));
  const v1::ClientResponse read = t.TryAndDiscard(kManyRows);
  EXPECT_EQ(read.error().message(), "");
  EXPECT_LT(read.rows().rows_size(), 20000);
  EXPECT_EQ(t.Run(kReadA), 10);
  EXPECT_TRUE(t.Commits());
  EXPECT_EQ(Run(kReadA), 10);
}

TEST_F(TransactionTest, ADiscardAffectsNeitherALaterStepNorAWrite) {
  Txn t = Begin(0);
  t.Run(kReadA);
  EXPECT_EQ(t.TryAndDiscard(kManyRows, /*back=*/1).rows().rows_size(), 20000);
  const std::string write = "UNWIND range(1, 5000) AS i MATCH (p:P {id: 1}) CREATE (:Q) RETURN i";
  EXPECT_EQ(t.TryAndDiscard(write).rows().rows_size(), 5000);
  EXPECT_TRUE(t.Commits());
  EXPECT_EQ(Run("MATCH (q:Q) RETURN count(q)"), 5000);
}

TEST_F(TransactionTest, BatchesBeforeADamagedRowStayCommitted) {
  cluster_.world().csv_files().Put("v.csv", SimCsvFiles::Rows(2999, {"x"}), /*damaged=*/true);
  const std::string load = "LOAD CSV FROM 'file:///v.csv' AS r CALL (r) { CREATE (:Q {v: r[0]}) }";
  EXPECT_NE(Try(load).error().code(), 0);
  EXPECT_EQ(Run("MATCH (q:Q) RETURN count(q)"), 0);
  EXPECT_EQ(Try(load + " IN TRANSACTIONS OF 1500 ROWS").error().reason(), v1::PARTIALLY_APPLIED);
  EXPECT_EQ(Run("MATCH (q:Q) RETURN count(q)"), 1500);
}

TEST_F(TransactionTest, AStatementThatWaitsForADownloadTimesOutWithoutEffect) {
  v1::ClientRequest request;
  request.mutable_query()->set_text("LOAD CSV FROM 'http://silent/v.csv' AS r CREATE (:Q)");
  request.set_timeout_ms(500);
  EXPECT_EQ(cluster_.Call(NodeId(2), request).response.error().reason(), v1::TIMED_OUT);
  cluster_.world().csv_files().Put("http://silent/v.csv", SimCsvFiles::Rows(3, {"x"}));
  EXPECT_EQ(Try(request.query().text()).error().message(), "");
  EXPECT_EQ(Run("MATCH (q:Q) RETURN count(q)"), 3);
}

// The transaction begins at once, and commits when all work in the background has ended.
TEST_F(TransactionTest, NoConflictWithTheRemovalOfUniqueKeys) {
  const auto commits_after_drop = [this](const std::string& mutant) {
    Run("CREATE CONSTRAINT c FOR (p:P) REQUIRE p.id IS UNIQUE");
    SetActiveMutant(mutant);
    Run("DROP CONSTRAINT c");
    Txn t = Begin(2);
    t.Run("MATCH (p:P) SET p.id = p.id + 10");
    cluster_.RunFor(Duration::Seconds(10));
    return t.Commits();
  };
  EXPECT_TRUE(commits_after_drop(""));
  EXPECT_FALSE(commits_after_drop("rule-X7.statement-awaits-removal"));
}

// With txn.check_constraints: statement.
class StatementCheckTest : public ::testing::Test {
 protected:
  static constexpr char kAda[] = "CREATE (:User {email: 'ada'})";
  static constexpr char kBob[] = "CREATE (:User {email: 'bob'})";

  StatementCheckTest() {
    cluster_.Query("CREATE CONSTRAINT FOR (u:User) REQUIRE u.email IS UNIQUE");
    cluster_.Query("CREATE CONSTRAINT FOR ()-[p:PAID]-() REQUIRE p.id IS UNIQUE");
    cluster_.Query("CREATE CONSTRAINT FOR (s:Seat) REQUIRE (s.row, s.place) IS KEY");
    cluster_.Query("CREATE CONSTRAINT FOR (s:Seat) REQUIRE s.row IS :: INTEGER");
    cluster_.Query("CREATE (:User {email: 'ada'})-[:PAID {id: 1}]->(:Seat {row: 1, place: 1})");
  }

  // The first error of a transaction, after "statement N: " or "commit: ". Nothing if it commits.
  std::string ErrorOf(const std::vector<std::string>& texts) {
    Txn t(cluster_, 1);
    for (size_t i = 0; i <= texts.size(); ++i) {
      const v1::ErrorInfo error = (i < texts.size() ? t.Try(texts[i]) : t.Commit()).error();
      if (error.code() == 0) continue;
      EXPECT_EQ(error.reason(), v1::CONSTRAINT) << error.message();
      if (i == texts.size()) return "commit: " + error.message();
      EXPECT_FALSE(t.Commits());
      return "statement " + std::to_string(i + 1) + ": " + error.message();
    }
    return "";
  }

  TestCluster cluster_{
      {}, [](cluster::NodeOptions* options) { options->checks_statements = true; }, {3, 3}};
};

TEST_F(StatementCheckTest, ADuplicateFailsItsStatementAndOtherViolationsTheCommit) {
  const std::pair<std::vector<std::string>, std::string> cases[] = {
      {{kAda}, "statement 1: Node.* already exists with label `User` and property `email` = 'ada'"},
      {{kBob, kBob}, "statement 2: Node.* already exists"},
      {{kBob, "MATCH (u:User {email: 'ada'}) SET u.email = 'bob'"}, "statement 2: "},
      {{"CREATE (:Guest {email: 'ada'})", "MATCH (g:Guest) SET g:User"}, "statement 2: "},
      {{"UNWIND range(0, 2500) AS i CREATE (:User {email: i % 2500})"}, "statement 1: "},
      {{"CREATE ()-[:PAID {id: 1.0}]->()"}, "statement 1: Relationship.* exists with type `PAID`"},
      {{"CREATE (:Seat {row: 1})", "MATCH (s:Seat) SET s.place = 1"}, "statement 2: "},
      {{"CREATE (:Seat {row: 1})"}, "commit: .* must have the properties"},
      {{"CREATE (:Seat {row: 'a', place: 1})"}, "commit: .* to be of type"},
  };
  for (const auto& [texts, error] : cases) {
    EXPECT_THAT(ErrorOf(texts), testing::ContainsRegex("^" + error)) << texts.back();
  }
  EXPECT_EQ(ErrorOf({"CREATE (:Seat {row: 'a'})",
                     "MATCH (s:Seat {row: 'a'}) SET s.row = 2, s.place = 1"}),
            "");
  EXPECT_EQ(
      ErrorOf({"MATCH (u:User) DETACH DELETE u", kAda, kBob, "CREATE ()-[:PAID {id: 1}]->()",
               "MATCH (u:User) SET u.email = CASE u.email WHEN 'ada' THEN 'bob' ELSE 'ada' END"}),
      "");
}

TEST_F(StatementCheckTest, ABatchIsCheckedToo) {
  v1::ClientRequest request;
  auto& node = *request.mutable_batch()->add_ops()->mutable_create_node();
  node.add_labels("User");
  v1::MapEntry& email = *node.mutable_properties()->add_entries();
  email.set_key("email");
  email.mutable_value()->set_string_value("ada");
  EXPECT_EQ(Txn(cluster_, 1).Send(request).error().reason(), v1::CONSTRAINT);
}

TEST_F(StatementCheckTest, OnlyOneOfTwoTransactionsTakesAValue) {
  Txn first(cluster_, 0);
  Txn second(cluster_, 1);
  first.Run(kBob);
  second.Run(kBob);
  EXPECT_TRUE(first.Commits());
  EXPECT_FALSE(second.Commits());
  EXPECT_THAT(ErrorOf({kBob}), testing::StartsWith("statement 1: "));
}

// The statement would have failed at the timestamp of the commit.
TEST_F(StatementCheckTest, AValueThatIsGivenUpAgainIsStillValidated) {
  Txn t(cluster_, 0);
  t.Run("CREATE (:User:Mine {email: 'bob'})");
  t.Run("MATCH (u:Mine) SET u.email = 'eve'");
  cluster_.Query(kBob);
  EXPECT_FALSE(t.Commits());
}

// The duplicate in the snapshot and the constraint have never existed at the same time.
TEST_F(StatementCheckTest, AConstraintThatIsYoungerThanTheSnapshotGivesNoFalseViolation) {
  cluster_.Query("CREATE (:Tag {name: 'gone'}), (:Tag {name: 'kept'})");
  Txn gone(cluster_, 0);
  Txn kept(cluster_, 0);
  cluster_.Query("MATCH (t:Tag {name: 'gone'}) DELETE t");
  cluster_.Query("CREATE CONSTRAINT FOR (t:Tag) REQUIRE t.name IS UNIQUE");
  EXPECT_EQ(gone.Try("CREATE (:Tag {name: 'gone'})").error().reason(), v1::CONFLICT);
  EXPECT_EQ(kept.Try("CREATE (:Tag {name: 'kept'})").error().reason(), v1::CONSTRAINT);
}

}  // namespace
}  // namespace graphdb::sim
