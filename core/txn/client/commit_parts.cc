#include "core/txn/client/commit_parts.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/threshold.h"
#include "core/shard/index/version_reader.h"
#include "core/txn/commit/piece_cutter.h"

namespace graphdb::txn {
namespace {

using storage::Tag;

// A transaction that runs alone may have this many times one_shard_keys in one log entry.
constexpr Threshold kLoneCommitFactor{"lone-commit-factor", 12};

// The keys of a node and of its edges differ only in the tag and in what follows the node's id.
std::string Retag(absl::string_view key, Tag tag) {
  std::string out(key.substr(0, storage::NodeKey(ElementId(1)).size()));
  out[storage::kKeyHeadBytes - 1] = static_cast<char>(tag);
  return out;
}

// A node applies a step of every shard before it answers a heartbeat that arrived after them, so
// the shards of a transaction with many steps divide the size of a piece among themselves.
size_t KeysPerPiece(const TransactionLimits& limits, size_t items, size_t shards) {
  constexpr size_t kDivisorMax = 8;
  if (items <= 2 * limits.one_shard_keys) return limits.piece_keys;
  return std::max<size_t>(1, limits.piece_keys / std::min(shards, kDivisorMax));
}

bool DeletesNodeOf(const WriteBuffer& writes, const std::string& begin, const std::string& end) {
  if (begin[storage::kKeyHeadBytes - 1] != static_cast<char>(Tag::kEdge)) return false;
  const WriteBuffer::Write* const node = writes.Find(Retag(begin, Tag::kNode));
  if (node == nullptr || node->value.has_value()) return false;
  return end <= storage::PrefixRange(Retag(begin, Tag::kEdge)).end;
}

Task<void> CutReads(TransactionView& view, PieceCutter* cutter, Footprints* footprints) {
  ReadSet::Ranges& ranges = view.reads.ranges_to_take();
  ReadSet::Keys& keys = view.reads.keys_to_take();
  const shard::ShardMap map = view.client().map();
  while (!ranges.empty()) {
    const auto range = ranges.extract(ranges.begin());
    if (footprints != nullptr) footprints->AddRange(map, range.key(), range.mapped());
    // The deletion of a node touches all of its edges anyway.
    if (!DeletesNodeOf(view.writes, range.key(), range.mapped()))
      cutter->AddRange(range.key(), range.mapped());
    if (view.pacer.StepIsOver()) co_await view.pacer.Yield();
  }
  while (!keys.empty()) {
    auto key = keys.extract(keys.begin());
    if (view.writes.Find(key.value()) == nullptr) {
      if (footprints != nullptr) footprints->AddRead(map, key.value());
      cutter->AddRead(std::move(key.value()));
    }
    if (view.pacer.StepIsOver()) co_await view.pacer.Yield();
  }
}

Task<void> CutWrites(TransactionView& view, Tag tag, PieceCutter* cutter, Footprints* footprints) {
  WriteBuffer::Entries& writes = view.writes.entries_to_take();
  const storage::KeyRange all = shard::AllKeysOf(tag);
  for (auto it = writes.lower_bound(all.begin); it != writes.end() && it->first < all.end;) {
    auto entry = writes.extract(it++);
    WriteBuffer::Write& buffered = entry.mapped();
    v1::TxnWrite write;
    write.set_create(buffered.create);
    write.set_tombstone(!buffered.value.has_value());
    if (buffered.value.has_value()) {
      write.set_value(*std::move(buffered.value));
    } else if (tag == Tag::kNode) {
      const std::string edges = Retag(entry.key(), Tag::kEdge);
      const auto edge = writes.lower_bound(edges);
      write.set_vacates(edge != writes.end() && edge->first.starts_with(edges));
    }
    if (footprints != nullptr) {
      footprints->AddWrite(view.client().map(), entry.key(), write.tombstone());
    }
    write.set_key(std::move(entry.key()));
    cutter->AddWrite(std::move(write));
    if (view.pacer.StepIsOver()) co_await view.pacer.Yield();
  }
}

bool IsOnOneShard(const TransactionView& view) {
  const shard::ShardMap& map = view.client().map();
  if (map.shards().size() == 1) return true;
  if (!view.reads.searches().empty()) return false;
  const ShardId home = map.ShardOf(storage::SlotOfKey(view.writes.entries().begin()->first));
  const auto at_home = [&](const std::string& key) {
    return map.ShardOf(storage::SlotOfKey(key)) == home;
  };
  const auto key_at_home = [&](const auto& entry) { return at_home(entry.first); };
  return std::ranges::all_of(view.writes.entries(), key_at_home) &&
         std::ranges::all_of(view.reads.keys(), at_home) &&
         std::ranges::all_of(view.reads.ranges(), key_at_home);
}

// An upper bound of the size of the whole transaction as one part.
size_t EncodedBytes(const TransactionView& view) {
  constexpr size_t kItemOverhead = 24;
  size_t bytes = kItemOverhead * (view.items() + 1) + view.writes.bytes();
  for (const std::string& key : view.reads.keys()) bytes += key.size();
  for (const auto& [begin, end] : view.reads.ranges()) bytes += begin.size() + end.size();
  for (const v1::NodeFilter& filter : view.reads.Filters()) {
    bytes += kItemOverhead + filter.ByteSizeLong();
  }
  return bytes;
}

}  // namespace

bool IsLarge(const TransactionView& view) {
  if (!MayCut(view.client())) return false;
  const TransactionLimits& limits = view.limits();
  if (view.writes.bytes() + view.reads.searches().hash_bytes() > limits.piece_bytes) return true;
  if (view.items() <= limits.piece_keys) return false;
  // A commit on one shard leaves no intents, so one entry can hold more of it.
  return view.items() > limits.one_shard_keys || !IsOnOneShard(view);
}

bool MayCommitWhole(const TransactionView& view, Instant begun, size_t result_bytes) {
  const TransactionLimits& limits = view.limits();
  if (view.items() > kLoneCommitFactor() * limits.one_shard_keys) return false;
  if (!view.manager.RunsAlone(begun) || !IsOnOneShard(view)) return false;
  if (EncodedBytes(view) + result_bytes > limits.commit_bytes_max) return false;
  GRAPHDB_COVER("txn.lone_commit");
  return true;
}

CommitParts PartsOf(TransactionView& view, Slot home, const v1::TxnPart& common) {
  const shard::ShardMap& map = view.client().map();
  std::map<ShardId, CommitPart> parts;
  const auto part_of = [&](absl::string_view key) -> CommitPart& {
    const Slot slot = storage::SlotOfKey(key);
    const ShardId shard = map.ShardOf(slot);
    const auto [it, fresh] = parts.try_emplace(shard);
    if (fresh) {
      it->second.shard = shard;
      it->second.slot = slot;
    }
    return it->second;
  };
  for (auto& [key, buffered] : view.writes.entries_to_take()) {
    v1::TxnWrite* write = part_of(key).part.add_writes();
    write->set_key(key);
    write->set_tombstone(!buffered.value.has_value());
    if (buffered.value.has_value()) write->set_value(std::move(*buffered.value));
    write->set_create(buffered.create);
  }
  for (const std::string& key : view.reads.keys()) {
    if (view.writes.Find(key) == nullptr) part_of(key).part.add_read_keys(key);
  }
  for (const auto& [begin, end] : view.reads.ranges())
    AppendRange(begin, end, &part_of(begin).part);
  for (const v1::NodeFilter& filter : view.reads.Filters()) {
    for (const shard::ShardEntry& entry : map.shards()) {
      const Slot first = entry.slots.front().first;
      *part_of(storage::NodeRange({first, first}).begin).part.add_read_filters() = filter;
    }
  }
  CommitParts cut;
  for (auto& [shard, part] : parts) {
    part.part.MergeFrom(common);
    if (shard == map.ShardOf(home)) cut.home = cut.parts.size();
    cut.parts.push_back(std::move(part));
  }
  return cut;
}

Task<CommitParts> PartsInPieces(TransactionView& view, Slot home, v1::TxnPart common,
                                Footprints* footprints) {
  GRAPHDB_COVER("txn.cut_into_pieces");
  const TransactionLimits& limits = view.limits();
  const shard::ShardMap& map = view.client().map();
  PieceCutter cutter(map, KeysPerPiece(limits, view.items(), map.shards().size()),
                     limits.piece_bytes, std::move(common));
  const std::vector<v1::NodeFilter> filters = view.reads.Filters();
  cutter.AddFilters(filters);
  if (footprints != nullptr) footprints->AddFilters(map, filters);
  co_await CutReads(view, &cutter, footprints);
  for (const Tag tag : {Tag::kNode, Tag::kEdge, Tag::kRelationship, Tag::kUniqueKey}) {
    co_await CutWrites(view, tag, &cutter, footprints);
  }
  CommitParts cut;
  cut.parts = std::move(cutter).Finish(home, &cut.home);
  co_return cut;
}

absl::Status CheckSizes(const CommitParts& cut, size_t result_bytes, size_t commit_bytes_max) {
  for (const CommitPart& part : cut.parts) {
    size_t bytes = part.part.ByteSizeLong();
    for (const std::string& piece : part.pieces) bytes = std::max(bytes, piece.size());
    bytes += result_bytes;
    if (bytes <= commit_bytes_max) continue;
    return absl::ResourceExhaustedError(
        absl::StrCat("limit txn.commit_bytes_max (", commit_bytes_max, ") is exceeded: ", bytes,
                     " bytes are read and written on one shard; use smaller transactions"));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::txn
