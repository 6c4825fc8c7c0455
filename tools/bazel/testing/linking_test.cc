// Goal: a program contains every unit of its own and of an alwayslink library. Test cases register
// themselves in initializers, so those of a dropped unit would silently not run.
// Method: three units count themselves. Their common private name keeps them from being joined.
#include "gtest/gtest.h"

int g_initialized_units = 0;

namespace {

[[maybe_unused]] const int kUnit = ++g_initialized_units;

TEST(LinkingTest, UnitsThatNothingRefersToAreLinked) { EXPECT_EQ(g_initialized_units, 3); }

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
