// Draws the runs in which statements race with each other or with changes of the schema.
#include <algorithm>

#include "sim/swarm/swarm_draw.h"

namespace graphdb::sim {

// Races between searches, writes and changes of the schema.
void DrawSchemaRaces(Random& rng, RunOptions* options) {
  // A node fails while indexes are built.
  FaultAction crash;
  crash.kind = FaultKind::kCrash;
  crash.at = Milliseconds(rng, 300, 1'800);
  crash.target.node = NodeId(static_cast<uint32_t>(rng.Below(options->nodes)));
  FaultAction restart = crash;
  restart.kind = FaultKind::kRestart;
  restart.at = crash.at + Milliseconds(rng, 50, 400);
  options->plan = {crash, restart};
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

// Transactions stay prepared while many others are validated.
void DrawLongPrepares(Random& rng, RunOptions* options) {
  options->shards = std::max(options->shards, 2u);
  const char* const site = rng.Chance(3, 4) ? "txn.timestamp_asked_late" : "txn.resolve_unsent";
  if (std::count(options->buggify.begin(), options->buggify.end(), site) == 0) {
    options->buggify.emplace_back(site);
  }
}

// A search then merges several pages from several shards.
void DrawSearchPages(Random& rng, RunOptions* options) {
  if (rng.Chance(1, 2)) return;
  options->shards = std::max(options->shards, 2u);
  options->knobs.thresholds["search-page-nodes"] = 1;
}

// Equal keys must reach beyond the first page of a search.
void DrawTies(Random& rng, RunOptions* options) {
  if (rng.Chance(1, 4)) return;
  options->knobs.thresholds["search-page-nodes"] = static_cast<uint64_t>(rng.Between(1, 4));
}

void DrawShardSearches(Random& rng, RunOptions* options) {
  for (const char* const name :
       {"type-scan-nodes", "counted-posting-bytes", "counted-cached-postings", "block-postings"}) {
    if (rng.Chance(2, 3)) options->knobs.thresholds[name] = 1;
  }
}

// Each kind of search has its own way to find the transaction's own writes.
void DrawRewrites(Random& rng, RunOptions* options) {
  constexpr const char* kVariants[] = {"rewrites", "rewrites", "keys-rewrites", "search-rewrites",
                                       "search-edges-rewrites"};
  for (WorkloadSpec& spec : options->workloads) {
    if (spec.name == "rewrites") spec.name = kVariants[rng.Below(std::size(kVariants))];
  }
}

void DrawDuplicates(Random& rng, RunOptions* options) {
  if (rng.Chance(1, 2)) return;
  options->workloads.push_back({"duplicates", static_cast<uint32_t>(rng.Between(3, 4))});
  options->knobs.checks_statements = rng.Chance(3, 4);
}

// The attempts of a request overtake each other. Those of `leaves` get other ids each time, so they
// mostly meet on no shard, and only the fences keep two of them from committing.
void DrawLateAttempts(Random& rng, RunOptions* options) {
  options->nodes = 1;
  options->shards = static_cast<uint32_t>(rng.Between(2, 4));
  options->workloads.push_back({rng.Chance(5, 6) ? "leaves" : "append", 8u});
  options->buggify = {"txn.reads_late", "txn.timestamp_asked_late"};
  ClientFaults& clients = options->clients;
  const bool forgets = rng.Chance(1, 2);
  options->duration = Duration::Seconds(forgets ? 8 : 2);
  options->think_mean = Duration::Milliseconds(forgets ? 300 : 100);
  clients.lost_ppm = forgets ? 100'000 : 50'000;
  clients.late_ppm = static_cast<uint32_t>(rng.Between(250'000, 450'000));
  clients.late_max = forgets ? Duration::Seconds(7) : Milliseconds(rng, 500, 1'500);
  clients.impatient_ppm = static_cast<uint32_t>(rng.Between(300'000, 700'000));
  if (!forgets) return;
  // Many attempts arrive after the shards have forgotten their request.
  clients.tardy_ppm = 400'000;
  clients.tardy_max = clients.late_max;
  options->knobs.txn_life_periods = 4;
  options->knobs.dedupe_retention_periods = 6;
  if (rng.Chance(1, 2)) return;
  // The shards forget the sessions too, and the clocks of the clients disagree.
  options->duration = Duration::Seconds(20);
  options->workloads.back().clients = 24;  // most of them are waiting
  clients.lost_ppm = 300'000;
  clients.late_ppm /= 2;
  clients.late_max = clients.tardy_max = Duration::Seconds(18);
  clients.tardy_ppm = 700'000;
  clients.new_session_ppm = static_cast<uint32_t>(rng.Between(500'000, 1'000'000));
  clients.dated_ppm = static_cast<uint32_t>(rng.Between(500'000, 1'000'000));
  clients.clock_offset_max = Milliseconds(rng, 0, 4'000);
  options->knobs.session_retention_periods = 2;
  options->knobs.expired_sessions_max = static_cast<uint32_t>(rng.Below(2));
}

namespace {

// Three orderly changes of leader, after the cluster has settled.
void PlanHandovers(Random& rng, RunOptions* options) {
  for (int i = 0; i < 3; ++i) {
    FaultAction transfer = ActionAt(Duration::Milliseconds(2'700 + 600 * i), FaultKind::kTransfer);
    const uint64_t shard = rng.Below(options->shards + 1);
    transfer.target.kind = FaultTarget::Kind::kLeader;
    transfer.target.group =
        shard == options->shards ? kMetaGroup : ShardId(static_cast<uint16_t>(shard));
    transfer.to = NodeId(static_cast<uint32_t>(rng.Below(options->nodes)));
    options->plan.push_back(transfer);
  }
}

}  // namespace

// The workload judges latencies, so the knobs that add round trips keep their defaults.
void DrawPace(Random& rng, RunOptions* options) {
  options->nodes = rng.Chance(1, 4) ? 5 : 3;
  options->shards = static_cast<uint32_t>(rng.Between(2, 5));
  options->duration = Duration::Milliseconds(4'500);
  options->think_mean = Milliseconds(rng, 60, 120);
  if (rng.Chance(1, 2)) options->knobs.follower_apply_ms = 20;
  const bool handovers = rng.Chance(1, 3);
  options->workloads.push_back({handovers ? "pace-handover" : "pace", 8u});
  if (handovers) PlanHandovers(rng, options);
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

void DrawTurns(Random& rng, RunOptions* options) {
  options->nodes = 3;
  options->shards = static_cast<uint32_t>(rng.Between(1, 4));
  options->duration = Duration::Milliseconds(4'500);
  options->think_mean = Milliseconds(rng, 10, 30);
  options->workloads.push_back({"turns", static_cast<uint32_t>(rng.Between(4, 6))});
  if (rng.Chance(1, 2)) PlanHandovers(rng, options);
}

}  // namespace graphdb::sim
