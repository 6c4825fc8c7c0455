#include "prod/cli/commands/readonly.h"

#include <unistd.h>

#include <iostream>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/escape.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

struct DisableFlags {
  bool arbiter_lost = false;
  std::string migration_id;
};

void PrintState(const Invocation& call, const v1::ReadOnlyRequest& change,
                const v1::ReadOnlyState& state) {
  const Console& console = call.console();
  if (call.json()) {
    nlohmann::ordered_json json = {{"read_only", change.enable()}};
    if (change.enable()) json["fence_timestamp"] = state.fence_timestamp();
    if (!change.arbiter_lost().empty()) json["left_migration"] = change.arbiter_lost();
    if (state.kept_through() != 0) json["kept_through"] = state.kept_through();
    if (!state.note().empty()) json["note"] = state.note();
    PrintJson(json, console);
    return;
  }
  if (change.enable()) {
    console.out << "read-only: all running writes have ended; fence timestamp "
                << state.fence_timestamp() << "\n";
    return;
  }
  if (!change.arbiter_lost().empty()) console.out << "this database has left the migration\n";
  if (state.kept_through() != 0) {
    console.out << "it has the cluster's writes through timestamp " << state.kept_through()
                << "; later ones are lost\n";
  }
  if (state.note().empty()) {
    console.out << "writes are enabled\n";
  } else {
    console.out << "writes are still refused: " << EscapeControl(state.note()) << "\n";
  }
}

ExitCode Change(Invocation& call, const v1::ReadOnlyRequest& change) {
  const Console& console = call.console();
  // Leaving a migration may scan the whole graph.
  client::Client* const client = call.Connect({.long_running = !change.arbiter_lost().empty()});
  if (client == nullptr) return kUsage;
  v1::AdminRequest request;
  *request.mutable_read_only() = change;
  const absl::StatusOr<v1::AdminResponse> response = client->Admin(std::move(request));
  if (!response.ok()) {
    const ExitCode code = prod::ExitCodeOfAnswer(response.status());
    if (code != kUnavailable) return Report(response.status(), console);
    PrintError(prod::ToErrorInfo(response.status()).message(), console);
    console.err << "The command may have reached some of the shards. Run it again; `graphdb-cli "
                   "cluster status` shows the present state.\n";
    return code;
  }
  PrintState(call, change, response->read_only());
  return kOk;
}

std::string WhatMayBeLost(const v1::MigrationRoute& route) {
  if (route.phase() == v1::MIGRATION_ABORTED) {
    return "This makes the cluster of an aborted migration serve its copy, which lacks the\n"
           "source's later writes. If the source is still running, both will accept writes.\n";
  }
  const char* const loss =
      route.role() == v1::MigrationRoute::FOLLOWER
          ? "The cluster was the primary. Writes that it acknowledged and this database has not\n"
            "yet applied will be lost.\n"
          : "If the cluster completed a cutover that this database has not heard of, the writes\n"
            "that it acknowledged since then will be lost.\n";
  return absl::StrCat(
      "This takes the database out of live migration ", EscapeControl(route.migration_id()),
      "\nwithout the consent of the cluster at ",
      EscapeControl(absl::StrJoin(route.other_side(), ",")), ".\n", loss,
      "If that cluster is still running, both may accept writes until it reaches this database.\n"
      "Stop its nodes first. If it can be brought back, use `graphdb-cli migrate rollback`.\n");
}

// Warns, and obtains the migration id from the flag or from the terminal.
ExitCode ConfirmLeaving(Invocation& call, std::string* id) {
  const Console& console = call.console();
  v1::AdminRequest request;
  request.mutable_cluster_status();
  v1::AdminResponse response;
  if (const ExitCode code = call.Admin(request, &response); code != kOk) return code;
  const bool takes_part = response.cluster_status().has_migration();
  const v1::MigrationRoute& route = response.cluster_status().migration();
  if (route.phase() != v1::MIGRATION_NONE && route.phase() != v1::MIGRATION_ABORTED) {
    return Fail(kRefused,
                "this cluster is the arbiter of the migration, so the arbiter is not lost; use "
                "`graphdb-cli migrate rollback` or `graphdb-cli migrate abort`",
                console);
  }
  if (takes_part) console.err << WhatMayBeLost(route);
  // The server checks the id, and accepts a repeated command.
  if (!id->empty()) return kOk;
  if (!takes_part) return Fail(kRefused, "this database is not part of a live migration", console);
  if (isatty(STDIN_FILENO) == 0) {
    return Fail(kUsage, "standard input is not a terminal; confirm with --migration-id ID",
                console);
  }
  console.err << "Type the migration id to continue: " << std::flush;
  std::getline(std::cin, *id);
  absl::StripAsciiWhitespace(id);
  if (*id == route.migration_id()) return kOk;
  return Fail(kRefused, "that is not the migration id; nothing was changed", console);
}

ExitCode Enable(Invocation& call) {
  v1::ReadOnlyRequest change;
  change.set_enable(true);
  return Change(call, change);
}

ExitCode Disable(Invocation& call, DisableFlags flags) {
  if (flags.arbiter_lost) {
    if (const ExitCode code = ConfirmLeaving(call, &flags.migration_id); code != kOk) return code;
  } else if (!flags.migration_id.empty()) {
    return Fail(kUsage, "--migration-id needs --arbiter-lost", call.console());
  }
  v1::ReadOnlyRequest change;
  change.set_arbiter_lost(flags.migration_id);
  return Change(call, change);
}

}  // namespace

void AddReadOnlyCommands(CommandSet* set) {
  set->AddGroup("readonly", "Stop and resume client writes.");
  set->Add({.name = "readonly enable",
            .summary = "Refuse client writes, and wait for the running ones to end.",
            .details = "Every write has a commit timestamp below the fence timestamp that is\n"
                       "printed. The setting survives restarts. Reads, snapshots and `import`\n"
                       "keep working.",
            .examples = {"readonly enable", "readonly enable --cluster old"},
            .run = Enable});
  const auto flags = std::make_shared<DisableFlags>();
  set->Add({.name = "readonly disable",
            .summary = "Accept client writes again.",
            .details =
                "The follower of a live migration still refuses writes, and the command says so.\n"
                "--arbiter-lost is for a source whose new cluster is lost for good. It can lose\n"
                "writes that the cluster acknowledged, so it asks for the migration id.",
            .examples = {"readonly disable", "readonly disable --cluster old --arbiter-lost"},
            .options = {{"--arbiter-lost", "Leave a live migration without its new cluster",
                         &flags->arbiter_lost},
                        {"--migration-id", "Confirm --arbiter-lost without a prompt",
                         &flags->migration_id, "ID"}},
            .run = [flags](Invocation& call) { return Disable(call, *flags); }});
}

}  // namespace graphdb::cli
