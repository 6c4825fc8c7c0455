// Reads at a wall-clock time, while the leadership of the meta group is handed from node to node.
#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cluster/api/moment.h"
#include "core/shard/cluster_version.h"
#include "sim/env/mutants_on.h"
#include "sim/env/sim_clock.h"
#include "sim/world/cluster_program.h"
#include "sim/world/world.h"

namespace graphdb::sim {
namespace {

class TimeMarksTest : public ::testing::Test {
 protected:
  ~TimeMarksTest() override { SetActiveMutant(""); }

  // Counts the writes that a read at the time of their acknowledgment does not see.
  // A single node is shut down in order after the last write.
  int CountWritesMissingAtTheirTime(uint32_t nodes = 3) {
    RunOptions options;
    options.nodes = nodes;
    options.shards = 1;
    options.clock_error_ppb_max = 0;
    options.version = shard::kNewestClusterVersion;
    options.knobs.history_seconds = 600;
    world_.emplace(options, ClusterProgramFactory());
    world_->StartAll();
    Wait(Duration::Seconds(8));
    Query("CREATE (:First)");
    Wait(Duration::Seconds(2));
    std::vector<int64_t> times;
    for (uint32_t write = 0; write < 120; ++write) {
      if (nodes > 1 && write % 2 == 0) HandMetaTo(NodeId(write / 2 % 3));
      Query(absl::StrCat("CREATE (:W {n: ", write, "})"));
      times.push_back(ClockModel().wall_unix_ms_at_start + world_->now().milliseconds() + 1);
      Wait(Duration::Milliseconds(30));
    }
    if (nodes == 1) ShutDown();
    Wait(Duration::Seconds(2));
    int missing = 0;
    for (size_t write = 0; write < times.size(); ++write) {
      const std::string text = absl::StrCat("MATCH (w:W) WHERE w.n >= ", write, " RETURN w");
      const int rows = Query(text, cluster::MomentTimeText(times[write]));
      EXPECT_LE(rows, 1) << "a later write is visible at the time of write " << write;
      missing += rows == 0 ? 1 : 0;
    }
    return missing;
  }

 private:
  void Wait(Duration time) {
    const Duration until = world_->now() + time;
    while (world_->now() < until && world_->Step()) {
    }
  }

  void ShutDown() {
    FaultAction action;
    action.kind = FaultKind::kDrain;
    action.target.node = NodeId(0);
    action.amount = Duration::Seconds(1);
    world_->Apply(action);
    Wait(Duration::Seconds(5));
  }

  void HandMetaTo(NodeId to) {
    FaultAction action;
    action.kind = FaultKind::kTransfer;
    action.target.kind = FaultTarget::Kind::kLeader;
    action.target.group = kMetaGroup;
    action.to = to;
    world_->Apply(action);
  }

  // Returns the number of rows.
  int Query(const std::string& text, const std::string& at = "") {
    v1::ClientRequest request;
    request.mutable_query()->set_text(text);
    request.set_at(at);
    request.set_timeout_ms(10'000);
    std::optional<CallResult> result;
    world_->Stream(kReliableClient, NodeId(0), request, {},
                   [&result](CallResult answer) { result = std::move(answer); });
    while (!result.has_value() && world_->Step()) {
    }
    EXPECT_EQ(result.value().kind, CallResult::Kind::kAnswered) << text;
    EXPECT_EQ(result->response.error().message(), "") << text;
    return result->response.rows().rows_size();
  }

  std::optional<World> world_;
};

TEST_F(TimeMarksTest, ATransferLosesNoTime) { EXPECT_EQ(CountWritesMissingAtTheirTime(), 0); }

TEST_F(TimeMarksTest, AShutdownLosesNoTime) { EXPECT_EQ(CountWritesMissingAtTheirTime(1), 0); }

TEST_F(TimeMarksTest, EachMutantOfTheTransferLosesTimes) {
  for (const char* mutant : {"rule-B5.transfer-stores-marks", "rule-B5.transfer-issues-nothing"}) {
    SetActiveMutant(mutant);
    EXPECT_GT(CountWritesMissingAtTheirTime(), 0) << mutant;
  }
}

}  // namespace
}  // namespace graphdb::sim
