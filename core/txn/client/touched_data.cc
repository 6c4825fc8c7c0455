#include "core/txn/client/touched_data.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/storage/element_keys.h"

namespace graphdb::txn {
namespace {

constexpr size_t kFewKeys = ReadSet::kFewKeys;
constexpr size_t kReservedValueBytesMax = 1'024;

// Rule T11: each shard is asked about all that the transaction relies on there.
void CheckRefreshIsComplete(const TransactionView& view, const ShardRequests& requests) {
  const shard::ShardMap& map = view.client().map();
  std::set<absl::string_view> keys;
  ReadSet::Ranges ranges;
  size_t searched_shards = 0;
  for (const auto& [shard, request] : requests) {
    const v1::ReadRequest& read = request.read();
    GRAPHDB_CHECK_EQ(read.unchanged_since(), view.snapshot.ts().value());
    keys.insert(read.keys().begin(), read.keys().end());
    for (const v1::ReadRange& asked : read.ranges()) {
      ranges.emplace(asked.range().begin(), asked.range().end());
    }
    searched_shards += read.filters().empty() ? 0 : 1;
  }
  for (const std::string& key : view.reads.keys()) {
    GRAPHDB_CHECK(keys.contains(key)) << "a refresh omits " << storage::DescribeKey(key);
  }
  for (const auto& [key, write] : view.writes.entries()) {
    GRAPHDB_CHECK(write.create || keys.contains(key))
        << "a refresh omits the written " << storage::DescribeKey(key);
  }
  GRAPHDB_CHECK(ranges == view.reads.ranges()) << "a refresh omits a range that was read";
  GRAPHDB_CHECK_EQ(searched_shards, view.reads.searches().empty() ? 0 : map.shards().size())
      << "a refresh omits a search";
}

}  // namespace

Footprints FootprintsOf(const TransactionView& view) {
  const shard::ShardMap& map = view.client().map();
  Footprints footprints;
  footprints.AddFilters(map, view.reads.Filters());
  for (const auto& [begin, end] : view.reads.ranges()) footprints.AddRange(map, begin, end);
  for (const std::string& key : view.reads.keys()) footprints.AddRead(map, key);
  for (const auto& [key, write] : view.writes.entries()) {
    footprints.AddWrite(map, key, !write.value.has_value());
  }
  return footprints;
}

// A unique key that was found free is written only at the commit, if the statement has taken it.
std::vector<std::string> KeysOfStep(TransactionView& view) {
  std::vector<std::string> keys;
  for (const auto& [entry, before] : view.writes.step().replaced) {
    if (keys.size() == kFewKeys) break;
    if (!entry->second.create) keys.push_back(entry->first);
  }
  if (view.reads.step().keys.size() > kFewKeys) return keys;
  for (const auto& key : view.reads.step().keys) {
    if (!storage::IsUniqueKey(*key)) continue;
    const std::optional<std::string>* const known = view.snapshot.cache().FindKey(*key);
    if (known != nullptr && !known->has_value()) keys.push_back(*key);
  }
  return keys;
}

Footprints FootprintsOfStep(TransactionView& view) {
  const shard::ShardMap& map = view.client().map();
  const ReadSet::Step& step = view.reads.step();
  const auto& written = view.writes.step().replaced;
  Footprints footprints;
  footprints.AddFilters(map, view.reads.searches().Recent());
  // What it creates matters to a rival that looks for the same, as in MERGE.
  const bool merges = written.size() <= kFewKeys && !(footprints.empty() && step.ranges.empty());
  std::set<std::string> wanted;
  for (std::string& key : KeysOfStep(view)) wanted.insert(std::move(key));
  // A contended statement that updates nothing reads what a later one updates. If two transactions
  // shared such nodes, one of them would have to fail.
  if (view.writes.step().updates == 0 && step.nodes.size() <= kFewKeys) {
    wanted.insert(step.nodes.begin(), step.nodes.end());
  }
  for (const std::string& key : wanted) {
    if (view.writes.Find(key) == nullptr) footprints.AddWrite(map, key, /*tombstone=*/false);
  }
  for (size_t i = 0; i < std::min(written.size(), Footprints::kItemsMax); ++i) {
    const auto& [key, write] = *written[i].first;
    if (write.create && !merges) continue;
    v1::TxnWrite* const added = footprints.AddWrite(map, key, !write.value.has_value());
    if (added == nullptr || !write.create || !write.value.has_value()) continue;
    if (write.value->size() <= kReservedValueBytesMax) added->set_value(*write.value);
  }
  for (size_t i = 0; i < std::min(step.keys.size(), Footprints::kItemsMax); ++i) {
    const std::string& key = *step.keys[i];
    if (view.writes.Find(key) == nullptr && !wanted.contains(key)) footprints.AddRead(map, key);
  }
  std::map<std::string, std::string> ranges;
  for (size_t i = 0; i < std::min(step.ranges.size(), Footprints::kItemsMax); ++i) {
    ranges.insert(*step.ranges[i].first);
  }
  for (const auto& [begin, end] : ranges) footprints.AddRange(map, begin, end);
  return footprints;
}

ShardRequests RefreshRequests(const TransactionView& view, Timestamp to) {
  const shard::ShardMap& map = view.client().map();
  std::map<ShardId, v1::ReadRequest> reads;
  const auto read_of = [&](const std::string& key) -> v1::ReadRequest& {
    return reads[map.ShardOf(storage::SlotOfKey(key))];
  };
  for (const std::string& key : view.reads.keys()) read_of(key).add_keys(key);
  for (const auto& [key, write] : view.writes.entries()) {
    if (!write.create && !view.reads.keys().contains(key)) read_of(key).add_keys(key);
  }
  for (const auto& [begin, end] : view.reads.ranges()) {
    if (GRAPHDB_MUTANT("rule-T11.refreshes-ranges")) break;
    v1::KeyRange* const range = read_of(begin).add_ranges()->mutable_range();
    range->set_begin(begin);
    range->set_end(end);
  }
  for (const v1::NodeFilter& filter : view.reads.Filters()) {
    for (const shard::ShardEntry& entry : map.shards()) *reads[entry.shard].add_filters() = filter;
  }
  ShardRequests requests;
  for (auto& [shard, read] : reads) {
    read.set_read_ts(to.value());
    read.set_unchanged_since(view.snapshot.ts().value());
    *requests.emplace_back(shard, v1::ShardRequest()).second.mutable_read() = std::move(read);
  }
  if (CostlyChecksEnabled()) CheckRefreshIsComplete(view, requests);
  return requests;
}

}  // namespace graphdb::txn
