#include "sim/oracles/conflict_watch.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/shard/intents.h"
#include "core/shard/node_filter.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"
#include "core/storage/mvcc.h"
#include "sim/oracles/key_elements.h"

namespace graphdb::sim {
namespace {

// Whether the validity of one write depends on the key of the other (rule T8).
bool ConstraintReads(const v1::TxnWrite& write, const std::string& key) {
  const storage::Tag tag = storage::TagOfKey(write.key());
  const bool needs_node = tag == storage::Tag::kEdge && !write.tombstone();
  const bool needs_no_edge = tag == storage::Tag::kNode && write.tombstone() && !write.vacates();
  const storage::Tag needed = needs_node ? storage::Tag::kNode : storage::Tag::kEdge;
  if (!(needs_node || needs_no_edge) || storage::TagOfKey(key) != needed) return false;
  return storage::ParseLogicalKey(write.key())->node == storage::ParseLogicalKey(key)->node;
}

// What `part` does with the key of `write`; null if nothing. `old` is the record that it replaces.
const char* UseOf(const v1::TxnWrite& write, const std::string* old, const v1::TxnPart& part) {
  const std::string& key = write.key();
  for (const v1::TxnWrite& other : part.writes()) {
    if (other.key() == key) return "writes too";
    if (ConstraintReads(other, key)) return "relies on for a graph constraint";
  }
  if (absl::c_linear_search(part.read_keys(), key)) return "has read";
  const auto covers = [&](const v1::KeyRange& r) { return r.begin() <= key && key < r.end(); };
  if (absl::c_any_of(part.read_ranges(), covers) || absl::c_any_of(part.vacated(), covers)) {
    return "has read as part of a range";
  }
  if (part.read_filters().empty() || !storage::IsElementKey(key)) return nullptr;
  for (const std::string* record : {write.tombstone() ? nullptr : &write.value(), old}) {
    if (record == nullptr) continue;
    if (shard::RecordMatches(part.read_filters(), key, *record).value_or(false)) {
      return "has searched for";
    }
  }
  return nullptr;
}

}  // namespace

void ConflictWatch::OnCommitted(ShardId group, LogIndex index, const DecisionView& decision) {
  if (decision.part == nullptr) return;
  Entry& entry = entries_[{group, index}];
  entry.decision = decision;
  if (entry.applied) Judge(group, index, entry);
}

void ConflictWatch::OnApplied(ShardId group, LogIndex index, const env::KvReader& before,
                              const env::KvBatch& batch) {
  if (group == kMetaGroup) return;
  Entry& entry = entries_[{group, index}];
  if (std::exchange(entry.applied, true)) return;
  const storage::KeyRange prepared = shard::PreparedRange(group);
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind != env::KvBatch::Kind::kPut || op.key.size() < storage::kKeyHeadBytes) continue;
    const storage::Tag tag = storage::TagOfKey(op.key);
    std::string key;
    if (prepared.Contains(op.key)) {
      const auto record = shard::DecodeRecord<v1::PreparedRecord>("prepared", op.value);
      if (record.ok() && !shard::IsResolving(*record)) {
        entry.prepares = Timestamp(record->txn().start_ts());
      }
    } else if (tag == storage::Tag::kWriteIntent) {
      key = storage::UnwrapKey(op.key).value_or(storage::Unwrapped()).logical_key;
    } else if (absl::string_view logical;
               (tag == storage::Tag::kNode || tag == storage::Tag::kEdge ||
                tag == storage::Tag::kRelationship || tag == storage::Tag::kUniqueKey) &&
               storage::SplitVersionedKey(op.key, &logical, &entry.commits_at)) {
      key = std::string(logical);
    }
    if (key.empty() || !storage::IsElementKey(key)) continue;
    const auto old = storage::NewestVersion(before, key).value_or(std::nullopt);
    if (old.has_value() && !old->tombstone) entry.records[key] = old->value;
  }
  if (entry.prepares == Timestamp() && entry.commits_at == Timestamp()) return;
  // Other oracles report a record that cannot be read.
  (void)shard::VisitPrepared(before, group, [&](const v1::PreparedRecord& record) {
    const uint32_t pieces =
        shard::IsResolving(record) ? 0 : std::max(record.pieces().applied(), 1u);
    entry.prepared[Timestamp(record.txn().start_ts())] = pieces;
    return absl::OkStatus();
  });
  if (entry.decision.part != nullptr) Judge(group, index, entry);
}

void ConflictWatch::Judge(ShardId group, LogIndex index, const Entry& entry) {
  const DecisionView& own = entry.decision;
  if (own.one_shard ? entry.commits_at != own.commit_ts : entry.prepares != own.txn) return;
  if (!own.one_shard) pieces_[{group, own.txn, own.piece}] = &entry;
  const auto compare = [&](const Entry& writer, const Entry& user) {
    for (const v1::TxnWrite& write : writer.decision.part->writes()) {
      const auto old = writer.records.find(write.key());
      const char* const use =
          UseOf(write, old == writer.records.end() ? nullptr : &old->second, *user.decision.part);
      if (use == nullptr || violation_) continue;
      violation_ = Violation{
          "conflicts",
          absl::StrCat("shard ", group.value(), " index ", index.value(), " accepted transaction ",
                       own.txn.value(), " although it conflicts with a prepared one: transaction ",
                       writer.decision.txn.value(), " writes ", storage::DescribeKey(write.key()),
                       ", which transaction ", user.decision.txn.value(), " ", use),
          WithValues(absl::StrCat("transaction ", own.txn.value(), " is refused"),
                     own.one_shard ? "committed" : "prepared",
                     {.groups = {group}, .txn = own.txn, .elements = ElementsOfKey(write.key())})};
    }
  };
  for (const auto& [start, pieces] : entry.prepared) {
    for (uint32_t piece = 0; piece < pieces && start != own.txn; ++piece) {
      const auto other = pieces_.find({group, start, piece});
      if (other == pieces_.end()) continue;
      compare(entry, *other->second);
      compare(*other->second, entry);
    }
  }
}

}  // namespace graphdb::sim
