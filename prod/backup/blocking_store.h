// BlockingStore: the calls of env::ObjectStore, with the same contract, for a thread that may wait.
//
// Thread-safe.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/env/object_store.h"
#include "prod/config/config.h"

namespace graphdb::backup {

class BlockingStore {
 public:
  virtual ~BlockingStore() = default;

  virtual absl::Status Put(const std::string& name, const std::string& bytes) const = 0;
  virtual absl::StatusOr<std::string> Get(const std::string& name) const = 0;
  virtual absl::StatusOr<env::ObjectPage> List(const std::string& after) const = 0;
  virtual absl::Status Remove(const std::string& name) const = 0;
};

using StorePtr = std::shared_ptr<const BlockingStore>;

// Each object is a file below the absolute path `root`, which the first Put creates.
StorePtr MakeFolderStore(std::string root);

// `location` is "BUCKET" or "BUCKET/PREFIX". A call gives up soon after `stopping` becomes true.
absl::StatusOr<StorePtr> MakeS3Store(absl::string_view location, config::BackupConfig settings,
                                     std::shared_ptr<const std::atomic<bool>> stopping);

// Encrypts with the first key of `key_file`, and decrypts with any. Without a file, it passes
// objects through, and refuses those that are encrypted.
StorePtr WithEncryption(StorePtr inner, std::string key_file);

}  // namespace graphdb::backup
