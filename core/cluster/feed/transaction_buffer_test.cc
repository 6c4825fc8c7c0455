// Goal: the records of several shards become whole transactions in commit order, and only the end
// of a transaction has a cursor.
#include "core/cluster/feed/transaction_buffer.h"

#include "core/graph/codec.h"
#include "core/storage/keys.h"
#include "gtest/gtest.h"

namespace graphdb::cluster::feed {
namespace {

v1::ChangeRecord Deletion(uint64_t commit, uint64_t node) {
  v1::ChangeRecord record;
  record.set_commit_ts(commit);
  v1::TxnWrite& write = *record.add_writes();
  write.set_key(storage::NodeKey(ElementId(node)));
  write.set_tombstone(true);
  return record;
}

// For each batch: "COMMIT xCHANGES" of its transactions, and its cursor.
std::string Take(TransactionBuffer& buffer, uint64_t through, size_t batch_bytes) {
  std::string text;
  const std::vector<v1::ChangeBatch> batches = buffer.Take(Timestamp(through), batch_bytes).value();
  for (const v1::ChangeBatch& batch : batches) {
    for (const v1::ChangedTransaction& one : batch.transactions())
      text +=
          std::to_string(one.commit_timestamp()) + "x" + std::to_string(one.changes_size()) + " ";
    text += "[" + batch.cursor() + "]";
  }
  return text;
}

TEST(TransactionBufferTest, JoinsAndOrdersRecordsWithinItsRange) {
  TransactionBuffer buffer("h", Timestamp(2), Timestamp(9), 1 << 20);
  for (const uint64_t commit : {7, 2, 5, 10}) buffer.Add(Deletion(commit, 1));
  buffer.Add(Deletion(5, 2));
  EXPECT_EQ(Take(buffer, 6, 1 << 20), "5x2 [h:6]");
  EXPECT_EQ(Take(buffer, 9, 1 << 20), "7x1 [h:9]");
  EXPECT_EQ(Take(buffer, 9, 1 << 20), "");
}

TEST(TransactionBufferTest, AWriteThatIsLoggedTwiceIsSentOnce) {
  TransactionBuffer buffer("h", Timestamp(0), Timestamp(9), 1 << 20);
  for (const uint64_t node : {1, 2, 1}) buffer.Add(Deletion(5, node));
  EXPECT_EQ(Take(buffer, 9, 1 << 20), "5x2 [h:9]");
}

TEST(TransactionBufferTest, ADeletionHasTheEarlierStateOnlyInBefore) {
  TransactionBuffer buffer("h", Timestamp(0), Timestamp(9), 1 << 20);
  v1::ChangeRecord record = Deletion(5, 1);
  record.mutable_writes(0)->set_before(graph::EncodeNode({ElementId(1), {"City"}, {}}));
  buffer.Add(record);
  buffer.Add(Deletion(5, 2));  // as an earlier cluster version has logged it
  const v1::ChangedTransaction found = buffer.Take(Timestamp(9), 1 << 20)->at(0).transactions(0);
  ASSERT_EQ(found.changes_size(), 2);
  for (const v1::ElementChange& change : found.changes()) {
    EXPECT_TRUE(change.deleted());
    EXPECT_TRUE(change.node().labels().empty());
    EXPECT_EQ(change.before().node_value().ShortDebugString(),
              change.node().id() == 1 ? R"(id: 1 labels: "City" properties { })" : "");
  }
}

TEST(TransactionBufferTest, KeepsItsFirstTransactionWholeWhenItIsFull) {
  TransactionBuffer buffer("h", Timestamp(0), Timestamp(9), 1);
  buffer.Add(Deletion(7, 1));
  buffer.Add(Deletion(5, 1));
  buffer.Add(Deletion(5, 2));
  EXPECT_EQ(buffer.to(), Timestamp(6));
  EXPECT_EQ(Take(buffer, 6, 1), "5x1 []5x1 [h:6]");
}

}  // namespace
}  // namespace graphdb::cluster::feed
