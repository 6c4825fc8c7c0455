// DataFolder: the two folders of a node - data and log - held by this process.
//
// Opening locks both (a second server on them is refused), makes them where they
// are missing, and checks the marker file in each: the format is one we know,
// the folders belong to this node_id, and they belong together. Format:
// docs/formats/data-folder.md.
//
// Errors are the operator's: kFailedPrecondition and kInvalidArgument name the
// key, the folder and what was expected; kDataLoss for a damaged marker;
// kResourceExhausted for a full disk.
//
// The locks go with the object. Not synchronised.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/config/config.h"

namespace graphdb::prod {

inline constexpr char kMarkerName[] = "GRAPHDB-FOLDER";
inline constexpr char kLockName[] = "LOCK";
// In the data folder while a restore runs, and after one was killed.
inline constexpr char kStagingName[] = "graphdb-restore.tmp";
// Optional files of the data folder; see warnings.h and disk_space.h.
inline constexpr char kUsersNoteName[] = "USERS-EXIST";
inline constexpr char kReserveName[] = "RESERVE";
inline constexpr int kFolderFormat = 1;

struct FolderMarker {
  int format = kFolderFormat;
  std::string kind;          // "data" or "log"
  std::string node;          // node_id; empty after a restore, until the first start
  std::string pair;          // the same in both folders; empty as node is
  std::string restore = {};  // the snapshot whose restore has begun and not ended; else empty
  bool incremental = false;  // with `restore`: the base is complete, and a delta is missing
  // From a restore until the first start: the source database and the timestamp that the restores
  // have reached. A repair needs them if the engine's own record is damaged.
  std::string source = {};
  uint64_t through = 0;

  friend bool operator==(const FolderMarker&, const FolderMarker&) = default;
};

std::string EncodeMarker(const FolderMarker& marker);
// kDataLoss; kFailedPrecondition where the format is newer.
absl::StatusOr<FolderMarker> DecodeMarker(absl::string_view text, const std::string& file);
// Unset if the folder has no marker.
absl::StatusOr<std::optional<FolderMarker>> ReadMarker(const std::string& folder);
// Atomic and durable.
absl::Status WriteMarker(const std::string& folder, const FolderMarker& marker);

class DataFolder {
 public:
  static absl::StatusOr<DataFolder> Open(const config::Config& config);
  // What Open says of the markers; makes nothing and takes no lock, so that it may be
  // asked while the node runs.
  static absl::Status Check(const config::Config& config);
  // For `graphdb restore`: creates and locks the data folder alone, and refuses it if a node has
  // run on it. Apart from the lock file, nothing in it is changed.
  static absl::StatusOr<DataFolder> OpenForRestore(const std::string& data_dir);
  // False if the folders hold what is not a former store of this node: another node's data, a
  // restore, or a newer format.
  static bool MayBeSetAside(const config::Config& config);
  // Moves the store into a sub-folder `name` of each folder, so that the node starts as a new one.
  static absl::Status SetAside(const config::Config& config, const std::string& name);
  // Whether the engine's folder holds any file.
  bool HasEngine() const;
  ~DataFolder();
  DataFolder(DataFolder&& other) noexcept
      : data_(std::move(other.data_)),
        log_(std::move(other.log_)),
        locks_(std::move(other.locks_)) {
    other.locks_.clear();
  }

  // Sub-folders for the engine and the log. Open creates them.
  std::string engine_folder() const { return data_ + "/engine"; }
  std::string log_folder() const { return log_ + "/log"; }

 private:
  DataFolder() = default;
  absl::Status Take(const std::string& key, const std::string& folder);

  std::string data_;
  std::string log_;
  std::vector<int> locks_;
};

}  // namespace graphdb::prod
