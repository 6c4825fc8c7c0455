// SourceElement: a node or edge as the original Milestone 2 stored it, before any conversion.
//
// Value types and pure functions.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::milestone2 {

inline constexpr char kDefaultTenant[] = "default";

enum class Kind : char { kNode = 'n', kEdge = 'e' };

struct SourceValue {
  uint64_t tag = 0;
  std::string data;
};
using SourceProperties = std::map<std::string, SourceValue>;

struct SourceElement {
  Kind kind = Kind::kNode;
  uint64_t id = 0;
  std::string tenant;
  std::vector<std::string> labels;  // of a node
  std::string type;                 // of an edge, like `from`, `to` and `weight`
  uint64_t from = 0;
  uint64_t to = 0;
  double weight = 0;
  SourceProperties properties;
  int64_t created_at = 0;
  int64_t updated_at = 0;  // of a node
  uint64_t born = 0;       // SourceGraph's count of node deletions when it was created
};

// "node 7" or "edge 7".
std::string NameOf(Kind kind, uint64_t id);

// The form in the scratch store, which never outlives the process.
std::string Encode(const SourceElement& element);
absl::StatusOr<SourceElement> DecodeSourceElement(absl::string_view bytes);

}  // namespace graphdb::milestone2
