#include "core/txn/client/graph_transaction.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/status_macros.h"
#include "core/graph/codec.h"

namespace graphdb::txn {

graph::Node AsElement(graph::Relationship relationship) {
  return {ElementId(relationship.id.value()),
          {std::move(relationship.type)},
          std::move(relationship.properties)};
}

std::vector<graph::Node> TakeElements(ElementPage* page) {
  std::vector<graph::Node> elements = std::exchange(page->nodes, {});
  for (graph::Relationship& one : std::exchange(page->relationships, {})) {
    elements.push_back(AsElement(std::move(one)));
  }
  return elements;
}

void SetValues(std::vector<graph::ExactValue> values, ElementSearch* search) {
  using Value = graph::ExactValue;
  const auto before = [](const Value& a, const Value& b) { return a.exact < b.exact; };
  if (!std::is_sorted(values.begin(), values.end(), before)) {
    std::sort(values.begin(), values.end(), before);
  }
  values.erase(std::unique(values.begin(), values.end(),
                           [](const Value& a, const Value& b) { return a.exact == b.exact; }),
               values.end());
  std::vector<graph::IndexRange> ranges;
  ranges.reserve(values.size());
  for (const Value& value : values) ranges.push_back(value.range);
  search->ranges = graph::Normalize(std::move(ranges));
  search->values = std::make_shared<const std::vector<Value>>(std::move(values));
}

AsyncOr<std::vector<std::string>> GraphTransaction::GetNodeRecords(std::vector<ElementId> ids) {
  const auto nodes = co_await GetNodes(std::move(ids));
  if (!nodes.ok()) co_return nodes.status();
  std::vector<std::string> records;
  records.reserve(nodes->size());
  for (const std::optional<graph::Node>& node : *nodes) {
    records.push_back(node.has_value() ? graph::EncodeNode(*node) : std::string());
  }
  co_return records;
}

AsyncOr<std::optional<graph::IndexDefinition>> GraphTransaction::FindIndex(std::string) {
  co_return absl::UnimplementedError("this graph has no schema");
}

AsyncOr<PostingsPage> GraphTransaction::FindPostings(TermSearch search,
                                                     std::optional<std::string>) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto selector, text::TermSelector::Of(search.patterns));
  text::Analyzer analyzer(search.index.analyzer, search.index.analyzer_version);
  text::Postings postings;
  std::set<ElementId> seen;
  ElementSearch all;
  all.relationships = search.index.relationships;
  for (const std::string& label : search.index.labels()) {
    all.label = label;
    std::optional<std::string> cursor;
    for (bool open = true; open; open = cursor.has_value()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(ElementPage page, co_await FindElements(all, cursor));
      for (const graph::Node& element : TakeElements(&page)) {
        if (!seen.insert(element.id).second) continue;
        postings.Add(element.id.value(),
                     text::DocumentOf(analyzer, search.index.properties, element.properties),
                     selector);
      }
      cursor = std::move(page.next);
    }
  }
  PostingsPage page;
  page.parts.push_back(std::move(postings));
  co_return page;
}

AsyncOr<CandidatePage> GraphTransaction::FindCandidates(VectorSearch, std::optional<std::string>) {
  CandidatePage page;
  page.others_bound = 1;
  co_return page;
}

Task<absl::Status> GraphTransaction::NoteVisited(Visited) {
  co_return absl::UnimplementedError("this transaction cannot validate the reads of an image");
}

}  // namespace graphdb::txn
