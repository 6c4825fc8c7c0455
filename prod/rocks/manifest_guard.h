// ManifestGuard: notices that the end of RocksDB's manifest has been lost. RocksDB takes a damaged
// or truncated end for a write that a crash interrupted. It then opens an earlier state without an
// error, and deletes the newer table files.
//
// The guard keeps the synced size of the manifest in a file (docs/formats/engine.md). That size is
// only a lower bound, so the file needs no sync, and it is ignored if it is missing or damaged.
//
// Private to this package. Thread-safe.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/env.h>

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "absl/status/status.h"

namespace graphdb::prod {

inline constexpr char kManifestExtentName[] = "GRAPHDB-EXTENT";

// The part of a manifest that has been synced.
struct ManifestExtent {
  std::string name;
  uint64_t bytes = 0;
};

std::string EncodeManifestExtent(const ManifestExtent& extent);
std::optional<ManifestExtent> SyncedExtent(rocksdb::DB& db);

// Checks that CURRENT names a manifest and, if it is that of `extent`, that the extent consists of
// intact records.
absl::Status CheckManifest(rocksdb::Env& env, const std::string& folder,
                           const ManifestExtent& extent);

class ManifestGuard {
 public:
  // Checks the recorded extent. It must be called before the database is opened.
  static absl::Status Check(rocksdb::Env& env, const std::string& folder);
  // Records the present extent. It must be called before a change is reported as durable.
  void Record(rocksdb::DB& db);

 private:
  std::mutex mutex_;
  std::string recorded_;  // guarded by mutex_
};

}  // namespace graphdb::prod
