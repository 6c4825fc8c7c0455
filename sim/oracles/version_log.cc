#include "sim/oracles/version_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"
#include "sim/oracles/key_elements.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {

void VersionLog::Add(ShardId shard, LogIndex index, absl::string_view key, Timestamp ts,
                     absl::string_view stored) {
  Version version{shard, index, std::string(key), ts, std::nullopt, std::nullopt};
  if (const size_t* const older = newest_.Find(version.key)) {
    if (versions_[*older].ts == ts) return;  // it is stored again
    version.older = *older;
    versions_[*older].replaced_at = ts;
  }
  if (storage::IsElementKey(key) && !storage::IsTombstone(key, stored).value_or(true)) {
    version.record.emplace(stored.substr(1));
  }
  newest_[version.key] = versions_.size();
  by_timestamp_.emplace(ts, versions_.size());
  shards_[shard].places.push_back(versions_.size());
  versions_.push_back(std::move(version));
}

void VersionLog::ClaimRead(ShardId shard, LogIndex applied, Timestamp ts, ReadData data) {
  claims_.push_back({std::move(data), Timestamp(), ts, shard, applied});
}

void VersionLog::ClaimUnchanged(Timestamp start, Timestamp through, bool commits, ReadData data) {
  claims_.push_back({std::move(data), start, through, std::nullopt, LogIndex(), commits});
}

// An element that matches a search only between the two ends of the interval changes no result.
bool VersionLog::Contradicts(const Version& version, const Claim& claim) const {
  const ReadData& data = claim.data;
  const auto has_key = [&](const storage::KeyRange& range) { return range.Contains(version.key); };
  if (std::ranges::binary_search(data.keys, version.key)) return true;
  if (std::ranges::any_of(data.ranges, has_key)) return true;
  if (data.filters.empty() || !storage::IsElementKey(version.key)) return false;
  const shard::NodeFilters filters(data.filters.begin(), data.filters.end());
  const auto matches = [&filters](const Version& one) {
    return one.record && shard::RecordMatches(filters, one.key, *one.record).value_or(false);
  };
  if (version.replaced_at > claim.through && matches(version)) return true;
  if (!version.older.has_value()) return false;
  const Version& older = versions_[*version.older];
  return (claim.shard ? older.index <= claim.applied : older.ts <= claim.after) && matches(older);
}

MaybeViolation VersionLog::JudgeRead(const Claim& claim) const {
  const auto found = shards_.find(*claim.shard);
  if (found == shards_.end()) return std::nullopt;
  const ShardLog& log = found->second;
  const auto unseen = std::ranges::partition_point(
      log.places, [&](size_t place) { return versions_[place].index <= claim.applied; });
  for (size_t i = unseen - log.places.begin();
       i < log.places.size() && log.lowest[i] <= claim.through; ++i) {
    const Version& version = versions_[log.places[i]];
    if (version.ts > claim.through || !Contradicts(version, claim)) continue;
    return Mismatch(
        "read-result",
        absl::StrCat(GroupName(version.shard), " answered a read at ", TimestampText(claim.through),
                     " that depends on ", storage::DescribeKey(version.key)),
        absl::StrCat("the version of ", TimestampText(version.ts), ", which index ",
                     version.index.value(), " stores"),
        absl::StrCat("the state at index ", claim.applied.value()),
        {.groups = {version.shard},
         .index = version.index,
         .elements = ElementsOfKey(version.key)});
  }
  return std::nullopt;
}

MaybeViolation VersionLog::JudgeUnchanged(const Claim& claim) const {
  for (auto it = by_timestamp_.upper_bound(claim.after);
       it != by_timestamp_.end() && it->first <= claim.through; ++it) {
    const Version& version = versions_[it->second];
    if (!Contradicts(version, claim)) continue;
    const Timestamp to = claim.commits ? claim.through.Next() : claim.through;
    return Mismatch(
        "refresh",
        absl::StrCat("transaction ", claim.after.value(), " read ",
                     storage::DescribeKey(version.key),
                     claim.commits ? " and committed at " : " and moved to ", TimestampText(to)),
        "no write in between", "a version of " + TimestampText(version.ts),
        {.groups = {version.shard},
         .index = version.index,
         .txn = claim.commits ? claim.after : to,
         .elements = ElementsOfKey(version.key)});
  }
  return std::nullopt;
}

MaybeViolation VersionLog::Judge(size_t count) {
  for (auto& [shard, log] : shards_) {
    log.lowest.resize(log.places.size());
    Timestamp lowest = kMaxTimestamp;
    for (size_t i = log.places.size(); i-- > 0;) {
      log.lowest[i] = lowest = std::min(lowest, versions_[log.places[i]].ts);
    }
  }
  MaybeViolation violation;
  for (size_t i = 0; i < count && !violation; ++i) {
    Claim& claim = claims_[i];
    std::ranges::sort(claim.data.keys);
    violation = claim.shard.has_value() ? JudgeRead(claim) : JudgeUnchanged(claim);
  }
  claims_.erase(claims_.begin(), claims_.begin() + static_cast<ptrdiff_t>(count));
  return violation;
}

}  // namespace graphdb::sim
