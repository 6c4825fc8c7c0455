#include "prod/cli/commands/cluster_key.h"

#include <chrono>
#include <thread>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/escape.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

constexpr auto kPollKeyEvery = std::chrono::milliseconds(100);

std::string KeyText(const v1::KeyState& key) {
  std::string text = absl::StrCat("the cluster key is of generation ", key.generation());
  if (key.rotating()) text += " and is being replaced";
  if (key.waiting_for().empty()) return text;
  return absl::StrCat(text, "; waiting for ", absl::StrJoin(key.waiting_for(), ", "));
}

ExitCode RunKeyCommand(Invocation& call, bool rotate) {
  client::Client* const client = call.Connect();
  if (client == nullptr) return kUsage;
  const Console& console = call.console();
  const auto deadline =
      std::chrono::steady_clock::now() + std::chrono::milliseconds(call.timeout().milliseconds());
  v1::AdminRequest request;
  v1::KeyRequest& asked = *request.mutable_key();
  absl::StatusOr<v1::AdminResponse> answer = client->Admin(request);
  if (answer.ok() && rotate) asked.set_rotate_generation(answer->key().generation());
  while (answer.ok() && answer->key().generation() == asked.rotate_generation()) {
    if (answer->key().rotating() && std::chrono::steady_clock::now() >= deadline) {
      return Fail(
          kUnavailable,
          KeyText(answer->key()) + ". The old key stays valid until every member has the new one",
          console);
    }
    std::this_thread::sleep_for(kPollKeyEvery);
    answer = client->Admin(request);
  }
  if (!answer.ok()) return Report(answer.status(), console);
  const v1::KeyState& key = answer->key();
  if (call.json()) {
    PrintJson({{"generation", key.generation()},
               {"rotating", key.rotating()},
               {"waiting_for", List(key.waiting_for())}},
              console);
  } else {
    console.out << EscapeControl(KeyText(key)) << "\n";
  }
  return kOk;
}

}  // namespace

void AddClusterKeyCommands(CommandSet* set) {
  set->AddGroup("cluster key", "Replace the key by which the nodes recognize each other.");
  set->Add({.name = "cluster key status",
            .summary = "Show the generation of the key, and whether it is being replaced.",
            .examples = {"cluster key status"},
            .run = [](Invocation& call) { return RunKeyCommand(call, false); }});
  set->Add({.name = "cluster key rotate",
            .summary = "Replace the key without downtime, and wait for that.",
            .details =
                "It completes when every member has stored the new key, even if the command\n"
                "has been interrupted. From then on, the old key is refused.",
            .examples = {"cluster key rotate"},
            .run = [](Invocation& call) { return RunKeyCommand(call, true); }});
}

}  // namespace graphdb::cli
