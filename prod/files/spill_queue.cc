#include "prod/files/spill_queue.h"

#include <zstd.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"

namespace graphdb::prod {
namespace {

// A piece is stored as its compressed size, its own size and one zstd frame.
constexpr size_t kSpillHeaderBytes = 2 * sizeof(uint32_t);
constexpr size_t kSpillPieceBytesMax = size_t{1} << 30;
// Each segment may take this share of the earlier ones, so a terabyte needs about 60 files.
constexpr uint64_t kSegmentShare = 4;
constexpr uint64_t kSegmentBytesMin = 1u << 20;

std::string FramePiece(absl::string_view piece) {
  std::string frame(ZSTD_compressBound(piece.size()), '\0');
  const size_t size = ZSTD_compress(frame.data(), frame.size(), piece.data(), piece.size(), 1);
  GRAPHDB_CHECK(ZSTD_isError(size) == 0) << ZSTD_getErrorName(size);
  std::string stored;
  PutFixed32(&stored, static_cast<uint32_t>(size));
  PutFixed32(&stored, static_cast<uint32_t>(piece.size()));
  return stored.append(frame, 0, size);
}

}  // namespace

absl::Status SpillQueue::Push(absl::string_view piece) {
  if (piece.size() > kSpillPieceBytesMax) {
    return absl::ResourceExhaustedError("a piece is too large for a temporary file");
  }
  if (empty() || segments_.back().end >= segments_.back().capacity) {
    uint64_t bytes = 0;
    for (const Segment& segment : segments_) bytes += segment.end;
    segments_.push_back({.file = std::make_unique<TempScratchFile>(),
                         .capacity = std::max(kSegmentBytesMin, bytes / kSegmentShare)});
  }
  Segment& last = segments_.back();
  const std::string stored = FramePiece(piece);
  absl::Status status = last.file->Append(stored).status();
  if (status.ok()) {
    last.end += stored.size();
  } else if (last.end == 0) {
    segments_.pop_back();
  } else {
    last.capacity = last.end;  // a part of the piece may have been written
  }
  return status;
}

absl::StatusOr<std::string> SpillQueue::Pop() {
  GRAPHDB_CHECK(!empty());
  Segment& first = segments_.front();
  const auto damaged = [&first] {
    return absl::DataLossError("a temporary file in " + first.file->directory() + " is damaged");
  };
  GRAPHDB_ASSIGN_OR_RETURN(const std::string header,
                           first.file->Read(first.read, kSpillHeaderBytes));
  const uint64_t begin = first.read + kSpillHeaderBytes;
  const uint64_t frame_bytes = LoadFixed32(header.data());
  const size_t piece_bytes = LoadFixed32(header.data() + sizeof(uint32_t));
  if (begin + frame_bytes > first.end || piece_bytes > kSpillPieceBytesMax) return damaged();
  GRAPHDB_ASSIGN_OR_RETURN(const std::string frame, first.file->Read(begin, frame_bytes));
  std::string piece(piece_bytes, '\0');
  if (ZSTD_decompress(piece.data(), piece.size(), frame.data(), frame.size()) != piece_bytes) {
    return damaged();
  }
  first.read = begin + frame_bytes;
  if (first.read == first.end) segments_.pop_front();
  return piece;
}

}  // namespace graphdb::prod
