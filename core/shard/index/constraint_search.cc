#include "core/shard/index/constraint_search.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"
#include "core/shard/key_load.h"
#include "core/shard/unique_keys.h"

namespace graphdb::shard {
namespace {

absl::StatusOr<v1::SearchResult> ListIndexKeys(const SearchContext& context,
                                               const v1::NodeFilter& filter) {
  if (filter.properties().empty() || filter.ranges_size() != 1) {
    return absl::InvalidArgumentError("a search for index keys needs properties and one range");
  }
  v1::ShardIndex wanted;
  wanted.set_label(filter.label());
  *wanted.mutable_properties() = filter.properties();
  wanted.set_relationships(filter.relationships());
  const v1::ShardIndex* const index = FindBuilt(context.state.indexes(), wanted);
  v1::SearchResult result;
  result.set_index_missing(index == nullptr);
  if (index == nullptr) return result;

  const size_t position_bytes = PositionBytes(filter.relationships(), filter.label());
  const auto key_of = [position_bytes](absl::string_view position) {
    return position.substr(0, position.size() - std::min(position.size(), position_bytes));
  };
  size_t visits = 0;
  const auto may_visit = [&] {
    return visits++ < context.limits.elements_max &&
           result.packed().size() < context.limits.bytes_max;
  };
  const auto take = [&](const VisibleEntry& entry) {
    PutBytes(result.mutable_packed(), key_of(entry.position));
    return absl::OkStatus();
  };
  const v1::KeyRange& range = filter.ranges(0);
  EntryWalker walker(context, PropertyPrefix(context.shard, index->number()), range.end());
  GRAPHDB_ASSIGN_OR_RETURN(const std::string resume,
                           walker.Walk(range.begin(), range.end(), may_visit, take));
  result.set_resume(std::string(key_of(resume)));
  CountMap counts;
  GRAPHDB_RETURN_IF_ERROR(AddEstimates(context.reader, context.shard, &counts));
  const Counted what = filter.relationships() ? Counted::kRelationships : Counted::kNodes;
  result.set_expected(static_cast<uint64_t>(std::max<int64_t>(counts[{what, filter.label()}], 0)));
  return result;
}

absl::Status AddHolder(const v1::ConstraintSearch& search, ElementId node, absl::string_view record,
                       std::string* packed) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Hash128> hash,
                           HashOfValues(record, search.properties()));
  if (!hash.has_value()) return absl::OkStatus();
  if (search.kind() == v1::ConstraintSearch::PACKED_KEYS) {
    AppendPackedKey(*hash, node, packed);
  } else {
    PutBytes(packed, storage::UniqueKey(*hash, search.generation()));
    PutBig64(packed, node.value());
  }
  return absl::OkStatus();
}

// Adds what the search asks about one element of its label.
absl::Status AddToSummary(const v1::ConstraintSearch& search, const std::string& key,
                          absl::string_view record, v1::SearchResult* result) {
  if (search.kind() != v1::ConstraintSearch::INCOMPLETE) {
    return AddHolder(search, IdAt(key), record, result->mutable_packed());
  }
  for (const std::string& name : search.properties()) {
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Value value, DecodeProperty(key, record, name));
    if (!value.is_null() || !result->nodes().empty()) continue;
    v1::ReadEntry* const incomplete = result->add_nodes();
    incomplete->set_key(key);
    incomplete->set_value(record.data(), record.size());
  }
  return absl::OkStatus();
}

absl::StatusOr<v1::SearchResult> SummarizeElements(const SearchContext& context,
                                                   const v1::SearchNodes& search) {
  const v1::NodeFilter& filter = search.filter();
  bool reads_all = false;
  if (!filter.relationships()) {
    GRAPHDB_ASSIGN_OR_RETURN(reads_all, IsDenseLabel(context.reader, context.shard,
                                                     context.state.indexes(), filter.label()));
  }
  ElementScan scan(context, filter.relationships(), reads_all ? std::string() : filter.label());
  v1::SearchResult result;
  size_t visits = 0;
  const auto may_visit = [&] { return visits++ < context.limits.elements_max; };
  const auto take = [&](const VisibleEntry& entry) -> absl::Status {
    const std::string key = scan.KeyOf(entry);
    GRAPHDB_ASSIGN_OR_RETURN(const auto record, scan.RecordOf(entry, key));
    if (!record.has_value()) return absl::OkStatus();
    GRAPHDB_ASSIGN_OR_RETURN(const bool applies, ElementHasLabel(key, *record, filter.label()));
    if (!applies) return absl::OkStatus();
    return AddToSummary(search.constraint(), key, *record, &result);
  };
  GRAPHDB_ASSIGN_OR_RETURN(const std::string resume,
                           scan.Walk(PositionsOf(SlotsOf(context.state).ranges()),
                                     PositionOfCursor(search.from()), may_visit, take));
  result.set_resume(CursorAt(kByElement, resume));
  return result;
}

}  // namespace

absl::StatusOr<v1::SearchResult> SearchForConstraint(const SearchContext& context,
                                                     const v1::SearchNodes& search) {
  if (search.constraint().kind() == v1::ConstraintSearch::INDEX_KEYS) {
    return ListIndexKeys(context, search.filter());
  }
  return SummarizeElements(context, search);
}

}  // namespace graphdb::shard
