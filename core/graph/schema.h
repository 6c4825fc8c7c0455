// Indexes, constraints and statistics as the query engine sees them.
//
// Plain values; thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace graphdb::graph {

struct GraphStatistics;

inline constexpr size_t kIndexesMax = 256;         // schema.indexes_max, with constraints
inline constexpr size_t kIndexPropertiesMax = 16;  // schema.index_properties_max

// A uniqueness constraint is an index with `unique` set. Both kinds share one set of names.
struct IndexDefinition {
  std::string name;
  std::string label;  // empty: every node
  std::vector<std::string> properties;
  bool unique = false;

  friend bool operator==(const IndexDefinition&, const IndexDefinition&) = default;
};

// What a plan is chosen by. The result of a statement does not depend on it.
struct Catalog {
  uint64_t version = 0;  // changes with the indexes, and when a count has changed greatly
  std::vector<IndexDefinition> indexes;  // those that are online
  // Estimates. They are 0 or missing where nothing is known.
  uint64_t nodes = 0;
  uint64_t relationships = 0;
  std::map<std::string, uint64_t, std::less<>> labels;
  std::map<std::string, uint64_t, std::less<>> types;
  // If set, the plan is for an image of the graph with these statistics, which replace the counts.
  std::shared_ptr<const GraphStatistics> of_image;
};

}  // namespace graphdb::graph
