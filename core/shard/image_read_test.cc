// Directed tests of rule R2 on one shard.
#include "core/shard/image_read.h"

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/graph/codec.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/journal.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/testing/machine.h"
#include "core/storage/dead_spans.h"
#include "core/storage/element_keys.h"
#include "core/storage/image/image_page.h"

namespace graphdb::shard {
namespace {

class ImageReadTest : public testing::Test {
 protected:
  ImageReadTest() {
    state_.set_epoch(1);
    state_.add_slots()->set_last(kSlotCount - 1);
    state_.mutable_indexes()->set_journal_from(10);
  }

  v1::ImagePage Read(v1::ImageRead::Part part, uint64_t since, const std::string& from = "") {
    v1::ImageRead read;
    read.set_part(part);
    read.set_since(since);
    read.set_from(from);
    return ReadImagePage(m_.engine(), kShard, state_, read, Timestamp(100), {2, 1u << 20}).value();
  }
  std::string Lineage(uint64_t since = 50) { return Read(v1::ImageRead::CHANGES, since).lineage(); }

  Machine m_;
  v1::ShardStateRecord state_;
};

TEST_F(ImageReadTest, PagesListEachNodeOnceAsOfTheirTimestamp) {
  for (uint64_t id = 1; id <= 7; ++id) {
    v1::TxnPart part;
    part.add_writes()->set_key(storage::NodeKey(ElementId(id)));
    part.mutable_writes(0)->set_value(graph::EncodeNode({ElementId(id), {"N"}, {}}));
    ASSERT_EQ(m_.Commit(20 * id - 1, 20 * id, part), v1::VERDICT_DONE);
  }
  std::map<uint64_t, int> listed;
  std::string from;
  do {
    const v1::ImagePage page = Read(v1::ImageRead::NODES, 0, from);
    image::PagedNode node;
    for (ByteReader in(page.nodes()); !in.empty() && image::Read(&in, &node);) ++listed[node.id];
    from = page.resume();
  } while (!from.empty());
  EXPECT_EQ(listed, (std::map<uint64_t, int>{{1, 1}, {2, 1}, {3, 1}, {4, 1}, {5, 1}}));
}

// Node 1 has had relationships to 200 jobs. Job `id` and its relationship were deleted at 20 + id.
class AgedImageTest : public ImageReadTest, public env::KvReader {
 protected:
  using Listed = std::map<uint64_t, bool>;  // whether the element of a job exists

  AgedImageTest() {
    env::KvBatch batch;
    for (uint64_t id = 2; id <= 201; ++id) {
      const graph::Relationship edge{RelationshipId(id), "T", ElementId(1), ElementId(id), {}};
      for (const std::string& key :
           {storage::NodeKey(edge.end), storage::OutKey(edge), storage::InKey(edge)}) {
        storage::PutVersion(&batch, key, Timestamp(15), "record");
        storage::PutTombstone(&batch, key, Timestamp(20 + id));
      }
      v1::JournalRecord record;
      record.add_edge_nodes(1);
      batch.Put(JournalKey(kShard, Timestamp(20 + id), ""), EncodeRecord(record));
    }
    EXPECT_TRUE(engine_.Write(kShard, LogIndex(1), std::move(batch)).ok());
  }

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    return engine_.Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return engine_.Iterate(lower, upper);
  }
  storage::DeadSpans* dead_spans() const override { return &spans_; }

  Listed List(v1::ImageRead::Part part, uint64_t ts, uint64_t since = 0, bool backward = false) {
    v1::ImageRead read;
    read.set_part(part);
    read.set_since(since);
    read.set_backward(backward);
    Listed listed;
    pages_ = 0;
    do {
      const v1::ImagePage page =
          ReadImagePage(*this, kShard, state_, read, Timestamp(ts), {50, 1u << 20}).value();
      image::PagedNode node;
      for (ByteReader in(page.nodes()); !in.empty() && image::Read(&in, &node);) {
        listed[node.id] = !node.record.empty();
      }
      image::PagedRelationship edge;
      for (ByteReader in(page.relationships()); !in.empty() && image::Read(&in, &edge);) {
        listed[edge.id] = !edge.record.empty();
      }
      read.set_from(page.resume());
      ++pages_;
    } while (!read.from().empty());
    return listed;
  }

  storage::MemoryKv engine_;
  mutable storage::DeadSpans spans_;
  int pages_ = 0;
};

TEST_F(AgedImageTest, ALoadPassesDeletedElementsOnceAndAnOlderOneStillSeesThem) {
  for (const auto part : {v1::ImageRead::NODES, v1::ImageRead::RELATIONSHIPS}) {
    EXPECT_EQ(List(part, 220), (Listed{{201, true}}));
    EXPECT_GE(pages_, 4);
    EXPECT_EQ(List(part, 220), (Listed{{201, true}}));
    EXPECT_LE(pages_, 2);
    EXPECT_EQ(List(part, 219), (Listed{{200, true}, {201, true}}));
  }
}

TEST_F(AgedImageTest, ChangesSkipOnlyWhatWasDeletedBeforeThem) {
  EXPECT_EQ(List(v1::ImageRead::CHANGES, 300, 220), (Listed{{201, false}}));
  EXPECT_GE(pages_, 4);
  EXPECT_EQ(List(v1::ImageRead::CHANGES, 300, 220), (Listed{{201, false}}));
  EXPECT_EQ(pages_, 1);
  EXPECT_EQ(List(v1::ImageRead::RELATIONSHIPS, 300), Listed());
  EXPECT_EQ(List(v1::ImageRead::CHANGES, 300, 219), (Listed{{200, false}, {201, false}}));
  EXPECT_EQ(List(v1::ImageRead::CHANGES, 300, 219, /*backward=*/true),
            (Listed{{200, true}, {201, true}}));
}

// The shard looks the changed nodes up, unless its counts show that they are much of it.
TEST_F(AgedImageTest, ManyChangesAreTheSameWhetherTheyAreLookedUpOrScanned) {
  env::KvBatch batch;
  Listed changed;
  v1::JournalRecord record;
  for (uint64_t id = 1001; id <= 2500; ++id) {
    const std::string key = storage::NodeKey(ElementId(id));
    storage::PutVersion(&batch, key, Timestamp(15), "record");
    if (id % 3 == 0) continue;
    changed[id] = id % 7 != 0;
    changed[id] ? storage::PutVersion(&batch, key, Timestamp(260), "changed")
                : storage::PutTombstone(&batch, key, Timestamp(260));
    record.add_nodes(id);
  }
  batch.Put(JournalKey(kShard, Timestamp(260), ""), EncodeRecord(record));
  PutCounts(kShard, {{{Counted::kNodes, ""}, 1500}}, &batch);
  ASSERT_TRUE(engine_.Write(kShard, LogIndex(2), std::move(batch)).ok());
  for (const bool counted : {false, true}) {
    state_.mutable_indexes()->set_counted(counted);
    CoverCounts().clear();
    EXPECT_EQ(List(v1::ImageRead::CHANGES, 300, 250), changed);
    EXPECT_EQ(CoverCounts().contains("shard.image_changes_scanned"), counted);
  }
}

TEST_F(ImageReadTest, ChangesFromBeforeTheJournalOrTheReadFloorAreRefused) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-R2.journal-covers",
                                [this] { return !Lineage(10).empty() && Lineage(9).empty(); }));
  state_.set_read_floor(30);
  EXPECT_NE(Lineage(30), "");
  EXPECT_EQ(Lineage(29), "");
}

TEST_F(ImageReadTest, AnImportChangesTheLineage) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-R2.lineage", [this] {
    state_.clear_import();
    const std::string before = Lineage();
    state_.mutable_import()->set_token(7);
    state_.mutable_import()->set_copying(true);
    const std::string during = Lineage();
    state_.mutable_import()->set_copying(false);
    return during.empty() && !Lineage().empty() && Lineage() != before;
  }));
}

}  // namespace
}  // namespace graphdb::shard
