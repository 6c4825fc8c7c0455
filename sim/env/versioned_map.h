// VersionedMap: what the modelled engine (sim_kv.h) holds. A key has a short chain of versions,
// newest first, so that a snapshot is a sequence number.
//
//   const uint64_t before = map.last();
//   map.Pin(before);
//   VersionedMap::Undo undo = map.Apply(batch);
//   const std::string* value = map.Get(key, before);
//   map.Revert(undo);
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
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/container/fixed_array.h"
#include "absl/strings/string_view.h"
#include "core/base/flat_map.h"
#include "core/base/lookup_map.h"
#include "core/env/kv_engine.h"

namespace graphdb::sim {

class VersionedMap {
 public:
  // What takes a batch back. In one piece: it lies for long, and is hardly ever read.
  class Undo {
   public:
    // `before`: null where the key had no value.
    void Add(absl::string_view key, const std::string* before);
    // Puts and deletions, in the order in which they are to be carried out.
    std::vector<env::KvBatch::Op> Ops() const;
    void Clear() { bytes_.clear(); }

   private:
    std::string bytes_;
  };

  // A copy of a key. Those of the usual lengths need no memory elsewhere.
  class Key {
   public:
    explicit Key(absl::string_view key) : bytes_(key.size()) {
      key.copy(bytes_.data(), key.size());
    }
    absl::string_view view() const { return {bytes_.data(), bytes_.size()}; }

   private:
    absl::FixedArray<char, 56> bytes_;
  };
  struct Version {
    uint64_t sequence = 0;
    std::optional<std::string> value;  // none: deleted
    std::unique_ptr<Version> older;
  };
  struct Row {
    Key key;
    Version newest;

    // Null where there is none. Valid until the next sequence.
    const std::string* ValueAt(uint64_t sequence) const;
  };

 private:
  // The first bytes of a key as numbers: most comparisons end without a look at the row.
  using Head = std::array<uint64_t, 3>;
  struct Entry {
    Head head;
    std::unique_ptr<Row> row;

    absl::string_view key() const { return row->key.view(); }
  };
  struct Sought {
    explicit Sought(absl::string_view key);
    Head head;
    absl::string_view whole;

    absl::string_view key() const { return whole; }
  };
  // With its hash beside it: the table grows without a look at the rows.
  struct Hashed {
    explicit Hashed(absl::string_view of);
    uint64_t hash;
    absl::string_view key;

    friend bool operator==(const Hashed&, const Hashed&) = default;
    template <typename State>
    friend State AbslHashValue(State state, const Hashed& hashed) {
      return State::combine(std::move(state), hashed.hash);
    }
  };
  struct ByKey {
    using is_transparent = void;
    using absl_btree_prefer_linear_node_search = std::true_type;  // a node has seven entries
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

  // Each of the two makes the next sequence.
  Undo Apply(env::KvBatch batch);
  // REQUIRES: later batches that touch its keys are reverted.
  void Revert(const Undo& undo);
  // Null where there is none. Valid until the next sequence.
  const std::string* Get(absl::string_view key, uint64_t sequence) const;

  void Pin(uint64_t sequence) { ++pins_[sequence]; }
  void Unpin(uint64_t sequence);

  // The end of a range. Its key outlives it.
  using Bound = Sought;
  bool IsBelow(Cursor at, const Bound& bound) const { return at != end() && ByKey()(*at, bound); }
  Cursor LowerBound(absl::string_view key) const;
  Cursor UpperBound(absl::string_view key) const;
  // For a scan: has the row that follows `at` fetched into the processor's cache.
  void PrefetchAfter(Cursor at) const;
  Cursor end() const { return in_order_.end(); }
  // Changes with every insertion or removal of a key.
  uint64_t shape() const { return shape_; }
  uint64_t last() const { return last_; }

 private:
  // Carries a put or a deletion out, and adds to undo_.
  void Change(env::KvBatch::Op&& op);
  void Insert(Hashed hashed, std::string&& value);
  void Remove(const Hashed& hashed);
  // The row's version of last(), whose value is to be set.
  Version& NewVersion(Row* row) const;
  bool PinnedIn(uint64_t from, uint64_t before) const;
  void CollectTombstones();

  absl::btree_set<Entry, ByKey> in_order_;
  LookupMap<Hashed, Row*> by_key_;
  FlatMap<uint64_t, int> pins_;
  std::vector<std::string> tombstones_;  // keys to look at when the last pin goes
  Undo undo_;                            // of the last sequence
  uint64_t shape_ = 0;
  uint64_t last_ = 0;
};

}  // namespace graphdb::sim
