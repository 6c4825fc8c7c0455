#include "prod/cli/commands/shard_repair.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "prod/cli/format_value.h"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

const char* ActionText(const v1::RepairedRelationship& one) {
  return one.deleted() ? "delete" : "complete";
}

Json ToJson(const v1::RepairReport& report, bool applied) {
  Json examples = Json::array();
  for (const v1::RepairedRelationship& one : report.examples()) {
    examples.push_back({{"id", one.id()},
                        {"type", one.type()},
                        {"start", one.start()},
                        {"end", one.end()},
                        {"action", ActionText(one)},
                        {"element_id", ElementIdString(one.id())},
                        {"start_element_id", ElementIdString(one.start())},
                        {"end_element_id", ElementIdString(one.end())}});
  }
  return {{"applied", applied},
          {"completed", report.completed()},
          {"deleted", report.deleted()},
          {"examples", examples}};
}

std::string ToText(const v1::RepairReport& report, bool applied) {
  const uint64_t total = report.completed() + report.deleted();
  if (total == 0) return "Every relationship is whole, so nothing was changed.\n";
  Table table({{"Relationship"}, {"Type"}, {"Start node"}, {"End node"}, {"Action"}});
  for (const v1::RepairedRelationship& one : report.examples()) {
    table.AddRow({absl::StrCat(one.id()), one.type(), absl::StrCat(one.start()),
                  absl::StrCat(one.end()), ActionText(one)});
  }
  const uint64_t unlisted = total - static_cast<uint64_t>(report.examples_size());
  return absl::StrCat(table.ToString(), unlisted == 0 ? "" : absl::StrCat(unlisted, " more\n"),
                      applied ? "Completed " : "Would complete ",
                      CountText(static_cast<int64_t>(report.completed()), "relationship"),
                      applied ? " and deleted " : " and delete ", report.deleted(), ".\n");
}

ExitCode Repair(Invocation& call, bool apply) {
  v1::AdminRequest request;
  request.mutable_repair()->set_apply(apply);
  v1::AdminResponse response;
  const ExitCode code = call.Admin(request, &response, {.long_running = true});
  if (code != kOk) return code;
  if (call.json()) {
    PrintJson(ToJson(response.repair(), apply), call.console());
  } else {
    call.console().out << ToText(response.repair(), apply);
  }
  return kOk;
}

}  // namespace

void AddShardRepairCommand(CommandSet* set) {
  const auto dry_run = std::make_shared<bool>(false);
  set->Add({.name = "shard repair",
            .summary = "Complete or delete relationships that are stored only in part.",
            .details = "`cluster recover` can leave such relationships. One is completed if its "
                       "properties\nand both nodes exist, and deleted otherwise. The cluster keeps "
                       "serving.",
            .examples = {"shard repair --dry-run", "shard repair"},
            .options = {{"--dry-run", "List the relationships and change nothing", dry_run.get()}},
            .run = [dry_run](Invocation& call) { return Repair(call, !*dry_run); }});
}

}  // namespace graphdb::cli
