// Procedures that tests register beside the built-in ones (builtin_procedures.h).
//
// Pure interface; thread-safe where implementations are.
#pragma once

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/value/datum.h"
#include "core/cypher/value/static_type.h"

namespace graphdb::cypher {

struct ProcedureField {
  std::string name;
  KindMask kinds = kAnyBits;
};

class Procedure {
 public:
  virtual ~Procedure() = default;
  virtual const std::vector<ProcedureField>& arguments() const = 0;
  virtual const std::vector<ProcedureField>& results() const = 0;
  // One value per result in every row.
  virtual absl::StatusOr<std::vector<DatumList>> Call(const DatumList& arguments) const = 0;
};

class ProcedureRegistry {
 public:
  virtual ~ProcedureRegistry() = default;
  // Null where there is none; lives as long as the registry.
  virtual const Procedure* Find(absl::string_view name) const = 0;
};

}  // namespace graphdb::cypher
