#include "core/env/paged_array.h"

#include "core/base/cover.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"

namespace graphdb::env {
namespace {

// Much unwritten data would delay the syncs of the log, and its arrays are still on the heap.
constexpr size_t kBlockBatchBytesMax = size_t{8} << 20;

}  // namespace

absl::Status Mapping::Verify() const {
  if (size_ == 0 || Crc32c({mapped_.get(), size_}) == checksum_) return absl::OkStatus();
  absl::Status damage = absl::DataLossError("a block on disk does not match its checksum");
  files_->NoteDamage(damage.message());
  return damage;
}

absl::Status Pager::AddBytes(absl::string_view bytes, Mapping& owner, MoveArrays move_arrays) {
  if (bytes.empty()) return absl::OkStatus();
  if (batch_ == nullptr) batch_ = files_.NewBatch();
  Mapping mapping;
  GRAPHDB_ASSIGN_OR_RETURN(mapping.mapped_, batch_->Add(bytes));
  mapping.files_ = &files_;
  mapping.size_ = bytes.size();
  mapping.checksum_ = Crc32c(bytes);
  pending_.push_back({&owner, std::move(mapping), std::move(move_arrays)});
  pending_bytes_ += bytes.size();
  return pending_bytes_ < kBlockBatchBytesMax ? absl::OkStatus() : Finish();
}

absl::Status Pager::Finish() {
  const std::unique_ptr<BlockBatch> batch = std::move(batch_);
  std::vector<Pending> blocks = std::exchange(pending_, {});
  pending_bytes_ = 0;
  if (blocks.empty()) return absl::OkStatus();
  absl::Status written = batch->AwaitWriteBack();
  if (!written.ok() && !GRAPHDB_MUTANT("rule-R5.checks-write-back")) {
    GRAPHDB_COVER("image.write_back_failed");
    if (absl::IsDataLoss(written)) files_.NoteDamage(written.message());
    return written;
  }
  for (Pending& block : blocks) {
    block.move_arrays(block.mapping.mapped_.get());
    *block.owner = std::move(block.mapping);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::env
