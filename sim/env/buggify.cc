#include "sim/env/buggify.h"

#include <algorithm>
#include <utility>

#include "sim/env/mixing.h"

namespace graphdb::sim {
namespace {

constexpr const char* kSites[] = {
    "background.loop_seems_late",
    "client.reads_slowly",
    "client.seems_gone",
    "cluster.backup_answer_lost",
    "cluster.call_fails",
    "cluster.early_compaction",
    "cluster.early_flush",
    "cluster.late_control",
    "cluster.leader_forgotten",
    "cluster.needless_detour",
    "cluster.proposal_refused",
    "cluster.read_without_mark",
    "cluster.request_without_term",
    "cluster.snapshot_dawdles",
    "cluster.snapshot_piece_again",
    "cluster.snapshot_resent_soon",
    "image.disk_full",
    "image.evicted",
    "image.file_damaged",
    "live.call_repeated",
    "live.driver_restarts",
    "live.meta_answer_lost",
    "live.meta_read_fails",
    "live.page_fails",
    "live.shard_call_fails",
    "live.tiny_parts",
    "query.batch_conflicts",
    "query.needless_combine",
    "raft.append_again",
    "raft.read_waits_a_round",
    "raft.short_append",
    "raft.snapshot_for_append",
    "schema.change_is_slow",
    "schema.confirmation_is_slow",
    "schema.keys_complete_late",
    "schema.scan_ignores_clients",
    "schema.step_is_slow",
    "shard.oracle_busy",
    "statement.forwarded_answer_lost",
    "statement.write_not_forwarded",
    "storage.adjacency_cleared",
    "storage.adjacency_forgotten",
    "storage.block_on_disk",
    "txn.answer_lost",
    "txn.busy",
    "txn.coarse_filters",
    "txn.conflict_spurious",
    "txn.constraints_in_steps",
    "txn.janitor_asks_early",
    "txn.janitor_decides_early",
    "txn.no_spare_timestamps",
    "txn.nodes_bypass_cache",
    "txn.outcome_unheard",
    "txn.own_nodes_in_steps",
    "txn.question_lost",
    "txn.read_ts_asked_for",
    "txn.reads_late",
    "txn.resolve_unsent",
    "txn.search_commits_late",
    "txn.short_read",
    "txn.step_is_contended",
    "txn.timestamp_asked_late",
    "txn.tiny_read_cache",
    "txn.turn_finds_change",
};

constexpr uint64_t kOneIn = 4;
constexpr int kAskedBits = 32;

}  // namespace

absl::Span<const char* const> BuggifySites() { return kSites; }

bool IsBuggifySite(absl::string_view name) {
  return std::any_of(std::begin(kSites), std::end(kSites),
                     [name](const char* site) { return name == site; });
}

uint64_t BuggifyNumber(absl::string_view site, uint32_t asked) {
  return (HashBytes(site) << kAskedBits) | asked;
}

const char* SiteOfBuggifyNumber(uint64_t number) {
  for (const char* site : kSites) {
    if (BuggifyNumber(site, 0) >> kAskedBits == number >> kAskedBits) return site;
  }
  return nullptr;
}

bool Buggify::Fires(const char* site) {
  const ActorId actor = loop_.running();
  if (!loop_.choices().faults_on() || !IsNodeActor(actor)) return false;
  Site* known = known_.Find(site);
  if (known == nullptr) {
    known_.Insert(site, Site{std::count(sites_.begin(), sites_.end(), site) > 0, false, {}});
    known = known_.Find(site);
  }
  if (!known->on) return false;
  const size_t node = NodeOf(actor).value();
  if (known->asked.size() <= node) known->asked.resize(node + 1);
  const uint64_t number = BuggifyNumber(site, known->asked[node]++);
  const uint64_t luck = Mix(loop_.seed(), loop_.salt(), number, node);
  const bool fires =
      loop_.choices().Happens(ChoiceKind::kBuggify, actor, kWorldActor, number, luck % kOneIn == 0);
  if (fires && !std::exchange(known->fired, true)) fired_.emplace_back(site);
  return fires;
}

}  // namespace graphdb::sim
