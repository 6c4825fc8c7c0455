// VersionedMap: what the modelled engine (sim_kv.h) holds while its node runs. A key has a short
// chain of versions, newest first, so that a snapshot is a sequence number.
//
//   map.Pin(7);
//   map.Apply(batch, 8);
//   const std::string* value = map.Get(key, 7);   // as before the batch
//
// Invariants:
//   1. A version stays while it is the newest one, or a pinned sequence sees it.
//   2. Each row is in both indexes: by hash for a key, in order for a range.
//
// Deterministic thread only.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/strings/string_view.h"
#include "core/base/flat_map.h"
#include "core/base/lookup_map.h"
#include "core/env/kv_engine.h"

namespace graphdb::sim {

class VersionedMap {
 public:
  struct Version {
    uint64_t sequence = 0;
    std::optional<std::string> value;  // none: deleted
    std::unique_ptr<Version> older;
  };
  struct Row {
    std::string key;
    Version newest;

    // Null where there is none. Valid until the next Apply.
    const std::string* ValueAt(uint64_t sequence) const;
  };

 private:
  // The first bytes of a key as numbers: most comparisons end without a look at the row.
  using Head = std::array<uint64_t, 3>;
  struct Entry {
    Head head;
    std::unique_ptr<Row> row;

    absl::string_view key() const { return row->key; }
  };
  struct Sought {
    explicit Sought(absl::string_view key);
    Head head;
    absl::string_view whole;

    absl::string_view key() const { return whole; }
  };
  struct ByKey {
    using is_transparent = void;
    template <typename A, typename B>
    bool operator()(const A& a, const B& b) const {
      for (size_t i = 0; i < a.head.size(); ++i) {
        if (a.head[i] != b.head[i]) return a.head[i] < b.head[i];
      }
      return a.key() < b.key();
    }
  };

 public:
  // Has a `row`. Valid as long as shape() stays.
  using Cursor = absl::btree_set<Entry, ByKey>::const_iterator;

  // As of sequence 0. REQUIRES: before the first Apply, each key once; fastest where they rise.
  void Load(const std::string& key, const std::string& value);
  // REQUIRES: sequence > last().
  void Apply(const env::KvBatch& batch, uint64_t sequence);
  // Null where there is none. Valid until the next Apply.
  const std::string* Get(absl::string_view key, uint64_t sequence) const;

  void Pin(uint64_t sequence) { ++pins_[sequence]; }
  void Unpin(uint64_t sequence);

  Cursor LowerBound(absl::string_view key) const;
  Cursor UpperBound(absl::string_view key) const;
  Cursor end() const { return in_order_.end(); }
  // Changes with every insertion or removal of a key.
  uint64_t shape() const { return shape_; }
  uint64_t last() const { return last_; }

 private:
  Entry NewRow(const std::string& key, const std::string& value);
  void Put(const std::string& key, const std::string& value);
  void Delete(const std::string& key);
  void Remove(absl::string_view key);
  // The row's version of last(), whose value the caller sets.
  Version& NewVersion(Row* row) const;
  bool PinnedIn(uint64_t from, uint64_t before) const;
  void CollectTombstones();

  absl::btree_set<Entry, ByKey> in_order_;
  LookupMap<absl::string_view, Row*> by_key_;
  FlatMap<uint64_t, int> pins_;
  std::vector<std::string> tombstones_;  // keys to look at when the last pin goes
  uint64_t shape_ = 0;
  uint64_t last_ = 0;
};

}  // namespace graphdb::sim
