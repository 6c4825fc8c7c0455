#include "prod/server/restore_backup.h"

#include <chrono>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/escape.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/moment.h"
#include "prod/terminal/plural.h"

namespace graphdb::prod {
namespace {

// The list of restorable periods has one line for each.
absl::Status About(absl::string_view subject, const absl::Status& status) {
  std::vector<std::string> lines = absl::StrSplit(status.message(), '\n');
  for (std::string& line : lines) line = EscapeControl(line);
  return {status.code(), absl::StrCat(EscapeControl(subject), ": ", absl::StrJoin(lines, "\n"))};
}

cluster::backup::Retry RetryOfRestore(const RestoreOptions& options) {
  return cluster::backup::BlockingRetry(
      [](Duration pause) {
        std::this_thread::sleep_for(std::chrono::milliseconds(pause.milliseconds()));
      },
      [warn = options.warn](const std::string& note) {
        if (warn != nullptr) warn(EscapeControl(note));
      });
}

}  // namespace

absl::StatusOr<std::unique_ptr<BackupInput>> BackupInput::Open(const RestoreOptions& options) {
  const RestoreOptions::Backup& given = options.backup;
  cluster::backup::Wish wish{.moment = std::nullopt, .history = given.history};
  if (!given.at.empty()) {
    const absl::StatusOr<cluster::NamedMoment> moment = cluster::ParseMoment(given.at);
    if (!moment.ok()) return About("--at", moment.status());
    wish.moment = *moment;
  }
  GRAPHDB_ASSIGN_OR_RETURN(config::BackupConfig settings,
                           backup::OfflineSettings(given.config_file, options.milestone2.key_file));
  auto input = std::make_unique<BackupInput>(std::move(settings));
  auto store = input->targets_.Open(given.url);
  if (!store.ok()) return About("--from", store.status());
  input->store_ = *std::move(store);
  auto source = migrate::BackupSource::Open(
      *input->store_, std::move(wish), [targets = &input->targets_] { targets->Pump(); },
      RetryOfRestore(options));
  if (!source.ok()) return About(given.url, source.status());
  input->source_ = *std::move(source);
  return input;
}

std::string BackupInput::Describe() const {
  const cluster::backup::Route& route = source_->route();
  return absl::StrCat(
      "read the full snapshot of ", cluster::MomentTimeText(route.pieces.full.unix_ms), " and ",
      terminal::Counted(route.pieces.logs.size(), "piece"), " of the log",
      route.unix_ms.has_value() ? ", up to " + cluster::MomentTimeText(*route.unix_ms) : "", "\n");
}

}  // namespace graphdb::prod
