#include "sim/tool/run_spec.h"

#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "sim/mutants/known_mutants.h"
#include "sim/scenario/line_reader.h"
#include "sim/swarm/live_draw.h"
#include "sim/swarm/swarm.h"
#include "sim/tool/campaign.h"
#include "sim/tool/text_file.h"

namespace graphdb::sim {
namespace {

// Of the line `mutant NAME`, to the ID: an unknown one would plant nothing, and the run pass.
absl::Status ResolveMutant(absl::string_view text, absl::string_view file, std::string* mutant) {
  const absl::StatusOr<std::string> id = MutantId(*mutant);
  if (id.ok()) {
    *mutant = *id;
    return absl::OkStatus();
  }
  size_t number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    LineReader in(file, ++number, absl::StripSuffix(line, "\r"));
    if (in.TakeIf("mutant"))
      return in.Error("the ID of a mutant that is built (sim/mutants/README.md)");
  }
  return id.status();
}

}  // namespace

RunOptions RunSpec::OptionsFor(uint64_t seed) const {
  const uint64_t profile = arguments.profile_given ? arguments.profile : seed;
  RunOptions options = !arguments.scenario.empty() ? scenario.options
                       : arguments.live            ? DrawLiveOptions(profile)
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
  if (arguments.live) absl::StrAppend(&text, " --live");
  if (arguments.profile_given) absl::StrAppend(&text, " --profile ", arguments.profile);
  if (!arguments.scenario.empty()) absl::StrAppend(&text, " of ", arguments.scenario);
  return absl::StrCat(text, " at ", arguments.commit);
}

absl::StatusOr<RunSpec> LoadRunSpec(Arguments arguments, bool statements) {
  arguments.commit = CommitOr(arguments.commit);
  GRAPHDB_RETURN_IF_ERROR(CheckCommit(arguments));
  RunSpec spec;
  spec.statements = statements;
  spec.arguments = std::move(arguments);
  const std::string& file = spec.arguments.scenario;
  if (!file.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string text,
                             ReadTextFile("--scenario", file, kScenarioBytesMax));
    std::string warning;
    GRAPHDB_ASSIGN_OR_RETURN(spec.scenario,
                             ParseScenario(text, file, spec.arguments.strict ? nullptr : &warning));
    if (!warning.empty()) std::fprintf(stderr, "graphdb-sim: warning: %s\n", warning.c_str());
    GRAPHDB_RETURN_IF_ERROR(ResolveMutant(text, file, &spec.scenario.options.mutant));
    if (!spec.arguments.seed_given) spec.arguments.seed = spec.scenario.options.seed;
  }
  if (spec.arguments.tape && spec.OptionsFor(spec.arguments.seed).migration) {
    return absl::InvalidArgumentError(
        "--tape is not available for a migration run; --write-scenario alone saves all of it");
  }
  return spec;
}

absl::StatusOr<RunSpec> LoadWholeRun(absl::string_view command, const GivenOptions& args,
                                     bool statements) {
  for (const auto& [option, value] : args) {
    if (option == "--seeds") {
      return absl::InvalidArgumentError(
          absl::StrCat(command, " takes a single run; use --seed N instead of --seeds"));
    }
    for (const char* of_run : {"--until", "--break-on", "--write-scenario", "--history"}) {
      if (option != of_run) continue;
      return absl::InvalidArgumentError(absl::StrCat(option, " requires the run command"));
    }
  }
  GRAPHDB_ASSIGN_OR_RETURN(Arguments arguments, ParseArguments(command, args));
  if (arguments.jobs == 0) arguments.jobs = Cores();
  return LoadRunSpec(std::move(arguments), statements);
}

}  // namespace graphdb::sim
