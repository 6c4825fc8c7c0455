// Fills a format as Java's String.format does, for %s, %d, %x, %f, %e, %b, %n and %%, with an
// argument's number, the flags '-', '0' and '+', a width and a precision.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher::library {

// An error names `call`.
absl::StatusOr<std::string> FormatText(EvalContext& context, absl::string_view call,
                                       absl::string_view format, const DatumList& values);

}  // namespace graphdb::cypher::library
