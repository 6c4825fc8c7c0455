#include "core/txn/client/graph_transaction.h"

#include <algorithm>
#include <utility>

#include "core/graph/codec.h"

namespace graphdb::txn {

void SetValues(std::vector<graph::ExactValue> values, NodeSearch* search) {
  using Value = graph::ExactValue;
  std::sort(values.begin(), values.end(),
            [](const Value& a, const Value& b) { return a.exact < b.exact; });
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

}  // namespace graphdb::txn
