// Runs a transaction again on the model, with other values in the graph. The clock and the random
// numbers stay the same, so a different result shows that it depends on those values. This needs no
// analysis of the text, and therefore works through variables, subqueries and procedures.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/trial/observed_run.h"

namespace graphdb::sim::trial {

struct Setting {
  ElementRef element;  // must exist
  std::string key;
  graph::Value value;
};

using Experiment = absl::StatusOr<ModelGraph::Evaluation>;

// Leaves the model unchanged. A later setting overrides an earlier one.
Experiment RunWith(ModelGraph& model, const ClientTransaction& transaction,
                   const std::vector<Setting>& settings = {});

// Whether both have succeeded, and one of their first statements has returned different rows.
bool RowsDiffer(const Experiment& one, const Experiment& other, size_t statements = SIZE_MAX);

// Unset if it has not changed the property.
std::optional<graph::Value> WrittenValue(const Experiment& experiment, ElementRef element,
                                         const std::string& key);

// Null counts as 0. Not a number for other values.
double AmountOf(const graph::Value& value);

// In seconds or a smaller unit.
bool IsPresentTime(const graph::Value& value, int64_t unix_ms);

}  // namespace graphdb::sim::trial
