// Reads of a GraphTransaction, each with the answer that a plain model of the graph gives.
//
// Nodes have the labels A and B, and relationships the types R and S. Both may have the integer
// `n`, the text `s` and the vector `v`.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "core/graph/element.h"
#include "core/graph/schema.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::sim {

struct PlainGraph {
  std::map<uint64_t, graph::Node> nodes;
  std::map<uint64_t, graph::Relationship> relationships;
};

struct Asking {
  txn::GraphTransaction& transaction;
  const PlainGraph& model;  // of what the transaction sees
  std::function<Task<void>()> between_pages;
};

struct GraphQuestion {
  std::string text;
  std::function<std::string(const PlainGraph& model)> expected;
  // `asking` outlives the task.
  std::function<txn::AsyncOr<std::string>(const Asking& asking)> ask;
};

// The indexes that the questions can use, sorted by name. Ordered searches need the first.
std::vector<graph::IndexDefinition> IndexesForQuestions();
graph::PropertyMap DrawSearchedProperties(Random& rng);

GraphQuestion QuestionOfNode(ElementId id);
GraphQuestion QuestionOfExpansion(txn::ExpandSpec spec);
// It often searches `index`, if that is a full-text or vector index.
GraphQuestion DrawGraphQuestion(Random& rng, const PlainGraph& model,
                                const graph::IndexDefinition& index, bool may_order);

}  // namespace graphdb::sim
