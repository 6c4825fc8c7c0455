#include "sim/env/versioned_map.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/coding.h"

namespace graphdb::sim {
namespace {

// Eight bytes from `offset` on, with zeros for those beyond the end.
uint64_t WordAt(absl::string_view key, size_t offset) {
  if (offset + 8 <= key.size()) return LoadBig64(key.data() + offset);
  uint64_t word = 0;
  for (size_t i = offset; i < key.size(); ++i) {
    word |= uint64_t{static_cast<uint8_t>(key[i])} << (56 - 8 * (i - offset));
  }
  return word;
}

}  // namespace

VersionedMap::Sought::Sought(absl::string_view key)
    : head{WordAt(key, 0), WordAt(key, 8), WordAt(key, 16)}, whole(key) {}

const std::string* VersionedMap::Row::ValueAt(uint64_t sequence) const {
  for (const Version* v = &newest; v != nullptr; v = v->older.get()) {
    if (v->sequence <= sequence) return v->value.has_value() ? &*v->value : nullptr;
  }
  return nullptr;
}

const std::string* VersionedMap::Get(absl::string_view key, uint64_t sequence) const {
  Row* const* row = by_key_.Find(key);
  return row == nullptr ? nullptr : (*row)->ValueAt(sequence);
}

VersionedMap::Cursor VersionedMap::LowerBound(absl::string_view key) const {
  return in_order_.lower_bound(Sought(key));
}

VersionedMap::Cursor VersionedMap::UpperBound(absl::string_view key) const {
  return in_order_.upper_bound(Sought(key));
}

// Whether a reader stands at a sequence in [from, before).
bool VersionedMap::PinnedIn(uint64_t from, uint64_t before) const {
  const auto it = pins_.lower_bound(from);
  return it != pins_.end() && it->first < before;
}

VersionedMap::Version& VersionedMap::NewVersion(Row* row) const {
  Version& newest = row->newest;
  if (PinnedIn(newest.sequence, last_)) {
    auto older = std::make_unique<Version>(std::move(newest));
    newest.older = std::move(older);
  }
  newest.sequence = last_;
  for (Version* v = &newest; v->older != nullptr;) {
    if (PinnedIn(v->older->sequence, v->sequence)) {
      v = v->older.get();
    } else {
      v->older = std::move(v->older->older);
    }
  }
  return newest;
}

VersionedMap::Entry VersionedMap::NewRow(const std::string& key, const std::string& value) {
  Entry entry{Sought(key).head, std::unique_ptr<Row>(new Row{key, {last_, value, nullptr}})};
  const bool fresh = by_key_.Insert(entry.key(), entry.row.get());
  GRAPHDB_CHECK(fresh);
  ++shape_;
  return entry;
}

void VersionedMap::Load(const std::string& key, const std::string& value) {
  GRAPHDB_CHECK_EQ(last_, 0u);
  in_order_.insert(in_order_.end(), NewRow(key, value));
}

void VersionedMap::Put(const std::string& key, const std::string& value) {
  if (Row** row = by_key_.Find(key)) {
    NewVersion(*row).value = value;
  } else {
    in_order_.insert(NewRow(key, value));
  }
}

void VersionedMap::Delete(const std::string& key) {
  Row** row = by_key_.Find(key);
  if (row == nullptr) return;
  Version& tombstone = NewVersion(*row);
  if (tombstone.older == nullptr) return Remove(key);
  tombstone.value.reset();
  tombstones_.push_back(key);
}

void VersionedMap::Remove(absl::string_view key) {
  by_key_.Erase(key);
  in_order_.erase(LowerBound(key));
  ++shape_;
}

void VersionedMap::Apply(const env::KvBatch& batch, uint64_t sequence) {
  GRAPHDB_CHECK_GT(sequence, last_);
  last_ = sequence;
  for (const env::KvBatch::Op& op : batch.ops()) {
    switch (op.kind) {
      case env::KvBatch::Kind::kPut:
        Put(op.key, op.value);
        break;
      case env::KvBatch::Kind::kDelete:
        Delete(op.key);
        break;
      case env::KvBatch::Kind::kDeleteRange: {
        std::vector<std::string> keys;
        for (Cursor at = LowerBound(op.key); at != end() && at->key() < op.value; ++at) {
          keys.push_back(at->row->key);
        }
        for (const std::string& key : keys) Delete(key);
        break;
      }
    }
  }
}

void VersionedMap::Unpin(uint64_t sequence) {
  const auto it = pins_.find(sequence);
  GRAPHDB_CHECK(it != pins_.end());
  if (--it->second == 0) pins_.erase(it);
  if (pins_.empty() && !tombstones_.empty()) CollectTombstones();
}

void VersionedMap::CollectTombstones() {
  for (const std::string& key : tombstones_) {
    Row** row = by_key_.Find(key);
    if (row != nullptr && !(*row)->newest.value.has_value()) Remove(key);
  }
  tombstones_.clear();
}

}  // namespace graphdb::sim
