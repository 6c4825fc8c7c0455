#include "core/txn/client/uniqueness.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/graph/codec.h"
#include "core/shard/node_filter.h"

namespace graphdb::txn {
namespace {

std::string Shortened(std::string text) {
  constexpr size_t kBytesMax = 200;
  if (text.size() <= kBytesMax) return text;
  text.resize(kBytesMax);
  while (!graph::IsValidUtf8(text)) text.pop_back();
  return text + "...";
}

std::string Describe(const v1::IndexDefinition& constraint, ElementId other,
                     const graph::Node& node) {
  std::string text = absl::StrCat("nodes ", std::min(other, node.id).value(), " and ",
                                  std::max(other, node.id).value(), " both have ");
  if (!constraint.label().empty()) absl::StrAppend(&text, "label `", constraint.label(), "` and ");
  absl::string_view separator;
  for (const std::string& name : constraint.properties()) {
    absl::StrAppend(&text, std::exchange(separator, ", "), "`", name,
                    "` = ", Shortened(node.properties.at(name).ToString()));
  }
  return text;
}

}  // namespace

AsyncOr<std::optional<std::string>> FindDuplicate(GraphTransaction& transaction,
                                                  v1::IndexDefinition constraint,
                                                  std::vector<graph::Node> nodes) {
  NodeSearch search;
  search.label = constraint.label();
  search.properties = shard::NamesOf(constraint.properties());
  std::map<std::string, std::optional<ElementId>> owners;  // by exact key
  for (const graph::Node& node : nodes) {
    std::optional<std::string> key = graph::ExactKeyOf(node.properties, search.properties);
    if (!key.has_value()) continue;
    owners.emplace(*std::move(key), std::nullopt);
    graph::ValueList values;
    for (const std::string& name : search.properties) values.push_back(node.properties.at(name));
    search.ranges.push_back(graph::EqualRange(values));
  }
  std::optional<std::string> cursor;
  for (bool open = !owners.empty(); open; open = cursor.has_value()) {
    absl::StatusOr<NodePage> page = co_await transaction.FindNodes(search, std::move(cursor));
    if (!page.ok()) co_return page.status();
    for (const graph::Node& node : page->nodes) {
      const auto owner =
          owners.find(graph::ExactKeyOf(node.properties, search.properties).value_or(""));
      if (owner == owners.end()) continue;
      if (owner->second.has_value()) co_return Describe(constraint, *owner->second, node);
      owner->second = node.id;
    }
    cursor = std::move(page->next);
  }
  co_return std::nullopt;
}

}  // namespace graphdb::txn
