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

inline constexpr size_t kIndexesMax = 10'000;    // schema.indexes_max, with constraints
inline constexpr size_t kEarlyIndexesMax = 256;  // the same below cluster version 11
// schema.bytes_max: of more than kEarlyIndexesMax definitions. One log entry may hold two such
// lists.
inline constexpr size_t kSchemaBytesMax = 3u << 20;
inline constexpr size_t kIndexPropertiesMax = 16;  // schema.index_properties_max
inline constexpr size_t kIndexLabelsMax = 64;      // schema.index_labels_max

// The numbers are stored.
enum class IndexKind : uint8_t {
  kRange,  // with `unique`, a uniqueness constraint
  kText,
  kPoint,
  kFullText,
  kVector,
  kKey,  // `unique` is set
  kExistence,
  kType,
};

// An index or a constraint. They share one set of names.
struct IndexDefinition {
  std::string name;
  std::string label;  // or the type of relationships; empty: every node
  std::vector<std::string> properties;
  bool unique = false;
  IndexKind kind = IndexKind::kRange;
  bool relationships = false;
  std::vector<std::string> more_labels = {};  // kFullText and kVector
  std::string analyzer = {};                  // kFullText
  uint32_t dimensions = 0;                    // kVector; 0: any
  bool euclidean = false;                     // kVector; otherwise the similarity is the cosine
  uint32_t types = 0;                         // kType, as in property_type.h
  uint32_t analyzer_version = 1;  // kFullText; in a request to create it, 0 leaves the choice open

  bool is_constraint() const { return unique || !has_index(); }
  bool has_index() const { return kind != IndexKind::kExistence && kind != IndexKind::kType; }
  // It keeps elements in the order of their values.
  bool is_ordered() const { return kind <= IndexKind::kPoint || kind == IndexKind::kKey; }
  // A range index or a uniqueness constraint on nodes, which is all that older formats can hold.
  bool is_basic() const { return kind == IndexKind::kRange && !relationships; }
  std::vector<std::string> labels() const {
    std::vector<std::string> all = more_labels;
    all.insert(all.begin(), label);
    return all;
  }

  friend bool operator==(const IndexDefinition&, const IndexDefinition&) = default;
};

inline bool AreBasic(const std::vector<IndexDefinition>& definitions) {
  for (const IndexDefinition& one : definitions) {
    if (!one.is_basic()) return false;
  }
  return true;
}

inline bool HasLaterAnalyzer(const std::vector<IndexDefinition>& definitions) {
  for (const IndexDefinition& one : definitions) {
    if (one.analyzer_version > 1) return true;
  }
  return false;
}

// Whether a vector index has several labels, or properties for filters after that of its vectors.
inline bool HasWideVectorIndex(const std::vector<IndexDefinition>& definitions) {
  for (const IndexDefinition& one : definitions) {
    const bool wide = one.properties.size() > 1 || !one.more_labels.empty();
    if (one.kind == IndexKind::kVector && wide) return true;
  }
  return false;
}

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
  bool searches_types = false;  // relationships of a rare type can be found without an index
};

}  // namespace graphdb::graph
