#include "prod/cli/commands/hold.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

std::string KindText(const v1::HoldInfo& hold) {
  if (hold.kind() == v1::HOLD_SNAPSHOT) return "snapshot";
  if (hold.kind() == v1::HOLD_MIGRATION) return "migration";
  if (hold.kind() == v1::HOLD_BACKUP) return "backup";
  if (hold.kind() == v1::HOLD_FEED) return "feed";
  return hold.kind() == v1::HOLD_DELTA ? "delta" : "reader";
}

std::string KeepsText(const v1::HoldInfo& hold) {
  if (!hold.lost().empty()) return absl::StrCat("nothing: ", hold.lost());
  if (!hold.keeps_changes()) return "versions";
  return hold.keeps_versions() ? "changes, versions" : "changes";
}

std::string CreatedText(const v1::HoldInfo& hold) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", absl::FromUnixMillis(hold.created_unix_ms()),
                          absl::UTCTimeZone());
}

bool Expires(const v1::HoldInfo& hold) {
  return hold.kind() != v1::HOLD_MIGRATION && hold.kind() != v1::HOLD_BACKUP &&
         hold.kind() != v1::HOLD_FEED;
}

std::string RemainingText(const v1::HoldInfo& hold) {
  if (!Expires(hold)) return "-";
  const uint64_t seconds = hold.remaining_ms() / 1000;
  if (seconds < 60) return absl::StrCat(seconds, " s");
  if (seconds < 3600) return absl::StrCat(seconds / 60, " min");
  return absl::StrCat(seconds / 3600, " h ", seconds % 3600 / 60, " min");
}

Json HoldJson(const v1::HoldInfo& hold) {
  return {{"id", hold.id()},
          {"kind", KindText(hold)},
          {"timestamp", hold.timestamp()},
          {"created", CreatedText(hold)},
          {"remaining_ms", Expires(hold) ? Json(hold.remaining_ms()) : Json()},
          {"keeps_changes", hold.keeps_changes() && hold.lost().empty()},
          {"keeps_versions", hold.keeps_versions() && hold.lost().empty()},
          {"bytes", hold.bytes()},
          {"budget_bytes", hold.budget_bytes()},
          {"lost", hold.lost()}};
}

ExitCode ListHolds(Invocation& call, v1::HoldList* list) {
  v1::AdminRequest request;
  request.mutable_hold()->set_list(true);
  v1::AdminResponse response;
  const ExitCode code = call.Admin(std::move(request), &response);
  *list = response.holds();
  return code;
}

ExitCode HoldList(Invocation& call) {
  v1::HoldList list;
  if (const ExitCode code = ListHolds(call, &list); code != kOk) return code;
  Json holds = Json::array();
  Table table({{"Id"}, {"Kind"}, {"Timestamp"}, {"Created"}, {"Ends in"}, {"Size"}, {"Keeps"}});
  for (const v1::HoldInfo& hold : list.holds()) {
    holds.push_back(HoldJson(hold));
    table.AddRow({hold.id(), KindText(hold),
                  hold.timestamp() == 0 ? "-" : absl::StrCat(hold.timestamp()), CreatedText(hold),
                  RemainingText(hold), BytesText(hold.bytes()), KeepsText(hold)});
  }
  if (call.json()) {
    PrintJson({{"holds", std::move(holds)}}, call.console());
  } else {
    call.console().out << (list.holds().empty() ? "no holds\n" : table.ToString());
  }
  return kOk;
}

ExitCode HoldRelease(Invocation& call, const std::string& id) {
  v1::HoldList list;
  if (const ExitCode code = ListHolds(call, &list); code != kOk) return code;
  if (std::none_of(list.holds().begin(), list.holds().end(),
                   [&id](const v1::HoldInfo& hold) { return hold.id() == id; })) {
    return Fail(kRefused,
                absl::StrCat("there is no hold '", id, "'; `graphdb-cli hold list` shows the ids"),
                call.console());
  }
  v1::AdminRequest request;
  request.mutable_hold()->set_release(id);
  v1::AdminResponse response;
  if (const ExitCode code = call.Admin(std::move(request), &response); code != kOk) return code;
  if (call.json()) {
    PrintJson({{"released", id}}, call.console());
  } else {
    call.console().out << "released hold " << id << "\n";
  }
  return kOk;
}

}  // namespace

void AddHoldCommands(CommandSet* set) {
  set->AddGroup("hold", "List and release the holds that keep changes and old versions.");
  set->Add({.name = "hold list",
            .summary = "List the holds, oldest first.",
            .details = "A snapshot's hold keeps the changes that a later delta needs. It ends\n"
                       "after holds.retention, or when the changes exceed holds.budget.",
            .examples = {"hold list"},
            .run = HoldList});
  const auto id = std::make_shared<std::string>();
  set->Add({.name = "hold release",
            .summary = "End a hold and free the space that it keeps.",
            .details = "A command that still needs the hold fails with an error. A live migration\n"
                       "that loses its hold stops until `migrate repair` copies the graph anew.",
            .examples = {"hold release 5f0c1d2e3b4a59687766554433221100"},
            .options = {{"id", "The id from `hold list`", id.get(), "", /*required=*/true}},
            .run = [id](Invocation& call) { return HoldRelease(call, *id); }});
}

}  // namespace graphdb::cli
