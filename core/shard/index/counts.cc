#include "core/shard/index/counts.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/text/postings.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/journal.h"
#include "core/shard/index/version_reader.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {
namespace {

using storage::Tag;

constexpr size_t kAnalyzedBytesPerKey = 256;  // a larger element counts as several keys

std::string CountKey(ShardId shard, const CountMap::key_type& name) {
  return storage::ShardKey(Tag::kCount, shard, static_cast<char>(name.first) + name.second);
}

CountMap::key_type NameOfTotal(const v1::ShardIndex& index, size_t total) {
  return {Counted::kText, absl::StrCat(index.number(), ".", total)};
}

Counted CountedOf(bool relationships) {
  return relationships ? Counted::kRelationships : Counted::kNodes;
}

bool HasTerms(const v1::ShardIndex& index) { return index.entries() == v1::ShardIndex::TERMS; }

absl::Status CountTerms(const v1::ShardIndex& index, absl::string_view key,
                        absl::string_view record, int64_t step, CountMap* counts) {
  GRAPHDB_ASSIGN_OR_RETURN(const bool applies, AppliesTo(index, key, record));
  if (!applies || (step < 0 && GRAPHDB_MUTANT("rule-X9.subtracts-totals"))) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(CheckAnalyzer(index));
  const auto is_field = [&index](absl::string_view name) {
    return absl::c_linear_search(index.properties(), name);
  };
  GRAPHDB_ASSIGN_OR_RETURN(const graph::PropertyMap properties,
                           DecodeSomeProperties(key, record, is_field));
  text::Analyzer analyzer(index.analyzer(), index.analyzer_version());
  const text::Totals totals = text::TotalsOf(analyzer, NamesOf(index.properties()), properties);
  for (size_t i = 0; i < totals.size(); ++i) (*counts)[NameOfTotal(index, i)] += step * totals[i];
  return absl::OkStatus();
}

void AddDeltas(const v1::JournalRecord& record, CountMap* counts) {
  for (const v1::JournalRecord::Delta& delta : record.deltas()) {
    const Counted what = delta.text() ? Counted::kText : CountedOf(delta.relationships());
    (*counts)[{what, delta.name()}] += delta.delta();
  }
}

std::string EncodeCount(int64_t count) {
  std::string value;
  PutFixed64(&value, static_cast<uint64_t>(count));
  return value;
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
                                                      const v1::IndexState& state,
                                                      const storage::KeyRange& range,
                                                      uint32_t* budget, CountMap* counts) {
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(range.begin, range.end);
  const bool analyzes = absl::c_any_of(state.indexes(), HasTerms);
  while (it->Valid()) {
    absl::string_view key;
    Timestamp ts;
    if (!storage::SplitVersionedKey(it->key(), &key, &ts)) {
      return absl::DataLossError("a key among the versions has no timestamp");
    }
    if (*budget == 0) return std::string(key);
    const size_t cost = 1 + (analyzes ? it->value().size() / kAnalyzedBytesPerKey : 0);
    *budget -= static_cast<uint32_t>(std::min<size_t>(*budget, cost));
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(it->key(), it->value()));
    if (!tombstone && storage::IsElementKey(key)) {
      GRAPHDB_RETURN_IF_ERROR(CountElement(state, key, it->value().substr(1), 1, counts));
    }
    AdvanceTo(*it, storage::VersionedKey(key, Timestamp()));
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  return std::nullopt;
}

// What one batch does to the versions of an element. Newer versions have smaller engine keys.
struct VersionChanges {
  const env::KvBatch::Op* newest_added = nullptr;
  std::set<absl::string_view> removed;  // engine keys
};

absl::Status CountVersionChanges(const env::KvReader& reader, const v1::IndexState& state,
                                 absl::string_view key, const VersionChanges& changes,
                                 CountMap* deltas) {
  const auto count = [&](absl::string_view value, int64_t step) -> absl::Status {
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(key, value));
    return tombstone ? absl::OkStatus() : CountElement(state, key, value.substr(1), step, deltas);
  };
  const storage::KeyRange versions = storage::PrefixRange(std::string(key));
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(versions.begin, versions.end);
  if (it->Valid()) GRAPHDB_RETURN_IF_ERROR(count(it->value(), -1));
  while (it->Valid() && changes.removed.contains(it->key())) it->Next();
  GRAPHDB_RETURN_IF_ERROR(it->status());
  const env::KvBatch::Op* const added = changes.newest_added;
  if (added != nullptr && (!it->Valid() || added->key <= it->key())) return count(added->value, 1);
  return it->Valid() ? count(it->value(), 1) : absl::OkStatus();
}

}  // namespace

storage::KeyRange TextTotalKeys(ShardId shard, const v1::ShardIndex& index) {
  return storage::PrefixRange(CountKey(shard, {Counted::kText, absl::StrCat(index.number(), ".")}));
}

absl::Status CountElement(const v1::IndexState& state, absl::string_view key,
                          absl::string_view record, int64_t step, CountMap* counts) {
  for (const v1::ShardIndex& index : state.indexes()) {
    if (HasTerms(index)) GRAPHDB_RETURN_IF_ERROR(CountTerms(index, key, record, step, counts));
  }
  if (storage::TagOfKey(key) == Tag::kEdge) {
    GRAPHDB_ASSIGN_OR_RETURN(storage::LogicalKey edge, storage::ParseLogicalKey(key));
    (*counts)[{Counted::kRelationships, ""}] += step;
    (*counts)[{Counted::kRelationships, std::move(edge.type)}] += step;
    return absl::OkStatus();
  }
  ByteReader in(record.substr(std::min<size_t>(record.size(), 1)));
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<std::string> labels, graph::DecodeLabels(&in));
  (*counts)[{Counted::kNodes, ""}] += step;
  for (std::string& label : labels) (*counts)[{Counted::kNodes, std::move(label)}] += step;
  return absl::OkStatus();
}

absl::Status ElementCounter::Add(const v1::IndexState& state, absl::string_view key,
                                 absl::string_view record, int64_t step) {
  for (const v1::ShardIndex& index : state.indexes()) {
    if (HasTerms(index)) GRAPHDB_RETURN_IF_ERROR(CountTerms(index, key, record, step, &totals_));
  }
  const auto add = [step](absl::string_view name, Tally* tally) {
    auto found = tally->find(name);
    if (found == tally->end()) found = tally->emplace(name, 0).first;
    found->second += step;
    return absl::OkStatus();
  };
  if (IsEdgeKey(key)) return add(TypeOfEdge(key), &relationships_);
  GRAPHDB_ASSIGN_OR_RETURN(const graph::EncodedNode parts, graph::SplitNode(record));
  return add(parts.labels, &nodes_);
}

absl::StatusOr<CountMap> ElementCounter::Take() {
  CountMap counts = std::exchange(totals_, {});
  for (const auto& [type, count] : std::exchange(relationships_, {})) {
    counts[{Counted::kRelationships, ""}] += count;
    counts[{Counted::kRelationships, type}] += count;
  }
  for (const Tally::value_type& nodes : std::exchange(nodes_, {})) {
    counts[{Counted::kNodes, ""}] += nodes.second;
    GRAPHDB_RETURN_IF_ERROR(graph::ForEachEncodedLabel(nodes.first, [&](absl::string_view label) {
      counts[{Counted::kNodes, std::string(label)}] += nodes.second;
    }));
  }
  return counts;
}

absl::Status AddToStoredCounts(const env::KvReader& reader, ShardId shard, const CountMap& deltas,
                               env::KvBatch* batch) {
  for (const auto& [name, delta] : deltas) {
    if (delta == 0) continue;
    std::string key = CountKey(shard, name);
    GRAPHDB_ASSIGN_OR_RETURN(const int64_t stored, StoredCount(reader, key));
    if (stored + delta == 0) {
      batch->Delete(std::move(key));
    } else {
      batch->Put(std::move(key), EncodeCount(stored + delta));
    }
  }
  return absl::OkStatus();
}

void PutCounts(ShardId shard, const CountMap& counts, env::KvBatch* batch) {
  for (const auto& [name, count] : counts) {
    if (count != 0) batch->Put(CountKey(shard, name), EncodeCount(count));
  }
}

absl::Status CountImportedVersions(const env::KvReader& reader, ShardId shard,
                                   const v1::IndexState& state, env::KvBatch* batch) {
  std::map<absl::string_view, VersionChanges> elements;
  for (const env::KvBatch::Op& op : batch->ops()) {
    const Tag tag = storage::TagOfKey(op.key);
    if (tag != Tag::kNode && tag != Tag::kEdge) continue;
    absl::string_view key;
    Timestamp ts;
    if (!storage::SplitVersionedKey(op.key, &key, &ts)) {
      return absl::DataLossError("a key among the versions has no timestamp");
    }
    if (!storage::IsElementKey(key)) continue;
    VersionChanges& changes = elements[key];
    if (op.kind != env::KvBatch::Kind::kPut) {
      if (!GRAPHDB_MUTANT("rule-X12.counts-undo")) changes.removed.insert(op.key);
    } else if (changes.newest_added == nullptr || op.key <= changes.newest_added->key) {
      changes.newest_added = &op;
    }
  }
  CountMap deltas;
  CountMap uncovered;  // of keys that the totals of full-text indexes do not include yet
  for (const auto& [key, changes] : elements) {
    const bool covered = state.counted() || key < state.count_cursor();
    if (!covered && !state.keeps_element_counts()) continue;
    GRAPHDB_RETURN_IF_ERROR(
        CountVersionChanges(reader, state, key, changes, covered ? &deltas : &uncovered));
  }
  for (const auto& [name, delta] : uncovered) {
    if (name.first != Counted::kText) deltas[name] += delta;
  }
  return AddToStoredCounts(reader, shard, deltas, batch);
}

void VoidCounts(v1::IndexState* state) {
  state->clear_counted();
  state->clear_count_cursor();
  state->clear_keeps_element_counts();
}

absl::Status ExtendCounts(const env::KvReader& reader, ShardId shard, const storage::SlotSet& slots,
                          uint32_t entries_max, bool skips, v1::IndexState* state,
                          env::KvBatch* batch) {
  CountMap deltas;
  if (state->count_cursor().empty()) {  // what is stored is void, so it is subtracted
    GRAPHDB_RETURN_IF_ERROR(AddEstimates(reader, shard, &deltas));
    for (auto& [name, count] : deltas) count = -count;
  }
  std::optional<std::string> next;
  for (const Tag tag : {Tag::kEdge, Tag::kNode}) {
    const auto has_totals = [tag](const v1::ShardIndex& index) {
      return HasTerms(index) && TagOfElements(index.relationships()) == tag;
    };
    if (skips && state->keeps_element_counts() && absl::c_none_of(state->indexes(), has_totals)) {
      continue;
    }
    for (const storage::SlotRange& span : slots.ranges()) {
      storage::KeyRange range = storage::LogicalRange(tag, span);
      range.begin = std::max(range.begin, state->count_cursor());
      if (next.has_value() || range.begin >= range.end) continue;
      GRAPHDB_ASSIGN_OR_RETURN(next, CountRange(reader, *state, range, &entries_max, &deltas));
    }
  }
  if (state->keeps_element_counts()) {
    std::erase_if(deltas, [](const auto& delta) { return delta.first.first != Counted::kText; });
  }
  if (!next.has_value()) state->clear_keeps_element_counts();
  state->set_counted(!next.has_value());
  state->set_count_cursor(next.value_or(""));
  return AddToStoredCounts(reader, shard, deltas, batch);
}

absl::StatusOr<std::vector<uint64_t>> CountsAt(const env::KvReader& reader, ShardId shard,
                                               const v1::IndexState& state,
                                               const std::vector<v1::CountElements>& wanted,
                                               Timestamp ts) {
  std::vector<uint64_t> counts;
  if (!HasElementCounts(state) || !JournalCovers(state, ts)) return counts;
  CountMap later;
  const auto add = [&](const v1::JournalRecord& record) -> absl::StatusOr<bool> {
    AddDeltas(record, &later);
    return false;
  };
  if (!GRAPHDB_MUTANT("rule-X4.count-at-timestamp")) {
    GRAPHDB_RETURN_IF_ERROR(AnyCommitAfter(reader, shard, ts, add).status());
  }
  for (const v1::CountElements& one : wanted) {
    const CountMap::key_type name(CountedOf(one.relationships()), one.name());
    GRAPHDB_ASSIGN_OR_RETURN(const int64_t stored, StoredCount(reader, CountKey(shard, name)));
    counts.push_back(static_cast<uint64_t>(stored - later[name]));
  }
  return counts;
}

absl::StatusOr<bool> IsDenseLabel(const env::KvReader& reader, ShardId shard,
                                  const v1::IndexState& state, const std::string& label) {
  if (label.empty() || !HasElementCounts(state)) return false;
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t all,
                           StoredCount(reader, CountKey(shard, {Counted::kNodes, ""})));
  GRAPHDB_ASSIGN_OR_RETURN(const int64_t labeled,
                           StoredCount(reader, CountKey(shard, {Counted::kNodes, label})));
  return labeled > 0 && 3 * labeled >= 2 * all;
}

absl::StatusOr<std::vector<int64_t>> TextTotalsAt(const env::KvReader& reader, ShardId shard,
                                                  const v1::IndexState& state,
                                                  const v1::ShardIndex& index, Timestamp ts) {
  std::vector<int64_t> totals;
  if (!state.counted() || !JournalCovers(state, ts)) return totals;
  CountMap later;
  const auto is_older_than_index = [&](const v1::JournalRecord& record) -> absl::StatusOr<bool> {
    if (!GRAPHDB_MUTANT("rule-X9.totals-at-timestamp")) AddDeltas(record, &later);
    return record.values().last_number() < index.number();
  };
  GRAPHDB_ASSIGN_OR_RETURN(const bool unknown,
                           AnyCommitAfter(reader, shard, ts, is_older_than_index));
  for (size_t i = 0; !unknown && i < 2 * static_cast<size_t>(index.properties_size()); ++i) {
    const CountMap::key_type name = NameOfTotal(index, i);
    GRAPHDB_ASSIGN_OR_RETURN(const int64_t stored, StoredCount(reader, CountKey(shard, name)));
    totals.push_back(stored - later[name]);
  }
  return totals;
}

absl::Status AddEstimates(const env::KvReader& reader, ShardId shard, CountMap* counts) {
  const storage::KeyRange range = storage::ShardKeyRange(Tag::kCount, shard);
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(range.begin, range.end);
  for (; it->Valid(); it->Next()) {
    const absl::string_view name = it->key().substr(range.begin.size());
    if (name.empty()) return absl::DataLossError("the key of a stored count is malformed");
    GRAPHDB_ASSIGN_OR_RETURN(const int64_t count, ParseCount(it->value()));
    (*counts)[{static_cast<Counted>(name[0]), std::string(name.substr(1))}] += count;
  }
  return it->status();
}

}  // namespace graphdb::shard
