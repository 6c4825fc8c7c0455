// Runs that do nothing but ask: clients who hardly think, on few nodes that never fail. Under
// faults most of the time goes into other things than statements; here what is wrong with one
// in a thousand has a chance to show.
#include <algorithm>

#include "core/shard/cluster_version.h"
#include "sim/swarm/swarm_draw.h"
#include "sim/swarm/swarm_engine.h"

namespace graphdb::sim {
namespace {

// All at once on a cluster that holds nothing: who finds no node anywhere has read, too.
void DrawFirstNodes(Random& rng, RunOptions* options) {
  options->duration = Milliseconds(rng, 100, 1'500);
  options->workloads.push_back({"unique", static_cast<uint32_t>(rng.Between(4, 16))});
}

// Races between searches, writes and changes of the schema.
void DrawSearches(const char* workload, Random& rng, RunOptions* options) {
  options->duration = Milliseconds(rng, 3'000, 5'000);
  options->think_mean = Milliseconds(rng, 20, 80);
  options->workloads.push_back({workload, static_cast<uint32_t>(rng.Between(4, 7))});
  // Unlike the other runs of this kind it has a fault: a node fails while indexes are built.
  FaultAction crash;
  crash.kind = FaultKind::kCrash;
  crash.at = Milliseconds(rng, 1'000, 2'500);
  crash.target.node = NodeId(static_cast<uint32_t>(rng.Below(options->nodes)));
  FaultAction restart = crash;
  restart.kind = FaultKind::kRestart;
  restart.at = crash.at + Milliseconds(rng, 50, 400);
  options->plan = {crash, restart};
  DrawBuggify(options->seed, options);
  if (rng.Chance(2, 3)) {
    // Writes are under way while a constraint passes through its phases.
    options->shards = std::max(options->shards, 2u);
    options->buggify = {"schema.step_is_slow", "txn.search_commits_late",
                        "txn.timestamp_asked_late"};
    options->buggify.erase(options->buggify.begin() + rng.Between(0, 2));
    if (rng.Chance(1, 2))
      options->buggify.insert(options->buggify.begin(), "schema.change_is_slow");
  }
  if (rng.Chance(1, 4)) {
    // No retry finishes the index whose gateway has crashed.
    options->clients.anonymous_ppm = 1'000'000;
    options->knobs.count_step_entries = 1;
    return;
  }
  if (rng.Chance(1, 2)) return;
  // Clients give up, and their requests arrive after their retries.
  options->clients.late_ppm = static_cast<uint32_t>(rng.Below(100'000));
  options->clients.late_max = Duration::Seconds(2);
  options->clients.impatient_ppm = static_cast<uint32_t>(rng.Below(500'000));
  options->clients.anonymous_ppm = static_cast<uint32_t>(rng.Below(300'000));
}

void DrawQuestions(Random& rng, RunOptions* options) {
  // By the count of statements: graphs grow with it, and a join costs their square.
  options->duration = options->think_mean * rng.Between(150, 300);
  options->workloads.push_back({"cypher", static_cast<uint32_t>(rng.Between(2, 3))});
  if (rng.Chance(1, 3)) options->workloads.push_back({"elements", 2u});
  // Who asks again is told what came of it the first time, in as many parts.
  if (rng.Chance(1, 2)) options->clients.lost_ppm = static_cast<uint32_t>(rng.Below(100'000));
  if (rng.Chance(1, 2)) options->knobs.rows_per_response = 1 + static_cast<uint32_t>(rng.Below(4));
  // A search of a few dozen nodes then has several pages.
  if (rng.Chance(1, 2)) options->knobs.scan_page_nodes = 2 + static_cast<uint32_t>(rng.Below(6));
}

// The workload judges latencies, so the knobs that add round trips keep their defaults.
void DrawPace(Random& rng, RunOptions* options) {
  options->nodes = rng.Chance(1, 4) ? 5 : 3;
  options->shards = static_cast<uint32_t>(rng.Between(2, 5));
  options->duration = Duration::Milliseconds(4'500);
  options->think_mean = Milliseconds(rng, 60, 120);
  if (rng.Chance(1, 2)) options->knobs.follower_apply_ms = 20;
  const bool handovers = rng.Chance(1, 3);
  options->workloads.push_back({handovers ? "pace-handover" : "pace", 8u});
  for (int i = 0; handovers && i < 3; ++i) {
    FaultAction transfer = ActionAt(Duration::Milliseconds(2'700 + 600 * i), FaultKind::kTransfer);
    const uint64_t shard = rng.Below(options->shards + 1);
    transfer.target.kind = FaultTarget::Kind::kLeader;
    transfer.target.group =
        shard == options->shards ? kMetaGroup : ShardId(static_cast<uint16_t>(shard));
    transfer.to = NodeId(static_cast<uint32_t>(rng.Below(options->nodes)));
    options->plan.push_back(transfer);
  }
}

void DrawContention(Random& rng, RunOptions* options) {
  options->nodes = 3;
  options->shards = static_cast<uint32_t>(rng.Between(1, 4));
  options->duration = Duration::Milliseconds(4'500);
  options->think_mean = Milliseconds(rng, 10, 30);
  // With small pages and pieces, a statement on all nodes takes many round trips.
  options->knobs.scan_page_nodes = static_cast<uint32_t>(rng.Between(1, 4));
  if (rng.Chance(1, 2)) {
    options->knobs.piece_keys = static_cast<uint32_t>(rng.Between(4, 8));
    options->knobs.one_shard_keys = options->knobs.piece_keys;
  }
  options->workloads.push_back({"contention", static_cast<uint32_t>(rng.Between(6, 9))});
}

// The cluster version rises while clients write and change the schema. At version 7, the existing
// constraints then get their keys.
void DrawUpgradeFrom(int64_t version, Random& rng, RunOptions* options) {
  options->version = static_cast<uint32_t>(version);
  options->duration = Milliseconds(rng, 7'000, 9'000);
  options->think_mean = Milliseconds(rng, 60, 160);
  options->plan.clear();
  for (uint32_t node = 0; node < options->nodes; ++node) {
    FaultAction upgrade = ActionAt(Milliseconds(rng, 2'000, 3'500), FaultKind::kUpgrade);
    upgrade.target.node = NodeId(node);
    options->plan.push_back(upgrade);
  }
  SortPlan(&options->plan);
}

// They need the same faults as the other searches, and would otherwise displace runs with faults.
void AddOtherIndexKinds(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.index_kinds", 0));
  if (rng.Chance(1, 3)) return;
  const char* const workload = rng.Chance(1, 3) ? "search" : "search-edges";
  options->workloads.push_back({workload, static_cast<uint32_t>(rng.Between(4, 7))});
  if (rng.Chance(1, 8)) DrawUpgradeFrom(shard::kIndexKindsClusterVersion - 1, rng, options);
}

}  // namespace

bool DrawStatementRun(uint64_t seed, RunOptions* options) {
  Random rng(StreamSeed(seed, "swarm.statements_only", 0));
  const uint64_t dice = rng.Below(24);
  if (dice > 7) return false;
  if (dice == 7 && rng.Chance(1, 2)) {
    DrawContention(rng, options);
    return true;
  }
  if (dice == 5) {
    DrawPace(rng, options);
    return true;
  }
  // Of one node mostly: what lies between several is for the others.
  options->nodes = rng.Chance(3, 4) ? 1 : 3;
  options->shards = static_cast<uint32_t>(rng.Between(1, 4));
  options->think_mean = Milliseconds(rng, 5, 25);
  options->knobs.adjacency_cache_lists = rng.Chance(1, 2) ? rng.Below(4) : 1000;
  if (rng.Chance(3, 4)) DrawTuning(seed, &options->knobs);
  if (dice >= 6) {
    DrawSearches("keys", rng, options);
    if (rng.Chance(2, 3)) {
      // Unique keys take part in every commit, so most runs have the usual mix of sites.
      options->buggify.clear();
      DrawBuggify(seed, options);
    }
    if (dice == 7)
      DrawUpgradeFrom(rng.Between(shard::kTemporalClusterVersion, shard::kKeysClusterVersion - 1),
                      rng, options);
  } else if (dice >= 3) {
    DrawSearches(dice == 3 ? "indexes" : "phantoms", rng, options);
    AddOtherIndexKinds(seed, options);
  } else {
    (dice == 0 ? DrawFirstNodes : DrawQuestions)(rng, options);
  }
  return true;
}

}  // namespace graphdb::sim
