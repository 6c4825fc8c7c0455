#include "prod/cli/commands/recover.h"

#include <unistd.h>

#include <iostream>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

constexpr uint32_t kMetaNumber = 65535;
constexpr char kWhatMayBeLost[] =
    "Each of these groups continues from the copy that is shown. What only the lost nodes\n"
    "had stored is lost, even if it was acknowledged: usually the last moments of writes, or\n"
    "everything since a survivor fell behind. A transaction across shards may remain in part.\n"
    "The data of the lost nodes can never be used again. Stop them for good before you go on.\n";

struct RecoverFlags {
  std::vector<std::string> lost;
  bool dry_run = false;
  bool confirmed = false;
};

std::string GroupName(const v1::GroupRecovery& group) {
  return group.group() == kMetaNumber ? "meta" : absl::StrCat(group.group());
}

std::string PlanText(const v1::RecoveryPlan& plan) {
  Table table({{"Group"}, {"Voters left"}, {"Copy on", 12}, {"Last log entry"}});
  for (const v1::GroupRecovery& group : plan.groups()) {
    table.AddRow({GroupName(group), absl::StrCat(group.surviving_voters(), " of ", group.voters()),
                  group.source(), absl::StrCat(group.last_index())});
  }
  return table.ToString() + kWhatMayBeLost;
}

ExitCode PrintRecovery(const Invocation& call, const v1::RecoveryPlan& plan,
                       const std::string& text) {
  if (!call.json()) {
    call.console().out << text;
    return kOk;
  }
  Json groups = Json::array();
  for (const v1::GroupRecovery& group : plan.groups()) {
    groups.push_back({{"group", GroupName(group)},
                      {"voters", group.voters()},
                      {"surviving_voters", group.surviving_voters()},
                      {"source", group.source()},
                      {"last_index", group.last_index()}});
  }
  PrintJson({{"applied", plan.applied()},
             {"survivors", List(plan.survivors())},
             {"groups", groups},
             {"history", plan.history().empty() ? Json() : Json(plan.history())}},
            call.console());
  return kOk;
}

ExitCode Confirm(const Console& console) {
  if (isatty(STDIN_FILENO) == 0) {
    return Fail(kUsage, "standard input is not a terminal; confirm with --accept-data-loss",
                console);
  }
  console.err << "Type 'recover' to continue: " << std::flush;
  std::string word;
  std::getline(std::cin, word);
  return absl::StripAsciiWhitespace(word) == "recover"
             ? kOk
             : Fail(kRefused, "not confirmed; nothing was changed", console);
}

ExitCode Recover(Invocation& call, const RecoverFlags& flags) {
  v1::AdminRequest request;
  for (const std::string& list : flags.lost) {
    for (const absl::string_view name : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
      request.mutable_recover()->add_lost(std::string(absl::StripAsciiWhitespace(name)));
    }
  }
  if (!request.has_recover())
    return Fail(kUsage, "--lost: expected the names of nodes", call.console());
  v1::AdminResponse response;
  ExitCode code = call.Admin(request, &response);
  if (code != kOk) return code;
  if (response.recovery().groups().empty()) {
    return PrintRecovery(
        call, response.recovery(),
        "Every group has a majority, so nothing was changed. Use `graphdb-cli node "
        "replace`\nor `node remove` for each lost node.\n");
  }
  if (flags.dry_run) return PrintRecovery(call, response.recovery(), PlanText(response.recovery()));
  call.console().err << PlanText(response.recovery());
  if (!flags.confirmed) code = Confirm(call.console());
  request.mutable_recover()->set_apply(true);
  if (code == kOk) code = call.Admin(request, &response);
  if (code != kOk) return code;
  return PrintRecovery(
      call, response.recovery(),
      "The cluster has been recovered. Run `graphdb-cli shard repair` now: statements can fail\n"
      "on a relationship that was lost in part. Then start each lost node on an empty disk, or\n"
      "remove it with `graphdb-cli node remove`. Create a full snapshot, because no delta can\n"
      "continue the earlier backups.\n");
}

}  // namespace

void AddRecoverCommand(CommandSet* set) {
  const auto flags = std::make_shared<RecoverFlags>();
  set->Add({.name = "cluster recover",
            .summary = "Continue from the survivors after a majority of nodes is lost for good.",
            .details = "Acknowledged writes may be lost. The command shows its plan and asks for "
                       "confirmation.\n"
                       "Every node that is not named as lost must be running.",
            .examples = {"cluster recover --lost node2,node3 --dry-run",
                         "cluster recover --lost node2,node3"},
            .options = {{"--lost", "The nodes whose data is gone", &flags->lost, "NODE,...", true},
                        {"--dry-run", "Show the plan and change nothing", &flags->dry_run},
                        {"--accept-data-loss", "Do not ask for confirmation", &flags->confirmed}},
            .run = [flags](Invocation& call) { return Recover(call, *flags); }});
}

}  // namespace graphdb::cli
