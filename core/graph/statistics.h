// GraphStatistics: how degrees and values are distributed, for the planner's estimates. An empty
// label or type stands for any.
//
// Plain values; thread-safe.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "core/graph/element.h"

namespace graphdb::graph {

// Of one property among the nodes with one label, estimated from a sample.
struct ValueStatistics {
  double nodes = 0;  // that have the property
  double distinct = 0;
  std::optional<std::pair<double, double>> range;  // of the values that are numbers
};

struct GraphStatistics {
  using Connection = std::tuple<std::string, std::string, std::string>;  // start label, type, end
  using Degree = std::tuple<std::string, std::string, Direction>;        // label, type

  std::map<std::string, double> nodes;  // by label
  std::map<Connection, double> relationships;
  // The sum of the squares of the nodes' degrees, which is the number of paths of two steps.
  std::map<Degree, double> squared_degrees;
  std::map<std::pair<std::string, std::string>, ValueStatistics> values;  // by label and property
};

}  // namespace graphdb::graph
