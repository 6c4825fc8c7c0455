#include "core/cluster/feed/transaction_buffer.h"

#include <algorithm>
#include <iterator>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/proto_convert.h"
#include "core/storage/element_keys.h"
#include "core/storage/keys.h"

namespace graphdb::cluster::feed {
namespace {

// Without a record, the element has no labels and no properties.
absl::StatusOr<v1::Value> ElementValue(const storage::LogicalKey& key, const std::string* record) {
  v1::Value value;
  if (key.tag == storage::Tag::kNode) {
    graph::Node node;
    node.id = key.node;
    if (record != nullptr) {
      GRAPHDB_ASSIGN_OR_RETURN(node, graph::DecodeNode(key.node, *record));
    }
    graph::ToProto(node, value.mutable_node_value());
    return value;
  }
  graph::Relationship relationship{key.relationship, key.type, key.node, key.other, {}};
  if (record != nullptr) {
    GRAPHDB_ASSIGN_OR_RETURN(relationship.properties, graph::DecodeRelationshipProperties(*record));
  }
  graph::ToProto(relationship, value.mutable_relationship_value());
  return value;
}

absl::StatusOr<v1::ElementChange> ChangeOf(const v1::TxnWrite& write) {
  GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey key, storage::ParseLogicalKey(write.key()));
  v1::ElementChange change;
  change.set_deleted(write.tombstone());
  GRAPHDB_ASSIGN_OR_RETURN(v1::Value after,
                           ElementValue(key, write.tombstone() ? nullptr : &write.value()));
  if (after.has_node_value()) {
    change.set_allocated_node(after.release_node_value());
  } else {
    change.set_allocated_relationship(after.release_relationship_value());
  }
  if (write.tombstone() && !write.before().empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(*change.mutable_before(), ElementValue(key, &write.before()));
  }
  return change;
}

size_t BytesOf(const v1::TxnWrite& write) {
  return sizeof(write) + write.key().size() + write.value().size() + write.before().size();
}

// The order of the shards' records depends on when they were read, and this one does not.
bool ComesFirst(const v1::TxnWrite& a, const v1::TxnWrite& b) {
  const auto is_edge = [](const v1::TxnWrite& write) {
    return storage::TagOfKey(write.key()) != storage::Tag::kNode;
  };
  return is_edge(a) != is_edge(b) ? is_edge(b) : a.key() < b.key();
}

// The follower of a live migration logs a write again if it receives it again.
void Arrange(std::vector<v1::TxnWrite>* writes) {
  absl::c_sort(*writes, ComesFirst);
  if (GRAPHDB_MUTANT("rule-B7.no-repeats")) return;
  const auto same = [](const v1::TxnWrite& a, const v1::TxnWrite& b) { return a.key() == b.key(); };
  writes->erase(std::unique(writes->begin(), writes->end(), same), writes->end());
}

}  // namespace

std::string CursorText(absl::string_view history, Timestamp timestamp) {
  return absl::StrCat(history, ":", timestamp.value());
}

void TransactionBuffer::Add(const v1::ChangeRecord& record) {
  const Timestamp at(record.commit_ts());
  if (at <= from_ || at > to_) return;
  Transaction& transaction = transactions_[at];
  for (const v1::TxnWrite& write : record.writes()) {
    const size_t bytes = BytesOf(write);
    transaction.writes.push_back(write);
    transaction.bytes += bytes;
    bytes_ += bytes;
  }
  while (bytes_ > bytes_max_ && transactions_.size() > 1) {
    const auto last = std::prev(transactions_.end());
    to_ = Timestamp(last->first.value() - 1);
    bytes_ -= last->second.bytes;
    transactions_.erase(last);
  }
}

absl::StatusOr<std::vector<v1::ChangeBatch>> TransactionBuffer::Take(Timestamp through,
                                                                     size_t batch_bytes) {
  std::vector<v1::ChangeBatch> batches;
  size_t bytes = batch_bytes;  // of the last batch
  while (!transactions_.empty() && transactions_.begin()->first <= through) {
    auto entry = transactions_.extract(transactions_.begin());
    bytes_ -= entry.mapped().bytes;
    Arrange(&entry.mapped().writes);
    v1::ChangedTransaction* transaction = nullptr;
    for (const v1::TxnWrite& write : entry.mapped().writes) {
      if (bytes >= batch_bytes) {
        batches.emplace_back();
        bytes = 0;
        transaction = nullptr;
      }
      if (transaction == nullptr) {
        transaction = batches.back().add_transactions();
        transaction->set_commit_timestamp(entry.key().value());
        batches.back().clear_cursor();
      }
      GRAPHDB_ASSIGN_OR_RETURN(*transaction->add_changes(), ChangeOf(write));
      bytes += BytesOf(write);
    }
    if (transaction == nullptr) continue;
    transaction->set_cursor(CursorText(history_, entry.key()));
    batches.back().set_cursor(transaction->cursor());
  }
  if (!batches.empty()) batches.back().set_cursor(CursorText(history_, through));
  return batches;
}

}  // namespace graphdb::cluster::feed
