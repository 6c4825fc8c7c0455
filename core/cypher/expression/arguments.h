// Checks the values of a call against its signature, so that a body can rely on their kinds.
//
// Uses only the EvalContext that it is given.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/expression/signature.h"

namespace graphdb::cypher {

// The kinds of value that may be passed. A node or relationship may stand for its properties.
constexpr KindMask AcceptedKinds(const Field& field) {
  const bool takes_map = (field.kinds.mask & kMapBit) != 0;
  return takes_map ? field.kinds.mask | kNodeBit | kRelationshipBit : field.kinds.mask;
}

// The value of an argument that should be an integer. A driver for JavaScript sends every number as
// a float, so a finite float counts too, without its fraction. Unset for any other value.
std::optional<int64_t> IntegerArgument(const Datum& value);

// Where a list is walked, any other value but null stands for the list of that value.
Datum CoerceToList(Datum value);

// `values` has room for all arguments of the signature, and those that were left out are null. A
// null is replaced by the argument's default. Returns false if an argument that is neither optional
// nor of the type ANY is null; the others are then checked all the same.
absl::StatusOr<bool> BindArguments(const Signature& signature, EvalContext& context, Datum* values);

// An error that names the call, for a value of the right kind that cannot be used.
absl::Status InvalidArgument(absl::string_view call, absl::string_view why);

}  // namespace graphdb::cypher
