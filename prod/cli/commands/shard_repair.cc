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
  Json json = {{"applied", applied},
               {"completed", report.completed()},
               {"deleted", report.deleted()},
               {"examples", examples}};
  if (report.counts_checked()) json["miscounts"] = Json::array();
  for (const v1::Miscount& one : report.miscounts()) {
    json["miscounts"].push_back({{"shard", one.shard()},
                                 {"found_nodes", one.found_nodes()},
                                 {"counted_nodes", one.counted_nodes()},
                                 {"found_relationships", one.found_relationships()},
                                 {"counted_relationships", one.counted_relationships()}});
  }
  return json;
}

std::string MiscountsText(const v1::RepairReport& report, bool applied) {
  if (!report.counts_checked()) return "";
  if (report.miscounts().empty()) return "No shard has wrong counts.\n";
  Table table({{"Shard"}, {"Nodes found"}, {"Counted"}, {"Relationships found"}, {"Counted"}});
  for (const v1::Miscount& one : report.miscounts()) {
    table.AddRow({absl::StrCat(one.shard()), absl::StrCat(one.found_nodes()),
                  absl::StrCat(one.counted_nodes()), absl::StrCat(one.found_relationships()),
                  absl::StrCat(one.counted_relationships())});
  }
  return absl::StrCat(table.ToString(), applied ? "Recounting " : "Would recount ",
                      CountText(report.miscounts_size(), "shard"),
                      ". Only a backup can bring back what was not found.\n");
}

std::string ToText(const v1::RepairReport& report, bool applied) {
  const uint64_t total = report.completed() + report.deleted();
  if (total == 0 && report.counts_checked()) return "Every relationship is whole.\n";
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

ExitCode Repair(Invocation& call, bool apply, bool recount) {
  v1::AdminRequest request;
  request.mutable_repair()->set_apply(apply);
  request.mutable_repair()->set_recount(recount);
  v1::AdminResponse response;
  const ExitCode code = call.Admin(request, &response, {.long_running = true});
  if (code != kOk) return code;
  if (recount && !response.repair().counts_checked()) {
    return Fail(kRefused,
                "the server runs an older program that cannot recount, and has "
                "checked only the relationships; upgrade every node first",
                call.console());
  }
  if (call.json()) {
    PrintJson(ToJson(response.repair(), apply), call.console());
  } else {
    call.console().out << MiscountsText(response.repair(), apply)
                       << ToText(response.repair(), apply);
  }
  return kOk;
}

}  // namespace

void AddShardRepairCommand(CommandSet* set) {
  const auto dry_run = std::make_shared<bool>(false);
  const auto recount = std::make_shared<bool>(false);
  set->Add(
      {.name = "shard repair",
       .summary = "Complete or delete relationships that are stored only in part.",
       .details = "`cluster recover` can leave such relationships. One is completed if its "
                  "properties\nand both nodes exist, and deleted otherwise. The cluster keeps "
                  "serving.\n\nWith --recount, a shard whose replicas all lack the same elements "
                  "counts again, so\n"
                  "that it can be copied. The elements stay lost.",
       .examples = {"shard repair --dry-run", "shard repair", "shard repair --recount --dry-run"},
       .options = {{"--dry-run", "List the relationships and change nothing", dry_run.get()},
                   {"--recount", "Also accept a loss that all replicas share", recount.get()}},
       .run = [dry_run, recount](Invocation& call) { return Repair(call, !*dry_run, *recount); }});
}

}  // namespace graphdb::cli
