#include "core/cluster/replica/replica_scan.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/damage.h"
#include "core/env/workers.h"
#include "core/graph/element_digest.h"
#include "core/shard/intents.h"
#include "core/shard/shard_map.h"
#include "core/shard/shard_state_machine.h"
#include "core/shard/validation.h"
#include "core/storage/digest.h"

namespace graphdb::cluster {
namespace {

// Runs one step of a scan on a worker. Without workers, other events run before it.
template <typename Step>
Task<std::invoke_result_t<Step&>> InBackground(env::Env& env, Router& router, Step& step) {
  if (env.workers == nullptr) co_await router.Sleep(Duration());
  auto stepped =
      OnWorker(env.workers, env::Workers::Lane::kBackground, "replica.scan", std::ref(step));
  co_return co_await stepped;
}

}  // namespace

bool ParseHash128(absl::string_view hex, Hash128* out) {
  return hex.size() == 32 && absl::SimpleHexAtoi(hex.substr(0, 16), &out->high) &&
         absl::SimpleHexAtoi(hex.substr(16), &out->low);
}

ReplicaScan::ReplicaScan(const NodeOptions& options, env::Env& env, Router& router,
                         const GroupHost& group, Timestamp ts)
    : env_(env),
      router_(router),
      group_(group),
      node_(OwnNodeName(options)),
      ts_(ts),
      step_entries_(options.tuning.count_step_entries) {
  std::vector<storage::SlotRange> slots;
  const shard::ShardMap map = shard::ShardMap::Equal(options.num_shards);
  for (const shard::SlotSpan& span : map.Entry(group.group()).slots) {
    slots.push_back({span.first, span.last});
  }
  slots_ = storage::SlotSet(std::move(slots));
}

absl::StatusOr<bool> ReplicaScan::HasIntents() const {
  std::vector<storage::KeyRange> ranges;
  for (const storage::SlotRange& slots : slots_.ranges()) {
    for (const storage::Tag tag :
         {storage::Tag::kNode, storage::Tag::kEdge, storage::Tag::kRelationship}) {
      ranges.push_back(storage::LogicalRange(tag, slots));
    }
  }
  // Of others there are always some where writes never pause.
  GRAPHDB_ASSIGN_OR_RETURN(const auto state, shard::LoadShardState(group_.group(), env_.kv));
  const shard::IntentFinder intents(env_.kv, group_.group(), slots_,
                                    state.prepared.has_value() ? &*state.prepared : nullptr);
  GRAPHDB_ASSIGN_OR_RETURN(const std::set<Timestamp> open, intents.Before(ts_, {}, ranges));
  return !open.empty();
}

Task<absl::Status> ReplicaScan::SettleOnLeader(bool copied) {
  // A read of nothing still raises the floor and waits for the pipeline (T3).
  v1::ShardRequest barrier;
  if (ts_ == kMaxTimestamp) {
    barrier.mutable_control();
  } else {
    barrier.mutable_read()->set_read_ts(ts_.value());
    barrier.mutable_read()->set_copied(copied);
  }
  const absl::StatusOr<v1::ShardResponse> answer =
      co_await router_.Send(group_.group(), std::move(barrier));
  if (!answer.ok()) co_return answer.status();
  if (answer->status() != v1::SHARD_OK) co_return absl::UnavailableError(answer->message());
  if (!group_.is_leader()) co_return absl::UnavailableError("leadership moved on");
  for (int poll = 0; poll < kPollsMax; ++poll) {
    const absl::StatusOr<bool> intents = HasIntents();
    if (!intents.ok()) co_return intents.status();
    if (!*intents) co_return absl::OkStatus();
    if (group_.is_leader() && shard::AnyResolving(env_.kv, group_.group(), ts_)) poll = 0;
    co_await router_.Sleep(kPoll);
  }
  co_return absl::UnavailableError("undecided transactions do not end");
}

Task<absl::Status> ReplicaScan::WaitApplied(LogIndex index) {
  for (int poll = 0; poll < kPollsBehindMax; ++poll) {
    if (group_.applied().index >= index) co_return absl::OkStatus();
    co_await router_.Sleep(kPoll);
  }
  co_return absl::UnavailableError("the replica is behind");
}

absl::StatusOr<Timestamp> ReplicaScan::VisibleAt(const env::KvReader& reader) const {
  GRAPHDB_ASSIGN_OR_RETURN(const shard::ShardStateView state,
                           shard::LoadShardState(group_.group(), reader));
  if (ts_ == kMaxTimestamp) return ts_;
  // What replicas have collected by now depends on how far each has applied its log.
  if (ts_ < state.read_floor) {
    return absl::AbortedError(
        "too old: the versions that the count reads are no longer kept; run it again");
  }
  if (state.import.unreadable()) return absl::UnavailableError("an import is running");
  return state.import.copying() ? std::min(ts_, Timestamp(state.import.visible_through())) : ts_;
}

// Both halves of a relationship lie in the shard of their own node.
Task<absl::StatusOr<uint64_t>> ReplicaScan::CountDangling(const env::KvReader& reader, Timestamp ts,
                                                          std::function<bool()> awaited) {
  storage::ScanOptions options;
  options.ts = ts;
  options.entries_max = step_entries_;
  uint64_t dangling = 0;
  ElementId node;
  bool exists = false;
  for (const storage::SlotRange& slots : slots_.ranges()) {
    storage::KeyRange range = storage::LogicalRange(storage::Tag::kEdge, slots);
    const auto step = [&]() -> absl::Status {
      GRAPHDB_ASSIGN_OR_RETURN(const storage::ScanPage page, ScanAt(reader, range, options));
      for (const storage::ScanEntry& entry : page.entries) {
        GRAPHDB_ASSIGN_OR_RETURN(const auto key, storage::ParseLogicalKey(entry.logical_key));
        if (key.node != node) {
          node = key.node;
          GRAPHDB_ASSIGN_OR_RETURN(const auto found,
                                   storage::ReadAt(reader, storage::NodeKey(node), ts));
          exists = found.has_value() && !found->tombstone;
        }
        if (!exists) ++dangling;
      }
      range.begin = page.next.value_or(range.end);
      return absl::OkStatus();
    };
    while (range.begin < range.end) {
      if (!awaited()) co_return absl::CancelledError("nobody waits for the count any more");
      GRAPHDB_CO_RETURN_IF_ERROR(co_await InBackground(env_, router_, step));
    }
  }
  co_return dangling;
}

absl::Status ReplicaScan::CheckCounts(const CountingReader& reader, bool recount,
                                      v1::ShardStats* stats) const {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<ElementTotals> counted, reader.Counted());
  stats->set_uncounted(!counted.has_value());
  if (!counted.has_value()) return absl::OkStatus();
  absl::Status equal = CompareTotals(node_, group_.group(), reader.found(), *counted);
  if (equal.ok()) return equal;
  if (!recount) {
    group_.NoteContradiction(equal);
    return equal;
  }
  v1::Miscount& miscount = *stats->mutable_miscount();
  miscount.set_shard(group_.group().value());
  miscount.set_found_nodes(static_cast<int64_t>(reader.found().nodes));
  miscount.set_counted_nodes(static_cast<int64_t>(counted->nodes));
  miscount.set_found_relationships(static_cast<int64_t>(reader.found().relationships));
  miscount.set_counted_relationships(static_cast<int64_t>(counted->relationships));
  return absl::OkStatus();
}

Task<absl::StatusOr<v1::ShardStats>> ReplicaScan::Run(std::function<bool()> awaited, bool structure,
                                                      bool recount) {
  const CountingReader reader(env_.kv.Snapshot(), group_.group(), node_);
  const absl::StatusOr<std::optional<AppliedRecord>> applied = ReadApplied(reader, group_.group());
  if (!applied.ok()) co_return applied.status();
  // Half of the shard is cleared, or not there yet.
  if (!applied->has_value()) co_return absl::UnavailableError("the replica installs a snapshot");
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp ts, VisibleAt(reader.uncounted()));
  storage::DigestScan scan(reader, slots_, ts, graph::kDefaultDigestKey);
  const auto step = [&] { return scan.Step(step_entries_); };
  for (;;) {  // ends with the shard's keys
    if (!awaited()) co_return absl::CancelledError("nobody waits for the count any more");
    const absl::StatusOr<bool> done = co_await InBackground(env_, router_, step);
    if (!done.ok()) co_return done.status();
    if (*done) break;
  }
  v1::ShardStats stats;
  if (!GRAPHDB_MUTANT("rule-K1.scan-counts")) {
    GRAPHDB_CO_RETURN_IF_ERROR(CheckCounts(reader, recount, &stats));
  }
  stats.set_shard(group_.group().value());
  stats.set_nodes(scan.result().nodes);
  stats.set_edges(scan.result().edges);
  stats.set_digest(scan.result().exact.ToHex());
  stats.set_applied_index((*applied)->index.value());
  if (!structure) co_return stats;
  stats.set_out_ends(scan.result().out_ends.ToHex());
  stats.set_in_ends(scan.result().in_ends.ToHex());
  stats.set_record_ends(scan.result().record_ends.ToHex());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const uint64_t dangling,
                              co_await CountDangling(reader.uncounted(), ts, std::move(awaited)));
  stats.set_dangling(dangling);
  co_return stats;
}

}  // namespace graphdb::cluster
