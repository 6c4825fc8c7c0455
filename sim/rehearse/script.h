// Script: the statements or the invariants of a rehearsal, compiled and with their directives. A
// directive is a comment such as `// @weight 5` above a statement (docs/simulator/rehearse.md).
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/rehearse/generator.h"

namespace graphdb::sim::rehearse {

inline constexpr uint32_t kWeightMax = 1'000'000;

// A file that has been decoded and split at its semicolons.
struct ScriptFile {
  std::string name;
  std::string text;                     // with LF line endings
  std::vector<std::string> statements;  // substrings of `text`, in order
};

struct Statement {
  std::string text;
  std::string place;  // "FILE: line N"
  std::string name;   // from @name, or "line N"
  uint32_t weight = 1;
  bool setup = false;  // it runs once, before the load
  bool writes = false;
  bool comparable = false;  // the graph and the parameters determine its result
  std::map<std::string, Generator> parameters;
};

enum class ScriptKind : uint8_t { kStatements, kInvariants };

// Returns InvalidArgument with the file, the line and the cause.
absl::StatusOr<std::vector<Statement>> CompileScript(const ScriptFile& file, ScriptKind kind);

}  // namespace graphdb::sim::rehearse
