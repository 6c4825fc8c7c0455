// `migrate audit`.
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/escape.h"
#include "core/base/sha256.h"
#include "nlohmann/json.hpp"
#include "prod/cli/migrate/calls.h"
#include "prod/cli/migrate/commands.h"
#include "prod/cli/migrate/status_report.h"
#include "prod/cli/table.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

// Says where the hash chain is broken. Empty if it is intact.
std::string FindBreak(const v1::MigrateResponse& log) {
  std::string previous = log.audit_base_hash();
  uint64_t number = previous.empty() || log.audit().empty() ? 1 : log.audit(0).number();
  for (v1::MigrationAuditEntry entry : log.audit()) {
    if (entry.number() != number) return absl::StrCat("entry ", number, " is missing");
    const std::string hash = entry.hash();
    entry.clear_hash();
    if (Sha256Of(previous + entry.SerializeAsString()).ToHex() != hash) {
      return absl::StrCat("entry ", number, " does not match its hash");
    }
    previous = hash;
    ++number;
  }
  return "";
}

const char* PrimaryText(const v1::MigrationAuditEntry& entry) {
  return entry.cluster_is_primary() ? "cluster" : "source";
}

Json AuditJson(const v1::MigrateResponse& log, bool intact) {
  Json entries = Json::array();
  for (const v1::MigrationAuditEntry& entry : log.audit()) {
    entries.push_back({{"number", entry.number()},
                       {"time", TimeText(entry.unix_ms() / 1000)},
                       {"unix_ms", entry.unix_ms()},
                       {"actor", entry.actor()},
                       {"event", entry.event()},
                       {"detail", entry.detail()},
                       {"migration_id", entry.migration_id()},
                       {"phase", PhaseText(entry.phase())},
                       {"primary", PrimaryText(entry)},
                       {"epoch", entry.epoch()},
                       {"hash", entry.hash()}});
  }
  return {{"intact", intact}, {"base_hash", log.audit_base_hash()}, {"entries", entries}};
}

std::string AuditText(const v1::MigrateResponse& log, bool intact) {
  if (log.audit().empty()) return "the audit log is empty\n";
  Table table({{"Entry"}, {"Time"}, {"Actor"}, {"Event"}, {"Phase"}, {"Primary"}, {"Detail"}});
  for (const v1::MigrationAuditEntry& entry : log.audit()) {
    table.AddRow({absl::StrCat(entry.number()), TimeText(entry.unix_ms() / 1000),
                  OrDash(entry.actor()), entry.event(), PhaseText(entry.phase()),
                  PrimaryText(entry), OrDash(entry.detail())});
  }
  std::string text = table.ToString();
  if (!log.audit_base_hash().empty()) {
    absl::StrAppend(&text, "the entries before ", log.audit(0).number(), " have been dropped\n");
  }
  if (!intact) return text;
  return absl::StrCat(text, "the hash chain is intact; the last hash is ",
                      EscapeControl(log.audit().rbegin()->hash()), "\n");
}

ExitCode Audit(Invocation& call) {
  const Console& console = call.console();
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  v1::MigrateRequest request;
  request.set_audit(true);
  const absl::StatusOr<v1::MigrateResponse> log = CallMigrate(client, request);
  if (!log.ok()) return Report(log.status(), console);
  const std::string broken = FindBreak(*log);
  if (call.json()) {
    PrintJson(AuditJson(*log, broken.empty()), console);
  } else {
    console.out << AuditText(*log, broken.empty()) << std::flush;
  }
  return broken.empty() ? kOk : Fail(kRefused, "the audit log is damaged: " + broken, console);
}

}  // namespace

void AddMigrateAuditCommand(CommandSet* set) {
  set->Add({.name = "migrate audit",
            .summary = "List who changed the migration and when, and verify the hash chain.",
            .details = "An entry without an actor records a step that the cluster took by itself.\n"
                       "The exit status is 1 if an entry is missing or does not match its hash.",
            .examples = {"migrate audit --cluster new", "migrate audit --format json"},
            .run = Audit});
}

}  // namespace graphdb::cli
