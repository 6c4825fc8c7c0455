// Directed tests of rule R2 on one shard.
#include "core/shard/image_read.h"

#include <map>
#include <string>

#include "core/graph/codec.h"
#include "core/shard/planted.h"
#include "core/shard/testing/machine.h"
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
