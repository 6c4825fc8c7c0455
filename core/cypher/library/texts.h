// What string.* and apoc.text.* share.
//
// Pure functions; thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher::library {

// Of a match of a regular expression, as ForEachMatch gives them.
using Groups = std::vector<absl::string_view>;

inline size_t OffsetIn(const std::string& text, absl::string_view part) {
  return static_cast<size_t>(part.data() - text.data());
}

Result JoinTexts(EvalContext& context, const DatumList& items, const std::string& delimiter);
// `args` are three strings: a text, a regular expression and a replacement.
Result ReplaceMatches(EvalContext& context, absl::string_view call, const Datum* args);

}  // namespace graphdb::cypher::library
