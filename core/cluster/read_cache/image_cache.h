// ImageCache: the node's read cache. It keeps one image of the graph, and gives each statement that
// asks an image as of exactly its timestamp (docs/internals/read-cache.md).
//
// Invariants:
//   1. No result depends on it. Without an image, a statement reads the shards.
//   2. It loads only after statements have read a good part of the graph, and keeps the image up to
//      date only while that costs less than another load.
//   3. Of a large graph, it first loads only the properties and the types that one statement names.
//      The shards are read at most once more for the other properties, and once for the other
//      types.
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
#include "core/cluster/api/node_stats.h"
#include "core/cluster/control/catalog_cache.h"
#include "core/cluster/control/context.h"
#include "core/cluster/read_cache/image_disk.h"
#include "core/cluster/read_cache/image_file.h"
#include "core/cluster/read_cache/image_origin.h"
#include "core/cluster/read_cache/image_reader.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::read_cache {

class ImageCache {
 public:
  // Of a statement. It waits for the cache only so long that it can still read the shards.
  struct TimeLimit {
    Instant begun;
    Instant deadline;
  };

  struct Need {
    uint64_t reads = 0;  // of elements
    graph::ReadScope scope = {};
  };
  // What a statement has met, for PROFILE and the metrics.
  struct Experience {
    std::optional<Duration> waited;  // for a load
    std::string lack;                // why it has no image although one would have paid; or empty
  };

  // What a gateway decides by before it asks for an image.
  struct Facts {
    // It changes when an image has been loaded, completed or brought back into use.
    uint64_t generation = 0;
    bool has_image = false;
    // Below this many elements, reading the shards is cheaper than asking each for its changes.
    uint64_t reads_worth_an_image = 0;
  };

  // The arguments outlive it.
  ImageCache(const control::Context& context, txn::TransactionManager& transactions,
             control::CatalogCache& catalog)
      : context_(context), transactions_(transactions), catalog_(catalog) {}

  // Null if the statement had better read the shards.
  Task<image::ImageRef> Open(Timestamp ts, Need need, TimeLimit limit, Experience* experience);
  // A copy of `image` that only the caller uses.
  txn::AsyncOr<image::ImageRef> WithChanges(image::ImageRef image, Pages changes) const {
    return ApplyChanges(context_, std::move(image), std::move(changes));
  }
  void Count(const Experience& experience);
  Instant Now() const { return context_.env.clock.Monotonic(); }
  Facts facts() const;
  // The newest image, whatever its timestamp; null if there is none.
  image::ImageRef newest() const { return newest_.has_value() ? newest_->image : nullptr; }
  // A statement has read so many elements from the shards.
  void NoteReads(uint64_t reads) { missed_ += reads; }

  void SetListener(ImageListener listener) { listener_ = std::move(listener); }
  void Tick();
  void AddStats(WorkStats* stats) const;

 private:
  struct Goal {
    graph::ReadScope scope = {};
    bool only_saved = false;  // it reads only the file and the journals
  };
  struct Loading {
    Instant expected_end;
    std::vector<Completion<bool>> waiting;
  };

  ImageSource Source() const { return {context_, transactions_.client()}; }
  bool IsEnabled() const;
  bool Serves(const Need& need) const;
  uint64_t ElementsFor(const graph::ReadScope& scope) const;
  const image::GraphImage* Held() const;  // in use, or behind; may be null
  // What a load for `wanted` is to achieve.
  graph::ReadScope ScopeToLoad(graph::ReadScope wanted) const;
  Duration TimeToReadFile() const;
  void WatchFiles();
  // Starts a load if statements have read enough for one. Returns whether this one should wait.
  bool LoadFor(const Need& need, Instant until);
  void BeginLoad(Goal goal, Duration expected);
  Task<absl::Status> Load(Goal goal);
  // Unset if the file has nothing to add.
  Task<std::optional<DatedImage>> ReadFile(graph::ReadScope scope);
  // `saved` is an image from the file that has more than the newest one.
  txn::AsyncOr<DatedImage> ImageAt(Timestamp ts, Goal goal, std::optional<DatedImage> saved);
  void NoteFailedLoad(const absl::Status& status, const Goal& goal, Duration took);
  // Also keeps the result if it is newer, and sets an image aside that can no longer be moved.
  txn::AsyncOr<DatedImage> MoveTo(Timestamp ts);
  Task<bool> Refresh();
  void Free(std::optional<DatedImage>* dated);
  // Also discards the file.
  void Drop(absl::string_view why);
  image::Footprint FootprintOfImage() const;
  void Log(env::LogLevel level, const std::string& text) const;

  const control::Context& context_;
  txn::TransactionManager& transactions_;
  control::CatalogCache& catalog_;
  ImageListener listener_;  // may be null
  ImageOrigin origin_{context_};
  ImageDisk disk_{context_};
  ImageFile file_{context_, transactions_};

  // At most one of these two is set. An image that is behind needs CatchUp before it is used.
  std::optional<DatedImage> newest_;
  std::optional<DatedImage> behind_;
  std::string loaded_from_;  // the name of the origin of either
  uint64_t generation_ = 0;
  std::weak_ptr<const image::GraphImage> dropped_;  // statements may still use it
  Instant moved_at_;
  Instant used_at_;
  uint64_t unused_changes_ = 0;  // since used_at_
  uint64_t last_changes_ = 0;    // of the last move
  bool refreshing_ = false;
  Instant paused_until_;  // after a failed move

  std::optional<Loading> loading_;
  bool has_tried_file_ = false;
  Instant next_load_;       // after a failed one
  std::string obstacle_;    // why the last load failed or did not begin
  uint64_t too_large_ = 0;  // the elements of a load that did not fit; 0: none
  uint64_t missed_ = 0;     // elements that statements have read from the shards since an image
  ReadCacheStats totals_;
};

}  // namespace graphdb::cluster::read_cache
