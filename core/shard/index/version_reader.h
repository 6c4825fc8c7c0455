// VersionReader: reads versions of many keys of one range with a single iterator. Keys that are
// asked for in ascending order and lie close together cost a step instead of a seek.
//
// Not synchronized; the reader must not change meanwhile.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/status_macros.h"
#include "core/env/kv_engine.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::shard {

inline storage::KeyRange AllKeysOf(storage::Tag tag) {
  return storage::LogicalRange(tag, {Slot(0), Slot(kSlotCount - 1)});
}

// Moves to the first key at or after `target`, which must not be behind the iterator.
inline void AdvanceTo(env::KvIterator& it, absl::string_view target) {
  constexpr int kStepsBeforeSeek = 3;
  for (int step = 0; it.Valid() && it.key() < target; ++step) {
    if (step == kStepsBeforeSeek) return it.Seek(target);
    it.Next();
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
    std::string target = storage::VersionedKey(logical_key, ts);
    if (it_ == nullptr || target < first_) {
      // A new iterator is already at its lower bound, which saves a seek for the only key.
      first_ = it_ == nullptr ? target : AllKeysOf(tag_).begin;
      it_ = reader_.Iterate(first_, AllKeysOf(tag_).end);
      if (first_ != target) it_->Seek(target);
    } else if (target >= last_) {
      AdvanceTo(*it_, target);
    } else {
      it_->Seek(target);
    }
    last_ = std::move(target);
    GRAPHDB_RETURN_IF_ERROR(it_->status());
    absl::string_view found;
    Live live;
    if (!it_->Valid() || !storage::SplitVersionedKey(it_->key(), &found, &live.ts) ||
        found != logical_key) {
      return std::nullopt;
    }
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(it_->key(), it_->value()));
    if (tombstone) return std::nullopt;
    live.record = it_->value().substr(1);
    return live;
  }

 private:
  const env::KvReader& reader_;
  const storage::Tag tag_;
  std::unique_ptr<env::KvIterator> it_;
  std::string first_;  // the iterator's lower bound
  std::string last_;   // the iterator is at the first key from this one on
};

}  // namespace graphdb::shard
