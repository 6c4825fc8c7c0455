#include "core/cluster/read_cache/saved_records.h"

#include <optional>
#include <utility>

#include "core/base/coding.h"
#include "core/base/crc32c.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/piece_codec.h"

namespace graphdb::cluster::read_cache {
namespace {

// Before compression. A shorter frame ends its record.
constexpr size_t kSavedFrameBytes = 1u << 20;
constexpr size_t kSavedHeadBytes = 8;             // the compressed size, and the checksum
constexpr uint32_t kMarkBit = uint32_t{1} << 31;  // in the size

absl::Status DamagedFile() { return absl::DataLossError("it is incomplete or damaged"); }

}  // namespace

absl::Status SavedRecords::Write(absl::string_view record, bool marked) {
  for (size_t at = 0; at <= record.size(); at += kSavedFrameBytes) {
    const std::string body = CompressPieceQuickly(record.substr(at, kSavedFrameBytes));
    checksum_ = Crc32c(body, checksum_);
    std::string frame;
    PutFixed32(&frame, static_cast<uint32_t>(body.size()) | (marked ? kMarkBit : 0));
    PutFixed32(&frame, checksum_);
    frame += body;
    GRAPHDB_RETURN_IF_ERROR(files_->Save(offset_, frame));
    offset_ += frame.size();
  }
  return absl::OkStatus();
}

absl::StatusOr<SavedRecords::Head> SavedRecords::ReadHead() const {
  GRAPHDB_ASSIGN_OR_RETURN(const std::string bytes, files_->ReadSaved(offset_, kSavedHeadBytes));
  ByteReader in(bytes);
  Head head;
  if (!in.Fixed32(&head.size) || !in.Fixed32(&head.checksum)) return DamagedFile();
  head.marked = (head.size & kMarkBit) != 0;
  head.size &= ~kMarkBit;
  if (head.size == 0 || head.size > 2 * kSavedFrameBytes) return DamagedFile();
  return head;
}

absl::Status SavedRecords::SkipToMark() {
  for (;;) {  // each round passes a frame
    GRAPHDB_ASSIGN_OR_RETURN(const Head head, ReadHead());
    if (head.marked) return absl::OkStatus();
    offset_ += kSavedHeadBytes + head.size;
    checksum_ = head.checksum;
  }
}

absl::StatusOr<bool> SavedRecords::ReadFrame(std::string* record) {
  GRAPHDB_ASSIGN_OR_RETURN(const Head head, ReadHead());
  GRAPHDB_ASSIGN_OR_RETURN(const std::string body,
                           files_->ReadSaved(offset_ + kSavedHeadBytes, head.size));
  checksum_ = Crc32c(body, checksum_);
  if (body.size() != head.size || checksum_ != head.checksum) return DamagedFile();
  std::optional<std::string> bytes = DecompressPiece(body);
  if (!bytes.has_value()) return DamagedFile();
  offset_ += kSavedHeadBytes + head.size;
  const bool is_last = bytes->size() < kSavedFrameBytes;
  if (record->empty()) {
    *record = *std::move(bytes);
  } else {
    *record += *bytes;
  }
  return is_last;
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
