// Completer: proposes keywords, commands, parameters and the names that occur in the graph.
//
// Not synchronised.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace graphdb::cli {

struct Completions {
  std::string word;                     // the text before the cursor that a candidate replaces
  std::vector<std::string> candidates;  // sorted

  // In whole characters.
  std::string CommonPrefix() const;
};

enum class NameKind : uint8_t { kLabel, kRelationshipType, kPropertyKey, kParameter, kCommand };
using NameSource = std::function<std::vector<std::string>(NameKind)>;

Completions Complete(absl::string_view before_cursor, const NameSource& names);

}  // namespace graphdb::cli
