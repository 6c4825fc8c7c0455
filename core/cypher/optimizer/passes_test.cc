// The passes must respect an operator that they do not know. Each test builds a small plan around
// one that only this file defines.
#include "core/cypher/optimizer/passes.h"

#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

constexpr int kStartSlot = 0;
constexpr int kRelationshipSlot = 1;
constexpr int kEndSlot = 2;

struct UndeclaredNode : PlanNode {
  std::unique_ptr<Operator> Open(ExecutionContext&) const override { return nullptr; }
  std::string Describe() const override { return "Novel"; }
};
struct WithoutReads : UndeclaredNode {
  GraphAccess graph_access() const override { return {}; }
};
struct WithoutAccess : UndeclaredNode {
  void DeclareReads(DemandWalk&, Demand&) override {}
};
static_assert(std::is_abstract_v<WithoutReads> && std::is_abstract_v<WithoutAccess>);

struct NovelNode : UndeclaredNode {
  void DeclareReads(DemandWalk&, Demand& demand) override { demand.AddAll(reads, Use::kFull); }
  GraphAccess graph_access() const override { return access; }
  std::vector<int> reads;
  GraphAccess access;
};

template <typename Input>
Input& AddInput(PlanNode& parent) {
  auto input = std::make_unique<Input>();
  Input& added = *input;
  added.width = kEndSlot + 1;
  parent.children.push_back(std::move(input));
  return added;
}

ImageExpandNode& AddImageHop(PlanNode& parent) {
  auto& hop = AddInput<ImageExpandNode>(parent);
  hop.from_slot = kStartSlot;
  hop.relationship_slot = kRelationshipSlot;
  hop.to_slot = kEndSlot;
  AddInput<ImageScanNode>(hop).slot = kStartSlot;
  return hop;
}

TEST(PassesTest, AHopGivesExactlyWhatANewOperatorDeclares) {
  for (const int slot : {kStartSlot, kRelationshipSlot, kEndSlot}) {
    NovelNode root;
    root.reads.push_back(slot);
    const ImageExpandNode& hop = AddImageHop(root);
    NarrowHops(root, /*writes=*/false, /*of_image=*/true);
    EXPECT_EQ(hop.read_later, root.reads);
    EXPECT_EQ(hop.use, slot == kRelationshipSlot ? Use::kFull : Use::kNone);
    EXPECT_EQ(hop.binds_end, slot == kEndSlot);
  }
}

TEST(PassesTest, ANewOperatorReceivesNoWeights) {
  Expr count;
  count.kind = ExprKind::kCountStar;
  for (const bool novel : {false, true}) {
    AggregateNode root;
    root.calls.push_back(&count);
    const ImageExpandNode& hop = novel ? AddImageHop(AddInput<NovelNode>(root)) : AddImageHop(root);
    NarrowHops(root, /*writes=*/false, /*of_image=*/true);
    EXPECT_EQ(hop.counted, !novel);
  }
}

TEST(PassesTest, RowsAreCombinedBeforeTheSplitIfMuchWorkFollows) {
  for (const bool much : {false, true}) {
    AggregateNode root;
    auto& later = AddInput<ImageExpandNode>(root);
    auto& combine = AddInput<CombineNode>(later);
    ImageExpandNode& hop = AddImageHop(combine);
    hop.children[0]->estimate = 1e4;
    hop.estimate = combine.estimate = 1e6;
    later.estimate = much ? 1e9 : 1e6;
    combine.hashes = true;
    combine.distinct_rows = 3e4;
    ChooseSplits(root, {});
    EXPECT_EQ(root.split, much ? &combine : hop.children[0].get());
  }
}

TEST(PassesTest, APlanNeedsWhatANewOperatorReadsOfTheGraph) {
  FilterNode root;
  auto& novel = AddInput<NovelNode>(root);
  EXPECT_FALSE(NeedsOf(root).relationship_properties);
  novel.access = {
      .scans = true, .scanned_nodes = 7, .ordered_search = true, .relationship_properties = true};
  const GraphNeeds needs = NeedsOf(root);
  EXPECT_EQ(needs.scanned_nodes, 7);
  EXPECT_TRUE(needs.ordered_search);
  EXPECT_TRUE(needs.relationship_properties);
}

TEST(PassesTest, ANewOperatorIsNotMovedToTheShards) {
  for (const bool novel : {false, true}) {
    PlanPtr plan = std::make_unique<FilterNode>();
    AddInput<SingleRowNode>(AddInput<NodeSearchNode>(novel ? AddInput<NovelNode>(*plan) : *plan));
    EXPECT_EQ(MoveToShards(plan, {}), !novel);
  }
}

}  // namespace
}  // namespace graphdb::cypher
