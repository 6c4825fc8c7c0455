#include "core/txn/client/read_set.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/storage/element_keys.h"

namespace graphdb::txn {
namespace {

constexpr size_t kOneEntryReadKeys = 100'000;
constexpr size_t kOneEntryReadRanges = 10'000;

}  // namespace

absl::Status ReadSet::AddKey(const std::string& key) {
  if (!validated_) return absl::OkStatus();
  Insert(key);
  return CheckLimit(manager_.client(), "txn.read_keys_max", keys_.size() - unique_keys_,
                    manager_.limits().read_keys_max, kOneEntryReadKeys);
}

absl::Status ReadSet::AddRange(storage::KeyRange range) {
  if (!validated_) return absl::OkStatus();
  const auto entry = ranges_.try_emplace(std::move(range.begin)).first;
  if (entry->second < range.end) {
    std::string before = std::exchange(entry->second, std::move(range.end));
    if (step_.has_value()) step_->ranges.emplace_back(entry, std::move(before));
  }
  return CheckLimit(manager_.client(), "txn.read_ranges_max", ranges_.size(),
                    manager_.limits().read_ranges_max, kOneEntryReadRanges);
}

void ReadSet::AddUniqueKey(std::string key) {
  if (validated_ && Insert(std::move(key))) ++unique_keys_;
}

void ReadSet::NoteSeen(const std::string& key) {
  if (!step_.has_value() || step_->nodes.size() > kFewKeys) return;
  if (storage::TagOfKey(key) == storage::Tag::kNode) step_->nodes.push_back(key);
}

bool ReadSet::Insert(std::string key) {
  NoteSeen(key);
  const auto [entry, fresh] = keys_.insert(std::move(key));
  if (fresh && step_.has_value()) step_->keys.push_back(entry);
  return fresh;
}

std::vector<v1::NodeFilter> ReadSet::Filters() const {
  if (!searches_.started() || GRAPHDB_MUTANT("rule-X3.sends-filters")) return {};
  return searches_.All();
}

void ReadSet::SetSavepoint() {
  GRAPHDB_CHECK_SIM(!step_.has_value()) << "the last savepoint was not released";
  searches_.KeepRecent();
  step_ = Step{unique_keys_};
}

Task<void> ReadSet::UndoStep(Pacer& pacer) {
  GRAPHDB_CHECK(step_.has_value()) << "there is no savepoint";
  Step undone = *std::exchange(step_, std::nullopt);
  for (const Keys::iterator& key : undone.keys) {
    keys_.erase(key);
    if (pacer.StepIsOver()) co_await pacer.Yield();
  }
  for (; !undone.ranges.empty(); undone.ranges.pop_back()) {
    auto& [entry, end] = undone.ranges.back();
    entry->second = std::move(end);
    if (entry->second.empty()) ranges_.erase(entry);
    if (pacer.StepIsOver()) co_await pacer.Yield();
  }
  unique_keys_ = undone.unique_keys_before;
  searches_.ForgetRecent();
  if (!CostlyChecksEnabled()) co_return;
  const auto is_unique = [](const std::string& key) { return storage::IsUniqueKey(key); };
  GRAPHDB_CHECK_EQ(static_cast<size_t>(std::ranges::count_if(keys_, is_unique)), unique_keys_);
  for (const auto& [begin, end] : ranges_) GRAPHDB_CHECK(begin < end) << "a range has lost its end";
}

}  // namespace graphdb::txn
