// Executions: the clock and the random numbers with which the nodes have run each statement.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "core/cluster/api/statement_listener.h"

namespace graphdb::sim::rehearse {

class Executions {
 public:
  // Adds a parameter by which the statement is recognized.
  void Mark(v1::QueryRequest* query) {
    v1::MapEntry* const entry = query->mutable_parameters()->add_entries();
    entry->set_key(kMark);
    entry->mutable_value()->set_int_value(static_cast<int64_t>(inputs_.size()));
    inputs_.emplace_back();
  }
  void Add(const v1::QueryRequest& query, const cluster::StatementStart& inputs) {
    inputs_[MarkOf(query)].push_back(inputs);
  }
  // Not empty if the statement has run.
  const std::vector<cluster::StatementStart>& Of(const v1::QueryRequest& query) const {
    return inputs_[MarkOf(query)];
  }

 private:
  static constexpr char kMark[] = "graphdb.rehearse";

  size_t MarkOf(const v1::QueryRequest& query) const {
    for (const v1::MapEntry& entry : query.parameters().entries()) {
      const auto mark = static_cast<size_t>(entry.value().int_value());
      if (entry.key() == kMark && mark < inputs_.size()) return mark;
    }
    return 0;
  }

  std::vector<std::vector<cluster::StatementStart>> inputs_{1};  // the first is for unmarked ones
};

}  // namespace graphdb::sim::rehearse
