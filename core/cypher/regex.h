// The operator =~, through RE2: its time is linear in the length of the text.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/cypher/functions.h"

namespace graphdb::cypher {

// Whether the whole of `text` matches.
absl::StatusOr<bool> MatchesRegex(const std::string& text, const std::string& pattern,
                                  EvalContext& context);

}  // namespace graphdb::cypher
