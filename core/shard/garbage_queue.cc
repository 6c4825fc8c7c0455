#include "core/shard/garbage_queue.h"

#include <algorithm>
#include <compare>
#include <memory>
#include <utility>

#include "core/base/coding.h"
#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/cluster_version.h"
#include "core/shard/records.h"

namespace graphdb::shard {
namespace {

constexpr Threshold kGarbageRecordItems{"garbage-record-items", 256};
constexpr size_t kCountedItemsPerRecord = 16;
constexpr Hash128 kGarbageHashKey{0x6772617068646220, 0x6761726261676531};

// The hash tells records of one timestamp apart without a counter. Its highest bit is clear.
struct QueuePosition {
  uint64_t ts = 0;
  uint64_t hash = 0;

  QueuePosition Next() const { return {ts, hash + 1}; }
  friend auto operator<=>(const QueuePosition&, const QueuePosition&) = default;
};

QueuePosition QueueHead(const v1::CollectionState& queue) {
  return {queue.head_ts(), queue.head_hash()};
}

void SetQueueHead(QueuePosition position, v1::CollectionState* queue) {
  queue->set_head_ts(position.ts);
  queue->set_head_hash(position.hash);
}

QueuePosition FirstUncounted(const v1::CollectionState& queue) {
  return {queue.uncounted_ts(), queue.uncounted_hash()};
}

std::string GarbagePrefix(ShardId shard) {
  return storage::ShardKey(storage::Tag::kShardMeta, shard, "garbage/");
}

std::string GarbageKey(ShardId shard, QueuePosition position) {
  std::string key = GarbagePrefix(shard);
  PutBig64(&key, position.ts);
  PutBig64(&key, position.hash);
  return key;
}

absl::StatusOr<QueuePosition> ParseGarbageKey(absl::string_view key, size_t prefix_bytes) {
  ByteReader in(key.substr(prefix_bytes));
  QueuePosition position;
  if (!in.Big64(&position.ts) || !in.Big64(&position.hash) || !in.empty()) {
    return absl::DataLossError("a key in the queue of garbage is malformed");
  }
  return position;
}

}  // namespace

storage::KeyRange GarbageRange(ShardId shard) { return storage::PrefixRange(GarbagePrefix(shard)); }

std::string RetentionClockKey(ShardId shard) {
  return storage::ShardKey(storage::Tag::kShardMeta, shard, "clock");
}

void ScheduleWalk(bool elements, v1::ShardStateRecord* state) {
  v1::CollectionState* const collection = state->mutable_collection();
  // Unique keys sort last, so a walk that is among the elements will see them all.
  const std::string& after = state->collect_after();
  const bool among_elements =
      collection->walk() == v1::CollectionState::ALL_VERSIONS &&
      (after.size() < storage::kKeyHeadBytes ||
       after[storage::kKeyHeadBytes - 1] != static_cast<char>(storage::Tag::kUniqueKey));
  if (among_elements && !elements) return;
  collection->set_walk(elements ? v1::CollectionState::ALL_VERSIONS
                                : v1::CollectionState::UNIQUE_KEYS);
  state->clear_collect_after();
}

absl::StatusOr<Timestamp> ForEachGarbageKey(const env::KvReader& reader, ShardId shard,
                                            const v1::ShardStateRecord& state, Timestamp after,
                                            size_t keys_max,
                                            absl::FunctionRef<void(absl::string_view)> visit) {
  if (state.collect_due() == 0) return kMaxTimestamp;
  const storage::KeyRange range = GarbageRange(shard);
  const QueuePosition first = std::max(QueueHead(state.collection()), {after.value() + 1, 0});
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(GarbageKey(shard, first), range.end);
  v1::GarbageRecord record;
  for (size_t keys = 0; it->Valid(); it->Next(), keys += record.keys().size()) {
    GRAPHDB_ASSIGN_OR_RETURN(const QueuePosition position,
                             ParseGarbageKey(it->key(), range.begin.size()));
    if (keys >= keys_max && position.ts > after.value()) return after;
    after = Timestamp(position.ts);
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("garbage record", it->value(), &record));
    for (const std::string& key : record.keys()) {
      GRAPHDB_RETURN_IF_ERROR(storage::LogicalKeyLength(key).status());
      visit(key);
    }
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  return kMaxTimestamp;
}

bool GarbageQueue::Add(std::vector<storage::GarbageItem> items, LogIndex returned_by) {
  // Equal records replace each other. The items of a key that wait for a build all get the same
  // timestamp, but each stands for one version.
  const bool keeps_equal = returned_by != LogIndex() && FeaturesOf(*state_).whole_builds &&
                           !GRAPHDB_MUTANT("rule-L5.keeps-equal-items");
  const auto by_time = [](const auto& a, const auto& b) { return a.ts < b.ts; };
  if (!std::is_sorted(items.begin(), items.end(), by_time)) {
    std::stable_sort(items.begin(), items.end(), by_time);
  }
  bool changed = false;
  for (size_t i = 0; i < items.size();) {
    const size_t end = std::min(items.size(), i + kGarbageRecordItems());
    v1::GarbageRecord record;
    std::string hashed;
    for (; i < end; ++i) {
      PutVarint64(&hashed, items[i].ts.value());
      record.add_keys(std::move(items[i].key));
    }
    std::string value = EncodeRecord(record);
    hashed.append(value);
    if (keeps_equal) {
      PutBig64(&hashed, returned_by.value());
      PutBig64(&hashed, end);
    }
    const QueuePosition position{items[end - 1].ts.value(),
                                 KeyedHash128(kGarbageHashKey, hashed).low >> 1};
    batch_->Put(GarbageKey(shard_, position), std::move(value));
    const v1::CollectionState& queue = state_->collection();
    if (position < FirstUncounted(queue)) {
      state_->mutable_collection()->set_backlog(queue.backlog() + record.keys().size());
      changed = true;
    }
    if (position < QueueHead(queue) && !GRAPHDB_MUTANT("rule-L5.head-moves-back")) {
      SetQueueHead(position, state_->mutable_collection());
      changed = true;
    }
    if (state_->collect_due() == 0 || position.ts < state_->collect_due()) {
      state_->set_collect_due(position.ts);
      changed = true;
    }
  }
  return changed;
}

absl::StatusOr<std::vector<storage::GarbageItem>> GarbageQueue::Take(Timestamp floor,
                                                                     size_t items_min) {
  v1::CollectionState* const queue = state_->mutable_collection();
  const storage::KeyRange range = GarbageRange(shard_);
  const std::unique_ptr<env::KvIterator> it =
      reader_.Iterate(GarbageKey(shard_, QueueHead(*queue)), range.end);
  std::vector<storage::GarbageItem> items;
  v1::GarbageRecord record;
  for (; it->Valid(); it->Next()) {
    GRAPHDB_ASSIGN_OR_RETURN(const QueuePosition position,
                             ParseGarbageKey(it->key(), range.begin.size()));
    if (position.ts > floor.value() || items.size() >= items_min) {
      state_->set_collect_due(position.ts);
      return items;
    }
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("garbage record", it->value(), &record));
    for (std::string& key : *record.mutable_keys()) {
      if (!storage::ParseLogicalKey(key).ok()) {
        return absl::DataLossError("a record in the queue of garbage names a malformed key");
      }
      items.push_back({std::move(key), Timestamp(position.ts)});
    }
    if (position < FirstUncounted(*queue)) {
      const uint64_t taken = record.keys().size();
      queue->set_backlog(queue->backlog() - std::min(queue->backlog(), taken));
    }
    batch_->Delete(std::string(it->key()));
    SetQueueHead(position.Next(), queue);
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  state_->clear_collect_due();
  queue->clear_backlog();  // A record that was stored twice has been counted twice.
  return items;
}

absl::StatusOr<bool> GarbageQueue::Count(size_t records_max) {
  v1::CollectionState* const queue = state_->mutable_collection();
  QueuePosition next = std::max(FirstUncounted(*queue), QueueHead(*queue));
  const QueuePosition end{queue->count_through() + 1, 0};
  if (end <= next || state_->collect_due() == 0) return false;
  const size_t prefix_bytes = GarbagePrefix(shard_).size();
  const std::unique_ptr<env::KvIterator> it =
      reader_.Iterate(GarbageKey(shard_, next), GarbageKey(shard_, end));
  v1::GarbageRecord record;
  size_t items = 0;
  for (size_t records = 0;
       it->Valid() && records < records_max && items < records_max * kCountedItemsPerRecord;
       it->Next(), ++records) {
    GRAPHDB_ASSIGN_OR_RETURN(const QueuePosition position,
                             ParseGarbageKey(it->key(), prefix_bytes));
    GRAPHDB_RETURN_IF_ERROR(ParseRecord("garbage record", it->value(), &record));
    items += record.keys().size();
    next = position.Next();
  }
  GRAPHDB_RETURN_IF_ERROR(it->status());
  if (!it->Valid()) next = end;
  queue->set_backlog(queue->backlog() + items);
  queue->set_uncounted_ts(next.ts);
  queue->set_uncounted_hash(next.hash);
  return it->Valid();
}

void BeginGarbageQueue(v1::ShardStateRecord* state) {
  const bool has_garbage = state->collect_due() != 0 || !state->collect_after().empty();
  state->clear_collect_due();
  state->clear_collect_after();
  if (has_garbage && !GRAPHDB_MUTANT("rule-L5.walks-at-upgrade")) {
    ScheduleWalk(/*elements=*/true, state);
  }
}

}  // namespace graphdb::shard
