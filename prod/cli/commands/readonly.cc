#include "prod/cli/commands/readonly.h"

#include <utility>

#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

ExitCode SetReadOnly(Invocation& call, bool enable) {
  const Console& console = call.console();
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  v1::AdminRequest request;
  request.mutable_read_only()->set_enable(enable);
  const absl::StatusOr<v1::AdminResponse> response = client->Admin(std::move(request));
  if (!response.ok()) {
    const ExitCode code = prod::ExitCodeOfAnswer(response.status());
    if (code != kUnavailable) return Report(response.status(), console);
    PrintError(prod::ToErrorInfo(response.status()).message(), console);
    console.err << "The command may have reached some of the shards. Run it again; `graphdb-cli "
                   "cluster status` shows the present state.\n";
    return code;
  }
  const uint64_t fence = response->read_only().fence_timestamp();
  if (call.json()) {
    nlohmann::ordered_json json = {{"read_only", enable}};
    if (enable) json["fence_timestamp"] = fence;
    PrintJson(json, console);
  } else if (enable) {
    console.out << "read-only: all running writes have ended; fence timestamp " << fence << "\n";
  } else {
    console.out << "writes are enabled\n";
  }
  return kOk;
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
            .run = [](Invocation& call) { return SetReadOnly(call, true); }});
  set->Add({.name = "readonly disable",
            .summary = "Accept client writes again.",
            .examples = {"readonly disable"},
            .run = [](Invocation& call) { return SetReadOnly(call, false); }});
}

}  // namespace graphdb::cli
