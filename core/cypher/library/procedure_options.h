// The options that each procedure obeys: the entries of its argument `config` or `options`.
//
// Invariants:
//   1. An option is obeyed or causes a notification; it is never refused for its name.
//   2. A procedure that is not in the table obeys no option.
//
// One thread at a time.
#pragma once

#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/cypher/expression/signature.h"
#include "core/cypher/library/procedure_call.h"

namespace graphdb::cypher {

// An option that is null counts as absent.
void WarnOfIgnoredOptions(const ProcedureCall& call, const Signature& signature);

// An integer in `config`. If the entry has another type, it is ignored with a notification.
int64_t IntegerOrWarn(const ProcedureCall& call, const Datum& config, absl::string_view key,
                      int64_t otherwise);

}  // namespace graphdb::cypher
