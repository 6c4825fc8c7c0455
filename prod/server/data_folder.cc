#include "prod/server/data_folder.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <map>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "prod/env/os_random.h"

namespace graphdb::prod {
namespace {

constexpr char kHeader[] = "graphdb folder";
constexpr size_t kMarkerBytesMax = 4096;

std::string ChecksumLineFor(absl::string_view rest) {
  return absl::StrFormat("checksum %08x\n", Crc32c(rest));
}

// The line precedes what it covers, so that a lost end is noticed. Older programs write none.
bool MatchesItsChecksum(absl::string_view marker) {
  const size_t line = marker.find("\nchecksum");
  if (line == absl::string_view::npos) return true;
  marker.remove_prefix(line + 1);
  const size_t line_bytes = ChecksumLineFor("").size();
  return marker.size() >= line_bytes &&
         marker.substr(0, line_bytes) == ChecksumLineFor(marker.substr(line_bytes));
}

std::string Reason() { return std::strerror(errno); }

absl::Status Mistake(absl::string_view key, absl::string_view folder, absl::string_view what) {
  return absl::FailedPreconditionError(absl::StrCat(key, ": ", folder, ": ", what));
}

// A full disk may pass, whereas the other errors need a change by the operator.
absl::Status SystemError(int error, absl::string_view what) {
  const std::string text = absl::StrCat(what, ": ", std::strerror(error));
  const bool full = error == ENOSPC || error == EDQUOT;
  return full ? absl::ResourceExhaustedError(text) : absl::FailedPreconditionError(text);
}

absl::Status MakeFolder(absl::string_view key, const std::string& folder) {
  if (mkdir(folder.c_str(), 0700) == 0 || errno == EEXIST) return absl::OkStatus();
  const int error = errno;
  return SystemError(error, absl::StrCat(key, ": ", folder, ": cannot create the folder"));
}

bool IsEmptyOrMissing(const std::string& folder) {
  DIR* const dir = opendir(folder.c_str());
  if (dir == nullptr) return errno == ENOENT;
  bool empty = true;
  while (const dirent* entry = readdir(dir)) {
    const absl::string_view name = entry->d_name;
    if (name != "." && name != "..") empty = false;
  }
  closedir(dir);
  return empty;
}

absl::Status CheckOwner(absl::string_view key, const std::string& folder,
                        const FolderMarker& marker, absl::string_view kind,
                        const std::string& node) {
  if (marker.kind != kind) {
    return Mistake(
        key, folder,
        absl::StrCat("is a ", marker.kind, " folder, expected a ", kind, " folder of ", node));
  }
  if (!marker.node.empty() && marker.node != node) {
    return Mistake(
        key, folder,
        absl::StrCat("belongs to node_id ", marker.node, ", this config's node_id is ", node));
  }
  return absl::OkStatus();
}

struct Folders {
  std::string data_key;
  std::string log_key;
  std::string data;
  std::string log;
  std::string node;
};

Folders FoldersOf(const config::Config& config) {
  const std::string data_key = config.At("storage.data_dir");
  const std::string log_key = config.milestone2() ? data_key : config.At("raft.data_dir");
  return {data_key, log_key, config.storage.data_dir, config.LogFolder(), config.node_id};
}

struct Markers {
  std::optional<FolderMarker> data;
  std::optional<FolderMarker> log;

  bool data_owned() const { return data && !data->pair.empty(); }
};

absl::Status CheckNoRestoreUnfinished(const Folders& in, const std::optional<FolderMarker>& data) {
  if (data && !data->restore.empty() && data->incremental) {
    return Mistake(in.data_key, in.data,
                   absl::StrCat("the incremental restore was not finished (last file: snapshot ",
                                data->restore,
                                "): apply the missing deltas with graphdb restore --incremental"));
  }
  if (data && !data->restore.empty()) {
    return Mistake(
        in.data_key, in.data,
        absl::StrCat("the restore of snapshot ", data->restore,
                     " was not finished: run graphdb restore again, or remove ", in.data));
  }
  const std::string staging = absl::StrCat(in.data, "/", kStagingName);
  if (access(staging.c_str(), F_OK) != 0) return absl::OkStatus();
  return Mistake(in.data_key, in.data,
                 absl::StrCat("a restore was not finished: run graphdb restore again, or remove ",
                              staging, " to start without it"));
}

// A single node keeps its log inside its data folder.
absl::Status CheckNotOfSingleNode(const Folders& in, const FolderMarker& data) {
  const absl::StatusOr<std::optional<FolderMarker>> inner = ReadMarker(in.data + "/raft");
  if (!inner.ok() || !inner->has_value() || (*inner)->pair != data.pair) return absl::OkStatus();
  return Mistake(in.data_key, in.data,
                 absl::StrCat("was used by ", data.node, " with its log in ", in.data,
                              "/raft, as a single node does; to found a cluster from its graph, "
                              "restore a snapshot into an empty folder"));
}

// Reads only: the refusal where a node can't run on the folders as they are.
absl::StatusOr<Markers> Inspect(const Folders& in) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<FolderMarker> data, ReadMarker(in.data));
  GRAPHDB_RETURN_IF_ERROR(CheckNoRestoreUnfinished(in, data));
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<FolderMarker> log, ReadMarker(in.log));
  if (data && !log) GRAPHDB_RETURN_IF_ERROR(CheckNotOfSingleNode(in, *data));
  if (data) GRAPHDB_RETURN_IF_ERROR(CheckOwner(in.data_key, in.data, *data, "data", in.node));
  if (log) GRAPHDB_RETURN_IF_ERROR(CheckOwner(in.log_key, in.log, *log, "log", in.node));
  const bool no_log = IsEmptyOrMissing(in.log + "/log");
  const bool no_engine = IsEmptyOrMissing(in.data + "/engine");
  if (!log && !no_log) {
    return Mistake(in.log_key, in.log, absl::StrCat("holds a log but no ", kMarkerName));
  }
  if (!data && !no_engine) {
    return Mistake(in.data_key, in.data, absl::StrCat("holds data but no ", kMarkerName));
  }
  Markers markers{data, log};
  const bool data_owned = markers.data_owned();
  if (data_owned && !log) {
    return Mistake(in.log_key, in.log,
                   absl::StrCat("is empty, but ", in.data, " holds the data of ", in.node,
                                "; expected the log that belongs to it"));
  }
  if (log && !no_log && !data_owned && !no_engine) {
    return Mistake(
        in.data_key, in.data,
        absl::StrCat("holds a restored graph, but ", in.log, " holds an earlier log of ", in.node,
                     "; to found a new cluster from that graph, stop all nodes "
                     "and move their earlier data and Raft folders aside"));
  }
  if (log && !no_log && !data_owned) {
    return Mistake(in.data_key, in.data,
                   absl::StrCat("is empty, but ", in.log, " holds the log of ", in.node,
                                "; expected the data that belongs to it"));
  }
  if (data_owned && log->pair != data->pair) {
    return Mistake(in.data_key, in.data,
                   absl::StrCat("does not belong to the log in ", in.log,
                                ": they come from different nodes or clusters (pair ", data->pair,
                                " and ", log->pair, ")"));
  }
  return markers;
}

// The marker of the log is written first: a start that was cut off in between is
// told from a folder that was emptied by the missing log.
absl::Status Settle(const Folders& in) {
  GRAPHDB_ASSIGN_OR_RETURN(const Markers found, Inspect(in));
  if (found.data_owned()) return absl::OkStatus();
  const std::string pair = found.log ? found.log->pair : absl::StrFormat("%016x", Entropy64());
  GRAPHDB_RETURN_IF_ERROR(WriteMarker(in.log, {kFolderFormat, "log", in.node, pair}));
  return WriteMarker(in.data, {kFolderFormat, "data", in.node, pair});
}

}  // namespace

std::string EncodeMarker(const FolderMarker& marker) {
  std::string text =
      absl::StrCat("kind ", marker.kind, "\nnode ", marker.node, "\npair ", marker.pair, "\n");
  if (!marker.restore.empty()) absl::StrAppend(&text, "restore ", marker.restore, "\n");
  if (marker.incremental) absl::StrAppend(&text, "incremental yes\n");
  if (!marker.source.empty()) {
    absl::StrAppend(&text, "source ", marker.source, "\nthrough ", marker.through, "\n");
  }
  return absl::StrCat(kHeader, "\nformat ", marker.format, "\n", ChecksumLineFor(text), text);
}

absl::StatusOr<FolderMarker> DecodeMarker(absl::string_view text, const std::string& file) {
  const std::vector<absl::string_view> lines = absl::StrSplit(text, '\n');
  if (lines.size() < 2 || lines[0] != kHeader) {
    return absl::DataLossError(absl::StrCat(file, ": not a marker of GraphDB"));
  }
  std::map<std::string, std::string> fields;
  for (size_t i = 1; i < lines.size(); ++i) {
    const std::pair<absl::string_view, absl::string_view> field =
        absl::StrSplit(lines[i], absl::MaxSplits(' ', 1));
    fields[std::string(field.first)] = std::string(field.second);
  }
  FolderMarker marker;
  if (!absl::SimpleAtoi(fields["format"], &marker.format) || marker.format < 1) {
    return absl::DataLossError(absl::StrCat(file, ": no format number"));
  }
  if (marker.format > kFolderFormat) {
    return absl::FailedPreconditionError(
        absl::StrCat(file, ": format ", marker.format, " is newer than this program, which knows ",
                     kFolderFormat, "; use the version that wrote it"));
  }
  marker.kind = fields["kind"];
  marker.node = fields["node"];
  marker.pair = fields["pair"];
  marker.restore = fields["restore"];
  marker.incremental = fields["incremental"] == "yes";
  marker.source = fields["source"];
  const bool numbers =
      marker.source.empty() || absl::SimpleAtoi(fields["through"], &marker.through);
  if (!numbers || !MatchesItsChecksum(text) || text.back() != '\n' ||
      (marker.kind != "data" && marker.kind != "log")) {
    return absl::DataLossError(absl::StrCat(file, ": damaged"));
  }
  return marker;
}

absl::StatusOr<std::optional<FolderMarker>> ReadMarker(const std::string& folder) {
  const std::string file = absl::StrCat(folder, "/", kMarkerName);
  std::FILE* const in = std::fopen(file.c_str(), "rb");
  if (in == nullptr) {
    if (errno == ENOENT) return std::optional<FolderMarker>();
    return absl::FailedPreconditionError(absl::StrCat("cannot read ", file, ": ", Reason()));
  }
  std::string text(kMarkerBytesMax, '\0');
  text.resize(std::fread(text.data(), 1, text.size(), in));
  const int error = std::ferror(in) != 0 ? errno : 0;
  std::fclose(in);
  if (error != 0) {
    const std::string why = absl::StrCat("cannot read ", file, ": ", std::strerror(error));
    // A bad sector is damage, so that a rebuild may set the folder aside.
    return error == EIO ? absl::DataLossError(why) : absl::FailedPreconditionError(why);
  }
  GRAPHDB_ASSIGN_OR_RETURN(FolderMarker marker, DecodeMarker(text, file));
  return std::optional<FolderMarker>(std::move(marker));
}

absl::Status WriteMarker(const std::string& folder, const FolderMarker& marker) {
  const std::string file = absl::StrCat(folder, "/", kMarkerName);
  const std::string fresh = file + ".new";
  const std::string text = EncodeMarker(marker);
  const int fd = open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  errno = fd < 0 ? errno : ENOSPC;  // a short write sets no error code
  bool good = fd >= 0 && write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
              fsync(fd) == 0 && rename(fresh.c_str(), file.c_str()) == 0;
  const int dir = good ? open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
  good = dir >= 0 && fsync(dir) == 0;
  const int error = errno;
  if (fd >= 0) close(fd);
  if (dir >= 0) close(dir);
  if (good) return absl::OkStatus();
  unlink(fresh.c_str());
  return SystemError(error, absl::StrCat("cannot write ", file));
}

DataFolder::~DataFolder() {
  for (const int fd : locks_) close(fd);
}

absl::Status DataFolder::Take(const std::string& key, const std::string& folder) {
  GRAPHDB_RETURN_IF_ERROR(MakeFolder(key, folder));
  const std::string file = absl::StrCat(folder, "/", kLockName);
  const int fd = open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0) {
    const int error = errno;
    return SystemError(error, absl::StrCat(key, ": ", folder, ": cannot open ", file));
  }
  if (flock(fd, LOCK_EX | LOCK_NB) != 0) {
    close(fd);
    return Mistake(key, folder, "is in use by another graphdb process");
  }
  locks_.push_back(fd);
  return absl::OkStatus();
}

absl::Status DataFolder::Check(const config::Config& config) {
  return Inspect(FoldersOf(config)).status();
}

absl::StatusOr<DataFolder> DataFolder::Open(const config::Config& config) {
  const Folders folders = FoldersOf(config);
  DataFolder folder;
  folder.data_ = folders.data;
  folder.log_ = folders.log;
  GRAPHDB_RETURN_IF_ERROR(folder.Take(folders.data_key, folder.data_));
  GRAPHDB_RETURN_IF_ERROR(folder.Take(folders.log_key, folder.log_));
  GRAPHDB_RETURN_IF_ERROR(Settle(folders));
  GRAPHDB_RETURN_IF_ERROR(MakeFolder(folders.data_key, folder.engine_folder()));
  GRAPHDB_RETURN_IF_ERROR(MakeFolder(folders.log_key, folder.log_folder()));
  return folder;
}

absl::StatusOr<DataFolder> DataFolder::OpenForRestore(const std::string& data_dir) {
  constexpr char kKey[] = "--data-dir";
  if (data_dir.empty()) {
    return absl::InvalidArgumentError("--data-dir: got '', expected storage.data_dir of the node");
  }
  DataFolder folder;
  folder.data_ = data_dir;
  GRAPHDB_RETURN_IF_ERROR(folder.Take(kKey, data_dir));
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<FolderMarker> marker, ReadMarker(data_dir));
  if (marker && marker->kind != "data") {
    return Mistake(kKey, data_dir, "is a log folder; expected storage.data_dir of the node");
  }
  if (marker && !marker->pair.empty()) {
    return Mistake(
        kKey, data_dir,
        absl::StrCat("node ", marker->node,
                     " has already run on this folder, so it may hold writes of its own; "
                     "load the file into the running cluster with graphdb-cli import, or "
                     "restore into an empty folder"));
  }
  if (!marker && folder.HasEngine()) {
    return Mistake(kKey, data_dir, absl::StrCat("holds data but no ", kMarkerName));
  }
  return folder;
}

bool DataFolder::MayBeSetAside(const config::Config& config) {
  const Folders folders = FoldersOf(config);
  const auto fits = [&folders](const std::string& folder, absl::string_view kind) {
    const absl::StatusOr<std::optional<FolderMarker>> read = ReadMarker(folder);
    if (!read.ok()) return absl::IsDataLoss(read.status());
    return !read->has_value() || ((*read)->node == folders.node && (*read)->kind == kind);
  };
  const bool empty =
      IsEmptyOrMissing(folders.data + "/engine") && IsEmptyOrMissing(folders.log + "/log");
  return !empty && fits(folders.data, "data") && fits(folders.log, "log");
}

absl::Status DataFolder::SetAside(const config::Config& config, const std::string& name) {
  const Folders folders = FoldersOf(config);
  DataFolder locks;
  GRAPHDB_RETURN_IF_ERROR(locks.Take(folders.data_key, folders.data));
  GRAPHDB_RETURN_IF_ERROR(locks.Take(folders.log_key, folders.log));
  // The log goes last. Whatever a crash leaves behind is refused, and set aside at the next start.
  for (const auto& [folder, entry] :
       {std::pair<std::string, std::string>(folders.data, kMarkerName),
        {folders.log, kMarkerName},
        {folders.data, "engine"},
        {folders.log, "log"}}) {
    const std::string from = absl::StrCat(folder, "/", entry);
    if (access(from.c_str(), F_OK) != 0) continue;
    GRAPHDB_RETURN_IF_ERROR(MakeFolder(folders.data_key, absl::StrCat(folder, "/", name)));
    if (rename(from.c_str(), absl::StrCat(folder, "/", name, "/", entry).c_str()) != 0) {
      const int error = errno;
      return SystemError(error, absl::StrCat("cannot move ", from));
    }
  }
  return absl::OkStatus();
}

bool DataFolder::HasEngine() const { return !IsEmptyOrMissing(engine_folder()); }

}  // namespace graphdb::prod
