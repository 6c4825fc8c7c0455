// Report: what a conversion read, changed and left out.
//
// The counts describe the graph after the log was applied, so an element that the log deletes
// adds nothing to them.
//
// Value type.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/graph/schema.h"

namespace graphdb::milestone2 {

enum class Change {
  kTimestampToInteger,
  kVectorToList,
  kNanMadeCanonical,
  kStringToBytes,
  kLabelsSorted,
  kJsonToList,
  kJsonToString,
  kWeightToProperty,
  kCreatedAtToProperty,
  kUpdatedAtToProperty,
  kTypeReplaced,
  // From here on, something is dropped.
  kRepeatedLabelDropped,
  kJsonNullDropped,
  kInvalidLabelDropped,
  kInvalidKeyDropped,
  kDanglingEdgeDropped,
  kTenantDropped,
};

struct Report {
  std::vector<std::string> sources;  // One line for each file that was read.
  uint64_t nodes = 0;
  uint64_t edges = 0;
  uint64_t next_node_id = 1;
  uint64_t next_edge_id = 1;
  std::string property_prefix;
  uint64_t tenants = 0;
  std::map<Change, uint64_t> changes;
  std::vector<graph::IndexDefinition> indexes;  // carried over, sorted by name
  // The other index definitions, by property key and by tenant and property key, with a
  // description.
  std::map<std::string, std::string> property_indexes;
  std::map<std::pair<std::string, std::string>, std::string> vector_indexes;
  std::vector<std::string> warnings;

  void Count(Change change) { ++changes[change]; }
  std::string ToString() const;
};

}  // namespace graphdb::milestone2
