// DeadSpans: the key ranges of one engine that reads have found to hold only dead entries or
// deleted keys, so that later reads skip each with one seek (rule X11). SkippingIterator uses and
// extends them. They are hints: forgetting any of them changes no result.
//
// An entry is *dead* from the timestamp of the next version of its element. A tombstone is dead
// from its own.
//
// Joining spans raises their timestamp, which would make them useless to a read that is slightly
// older. Such a read learns in a further *layer*, and only what has been dead for a while.
//
// Without spans, a search of a queue slows down with every job that has passed through it. Ending
// an index entry when its version is superseded would double the writes of an update, and a search
// would still step over it. Stored spans would be replicated state, so reads would have to write.
//
// Invariants:
//   1. Every entry in a span is dead from the span's timestamp. A span that holds a tombstone also
//      holds the older versions of its key.
//   2. The owner calls OnBatch for every batch of the engine, and brackets every ingestion.
//   3. The spans take at most kBytesMax.
//
// Deterministic thread only, except that a worker may call Find and Learn of a loan.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/storage/span_set.h"

namespace graphdb::storage {

// What a seek costs, in the steps of DeadSpan.
inline constexpr uint64_t kStepsPerSeek = 16;

// The logical key of a version, or the prefix and position of an index entry. Any other key itself.
absl::string_view WithoutTimestamp(absl::string_view key);

class DeadSpans {
 public:
  static constexpr size_t kBytesMax = size_t{16} << 20;
  static constexpr size_t kLastLayer = 2;

  // What is known from a key on. It is valid until the next change.
  struct Ahead {
    const DeadSpan* skip = nullptr;  // holds the key, and is dead at the timestamp
    absl::string_view until;         // otherwise, where to ask again; empty if nowhere
    size_t layer = 0;                // the first in which the read would not meet a newer span
  };
  Ahead Find(absl::string_view key, Timestamp ts) const;
  // The newest death that a read at `ts` may learn in `layer`.
  static Timestamp HorizonOf(size_t layer, Timestamp ts);
  void Learn(size_t layer, DeadSpan span);

  void OnBatch(const env::KvBatch& batch);
  // Nothing is known or learned between these two.
  void BeginIngestion();
  void EndIngestion();
  void Clear();

  // Returns the spans for a worker that reads a snapshot of the engine's present state.
  std::unique_ptr<DeadSpans> Lend();
  // Keeps what the worker has learned, except around the keys that were written since Lend.
  void TakeBack(DeadSpans& lent);

  template <typename F>
  void ForEach(F visit) const {
    for (const SpanSet& layer : *layers_) layer.ForEach(visit);
  }
  size_t bytes() const;

 private:
  static constexpr size_t kEmptyLayer = kLastLayer + 1;  // of the spans without entries
  using Layers = std::array<SpanSet, kEmptyLayer + 1>;
  struct Loan {
    uint64_t clears = 0;  // of the lender at Lend
    uint64_t puts = 0;
    Layers learned;
    size_t spans = 0;
  };

  Layers& Unshared();
  void OnPut(const std::string& key);
  void EvictOne();

  std::shared_ptr<Layers> layers_ = std::make_shared<Layers>();  // shared with loans
  std::string hand_;                                             // where eviction continues
  size_t ingestions_ = 0;
  uint64_t clears_ = 0;
  uint64_t puts_ = 0;
  size_t loans_ = 0;
  std::deque<std::string> last_puts_;  // only while there are loans
  std::optional<Loan> loan_;           // set if this is one
};

}  // namespace graphdb::storage
