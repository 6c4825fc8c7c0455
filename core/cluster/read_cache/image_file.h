// ImageFile: the copy of the read cache that survives a restart. It is an image, followed by the
// changes since then (docs/internals/read-cache.md).
//
// Invariant: an image is returned only if it has the expected origin and all its checksums match.
// The changes count up to the first record that is incomplete or damaged.
//
// Deterministic thread only. The file is read and written on workers, for one operation at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/cluster/read_cache/image_reader.h"
#include "core/cluster/read_cache/saved_image.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::read_cache {

class ImageFile {
 public:
  // The arguments outlive it.
  ImageFile(const control::Context& context, txn::TransactionManager& transactions)
      : context_(context), transactions_(transactions) {}

  bool readable() const;
  // Whether it is known to have something of `wanted` that is not in `held`.
  bool Adds(const graph::ReadScope& held, const graph::ReadScope& wanted) const;
  Task<void> AwaitIdle() const;
  // Requires readable(). Reads only what `wanted` needs. A file that cannot be used is discarded.
  txn::AsyncOr<DatedImage> Read(std::string origin, graph::ReadScope wanted);
  // Called periodically.
  void Tick();
  // Begins to bring the file up to `newest`, unless that has to wait.
  void Follow(const DatedImage& newest, const std::string& origin);
  void Discard();

 private:
  txn::AsyncOr<DatedImage> Decode(std::string origin, graph::ReadScope wanted);
  void CloseReader();
  Task<absl::Status> Write(DatedImage newest, std::string origin);
  Task<absl::Status> AppendChanges(SavedContent content, Timestamp ts);
  void EndOperation();
  Task<void> Remove();

  const control::Context& context_;
  txn::TransactionManager& transactions_;
  std::optional<SavedContent> content_;  // unset: it is unknown, or has to be replaced
  // For a while after a read, because its parts need not be read again. Those are mostly shared
  // with the image in use.
  std::shared_ptr<SavedImageReader> reader_;
  Instant read_at_;
  bool busy_ = false;
  bool discarded_ = false;  // and not removed yet
  Instant next_write_;
  Instant next_append_;
};

}  // namespace graphdb::cluster::read_cache
