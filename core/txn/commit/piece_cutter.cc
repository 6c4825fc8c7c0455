#include "core/txn/commit/piece_cutter.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace graphdb::txn {

bool AppendRange(const std::string& begin, const std::string& end, v1::TxnPart* part) {
  const int count = part->read_ranges_size();
  GRAPHDB_CHECK_SIM(count == 0 || part->read_ranges(count - 1).begin() <= begin)
      << "a range that is out of order would be lost";
  if (count > 0 && begin <= part->read_ranges(count - 1).end()) {
    std::string* const last = part->mutable_read_ranges(count - 1)->mutable_end();
    *last = std::max(*last, end);
    return false;
  }
  v1::KeyRange* const range = part->add_read_ranges();
  range->set_begin(begin);
  range->set_end(end);
  return true;
}

PieceCutter::PieceCutter(shard::ShardMap map, size_t piece_keys, size_t piece_bytes,
                         v1::TxnPart common)
    : map_(std::move(map)),
      piece_keys_(piece_keys),
      piece_bytes_(piece_bytes),
      common_(std::move(common)) {}

void PieceCutter::AddFilters(const std::vector<v1::NodeFilter>& filters) {
  if (filters.empty()) return;
  for (const shard::ShardEntry& entry : map_.shards()) {
    const Slot first = entry.slots.front().first;
    Shard& shard = ShardOf(storage::NodeRange({first, first}).begin);
    for (const v1::NodeFilter& filter : filters) {
      if (filter.hashes().empty()) *shard.out.part.add_read_filters() = filter;
    }
    if (!shard.out.part.read_filters().empty()) Reserve(shard.out.part.ByteSizeLong(), &shard);
    for (const v1::NodeFilter& filter : filters) {
      if (filter.hashes().empty()) continue;
      Reserve(filter.ByteSizeLong(), &shard);
      *shard.out.part.add_read_filters() = filter;
    }
  }
}

PieceCutter::Shard& PieceCutter::ShardOf(absl::string_view key) {
  const Slot slot = storage::SlotOfKey(key);
  const auto [it, fresh] = shards_.try_emplace(map_.ShardOf(slot));
  if (fresh) {
    it->second.out.shard = it->first;
    it->second.out.slot = slot;
  }
  return it->second;
}

bool PieceCutter::Fits(const Shard& shard, size_t bytes) const {
  return shard.keys == 0 || (shard.keys < piece_keys_ && shard.bytes + bytes <= piece_bytes_);
}

void PieceCutter::Reserve(size_t bytes, Shard* shard) const {
  if (!Fits(*shard, bytes)) Cut(shard);
  ++shard->keys;
  shard->bytes += bytes;
}

void PieceCutter::Cut(Shard* shard) const {
  const v1::TxnPart& piece = shard->out.part;
  const size_t items = piece.writes_size() + piece.read_keys_size() + piece.read_ranges_size();
  GRAPHDB_CHECK_SIM(items <= std::max<size_t>(piece_keys_, 1)) << "a piece has " << items;
  GRAPHDB_CHECK_SIM(items <= shard->keys && (shard->keys <= 1 || shard->bytes <= piece_bytes_));
  shard->out.part.MergeFrom(common_);
  shard->out.pieces.push_back(shard->out.part.SerializeAsString());
  shard->out.part.Clear();
  shard->keys = 0;
  shard->bytes = 0;
}

void PieceCutter::AddRange(const std::string& begin, const std::string& end) {
  Shard& shard = ShardOf(begin);
  const size_t bytes = begin.size() + end.size();
  if (!Fits(shard, bytes)) Cut(&shard);
  if (AppendRange(begin, end, &shard.out.part)) Reserve(bytes, &shard);
}

void PieceCutter::AddRead(std::string key) {
  Shard& shard = ShardOf(key);
  Reserve(key.size(), &shard);
  shard.out.part.add_read_keys(std::move(key));
}

void PieceCutter::ReserveEdge(const std::string& key, size_t bytes, Shard* shard) const {
  while (!shard->vacating.empty() && shard->vacating.front().end <= key) {
    shard->vacating.pop_front();
    shard->inside = false;
  }
  if (shard->vacating.empty() || key < shard->vacating.front().begin) return Reserve(bytes, shard);
  const bool continues = std::exchange(shard->inside, true);
  if (continues && Fits(*shard, bytes)) return Reserve(bytes, shard);
  if (continues) shard->out.part.mutable_vacated()->rbegin()->set_end(key);
  Reserve(bytes, shard);
  v1::KeyRange* const range = shard->out.part.add_vacated();
  range->set_begin(continues ? key : shard->vacating.front().begin);
  range->set_end(shard->vacating.front().end);
}

void PieceCutter::AddWrite(v1::TxnWrite write) {
  Shard& shard = ShardOf(write.key());
  const size_t bytes = write.key().size() + write.value().size();
  if (write.key()[storage::kKeyHeadBytes - 1] == static_cast<char>(storage::Tag::kEdge)) {
    ReserveEdge(write.key(), bytes, &shard);
  } else {
    Reserve(bytes, &shard);
  }
  if (write.vacates()) {
    const absl::StatusOr<storage::LogicalKey> key = storage::ParseLogicalKey(write.key());
    GRAPHDB_CHECK_OK(key.status());
    shard.vacating.push_back(storage::EdgeRange(key->node, graph::Direction::kBoth));
  }
  *shard.out.part.add_writes() = std::move(write);
}

std::vector<CommitPart> PieceCutter::Finish(Slot home_slot, size_t* home) && {
  // Shards have patience only with pieces. Many parts that each fit one take as long to apply.
  const bool cut = shards_.size() > 1 || !shards_.begin()->second.out.pieces.empty();
  std::vector<CommitPart> parts;
  for (auto& [id, shard] : shards_) {
    const bool is_home = id == map_.ShardOf(home_slot);
    if (is_home) *home = parts.size();
    shard.out.part.MergeFrom(common_);
    if (cut) {
      Cut(&shard);
      // The last pieces are sent at the end, but the home needs its record from the start.
      if (is_home && shard.out.pieces.size() == 1) Cut(&shard);
      shard.out.part = v1::TxnPart();
    }
    parts.push_back(std::move(shard.out));
  }
  return parts;
}

}  // namespace graphdb::txn
