#include "sim/operations/faulty_cluster.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace graphdb::sim {
namespace {

constexpr Duration kPoll = Duration::Milliseconds(200);
constexpr uint32_t kTimeoutMs = 5000;
constexpr uint32_t kAdminTimeoutMs = 60'000;  // a digest waits for replicas that are down
constexpr uint32_t kDropPpmMax = 100'000;

RunOptions Seeded(uint64_t seed) {
  RunOptions options;
  options.seed = seed;
  if (seed % 3 == 0) {  // small transactions are prepared in pieces
    options.knobs.piece_keys = 2;
    options.knobs.one_shard_keys = 2;
  }
  return options;
}

}  // namespace

uint64_t ForEachSeed(const char* range, uint64_t usual,
                     absl::FunctionRef<void(FaultyCluster&)> run) {
  uint64_t first = 1;
  uint64_t last = usual;
  if (range != nullptr) {
    const std::pair<std::string, std::string> ends = absl::StrSplit(range, "..");
    GRAPHDB_CHECK(absl::SimpleAtoi(ends.first, &first) && absl::SimpleAtoi(ends.second, &last))
        << "seeds: expected FIRST..LAST";
  }
  uint64_t seed = first;
  for (; seed <= last && !::testing::Test::HasFailure(); ++seed) {
    std::string trace;
    FaultyCluster cluster(seed);
    cluster.world().trace().SetSink(TraceLog::Detail::kShort, [&trace](absl::string_view line) {
      absl::StrAppend(&trace, line, "\n");
    });
    run(cluster);
    EXPECT_FALSE(::testing::Test::HasFailure()) << "seed " << seed << ":\n" << trace;
  }
  return seed - first;
}

v1::ClientRequest Statement(const std::string& text) {
  v1::ClientRequest request;
  request.mutable_query()->set_text(text);
  return request;
}

bool Succeeded(const CallResult& result) {
  return result.kind == CallResult::Kind::kAnswered && result.response.error().code() == 0;
}

FaultyCluster::FaultyCluster(uint64_t seed)
    : rng_(StreamSeed(seed, "operations", 0)),
      nodes_(rng_.Chance(1, 2) ? 3 : 5),
      cluster_(Seeded(seed),
               [factor = rng_.Chance(1, 2) ? 3U : 0U](cluster::NodeOptions* node) {
                 node->replication_factor = factor;
               },
               {.nodes = nodes_, .shards = kShards}) {}

void FaultyCluster::Disturb() {
  const NodeId node = DrawNode();
  const uint64_t dice = rng_.Below(8);
  if (!world().Up(node)) return Restart(node);
  if (dice < 2) return Crash(node);
  if (dice < 4) return HealNetwork();
  FaultAction action;
  if (dice < 6) {
    action.kind = FaultKind::kPartition;
    action.groups = {{node}, {}};
    for (uint32_t n = 0; n < nodes_; ++n) {
      if (NodeId(n) != node) action.groups[1].emplace_back(n);
    }
  } else {
    action.kind = FaultKind::kNetwork;
    action.network.drop_ppm = static_cast<uint32_t>(rng_.Below(kDropPpmMax));
    action.network.delay_mean = rng_.UniformDuration(Duration::Milliseconds(20));
  }
  world().Apply(action);
}

void FaultyCluster::Strike(FaultKind kind, NodeId node) {
  FaultAction action;
  action.kind = kind;
  action.target.node = node;
  action.power = rng_.Chance(2, 3);
  world().Apply(action);
}

void FaultyCluster::Crash(NodeId node) { Strike(FaultKind::kCrash, node); }

void FaultyCluster::Restart(NodeId node) { Strike(FaultKind::kRestart, node); }

void FaultyCluster::Cut(NodeId from, NodeId to) {
  FaultAction action;
  action.kind = FaultKind::kCut;
  action.from = from;
  action.to = to;
  world().Apply(action);
}

void FaultyCluster::HealNetwork() {
  for (const FaultKind kind : {FaultKind::kHeal, FaultKind::kNetwork}) {
    FaultAction action;
    action.kind = kind;
    world().Apply(action);
  }
}

FaultyCluster::Pending FaultyCluster::Send(NodeId gateway, v1::ClientRequest request) {
  request.set_session(++sessions_);
  request.set_sequence(1);
  request.set_timeout_ms(request.has_admin() ? kAdminTimeoutMs : kTimeoutMs);
  Pending call = std::make_shared<std::optional<CallResult>>();
  world().Call(kReliableClient, gateway, request, /*write=*/false,
               [call](CallResult result) { *call = std::move(result); });
  return call;
}

CallResult FaultyCluster::Await(const Pending& call) {
  const Duration end = world().now() + kPatience;
  while (!call->has_value()) GRAPHDB_CHECK(world().Step() && world().now() < end) << "no answer";
  return call->value_or(CallResult());
}

CallResult FaultyCluster::Insist(const v1::ClientRequest& request, std::optional<NodeId> gateway) {
  const Duration end = world().now() + kPatience;
  for (;; RunFor(kPoll)) {
    CallResult result = Call(gateway.value_or(DrawNode()), request);
    if (Succeeded(result) || world().now() > end) return result;
  }
}

::testing::AssertionResult FaultyCluster::AwaitSettled(const v1::Credentials& credentials) {
  v1::ClientRequest list;
  *list.mutable_credentials() = credentials;
  list.mutable_admin()->mutable_membership()->set_list(true);
  const auto active = [](const auto& node) { return node.state() == v1::MemberInfo::ACTIVE; };
  const auto settled = [](const auto& shard) { return shard.settled(); };
  for (const Duration end = world().now() + kPatience; world().now() < end; RunFor(kPoll)) {
    const CallResult result = Call(DrawNode(), list);
    const v1::MembershipState& state = result.response.admin().membership();
    if (Succeeded(result) && absl::c_all_of(state.nodes(), active) &&
        absl::c_all_of(state.shards(), settled)) {
      return ::testing::AssertionSuccess();
    }
  }
  std::string replicas;
  for (uint32_t n = 0; n < nodes_; ++n) {
    world().VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      absl::StrAppend(&replicas, "\n", NodeName(NodeId(n)), " ", GroupName(view.group),
                      view.is_leader ? " leads" : "", ": term ", view.term.value(), ", last ",
                      view.last.value(), ", applied ", view.applied.value(), ", voters ",
                      view.voters);
    });
  }
  return ::testing::AssertionFailure()
         << Call(DrawNode(), list).response.admin().ShortDebugString() << replicas;
}

}  // namespace graphdb::sim
