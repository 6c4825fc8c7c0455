#include "core/shard/index/label_records.h"

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/shard/index/entries.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

constexpr absl::string_view kLabelRecords = "indexes/";

std::string LabelRecordKey(ShardId shard, bool relationships, absl::string_view label) {
  return storage::ShardKey(storage::Tag::kShardMeta, shard,
                           absl::StrCat(kLabelRecords, relationships ? "r" : "n", label));
}

// The counts need every full-text index, and a scan needs the lists of elements.
bool BelongsToLabel(const v1::ShardIndex& index) {
  return !index.label().empty() && !index.properties().empty() &&
         index.entries() != v1::ShardIndex::TERMS;
}

}  // namespace

LoadedIndexes::LoadedIndexes(const env::KvReader& reader, ShardId shard,
                             const v1::IndexState& state)
    : reader_(reader), shard_(shard), stored_(state) {
  if (state.by_label()) extended_ = state;
}

absl::Status LoadedIndexes::Add(absl::string_view record) {
  GRAPHDB_ASSIGN_OR_RETURN(auto of_label,
                           DecodeRecord<v1::LabelIndexes>("indexes of a label", record));
  const Indexes& listed = stored_.indexes();
  for (v1::ShardIndex& index : *of_label.mutable_indexes()) {
    const auto is_older = [&](const v1::ShardIndex& one) { return one.number() < index.number(); };
    const auto same = std::partition_point(listed.begin(), listed.end(), is_older);
    if (same != listed.end() && same->number() == index.number()) continue;
    index.set_built(true);
    *extended_->add_indexes() = std::move(index);
  }
  return absl::OkStatus();
}

void LoadedIndexes::Sort() {
  Indexes& all = *extended_->mutable_indexes();
  std::sort(
      all.pointer_begin(), all.pointer_end(),
      [](const v1::ShardIndex* a, const v1::ShardIndex* b) { return a->number() < b->number(); });
}

absl::Status LoadedIndexes::LoadLabel(bool relationships, absl::string_view label) {
  if (!extended_.has_value()) return absl::OkStatus();
  const auto [key, is_new] = loaded_keys_.insert(LabelRecordKey(shard_, relationships, label));
  if (!is_new) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> record, reader_.Get(*key));
  if (!record.has_value()) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(Add(*record));
  Sort();
  return absl::OkStatus();
}

absl::Status LoadedIndexes::LoadForElement(absl::string_view key, absl::string_view record) {
  if (!extended_.has_value()) return absl::OkStatus();
  if (IsEdgeKey(key)) return LoadLabel(/*relationships=*/true, TypeOfEdge(key));
  ByteReader in(record.substr(std::min<size_t>(record.size(), 1)));
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> labels, graph::DecodeLabels(&in));
  for (const std::string& label : labels) {
    GRAPHDB_RETURN_IF_ERROR(LoadLabel(/*relationships=*/false, label));
  }
  return absl::OkStatus();
}

absl::Status LoadedIndexes::LoadForVersion(absl::string_view key, absl::string_view value) {
  if (!extended_.has_value()) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(key, value));
  absl::string_view logical;
  Timestamp ts;
  if (!storage::SplitVersionedKey(key, &logical, &ts)) {
    return absl::DataLossError("a key among the versions has no timestamp");
  }
  if (tombstone || !storage::IsElementKey(logical)) return absl::OkStatus();
  return LoadForElement(logical, value.substr(1));
}

absl::Status LoadedIndexes::LoadForFilters(const NodeFilters& filters) {
  for (const v1::NodeFilter& filter : filters) {
    GRAPHDB_RETURN_IF_ERROR(LoadLabel(filter.relationships(), filter.label()));
  }
  return absl::OkStatus();
}

absl::Status LoadedIndexes::LoadAll() {
  if (!extended_.has_value()) return absl::OkStatus();
  const storage::KeyRange range =
      storage::PrefixRange(storage::ShardKey(storage::Tag::kShardMeta, shard_, kLabelRecords));
  const std::unique_ptr<env::KvIterator> it = reader_.Iterate(range.begin, range.end);
  for (; it->Valid(); it->Next()) {
    if (loaded_keys_.emplace(it->key()).second) GRAPHDB_RETURN_IF_ERROR(Add(it->value()));
  }
  Sort();
  return it->status();
}

absl::Status LoadAllIndexes(const env::KvReader& reader, ShardId shard,
                            v1::ShardStateRecord* state) {
  if (!state->indexes().by_label()) return absl::OkStatus();
  LoadedIndexes loaded(reader, shard, state->indexes());
  GRAPHDB_RETURN_IF_ERROR(loaded.LoadAll());
  *state->mutable_indexes() = loaded.state();
  return absl::OkStatus();
}

void StoreLabelRecords(ShardId shard, const std::set<LabelName>& labels,
                       const v1::IndexState& state, env::KvBatch* batch) {
  std::map<LabelName, v1::LabelIndexes> records;
  for (const LabelName& label : labels) records.try_emplace(label);
  for (const v1::ShardIndex& index : state.indexes()) {
    const auto record = records.find({index.relationships(), index.label()});
    if (record == records.end() || !BelongsToLabel(index)) continue;
    v1::ShardIndex& stored = *record->second.add_indexes() = ShapeOf(index);
    stored.set_number(index.number());
    *stored.mutable_names() = index.names();
  }
  for (const auto& [label, record] : records) {
    std::string key = LabelRecordKey(shard, label.first, label.second);
    if (record.indexes().empty()) {
      batch->Delete(std::move(key));
    } else {
      batch->Put(std::move(key), EncodeRecord(record));
    }
  }
}

void UnloadIndexes(v1::IndexState* state) {
  if (!state->by_label()) return;
  Indexes& all = *state->mutable_indexes();
  const auto is_stored_apart = [](const v1::ShardIndex& index) {
    return index.built() && BelongsToLabel(index);
  };
  all.erase(std::remove_if(all.begin(), all.end(), is_stored_apart), all.end());
}

}  // namespace graphdb::shard
