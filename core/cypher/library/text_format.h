// Fills a format as Java's String.format does, for all conversions but %a, %h and %t.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher::library {

// An error names `call`. `language` is an ISO 639 code, which selects the separators of numbers.
absl::StatusOr<std::string> FormatText(EvalContext& context, absl::string_view call,
                                       absl::string_view format, const DatumList& values,
                                       absl::string_view language = "en");

}  // namespace graphdb::cypher::library
