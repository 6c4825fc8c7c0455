#include "core/shard/index/follow.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/build.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/label_records.h"
#include "core/shard/index/scan_marks.h"
#include "core/shard/large_schema.h"
#include "core/shard/live_side.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

using Definitions = google::protobuf::RepeatedPtrField<v1::SchemaIndex>;

std::string SchemaKey(ShardId shard) {
  return storage::ShardKey(storage::Tag::kShardMeta, shard, "schema");
}

void StoreSchema(ShardId shard, v1::Schema schema, v1::IndexState* state, env::KvBatch* batch) {
  state->set_schema_revision(schema.revision());
  state->set_enforced_since(schema.enforced_since());
  schema.clear_requests();
  batch->Put(SchemaKey(shard), EncodeRecord(schema));
}

// Adds each definition to the `names` of the indexes that serve it, which it creates if necessary.
void AddNames(const Definitions& definitions, v1::IndexState* state) {
  std::map<std::string, v1::ShardIndex*> by_shape;
  for (v1::ShardIndex& index : *state->mutable_indexes()) {
    by_shape.emplace(ShapeOf(index).SerializeAsString(), &index);
  }
  for (const v1::SchemaIndex& wanted : definitions) {
    for (v1::ShardIndex& shape : StoredIndexesOf(wanted.definition())) {
      v1::ShardIndex*& index = by_shape[shape.SerializeAsString()];
      if (index == nullptr) {
        index = state->add_indexes();
        *index = std::move(shape);
        state->set_last_number(state->last_number() + 1);
        index->set_number(state->last_number());
        // The totals of a full-text index come from counting again.
        if (index->entries() == v1::ShardIndex::TERMS && !GRAPHDB_MUTANT("rule-X9.counts-again")) {
          VoidCounts(state);
        }
      }
      index->add_names(wanted.definition().name());
    }
  }
}

void RemoveUnnamed(ShardId shard, v1::IndexState* state, env::KvBatch* batch) {
  Indexes kept;
  for (v1::ShardIndex& index : *state->mutable_indexes()) {
    if (index.number() == kLabelIndexNumber || !index.names().empty()) {
      kept.Add(std::move(index));
    } else if (!GRAPHDB_MUTANT("rule-X1.drops-entries")) {
      storage::KeyRange entries = storage::PrefixRange(PropertyPrefix(shard, index.number()));
      batch->DeleteRange(std::move(entries.begin), std::move(entries.end));
      if (index.entries() != v1::ShardIndex::TERMS) continue;
      storage::KeyRange totals = TextTotalKeys(shard, index);
      batch->DeleteRange(std::move(totals.begin), std::move(totals.end));
    }
  }
  state->mutable_indexes()->Swap(&kept);
}

// The stored versions of the definitions that `schema` describes, as present or as absent.
absl::StatusOr<v1::Schema> DefinitionsBefore(const env::KvReader& reader, ShardId shard,
                                             const v1::Schema& schema) {
  v1::Schema before;
  before.set_partial(true);
  if (!schema.partial()) {
    GRAPHDB_RETURN_IF_ERROR(LoadAllDefinitions(reader, shard, &before));
    return before;
  }
  *before.mutable_large() = schema.large();
  GRAPHDB_RETURN_IF_ERROR(LoadRecentDefinitions(reader, shard, &before));
  for (const v1::SchemaIndex& index : schema.indexes()) {
    GRAPHDB_RETURN_IF_ERROR(LoadDefinition(reader, shard, index.definition().name(), &before));
  }
  return before;
}

absl::Status FollowDifference(const env::KvReader& reader, ShardId shard, const v1::Schema& before,
                              const v1::PutSchema& change, v1::IndexState* state,
                              env::KvBatch* batch) {
  std::set<std::string> names(change.dropped().begin(), change.dropped().end());
  std::set<LabelName> labels;
  for (const v1::SchemaIndex& index : change.schema().indexes()) {
    names.insert(index.definition().name());
    labels.emplace(index.definition().relationships(), index.definition().label());
  }
  for (const v1::SchemaIndex& index : before.indexes()) {
    if (!names.contains(index.definition().name())) continue;
    labels.emplace(index.definition().relationships(), index.definition().label());
  }
  LoadedIndexes loaded(reader, shard, *state);
  if (!before.partial()) GRAPHDB_RETURN_IF_ERROR(loaded.LoadAll());
  for (const auto& [relationships, label] : labels) {
    GRAPHDB_RETURN_IF_ERROR(loaded.LoadLabel(relationships, label));
  }
  v1::IndexState next = loaded.state();
  const auto has_changed = [&names](const std::string& name) { return names.contains(name); };
  for (v1::ShardIndex& index : *next.mutable_indexes()) {
    auto& served = *index.mutable_names();
    served.erase(std::remove_if(served.begin(), served.end(), has_changed), served.end());
  }
  AddNames(change.schema().indexes(), &next);
  RemoveUnnamed(shard, &next, batch);
  next.set_by_label(true);
  StoreLabelRecords(shard, labels, next, batch);
  UnloadIndexes(&next);
  *state = std::move(next);
  return absl::OkStatus();
}

// A shard that has stored its schema in one record has no definitions before, so all are new.
absl::Status FollowLargeSchema(const env::KvReader& reader, ShardId shard, const v1::Schema& schema,
                               v1::IndexState* state, env::KvBatch* batch) {
  GRAPHDB_COVER("shard.follows_large_schema");
  GRAPHDB_ASSIGN_OR_RETURN(const v1::Schema before, DefinitionsBefore(reader, shard, schema));
  v1::PutSchema change = Difference(before, schema);
  GRAPHDB_RETURN_IF_ERROR(FollowDifference(reader, shard, before, change, state, batch));
  StoreDifference(shard, change, batch);
  v1::Schema scanned = schema;
  for (const v1::ScanMark& mark : state->scan_marks()) {
    if (absl::c_linear_search(change.dropped(), mark.name())) continue;
    GRAPHDB_RETURN_IF_ERROR(LoadDefinition(reader, shard, mark.name(), &scanned));
  }
  DropEndedScanMarks(scanned, state);
  change.mutable_schema()->clear_indexes();
  StoreSchema(shard, std::move(*change.mutable_schema()), state, batch);
  return absl::OkStatus();
}

// Until it has its totals, a search of a full-text index analyzes every element. A shard that does
// not count now must not hold the index back.
bool AwaitsTotals(const v1::ShardStateRecord& state, const v1::ShardIndex& index) {
  return index.entries() == v1::ShardIndex::TERMS && !state.indexes().counted() &&
         ServesClients(state) && !state.import().copying();
}

uint32_t PercentBuilt(const v1::ShardStateRecord& state, const v1::ShardIndex& index) {
  if (index.built() && AwaitsTotals(state, index)) return 99;
  if (index.built() || index.cursor().empty()) return index.built() ? 100 : 0;
  const uint32_t at = storage::SlotOfKey(index.cursor()).value();
  uint32_t all = 0;
  uint32_t done = 0;
  for (const v1::SlotRange& span : state.slots()) {
    all += span.last() + 1 - span.first();
    done += std::clamp(at, span.first(), span.last() + 1) - span.first();
  }
  return done * 100 / std::max(all, 1u);
}

// Reports the mean over the stored indexes of each name, unless all of them are built.
void ReportProgress(const v1::ShardStateRecord& state, const Indexes& named,
                    v1::ShardControlReply* reply) {
  std::map<std::string, std::vector<const v1::ShardIndex*>> by_name;
  for (const v1::ShardIndex& index : named) {
    if (index.number() == kLabelIndexNumber) by_name[""].push_back(&index);
    for (const std::string& name : index.names()) by_name[name].push_back(&index);
  }
  const auto is_ready = [&state](const v1::ShardIndex* one) {
    return one->built() && !AwaitsTotals(state, *one);
  };
  for (const auto& [name, indexes] : by_name) {
    if (absl::c_all_of(indexes, is_ready)) continue;
    uint32_t sum = 0;
    for (const v1::ShardIndex* const index : indexes) sum += PercentBuilt(state, *index);
    reply->add_unbuilt(name);
    reply->add_unbuilt_percent(sum / static_cast<uint32_t>(indexes.size()));
  }
}

}  // namespace

bool CanFollow(const v1::Schema& schema, const v1::IndexState& state) {
  if (!schema.partial() || schema.revision() <= state.schema_revision()) return true;
  return state.by_label() && schema.has_large() &&
         schema.large().recent_from() <= state.schema_revision();
}

absl::Status FollowSchema(const env::KvReader& reader, ShardId shard, const v1::Schema& schema,
                          v1::ShardStateRecord* state, env::KvBatch* batch) {
  v1::IndexState* const indexes = state->mutable_indexes();
  GRAPHDB_CHECK(CanFollow(schema, *indexes));
  if (schema.revision() <= indexes->schema_revision()) return absl::OkStatus();
  if (indexes->by_label() || (FeaturesOf(*state).large_schemas && IsLarge(schema))) {
    return FollowLargeSchema(reader, shard, schema, indexes, batch);
  }
  FollowWholeSchema(shard, schema, indexes, batch);
  return absl::OkStatus();
}

void FollowWholeSchema(ShardId shard, const v1::Schema& schema, v1::IndexState* state,
                       env::KvBatch* batch) {
  if (schema.revision() <= state->schema_revision()) return;
  GRAPHDB_CHECK(!schema.partial() && !state->by_label());
  AddNames(schema.indexes(), state);
  RemoveUnnamed(shard, state, batch);
  for (v1::ShardIndex& index : *state->mutable_indexes()) index.clear_names();
  DropEndedScanMarks(schema, state);
  StoreSchema(shard, schema, state, batch);
}

absl::Status SplitSchemaIfLarge(const env::KvReader& reader, ShardId shard, v1::IndexState* state,
                                env::KvBatch* batch) {
  if (state->schema_revision() == 0) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const v1::Schema schema, StoredSchema(reader, shard));
  return IsLarge(schema) ? FollowLargeSchema(reader, shard, schema, state, batch)
                         : absl::OkStatus();
}

absl::StatusOr<bool> ApplyScanMark(const env::KvReader& reader, ShardId shard,
                                   const v1::ScanMark& mark, v1::ShardStateRecord* state) {
  if (!FeaturesOf(*state).sorted_builds || state->indexes().schema_revision() == 0) {
    return false;
  }
  GRAPHDB_ASSIGN_OR_RETURN(v1::Schema schema, StoredSchema(reader, shard));
  GRAPHDB_RETURN_IF_ERROR(LoadDefinition(reader, shard, mark.name(), &schema));
  return PutScanMark(schema, mark, state->mutable_indexes());
}

absl::StatusOr<v1::Schema> StoredSchema(const env::KvReader& reader, ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(auto schema, GetRecord<v1::Schema>(reader, "schema", SchemaKey(shard)));
  if (!schema.has_value()) return absl::DataLossError("the shard's schema is missing");
  return *std::move(schema);
}

absl::Status ReportSchema(const env::KvReader& reader, ShardId shard,
                          const v1::ShardStateRecord& state, v1::ShardControlReply* reply) {
  if (state.indexes().schema_revision() != 0) {
    GRAPHDB_ASSIGN_OR_RETURN(*reply->mutable_schema(), StoredSchema(reader, shard));
  }
  *reply->mutable_scan_marks() = state.indexes().scan_marks();
  const auto awaits = [&state](const v1::ShardIndex& one) { return AwaitsTotals(state, one); };
  if (FindUnbuilt(state.indexes()) == nullptr && absl::c_none_of(state.indexes().indexes(), awaits))
    return absl::OkStatus();
  LoadedIndexes loaded(reader, shard, state.indexes());
  for (const v1::ShardIndex& index : state.indexes().indexes()) {
    // A text index may have built its other half.
    if (index.entries() != v1::ShardIndex::TRIGRAMS) continue;
    GRAPHDB_RETURN_IF_ERROR(loaded.LoadLabel(index.relationships(), index.label()));
  }
  v1::IndexState named = loaded.state();
  AddNames(reply->schema().indexes(), &named);
  ReportProgress(state, named.indexes(), reply);
  return absl::OkStatus();
}

absl::Status ReportOpenPart(const env::KvReader& reader, ShardId shard, const std::string& position,
                            v1::ShardControlReply* reply) {
  GRAPHDB_ASSIGN_OR_RETURN(auto state,
                           GetRecord<v1::ShardStateRecord>(reader, "shard state", StateKey(shard)));
  if (!state.has_value()) return absl::OkStatus();
  for (v1::ShardIndex& index : *state->mutable_indexes()->mutable_indexes()) {
    if (index.part_open()) index.set_cursor(position);
  }
  v1::ShardControlReply ahead;
  GRAPHDB_RETURN_IF_ERROR(ReportSchema(reader, shard, *state, &ahead));
  if (absl::c_equal(ahead.unbuilt(), reply->unbuilt())) {
    *reply->mutable_unbuilt_percent() = ahead.unbuilt_percent();
  }
  return absl::OkStatus();
}

}  // namespace graphdb::shard
