#include "core/cluster/feed/transaction_buffer.h"

#include <iterator>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/proto_convert.h"
#include "core/storage/element_keys.h"
#include "core/storage/keys.h"

namespace graphdb::cluster::feed {
namespace {

absl::StatusOr<v1::ElementChange> ChangeOf(const v1::TxnWrite& write) {
  GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey key, storage::ParseLogicalKey(write.key()));
  v1::ElementChange change;
  change.set_deleted(write.tombstone());
  if (key.tag == storage::Tag::kNode) {
    graph::Node node;
    node.id = key.node;
    if (!write.tombstone()) {
      GRAPHDB_ASSIGN_OR_RETURN(node, graph::DecodeNode(key.node, write.value()));
    }
    graph::ToProto(node, change.mutable_node());
    return change;
  }
  graph::Relationship relationship{key.relationship, key.type, key.node, key.other, {}};
  if (!write.tombstone()) {
    GRAPHDB_ASSIGN_OR_RETURN(relationship.properties,
                             graph::DecodeRelationshipProperties(write.value()));
  }
  graph::ToProto(relationship, change.mutable_relationship());
  return change;
}

// The order of the shards' records depends on when they were read, and this one does not.
bool ComesFirst(const v1::TxnWrite& a, const v1::TxnWrite& b) {
  const auto is_edge = [](const v1::TxnWrite& write) {
    return storage::TagOfKey(write.key()) != storage::Tag::kNode;
  };
  return is_edge(a) != is_edge(b) ? is_edge(b) : a.key() < b.key();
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
    const size_t bytes = sizeof(write) + write.key().size() + write.value().size();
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
    absl::c_sort(entry.mapped().writes, ComesFirst);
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
      bytes += sizeof(write) + write.key().size() + write.value().size();
    }
    if (transaction == nullptr) continue;
    transaction->set_cursor(CursorText(history_, entry.key()));
    batches.back().set_cursor(transaction->cursor());
  }
  if (!batches.empty()) batches.back().set_cursor(CursorText(history_, through));
  return batches;
}

}  // namespace graphdb::cluster::feed
