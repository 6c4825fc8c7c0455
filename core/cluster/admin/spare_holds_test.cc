// Goal: a chain of deltas keeps few holds, and the changes after each file stay for most of the
// retention period. Method: a model of the hold table, to which ChooseSpareHolds is applied.
#include "core/cluster/admin/spare_holds.h"

#include <algorithm>
#include <string>
#include <vector>

#include "gtest/gtest.h"

namespace graphdb::cluster::admin {
namespace {

constexpr uint64_t kRetentionMs = 1440;

class HoldModel {
 public:
  // One millisecond and one timestamp pass for each file.
  void Add(v1::HoldKind kind, const std::string& base_id = "") {
    ++now;
    for (control::HoldView& hold : holds) hold.info.set_remaining_ms(hold.info.remaining_ms() - 1);
    std::erase_if(holds, [](const auto& hold) { return hold.info.remaining_ms() == 0; });
    for (const std::string& id : ChooseSpareHolds(holds, base_id)) {
      std::erase_if(holds, [&id](const auto& hold) { return hold.info.id() == id; });
    }
    v1::HoldInfo& info = holds.emplace_back().info;
    info.set_id(std::to_string(now));
    info.set_kind(kind);
    info.set_timestamp(now);
    info.set_keeps_changes(true);
    info.set_remaining_ms(kRetentionMs);
  }
  bool Has(uint64_t id) const { return control::FindHold(holds, std::to_string(id)) != nullptr; }

  uint64_t now = 0;
  std::vector<control::HoldView> holds;
};

TEST(SpareHoldsTest, ALongChainKeepsFewHoldsAndItsRecentFilesStayCovered) {
  HoldModel model;
  model.Add(v1::HOLD_SNAPSHOT);
  while (model.now < 4 * kRetentionMs) {
    model.Add(v1::HOLD_DELTA);
    ASSERT_LE(model.holds.size(), kDeltaHoldsMax + 1);
    const uint64_t age = model.now - model.holds.front().info.timestamp();
    ASSERT_GE(age, std::min(model.now - 1, kRetentionMs * 9 / 10)) << model.now;
    ASSERT_TRUE(model.Has(model.now - std::min<uint64_t>(model.now - 1, kLatestDeltaHolds)));
  }
}

TEST(SpareHoldsTest, NothingIsReleasedUpToTheLimit) {
  HoldModel model;
  for (size_t i = 0; i < kDeltaHoldsMax; ++i) model.Add(v1::HOLD_DELTA);
  EXPECT_EQ(model.holds.size(), kDeltaHoldsMax);
  model.Add(v1::HOLD_DELTA);
  EXPECT_EQ(model.holds.size(), kDeltaHoldsMax);
  EXPECT_TRUE(model.Has(1)) << "no other hold has its changes";
}

TEST(SpareHoldsTest, TheBaseAndFullSnapshotsKeepTheirHolds) {
  HoldModel model;
  for (int i = 1; i <= 200; ++i) model.Add(i % 50 == 1 ? v1::HOLD_SNAPSHOT : v1::HOLD_DELTA, "2");
  for (const uint64_t id : {1, 2, 51, 101, 151}) EXPECT_TRUE(model.Has(id)) << id;
}

TEST(SpareHoldsTest, AHoldThatKeepsNothingGoesFirstAndCoversNoOther) {
  HoldModel model;
  for (size_t i = 0; i < kDeltaHoldsMax; ++i) model.Add(v1::HOLD_DELTA);
  model.holds[0].info.set_lost("the changes exceeded holds.budget");
  EXPECT_EQ(ChooseSpareHolds(model.holds, ""), std::vector<std::string>{"1"});
  EXPECT_EQ(ChooseSpareHolds(model.holds, "1"), std::vector<std::string>{"3"});
}

}  // namespace
}  // namespace graphdb::cluster::admin
