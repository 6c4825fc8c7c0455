#include "core/storage/image/image_codec.h"

#include <utility>

#include "core/base/status_macros.h"
#include "core/base/threshold.h"

namespace graphdb::image {
namespace {

constexpr Threshold kImageRecordBytes{"image-record-bytes", 512u << 10};

BlockCursor AllBlocks(GraphImage& image) {
  return BlockCursor(image.EditTables([](const BlockTable&) { return true; }));
}

}  // namespace

BlockCursor::BlockCursor(std::vector<BlockTable*> tables) : tables_(std::move(tables)) {
  PassEndedTables();
}

void BlockCursor::Next() {
  ++block_;
  PassEndedTables();
}

void BlockCursor::PassEndedTables() {
  for (; !done() && block_ == table().size(); ++table_) block_ = 0;
}

absl::StatusOr<std::string> ImageEncoder::Next() {
  std::string record;
  Archive out(&record);
  if (!std::exchange(begun_, true)) {
    out(image_);
    cursor_ = AllBlocks(image_);
    return record;
  }
  for (; !cursor_.done() && record.size() < kImageRecordBytes(); cursor_.Next()) {
    GRAPHDB_RETURN_IF_ERROR(cursor_.table().Write(cursor_.block(), out));
  }
  return record;
}

absl::Status ImageDecoder::Add(absl::string_view record) {
  Archive in(record);
  if (!std::exchange(begun_, true)) {
    in(*image_);
    cursor_ = AllBlocks(*image_);
  }
  for (; !cursor_.done() && in.ok() && !in.at_end(); cursor_.Next()) {
    cursor_.table().Read(cursor_.block(), in);
  }
  if (!in.ok() || !in.at_end()) return absl::DataLossError("a record is malformed");
  return FitImage(space_, image_.get());
}

}  // namespace graphdb::image
