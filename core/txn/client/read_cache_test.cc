// The cache by itself, and in a transaction whose gateway can no longer reach any shard: what it
// still answers then, it did not ask for.
#include "core/txn/client/read_cache.h"

#include <vector>

#include "core/txn/client/distributed_transaction.h"
#include "core/txn/testing/toy_cluster.h"
#include "gtest/gtest.h"

namespace graphdb::txn {
namespace {

TEST(ReadCacheTest, KeepsWhatCameFirstAsFarAsThereIsRoom) {
  ReadCache cache(/*bytes_max=*/3'000);
  const std::string value(1'000, 'v');
  v1::ReadRangeResult page;
  page.add_entries()->set_value(value);
  cache.AddKey("first", &value);
  cache.AddPage({"a", "b"}, page);
  cache.AddKey("late", &value);
  cache.AddPage({"c", "d"}, page);
  EXPECT_NE(cache.FindKey("first"), nullptr);
  EXPECT_NE(cache.FindPage({"a", "b"}), nullptr);
  EXPECT_EQ(cache.FindKey("late"), nullptr);
  EXPECT_EQ(cache.FindPage({"c", "d"}), nullptr);
}

TEST(ReadCacheTest, SendsWhoHasTakenMuchToAShard) {
  ReadCache cache(/*bytes_max=*/1'500);
  const std::string value(1'000, 'v');
  cache.AddPage({"a", "b"}, {});
  cache.AddKey("k", &value);
  EXPECT_NE(cache.FindKey("k"), nullptr);
  EXPECT_NE(cache.FindKey("k"), nullptr);
  EXPECT_EQ(cache.FindKey("k"), nullptr);
  EXPECT_EQ(cache.FindPage({"a", "b"}), nullptr);
  cache.AddKey("k", &value);
  EXPECT_NE(cache.FindKey("k"), nullptr);
}

TEST(ReadCacheTest, APageAnswersItsOwnRequestAlone) {
  ReadCache cache;
  cache.AddPage({"a", "c", 5}, {});
  EXPECT_NE(cache.FindPage({"a", "c", 5}), nullptr);
  EXPECT_EQ(cache.FindPage({"a", "d", 5}), nullptr);
  EXPECT_EQ(cache.FindPage({"a", "c", 4}), nullptr);
}

TEST(ReadCacheTest, APageThatGotNowhereIsAskedForAgain) {
  ReadCache cache;
  v1::ReadRangeResult page;
  page.set_resume("a");
  cache.AddPage({"a", "c"}, page);
  EXPECT_EQ(cache.FindPage({"a", "c"}), nullptr);
}

class CachedReadsTest : public testing::Test {
 protected:
  template <typename T>
  T Await(AsyncOr<T> task) {
    std::optional<absl::StatusOr<T>> result;
    Spawn(std::move(task), [&result](absl::StatusOr<T> r) { result = std::move(r); });
    EXPECT_TRUE(cluster_.RunUntil([&] { return result.has_value(); }, Duration::Seconds(30)));
    EXPECT_TRUE(result->ok()) << result->status();
    return result->ok() ? **std::move(result) : T();
  }

  // How many it finds: nodes by their ids, nodes by a scan, relationships that end at node 2.
  std::vector<size_t> Count(GraphTransaction& txn) {
    std::vector<size_t> counts(3);
    for (const auto& node : Await(txn.GetNodes({ElementId(1), ElementId(2), ElementId(3)}))) {
      if (node.has_value()) ++counts[0];
    }
    ElementPage page;
    do {
      page = Await(txn.ScanNodes("", page.next));
      counts[1] += page.nodes.size();
    } while (page.next.has_value());
    ExpandSpec spec;
    spec.from.push_back(ElementId(2));
    spec.direction = graph::Direction::kIncoming;
    Await(txn.Expand(spec, [&counts](size_t, const graph::Relationship&) {
      ++counts[2];
      return absl::OkStatus();
    }));
    return counts;
  }

  ToyCluster cluster_{ToyOptions()};
  ToyGateway& gateway_ = cluster_.AddGateway();
};

TEST_F(CachedReadsTest, AskNoShardAndShowLaterWritesOfTheirTransaction) {
  auto txn = Await(gateway_.manager().Begin());
  Await(txn->CreateNode({ElementId(1), {}, {}}));
  Await(txn->CreateNode({ElementId(2), {}, {}}));
  graph::Relationship edge{RelationshipId(), "T", ElementId(1), ElementId(2), {}};
  edge.id = Await(txn->CreateRelationship(edge));
  Await(txn->Commit());

  txn = Await(gateway_.manager().Begin());
  EXPECT_EQ(Count(*txn), (std::vector<size_t>{2, 2, 1}));
  gateway_.Kill();
  EXPECT_EQ(Count(*txn), (std::vector<size_t>{2, 2, 1}));
  Await(txn->DeleteRelationship(edge));
  Await(txn->DeleteNode(ElementId(1)));
  EXPECT_EQ(Count(*txn), (std::vector<size_t>{1, 1, 0}));
  cluster_.RunFor(Duration::Seconds(30));  // the first one's resolutions come to their end
}

}  // namespace
}  // namespace graphdb::txn
