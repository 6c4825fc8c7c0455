#include "core/shard/rewrites.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/lookup_map.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/journal.h"
#include "core/shard/live_side.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

// Fewer rewrites get versions, because every concurrent commit has to read their journal record.
constexpr Threshold kRewritesMin{"rewrites-min", 8};
// The search ends after this many updates in a row that change their elements.
constexpr size_t kChangedInARowMax = 32;

bool IsUpdate(const ClientWrite& write) {
  return !write.adds && !write.tombstone && storage::IsElementKey(write.key);
}

bool MayOmitVersions(const v1::ShardStateRecord& state) {
  if (!FeaturesOf(state).bulk_writes || state.indexes().journal_from() == 0) return false;
  return !HasStream(state) &&
         (!state.changes().logging() || GRAPHDB_MUTANT("rule-T12.logged-writes-stay"));
}

// The positions of rewrites in `writes`, ascending.
absl::StatusOr<std::vector<size_t>> FindRewrites(storage::NodeReader& stored,
                                                 const std::vector<ClientWrite>& writes) {
  std::vector<size_t> found;
  if (static_cast<size_t>(absl::c_count_if(writes, IsUpdate)) < kRewritesMin()) return found;
  for (size_t i = 0, changed = 0; i < writes.size() && changed < kChangedInARowMax; ++i) {
    if (!IsUpdate(writes[i])) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const storage::Versioned* const newest,
                             stored.At(writes[i].key, kMaxTimestamp));
    const bool same = !newest->tombstone && (newest->value == writes[i].value ||
                                             GRAPHDB_MUTANT("rule-T12.compares-values"));
    changed = same ? 0 : changed + 1;
    if (same) found.push_back(i);
  }
  if (found.size() < kRewritesMin()) found.clear();
  return found;
}

}  // namespace

absl::StatusOr<bool> JournalRewrites(storage::NodeReader stored, ShardId shard, Timestamp ts,
                                     std::vector<ClientWrite>* writes, v1::ShardStateRecord* state,
                                     env::KvBatch* batch) {
  if (!MayOmitVersions(*state)) return false;
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<size_t> found, FindRewrites(stored, *writes));
  if (found.empty()) return false;
  GRAPHDB_COVER("shard.rewrites_journaled");
  GRAPHDB_CHECK_SIM(FeaturesOf(*state).bulk_writes) << "an older replica would store the versions";
  GRAPHDB_CHECK_SIM(state->indexes().journal_from() != 0) << "no commit would see the rewrites";
  GRAPHDB_CHECK_SIM(!HasStream(*state)) << "a migration compares versions";
  const std::string journal_key = JournalKey(shard, ts, (*writes)[found.front()].key);
  v1::JournalRecord record;
  for (const size_t i : found) {
    const absl::string_view key = std::exchange((*writes)[i].key, {});
    (IsEdgeKey(key) ? record.mutable_rewritten_relationships() : record.mutable_rewritten_nodes())
        ->Add(IdAt(key).value());
  }
  std::erase_if(*writes, [](const ClientWrite& write) { return write.key.empty(); });
  batch->Put(journal_key, EncodeRecord(record));
  state->set_last_rewrite(std::max(state->last_rewrite(), ts.value()));
  return true;
}

absl::StatusOr<std::optional<std::string>> RewrittenAfter(const env::KvReader& reader,
                                                          ShardId shard,
                                                          const v1::ShardStateRecord& state,
                                                          Timestamp ts, const Touched& touched) {
  if (state.last_rewrite() <= ts.value()) return std::nullopt;
  LookupMap<std::pair<bool, uint64_t>, const std::string*> keys;  // by kind and id
  const std::string* found = nullptr;
  const auto add = [&](const std::string& key) {
    if (!storage::IsElementKey(key)) return;
    keys.Insert({IsEdgeKey(key), IdAt(key).value()}, &key);
    found = &key;
  };
  if (!GRAPHDB_MUTANT("rule-T12.conflicts-with-reads")) absl::c_for_each(touched.reads, add);
  for (const v1::TxnWrite* write : touched.writes) {
    if (!GRAPHDB_MUTANT("rule-T12.conflicts-with-writes")) add(write->key());
  }
  if (found == nullptr) return std::nullopt;
  if (!JournalCovers(state.indexes(), ts)) return *found;
  const auto has_any = [&](bool relationships, const auto& ids) {
    return absl::c_any_of(ids, [&](uint64_t id) {
      const std::string* const* const key = keys.Find(std::pair(relationships, id));
      if (key != nullptr) found = *key;
      return key != nullptr;
    });
  };
  const auto rewrites = [&](const v1::JournalRecord& record) -> absl::StatusOr<bool> {
    return has_any(false, record.rewritten_nodes()) ||
           has_any(true, record.rewritten_relationships());
  };
  GRAPHDB_ASSIGN_OR_RETURN(const bool rewritten, AnyCommitAfter(reader, shard, ts, rewrites));
  if (!rewritten) return std::nullopt;
  GRAPHDB_COVER("shard.rewrite_conflicts");
  return *found;
}

}  // namespace graphdb::shard
