#include "core/txn/client/own_elements.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/index_key.h"
#include "core/shard/index/elements.h"
#include "core/shard/node_filter.h"

namespace graphdb::txn {

std::string EntryOf(absl::string_view key, const graph::Node& element, const std::string& label,
                    const std::vector<std::string>& properties) {
  if (!label.empty() && !element.HasLabel(label)) return {};
  const std::optional<graph::IndexKey> values = graph::IndexKeyOf(element.properties, properties);
  if (!values.has_value()) return {};
  return absl::StrCat(values->bytes, shard::PositionOfKey(key));
}

absl::Status AddToPage(absl::string_view key, graph::Node element, ElementPage* page) {
  if (!shard::IsEdgeKey(key)) {
    page->nodes.push_back(std::move(element));
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(storage::LogicalKey edge, storage::ParseLogicalKey(key));
  page->relationships.push_back({edge.relationship, std::move(edge.type), edge.node, edge.other,
                                 std::move(element.properties)});
  return absl::OkStatus();
}

void OwnElements::NoteWrite(absl::string_view key) {
  written_[shard::IsEdgeKey(key) ? 1 : 0].emplace_back(key);
}

OwnElements::Index& OwnElements::IndexFor(const v1::NodeFilter& filter) {
  return indexes_[{filter.relationships(), filter.label(), shard::NamesOf(filter.properties())}];
}

absl::StatusOr<bool> OwnElements::CatchUp(const v1::NodeFilter& filter, Lookup lookup,
                                          size_t writes_max) {
  if (!any(filter.relationships())) return true;
  const std::vector<std::string>& written = written_[filter.relationships() ? 1 : 0];
  const std::vector<std::string> properties = shard::NamesOf(filter.properties());
  for (Index& index = IndexFor(filter); index.seen < written.size(); ++index.seen) {
    if (writes_max-- == 0) return false;
    const std::string& key = written[index.seen];
    const std::string* const record = lookup(key);
    if (record == nullptr) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node element, shard::DecodeElement(key, *record));
    std::string entry = EntryOf(key, element, filter.label(), properties);
    if (!entry.empty()) index.entries.try_emplace(std::move(entry), index.seen);
  }
  return true;
}

absl::Status OwnElements::Find(const v1::NodeFilter& filter, Lookup lookup, Wanted wanted,
                               ElementPage* page) {
  if (!any(filter.relationships())) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(CatchUp(filter, lookup, SIZE_MAX).status());
  const std::vector<std::string> properties = shard::NamesOf(filter.properties());
  const Index& index = IndexFor(filter);
  std::vector<graph::IndexRange> ranges;
  if (properties.empty()) ranges.push_back(graph::EqualRange({}));
  for (const v1::KeyRange& range : filter.ranges()) ranges.push_back({range.begin(), range.end()});
  for (const graph::IndexRange& range : ranges) {
    for (auto it = index.entries.lower_bound(range.begin);
         it != index.entries.end() && it->first < range.end; ++it) {
      const std::string& key = written_[filter.relationships() ? 1 : 0][it->second];
      const std::string* const record = wanted(it->first, key) ? lookup(key) : nullptr;
      if (record == nullptr) continue;
      GRAPHDB_ASSIGN_OR_RETURN(graph::Node element, shard::DecodeElement(key, *record));
      if (EntryOf(key, element, filter.label(), properties) != it->first) continue;
      GRAPHDB_RETURN_IF_ERROR(AddToPage(key, std::move(element), page));
    }
  }
  return absl::OkStatus();
}

}  // namespace graphdb::txn
