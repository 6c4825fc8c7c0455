#include "core/env/inbox.h"

#include <string>

#include "gtest/gtest.h"

namespace graphdb {
namespace {

// Each event below 4 causes its double and the number after that.
struct Doubler {
  void Post(int event) {
    inbox.Post(int{event}, [this](int next) {
      steps.append("(").append(std::to_string(next));
      if (next < 4) Post(2 * next);
      if (next < 4) Post(2 * next + 1);
      steps += ")";
    });
  }
  Inbox<int> inbox;
  std::string steps;
};

TEST(InboxTest, WhatAStepPostsComesAfterItInOrder) {
  Doubler actor;
  actor.Post(1);
  actor.Post(9);
  EXPECT_EQ(actor.steps, "(1)(2)(3)(4)(5)(6)(7)(9)");
}

}  // namespace
}  // namespace graphdb
