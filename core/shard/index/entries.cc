#include "core/shard/index/entries.h"

#include <algorithm>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/graph/text/postings.h"
#include "core/shard/node_filter.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {
namespace {

using TakeKey = absl::FunctionRef<void(absl::string_view key, absl::string_view value)>;

void DeriveValues(const v1::ShardIndex& index, const graph::PropertyMap& properties, TakeKey take) {
  const std::optional<graph::IndexKey> key =
      graph::IndexKeyOf(properties, NamesOf(index.properties()));
  if (key.has_value()) take(key->bytes, {});
}

void DeriveTrigrams(const v1::ShardIndex& index, const graph::PropertyMap& properties,
                    TakeKey take) {
  const auto found = properties.find(index.properties(0));
  if (found == properties.end() || !found->second.is_string()) return;
  const absl::string_view text = found->second.string();
  if (text.size() > kTrigramTextBytesMax) return take(kLongText, {});
  std::vector<absl::string_view> trigrams;
  for (size_t at = 0; at + kTrigramBytes <= text.size(); ++at) {
    trigrams.push_back(text.substr(at, kTrigramBytes));
  }
  absl::c_sort(trigrams);
  trigrams.erase(std::unique(trigrams.begin(), trigrams.end()), trigrams.end());
  for (const absl::string_view trigram : trigrams) take(trigram, {});
}

void DeriveTerms(const v1::ShardIndex& index, const graph::PropertyMap& properties, TakeKey take) {
  text::Analyzer analyzer(index.analyzer(), index.analyzer_version());
  text::ForEachPosting(analyzer, NamesOf(index.properties()), properties, take);
}

bool ListsLabel(const v1::ShardIndex& index, absl::string_view label) {
  return index.label() == label || absl::c_linear_search(index.more_labels(), label);
}

// Decodes only the properties of the index, and only if it applies to the element.
absl::Status DeriveKeys(const v1::ShardIndex& index, absl::string_view key,
                        absl::string_view record, TakeKey take) {
  GRAPHDB_ASSIGN_OR_RETURN(const bool applies, AppliesTo(index, key, record));
  if (!applies) return absl::OkStatus();
  if (index.entries() == v1::ShardIndex::VALUES && index.properties_size() == 1) {
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Value value,
                             DecodeProperty(key, record, index.properties(0)));
    if (!value.is_null()) take(graph::IndexKeyOf(value), {});
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const graph::PropertyMap properties,
                           DecodeSomeProperties(key, record, [&index](absl::string_view name) {
                             return absl::c_linear_search(index.properties(), name);
                           }));
  if (index.entries() == v1::ShardIndex::VALUES) {
    DeriveValues(index, properties, take);
  } else if (index.entries() == v1::ShardIndex::TRIGRAMS) {
    DeriveTrigrams(index, properties, take);
  } else {
    GRAPHDB_RETURN_IF_ERROR(CheckAnalyzer(index));
    DeriveTerms(index, properties, take);
  }
  return absl::OkStatus();
}

}  // namespace

std::string LabelPrefix(ShardId shard, absl::string_view label) {
  std::string suffix;
  PutBig16(&suffix, static_cast<uint16_t>(label.size()));
  absl::StrAppend(&suffix, label);
  return storage::ShardKey(storage::Tag::kLabelIndex, shard, suffix);
}

std::string PropertyPrefix(ShardId shard, uint32_t number) {
  std::string suffix;
  PutBig32(&suffix, number);
  return storage::ShardKey(storage::Tag::kPropertyIndex, shard, suffix);
}

std::vector<v1::ShardIndex> StoredIndexesOf(const v1::IndexDefinition& definition) {
  v1::ShardIndex index;
  index.set_label(definition.label());
  *index.mutable_properties() = definition.properties();
  index.set_relationships(definition.relationships());
  switch (definition.kind()) {
    case v1::IndexDefinition::TEXT: {
      v1::ShardIndex trigrams = index;
      trigrams.set_entries(v1::ShardIndex::TRIGRAMS);
      return {index, trigrams};
    }
    case v1::IndexDefinition::FULLTEXT:
      index.set_entries(v1::ShardIndex::TERMS);
      *index.mutable_more_labels() = definition.more_labels();
      index.set_analyzer(definition.analyzer());
      index.set_analyzer_version(std::max(definition.analyzer_version(), 1u));
      return {index};
    case v1::IndexDefinition::VECTOR: {
      // A search needs only the list of the elements, which for nodes is the label index.
      if (!definition.relationships()) return {};
      index.clear_properties();
      std::vector<v1::ShardIndex> lists = {index};
      for (const std::string& type : definition.more_labels())
        lists.emplace_back(index).set_label(type);
      return lists;
    }
    case v1::IndexDefinition::EXISTENCE:
    case v1::IndexDefinition::TYPE:
      return {};
    default:
      return {index};
  }
}

v1::ShardIndex ShapeOf(const v1::ShardIndex& index) {
  v1::ShardIndex shape;
  shape.set_label(index.label());
  *shape.mutable_properties() = index.properties();
  shape.set_entries(index.entries());
  shape.set_relationships(index.relationships());
  *shape.mutable_more_labels() = index.more_labels();
  shape.set_analyzer(index.analyzer());
  shape.set_analyzer_version(index.analyzer_version());
  return shape;
}

bool HaveSameEntries(const v1::ShardIndex& a, const v1::ShardIndex& b) {
  return a.label() == b.label() && absl::c_equal(a.properties(), b.properties()) &&
         a.entries() == b.entries() && a.relationships() == b.relationships() &&
         absl::c_equal(a.more_labels(), b.more_labels()) && a.analyzer() == b.analyzer() &&
         a.analyzer_version() == b.analyzer_version();
}

const v1::ShardIndex* FindBuilt(const v1::IndexState& state, const v1::ShardIndex& wanted) {
  for (const v1::ShardIndex& index : state.indexes()) {
    const bool usable = index.built() || GRAPHDB_MUTANT("rule-X1.only-built");
    if (usable && HaveSameEntries(index, wanted)) return &index;
  }
  return nullptr;
}

const v1::ShardIndex* FindIndexOfType(const v1::IndexState& state, absl::string_view type) {
  for (const v1::ShardIndex& index : state.indexes()) {
    if (index.relationships() && ListsLabel(index, type)) return &index;
  }
  return nullptr;
}

bool HasRelationshipIndex(const v1::IndexState& state) {
  return absl::c_any_of(state.indexes(),
                        [](const v1::ShardIndex& index) { return index.relationships(); });
}

absl::StatusOr<bool> AppliesTo(const v1::ShardIndex& index, absl::string_view key,
                               absl::string_view record) {
  if (index.relationships() != IsEdgeKey(key)) return false;
  GRAPHDB_ASSIGN_OR_RETURN(bool applies, ElementHasLabel(key, record, index.label()));
  for (int i = 0; i < index.more_labels_size() && !applies; ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(applies, ElementHasLabel(key, record, index.more_labels(i)));
  }
  return applies;
}

absl::Status CheckAnalyzer(const v1::ShardIndex& index) {
  if (index.analyzer_version() != 0 &&
      text::IsAnalyzer(index.analyzer(), index.analyzer_version())) {
    return absl::OkStatus();
  }
  return absl::UnimplementedError(absl::StrCat(
      "a full-text index uses version ", index.analyzer_version(), " of the analyzer '",
      index.analyzer(), "', which this program lacks; start the program that created the index"));
}

absl::Status ForEachIndexKey(const Indexes& indexes, absl::string_view record,
                             absl::FunctionRef<void(uint32_t, absl::string_view)> take) {
  const std::string any_node = storage::NodeKey(ElementId(1));
  for (const v1::ShardIndex& index : indexes) {
    if (index.number() == kLabelIndexNumber || index.entries() != v1::ShardIndex::VALUES) continue;
    GRAPHDB_RETURN_IF_ERROR(
        DeriveKeys(index, any_node, record,
                   [&](absl::string_view key, absl::string_view) { take(index.number(), key); }));
  }
  return absl::OkStatus();
}

template <typename Head>
absl::string_view EntryDeriver::Entry(storage::Tag tag, Head head, absl::string_view middle,
                                      absl::string_view position_and_timestamp) {
  constexpr size_t kPrefixBytes = storage::kKeyHeadBytes + sizeof(uint16_t) + sizeof(Head);
  const size_t size = kPrefixBytes + middle.size() + position_and_timestamp.size();
  if (entry_.size() < size) entry_.resize(size);
  char* at = StoreBig(entry_.data(), storage::kGraphId);
  *at++ = static_cast<char>(tag);
  at = StoreBig(StoreBig(at, shard_.value()), head);
  absl::c_copy(position_and_timestamp, absl::c_copy(middle, at));
  return {entry_.data(), size};
}

absl::Status EntryDeriver::ForEachEntry(const Indexes& indexes, absl::string_view key,
                                        absl::string_view value, Take take) {
  GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(key, value));
  absl::string_view logical;
  Timestamp ts;
  if (!storage::SplitVersionedKey(key, &logical, &ts)) {
    return absl::DataLossError("a key among the versions has no timestamp");
  }
  if (tombstone || !storage::IsElementKey(logical)) return absl::OkStatus();
  const absl::string_view record = value.substr(1);
  const absl::string_view position_and_timestamp = PositionOfKey(key);
  for (const v1::ShardIndex& index : indexes) {
    if (index.number() != kLabelIndexNumber) {
      const auto add = [&](absl::string_view index_key, absl::string_view content) {
        take(Entry(storage::Tag::kPropertyIndex, index.number(), index_key, position_and_timestamp),
             content);
      };
      GRAPHDB_RETURN_IF_ERROR(DeriveKeys(index, logical, record, add));
    } else if (!IsEdgeKey(key)) {
      const auto add = [&](absl::string_view label) {
        const auto length = static_cast<uint16_t>(label.size());
        take(Entry(storage::Tag::kLabelIndex, length, label, position_and_timestamp), {});
      };
      GRAPHDB_ASSIGN_OR_RETURN(const graph::EncodedNode parts, graph::SplitNode(record));
      GRAPHDB_RETURN_IF_ERROR(graph::ForEachEncodedLabel(parts.labels, add));
    }
  }
  return absl::OkStatus();
}

}  // namespace graphdb::shard
