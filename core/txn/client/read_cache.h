// ReadCache: what the shards have answered one transaction. A snapshot never changes, so the
// inner side of a join, or a node that many paths lead to, is asked for once.
//
//   if (const v1::ReadRangeResult* page = cache.FindPage(asked)) ...
//   cache.AddPage(asked, answered);
//
// Invariants:
//   1. It holds the snapshot alone: the transaction lays its own writes over what it finds here.
//   2. It holds at most `bytes_max`, and keeps what came first: a scan that is longer and comes
//      again would find nothing in a cache that keeps the latest.
//   3. A page that it holds moves its scan on.
//   4. Between two answers of shards it gives out about `bytes_max`, and then knows nothing: a
//      transaction that never had to wait would keep its node from all other work.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/base/lookup_map.h"
#include "proto/shard.pb.h"

namespace graphdb::txn {

class ReadCache {
 public:
  static constexpr size_t kBytesMax = size_t{256} << 10;

  // At most `limit` entries of the keys [begin, end).
  struct PageRequest {
    absl::string_view begin;
    absl::string_view end;
    uint32_t limit = 0;
  };

  explicit ReadCache(size_t bytes_max = kBytesMax) : bytes_max_(bytes_max) {}

  // Null: not known. Valid until the next Add. No value: the snapshot has no such key.
  const std::optional<std::string>* FindKey(absl::string_view key);
  const v1::ReadRangeResult* FindPage(const PageRequest& asked);

  // Nothing is kept where there is no room. `value` is null where there is no such key.
  void AddKey(const std::string& key, const std::string* value);
  void AddPage(const PageRequest& asked, v1::ReadRangeResult result);
  // For a transaction that has moved to another snapshot.
  void Clear();

 private:
  struct Page {
    std::string end;
    uint32_t limit = 0;
    v1::ReadRangeResult result;
    size_t bytes = 0;
  };

  const size_t bytes_max_;
  LookupMap<std::string, std::optional<std::string>> keys_;
  LookupMap<std::string, Page> pages_;  // by where they begin
  size_t held_bytes_ = 0;
  size_t given_bytes_ = 0;  // since the last Add
};

}  // namespace graphdb::txn
