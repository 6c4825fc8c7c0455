#include "core/cypher/runtime/spill/spill.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace graphdb::cypher {
namespace {

// A sorter has this fraction of the memory that the statement may use.
constexpr size_t kSorterDivisor = 8;
constexpr size_t kSorterBytesMin = 64u << 10;
constexpr size_t kSorterBytesMax = 32u << 20;
constexpr uint64_t kBytesPerDiskCheck = 1u << 20;
constexpr size_t kSorterEntryBytes = 8;
// A row takes up to about so many times as much memory as it has bytes.
constexpr size_t kDecodedGrowth = 8;

// The fault is the node's, so another node or a later attempt may succeed.
absl::Status OfTemporaryFile(const absl::Status& status) {
  if (status.ok()) return status;
  return absl::UnavailableError(
      absl::StrCat("cannot keep the statement's rows on disk: ", status.message()));
}

}  // namespace

Task<std::unique_ptr<Spill>> Spill::Begin(ExecutionContext& context) {
  auto spill = std::make_unique<Spill>(context, std::make_shared<RowCodec>(context));
  context.spilled.refusal = co_await spill->Open();
  if (!context.spilled.refusal.ok()) co_return nullptr;
  context.NoteSpill();
  co_return spill;
}

Spill::~Spill() {
  context_.spilled.buffer_bytes -= buffer_bytes_;
  context_.spilled.disk_bytes -= disk_bytes_;
}

Task<absl::Status> Spill::Open() {
  SpillSpace& space = *context_.options().spill;
  const size_t share =
      std::min<size_t>(context_.MemoryAllowed() / kSorterDivisor, space.SpareMemory() / 2);
  const size_t bytes = std::clamp(share, kSorterBytesMin, kSorterBytesMax);
  GRAPHDB_CO_ASSIGN_OR_RETURN(sorter_, co_await space.NewSorter(bytes));
  context_.spilled.buffer_bytes += buffer_bytes_ = bytes;
  co_return absl::OkStatus();
}

Task<absl::Status> Spill::Pace() {
  if (sorter_ == nullptr) GRAPHDB_CO_RETURN_IF_ERROR(co_await Open());
  if (disk_bytes_ - checked_bytes_ >= kBytesPerDiskCheck) {
    checked_bytes_ = disk_bytes_;
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await context_.options().spill->CheckDisk(context_.spilled.disk_bytes));
  }
  batch_rows_ = batch_bytes_ = 0;
  co_return co_await context_.Work(context_.limits().yield_rows);
}

absl::Status Spill::Add(absl::string_view key, uint64_t number, KeyColumns columns, size_t row,
                        int64_t weight) {
  new_row_.clear();
  GRAPHDB_RETURN_IF_ERROR(codec_->Encode(columns, row, weight, &new_row_));
  return Put(key, number);
}

absl::Status Spill::Put(absl::string_view key, uint64_t number) {
  new_key_.assign(key.data(), key.size());
  PutBig64(&new_key_, number);
  const size_t bytes = kSorterEntryBytes + new_key_.size() + new_row_.size();
  disk_bytes_ += bytes;
  context_.spilled.disk_bytes += bytes;
  return OfTemporaryFile(sorter_->Add(new_key_, new_row_));
}

Task<absl::Status> Spill::Finish() {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Pace());
  co_return Arrive(sorter_->Finish());
}

absl::Status Spill::Arrive(const absl::Status& moved) {
  valid_ = moved.ok() && sorter_->Valid();
  if (!valid_) {
    context_.spilled.buffer_bytes -= std::exchange(buffer_bytes_, 0);
    context_.spilled.disk_bytes -= std::exchange(disk_bytes_, 0);
    checked_bytes_ = 0;
    return OfTemporaryFile(moved);
  }
  key_ = sorter_->key();
  row_ = sorter_->value();
  key_.remove_suffix(sizeof(uint64_t));
  return absl::OkStatus();
}

absl::Status Spill::Skip() {
  ++batch_rows_;
  batch_bytes_ += row_.size();
  return Arrive(sorter_->Next());
}

absl::Status Spill::Take(Columns* out) {
  GRAPHDB_RETURN_IF_ERROR(codec_->Decode(row_, out));
  return Skip();
}

absl::Status Spill::MoveTo(Spill& sibling, absl::string_view new_key) {
  sibling.new_row_.assign(row_.data(), row_.size());
  GRAPHDB_RETURN_IF_ERROR(sibling.Put(new_key, number()));
  return Skip();
}

bool Spill::BatchIsFull() const {
  return batch_rows_ >= context_.limits().batch_rows ||
         batch_bytes_ * kDecodedGrowth > context_.buffer_bytes();
}

Task<absl::Status> Spill::TakeBatch(size_t width, Columns* out) {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Pace());
  out->Reset(width);
  while (Valid() && !BatchIsFull()) GRAPHDB_CO_RETURN_IF_ERROR(Take(out));
  co_return absl::OkStatus();
}

}  // namespace graphdb::cypher
