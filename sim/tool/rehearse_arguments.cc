#include "sim/tool/rehearse_arguments.h"

#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/moment.h"
#include "sim/tool/option_reader.h"

namespace graphdb::sim::rehearse {
namespace {

constexpr uint32_t kShrinkSecondsLimit = 86'400;

absl::Status TakeRehearseOption(const std::string& option, const std::string& value,
                                RehearseArguments* out) {
  const auto number = [&](uint32_t low, uint32_t high, uint32_t* field) {
    if (absl::SimpleAtoi(value, field) && *field >= low && *field <= high) return absl::OkStatus();
    return Expected(option, value, absl::StrCat("a number from ", low, " to ", high));
  };
  const auto selection = [&](uint32_t high, Selection* field) {
    if (ParseSelection(value, high, field)) return absl::OkStatus();
    return Expected(option, value,
                    absl::StrCat("all, none or numbers from 1 to ", high, " such as 2,5-7"));
  };
  if (option == "--sample") {
    uint32_t& sample = out->sample.emplace(kWholeGraph);
    return value == "all" ? absl::OkStatus() : number(1, kWholeGraph, &sample);
  }
  if (option == "--strict") {
    out->strict = true;
    return absl::OkStatus();
  }
  if (option == "--client") {
    out->client = value == "bolt" ? ClientKind::kBolt : ClientKind::kLibrary;
    return value == "bolt" || value == "grpc" ? absl::OkStatus()
                                              : Expected(option, value, "grpc or bolt");
  }
  if (option == "--clock") {
    const cluster::NamedMoment moment =
        cluster::ParseMoment(value).value_or(cluster::NamedMoment());
    out->clock_unix_ms = moment.unix_ms;
    return moment.unix_ms > 0
               ? absl::OkStatus()
               : Expected(option, value, "a time after 1970, such as 2026-01-02T15:04:05Z");
  }
  if (option == "--shrink") return number(0, kShrinkSecondsLimit, &out->shrink_seconds);
  if (option == "--faults") return selection(kFaultsMax, &out->run.faults);
  if (option == "--requests") return selection(kRequestsMax, &out->run.requests);
  if (option == "--change") {
    const auto name = absl::c_find(kChangeNames, value);
    out->run.change = static_cast<Change>(name - kChangeNames);
    if (name != std::end(kChangeNames)) return absl::OkStatus();
    return Expected(option, value, "one of " + absl::StrJoin(kChangeNames, ", "));
  }
  if (value.empty()) return Expected(option, value, "the name of a file");
  std::string& path = option == "--statements"   ? out->statements
                      : option == "--invariants" ? out->invariants
                      : option == "--snapshot"   ? out->snapshot
                      : option == "--recording"  ? out->recording
                      : option == "--bundle"     ? out->bundle
                      : option == "--junit"      ? out->junit
                                                 : out->configs.emplace_back();
  if (std::exchange(path, value).empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(option + " may be given only once");
}

}  // namespace

GivenOptions InputFilesOf(const RehearseArguments& arguments) {
  GivenOptions files = {{"--statements", arguments.statements},
                        {"--recording", arguments.recording},
                        {"--invariants", arguments.invariants},
                        {"--snapshot", arguments.snapshot},
                        {"--bundle", arguments.bundle}};
  for (const std::string& path : arguments.configs) files.push_back({"--config", path});
  std::erase_if(files, [](const GivenOption& file) { return file.value.empty(); });
  return files;
}

absl::StatusOr<RehearseArguments> ParseRehearseArguments(const GivenOptions& args) {
  RehearseArguments out;
  const std::set<std::string> own = {"--change", "--statements", "--invariants", "--snapshot",
                                     "--config", "--junit",      "--sample",     "--shrink",
                                     "--faults", "--requests",   "--bundle",     "--recording",
                                     "--client", "--clock",      "--strict"};
  const auto take = [&out](const std::string& option, const std::string& value) {
    return TakeRehearseOption(option, value, &out);
  };
  GRAPHDB_ASSIGN_OR_RETURN(GivenOptions others, TakeOptions(args, own, take));
  others.insert(others.begin(), {{"--swarm", ""}, {"--log", "none"}});
  const auto is_seed = [](const GivenOption& given) {
    return given.name.starts_with("--seed") && given.name != "--seed-timeout";
  };
  if (!out.bundle.empty() && absl::c_none_of(args, is_seed)) others.push_back({"--seeds", "1..10"});
  GRAPHDB_ASSIGN_OR_RETURN(out.common, ParseArguments("run", others));
  Arguments& common = out.common;
  const bool has_change =
      absl::c_any_of(args, [](auto& given) { return given.name == "--change"; });
  if (out.bundle.empty() && (!has_change || (out.statements.empty() && out.recording.empty()) ||
                             !(common.many || common.seed_given))) {
    return absl::InvalidArgumentError(
        "rehearse requires --change, --statements and --seeds, or --bundle; see "
        "'graphdb-sim rehearse --help'");
  }
  if (!out.statements.empty() && !out.recording.empty()) {
    return absl::InvalidArgumentError("--statements and --recording cannot be used together");
  }
  if (common.many && common.log != LogDetail::kNone) {
    return absl::InvalidArgumentError("--log requires a single --seed");
  }
  for (const GivenOption& file : InputFilesOf(out)) {
    std::error_code missing;
    if (!std::filesystem::equivalent(file.value, out.junit, missing)) continue;
    return Expected("--junit", out.junit, "a file other than that of " + file.name);
  }
  if (!common.many) common.first_seed = common.last_seed = common.seed;
  common.commit = CommitOr(common.commit);
  out.run.mutant = common.mutant;
  GRAPHDB_RETURN_IF_ERROR(CheckCommit(common));
  return out;
}

}  // namespace graphdb::sim::rehearse
