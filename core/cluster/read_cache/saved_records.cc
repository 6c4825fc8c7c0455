#include "core/cluster/read_cache/saved_records.h"

#include <optional>

#include "core/base/coding.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/piece_codec.h"

namespace graphdb::cluster::read_cache {
namespace {

// Before compression. A shorter frame ends its record.
constexpr size_t kSavedFrameBytes = 1u << 20;
constexpr size_t kSavedHeadBytes = 8;  // the compressed size, and the checksum

}  // namespace

absl::Status SavedRecords::Write(absl::string_view record) {
  for (size_t at = 0; at <= record.size(); at += kSavedFrameBytes) {
    const std::string body = CompressPiece(record.substr(at, kSavedFrameBytes));
    checksum_ = Crc32c(body, checksum_);
    std::string frame;
    PutFixed32(&frame, static_cast<uint32_t>(body.size()));
    PutFixed32(&frame, checksum_);
    frame += body;
    GRAPHDB_RETURN_IF_ERROR(files_->Save(offset_, frame));
    offset_ += frame.size();
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> SavedRecords::ReadFrame(std::string* record) {
  const auto damaged = [] { return absl::DataLossError("it is incomplete or damaged"); };
  GRAPHDB_ASSIGN_OR_RETURN(const std::string head, files_->ReadSaved(offset_, kSavedHeadBytes));
  ByteReader in(head);
  uint32_t size = 0;
  uint32_t expected = 0;
  if (!in.Fixed32(&size) || !in.Fixed32(&expected) || size > 2 * kSavedFrameBytes) return damaged();
  GRAPHDB_ASSIGN_OR_RETURN(const std::string body, files_->ReadSaved(offset_ + head.size(), size));
  checksum_ = Crc32c(body, checksum_);
  if (body.size() != size || checksum_ != expected) return damaged();
  const std::optional<std::string> bytes = DecompressPiece(body);
  if (!bytes.has_value()) return damaged();
  offset_ += head.size() + size;
  *record += *bytes;
  return bytes->size() < kSavedFrameBytes;
}

absl::StatusOr<std::string> SavedRecords::Read() {
  SavedRecords ahead = *this;
  std::string record;
  for (bool last = false; !last;) {
    GRAPHDB_ASSIGN_OR_RETURN(last, ahead.ReadFrame(&record));
  }
  *this = ahead;
  return record;
}

}  // namespace graphdb::cluster::read_cache
