#include "core/shard/restored_data.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/graph/schema_proto.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/build.h"
#include "core/shard/index/follow.h"
#include "core/shard/intents.h"
#include "core/shard/records.h"
#include "core/shard/shard_map.h"
#include "core/shard/unique_keys.h"

namespace graphdb::shard {
namespace {

constexpr uint8_t kRestoredDataFormat = 1;
constexpr size_t kRowSlotBytes = 2;
constexpr size_t kShardKeyHeadBytes = storage::kKeyHeadBytes + 2;
constexpr size_t kCountRowIdBytes = 2 * sizeof(uint64_t);
constexpr absl::string_view kRowsName = "rows/";

RestoredRow StartRestoredRow(Slot slot, storage::Tag tag) {
  RestoredRow row(storage::NodeLocalKey(kRowsName), "");
  row.first.push_back(static_cast<char>(tag));
  PutBig16(&row.second, slot.value());
  return row;
}

void AddKeySetOf(const v1::IndexDefinition& constraint, Timestamp complete_from,
                 v1::Schema* schema) {
  const auto is_same = [&constraint](const v1::KeySet& set) {
    return set.label() == constraint.label() &&
           absl::c_equal(set.properties(), constraint.properties());
  };
  if (absl::c_any_of(schema->key_sets(), is_same)) return;
  const auto number = static_cast<uint32_t>(schema->key_sets_size());
  v1::KeySet* const set = schema->add_key_sets();
  set->set_generation(KeyGeneration(1 + number / kSetsPerRevision, number % kSetsPerRevision));
  set->set_label(constraint.label());
  *set->mutable_properties() = constraint.properties();
  set->set_complete_from(complete_from.value());
}

}  // namespace

void AddFoundingIndexes(const v1::IndexDefinitions& definitions, v1::Schema* schema) {
  for (const v1::IndexDefinition& definition : definitions.indexes()) {
    if (definition.name().empty()) continue;  // it only marks the list
    // Each definition may get a set of unique keys, whose generation is that of a past revision.
    schema->set_revision(1 + static_cast<uint64_t>(schema->indexes_size()) / kSetsPerRevision);
    if (graph::IsConstraint(definition)) schema->set_enforced_since(1);
    v1::SchemaIndex* const index = schema->add_indexes();
    *index->mutable_definition() = definition;
    index->set_phase(v1::INDEX_REBUILDING);
    index->set_created(1);
  }
}

RestoredData PlanRestoredData(const storage::RestoreMarker& marker) {
  RestoredData data;
  data.snapshot_id = marker.snapshot_id;
  data.to_seq = marker.to_seq;
  AddFoundingIndexes(graph::ToProto(marker.indexes), &data.schema);
  for (const v1::SchemaIndex& index : data.schema.indexes()) {
    const v1::IndexDefinition& definition = index.definition();
    if (!definition.unique() || definition.relationships()) continue;
    AddKeySetOf(definition, marker.to_seq.Next(), &data.schema);
  }
  AddLabelIndex(&data.indexes);
  env::KvBatch unused;
  FollowWholeSchema(ShardId(0), data.schema, &data.indexes, &unused);
  for (v1::ShardIndex& index : *data.indexes.mutable_indexes()) index.set_built(true);
  data.indexes.set_counted(true);
  return data;
}

bool Describes(const RestoredData& data, const storage::RestoreMarker& marker) {
  return marker.state == storage::RestoreMarker::State::kComplete &&
         data.snapshot_id == marker.snapshot_id && data.to_seq == marker.to_seq;
}

std::string RestoredDataKey() { return storage::NodeLocalKey("derived"); }

std::string EncodeRestoredData(const RestoredData& data) {
  std::string out(1, static_cast<char>(kRestoredDataFormat));
  PutBytes(&out, data.snapshot_id);
  PutFixed64(&out, data.to_seq.value());
  out.push_back(data.has_garbage ? '\1' : '\0');
  PutBytes(&out, EncodeRecord(data.schema));
  PutBytes(&out, EncodeRecord(data.indexes));
  return out;
}

absl::StatusOr<std::optional<RestoredData>> ReadRestoredData(const env::KvReader& reader) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, reader.Get(RestoredDataKey()));
  if (!bytes.has_value()) return std::nullopt;
  ByteReader in(*bytes);
  uint8_t format = 0;
  uint8_t garbage = 0;
  uint64_t to_seq = 0;
  absl::string_view id;
  absl::string_view schema;
  absl::string_view indexes;
  RestoredData data;
  if (!in.Fixed8(&format) || format != kRestoredDataFormat || !in.Bytes(&id) ||
      !in.Fixed64(&to_seq) || !in.Fixed8(&garbage) || !in.Bytes(&schema) || !in.Bytes(&indexes) ||
      !in.empty() || !ParseRecord("schema", schema, &data.schema).ok() ||
      !ParseRecord("indexes", indexes, &data.indexes).ok()) {
    return std::nullopt;
  }
  data.snapshot_id = std::string(id);
  data.to_seq = Timestamp(to_seq);
  data.has_garbage = garbage != 0;
  return data;
}

storage::KeyRange RestoredRows() { return storage::PrefixRange(storage::NodeLocalKey(kRowsName)); }

void MakeRowOfEntry(Slot slot, absl::string_view entry, absl::string_view value, RestoredRow* row) {
  constexpr size_t kTagAt = storage::kKeyHeadBytes + kRowsName.size();
  if (row->first.empty()) *row = StartRestoredRow(slot, storage::TagOfKey(entry));
  row->first.resize(kTagAt + 1 + entry.size() - kShardKeyHeadBytes);
  row->first[kTagAt] = static_cast<char>(storage::TagOfKey(entry));
  absl::c_copy(entry.substr(kShardKeyHeadBytes), &row->first[kTagAt + 1]);
  row->second.resize(kRowSlotBytes + value.size());
  absl::c_copy(value, StoreBig(row->second.data(), slot.value()));
}

RestoredRow RowOfCount(Slot slot, const CountMap::value_type& count, Timestamp to_seq,
                       uint64_t number) {
  RestoredRow row = StartRestoredRow(slot, storage::Tag::kCount);
  PutBig64(&row.first, to_seq.value());
  PutBig64(&row.first, number);
  row.first.push_back(static_cast<char>(count.first.first));
  row.first.append(count.first.second);
  PutFixed64(&row.second, static_cast<uint64_t>(count.second));
  return row;
}

absl::StatusOr<RestoredRowView> ParseRestoredRow(absl::string_view key, absl::string_view value) {
  const size_t tag_at = storage::kKeyHeadBytes + kRowsName.size();
  if (key.size() > tag_at + 1 && value.size() >= kRowSlotBytes) {
    const auto slot =
        static_cast<uint16_t>(static_cast<uint8_t>(value[0]) << 8 | static_cast<uint8_t>(value[1]));
    RestoredRowView row{Slot(slot), static_cast<storage::Tag>(key[tag_at]), key.substr(tag_at + 1),
                        value.substr(kRowSlotBytes)};
    const bool is_entry =
        row.tag == storage::Tag::kLabelIndex || row.tag == storage::Tag::kPropertyIndex;
    const bool is_count = row.tag == storage::Tag::kCount && row.suffix.size() > kCountRowIdBytes &&
                          row.value.size() == sizeof(uint64_t);
    if (is_count) row.suffix.remove_prefix(kCountRowIdBytes);
    if (slot < kSlotCount && (is_entry || is_count)) return row;
  }
  return absl::DataLossError("a restored index entry is malformed; restore into an empty folder");
}

void AddRowToCounts(const RestoredRowView& row, CountMap* counts) {
  (*counts)[{static_cast<Counted>(row.suffix[0]), std::string(row.suffix.substr(1))}] +=
      static_cast<int64_t>(LoadFixed64(row.value.data()));
}

void PutRestoredShard(const RestoredData& data, ShardId shard, uint32_t num_shards,
                      const CountMap& counts, env::KvBatch* batch) {
  v1::ShardStateRecord state;
  state.set_epoch(kFirstEpoch.value());
  const storage::SlotSet slots = storage::SlotSet::EvenShare(shard, num_shards);
  for (const storage::SlotRange& span : slots.ranges()) {
    v1::SlotRange* const range = state.add_slots();
    range->set_first(span.first.value());
    range->set_last(span.last.value());
  }
  state.set_cluster_version(VersionWith(&Features::indexes));
  if (data.has_garbage) state.set_collect_due(1);
  CountHolders(0, 0, state.mutable_prepared());
  v1::IndexState* const indexes = state.mutable_indexes();
  FollowWholeSchema(shard, data.schema, indexes, batch);  // for the shard's copy of the schema
  *indexes = data.indexes;
  indexes->set_journal_from(std::max<uint64_t>(data.to_seq.value(), 1));
  for (const v1::KeySet& set : data.schema.key_sets()) {
    indexes->add_key_generations(set.generation());
  }
  batch->Put(StateKey(shard), EncodeRecord(state));
  PutCounts(shard, counts, batch);
}

void PutRestoredKeySets(const RestoredData& data, env::KvBatch* batch) {
  if (data.schema.key_sets().empty()) return;
  v1::MetaStateView meta;
  *meta.mutable_schema()->mutable_key_sets() = data.schema.key_sets();
  batch->Put(StateKey(kMetaGroup), EncodeRecord(meta));
}

}  // namespace graphdb::shard
