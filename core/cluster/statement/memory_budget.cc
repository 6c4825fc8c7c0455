#include "core/cluster/statement/memory_budget.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace graphdb::cluster::statement {
namespace {

constexpr uint64_t kSmallRequestBytesMax = 1u << 20;
constexpr uint64_t kShareOfSmallRequests = 8;
constexpr uint64_t kShareOfMargin = 64;
constexpr uint64_t kMarginBytesMin = 4 * Reservation::kStepBytes;

}  // namespace

uint64_t MemoryBudget::LimitFor(uint64_t size) const {
  const uint64_t share = bytes_ / kShareOfSmallRequests;
  return size <= std::min(kSmallRequestBytesMax, share) ? bytes_ : bytes_ - share;
}

uint64_t MemoryBudget::AttainableFor(uint64_t size) const {
  const uint64_t limit = LimitFor(size);
  return limit - std::min(limit, std::max(bytes_ / kShareOfMargin, kMarginBytesMin));
}

uint64_t MemoryBudget::Add(int64_t bytes) {
  return static_cast<uint64_t>(workers_ != nullptr ? workers_->AddReservedBytes(bytes)
                                                   : reserved_ += bytes);
}

absl::Status MemoryBudget::Exceeded() const {
  return absl::ResourceExhaustedError(
      absl::StrCat("limit query.memory_budget (", bytes_, " bytes for all requests of this node) ",
                   "is exceeded; narrow the statement, or raise the budget"));
}

bool Reservation::Resize(uint64_t bytes) {
  const uint64_t wanted = (bytes + kStepBytes - 1) / kStepBytes * kStepBytes;
  if (wanted + kStepBytes < reserved_) {
    budget_.Add(-static_cast<int64_t>(reserved_ - wanted));
    reserved_ = wanted;
  }
  if (wanted <= reserved_) return true;
  const auto more = static_cast<int64_t>(wanted - reserved_);
  const uint64_t limit = budget_.LimitFor(wanted);
  // Looking first keeps a hopeless request from crowding out others for a moment.
  if (budget_.reserved() + (wanted - reserved_) > limit) return false;
  const uint64_t sum = budget_.Add(more);
  if (sum > limit) {
    budget_.Add(-more);
    return false;
  }
  reserved_ = wanted;
  refused_bytes_ = 0;
  peak_ = std::max(peak_, wanted);
  node_peak_ = std::max(node_peak_, sum);
  return true;
}

absl::Status Reservation::Hold(Part part, uint64_t bytes) {
  uint64_t& size = parts_[static_cast<size_t>(part)];
  const uint64_t held = held_ - size + bytes;
  if (!Resize(std::max(held, ahead_))) {
    refused_bytes_ = held;
    if (!crowded_out()) return budget_.Exceeded();
    return absl::UnavailableError(absl::StrCat(
        "other requests are using the memory that this one needs (query.memory_budget is ",
        budget_.bytes(), " bytes); run it again, or raise the budget"));
  }
  size = bytes;
  held_ = held;
  return absl::OkStatus();
}

// The size normally doubles, so the executions that are given up cost less than the last one.
bool Reservation::ReserveAhead(bool takes_the_rest) {
  GRAPHDB_CHECK(crowded_out());
  const uint64_t most = std::max(refused_bytes_, budget_.AttainableFor(UINT64_MAX));
  const uint64_t rest = takes_the_rest ? (reserved_ + Spare()) / kStepBytes * kStepBytes : 0;
  for (const uint64_t wanted : {refused_bytes_ * 4, refused_bytes_ * 2, rest}) {
    const uint64_t bytes = std::min(wanted, most);
    if (bytes < refused_bytes_ || !Resize(std::max(bytes, held_))) continue;
    ahead_ = bytes;
    refused_bytes_ = 0;
    return true;
  }
  return false;
}

void Reservation::TakeOver(const Reservation& before, const Reservation& after) {
  GRAPHDB_CHECK(!after.refused());
  reserved_ = reserved_ + after.reserved_ - before.reserved_;
  ahead_ = after.ahead_;
  refused_bytes_ = 0;
  peak_ = std::max(peak_, after.peak_);
  node_peak_ = std::max(node_peak_, after.node_peak_);
}

void Reservation::ReleaseAhead() {
  if (std::exchange(ahead_, 0) > 0) (void)Resize(held_);  // it shrinks
}

uint64_t Reservation::Spare() const {
  const uint64_t limit = budget_.LimitFor(UINT64_MAX);
  return limit - std::min(limit, budget_.reserved()) + ahead_ - std::min(ahead_, held_);
}

void Reservation::ReleaseAll() {
  budget_.Add(-static_cast<int64_t>(reserved_));
  parts_ = {};
  held_ = 0;
  ahead_ = 0;
  reserved_ = 0;
}

}  // namespace graphdb::cluster::statement
