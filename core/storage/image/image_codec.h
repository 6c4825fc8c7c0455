// Turns an image into a series of records and back, one record at a time. The first record has
// everything but the blocks. The statistics are left out.
//
// Errors: kDataLoss for a damaged block or a malformed record, and those of FitImage.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/storage/image/graph_image.h"
#include "core/storage/image/image_space.h"

namespace graphdb::image {

// It must change with any field of an image, or with the meaning of one.
inline constexpr uint32_t kImageLayout = 1;

// Passes over the blocks of all tables of an image.
class BlockCursor {
 public:
  BlockCursor() = default;
  explicit BlockCursor(std::vector<BlockTable*> tables);

  bool done() const { return table_ == tables_.size(); }
  BlockTable& table() const { return *tables_[table_]; }
  size_t block() const { return block_; }
  void Next();

 private:
  void PassEndedTables();

  std::vector<BlockTable*> tables_;
  size_t table_ = 0;
  size_t block_ = 0;
};

class ImageEncoder {
 public:
  explicit ImageEncoder(GraphImage image) : image_(std::move(image)) {}

  bool done() const { return begun_ && cursor_.done(); }
  absl::StatusOr<std::string> Next();

 private:
  GraphImage image_;
  bool begun_ = false;
  BlockCursor cursor_;
};

class ImageDecoder {
 public:
  // `block_bits` must be those of the image that was encoded.
  ImageDecoder(int block_bits, ImageSpace space)
      : space_(space), image_(std::make_shared<GraphImage>(block_bits)) {}

  bool done() const { return begun_ && cursor_.done(); }
  absl::Status Add(absl::string_view record);
  // The image gets its statistics from the next edit.
  ImageRef Take() { return std::move(image_); }

 private:
  const ImageSpace space_;
  std::shared_ptr<GraphImage> image_;
  bool begun_ = false;
  BlockCursor cursor_;
};

}  // namespace graphdb::image
