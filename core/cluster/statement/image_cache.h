// ImageCache: the node's read cache. It keeps one image of the graph, and gives each statement that
// asks an image as of exactly its timestamp (docs/internals/read-cache.md).
//
// Invariants:
//   1. No result depends on it. Without an image, a statement reads the shards.
//   2. It loads only after statements have read a good part of the graph, and keeps the image up to
//      date only while that costs less than another load.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/lookup_map.h"
#include "core/cluster/api/node_stats.h"
#include "core/cluster/control/context.h"
#include "core/cluster/statement/catalog.h"
#include "core/cluster/statement/image_reader.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::statement {

class ImageCache {
 public:
  // Of a statement. It waits for the cache only so long that it can still read the shards.
  struct TimeLimit {
    Instant begun;
    Instant deadline;
  };

  // The arguments outlive it.
  ImageCache(const control::Context& context, txn::TransactionManager& transactions,
             CatalogCache& catalog)
      : context_(context), transactions_(transactions), catalog_(catalog) {}

  // For a statement that reads `reads` elements. Null if it had better read the shards.
  Task<image::ImageRef> Open(Timestamp ts, uint64_t reads, TimeLimit limit);
  Instant Now() const { return context_.env.clock.Monotonic(); }
  uint64_t loads() const { return loads_; }
  // The newest image, whatever its timestamp; null if there is none.
  image::ImageRef newest() const { return newest_.has_value() ? newest_->image : nullptr; }

  // Below this many elements, reading the shards is cheaper than asking each for its changes.
  uint64_t ReadsWorthAnImage() const;
  // A statement has read so much from the shards.
  void NoteReads(absl::string_view text, uint64_t reads);
  // What it has read recently, or 0. A figure lasts for a number of calls and is then measured
  // anew.
  uint64_t ExpectedReads(absl::string_view text);

  void SetListener(ImageListener listener) { listener_ = std::move(listener); }
  void Tick();
  void AddStats(WorkStats* stats) const;

 private:
  struct Expectation {
    uint64_t reads = 0;
    uint32_t calls_left = 0;
  };

  ImageSource Source() const;
  bool IsEnabled() const;
  // An image may be used only while this is what it was when the load began.
  std::string Origin() const;
  void WatchDamage();
  // Starts a load if statements have read enough for one. Returns whether this one should wait.
  bool LoadFor(uint64_t reads, Instant until);
  Task<bool> Load();
  // Also keeps the result if it is newer, and drops an image that can no longer be moved.
  txn::AsyncOr<DatedImage> MoveTo(Timestamp ts);
  Task<bool> Refresh();
  void Drop(absl::string_view why);

  const control::Context& context_;
  txn::TransactionManager& transactions_;
  CatalogCache& catalog_;
  ImageListener listener_;  // may be null

  std::optional<DatedImage> newest_;
  std::string origin_;                              // of newest_
  uint64_t loads_ = 0;                              // so it names the load that newest_ comes from
  std::weak_ptr<const image::GraphImage> dropped_;  // statements may still use it
  Instant moved_at_;
  Instant used_at_;
  uint64_t unused_changes_ = 0;  // since used_at_
  uint64_t last_changes_ = 0;    // of the last move
  bool refreshing_ = false;

  std::optional<Instant> loading_since_;
  std::vector<Completion<bool>> waiting_;
  Instant paused_until_;    // after a failure
  uint64_t too_large_ = 0;  // the elements of a graph that did not fit; 0: none
  uint64_t missed_ = 0;     // elements that statements have read from the shards since an image
  LookupMap<std::string, Expectation> expected_;  // by the text of a statement
  uint64_t opened_ = 0;

  std::vector<uint32_t> damaged_nodes_;
  uint64_t damage_changes_ = 0;
};

}  // namespace graphdb::cluster::statement
