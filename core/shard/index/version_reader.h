// VersionReader: reads versions of many keys of one range. Keys that are asked for in ascending
// order and lie close together cost a step instead of a seek, unless deleted keys lie between them.
//
// Not synchronized; the reader must not change meanwhile.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"
#include "core/storage/skipping_iterator.h"

namespace graphdb::shard {

inline storage::KeyRange AllKeysOf(storage::Tag tag) {
  return storage::LogicalRange(tag, {Slot(0), Slot(kSlotCount - 1)});
}

// Moves to the first key at or after `target`, which must not be behind the iterator.
inline void AdvanceTo(env::KvIterator& it, absl::string_view target) {
  constexpr int kStepsBeforeSeek = 3;
  // The id before the timestamp tells whether a step has only reached an older version.
  const auto id_of = [](absl::string_view key) {
    constexpr size_t kTailBytes = 2 * sizeof(uint64_t);
    return key.size() < kTailBytes ? 0 : LoadBig64(key.data() + key.size() - kTailBytes);
  };
  uint64_t first = 0;
  size_t older = 0;
  for (int step = 0; it.Valid(); it.Next()) {
    const absl::string_view key = it.key();
    if (key >= target) return;
    if (step == 0) first = id_of(key);
    if (step > 0 && id_of(key) == first && older++ < storage::VersionStepsMax()) continue;
    if (step++ == kStepsBeforeSeek || older > storage::VersionStepsMax()) return it.Seek(target);
  }
}

class VersionReader {
 public:
  struct Live {
    Timestamp ts;
    absl::string_view record;  // valid until the next call
  };

  VersionReader(const env::KvReader& reader, storage::Tag tag) : reader_(reader), tag_(tag) {}

  // Unset if the key has no version at or below `ts`, or that version is a tombstone.
  absl::StatusOr<std::optional<Live>> At(absl::string_view logical_key, Timestamp ts) {
    MoveTo(logical_key, ts);
    found_ts_ = Timestamp();
    GRAPHDB_RETURN_IF_ERROR(it_->status());
    absl::string_view found;
    Live live;
    if (!it_->Valid() || !storage::SplitVersionedKey(it_->key(), &found, &live.ts) ||
        found != logical_key) {
      return std::nullopt;
    }
    found_ts_ = live.ts;
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(it_->key(), it_->value()));
    if (tombstone) return std::nullopt;
    live.record = it_->value().substr(1);
    return live;
  }

  // Of the version or tombstone that the last call has found; 0 if there was none.
  Timestamp found_ts() const { return found_ts_; }

 private:
  static constexpr int kNearSlotsMax = 64;
  static constexpr uint64_t kDeletionsMax = 16;  // that a move may pass before stepping is given up

  void MoveTo(absl::string_view logical_key, Timestamp ts) {
    std::string target = storage::VersionedKey(logical_key, ts);
    if (target == last_) return;
    const bool is_near =
        steps_ && it_ != nullptr && target > last_ &&
        storage::SlotOfKey(target).value() - storage::SlotOfKey(last_).value() <= kNearSlotsMax;
    if (is_near && is_wide_) {
      AdvanceTo(*it_, target);
    } else {
      it_.reset();  // the engine can reuse it
      it_ =
          reader_.Iterate(target, is_near ? AllKeysOf(tag_).end
                                          : storage::VersionedKey(logical_key, Timestamp()) + '\0');
    }
    is_wide_ = is_near;
    if (it_->passed_deletions() > kDeletionsMax) steps_ = false;
    last_ = std::move(target);
  }

  const env::KvReader& reader_;
  const storage::Tag tag_;
  std::unique_ptr<env::KvIterator> it_;
  bool is_wide_ = false;  // otherwise the iterator ends after the versions of one key
  bool steps_ = true;
  std::string last_;  // the iterator is at the first key from this one on
  Timestamp found_ts_;
};

}  // namespace graphdb::shard
