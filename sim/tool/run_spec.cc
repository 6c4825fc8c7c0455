#include "sim/tool/run_spec.h"

#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "sim/tool/text_file.h"
#include "sim/world/swarm.h"

namespace graphdb::sim {

RunOptions RunSpec::OptionsFor(uint64_t seed) const {
  const uint64_t profile = arguments.profile_given ? arguments.profile : seed;
  RunOptions options = !arguments.scenario.empty() ? scenario.options
                       : statements                ? DrawSwarmOptions(profile)
                                                   : DrawStoreOptions(profile);
  if (!statements) DropStatements(&options);
  options.seed = seed;
  if (!arguments.mutant.empty()) options.mutant = arguments.mutant;
  return options;
}

std::string RunSpec::FoundAt(uint64_t seed) const {
  if (!scenario.found.empty()) return scenario.found;
  std::string text = absl::StrCat("seed ", seed);
  if (arguments.profile_given) absl::StrAppend(&text, " --profile ", arguments.profile);
  if (!arguments.scenario.empty()) absl::StrAppend(&text, " of ", arguments.scenario);
  return absl::StrCat(text, " at ", arguments.commit);
}

absl::StatusOr<RunSpec> LoadRunSpec(Arguments arguments, bool statements) {
  arguments.commit = CommitOr(arguments.commit);
  GRAPHDB_RETURN_IF_ERROR(CheckCommit(arguments));
  const bool names_commit = !arguments.at.empty() && arguments.at != kUnknownCommit;
  if (names_commit && !arguments.force && arguments.commit == kUnknownCommit) {
    std::fprintf(stderr,
                 "graphdb-sim: --at '%s': cannot tell whether this program is of that commit; "
                 "tools/dev sim or --commit tells it\n",
                 arguments.at.c_str());
  }
  RunSpec spec;
  spec.statements = statements;
  spec.arguments = std::move(arguments);
  const std::string& file = spec.arguments.scenario;
  if (!file.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string text,
                             ReadTextFile("--scenario", file, kScenarioBytesMax));
    GRAPHDB_ASSIGN_OR_RETURN(spec.scenario, ParseScenario(text, file));
    if (!spec.arguments.seed_given) spec.arguments.seed = spec.scenario.options.seed;
  }
  if (spec.arguments.tape && spec.OptionsFor(spec.arguments.seed).migration) {
    return absl::InvalidArgumentError(
        "--tape: a migration has none; --write-scenario alone writes it whole");
  }
  return spec;
}

}  // namespace graphdb::sim
