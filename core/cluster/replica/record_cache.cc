#include "core/cluster/replica/record_cache.h"

#include <algorithm>
#include <cstdint>
#include <set>

#include "absl/strings/match.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/env/empty_iterator.h"
#include "core/storage/element_keys.h"

namespace graphdb::cluster {
namespace {

constexpr Threshold kCachedSeries{"cached-series", RecordCache::kSeriesMax};
constexpr Threshold kCachedRecords{"cached-records", RecordCache::kRecordsMax};
constexpr size_t kShardHeadBytes = storage::kKeyHeadBytes + 2;
constexpr size_t kNumberBytes = 8;

bool IsOfSeries(absl::string_view key) {
  if (key.size() == kShardHeadBytes + kNumberBytes) {
    return storage::TagOfKey(key) == storage::Tag::kTxnRecord;  // slot and start timestamp
  }
  // The others end with a session and a sequence.
  if (key.size() <= kShardHeadBytes + 2 * kNumberBytes) return false;
  if (storage::TagOfKey(key) != storage::Tag::kShardMeta) return false;
  key.remove_prefix(kShardHeadBytes);
  key.remove_suffix(2 * kNumberBytes);
  return key == "dedupe/" || key == "fence/";
}

absl::string_view SeriesOf(absl::string_view key) {
  return key.substr(0, key.size() - kNumberBytes);
}

uint64_t NumberOf(absl::string_view key) {
  return LoadBig64(key.data() + key.size() - kNumberBytes);
}

bool IsCached(absl::string_view key) {
  if (key.size() < kShardHeadBytes) return false;
  switch (storage::TagOfKey(key)) {
    case storage::Tag::kShardMeta:
      return key.substr(kShardHeadBytes) == "state" ||
             absl::StartsWith(key.substr(kShardHeadBytes), "dropped/") ||
             absl::StartsWith(key.substr(kShardHeadBytes), "indexes/");
    case storage::Tag::kFilterIntent:
      return key.size() == kShardHeadBytes;
    case storage::Tag::kCount:
      return true;
    default:
      return false;
  }
}

}  // namespace

std::unique_ptr<env::KvIterator> RecordCache::Iterate(absl::string_view lower,
                                                      absl::string_view upper) const {
  if (unused_ids_.IsAbsent(engine_, lower, upper)) return std::make_unique<env::EmptyIterator>();
  return engine_.Iterate(lower, upper);
}

absl::StatusOr<std::optional<std::string>> RecordCache::Get(absl::string_view key) const {
  if (IsOfSeries(key)) return GetOfSeries(key);
  if (!IsCached(key)) return engine_.Get(key);
  if (const std::optional<std::string>* const known = records_.Find(key)) return *known;
  absl::StatusOr<std::optional<std::string>> value = engine_.Get(key);
  if (records_.size() == kCachedRecords()) records_.Clear();
  if (value.ok()) records_.Insert(std::string(key), *value);
  return value;
}

bool RecordCache::Contradicts(absl::string_view key, absl::string_view value) const {
  if (unused_ids_.Denies(key)) return true;
  if (const std::optional<std::string>* const known = records_.Find(key)) return *known != value;
  const auto* const absent_from = IsOfSeries(key) ? absent_from_.Find(SeriesOf(key)) : nullptr;
  return absent_from != nullptr && absent_from->has_value() && NumberOf(key) >= **absent_from;
}

// A range search costs more than a lookup, so it waits for the second use of a series.
absl::StatusOr<std::optional<std::string>> RecordCache::GetOfSeries(absl::string_view key) const {
  std::optional<uint64_t>* const absent_from = absent_from_.Find(SeriesOf(key));
  if (absent_from == nullptr) {
    if (absent_from_.size() == kCachedSeries()) absent_from_.Clear();
    absent_from_.Insert(std::string(SeriesOf(key)), std::nullopt);
    return engine_.Get(key);
  }
  if (!absent_from->has_value()) {
    const std::string end = std::string(SeriesOf(key)).append(kNumberBytes + 1, '\xff');
    const std::unique_ptr<env::KvIterator> later = engine_.Iterate(key, end);
    if (!later->Valid() && later->status().ok()) *absent_from = NumberOf(key);
  }
  if (absent_from->has_value() && NumberOf(key) >= **absent_from) return std::nullopt;
  return engine_.Get(key);
}

void RecordCache::NoteInSeries(absl::string_view key) {
  std::optional<uint64_t>* const absent_from = absent_from_.Find(SeriesOf(key));
  if (absent_from == nullptr || !absent_from->has_value()) return;
  if (NumberOf(key) == UINT64_MAX) {
    absent_from->reset();
  } else if (!GRAPHDB_MUTANT("storage.absent-after-write")) {
    *absent_from = std::max(**absent_from, NumberOf(key) + 1);
  }
}

void RecordCache::Clear() {
  records_.Clear();
  absent_from_.Clear();
  unused_ids_.Clear();
}

absl::Status RecordCache::Write(ShardId shard, LogIndex index, env::KvBatch batch) {
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind == env::KvBatch::Kind::kPut) unused_ids_.NotePut(op.key, op.value);
    if (op.kind == env::KvBatch::Kind::kDeleteRange) {
      if (!GRAPHDB_MUTANT("storage.records-survive-range")) records_.Clear();
    } else if (IsOfSeries(op.key)) {
      if (op.kind == env::KvBatch::Kind::kPut) NoteInSeries(op.key);
    } else if (auto* const known = IsCached(op.key) ? records_.Find(op.key) : nullptr) {
      *known = op.kind == env::KvBatch::Kind::kPut ? std::optional(op.value) : std::nullopt;
    }
  }
  if (CostlyChecksEnabled()) {
    GRAPHDB_CHECK(records_.size() <= kCachedRecords() && absent_from_.size() <= kCachedSeries());
    std::set<absl::string_view> later;
    for (auto op = batch.ops().rbegin(); op != batch.ops().rend(); ++op) {
      if (op->kind == env::KvBatch::Kind::kDeleteRange) {
        GRAPHDB_CHECK_EQ(records_.size(), 0u);
      } else if ((IsCached(op->key) || IsOfSeries(op->key)) && later.insert(op->key).second) {
        const std::optional<std::string>* const known = records_.Find(op->key);
        GRAPHDB_CHECK(op->kind == env::KvBatch::Kind::kPut
                          ? !Contradicts(op->key, op->value)
                          : known == nullptr || !known->has_value())
            << storage::DescribeKey(op->key);
      }
    }
  }
  dead_spans_.OnBatch(batch);
  absl::Status status = engine_.Write(shard, index, std::move(batch));
  if (!status.ok()) Clear();
  return status;
}

}  // namespace graphdb::cluster
