// Rewrites the forms that APOC accepts beyond JSON as strict JSON. It only replaces
// tokens; the parser checks the result.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher::library {

// `text` without the white space and comments at its start.
absl::string_view SkipJsonBlanks(absl::string_view text);
// The length of the number or word at the start of `text`.
size_t JsonWordBytes(absl::string_view text);

struct StrictJson {
  std::string text;
  // What each null in the text stands for, because JSON has neither NaN nor infinity.
  std::vector<Datum> nulls;
  size_t source_bytes = 0;  // that have been rewritten
  size_t last_token = 0;    // its offset in the source
};

// Rewrites the first value of `source`. It ends early at a character that no token begins with, or
// with the token that brings the result to `bytes_wanted`.
absl::StatusOr<StrictJson> RewriteAsStrictJson(EvalContext& context, absl::string_view source,
                                               size_t bytes_wanted = SIZE_MAX);

}  // namespace graphdb::cypher::library
