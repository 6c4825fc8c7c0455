// Turns an image into records and back, one record at a time. The *outline* has everything but the
// blocks and the statistics. The blocks are divided into *parts*, each of which has its own records
// and can be read without the others: the nodes, each column of their properties, the
// relationships, and their properties.
//
// Errors: kDataLoss for a damaged block or a malformed record, and those of FitImage.
//
// One thread at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/storage/image/graph_image.h"
#include "core/storage/image/image_space.h"

namespace graphdb::image {

// It must change with any field of an image, or with the meaning of one.
inline constexpr uint32_t kImageLayout = 2;

// Passes over the blocks of the tables of one part.
class BlockCursor {
 public:
  BlockCursor() = default;
  BlockCursor(GraphImage& image, size_t part);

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

  std::string Outline();
  size_t parts() const;

  void BeginPart(size_t part) { cursor_ = BlockCursor(image_, part); }
  bool part_done() const { return cursor_.done(); }
  absl::StatusOr<std::string> Next();

 private:
  GraphImage image_;
  BlockCursor cursor_;
};

// It keeps the parts that it has read, so that a later image needs only the further ones.
class ImageDecoder {
 public:
  // `block_bits` must be those of the image that was encoded.
  ImageDecoder(int block_bits, ImageSpace space) : space_(space), image_(block_bits) {}

  absl::Status AddOutline(absl::string_view record);
  size_t parts() const { return begun_.size(); }
  const graph::ReadScope& scope() const { return image_.scope; }  // of all parts

  // Begins a part that Take(wanted) needs. Unset if there is none. Requires part_done().
  std::optional<size_t> BeginPart(const graph::ReadScope& wanted);
  bool part_done() const { return cursor_.done(); }
  absl::Status Add(absl::string_view record);
  // An image with at least what `wanted` has in common with scope(). It gets its statistics from
  // the next edit.
  ImageRef Take(const graph::ReadScope& wanted) const;

 private:
  graph::ReadScope ScopeFor(const graph::ReadScope& wanted) const;

  const ImageSpace space_;
  GraphImage image_;         // the parts that have not begun have no blocks
  std::vector<bool> begun_;  // by part
  BlockCursor cursor_;
};

}  // namespace graphdb::image
