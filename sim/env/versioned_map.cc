#include "sim/env/versioned_map.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/coding.h"

namespace graphdb::sim {
namespace {

using Op = env::KvBatch::Op;
using Kind = env::KvBatch::Kind;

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
    newest.older =
        std::make_unique<Version>(newest.sequence, newest.value, std::move(newest.older));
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

void VersionedMap::Insert(const std::string& key, std::string&& value) {
  std::unique_ptr<Row> row(new Row{Key(key), {last_, std::move(value), nullptr}});
  const bool fresh = by_key_.Insert(row->key.view(), row.get());
  GRAPHDB_CHECK(fresh);
  in_order_.insert(Entry{Sought(key).head, std::move(row)});
  ++shape_;
}

void VersionedMap::Exchange(Op* op) {
  const bool puts = std::exchange(op->kind, Kind::kDelete) == Kind::kPut;
  Row** row = by_key_.Find(op->key);
  if (row == nullptr) {
    if (puts) Insert(op->key, std::move(op->value));
    return;
  }
  Version& version = NewVersion(*row);
  if (version.value.has_value()) {
    op->kind = Kind::kPut;
  } else {
    version.value.emplace();
  }
  version.value->swap(op->value);
  if (puts) return;
  if (version.older == nullptr) return Remove(op->key);
  version.value.reset();
  tombstones_.push_back(op->key);
}

void VersionedMap::Remove(absl::string_view key) {
  by_key_.Erase(key);
  in_order_.erase(LowerBound(key));
  ++shape_;
}

VersionedMap::Undo VersionedMap::Apply(env::KvBatch batch) {
  ++last_;
  std::vector<Op> ops = std::move(batch).TakeOps();
  for (auto op = ops.begin(); op != ops.end();) {
    if (op->kind != Kind::kDeleteRange) {
      Exchange(&*op++);
      continue;
    }
    std::vector<Op> one_by_one;
    for (Cursor at = LowerBound(op->key); at != end() && at->key() < op->value; ++at) {
      one_by_one.push_back({Kind::kDelete, std::string(at->key()), {}});
    }
    op = ops.insert(ops.erase(op), one_by_one.begin(), one_by_one.end());
  }
  return ops;
}

void VersionedMap::Revert(Undo undo) {
  ++last_;
  for (auto op = undo.rbegin(); op != undo.rend(); ++op) Exchange(&*op);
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
