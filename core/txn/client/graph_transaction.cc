#include "core/txn/client/graph_transaction.h"

#include <utility>

#include "core/graph/codec.h"

namespace graphdb::txn {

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
