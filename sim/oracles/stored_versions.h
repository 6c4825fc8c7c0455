// Reads versions from an engine for the checks of derived state, without the scans and caches of
// core.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "core/env/kv_engine.h"
#include "core/shard/records.h"
#include "core/storage/mvcc.h"
#include "core/storage/packed_versions.h"

namespace graphdb::sim {

// Visits the newest version at or below `ts` of each key, which may be a tombstone.
inline void ForEachNewest(const env::KvReader& engine, const storage::KeyRange& range, Timestamp ts,
                          absl::FunctionRef<void(const storage::VersionView&)> visit) {
  std::string last;
  for (const auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
    storage::VersionView version;
    if (!storage::SplitVersionedKey(it->key(), &version.key, &version.ts)) continue;
    if (version.ts > ts || version.key == last) continue;
    last.assign(version.key.data(), version.key.size());
    version.tombstone = storage::IsTombstone(it->key(), it->value()).value_or(true);
    if (!version.tombstone) version.value = it->value().substr(1);
    visit(version);
  }
}

inline storage::KeyRange KeysOfSlots(storage::Tag tag, uint64_t first, uint64_t last) {
  return storage::LogicalRange(
      tag, {Slot(static_cast<uint16_t>(first)), Slot(static_cast<uint16_t>(last))});
}

// An empty message if the record is malformed.
template <typename Message>
Message RecordOrEmpty(absl::string_view bytes) {
  return shard::DecodeRecord<Message>("record", bytes).value_or(Message());
}

// The operation that decides the value of `key`, or null. One entry may write a record repeatedly.
inline const env::KvBatch::Op* LastOpOn(const env::KvBatch& batch, absl::string_view key) {
  const auto& ops = batch.ops();
  const auto last = std::ranges::find(ops.rbegin(), ops.rend(), key, &env::KvBatch::Op::key);
  return last == ops.rend() ? nullptr : &*last;
}

inline v1::ShardStateRecord StoredState(const env::KvReader& engine, ShardId shard) {
  return RecordOrEmpty<v1::ShardStateRecord>(
      engine.Get(shard::StateKey(shard)).value_or(std::nullopt).value_or(""));
}

}  // namespace graphdb::sim
