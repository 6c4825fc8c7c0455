// The operator =~, with Java's syntax and through RE2: its time is linear in the length of the
// text.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher {

// Whether the whole of `text` matches.
absl::StatusOr<bool> MatchesRegex(const std::string& text, const std::string& pattern,
                                  EvalContext& context);

// Calls `found` for each match, with the whole match and its groups, which are views into `text`.
// A group that has not matched has no data.
using RegexMatch = absl::FunctionRef<absl::Status(const std::vector<absl::string_view>& groups)>;
absl::Status ForEachMatch(const std::string& text, const std::string& pattern, EvalContext& context,
                          RegexMatch found);

}  // namespace graphdb::cypher
