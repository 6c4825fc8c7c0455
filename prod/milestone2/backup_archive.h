// Unpacks a backup archive of the original program (v0.8.0): a gzip-compressed tar of the data
// folder whose last member, manifest.json, lists each file with its size and SHA-256.
//
// Invariants:
//   1. Only the snapshot and the logs are written, under fixed names; no path from the archive
//      reaches the file system.
//   2. Success means that every file of the manifest is in the archive and intact, and that
//      every unpacked file is in the manifest.
//
// Thread-safe.
#pragma once

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace graphdb::milestone2 {

// Names within a data folder.
inline constexpr char kSnapshotName[] = "snapshot.json";
inline constexpr char kMmapSnapshotName[] = "snapshot.mmap";
inline constexpr char kLogName[] = "wal/wal.log";
inline constexpr char kSnappyLogName[] = "wal/wal_compressed.log";

// Creates `folder` as a data folder, and calls `load`, which reads it. kDataLoss for a damaged
// archive. It also fails if the unpacked files then differ from those in the archive.
absl::Status UnpackBackup(const std::string& archive_file, const std::string& folder,
                          absl::FunctionRef<absl::Status()> load);

}  // namespace graphdb::milestone2
