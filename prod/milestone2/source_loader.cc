#include "prod/milestone2/source_loader.h"

#include <filesystem>
#include <memory>
#include <optional>

#include "absl/strings/match.h"
#include "core/base/status_macros.h"
#include "prod/milestone2/backup_archive.h"
#include "prod/milestone2/log_replay.h"
#include "prod/milestone2/messages.h"
#include "prod/milestone2/snapshot_forms.h"
#include "prod/milestone2/snapshot_json.h"

namespace graphdb::milestone2 {
namespace {

namespace fs = std::filesystem;
using Name = std::optional<std::string>;

// Returns `name` or `name`.gz, whichever the folder has. A file that cannot be examined is an
// error, and a broken link counts as present, so that no log is left out unnoticed.
absl::StatusOr<Name> Find(const fs::path& folder, const std::string& name) {
  for (const std::string& candidate : {name, name + ".gz"}) {
    std::error_code error;
    if (fs::symlink_status(folder / candidate, error).type() == fs::file_type::not_found) continue;
    if (error) return At(candidate, absl::FailedPreconditionError(error.message()));
    return Name(candidate);
  }
  return Name();
}

absl::StatusOr<std::unique_ptr<Input>> OpenLog(const fs::path& folder, const std::string& name) {
  // A sequence number can look like the start of a gzip file, so the name decides.
  return OpenFile(folder / name, absl::EndsWith(name, ".gz") ? Gzip::kDetect : Gzip::kNever);
}

struct Logs {
  bool any = false;
  Name with_records;
};

absl::StatusOr<Logs> FindLogs(const fs::path& folder) {
  Logs logs;
  for (const char* wanted : {kLogName, kSnappyLogName}) {
    GRAPHDB_ASSIGN_OR_RETURN(const Name name, Find(folder, wanted));
    if (!name.has_value()) continue;
    logs.any = true;
    const absl::StatusOr<std::unique_ptr<Input>> log = OpenLog(folder, *name);
    GRAPHDB_RETURN_IF_ERROR(At(*name, log.status()));
    if ((*log)->Peek(1).empty() && (*log)->status().ok()) continue;
    if (logs.with_records.has_value()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "both ", *logs.with_records, " and ", *name, " hold records, and their order is ",
          "unknown; restore from a copy that has only the log that the program wrote last"));
    }
    logs.with_records = name;
  }
  return logs;
}

absl::Status LoadSnapshot(const fs::path& file, const Key& key, SourceGraph* graph,
                          Report* report) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::unique_ptr<Input> json, OpenSnapshotJson(file, key));
  return LoadSnapshotJson(*json, file.filename(), graph, report);
}

absl::Status LoadFolder(const fs::path& folder, const Key& key, SourceGraph* graph,
                        Report* report) {
  GRAPHDB_ASSIGN_OR_RETURN(const Name mmap, Find(folder, kMmapSnapshotName));
  if (mmap.has_value()) return MmapNotSupported();
  GRAPHDB_ASSIGN_OR_RETURN(const Name snapshot, Find(folder, kSnapshotName));
  GRAPHDB_ASSIGN_OR_RETURN(const Logs logs, FindLogs(folder));
  if (snapshot.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(At(*snapshot, LoadSnapshot(folder / *snapshot, key, graph, report)));
  } else if (logs.any) {
    report->warnings.emplace_back("there is no snapshot.json; the graph comes from the log alone");
  } else {
    return absl::DataLossError(
        "is a directory with neither snapshot.json nor wal/wal.log; expected a snapshot file, or a "
        "data folder "
        "of the original Milestone 2");
  }
  if (!logs.with_records.has_value()) return absl::OkStatus();
  const std::string& name = *logs.with_records;
  GRAPHDB_ASSIGN_OR_RETURN(const std::unique_ptr<Input> log, OpenLog(folder, name));
  const LogSettings settings{name, absl::StartsWith(name, kSnappyLogName), key};
  return At(name, ReplayLog(*log, settings, graph, report));
}

}  // namespace

absl::Status LoadSource(const std::string& path, const Key& key, const ScratchFolder& scratch,
                        SourceGraph* graph, Report* report) {
  std::error_code error;
  if (fs::is_directory(path, error)) return LoadFolder(path, key, graph, report);
  GRAPHDB_ASSIGN_OR_RETURN(const Form form, FormOf(path));
  if (form == Form::kArchive) {
    const std::string folder = scratch.PathOf("backup");
    const auto load = [&] { return LoadFolder(folder, key, graph, report); };
    GRAPHDB_RETURN_IF_ERROR(UnpackBackup(path, folder, load));
    fs::remove_all(folder, error);
    return absl::OkStatus();
  }
  const fs::path file(path);
  const fs::path folder = file.has_parent_path() ? file.parent_path() : ".";
  GRAPHDB_ASSIGN_OR_RETURN(const Name snapshot, Find(folder, kSnapshotName));
  if (snapshot == file.filename().string()) return LoadFolder(folder, key, graph, report);
  const absl::StatusOr<Logs> logs = FindLogs(folder);
  if (!logs.ok() || logs->with_records.has_value()) {
    report->warnings.emplace_back(
        "the log in the folder wal beside this file was not applied, because the file is not the "
        "folder's snapshot.json; give the data folder to --snapshot to include the log");
  }
  return LoadSnapshot(file, key, graph, report);
}

}  // namespace graphdb::milestone2
