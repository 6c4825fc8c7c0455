// The part of DistributedTransaction that lets a statement of an explicit transaction run again at
// a later timestamp (rule T11).
#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/storage/element_keys.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/element_searcher.h"
#include "core/txn/client/read_status.h"

namespace graphdb::txn {
namespace {

// A statement that touches at most this many keys of a kind is looked at more closely.
constexpr size_t kFewKeys = 16;
constexpr size_t kReservedValueBytesMax = 1'024;

}  // namespace

void DistributedTransaction::SetSavepoint() {
  if (searcher_ != nullptr) searcher_->KeepRecent();
  savepoint_ = Savepoint{.last_write = last_write_,
                         .write_bytes = write_bytes_,
                         .chosen_keys = chosen_keys_.size(),
                         .unique_reads = unique_reads_,
                         .node_ids = node_ids_.used(),
                         .relationship_ids = relationship_ids_.used()};
}

void DistributedTransaction::NoteSeen(const std::string& key) {
  if (!savepoint_.has_value() || savepoint_->nodes.size() > kFewKeys) return;
  if (storage::TagOfKey(key) == storage::Tag::kNode) savepoint_->nodes.push_back(key);
}

bool DistributedTransaction::AddReadKey(std::string key) {
  NoteSeen(key);
  const auto [entry, fresh] = read_keys_.insert(std::move(key));
  if (fresh && savepoint_.has_value()) savepoint_->keys.push_back(entry);
  return fresh;
}

Task<bool> DistributedTransaction::UndoStep() {
  GRAPHDB_COVER("txn.step_undone");
  Savepoint undone = *std::exchange(savepoint_, std::nullopt);
  if (!GRAPHDB_MUTANT("rule-T11.undoes-writes")) {
    for (auto& [entry, before] : undone.writes) {
      if (before.has_value()) {
        entry->second = *std::move(before);
        NoteWriteForSearches(entry->first);
      } else {
        writes_.erase(entry);
      }
      if (StepIsOver()) co_await Yield();
    }
    last_write_ = undone.last_write;
    write_bytes_ = undone.write_bytes;
  }
  for (const auto& key : undone.keys) {
    read_keys_.erase(key);
    if (StepIsOver()) co_await Yield();
  }
  for (; !undone.ranges.empty(); undone.ranges.pop_back()) {
    auto& [entry, end] = undone.ranges.back();
    entry->second = std::move(end);
    if (entry->second.empty()) read_ranges_.erase(entry);
    if (StepIsOver()) co_await Yield();
  }
  chosen_keys_.resize(undone.chosen_keys);
  unique_reads_ = undone.unique_reads;
  node_ids_.RewindTo(undone.node_ids);
  relationship_ids_.RewindTo(undone.relationship_ids);
  if (searcher_ != nullptr) searcher_->ForgetRecent();
  co_return true;
}

void DistributedTransaction::ReuseIdsOf(const DistributedTransaction& earlier) {
  node_ids_ = earlier.node_ids_;
  node_ids_.RewindTo(0);
  relationship_ids_ = earlier.relationship_ids_;
  relationship_ids_.RewindTo(0);
}

// A unique key that was found free is written only at the commit, if the statement has taken it.
std::vector<std::string> DistributedTransaction::KeysOfStep() {
  std::vector<std::string> keys;
  for (const auto& [entry, before] : savepoint_->writes) {
    if (keys.size() == kFewKeys) break;
    if (!entry->second.create) keys.push_back(entry->first);
  }
  if (savepoint_->keys.size() > kFewKeys) return keys;
  for (const auto& key : savepoint_->keys) {
    if (!storage::IsUniqueKey(*key)) continue;
    const std::optional<std::string>* const known = cache_.FindKey(*key);
    if (known != nullptr && !known->has_value()) keys.push_back(*key);
  }
  return keys;
}

Footprints DistributedTransaction::FootprintsOfStep() {
  const shard::ShardMap& map = manager_.client().map();
  const Savepoint& step = *savepoint_;
  Footprints footprints;
  if (searcher_ != nullptr) footprints.AddFilters(map, searcher_->RecentFilters());
  // What it creates matters to a rival that looks for the same, as in MERGE.
  const bool merges =
      step.writes.size() <= kFewKeys && !(footprints.empty() && step.ranges.empty());
  std::set<std::string> wanted;
  for (std::string& key : KeysOfStep()) wanted.insert(std::move(key));
  // A contended statement that updates nothing reads what a later one updates. If two transactions
  // shared such nodes, one of them would have to fail.
  if (step.updates == 0 && step.nodes.size() <= kFewKeys) {
    wanted.insert(step.nodes.begin(), step.nodes.end());
  }
  for (const std::string& key : wanted) {
    if (!writes_.contains(key)) footprints.AddWrite(map, key, /*tombstone=*/false);
  }
  for (size_t i = 0; i < std::min(step.writes.size(), Footprints::kItemsMax); ++i) {
    const auto& [key, write] = *step.writes[i].first;
    if (write.create && !merges) continue;
    v1::TxnWrite* const added = footprints.AddWrite(map, key, !write.value.has_value());
    if (added == nullptr || !write.create || !write.value.has_value()) continue;
    if (write.value->size() <= kReservedValueBytesMax) added->set_value(*write.value);
  }
  for (size_t i = 0; i < std::min(step.keys.size(), Footprints::kItemsMax); ++i) {
    const std::string& key = *step.keys[i];
    if (!writes_.contains(key) && !wanted.contains(key)) footprints.AddRead(map, key);
  }
  std::map<std::string, std::string> ranges;
  for (size_t i = 0; i < std::min(step.ranges.size(), Footprints::kItemsMax); ++i) {
    ranges.insert(*step.ranges[i].first);
  }
  for (const auto& [begin, end] : ranges) footprints.AddRange(map, begin, end);
  return footprints;
}

std::vector<std::pair<ShardId, v1::ShardRequest>> DistributedTransaction::RefreshRequests(
    Timestamp to) const {
  const shard::ShardMap& map = manager_.client().map();
  std::map<ShardId, v1::ReadRequest> reads;
  const auto read_of = [&](const std::string& key) -> v1::ReadRequest& {
    return reads[map.ShardOf(storage::SlotOfKey(key))];
  };
  for (const std::string& key : read_keys_) read_of(key).add_keys(key);
  for (const auto& [key, write] : writes_) {
    if (!write.create && !read_keys_.contains(key)) read_of(key).add_keys(key);
  }
  for (const auto& [begin, end] : read_ranges_) {
    v1::KeyRange* const range = read_of(begin).add_ranges()->mutable_range();
    range->set_begin(begin);
    range->set_end(end);
  }
  for (const v1::NodeFilter& filter : ReadFilters()) {
    for (const shard::ShardEntry& entry : map.shards()) *reads[entry.shard].add_filters() = filter;
  }
  std::vector<std::pair<ShardId, v1::ShardRequest>> requests;
  for (auto& [shard, read] : reads) {
    read.set_read_ts(to.value());
    read.set_unchanged_since(identity_.start_ts());
    *requests.emplace_back(shard, v1::ShardRequest()).second.mutable_read() = std::move(read);
  }
  return requests;
}

Task<bool> DistributedTransaction::IsUnchangedAt(Timestamp to) {
  const TransactionLimits& limits = manager_.limits();
  if (items() > 2 * limits.one_shard_keys) co_return false;
  if (searcher_ != nullptr && searcher_->hash_bytes() > limits.piece_bytes) co_return false;
  // Nobody writes the keys of a removed set, so they would seem unchanged.
  if (unique_reads_ > 0) {
    const absl::StatusOr<bool> loaded = co_await LoadSchema();
    if (!loaded.ok() || identity_.start_ts() < schema_->keys_removed_at()) co_return false;
  }
  const std::vector<absl::StatusOr<v1::ShardResponse>> answers =
      co_await SendAll(manager_.client(), RefreshRequests(to));
  co_return std::all_of(answers.begin(), answers.end(), [](const auto& answer) {
    return ReadStatus(answer).ok() && answer->read().unchanged();
  });
}

Task<bool> DistributedTransaction::MoveTo(TimestampBlock block) {
  if (!GRAPHDB_MUTANT("rule-T11.refreshes-reads")) {
    const bool unchanged = co_await IsUnchangedAt(block.first);
    if (!unchanged) co_return false;
  }
  GRAPHDB_COVER("txn.refreshed");
  identity_.set_start_ts(block.first.value());
  spare_timestamps_ = block.spares;
  schema_ = nullptr;
  if (searcher_ != nullptr) searcher_->SetReadTimestamp(block.first);
  // The check of constraints needs the earlier images of what is updated, which were just verified.
  std::vector<std::pair<std::string, std::string>> images;
  for (const auto& [key, write] : writes_) {
    const std::optional<std::string>* const known = write.create ? nullptr : cache_.FindKey(key);
    if (known != nullptr && known->has_value()) images.emplace_back(key, **known);
  }
  if (!GRAPHDB_MUTANT("rule-T11.clears-cache")) cache_.Clear();
  for (const auto& [key, record] : images) cache_.AddKey(key, &record);
  co_return true;
}

}  // namespace graphdb::txn
