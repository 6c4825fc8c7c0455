// openCypher's TCK on one shard, and on nine with three replicas each, without faults and with
// them. Under faults a statement is repeated after a retryable error, so every case must still
// pass. Nine shards without faults run without the read cache.
#include <gtest/gtest.h>

#include <optional>

#include "core/cypher/testing/memory_spill.h"
#include "sim/cypher/test_cluster.h"
#include "tools/tck/suite.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kAttemptsMax = 200;
constexpr uint64_t kCasesPerCluster = 20;

bool IsRetryable(const v1::ErrorInfo& error) {
  switch (error.reason()) {
    case v1::CONFLICT:
    case v1::DRAINING:
    case v1::FORMING:
    case v1::NOT_LEADER:
    case v1::OUTCOME_UNKNOWN:
    case v1::TIMED_OUT:
    case v1::UNAVAILABLE_SHARD:
      return true;
    default:
      return false;
  }
}

class SimulatedBackend final : public cypher::ClientBackend {
 public:
  SimulatedBackend(RunOptions options, bool crashes, ClusterShape shape = {})
      : options_(std::move(options)), shape_(shape), rng_(options_.seed), crashes_(crashes) {}

  // A new cluster from time to time, because every scan passes the nodes that have been deleted.
  absl::Status Reset(const cypher::ProcedureRegistry* registry) override {
    if (cases_++ % kCasesPerCluster == 0) {
      ++options_.seed;
      cluster_.emplace(
          options_,
          [this](cluster::NodeOptions* node) {
            node->procedures = procedures();
            node->tuning = {};
            node->tuning.batch_rows = options_.knobs.batch_rows;
          },
          shape_);
    }
    return ClientBackend::Reset(registry);
  }

  uint64_t retries() const { return retries_; }

 private:
  NodeId AnyNode() { return NodeId(static_cast<uint32_t>(rng_.Below(shape_.nodes))); }

  // The node dies within the next few milliseconds, which is mostly during the statement.
  void ArmCrash() {
    World& world = cluster_->world();
    const auto apply = [&world, node = AnyNode()](FaultKind kind) {
      FaultAction action;
      action.kind = kind;
      action.target.node = node;
      world.Apply(action);
    };
    world.loop().After(rng_.UniformDuration(Duration::Milliseconds(6)), world.ClientLife(1),
                       "test.crash", [apply] { apply(FaultKind::kCrash); });
    world.loop().After(Duration::Seconds(2), world.ClientLife(1), "test.restart",
                       [apply] { apply(FaultKind::kRestart); });
  }

  v1::ClientResponse Send(const v1::QueryRequest& query) override {
    if (crashes_ && rng_.Chance(1, 40)) ArmCrash();
    v1::ClientRequest request;
    *request.mutable_query() = query;
    request.set_session(1);
    request.set_sequence(++sequence_);
    request.set_timeout_ms(60'000);
    for (uint32_t attempt = 1; attempt <= kAttemptsMax; ++attempt, ++retries_) {
      const CallResult result = cluster_->Call(AnyNode(), request);
      const bool answered = result.kind == CallResult::Kind::kAnswered;
      if (answered && !IsRetryable(result.response.error())) return result.response;
      request.set_retry(true);
      request.set_attempt(attempt);
      cluster_->RunFor(Duration::Milliseconds(200));
    }
    ADD_FAILURE() << "no answer to " << query.text();
    return {};
  }

  RunOptions options_;
  const ClusterShape shape_;
  std::optional<TestCluster> cluster_;
  Random rng_;
  const bool crashes_;
  uint64_t cases_ = 0;
  uint64_t sequence_ = 0;
  uint64_t retries_ = 0;
};

RunOptions WithReadCache() {
  RunOptions options;
  options.knobs.read_cache_bytes = 1u << 30;
  return options;
}

void ExpectEveryCasePasses(ClusterShape shape, RunOptions options = {}) {
  SimulatedBackend backend(std::move(options), /*crashes=*/false, shape);
  const cypher::TckOutcome outcome = RunTck(backend, {});
  if (!outcome.found) GTEST_SKIP() << "no TCK";
  for (const std::string& failure : outcome.failures) ADD_FAILURE() << failure;
  EXPECT_GT(outcome.passed, 0);
}

TEST(SimulatedTckTest, EveryCasePassesOnOneShard) {
  ExpectEveryCasePasses({.nodes = 1, .shards = 1}, WithReadCache());
}

TEST(SimulatedTckTest, EveryCasePassesWithTinyBudgets) {
  RunOptions options;
  options.knobs.read_cache_bytes = 1024;  // so nearly all blocks are in files
  options.knobs.batch_rows = 1;
  const cypher::EarlySpills early(1);
  ExpectEveryCasePasses({.nodes = 1, .shards = 1}, options);
}

TEST(SimulatedTckTest, EveryCasePassesOnNineShards) { ExpectEveryCasePasses({}); }

TEST(SimulatedTckTest, EveryCasePassesUnderFaults) {
  RunOptions options = WithReadCache();
  options.seed = 31;
  options.network.drop_ppm = 5'000;
  options.network.duplicate_ppm = 5'000;
  options.clients.lost_ppm = 20'000;
  SimulatedBackend backend(options, /*crashes=*/true);
  const cypher::TckOutcome outcome = RunTck(backend, {});
  if (!outcome.found) GTEST_SKIP() << "no TCK";
  for (const std::string& failure : outcome.failures) ADD_FAILURE() << failure;
  EXPECT_GT(backend.retries(), 100u);
}

}  // namespace
}  // namespace graphdb::sim
