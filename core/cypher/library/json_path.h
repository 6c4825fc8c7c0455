// Selects parts of a JSON text by a JSONPath, with the results of the Jayway library that APOC
// uses.
//
// Uses only the EvalContext that it is given.
#pragma once

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher::library {

// Removes one value from the start of `text`, as TakeJsonNode does, and returns what `path` selects
// of it: a list if the path can select several parts, and otherwise that part or null. An empty
// path selects all. `options` is APOC's pathOptions: a list of names, or null for the defaults. An
// error names `call`.
absl::StatusOr<Datum> TakeJson(EvalContext& context, absl::string_view call,
                               absl::string_view& text, absl::string_view path,
                               const Datum& options);

}  // namespace graphdb::cypher::library
