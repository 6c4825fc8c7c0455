#include "core/base/fifo.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <utility>

#include "gtest/gtest.h"

namespace graphdb {
namespace {

TEST(Fifo, IsADequeInEveryOrderOfTwelveCalls) {
  constexpr int kCalls = 12;
  for (int pops = 0; pops < 1 << kCalls; ++pops) {
    Fifo<int> fifo;
    std::deque<int> model;
    for (int call = 0; call < kCalls; ++call) {
      if (model.empty() || (pops >> call & 1) == 0) {
        fifo.push_back(call);
        model.push_back(call);
      } else {
        ASSERT_EQ(fifo.back(), model.back());
        ASSERT_EQ(fifo.pop_front(), model.front());
        model.pop_front();
      }
      ASSERT_EQ(fifo.empty(), model.empty());
      ASSERT_EQ(fifo.size(), model.size());
      ASSERT_TRUE(std::equal(model.begin(), model.end(), fifo.begin())) << pops;
    }
  }
}

TEST(Fifo, HoldsNothingOfWhatHasLeft) {
  const auto shared = std::make_shared<int>();
  Fifo<std::shared_ptr<int>> fifo;
  for (int i = 0; i < 3; ++i) fifo.push_back(shared);
  fifo.pop_front();
  EXPECT_EQ(shared.use_count(), 3);
}

TEST(Fifo, StaysInItsMemoryThoughItIsNeverEmpty) {
  Fifo<int> fifo;
  for (int i = 0; i < 8; ++i) fifo.push_back(i);
  const int* const end = &fifo.back() + 1;
  while (fifo.size() > 1) fifo.pop_front();
  for (int i = 0; i < 1000; ++i) {
    fifo.push_back(i);
    fifo.pop_front();
    ASSERT_TRUE(&fifo.back() >= end - 8 && &fifo.back() < end) << i;
  }
}

TEST(Fifo, BeginsAnewWhenMovedFromOrCleared) {
  Fifo<int> from;
  for (int i = 0; i < 3; ++i) from.push_back(i);
  from.pop_front();
  Fifo<int> to;
  to = std::move(from);
  EXPECT_EQ(to.front(), 1);
  EXPECT_EQ(from.size(), 0u);
  to.clear();
  EXPECT_EQ(to.size(), 0u);
}

}  // namespace
}  // namespace graphdb
