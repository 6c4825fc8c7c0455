// BlockingStore: the calls of env::ObjectStore, with the same contract, for a thread that may wait.
//
// Thread-safe.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/env/object_store.h"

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

// Encrypts with the first key of `key_file`, and decrypts with any. Without a file, it passes
// objects through, and refuses those that are encrypted.
StorePtr WithEncryption(StorePtr inner, std::string key_file);

}  // namespace graphdb::backup
