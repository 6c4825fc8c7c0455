// Large, long and contended transactions over a toy cluster at cluster version 3.
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/index_key.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/unique_keys.h"
#include "core/txn/client/batch_executor.h"
#include "core/txn/testing/toy_cluster.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::txn {
namespace {

using testing::HasSubstr;
using Body = TransactionManager::Body;

constexpr ElementId kHub(1);

AsyncOr<std::string> CreateNodes(GraphTransaction& txn, uint64_t first, uint64_t count) {
  for (uint64_t id = first; id < first + count; ++id) {
    graph::Node node;
    node.id = ElementId(id);
    const absl::StatusOr<ElementId> made = co_await txn.CreateNode(std::move(node));
    if (!made.ok()) co_return made.status();
  }
  co_return std::string();
}

AsyncOr<std::string> Increment(GraphTransaction& txn) {
  std::vector<ElementId> ids(1, kHub);
  auto nodes = co_await txn.GetNodes(std::move(ids));
  if (!nodes.ok()) co_return nodes.status();
  graph::Node node = *nodes->front();
  const int64_t before = node.properties.contains("v") ? node.properties.at("v").integer() : 0;
  node.properties["v"] = graph::Value::Integer(before + 1);
  const absl::StatusOr<bool> written = co_await txn.UpdateNode(std::move(node));
  if (!written.ok()) co_return written.status();
  co_return std::to_string(before + 1);
}

Body Nodes(uint64_t first, uint64_t count) {
  return [=](GraphTransaction& txn) { return CreateNodes(txn, first, count); };
}

ToyOptions Options(uint32_t shards = 3) {
  ToyOptions options;
  options.shards = shards;
  options.version = shard::VersionWith(&shard::Features::indexes);
  options.limits.piece_keys = 4;
  options.limits.one_shard_keys = 6;
  return options;
}

// Janitors are far quicker than a transaction of a few hundred keys.
ToyOptions Impatient() {
  ToyOptions options = Options();
  options.limits.piece_keys = 1;
  options.leader.janitor_period = Duration::Milliseconds(20);
  options.leader.txn_life_periods = 100'000;
  options.leader.abort_after = Duration::Milliseconds(20);
  return options;
}

class Cluster : public ToyCluster {
 public:
  using Outcome = std::shared_ptr<std::optional<absl::StatusOr<RunOutcome>>>;

  explicit Cluster(ToyOptions options) : ToyCluster(std::move(options)), gateway(AddGateway()) {
    RunFor(Duration::Seconds(1));
    CoverCounts().clear();
  }
  ~Cluster() { RunFor(Duration::Seconds(10)); }

  static Outcome Start(ToyGateway& on, Body body, RunRequest request = {}) {
    Outcome outcome = std::make_shared<Outcome::element_type>();
    Spawn(on.manager().Run(std::move(request), std::move(body)),
          [outcome](absl::StatusOr<RunOutcome> result) { *outcome = std::move(result); });
    return outcome;
  }
  absl::StatusOr<RunOutcome> Await(const Outcome& outcome) {
    RunUntil([&] { return outcome->has_value(); }, Duration::Seconds(900));
    return outcome->value_or(absl::InternalError("it is still running"));
  }
  absl::Status Run(Body body, RunRequest request = {}) {
    return Await(Start(gateway, std::move(body), std::move(request))).status();
  }
  v1::ClientResponse Batch(const v1::BatchRequest& batch) {
    v1::ClientRequest request;
    *request.mutable_batch() = batch;
    std::optional<v1::ClientResponse> response;
    Spawn(ExecuteBatch(gateway.manager(), request), [&](auto r) { response = std::move(r); });
    EXPECT_TRUE(RunUntil([&] { return response.has_value(); }, Duration::Seconds(900)));
    return *response;
  }
  // Of the first `count` ids, in one snapshot.
  int NodesAmong(uint64_t count) {
    v1::BatchRequest batch;
    for (const uint64_t id : {uint64_t{1}, count / 2, count}) {
      batch.add_ops()->mutable_get_node()->set_id(id);
    }
    const v1::ClientResponse response = Batch(batch);
    EXPECT_EQ(response.error().message(), "");
    int found = 0;
    for (const v1::ElementResult& result : response.batch().results()) found += result.has_node();
    return found;
  }
  bool AnyPrepared() {
    for (uint16_t s = 0; s < static_cast<uint16_t>(options().shards); ++s) {
      const storage::KeyRange range = shard::PreparedRange(ShardId(s));
      if (engine(s).Iterate(range.begin, range.end)->Valid()) return true;
    }
    return false;
  }
  RunRequest Within(Duration timeout) const {
    RunRequest request;
    request.control = std::make_shared<RunControl>();
    request.control->deadline = Now() + timeout;
    return request;
  }

  ToyGateway& gateway;
};

class LargeTransactionTest : public testing::Test {
 protected:
  LargeTransactionTest() { PlantMutant(""); }
};

TEST_F(LargeTransactionTest, OnlyALoneTransactionOfASingleNodeTakesOneEntry) {
  ToyOptions options = Options(1);
  options.only_node = true;
  Cluster cluster(options);
  const auto is_cut = [&cluster](uint64_t first, uint64_t count) {
    const uint64_t before = CoverCounts()["txn.cut_into_pieces"];
    EXPECT_EQ(cluster.Run(Nodes(first, count)), absl::OkStatus());
    return CoverCounts()["txn.cut_into_pieces"] > before;
  };
  EXPECT_FALSE(is_cut(1, 30));
  EXPECT_EQ(cluster.NodesAmong(30), 3);
  EXPECT_TRUE(is_cut(100, 100));
  const Cluster::Outcome other = Cluster::Start(cluster.gateway, Increment);
  EXPECT_TRUE(is_cut(200, 30));
  EXPECT_EQ(cluster.Await(other).status(), absl::OkStatus());
  cluster.RunFor(Duration::Seconds(30));
  EXPECT_TRUE(is_cut(300, 30));
  cluster.RunFor(Duration::Seconds(31));
  EXPECT_FALSE(is_cut(400, 30));
}

TEST_F(LargeTransactionTest, AHubIsCreatedAndDeletedInPieces) {
  for (const uint32_t shards : {1u, 3u}) {
    Cluster cluster(Options(shards));
    v1::BatchRequest star;
    for (uint64_t id = 1; id <= 40; ++id) {
      star.add_ops()->mutable_create_node()->set_id(id);
      v1::CreateEdge* const edge = star.add_ops()->mutable_create_edge();
      edge->set_type("T");
      edge->mutable_start()->set_id(id % 2 == 0 ? id : 1);
      edge->mutable_end()->set_id(id % 2 == 0 ? 1 : id);
    }
    const v1::ClientResponse made = cluster.Batch(star);
    ASSERT_EQ(made.error().message(), "");
    v1::BatchRequest all_but_one;
    for (int op = 3; op < made.batch().results_size(); op += 2) {
      all_but_one.add_ops()->mutable_delete_edge()->set_id(made.batch().results(op).edge().id());
    }
    all_but_one.add_ops()->mutable_delete_node()->set_id(1);
    EXPECT_EQ(cluster.Batch(all_but_one).error().message(), "node 1 still has relationships");
    v1::BatchRequest detach;
    detach.add_ops()->mutable_delete_node()->set_id(1);
    detach.mutable_ops(0)->mutable_delete_node()->set_detach(true);
    EXPECT_EQ(cluster.Batch(detach).error().message(), "");
    v1::BatchRequest leaves;
    for (uint64_t id = 2; id <= 40; ++id) leaves.add_ops()->mutable_delete_node()->set_id(id);
    EXPECT_EQ(cluster.Batch(leaves).error().message(), "");
    EXPECT_EQ(cluster.NodesAmong(40), 0);
    EXPECT_GT(CoverCounts()["txn.resolution_step"], 40u);
  }
}

TEST_F(LargeTransactionTest, AnExpansionOfManyNodesKeepsTheirPlacesAndItsLimit) {
  ToyOptions options = Options();
  options.limits.ranges_per_read = 1;
  Cluster cluster(options);
  ExpandSpec spec;
  v1::BatchRequest loops;
  for (uint64_t id = 1; id <= 30; ++id) {
    spec.from.emplace_back(id);
    loops.add_ops()->mutable_create_node()->set_id(id);
    v1::CreateEdge* const edge = loops.add_ops()->mutable_create_edge();
    edge->set_type("T");
    edge->mutable_start()->set_id(id);
    edge->mutable_end()->set_id(id);
  }
  ASSERT_EQ(cluster.Batch(loops).error().message(), "");
  size_t found = 0;
  const RelationshipSink count = [&](size_t i, const graph::Relationship& relationship) {
    EXPECT_EQ(relationship.start, spec.from[i]);
    ++found;
    return absl::OkStatus();
  };
  const Body expand = [&](GraphTransaction& txn) -> AsyncOr<std::string> {
    found = 0;
    const absl::StatusOr<bool> done = co_await txn.Expand(spec, count);
    if (!done.ok()) co_return done.status();
    co_return std::string();
  };
  ASSERT_EQ(cluster.Run(expand), absl::OkStatus());
  EXPECT_EQ(found, 30u);
  spec.enough = 10;
  ASSERT_EQ(cluster.Run(expand), absl::OkStatus());
  EXPECT_GE(found, 10u);
  EXPECT_LE(found, 16u);
}

TEST_F(LargeTransactionTest, ReadersAndJanitorsSpareATransactionThatMakesProgress) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T8.progress-is-not-aborted", [] {
    Cluster cluster(Impatient());
    const Cluster::Outcome large = Cluster::Start(cluster.gateway, Nodes(1, 400));
    while (!large->has_value()) EXPECT_EQ(cluster.NodesAmong(400) % 3, 0);
    return (*large)->ok() && CoverCounts()["txn.conflict_retried"] == 0 &&
           CoverCounts()["txn.progress_spared"] > 0 && cluster.NodesAmong(400) == 3;
  }));
}

// Every part fits one piece, and each prepare is slower than a janitor's patience with a small one.
TEST_F(LargeTransactionTest, JanitorsSpareALargeTransactionWhosePartsAreSmall) {
  ToyOptions options = Impatient();
  options.shards = 9;
  options.limits.piece_keys = 60;
  options.limits.one_shard_keys = 100;
  options.leader.janitor_period = options.leader.abort_after = Duration::Milliseconds(1);
  options.leader.piece_patience = 5'000;
  Cluster cluster(options);
  EXPECT_EQ(cluster.Run(Nodes(1, 150)), absl::OkStatus());
  EXPECT_EQ(CoverCounts()["txn.conflict_retried"], 0u);
  EXPECT_GT(CoverCounts()["txn.progress_spared"], 0u);
  EXPECT_EQ(cluster.NodesAmong(150), 3);
}

TEST_F(LargeTransactionTest, ThePiecesOfADeadGatewayAreRemoved) {
  Cluster cluster(Impatient());
  ToyGateway& doomed = cluster.AddGateway();
  Cluster::Start(doomed, Nodes(1, 400));
  cluster.RunFor(Duration::Milliseconds(200));
  ASSERT_TRUE(cluster.AnyPrepared());
  doomed.Kill();
  cluster.RunFor(Duration::Seconds(5));
  EXPECT_FALSE(cluster.AnyPrepared());
  EXPECT_EQ(cluster.NodesAmong(400), 0);
}

TEST_F(LargeTransactionTest, ANewLeaderContinuesTheResolutionWhileAReaderWaits) {
  ToyOptions options = Options(1);
  options.limits.piece_keys = 1;
  Cluster cluster(options);
  ASSERT_EQ(cluster.Run(Nodes(1, 2000)), absl::OkStatus());
  ASSERT_TRUE(cluster.AnyPrepared());
  cluster.ChangeLeader(0);
  EXPECT_EQ(cluster.NodesAmong(2000), 3);
  EXPECT_GT(CoverCounts()["txn.read_waits_for_steps"], 3u);
  cluster.RunFor(Duration::Seconds(10));
  EXPECT_FALSE(cluster.AnyPrepared());
}

TEST_F(LargeTransactionTest, AStoppedCommitHasNoEffect) {
  Cluster cluster(Impatient());
  const RunRequest request = cluster.Within(Duration::Seconds(60));
  const Cluster::Outcome large = Cluster::Start(cluster.gateway, Nodes(1, 400), request);
  cluster.RunFor(Duration::Milliseconds(200));
  ASSERT_TRUE(cluster.AnyPrepared());
  EXPECT_FALSE(request.control->may_commit);
  request.control->stop = absl::CancelledError("interrupted");
  EXPECT_EQ(cluster.Await(large).status(), request.control->stop);
  EXPECT_EQ(cluster.NodesAmong(400), 0);
}

TEST_F(LargeTransactionTest, NoCommitStartsAtTheEndOfTheTimeout) {
  Cluster cluster(Impatient());
  const absl::Status late = cluster.Run(Nodes(1, 400), cluster.Within(Duration::Milliseconds(300)));
  EXPECT_TRUE(absl::IsDeadlineExceeded(late)) << late;
  EXPECT_THAT(late.ToString(), HasSubstr("txn.commit_reserve"));
  EXPECT_EQ(cluster.NodesAmong(400), 0);
}

// Runs a transaction that takes `length` while others move the floors on.
absl::Status RunLong(Duration length) {
  Cluster cluster(Options());
  int runs = 0;
  const Body slow = [&](GraphTransaction& txn) -> AsyncOr<std::string> {
    if (++runs > 1) co_return absl::InternalError("it ran again");
    co_await cluster.gateway.Sleep(length);
    co_return co_await CreateNodes(txn, 1, 10);
  };
  const Cluster::Outcome outcome = Cluster::Start(cluster.gateway, slow);
  for (uint64_t id = 100; !outcome->has_value(); id += 10) {
    EXPECT_EQ(cluster.Run(Nodes(id, 10)), absl::OkStatus());
    cluster.gateway.manager().Tick();
    cluster.RunFor(Duration::Seconds(5));
  }
  return (*outcome)->status();
}

TEST_F(LargeTransactionTest, AGatewayKeepsATransactionAliveUpToItsLimit) {
  EXPECT_TRUE(
      HoldsAndIsGuarded("rule-T8.kept-alive", [] { return RunLong(Duration::Seconds(200)).ok(); }));
  EXPECT_THAT(RunLong(Duration::Seconds(700)).ToString(), HasSubstr("txn.life (600000 ms)"));
}

TEST_F(LargeTransactionTest, TheLimitsRiseWithClusterVersion3) {
  ToyOptions options;
  options.version = shard::VersionWith(&shard::Features::migration);
  EXPECT_THAT(Cluster(options).Run(Nodes(1, 20'001)).ToString(),
              HasSubstr("txn.write_keys_max (20000)"));
  options.version = shard::VersionWith(&shard::Features::indexes);
  EXPECT_EQ(Cluster(options).Run(Nodes(1, 20'001)), absl::OkStatus());
}

TEST(ContentionTest, ConflictingRequestsTakeTurnsAndAllCommit) {
  PlantMutant("");
  Cluster cluster(Options());
  ASSERT_EQ(cluster.Run(Nodes(kHub.value(), 1)), absl::OkStatus());
  const std::vector<ToyGateway*> gateways = {&cluster.gateway, &cluster.AddGateway(),
                                             &cluster.AddGateway()};
  std::vector<Cluster::Outcome> outcomes;
  for (size_t i = 0; i < 96; ++i) {
    outcomes.push_back(
        Cluster::Start(*gateways[i % 3], Increment, cluster.Within(Duration::Seconds(10))));
  }
  for (const Cluster::Outcome& outcome : outcomes) {
    EXPECT_EQ(cluster.Await(outcome).status(), absl::OkStatus());
  }
  EXPECT_LT(CoverCounts()["txn.conflict_retried"], 96u * 4);
  EXPECT_EQ(cluster.Await(Cluster::Start(cluster.gateway, Increment))->result, "97");
}

TEST(ContentionTest, OverloadIsRefusedByNameBeforeTheDeadline) {
  PlantMutant("");
  Cluster cluster(Options());
  ASSERT_EQ(cluster.Run(Nodes(kHub.value(), 1)), absl::OkStatus());
  std::vector<Cluster::Outcome> outcomes;
  for (size_t i = 0; i < 500; ++i) {
    outcomes.push_back(
        Cluster::Start(cluster.gateway, Increment, cluster.Within(Duration::Seconds(2))));
  }
  cluster.RunFor(Duration::Seconds(2));
  int committed = 0;
  for (const Cluster::Outcome& outcome : outcomes) {
    ASSERT_TRUE(outcome->has_value());
    committed += (*outcome)->ok();
    if ((*outcome)->ok()) continue;
    EXPECT_TRUE(absl::IsAborted((*outcome)->status()));
    EXPECT_THAT((*outcome)->status().ToString(), HasSubstr("txn.commit_reserve"));
  }
  EXPECT_GT(committed, 20);
  EXPECT_LT(committed, 500);
  EXPECT_EQ(cluster.Await(Cluster::Start(cluster.gateway, Increment))->result,
            std::to_string(committed + 1));
}

ToyOptions WithReservations() {
  ToyOptions options = Options();
  options.version = shard::VersionWith(&shard::Features::unique_keys);
  return options;
}

AsyncOr<std::string> IncrementSlowly(GraphTransaction& txn, ShardClient& client, Duration time) {
  absl::StatusOr<std::string> result = co_await Increment(txn);
  co_await client.Sleep(time);
  co_return result;
}

// Starts a request whose attempts take `time`, and lets it lose its first one.
Cluster::Outcome StartSlowLoser(Cluster& cluster, ToyGateway& on, Duration time) {
  EXPECT_EQ(cluster.Run(Nodes(kHub.value(), 1)), absl::OkStatus());
  RunRequest request = cluster.Within(Duration::Seconds(60));
  request.control->contention.name = "the-slow-one";
  Cluster::Outcome outcome = Cluster::Start(
      on, [&on, time](GraphTransaction& txn) { return IncrementSlowly(txn, on, time); }, request);
  cluster.RunFor(time / 2);
  EXPECT_EQ(cluster.Run(Increment), absl::OkStatus());
  cluster.RunFor(time);
  return outcome;
}

TEST(ContentionTest, ASlowRequestKeepsItsReservationUntilItCommits) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T10.renews", [] {
    Cluster cluster(WithReservations());
    const Cluster::Outcome slow =
        StartSlowLoser(cluster, cluster.AddGateway(), Duration::Seconds(8));
    EXPECT_EQ(cluster.Run(Increment, cluster.Within(Duration::Seconds(30))), absl::OkStatus());
    return cluster.Await(slow).value_or(RunOutcome()).result == "2";
  }));
}

TEST(ContentionTest, ATimeoutNamesTheRequestThatItWaitedFor) {
  PlantMutant("");
  Cluster cluster(WithReservations());
  const Cluster::Outcome slow = StartSlowLoser(cluster, cluster.AddGateway(), Duration::Seconds(8));
  EXPECT_THAT(cluster.Run(Increment, cluster.Within(Duration::Seconds(2))).ToString(),
              HasSubstr("it waited for the-slow-one (node 1 on shard "));
  EXPECT_EQ(cluster.Await(slow).status(), absl::OkStatus());
  EXPECT_EQ(cluster.gateway.manager().contention().waiting, 0u);
}

TEST(ContentionTest, TheReservationOfADeadGatewayEnds) {
  PlantMutant("");
  Cluster cluster(WithReservations());
  ToyGateway& dying = cluster.AddGateway();
  const Cluster::Outcome slow = StartSlowLoser(cluster, dying, Duration::Seconds(8));
  dying.Kill();
  EXPECT_EQ(cluster.Run(Increment, cluster.Within(Duration::Seconds(3))), absl::OkStatus());
  EXPECT_FALSE(cluster.Await(slow).ok());
}

AsyncOr<std::string> CreateKeyed(GraphTransaction& txn, int64_t key) {
  graph::Node node;
  node.labels.insert(node.labels.end(), "U");
  node.properties["key"] = graph::Value::Integer(key);
  const absl::StatusOr<ElementId> made = co_await txn.CreateNode(std::move(node));
  if (!made.ok()) co_return made.status();
  co_return std::string();
}

AsyncOr<std::string> CountKeyed(GraphTransaction& txn, int64_t value) {
  ElementSearch search;
  search.label = "U";
  search.properties.emplace_back("key");
  const std::vector<graph::Value> key(1, graph::Value::Integer(value));
  SetValues(std::vector<graph::ExactValue>(1, graph::ExactValueOf(key)), &search);
  size_t count = 0;
  std::optional<std::string> cursor;
  do {
    const absl::StatusOr<ElementPage> page = co_await txn.FindElements(search, cursor);
    if (!page.ok()) co_return page.status();
    count += page->nodes.size();
    cursor = page->next;
  } while (cursor.has_value());
  co_return std::to_string(count);
}

Body Keyed(AsyncOr<std::string> (*step)(GraphTransaction&, int64_t), int64_t key) {
  return [=](GraphTransaction& txn) { return step(txn, key); };
}

// Counts the nodes of each key below 50, creates one with the key 60, and counts those too.
AsyncOr<std::string> CountMany(GraphTransaction& txn) {
  std::string counts;
  for (int64_t key = 0; key < 50; ++key) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::string count, co_await CountKeyed(txn, key));
    if (count != "0") absl::StrAppend(&counts, key, ":", count, " ");
  }
  GRAPHDB_CO_RETURN_IF_ERROR((co_await CreateKeyed(txn, 60)).status());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::string own, co_await CountKeyed(txn, 60));
  co_return counts + own;
}

// The toy shards keep no journal, so writes_test checks the conflicts.
TEST(ValueCensusTest, RepeatedSearchesFindStoredAndOwnNodes) {
  Cluster cluster(WithReservations());
  for (const int64_t key : {2, 40, 40, 49, 60}) {
    ASSERT_EQ(cluster.Run(Keyed(CreateKeyed, key)), absl::OkStatus());
  }
  EXPECT_EQ(cluster.Await(Cluster::Start(cluster.gateway, CountMany)).value_or(RunOutcome()).result,
            "2:1 40:2 49:1 2");
  EXPECT_GE(CoverCounts()["txn.found_by_census"], 20u);
}

TEST(RetiredKeysTest, AReaderWithAnOlderSchemaFindsANewNode) {
  for (const char* mutant : {"rule-X7.blanks-retired-keys", "rule-X7.blank-means-search"}) {
    EXPECT_TRUE(HoldsAndIsGuarded(mutant, [] {
      Cluster cluster(WithReservations());
      v1::Schema schema;
      v1::KeySet* const set = schema.add_key_sets();
      set->set_generation(shard::KeyGeneration(1, 0));
      set->set_label("U");
      set->add_properties("key");
      set->set_complete_from(1);
      ToyGateway& reader = cluster.AddGateway();
      reader.SetSchema(schema);
      set->set_retired(true);
      cluster.gateway.SetSchema(schema);
      EXPECT_EQ(cluster.Run(Keyed(CreateKeyed, 1)), absl::OkStatus());
      return cluster.Await(Cluster::Start(reader, Keyed(CountKeyed, 1)))
                 .value_or(RunOutcome())
                 .result == "1";
    })) << mutant;
  }
}

}  // namespace
}  // namespace graphdb::txn
