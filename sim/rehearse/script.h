// Script: the statements or the invariants of a rehearsal, compiled and with their directives. A
// directive is a comment such as `// @weight 5` above a statement (docs/simulator/rehearse.md).
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/rehearse/generator.h"

namespace graphdb::cypher {
class Plan;
}

namespace graphdb::sim::rehearse {

inline constexpr uint32_t kWeightMax = 1'000'000;

// A file that has been decoded and split at its semicolons.
struct ScriptFile {
  std::string name;
  std::string text;                     // with LF line endings
  std::vector<std::string> statements;  // substrings of `text`, in order
};

// One Cypher statement.
struct Step {
  v1::QueryRequest query;            // It has parameters only if it was recorded.
  std::set<std::string> needs = {};  // parameters from generators and from earlier statements
};

enum class When : uint8_t {
  kDrawn,  // as often as its weight says
  kSetUp,  // once, before the load
  kOnce,   // once, during the load
  kThen,   // after each success of the one before it
};

// An entry of a script: one statement, or those between :begin and :commit.
struct Statement {
  void Add(Step step, const cypher::Plan& plan);

  std::vector<Step> steps;
  std::string place;  // "FILE: line N"
  std::string name;   // from @name, or "line N"
  When when = When::kDrawn;
  uint32_t weight = 1;
  bool in_transaction = false;
  bool writes = false;
  bool is_command = false;  // on the schema or the server
  bool comparable = true;   // with the model
  bool repeatable = true;   // the graph and the parameters determine its result
  std::map<std::string, Generator> parameters;
};

// Null if it can be rehearsed.
const char* WhyNotRehearsable(const cypher::Plan& plan);
// The texts and the recorded parameters, in which names can be searched for.
std::string WordsOf(const std::vector<Step>& steps);
// The first line of the message about an invariant that has returned rows.
std::string BrokenInvariantText(const Statement& invariant);
// A warning for each name in the invariants that none of the texts mentions.
std::vector<std::string> UnknownNames(const std::vector<Statement>& invariants,
                                      const std::vector<absl::string_view>& texts);

enum class ScriptKind : uint8_t { kStatements, kInvariants };

// Returns InvalidArgument with the file, the line and the cause.
absl::StatusOr<std::vector<Statement>> CompileScript(const ScriptFile& file, ScriptKind kind);

}  // namespace graphdb::sim::rehearse
