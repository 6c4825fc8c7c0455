#include "core/shard/index/build.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/build_source.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/label_records.h"
#include "core/shard/key_load.h"
#include "core/shard/live_side.h"

namespace graphdb::shard {
namespace {

// Counting writes nothing for a key, so a step takes this many times as many.
constexpr uint32_t kCountSpeedup = 4;
constexpr Threshold kStepBytesMax{"build-step-bytes", 1u << 20};
constexpr size_t kEntriesPerVersion = 16;  // a step ends early if its versions have more

bool IsUnbuilt(const v1::ShardIndex& index) { return !index.built(); }

// Other copied versions would void the counts again.
bool NeedsCounts(const v1::ShardStateRecord& state) {
  return !state.indexes().counted() && (ServesClients(state) || CountsStream(state)) &&
         !state.import().copying();
}

// An empty cursor is the end of the shard.
void MoveCursor(std::string cursor, v1::ShardIndex* index) {
  index->set_built(cursor.empty());
  index->set_cursor(std::move(cursor));
  index->clear_part_open();
}

absl::Status ExtendIndex(BuildSource source, ShardId shard, uint32_t entries_max,
                         v1::ShardIndex* index, env::KvBatch* batch) {
  Indexes only;
  *only.Add() = *index;
  uint32_t versions = 0;
  size_t bytes = 0;
  size_t entries = 0;
  const auto put = [&](absl::string_view entry, absl::string_view value) {
    if (index->entries() != v1::ShardIndex::VALUES) ++entries;
    batch->Put(std::string(entry), std::string(value));
  };
  EntryDeriver deriver(shard);
  for (;;) {  // ends at a limit of the step
    GRAPHDB_ASSIGN_OR_RETURN(const bool found, source.Next());
    if (!found || versions++ == entries_max || bytes >= kStepBytesMax() ||
        entries >= entries_max * kEntriesPerVersion) {
      if (found) GRAPHDB_COVER("shard.index_built_in_steps");
      MoveCursor(found ? std::string(source.key()) : std::string(), index);
      return absl::OkStatus();
    }
    bytes += source.value().size();
    GRAPHDB_RETURN_IF_ERROR(deriver.ForEachEntry(only, source.key(), source.value(), put));
  }
}

void ApplyPartStep(ShardId shard, const v1::BuildStep& step, v1::IndexState* state,
                   env::KvBatch* batch) {
  const bool ingests = step.has_ingest_part() && IsNext(*state, step.ingest_part());
  if (ingests && step.ingest_part().generation() != 0) return EndKeyRun(shard, state, batch);
  Indexes& all = *state->mutable_indexes();
  const auto index = absl::c_find_if(all, IsUnbuilt);
  if (index == all.end()) return;
  if (step.open_part() && !index->part_open()) {
    index->set_parts(index->parts() + 1);
    index->set_part_open(true);
  } else if (ingests) {
    GRAPHDB_COVER("shard.index_part_ingested");
    MoveCursor(step.ingest_part().end(), &*index);
  }
}

}  // namespace

void AddLabelIndex(v1::IndexState* state) { state->add_indexes()->set_number(kLabelIndexNumber); }

bool NeedsBuildStep(const v1::ShardStateRecord& state) {
  const v1::IndexState& indexes = state.indexes();
  if (indexes.indexes().empty()) return false;  // below cluster version 3
  return indexes.journal_from() == 0 || NeedsCounts(state) || FindOpenKeyRun(indexes) != nullptr ||
         std::any_of(indexes.indexes().begin(), indexes.indexes().end(), IsUnbuilt);
}

absl::Status ApplyBuildStep(const env::KvReader& reader, ShardId shard,
                            const storage::SlotSet& slots, const v1::BuildStep& step,
                            v1::ShardStateRecord* state, env::KvBatch* batch) {
  v1::IndexState* const indexes = state->mutable_indexes();
  if (indexes->journal_from() == 0) indexes->set_journal_from(step.timestamp());
  if (step.open_part() || step.has_ingest_part()) {
    if (FeaturesOf(*state).sorted_builds) ApplyPartStep(shard, step, indexes, batch);
    UnloadIndexes(indexes);
    return absl::OkStatus();
  }
  const uint32_t entries_max = std::clamp(step.entries_max(), 1u, 1u << 20);
  Indexes& all = *indexes->mutable_indexes();
  const auto unbuilt = std::find_if(all.begin(), all.end(), IsUnbuilt);
  if (unbuilt != all.end()) {
    GRAPHDB_RETURN_IF_ERROR(ExtendIndex(BuildSource(reader, shard, *state, *unbuilt), shard,
                                        entries_max, &*unbuilt, batch));
    UnloadIndexes(indexes);
    return absl::OkStatus();
  }
  if (!NeedsCounts(*state)) return absl::OkStatus();
  return ExtendCounts(reader, shard, slots, entries_max * kCountSpeedup,
                      FeaturesOf(*state).bulk_writes, indexes, batch);
}

const v1::ShardIndex* FindUnbuilt(const v1::IndexState& state) {
  const auto found = absl::c_find_if(state.indexes(), IsUnbuilt);
  return found == state.indexes().end() ? nullptr : &*found;
}

const v1::ShardIndex* FindOpenPart(const v1::IndexState& state) {
  const v1::ShardIndex* const index = FindUnbuilt(state);
  return index != nullptr && index->part_open() ? index : nullptr;
}

std::optional<v1::IndexPart> NextPart(const v1::IndexState& state) {
  std::optional<v1::IndexPart> part;
  if (const v1::ShardIndex* const index = FindOpenPart(state)) {
    part.emplace().set_index(index->number());
    part->set_number(index->parts());
  } else if (const v1::KeyLoad* const keys = FindOpenKeyRun(state)) {
    part.emplace().set_generation(keys->generation());
    part->set_number(keys->open_end());
  }
  return part;
}

bool IsSamePart(const v1::IndexPart& a, const v1::IndexPart& b) {
  return a.index() == b.index() && a.generation() == b.generation() && a.number() == b.number();
}

bool IsNext(const v1::IndexState& state, const v1::IndexPart& part) {
  const std::optional<v1::IndexPart> next = NextPart(state);
  return next.has_value() && IsSamePart(*next, part);
}

bool CloseOutdatedPart(const env::KvBatch& batch, v1::IndexState* state) {
  const auto removes_version = [](const env::KvBatch::Op& op) {
    const storage::Tag tag = storage::TagOfKey(op.key);
    return op.kind != env::KvBatch::Kind::kPut &&
           (tag == storage::Tag::kNode || tag == storage::Tag::kEdge);
  };
  if (FindOpenPart(*state) == nullptr || absl::c_none_of(batch.ops(), removes_version) ||
      GRAPHDB_MUTANT("rule-X1.part-keeps-versions")) {
    return false;
  }
  for (v1::ShardIndex& index : *state->mutable_indexes()) index.clear_part_open();
  return true;
}

}  // namespace graphdb::shard
