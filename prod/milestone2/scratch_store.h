// ScratchStore: a sorted map on disk for the duration of one conversion (RocksDB).
//
// Invariants:
//   1. Memory use is bounded by two write buffers and the block cache.
//   2. Nothing is durable, and the folder is removed with the store.
//
// Not synchronised.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace rocksdb {
class DB;
}  // namespace rocksdb

namespace graphdb::milestone2 {

class ScratchStore {
 public:
  enum class Use {
    kLookups,  // Any order of calls.
    kSorting,  // Put, then Scan. Faster, because entries are sorted in bulk.
  };
  using Visit = absl::FunctionRef<absl::Status(absl::string_view key, absl::string_view value)>;

  static absl::StatusOr<std::unique_ptr<ScratchStore>> Create(const std::string& folder, Use use);
  ~ScratchStore();

  absl::Status Put(absl::string_view key, absl::string_view value);
  absl::Status Delete(absl::string_view key);
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key);
  // Visits the keys that start with `prefix` in ascending order, until `visit` fails.
  absl::Status Scan(absl::string_view prefix, Visit visit);

 private:
  ScratchStore(std::string folder, rocksdb::DB* db);

  const std::string folder_;
  std::unique_ptr<rocksdb::DB> db_;
};

}  // namespace graphdb::milestone2
