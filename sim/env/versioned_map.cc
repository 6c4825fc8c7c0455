#include "sim/env/versioned_map.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/coding.h"
#include "sim/env/mixing.h"

namespace graphdb::sim {
namespace {

using Op = env::KvBatch::Op;
using Kind = env::KvBatch::Kind;

// Eight bytes from `offset` on, with zeros for those beyond the end.
uint64_t WordAt(absl::string_view key, size_t offset) {
  if (offset + 8 <= key.size()) return LoadBig64(key.data() + offset);
  if (offset >= key.size()) return 0;
  if (key.size() >= 8)
    return LoadBig64(key.data() + key.size() - 8) << 8 * (offset + 8 - key.size());
  uint64_t word = 0;
  for (size_t i = offset; i < key.size(); ++i) {
    word |= uint64_t{static_cast<uint8_t>(key[i])} << (56 - 8 * (i - offset));
  }
  return word;
}

}  // namespace

void VersionedMap::Undo::Add(absl::string_view key, const std::string* before) {
  PutBytes(&bytes_, key);
  bytes_.push_back(before != nullptr ? 1 : 0);
  if (before != nullptr) PutBytes(&bytes_, *before);
}

std::vector<Op> VersionedMap::Undo::Ops() const {
  std::vector<Op> ops;
  for (ByteReader in(bytes_); !in.empty();) {
    absl::string_view key, before;
    uint8_t had = 0;
    const bool whole = in.Bytes(&key) && in.Fixed8(&had) && (had == 0 || in.Bytes(&before));
    GRAPHDB_CHECK(whole);
    ops.push_back({had != 0 ? Kind::kPut : Kind::kDelete, std::string(key), std::string(before)});
  }
  std::reverse(ops.begin(), ops.end());
  return ops;
}

VersionedMap::Hashed::Hashed(absl::string_view of) : hash(HashBytes(of)), key(of) {}

VersionedMap::Sought::Sought(absl::string_view key)
    : head{WordAt(key, 0), WordAt(key, 8), WordAt(key, 16)}, whole(key) {}

const std::string* VersionedMap::Row::ValueAt(uint64_t sequence) const {
  for (const Version* v = &newest; v != nullptr; v = v->older.get()) {
    if (v->sequence <= sequence) return v->value.has_value() ? &*v->value : nullptr;
  }
  return nullptr;
}

const std::string* VersionedMap::Get(absl::string_view key, uint64_t sequence) const {
  Row* const* row = by_key_.Find(Hashed(key));
  return row == nullptr ? nullptr : (*row)->ValueAt(sequence);
}

VersionedMap::Cursor VersionedMap::LowerBound(absl::string_view key) const {
  return in_order_.lower_bound(Sought(key));
}

VersionedMap::Cursor VersionedMap::UpperBound(absl::string_view key) const {
  return in_order_.upper_bound(Sought(key));
}

void VersionedMap::PrefetchAfter(Cursor at) const {
  if (++at == end()) return;
  __builtin_prefetch(&at->row->key);
  __builtin_prefetch(&at->row->newest);
}

// Whether a reader stands at a sequence in [from, before).
bool VersionedMap::PinnedIn(uint64_t from, uint64_t before) const {
  const auto it = pins_.lower_bound(from);
  return it != pins_.end() && it->first < before;
}

VersionedMap::Version& VersionedMap::NewVersion(Row* row) const {
  Version& newest = row->newest;
  if (PinnedIn(newest.sequence, last_)) {
    newest.older = std::make_unique<Version>(newest.sequence, std::move(newest.value),
                                             std::move(newest.older));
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

void VersionedMap::Insert(Hashed hashed, std::string&& value) {
  std::unique_ptr<Row> row(new Row{Key(hashed.key), {last_, std::move(value), nullptr}});
  const Head head = Sought(hashed.key).head;
  hashed.key = row->key.view();
  const bool fresh = by_key_.Insert(hashed, row.get());
  GRAPHDB_CHECK(fresh);
  in_order_.insert(Entry{head, std::move(row)});
  ++shape_;
}

void VersionedMap::Change(Op&& op) {
  const bool puts = op.kind == Kind::kPut;
  const Hashed hashed(op.key);
  Row** row = by_key_.Find(hashed);
  undo_.Add(op.key, row == nullptr ? nullptr : (*row)->ValueAt(last_));
  if (row == nullptr) {
    if (puts) Insert(hashed, std::move(op.value));
    return;
  }
  Version& version = NewVersion(*row);
  if (puts) {
    version.value = std::move(op.value);
  } else if (version.older == nullptr) {
    Remove(hashed);
  } else {
    version.value.reset();
    tombstones_.push_back(std::move(op.key));
  }
}

void VersionedMap::Remove(const Hashed& hashed) {
  by_key_.Erase(hashed);
  in_order_.erase(LowerBound(hashed.key));
  ++shape_;
}

VersionedMap::Undo VersionedMap::Apply(env::KvBatch batch) {
  ++last_;
  undo_.Clear();
  for (Op& op : std::move(batch).TakeOps()) {
    if (op.kind != Kind::kDeleteRange) {
      Change(std::move(op));
      continue;
    }
    std::vector<std::string> keys;
    for (Cursor at = LowerBound(op.key); at != end() && at->key() < op.value; ++at) {
      keys.emplace_back(at->key());
    }
    for (std::string& key : keys) Change({Kind::kDelete, std::move(key), {}});
  }
  return undo_;
}

void VersionedMap::Revert(const Undo& undo) {
  ++last_;
  undo_.Clear();
  for (Op& op : undo.Ops()) Change(std::move(op));
}

void VersionedMap::Unpin(uint64_t sequence) {
  const auto it = pins_.find(sequence);
  GRAPHDB_CHECK(it != pins_.end());
  if (--it->second == 0) pins_.erase(it);
  if (pins_.empty() && !tombstones_.empty()) CollectTombstones();
}

void VersionedMap::CollectTombstones() {
  for (const std::string& key : tombstones_) {
    const Hashed hashed(key);
    Row** row = by_key_.Find(hashed);
    if (row != nullptr && !(*row)->newest.value.has_value()) Remove(hashed);
  }
  tombstones_.clear();
}

}  // namespace graphdb::sim
