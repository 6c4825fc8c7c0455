// Statistics: the planner's estimates from a catalog. Without counts they describe a small graph
// with equal labels. An empty label stands for any node, and no types for all of them.
//
// Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "absl/types/span.h"
#include "core/graph/schema.h"
#include "core/graph/statistics.h"

namespace graphdb::cypher {

class Statistics {
 public:
  using Types = std::vector<std::string>;

  explicit Statistics(const graph::Catalog* catalog) : catalog_(catalog) {}

  bool of_image() const { return catalog_ != nullptr && catalog_->of_image != nullptr; }
  bool known() const { return of_image() || (catalog_ != nullptr && catalog_->nodes > 0); }
  bool searches_types() const { return known() && catalog_->searches_types; }
  double Nodes(const std::string& label) const;  // at least 1
  double Relationships(const Types& types) const;
  absl::Span<const graph::IndexDefinition> indexes() const;

  // The others require of_image().

  // The hops in `direction` from nodes with one label to nodes with the other.
  double Hops(const std::string& from, const Types& types, graph::Direction direction,
              const std::string& to) const;
  // By how much a node that has been reached through such a relationship exceeds the average
  // degree.
  double Skew(const std::string& label, const Types& types, graph::Direction direction) const;
  // The rarest label of the nodes at which nearly all such hops begin.
  std::string LikelyLabel(const Types& types, graph::Direction direction) const;
  // Null if nothing is known.
  const graph::ValueStatistics* Values(const std::string& label, const std::string& key) const;

 private:
  const graph::Catalog* catalog_;
};

}  // namespace graphdb::cypher
