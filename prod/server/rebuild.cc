#include "prod/server/rebuild.h"

#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/repair.h"
#include "prod/env/stderr_queue.h"
#include "prod/operator/connectivity.h"
#include "prod/server/damage_note.h"
#include "prod/server/data_folder.h"
#include "prod/server/options_of_config.h"
#include "prod/server/preflight.h"

namespace graphdb::prod {
namespace {

// Its value is the process id, which survives exec, so that no other process can inherit it.
constexpr char kVariable[] = "GRAPHDB_STORE_REPLACED";

bool HasRestarted() {
  const char* const value = std::getenv(kVariable);
  return value != nullptr && value == absl::StrCat(getpid());
}

bool PeersAwaitReplacement(const config::Config& config) {
  const absl::StatusOr<TlsMaterial> tls = LoadTls(config);
  return tls.ok() &&
         AwaitsReplacement(ConnectivityOptionsOf(config, *tls, NodeOptionsOf(config).peers));
}

void Restart() {
  std::vector<std::string> words;
  std::ifstream command("/proc/self/cmdline");
  for (std::string word; std::getline(command, word, '\0');) words.push_back(word);
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  std::string mark = absl::StrCat(kVariable, "=", getpid());
  std::vector<char*> variables = {mark.data()};
  for (char** variable = environ; *variable != nullptr; ++variable) variables.push_back(*variable);
  variables.push_back(nullptr);
  FlushStderr();
  if (!words.empty()) execve("/proc/self/exe", arguments.data(), variables.data());
}

}  // namespace

std::string RepairAdvice(const config::Config& config) {
  return config.raft.has_value() && config.raft->peers.size() > 1
             ? cluster::ReplaceAdvice(config.node_id)
             : "";
}

void RestartIfReplaced(const config::Config& config, const absl::Status& reason,
                       env::EventLog& log) {
  if (!config.raft.has_value() || !DataFolder::MayBeSetAside(config)) return;
  // A mistake in the config would fail the new store as well, again and again.
  const bool of_the_store =
      !HasRestarted() && (absl::IsDataLoss(reason) || absl::IsFailedPrecondition(reason));
  if (!cluster::IsReplaced(reason) && !(of_the_store && PeersAwaitReplacement(config))) return;
  log.Log(env::LogLevel::kWarning, "server",
          "this node has been replaced; restarting with an empty store");
  Restart();
  log.Log(env::LogLevel::kError, "server",
          "cannot restart; empty the data folders and start the node again");
}

absl::Status SetAsideIfReplaced(const config::Config& config, env::EventLog& log) {
  if (!HasRestarted()) return absl::OkStatus();
  const std::string name =
      absl::FormatTime("replaced-%Y%m%dT%H%M%E3SZ", absl::Now(), absl::UTCTimeZone());
  GRAPHDB_RETURN_IF_ERROR(DataFolder::SetAside(config, name));
  RemoveDamageNote(config);
  log.Log(env::LogLevel::kWarning, "server",
          absl::StrCat("moved the old store to ", config.storage.data_dir, "/", name, " and ",
                       config.LogFolder(), "/", name,
                       "; delete these folders when the node is healthy again"));
  return absl::OkStatus();
}

}  // namespace graphdb::prod
