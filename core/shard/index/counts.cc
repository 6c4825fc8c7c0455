#include "core/shard/index/counts.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/shard/index/journal.h"
#include "core/shard/index/version_reader.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {
namespace {

using storage::Tag;

std::string CountKey(ShardId shard, const CountMap::key_type& name) {
  return storage::ShardKey(Tag::kCount, shard, absl::StrCat(name.first ? "r" : "n", name.second));
}

absl::StatusOr<int64_t> ParseCount(absl::string_view value) {
  if (value.size() != sizeof(uint64_t)) return absl::DataLossError("a stored count is malformed");
  return static_cast<int64_t>(LoadFixed64(value.data()));
}

absl::StatusOr<int64_t> StoredCount(const env::KvReader& reader, const std::string& key) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> value, reader.Get(key));
  return value.has_value() ? ParseCount(*value) : 0;
}

// Counts the keys of `range` while `*budget` lasts. Returns the first one that it has not counted.
absl::StatusOr<std::optional<std::string>> CountRange(const env::KvReader& reader,
                                                      const storage::KeyRange& range,
                                                      uint32_t* budget, CountMap* counts) {
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(range.begin, range.end);
  while (it->Valid()) {
    absl::string_view key;
    Timestamp ts;
    if (!storage::SplitVersionedKey(it->key(), &key, &ts)) {
      return absl::DataLossError("a key among the versions has no timestamp");
    }
    if (*budget == 0) return std::string(key);
    --*budget;
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(it->key(), it->value()));
    if (!tombstone && storage::IsElementKey(key)) {
      GRAPHDB_RETURN_IF_ERROR(CountElement(key, it->value().substr(1), 1, counts));
    }
    AdvanceTo(*it, storage::VersionedKey(key, Timestamp()));
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  return std::nullopt;
}

}  // namespace

absl::Status CountElement(absl::string_view key, absl::string_view record, int64_t step,
                          CountMap* counts) {
  if (storage::TagOfKey(key) == Tag::kEdge) {
    GRAPHDB_ASSIGN_OR_RETURN(storage::LogicalKey edge, storage::ParseLogicalKey(key));
    (*counts)[{true, ""}] += step;
    (*counts)[{true, std::move(edge.type)}] += step;
    return absl::OkStatus();
  }
  ByteReader in(record.substr(std::min<size_t>(record.size(), 1)));
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<std::string> labels, graph::DecodeLabels(&in));
  (*counts)[{false, ""}] += step;
  for (std::string& label : labels) (*counts)[{false, std::move(label)}] += step;
  return absl::OkStatus();
}

absl::Status AddToStoredCounts(const env::KvReader& reader, ShardId shard, const CountMap& deltas,
                               env::KvBatch* batch) {
  for (const auto& [name, delta] : deltas) {
    if (delta == 0) continue;
    std::string key = CountKey(shard, name);
    GRAPHDB_ASSIGN_OR_RETURN(const int64_t stored, StoredCount(reader, key));
    if (stored + delta == 0) {
      batch->Delete(std::move(key));
      continue;
    }
    std::string value;
    PutFixed64(&value, static_cast<uint64_t>(stored + delta));
    batch->Put(std::move(key), std::move(value));
  }
  return absl::OkStatus();
}

absl::Status ExtendCounts(const env::KvReader& reader, ShardId shard, const storage::SlotSet& slots,
                          uint32_t entries_max, v1::IndexState* state, env::KvBatch* batch) {
  CountMap deltas;
  if (state->count_cursor().empty()) {  // what is stored is void, so it is subtracted
    GRAPHDB_RETURN_IF_ERROR(AddEstimates(reader, shard, &deltas));
    for (auto& [name, count] : deltas) count = -count;
  }
  std::optional<std::string> next;
  for (const Tag tag : {Tag::kEdge, Tag::kNode}) {
    for (const storage::SlotRange& span : slots.ranges()) {
      storage::KeyRange range = storage::LogicalRange(tag, span);
      range.begin = std::max(range.begin, state->count_cursor());
      if (next.has_value() || range.begin >= range.end) continue;
      GRAPHDB_ASSIGN_OR_RETURN(next, CountRange(reader, range, &entries_max, &deltas));
    }
  }
  state->set_counted(!next.has_value());
  state->set_count_cursor(next.value_or(""));
  return AddToStoredCounts(reader, shard, deltas, batch);
}

absl::StatusOr<std::vector<uint64_t>> CountsAt(const env::KvReader& reader, ShardId shard,
                                               const v1::IndexState& state,
                                               const std::vector<v1::CountElements>& wanted,
                                               Timestamp ts) {
  std::vector<uint64_t> counts;
  if (!state.counted() || !JournalCovers(state, ts)) return counts;
  CountMap later;
  const auto add = [&](const v1::JournalRecord& record) -> absl::StatusOr<bool> {
    for (const v1::JournalRecord::Delta& delta : record.deltas()) {
      later[{delta.relationships(), delta.name()}] += delta.delta();
    }
    return false;
  };
  if (!GRAPHDB_MUTANT("rule-X4.count-at-timestamp")) {
    GRAPHDB_RETURN_IF_ERROR(AnyCommitAfter(reader, shard, ts, add).status());
  }
  for (const v1::CountElements& one : wanted) {
    const CountMap::key_type name(one.relationships(), one.name());
    GRAPHDB_ASSIGN_OR_RETURN(const int64_t stored, StoredCount(reader, CountKey(shard, name)));
    counts.push_back(static_cast<uint64_t>(stored - later[name]));
  }
  return counts;
}

absl::Status AddEstimates(const env::KvReader& reader, ShardId shard, CountMap* counts) {
  const storage::KeyRange range = storage::ShardKeyRange(Tag::kCount, shard);
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(range.begin, range.end);
  for (; it->Valid(); it->Next()) {
    const absl::string_view name = it->key().substr(range.begin.size());
    if (name.empty()) return absl::DataLossError("the key of a stored count is malformed");
    GRAPHDB_ASSIGN_OR_RETURN(const int64_t count, ParseCount(it->value()));
    (*counts)[{name[0] == 'r', std::string(name.substr(1))}] += count;
  }
  return it->status();
}

}  // namespace graphdb::shard
