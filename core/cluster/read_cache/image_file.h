// ImageFile: the copy of the read cache that survives a restart. It is an image, followed by the
// changes since then (docs/internals/read-cache.md).
//
// Invariant: an image is returned only if it has the expected origin and all its checksums match.
// The changes count up to the first record that is incomplete or damaged.
//
// Deterministic thread only. The file is read and written on workers, for one operation at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/cluster/read_cache/image_reader.h"
#include "core/cluster/read_cache/saved_records.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::read_cache {

class ImageFile {
 public:
  // The arguments outlive it.
  ImageFile(const control::Context& context, txn::TransactionManager& transactions)
      : context_(context), transactions_(transactions) {}

  bool readable() const;
  // Requires readable(). A file that cannot be used is discarded.
  txn::AsyncOr<DatedImage> Read(std::string origin);
  // Begins to bring the file up to `newest`, unless that has to wait.
  void Follow(const DatedImage& newest, const std::string& origin);
  void Discard();

 private:
  struct Content {
    ImageDate date;
    bool has_relationships = false;
    uint64_t changed_bytes = 0;  // of the records behind the image
    SavedRecords records;        // at the end of the file
  };

  txn::AsyncOr<DatedImage> Decode(std::string origin);
  Task<absl::Status> Write(DatedImage newest, std::string origin);
  Task<absl::Status> AppendChanges(Content content, Timestamp ts);
  void EndOperation();
  Task<void> Remove();

  const control::Context& context_;
  txn::TransactionManager& transactions_;
  std::optional<Content> content_;  // unset: it is unknown, or has to be replaced
  bool busy_ = false;
  bool discarded_ = false;  // and not removed yet
  Instant next_write_;
  Instant next_append_;
};

}  // namespace graphdb::cluster::read_cache
