#include "core/cluster/statement/memory_budget.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace graphdb::cluster::statement {
namespace {

constexpr uint64_t kSmallRequestBytesMax = 1u << 20;
constexpr uint64_t kShareOfSmallRequests = 8;

}  // namespace

uint64_t MemoryBudget::LimitFor(uint64_t size) const {
  const uint64_t share = bytes_ / kShareOfSmallRequests;
  return size <= std::min(kSmallRequestBytesMax, share) ? bytes_ : bytes_ - share;
}

uint64_t MemoryBudget::Add(int64_t bytes) {
  return static_cast<uint64_t>(workers_ != nullptr ? workers_->AddReservedBytes(bytes)
                                                   : reserved_ += bytes);
}

absl::Status MemoryBudget::Exceeded() const {
  return absl::ResourceExhaustedError(absl::StrCat(
      "limit query.memory_budget (", bytes_, " bytes for all requests of this node) is exceeded; ",
      "narrow the statement, run it when fewer others are running, or raise the budget"));
}

absl::Status Reservation::Hold(Part part, uint64_t bytes) {
  uint64_t& size = parts_[static_cast<size_t>(part)];
  const uint64_t held = held_ - size + bytes;
  const uint64_t wanted = (held + kStepBytes - 1) / kStepBytes * kStepBytes;
  if (wanted > reserved_) {
    const auto more = static_cast<int64_t>(wanted - reserved_);
    const uint64_t limit = budget_.LimitFor(wanted);
    // Looking first keeps a hopeless request from crowding out others for a moment.
    refused_ = budget_.reserved() + (wanted - reserved_) > limit;
    if (refused_) return budget_.Exceeded();
    const uint64_t sum = budget_.Add(more);
    refused_ = sum > limit;
    if (refused_) {
      budget_.Add(-more);
      return budget_.Exceeded();
    }
    reserved_ = wanted;
    peak_ = std::max(peak_, wanted);
    node_peak_ = std::max(node_peak_, sum);
  } else if (wanted + kStepBytes < reserved_) {
    budget_.Add(-static_cast<int64_t>(reserved_ - wanted));
    reserved_ = wanted;
  }
  size = bytes;
  held_ = held;
  return absl::OkStatus();
}

uint64_t Reservation::Spare() const {
  const uint64_t limit = budget_.LimitFor(UINT64_MAX);
  return limit - std::min(limit, budget_.reserved());
}

void Reservation::ReleaseAll() {
  budget_.Add(-static_cast<int64_t>(reserved_));
  parts_ = {};
  held_ = 0;
  reserved_ = 0;
}

}  // namespace graphdb::cluster::statement
