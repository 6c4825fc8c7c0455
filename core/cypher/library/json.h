// Values as JSON, in the form that APOC uses.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher::library {

// The keys of a map are sorted.
absl::StatusOr<std::string> ToJson(EvalContext& context, const Datum& value);
// Reads one value from the start of `text`, which may begin with a byte order mark. If `whole`,
// nothing but white space may follow it. An error names `call`.
absl::StatusOr<Datum> TakeJson(EvalContext& context, absl::string_view call,
                               absl::string_view& text, bool whole);
// The part of `value` that a path such as $.items[0].name selects; null if there is none. [*] makes
// the rest of the path apply to each item.
absl::StatusOr<Datum> SelectJson(absl::string_view call, const Datum& value,
                                 absl::string_view path);

}  // namespace graphdb::cypher::library
