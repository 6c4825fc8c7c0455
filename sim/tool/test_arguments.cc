#include "sim/tool/test_arguments.h"

#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "sim/serve/recording_file.h"
#include "sim/tool/arguments.h"
#include "sim/tool/option_reader.h"
#include "sim/tool/replay_line.h"

namespace graphdb::sim {
namespace {

absl::Status TakeFaultList(const std::string& value, std::vector<CommitFault>* faults) {
  faults->clear();
  if (value == "none") return absl::OkStatus();
  for (const absl::string_view name : absl::StrSplit(value, ',')) {
    const std::optional<CommitFault> fault = ParseCommitFault(name);
    if (!fault.has_value())
      return Expected("--faults", value, "none, or a list of " + CommitFaultNames());
    faults->push_back(*fault);
  }
  return absl::OkStatus();
}

absl::Status TakeTestOption(const GivenOption& option, TestArguments* out) {
  constexpr uint32_t kTimeoutMax = 86'400;
  const auto& [name, value] = option;
  const std::map<std::string, std::string*> files = {{"--invariants", &out->invariants},
                                                     {"--snapshot", &out->snapshot},
                                                     {"--junit", &out->junit},
                                                     {"--record", &out->record}};
  if (files.contains(name) && (value.empty() || !std::exchange(*files.at(name), value).empty())) {
    return Expected(name, value, "the name of one file");
  }
  if (name == "--seeds" || name == "--seed") {
    GRAPHDB_ASSIGN_OR_RETURN(const Arguments run, ParseArguments("run", {{"--swarm", ""}, option}));
    out->has_seeds = true;
    out->first_seed = run.many ? run.first_seed : run.seed;
    out->last_seed = run.many ? run.last_seed : run.seed;
  }
  if (name == "--timeout") {
    uint32_t& seconds = out->timeout_seconds.emplace();
    if (!absl::SimpleAtoi(value, &seconds) || seconds == 0 || seconds > kTimeoutMax) {
      return Expected(name, value, absl::StrCat("seconds from 1 to ", kTimeoutMax));
    }
  }
  if (name == "--check-constraints") {
    const std::optional<bool> checks = ParseChecksStatements(value);
    if (!checks.has_value()) return Expected(name, value, "commit or statement");
    out->checks_statements = *checks;
  }
  if (name == "--only") out->only.push_back(value);
  if (name == "--skip") out->skipped.push_back(value);
  if (name == "--ignore-property") out->ignored_properties.push_back(value);
  if (name == "--bolt") out->bolt = value;
  out->auto_commit |= name == "--auto-commit";
  out->strict |= name == "--strict";
  out->fail_fast |= name == "--fail-fast";
  out->verbose |= name == "--verbose";
  return name == "--faults" ? TakeFaultList(value, &out->faults) : absl::OkStatus();
}

}  // namespace

std::string TestArguments::RepeatLine(uint64_t seed, const std::string& selection) const {
  std::string line = absl::StrCat(ReplayProgram(), " test --seed ", seed, " ", selection);
  for (const auto& [name, value] : repeated)
    absl::StrAppend(&line, " ", name, value.empty() ? "" : " " + ShellWord(value));
  line += " --";
  for (const std::string& word : command) absl::StrAppend(&line, " ", ShellWord(word));
  return line;
}

absl::StatusOr<TestArguments> ParseTestArguments(const CommandLine& line) {
  const std::set<std::string> kept = {"--invariants",      "--snapshot",         "--bolt",
                                      "--timeout",         "--auto-commit",      "--strict",
                                      "--ignore-property", "--check-constraints"};
  TestArguments out;
  out.command = line.user_command;
  for (const GivenOption& option : line.options) {
    GRAPHDB_RETURN_IF_ERROR(TakeTestOption(option, &out));
    if (kept.contains(option.name)) out.repeated.push_back(option);
  }
  if (out.command.empty()) {
    return absl::InvalidArgumentError(
        "test requires a command after --, as in 'graphdb-sim test -- npm test'");
  }
  for (const GivenOption& output : GivenOptions{{"--junit", out.junit}, {"--record", out.record}}) {
    for (const std::string& input : {out.invariants, out.snapshot}) {
      std::error_code missing;
      if (!std::filesystem::equivalent(input, output.value, missing)) continue;
      return Expected(output.name, output.value, "a file other than an input file");
    }
  }
  return out;
}

}  // namespace graphdb::sim
