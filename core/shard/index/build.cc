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
#include "core/shard/index/scan_marks.h"
#include "core/shard/live_side.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

// Counting writes nothing for a key, so a step takes this many times as many.
constexpr uint32_t kCountSpeedup = 4;
constexpr Threshold kStepBytesMax{"build-step-bytes", 1u << 20};
constexpr size_t kEntriesPerVersion = 16;  // a step ends early if its versions have more

std::string SchemaKey(ShardId shard) {
  return storage::ShardKey(storage::Tag::kShardMeta, shard, "schema");
}

bool Serves(const v1::ShardIndex& index, const v1::IndexDefinition& definition) {
  return absl::c_any_of(StoredIndexesOf(definition), [&index](const v1::ShardIndex& one) {
    return HaveSameEntries(index, one);
  });
}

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
  const auto put = [&](std::string entry, absl::string_view value) {
    if (index->entries() != v1::ShardIndex::VALUES) ++entries;
    batch->Put(std::move(entry), std::string(value));
  };
  for (;;) {  // ends at a limit of the step
    GRAPHDB_ASSIGN_OR_RETURN(const bool found, source.Next());
    if (!found || versions++ == entries_max || bytes >= kStepBytesMax() ||
        entries >= entries_max * kEntriesPerVersion) {
      if (found) GRAPHDB_COVER("shard.index_built_in_steps");
      MoveCursor(found ? std::string(source.key()) : std::string(), index);
      return absl::OkStatus();
    }
    bytes += source.value().size();
    GRAPHDB_RETURN_IF_ERROR(ForEachEntry(shard, only, source.key(), source.value(), put));
  }
}

void ApplyPartStep(const v1::BuildStep& step, v1::IndexState* state) {
  Indexes& all = *state->mutable_indexes();
  const auto index = absl::c_find_if(all, IsUnbuilt);
  if (index == all.end()) return;
  if (step.open_part() && !index->part_open()) {
    index->set_parts(index->parts() + 1);
    index->set_part_open(true);
  } else if (step.has_ingest_part() && IsOpen(*state, step.ingest_part())) {
    GRAPHDB_COVER("shard.index_part_ingested");
    MoveCursor(step.ingest_part().end(), &*index);
  }
}

absl::StatusOr<v1::Schema> StoredSchema(const env::KvReader& reader, ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(auto schema, GetRecord<v1::Schema>(reader, "schema", SchemaKey(shard)));
  if (!schema.has_value()) return absl::DataLossError("the shard's schema is missing");
  return *std::move(schema);
}

uint32_t PercentBuilt(const v1::ShardStateRecord& state, const v1::ShardIndex& index) {
  if (index.cursor().empty()) return index.built() ? 100 : 0;
  const uint32_t at = storage::SlotOfKey(index.cursor()).value();
  uint32_t all = 0;
  uint32_t done = 0;
  for (const v1::SlotRange& span : state.slots()) {
    all += span.last() + 1 - span.first();
    done += std::clamp(at, span.first(), span.last() + 1) - span.first();
  }
  return done * 100 / std::max(all, 1u);
}

// Reports the mean over the stored indexes that `belongs` accepts, unless all are built.
template <typename Belongs>
void ReportProgress(const v1::ShardStateRecord& state, const std::string& name, Belongs belongs,
                    v1::ShardControlReply* reply) {
  uint32_t count = 0;
  uint32_t sum = 0;
  bool built = true;
  for (const v1::ShardIndex& index : state.indexes().indexes()) {
    if (!belongs(index)) continue;
    ++count;
    sum += PercentBuilt(state, index);
    built = built && index.built();
  }
  if (built) return;
  reply->add_unbuilt(name);
  reply->add_unbuilt_percent(sum / count);
}

}  // namespace

void AddLabelIndex(v1::IndexState* state) { state->add_indexes()->set_number(kLabelIndexNumber); }

void FollowSchema(ShardId shard, const v1::Schema& schema, v1::IndexState* state,
                  env::KvBatch* batch) {
  if (schema.revision() <= state->schema_revision()) return;
  Indexes kept;
  for (v1::ShardIndex& index : *state->mutable_indexes()) {
    const auto serves = [&](const v1::SchemaIndex& one) { return Serves(index, one.definition()); };
    if (index.number() == kLabelIndexNumber ||
        std::any_of(schema.indexes().begin(), schema.indexes().end(), serves)) {
      kept.Add(std::move(index));
    } else if (!GRAPHDB_MUTANT("rule-X1.drops-entries")) {
      storage::KeyRange entries = storage::PrefixRange(PropertyPrefix(shard, index.number()));
      batch->DeleteRange(std::move(entries.begin), std::move(entries.end));
      if (index.entries() != v1::ShardIndex::TERMS) continue;
      storage::KeyRange totals = TextTotalKeys(shard, index);
      batch->DeleteRange(std::move(totals.begin), std::move(totals.end));
    }
  }
  for (const v1::SchemaIndex& wanted : schema.indexes()) {
    for (v1::ShardIndex& index : StoredIndexesOf(wanted.definition())) {
      const auto is_same = [&](const v1::ShardIndex& one) { return HaveSameEntries(one, index); };
      if (absl::c_any_of(kept, is_same)) continue;
      state->set_last_number(state->last_number() + 1);
      index.set_number(state->last_number());
      // The totals of a full-text index come from counting again.
      if (index.entries() == v1::ShardIndex::TERMS && !GRAPHDB_MUTANT("rule-X9.counts-again")) {
        VoidCounts(state);
      }
      kept.Add(std::move(index));
    }
  }
  state->mutable_indexes()->Swap(&kept);
  state->set_schema_revision(schema.revision());
  state->set_enforced_since(schema.enforced_since());
  DropEndedScanMarks(schema, state);
  v1::Schema stored = schema;
  stored.clear_requests();
  batch->Put(SchemaKey(shard), EncodeRecord(stored));
}

bool NeedsBuildStep(const v1::ShardStateRecord& state) {
  const v1::IndexState& indexes = state.indexes();
  if (indexes.indexes().empty()) return false;  // below cluster version 3
  return indexes.journal_from() == 0 || NeedsCounts(state) ||
         std::any_of(indexes.indexes().begin(), indexes.indexes().end(), IsUnbuilt);
}

absl::Status ApplyBuildStep(const env::KvReader& reader, ShardId shard,
                            const storage::SlotSet& slots, const v1::BuildStep& step,
                            v1::ShardStateRecord* state, env::KvBatch* batch) {
  v1::IndexState* const indexes = state->mutable_indexes();
  if (indexes->journal_from() == 0) indexes->set_journal_from(step.timestamp());
  if (step.open_part() || step.has_ingest_part()) {
    if (FeaturesOf(*state).sorted_builds) ApplyPartStep(step, indexes);
    return absl::OkStatus();
  }
  const uint32_t entries_max = std::clamp(step.entries_max(), 1u, 1u << 20);
  Indexes& all = *indexes->mutable_indexes();
  const auto unbuilt = std::find_if(all.begin(), all.end(), IsUnbuilt);
  if (unbuilt != all.end()) {
    return ExtendIndex(BuildSource(reader, shard, *state, *unbuilt), shard, entries_max, &*unbuilt,
                       batch);
  }
  if (!NeedsCounts(*state)) return absl::OkStatus();
  return ExtendCounts(reader, shard, slots, entries_max * kCountSpeedup, indexes, batch);
}

const v1::ShardIndex* FindUnbuilt(const v1::IndexState& state) {
  const auto found = absl::c_find_if(state.indexes(), IsUnbuilt);
  return found == state.indexes().end() ? nullptr : &*found;
}

const v1::ShardIndex* FindOpenPart(const v1::IndexState& state) {
  const v1::ShardIndex* const index = FindUnbuilt(state);
  return index != nullptr && index->part_open() ? index : nullptr;
}

bool IsOpen(const v1::IndexState& state, const v1::IndexPart& part) {
  const v1::ShardIndex* const index = FindOpenPart(state);
  return index != nullptr && index->number() == part.index() && index->parts() == part.number();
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

absl::StatusOr<bool> ApplyScanMark(const env::KvReader& reader, ShardId shard,
                                   const v1::ScanMark& mark, v1::ShardStateRecord* state) {
  if (!FeaturesOf(*state).sorted_builds || state->indexes().schema_revision() == 0) {
    return false;
  }
  GRAPHDB_ASSIGN_OR_RETURN(const v1::Schema schema, StoredSchema(reader, shard));
  return PutScanMark(schema, mark, state->mutable_indexes());
}

absl::StatusOr<std::vector<uint64_t>> KeySetsBeingBuilt(const env::KvReader& reader,
                                                        ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto schema,
                           GetRecord<v1::Schema>(reader, "schema", SchemaKey(shard)));
  std::vector<uint64_t> generations;
  if (!schema.has_value()) return generations;
  for (const v1::KeySet& set : schema->key_sets()) {
    if (set.complete_from() == 0 && !set.retired()) generations.push_back(set.generation());
  }
  return generations;
}

absl::Status ReportSchema(const env::KvReader& reader, ShardId shard,
                          const v1::ShardStateRecord& state, v1::ShardControlReply* reply) {
  if (state.indexes().schema_revision() != 0) {
    GRAPHDB_ASSIGN_OR_RETURN(*reply->mutable_schema(), StoredSchema(reader, shard));
  }
  *reply->mutable_scan_marks() = state.indexes().scan_marks();
  if (FindUnbuilt(state.indexes()) == nullptr) return absl::OkStatus();
  const auto is_of_labels = [](const v1::ShardIndex& index) {
    return index.number() == kLabelIndexNumber;
  };
  ReportProgress(state, "", is_of_labels, reply);
  for (const v1::SchemaIndex& one : reply->schema().indexes()) {
    const auto serves = [&](const v1::ShardIndex& index) {
      return Serves(index, one.definition());
    };
    ReportProgress(state, one.definition().name(), serves, reply);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::shard
