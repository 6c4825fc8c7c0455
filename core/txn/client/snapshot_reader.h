// SnapshotReader: asks the shards for keys as they were at one timestamp. It knows nothing of the
// transaction's writes, and notes no read.
//
// Errors are those of GraphTransaction. Deterministic thread only; one call at a time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/base/lookup_map.h"
#include "core/storage/packed_versions.h"
#include "core/txn/client/read_cache.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::txn {

using KeyValues = LookupMap<std::string, std::string>;

class SnapshotReader {
 public:
  // Takes the answer for one of the keys; `value` is null if there is no such key.
  using KeySink = absl::FunctionRef<void(size_t place, const absl::string_view* value)>;

  SnapshotReader(TransactionManager& manager, Timestamp ts);

  Timestamp ts() const { return at_.first; }
  // The spare timestamps go to the first shard whose keys are read, or else to the commit.
  uint32_t spare_timestamps() const { return at_.spares; }
  // The caller deals with the cache.
  void SetTimestamps(TimestampBlock at) { at_ = at; }
  // The timestamp is one that both sides of a live migration have applied completely.
  void ReadFromCopy() { copied_ = true; }
  bool copied() const { return copied_; }
  ReadCache& cache() { return cache_; }

  // With the fields that every request has.
  v1::ReadRequest NewRead() const;
  // Asks each shard once, adds the live keys to `found`, and leaves those without an answer in
  // `keys`. Each shard answers for at least one. The cache receives the answers.
  Task<absl::Status> FetchRound(std::vector<std::string>* keys, KeyValues* found);
  Task<absl::Status> FetchAll(std::vector<std::string> keys, KeyValues* found);
  // Reads the keys at the places `open`, and bypasses the cache.
  Task<absl::Status> ReadAll(const std::vector<std::string>& keys, std::vector<size_t> open,
                             KeySink sink);

 private:
  Task<absl::Status> ReadRound(const std::vector<std::string>& keys, std::vector<size_t>* open,
                               KeySink sink);
  absl::Status TakeAnswer(const v1::ReadResponse& read, const std::vector<std::string>& keys,
                          const std::vector<size_t>& asked, KeySink sink);

  TransactionManager& manager_;
  TimestampBlock at_;
  bool copied_ = false;
  ReadCache cache_;
};

// 0, 1, ... for each of the keys.
std::vector<size_t> PlacesOf(const std::vector<std::string>& keys);
v1::ReadRange* AskFor(const ReadCache::PageRequest& page, v1::ReadRequest* read);
// A shard with an older program answers with `entries` although it was asked to pack them.
absl::Status ForEachEntry(const google::protobuf::RepeatedPtrField<v1::ReadEntry>& entries,
                          const std::string& packed,
                          absl::FunctionRef<absl::Status(const storage::VersionView&)> visit);

}  // namespace graphdb::txn
