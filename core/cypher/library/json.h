// Values as JSON, in the form that APOC writes and with the leniencies with which it reads.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher::library {

// The keys of a map are sorted by their code points. With `ignore_case`, those of `value` itself
// are sorted by their lower case.
absl::StatusOr<std::string> ToJson(EvalContext& context, const Datum& value,
                                   bool ignore_case = false);

// A value with its parts in the order of the text, which a map does not keep.
struct JsonNode {
  Datum value;
  std::string key = {};  // under which a map holds it
  std::vector<JsonNode> parts = {};
};

// Removes one value from the start of `text`, with the white space and comments around it. It takes
// a byte order mark, keys without quotes, single quotes, a backslash before any character, NaN and
// Infinity. Only `with_parts` fills JsonNode::parts. An error names `call`.
absl::StatusOr<JsonNode> TakeJsonNode(EvalContext& context, absl::string_view call,
                                      absl::string_view& text, bool with_parts);

}  // namespace graphdb::cypher::library
