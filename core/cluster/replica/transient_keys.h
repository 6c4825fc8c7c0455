// TransientKeys: the keys of the intents and prepared records that exist at present.
//
// These records live for milliseconds. Their ranges in the engine therefore consist almost wholly
// of deletions, which a scan has to pass until a compaction removes them. With the keys at hand, a
// scan covers only the part of its range between the first record and the last.
//
// Invariants:
//   1. Narrow leaves out no key of the engine, provided that Note is told of every write.
//   2. An area with more than kKeysMax keys is forgotten, and is read again after kRetryAfter
//   scans.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/string_view.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"

namespace graphdb::cluster {

class TransientKeys {
 public:
  static constexpr size_t kKeysMax = 2048;
  static constexpr size_t kRetryAfter = 1024;

  // The part of [lower, upper) that has keys; it may be empty. Unset if that is not known.
  std::optional<storage::KeyRange> Narrow(const env::KvReader& engine, absl::string_view lower,
                                          absl::string_view upper);
  void Note(const env::KvBatch::Op& op);
  void Clear() { areas_.clear(); }

 private:
  // All intents of one kind, or the prepared records of one shard.
  struct Area {
    std::optional<std::set<std::string, std::less<>>> keys;
    size_t scans_until_load = 0;

    void Load(const env::KvReader& engine, absl::string_view prefix);
    void Forget();
  };

  std::map<std::string, Area, std::less<>> areas_;  // by prefix
};

}  // namespace graphdb::cluster
