// The part of DistributedTransaction that turns large buffers into pieces, in bounded steps.
#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/shard/index/version_reader.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/element_searcher.h"
#include "core/txn/commit/commit_coordinator.h"
#include "core/txn/commit/piece_cutter.h"

namespace graphdb::txn {
namespace {

using storage::Tag;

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

}  // namespace

bool DistributedTransaction::MayCut() const { return manager_.client().features().indexes; }

size_t DistributedTransaction::LimitOf(size_t full, size_t one_entry) const {
  return MayCut() ? full : std::min(full, one_entry);
}

bool DistributedTransaction::StepIsOver() {
  if (++work_ < manager_.limits().piece_keys || !MayCut()) return false;
  work_ = 0;
  return true;
}

bool DistributedTransaction::NeedsPieces() const {
  if (!MayCut()) return false;
  const TransactionLimits& limits = manager_.limits();
  const size_t hashes = searcher_ != nullptr ? searcher_->hash_bytes() : 0;
  if (write_bytes_ + hashes > limits.piece_bytes) return true;
  if (items() <= limits.piece_keys) return false;
  if (items() > limits.one_shard_keys) return true;
  // A commit on one shard leaves no intents, so one entry can hold more of it.
  const shard::ShardMap& map = manager_.client().map();
  if (map.shards().size() == 1) return false;
  if (searcher_ != nullptr && searcher_->has_filters()) return true;
  const ShardId home = map.ShardOf(storage::SlotOfKey(first_written_key()));
  const auto elsewhere = [&](const std::string& key) {
    return map.ShardOf(storage::SlotOfKey(key)) != home;
  };
  const auto key_elsewhere = [&](const auto& entry) { return elsewhere(entry.first); };
  return std::any_of(writes_.begin(), writes_.end(), key_elsewhere) ||
         std::any_of(read_keys_.begin(), read_keys_.end(), elsewhere) ||
         std::any_of(read_ranges_.begin(), read_ranges_.end(), key_elsewhere);
}

bool DistributedTransaction::DeletesNodeOf(const std::string& begin, const std::string& end) const {
  if (begin[storage::kKeyHeadBytes - 1] != static_cast<char>(Tag::kEdge)) return false;
  const auto node = writes_.find(Retag(begin, Tag::kNode));
  if (node == writes_.end() || node->second.value.has_value()) return false;
  return end <= storage::PrefixRange(Retag(begin, Tag::kEdge)).end;
}

Task<bool> DistributedTransaction::CutReads(PieceCutter* cutter) {
  const shard::ShardMap map = manager_.client().map();
  while (!read_ranges_.empty()) {
    const auto range = read_ranges_.extract(read_ranges_.begin());
    if (priority_.has_value()) footprints_.AddRange(map, range.key(), range.mapped());
    // The deletion of a node touches all of its edges anyway.
    if (!DeletesNodeOf(range.key(), range.mapped())) cutter->AddRange(range.key(), range.mapped());
    if (StepIsOver()) co_await Yield();
  }
  while (!read_keys_.empty()) {
    auto key = read_keys_.extract(read_keys_.begin());
    if (!writes_.contains(key.value())) {
      if (priority_.has_value()) footprints_.AddRead(map, key.value());
      cutter->AddRead(std::move(key.value()));
    }
    if (StepIsOver()) co_await Yield();
  }
  co_return true;
}

Task<bool> DistributedTransaction::CutWrites(Tag tag, PieceCutter* cutter) {
  const storage::KeyRange all = shard::AllKeysOf(tag);
  for (auto it = writes_.lower_bound(all.begin); it != writes_.end() && it->first < all.end;) {
    auto entry = writes_.extract(it++);
    Buffered& buffered = entry.mapped();
    v1::TxnWrite write;
    write.set_create(buffered.create);
    write.set_tombstone(!buffered.value.has_value());
    if (buffered.value.has_value()) {
      write.set_value(*std::move(buffered.value));
    } else if (tag == Tag::kNode) {
      const std::string edges = Retag(entry.key(), Tag::kEdge);
      const auto edge = writes_.lower_bound(edges);
      write.set_vacates(edge != writes_.end() && edge->first.starts_with(edges));
    }
    if (priority_.has_value()) {
      footprints_.AddWrite(manager_.client().map(), entry.key(), write.tombstone());
    }
    write.set_key(std::move(entry.key()));
    cutter->AddWrite(std::move(write));
    if (StepIsOver()) co_await Yield();
  }
  co_return true;
}

Task<std::vector<CommitPart>> DistributedTransaction::PartsInPieces(size_t* home) {
  GRAPHDB_COVER("txn.cut_into_pieces");
  const Slot home_slot = storage::SlotOfKey(first_written_key());
  identity_.set_home_slot(home_slot.value());
  const TransactionLimits& limits = manager_.limits();
  const shard::ShardMap& map = manager_.client().map();
  PieceCutter cutter(map, KeysPerPiece(limits, items(), map.shards().size()), limits.piece_bytes,
                     CommonFields());
  const std::vector<v1::NodeFilter> filters = ReadFilters();
  cutter.AddFilters(filters);
  if (priority_.has_value()) footprints_.AddFilters(map, filters);
  co_await CutReads(&cutter);
  for (const Tag tag : {Tag::kNode, Tag::kEdge, Tag::kRelationship, Tag::kUniqueKey}) {
    co_await CutWrites(tag, &cutter);
  }
  co_return std::move(cutter).Finish(home_slot, home);
}

Task<void> DistributedTransaction::Discard() {
  const size_t step = manager_.limits().piece_keys;
  while (items() > step) {
    if (!writes_.empty()) writes_.erase(writes_.begin());
    if (!read_keys_.empty()) read_keys_.erase(read_keys_.begin());
    if (!read_ranges_.empty()) read_ranges_.erase(read_ranges_.begin());
    if (StepIsOver()) co_await Yield();
  }
}

}  // namespace graphdb::txn
