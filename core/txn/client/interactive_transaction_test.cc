// Explicit transactions that contend, over a toy cluster.
#include "core/txn/client/interactive_transaction.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/shard/planted.h"
#include "core/txn/testing/toy_cluster.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::txn {
namespace {

// Adds `delta` to a node, which is created if need be, and notes the value that it had.
Task<absl::Status> AddToCounter(GraphTransaction& txn, uint64_t id, int64_t delta, int64_t* seen) {
  std::vector<ElementId> ids(1, ElementId(id));
  auto nodes = co_await txn.GetNodes(std::move(ids));
  if (!nodes.ok()) co_return nodes.status();
  const bool exists = nodes->front().has_value();
  graph::Node node = nodes->front().value_or(graph::Node());
  *seen = exists ? node.properties.at("v").integer() : 0;
  if (delta == 0) co_return absl::OkStatus();
  node.id = ElementId(id);
  node.labels = {"Counter"};
  node.properties["v"] = graph::Value::Integer(*seen + delta);
  if (exists) co_return (co_await txn.UpdateNode(std::move(node))).status();
  co_return (co_await txn.CreateNode(std::move(node))).status();
}

// One client's transaction. Its results are kept, so it cannot be replayed.
struct CounterScript {
  struct Step {
    uint64_t id = 0;
    int64_t delta = 0;
    Duration pause_after = {};
  };
  std::vector<Step> steps;
  std::vector<int64_t> seen = {};
  std::optional<absl::Status> outcome = {};
};

class InteractiveTest : public testing::Test {
 protected:
  static ToyOptions AtTurnsVersion() {
    PlantMutant("");
    ToyOptions options;
    options.version = shard::VersionWith(&shard::Features::turns);
    return options;
  }

  InteractiveTest() {
    cluster_.RunFor(Duration::Seconds(1));
    EXPECT_EQ(Await(Start({{1, 100}, {2, 200}})), absl::OkStatus());
  }
  ~InteractiveTest() override { cluster_.RunFor(Duration::Seconds(10)); }

  Task<absl::Status> Play(InteractiveTransaction& txn, CounterScript* script, bool contended) {
    RunControl control;
    for (const CounterScript::Step& planned : script->steps) {
      int64_t seen = 0;
      InteractiveStep step;
      step.writes = planned.delta != 0;
      step.contended = contended && step.writes;
      step.control = &control;
      step.may_repeat = [] { return true; };
      step.run = [&](GraphTransaction& on) {
        return AddToCounter(on, planned.id, planned.delta, &seen);
      };
      const absl::Status status = co_await txn.Run(std::move(step));
      if (!status.ok()) co_return status;
      script->seen.push_back(seen);
      co_await gateway_.Sleep(planned.pause_after);
    }
    co_return absl::OkStatus();
  }

  CounterScript* Start(std::vector<CounterScript::Step> steps, bool contended = true) {
    return StartOn(gateway_, std::move(steps), contended);
  }

  CounterScript* StartOn(ToyGateway& gateway, std::vector<CounterScript::Step> steps,
                         bool contended) {
    CounterScript* const script =
        scripts_.emplace_back(std::make_unique<CounterScript>(CounterScript{std::move(steps)}))
            .get();
    RunRequest request;
    request.control = std::make_shared<RunControl>();
    const auto body = [this, script, contended](InteractiveTransaction& txn) {
      return Play(txn, script, contended);
    };
    Spawn(gateway.manager().RunInteractive(std::move(request), body),
          [script](const absl::StatusOr<RunOutcome>& end) { script->outcome = end.status(); });
    return script;
  }

  absl::Status Await(const CounterScript* script, Duration limit = Duration::Seconds(60)) {
    cluster_.RunUntil([script] { return script->outcome.has_value(); }, limit);
    return script->outcome.value_or(absl::InternalError("it is still running"));
  }

  void AwaitFirstResult(const CounterScript* script) {
    EXPECT_TRUE(
        cluster_.RunUntil([script] { return !script->seen.empty(); }, Duration::Seconds(60)));
  }

  int64_t ValueOf(uint64_t id) {
    const CounterScript* const script = Start({{id, 0}});
    EXPECT_EQ(Await(script), absl::OkStatus());
    return script->seen.at(0);
  }

  std::vector<std::unique_ptr<CounterScript>> scripts_;
  ToyCluster cluster_{AtTurnsVersion()};
  ToyGateway& gateway_ = cluster_.AddGateway();
};

TEST_F(InteractiveTest, IncrementsTakeTurnsWithoutAConflict) {
  std::vector<CounterScript*> scripts(8);
  for (CounterScript*& script : scripts) script = Start({{2, 0}, {1, 1}});
  std::vector<int64_t> seen;
  for (const CounterScript* script : scripts) {
    EXPECT_EQ(Await(script), absl::OkStatus());
    seen.push_back(script->seen.at(1));
  }
  EXPECT_THAT(seen, testing::UnorderedElementsAre(100, 101, 102, 103, 104, 105, 106, 107));
  EXPECT_EQ(gateway_.manager().contention().conflicts_total, 0u);
}

TEST_F(InteractiveTest, AnUncontendedStatementReservesOnlyDuringItsTrial) {
  const uint64_t before = gateway_.manager().contention().reservations_total;
  CoverCounts().clear();
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(Await(Start({{1, 1}}, /*contended=*/false)), absl::OkStatus());
  }
  EXPECT_EQ(CoverCounts()["txn.explicit_reserves"], 8u);
  EXPECT_EQ(gateway_.manager().contention().reservations_total, before);
}

TEST_F(InteractiveTest, ABurstOnGatewaysThatHaveSeenNoContentionHasNoConflict) {
  const std::vector<ToyGateway*> gateways = {&gateway_, &cluster_.AddGateway(),
                                             &cluster_.AddGateway()};
  std::vector<CounterScript*> scripts;
  scripts.reserve(gateways.size());
  for (ToyGateway* gateway : gateways) {
    scripts.push_back(StartOn(*gateway, {{1, 1}}, /*contended=*/false));
  }
  std::vector<int64_t> seen;
  for (const CounterScript* script : scripts) {
    EXPECT_EQ(Await(script), absl::OkStatus());
    seen.push_back(script->seen.at(0));
  }
  EXPECT_THAT(seen, testing::UnorderedElementsAre(100, 101, 102));
}

TEST(ContentionHistoryTest, ATrialBeginsAgainAfterAPause) {
  ContentionHistory history;
  const Instant start;
  for (int i = 0; i < 8; ++i) {
    EXPECT_TRUE(history.IsOnTrial(7, start));
    history.NoteTurn(7, /*changed=*/false, start);
  }
  EXPECT_FALSE(history.IsOnTrial(7, start + Duration::Milliseconds(900)));
  EXPECT_FALSE(history.IsOnTrial(7, start + Duration::Milliseconds(1'800)));
  EXPECT_TRUE(history.IsOnTrial(7, start + Duration::Seconds(3)));
}

TEST_F(InteractiveTest, AChangedReadKeepsTheSnapshotAndIsNamed) {
  const CounterScript* const slow = Start({{1, 0, Duration::Seconds(5)}, {1, 1}});
  AwaitFirstResult(slow);
  EXPECT_EQ(Await(Start({{1, 10}})), absl::OkStatus());
  EXPECT_EQ(Await(slow).message(),
            "conflict: another transaction has changed `v` of node 1 (:Counter)");
  EXPECT_THAT(slow->seen, testing::ElementsAre(100, 100));
  EXPECT_EQ(ValueOf(1), 110);
}

TEST_F(InteractiveTest, AnIdleClientLosesItsTurn) {
  const CounterScript* const idle = Start({{1, 1, Duration::Seconds(8)}});
  AwaitFirstResult(idle);
  EXPECT_EQ(Await(Start({{1, 10}}), Duration::Seconds(3)), absl::OkStatus());
  EXPECT_TRUE(absl::IsAborted(Await(idle)));
  EXPECT_EQ(ValueOf(1), 110);
}

TEST_F(InteractiveTest, ADeadlockEndsWithoutATimeout) {
  const Duration pause = Duration::Milliseconds(100);
  const CounterScript* const one = Start({{1, 1, pause}, {2, 1}});
  const CounterScript* const other = Start({{2, 1, pause}, {1, 1}});
  const absl::Status first = Await(one, Duration::Seconds(3));
  const absl::Status second = Await(other, Duration::Seconds(3));
  EXPECT_TRUE(first.ok() || absl::IsAborted(first)) << first;
  EXPECT_TRUE(second.ok() || absl::IsAborted(second)) << second;
  const int commits = (first.ok() ? 1 : 0) + (second.ok() ? 1 : 0);
  EXPECT_GE(commits, 1);
  EXPECT_EQ(ValueOf(1), 100 + commits);
  EXPECT_EQ(ValueOf(2), 200 + commits);
}

TEST(ShapeTest, LiteralsDoNotCount) {
  EXPECT_EQ(ShapeOf("MATCH (k {id: 17, s: 'a'})"), ShapeOf("MATCH (k {id: 4, s: \"bc\"})"));
  EXPECT_NE(ShapeOf("MATCH (k:A)"), ShapeOf("MATCH (k:B)"));
}

}  // namespace
}  // namespace graphdb::txn
