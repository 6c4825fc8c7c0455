// Goal: a failed check ends the process whether or not standard error works, and loses no line if
// it does. Method: child processes. prod/testing/operations/monitoring_test.py tests a whole node.
#include "prod/env/stderr_queue.h"

#include <unistd.h>

#include <csignal>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "gtest/gtest.h"

namespace graphdb::prod {
namespace {

void LogAndFail(int lines, size_t padding) {
  StartStderrQueue("node1");
  for (int i = 1; i <= lines; ++i) WriteToStderr(absl::StrCat(std::string(padding, ' '), i, "\n"));
  GRAPHDB_CHECK(lines < 0) << "last words";
}

TEST(StderrQueueDeathTest, AFailedCheckFollowsTheQueuedLines) {
  EXPECT_EXIT(LogAndFail(3000, 0), testing::KilledBySignal(SIGABRT),
              "^1\n2\n.*\n3000\nCHECK failed: .*last words");
}

TEST(StderrQueueDeathTest, AFailedCheckEndsTheProcessAlthoughTheOutputIsBlocked) {
  const auto block_output = [] {
    int unread[2];
    if (pipe(unread) != 0 || dup2(unread[1], STDERR_FILENO) < 0) _exit(1);
    alarm(60);
  };
  EXPECT_EXIT((block_output(), LogAndFail(3000, 1000)), testing::KilledBySignal(SIGABRT), "");
}

}  // namespace
}  // namespace graphdb::prod
