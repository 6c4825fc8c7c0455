// The layout of the read cache's saved file (docs/internals/read-cache.md). Its records are the
// head, the outline of the image, its parts, a directory of the parts, and then the changes.
//
// Each Step handles about one record, and returns whether the work is done. The calls block. After
// an error the object is useless.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/read_cache/image_reader.h"
#include "core/cluster/read_cache/saved_records.h"
#include "core/storage/image/image_codec.h"

namespace graphdb::cluster::read_cache {

// What even an empty record of changes counts as.
inline constexpr uint64_t kBytesPerSavedChanges = 64;

// What a file holds.
struct SavedContent {
  // Appends a record with the changes up to `ts`.
  absl::Status AddChanges(Timestamp ts, const Pages& pages);

  ImageDate date;
  graph::ReadScope scope;
  uint64_t changed_bytes = 0;  // of the records behind the image
  SavedRecords end;
};

class SavedImageWriter {
 public:
  // `title` names the layout and the origin.
  SavedImageWriter(env::CacheFiles* files, std::string title, const DatedImage& dated)
      : title_(std::move(title)),
        content_{dated, dated.image->scope, 0, SavedRecords(files)},
        encoder_(*dated.image) {}

  absl::StatusOr<bool> Step();
  const SavedContent& content() const { return content_; }

 private:
  std::string title_;
  SavedContent content_;
  image::ImageEncoder encoder_;
  // Where the outline begins, and each part that has begun.
  std::vector<SavedRecords::Position> directory_;
};

// It serves any number of reads while the file is only appended to.
class SavedImageReader {
 public:
  // `decoder` has not been used.
  SavedImageReader(env::CacheFiles* files, std::string title, image::ImageDecoder decoder)
      : files_(files), title_(std::move(title)), decoder_(std::move(decoder)), records_(files) {}

  // If the file lacks something of `wanted`, it will be written again, so all of it is read.
  void Begin(graph::ReadScope wanted);
  absl::StatusOr<bool> Step();

  // These require that the read is done. The changes count up to the first record that is
  // incomplete or damaged.
  image::ImageRef image() const { return decoder_.Take(wanted_); }
  Pages TakeChanges() { return std::move(changes_); }
  SavedContent content() const { return {date_, decoder_.scope(), changed_bytes_, records_}; }

 private:
  absl::Status Open();
  absl::StatusOr<bool> ReadChanges();

  env::CacheFiles* const files_;
  const std::string title_;
  image::ImageDecoder decoder_;
  SavedRecords records_;
  // As in the writer, followed by the position of the changes. Empty until the file is open.
  std::vector<SavedRecords::Position> directory_;
  Timestamp image_ts_;

  graph::ReadScope wanted_;
  bool reads_changes_ = false;
  ImageDate date_;
  Pages changes_;
  uint64_t changed_bytes_ = 0;
};

}  // namespace graphdb::cluster::read_cache
