#include "core/cypher/testing/memory_graph.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/cypher/api/fragment.h"
#include "core/graph/text/analyzer.h"

namespace graphdb::cypher {
namespace {

// Where the node comes in the search; unset if it is not found.
std::optional<std::string> PositionIn(const txn::ElementSearch& search, const graph::Node& node) {
  if (!search.label.empty() && !node.HasLabel(search.label)) return std::nullopt;
  const std::optional<graph::IndexKey> key = graph::IndexKeyOf(node.properties, search.properties);
  const auto holds = [&key](const graph::IndexRange& range) {
    return range.begin <= key->bytes && key->bytes < range.end;
  };
  if (!key.has_value() || (!search.properties.empty() &&
                           std::none_of(search.ranges.begin(), search.ranges.end(), holds))) {
    return std::nullopt;
  }
  std::string position =
      absl::StrCat(search.ordered ? *graph::ExactKeyOf(node.properties, search.properties) : "",
                   absl::Hex(node.id.value(), absl::kZeroPad16));
  if (search.ordered && search.descending) {
    for (char& byte : position) byte = static_cast<char>(~byte);
  }
  return position;
}

bool Follows(const txn::ExpandSpec& spec, ElementId from, const graph::Relationship& relationship) {
  const bool out = relationship.start == from && spec.direction != graph::Direction::kIncoming;
  const bool in = relationship.end == from && spec.direction != graph::Direction::kOutgoing;
  return (out || in) && (spec.types.empty() || std::find(spec.types.begin(), spec.types.end(),
                                                         relationship.type) != spec.types.end());
}

}  // namespace

graph::Catalog MemoryGraph::Catalog() const {
  graph::Catalog catalog;
  catalog.indexes = indexes;
  catalog.nodes = state.nodes.size();
  catalog.relationships = state.relationships.size();
  for (const auto& [id, node] : state.nodes) {
    for (const std::string& label : node.labels) ++catalog.labels[label];
  }
  for (const auto& [id, relationship] : state.relationships) ++catalog.types[relationship.type];
  return catalog;
}

txn::AsyncOr<bool> MemorySchema::Create(graph::IndexDefinition definition, bool if_not_exists) {
  if (definition.properties.empty()) {  // its lookup index is always there
    if (if_not_exists) co_return false;
    co_return absl::FailedPreconditionError("there is a lookup index");
  }
  if (definition.name.empty()) definition.name = absl::StrCat("index_", indexes_.size() + 1);
  if (definition.analyzer_version == 0) definition.analyzer_version = text::kAnalyzerVersion;
  const auto at = std::find_if(indexes_.begin(), indexes_.end(),
                               [&](const auto& index) { return index.name >= definition.name; });
  if (at != indexes_.end() && at->name == definition.name) {
    if (if_not_exists) co_return false;
    co_return absl::FailedPreconditionError("the name is taken");
  }
  indexes_.insert(at, std::move(definition));
  co_return true;
}

txn::AsyncOr<bool> MemorySchema::Drop(std::string name, bool constraint, bool if_exists) {
  const bool dropped = std::erase_if(indexes_, [&](const graph::IndexDefinition& index) {
                         return index.name == name && index.is_constraint() == constraint;
                       }) > 0;
  if (!dropped && !if_exists) co_return absl::FailedPreconditionError("there is no such name");
  co_return dropped;
}

// Its indexes are online at once.
Task<absl::Status> MemorySchema::Await(std::optional<std::string> name, Duration) {
  const auto named = [&name](const graph::IndexDefinition& index) { return index.name == *name; };
  const bool found = !name.has_value() || std::any_of(indexes_.begin(), indexes_.end(), named);
  co_return found ? absl::OkStatus() : absl::NotFoundError("there is no such name");
}

txn::AsyncOr<std::vector<IndexInfo>> MemorySchema::List() {
  std::vector<IndexInfo> list(1);
  list[0].definition.name = "_labels";
  for (const graph::IndexDefinition& index : indexes_) list.emplace_back().definition = index;
  for (size_t i = 0; i < list.size(); ++i) list[i] = {list[i].definition, i, true, 100};
  co_return list;
}

void MemoryGraph::RunPending() {
  while (!pending_.empty()) {
    std::function<void()> next = std::move(pending_.front());
    pending_.pop_front();
    next();
  }
}

Task<void> MemoryTransaction::Turn() {
  if (!graph_.suspend) co_return;
  Completion<void> turn;
  graph_.Later([turn]() mutable { turn.Resolve(); });
  co_await turn;
}

txn::AsyncOr<std::vector<std::optional<graph::Node>>> MemoryTransaction::GetNodes(
    std::vector<ElementId> ids) {
  co_await Turn();
  ++graph_.read_calls;
  ++counts.get_nodes;
  std::vector<std::optional<graph::Node>> nodes;
  for (const ElementId id : ids) {
    const auto it = state_.nodes.find(id);
    nodes.push_back(it == state_.nodes.end() ? std::nullopt : std::optional(it->second));
  }
  co_return nodes;
}

txn::AsyncOr<std::vector<std::optional<graph::Relationship>>> MemoryTransaction::GetRelationships(
    std::vector<RelationshipId> ids) {
  co_await Turn();
  ++graph_.read_calls;
  std::vector<std::optional<graph::Relationship>> relationships;
  for (const RelationshipId id : ids) {
    const auto it = state_.relationships.find(id);
    relationships.push_back(it == state_.relationships.end() ? std::nullopt
                                                             : std::optional(it->second));
  }
  co_return relationships;
}

txn::ElementPage MemoryTransaction::SearchRelationships(
    const txn::ElementSearch& search, const std::optional<std::string>& cursor) const {
  txn::ElementPage page;
  for (const auto& [id, relationship] : state_.relationships) {
    const std::optional<std::string> position = PositionIn(search, txn::AsElement(relationship));
    if (!position.has_value() || position < cursor) continue;
    if (page.relationships.size() == graph_.page_size) {
      page.next = position;
      break;
    }
    page.relationships.push_back(relationship);
  }
  return page;
}

absl::StatusOr<txn::ElementPage> MemoryTransaction::Search(
    const txn::ElementSearch& search, const std::optional<std::string>& cursor) {
  ++graph_.read_calls;
  ++counts.scan_pages;
  if (search.relationships) return SearchRelationships(search, cursor);
  const auto serves = [&search](const graph::IndexDefinition& index) {
    return index.is_ordered() && !index.relationships && index.label == search.label &&
           index.properties == search.properties;
  };
  if (search.ordered && std::none_of(graph_.indexes.begin(), graph_.indexes.end(), serves)) {
    return absl::NotFoundError("there is no index");
  }
  auto from = state_.nodes.begin();
  if (uint64_t id = 0; cursor.has_value() && !search.ordered) {
    GRAPHDB_CHECK(absl::SimpleHexAtoi(*cursor, &id)) << *cursor;
    from = state_.nodes.lower_bound(ElementId(id));
  }
  std::map<std::string, const graph::Node*> found;
  for (; from != state_.nodes.end() && (search.ordered || found.size() <= graph_.page_size);
       ++from) {
    const std::optional<std::string> position = PositionIn(search, from->second);
    if (position.has_value() && position >= cursor) found[*position] = &from->second;
  }
  txn::ElementPage page;
  for (const auto& [position, node] : found) {
    if (page.nodes.size() == graph_.page_size) {
      page.next = position;
      break;
    }
    page.nodes.push_back(*node);
  }
  return page;
}

txn::AsyncOr<txn::ElementPage> MemoryTransaction::FindElements(txn::ElementSearch search,
                                                               std::optional<std::string> cursor) {
  co_await Turn();
  absl::StatusOr<txn::ElementPage> page = Search(search, cursor);
  if (page.ok()) counts.nodes_found += static_cast<int>(page->nodes.size());
  co_return page;
}

txn::AsyncOr<txn::ReducedPage> MemoryTransaction::ReduceNodes(txn::ElementSearch search,
                                                              std::string program,
                                                              std::optional<std::string> cursor) {
  co_await Turn();
  GRAPHDB_CHECK(!has_writes() && !search.ordered);
  ++counts.reduced_pages;
  txn::ElementPage page = *Search(search, cursor);
  const graph::ReadRelationships read = [this](ElementId node, graph::Direction direction,
                                               absl::string_view type) {
    txn::ExpandSpec spec;
    spec.direction = direction;
    if (!type.empty()) spec.types.emplace_back(type);
    std::vector<graph::Relationship> found;
    for (const auto& [id, relationship] : state_.relationships) {
      if (!Follows(spec, node, relationship)) continue;
      found.push_back(relationship);
      if (direction == graph::Direction::kIncoming) found.back().properties.clear();
    }
    return found;
  };
  absl::StatusOr<std::string> output =
      RunFragment(program, std::move(page.nodes), search.expands ? read : nullptr);
  if (!output.ok()) co_return output.status();
  txn::ReducedPage reduced;
  reduced.outputs.push_back(*std::move(output));
  reduced.next = std::move(page.next);
  co_return reduced;
}

txn::AsyncOr<std::optional<uint64_t>> MemoryTransaction::Count(txn::CountSpec spec) {
  co_await Turn();
  ++counts.counts;
  if (has_writes() || !graph_.keeps_counts) co_return std::nullopt;
  graph::Catalog catalog = graph_.Catalog();
  if (spec.name.empty()) co_return spec.relationships ? catalog.relationships : catalog.nodes;
  co_return (spec.relationships ? catalog.types : catalog.labels)[spec.name];
}

txn::AsyncOr<txn::ElementPage> MemoryTransaction::ScanNodes(std::string label,
                                                            std::optional<std::string> cursor) {
  txn::ElementSearch search;
  search.label = std::move(label);
  return FindElements(std::move(search), std::move(cursor));
}

txn::AsyncOr<bool> MemoryTransaction::Expand(txn::ExpandSpec spec, txn::RelationshipSink sink) {
  co_await Turn();
  ++graph_.read_calls;
  ++counts.expands;
  size_t first = 0;
  uint64_t first_id = 0;
  if (spec.cursor != nullptr && std::exchange(spec.cursor->more, false)) {
    GRAPHDB_CHECK(absl::SimpleAtoi(spec.cursor->rest[0], &first) &&
                  absl::SimpleAtoi(spec.cursor->rest[1], &first_id));
  } else {
    counts.expanded_nodes += static_cast<int>(spec.from.size());
  }
  const size_t most =
      std::min(spec.enough, spec.cursor != nullptr ? graph_.expand_page_size : SIZE_MAX);
  size_t given = 0;
  for (size_t i = first; i < spec.from.size(); ++i) {
    for (auto it = state_.relationships.lower_bound(RelationshipId(i == first ? first_id : 0));
         it != state_.relationships.end(); ++it) {
      if (!Follows(spec, spec.from[i], it->second)) continue;
      const ElementId far = it->second.start == spec.from[i] ? it->second.end : it->second.start;
      if (!spec.to.empty() && !spec.types.empty() && far != spec.to[i]) continue;
      if (given++ == most) {
        if (spec.cursor != nullptr) {
          *spec.cursor = {true, {absl::StrCat(i), absl::StrCat(it->first.value())}};
        }
        co_return true;
      }
      if (given % (graph_.page_size + 1) == 0) co_await Turn();
      ++counts.relationships;
      counts.with_properties += spec.properties ? 1 : 0;
      graph::Relationship relationship = it->second;
      if (!spec.properties) relationship.properties.clear();
      const absl::Status taken = sink(i, std::move(relationship));
      if (!taken.ok()) co_return taken;
    }
  }
  co_return true;
}

txn::AsyncOr<ElementId> MemoryTransaction::CreateNode(graph::Node node) {
  co_await Turn();
  ++counts.writes;
  if (node.id == ElementId(0)) node.id = ElementId(graph_.next_id++);
  const ElementId id = node.id;
  GRAPHDB_CHECK(state_.nodes.emplace(id, std::move(node)).second);
  co_return id;
}

txn::AsyncOr<RelationshipId> MemoryTransaction::CreateRelationship(
    graph::Relationship relationship) {
  co_await Turn();
  ++counts.writes;
  if (relationship.id == RelationshipId(0)) relationship.id = RelationshipId(graph_.next_id++);
  const RelationshipId id = relationship.id;
  GRAPHDB_CHECK(state_.relationships.emplace(id, std::move(relationship)).second);
  co_return id;
}

txn::AsyncOr<bool> MemoryTransaction::UpdateNode(graph::Node node) {
  co_await Turn();
  ++counts.writes;
  const auto it = state_.nodes.find(node.id);
  GRAPHDB_CHECK(it != state_.nodes.end()) << "update of an unknown node";
  GRAPHDB_CHECK(std::is_sorted(node.labels.begin(), node.labels.end()));
  it->second = std::move(node);
  co_return true;
}

txn::AsyncOr<bool> MemoryTransaction::UpdateRelationship(graph::Relationship relationship) {
  co_await Turn();
  ++counts.writes;
  const auto it = state_.relationships.find(relationship.id);
  GRAPHDB_CHECK(it != state_.relationships.end()) << "update of an unknown relationship";
  it->second = std::move(relationship);
  co_return true;
}

txn::AsyncOr<bool> MemoryTransaction::DeleteNode(ElementId id) {
  co_await Turn();
  ++counts.writes;
  GRAPHDB_CHECK_EQ(state_.nodes.erase(id), 1u);
  co_return true;
}

txn::AsyncOr<bool> MemoryTransaction::DeleteRelationship(graph::Relationship relationship) {
  co_await Turn();
  ++counts.writes;
  GRAPHDB_CHECK_EQ(state_.relationships.erase(relationship.id), 1u);
  co_return true;
}

txn::AsyncOr<txn::CommitOutcome> MemoryTransaction::Commit() {
  co_await Turn();
  for (const auto& [id, relationship] : state_.relationships) {
    if (state_.nodes.count(relationship.start) == 0 || state_.nodes.count(relationship.end) == 0) {
      co_return absl::FailedPreconditionError("a relationship would lose its end");
    }
  }
  graph_.state = state_;
  co_return txn::CommitOutcome{graphdb::Timestamp(++graph_.commits)};
}

}  // namespace graphdb::cypher
