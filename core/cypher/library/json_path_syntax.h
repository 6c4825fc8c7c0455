// The syntax of JSONPath, in the dialect of the Jayway library that APOC uses.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher::library {

struct JsonCondition;

struct JsonStep {
  enum class Kind : uint8_t { kNames, kPositions, kSlice, kAll, kFilter };

  Kind kind = Kind::kNames;
  bool at_any_depth = false;  // it follows ".."
  std::vector<std::string> names = {};
  std::vector<int64_t> positions = {};  // of a slice, its begin and its end
  std::shared_ptr<const JsonCondition> filter = nullptr;
};

struct JsonPath {
  bool from_root = true;  // or else from the value that a filter tests
  std::vector<JsonStep> steps = {};
  std::string function = {};  // such as "length", which ends the path
  int64_t function_argument = 0;
};

struct JsonOperand {
  std::optional<JsonPath> path = {};
  Datum literal = {};  // a regular expression is a string
};

struct JsonCondition {
  std::string op;  // "&&", "||", "!", a comparison, or empty for the test that a path exists
  std::vector<JsonCondition> parts = {};
  std::vector<JsonOperand> operands = {};
};

// A text that does not begin with $ or @ stands for "$." and that text. An error names `call`.
absl::StatusOr<JsonPath> ParseJsonPath(EvalContext& context, absl::string_view call,
                                       absl::string_view text);

}  // namespace graphdb::cypher::library
