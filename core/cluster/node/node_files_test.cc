// Goal: a node's start on what earlier ones left in its folder, or lost from it, and what a
// snapshot that fails leaves.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "core/base/crc32c.h"
#include "core/cluster/node/node.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/snapshot_install.h"
#include "core/cluster/replica/snapshot_stage.h"
#include "core/cluster/testing/standing_env_testing.h"

namespace graphdb::cluster {
namespace {

constexpr char kStaged[] = "stage-00000-00000000000000aa";

class NodeFilesTest : public testing::Test, protected StandingEnv {
 protected:
  absl::Status Start() {
    NodeOptions options;
    options.peers = {{"node1", "", ""}};
    options.bootstrap = true;
    options.num_shards = 1;
    options.log_segment_bytes = 64 << 10;
    node_.reset();
    disk_.DropCalls();
    node_ = std::make_unique<Node>(options, env_);
    const absl::Status status = node_->Start();
    disk_.Pump();
    return status;
  }

  // Takes in the beginning of a snapshot, or all of it.
  std::shared_ptr<SnapshotStage> Stage(const std::string& data, bool last) {
    staged_ = absl::UnknownError("not yet");
    v1::SnapshotPiece piece;
    piece.set_data(data);
    piece.set_crc32c(Crc32c(data));
    piece.set_last(last);
    auto stage = std::make_shared<SnapshotStage>(
        env_, link_, NodeId(1), piece,
        [this](const absl::StatusOr<StagedSnapshot>& staged) { staged_ = staged.status(); });
    stage->Start();
    return stage;
  }

  const Identity identity_;
  NoPeers peers_;
  PeerLink link_{env_, identity_, peers_};
  absl::Status staged_;
  std::unique_ptr<Node> node_;
};

TEST_F(NodeFilesTest, ASnapshotThatWasCutOffIsRemoved) {
  ASSERT_TRUE(Start().ok());
  disk_.files[kStaged] = std::string(1000, 'x');
  ASSERT_TRUE(Start().ok());
  EXPECT_TRUE(process_.halts.empty());
  EXPECT_EQ(disk_.files.count(kStaged), 0u);
}

// As on a disk that is full: what stayed would keep it so.
TEST_F(NodeFilesTest, ASnapshotThatFailsLeavesNoFile) {
  disk_.fail_write = absl::ResourceExhaustedError("disk full");
  const auto stage = Stage("abc", /*last=*/false);
  disk_.Pump();
  EXPECT_EQ(staged_.code(), absl::StatusCode::kResourceExhausted) << staged_;
  EXPECT_TRUE(disk_.files.empty());
  EXPECT_EQ(disk_.open_files(), 0u);
}

// As for a newer one, at whatever point it comes.
TEST_F(NodeFilesTest, ASnapshotThatIsGivenUpLeavesNoFile) {
  for (int calls = 0; calls <= 5; ++calls) {
    const auto stage = Stage("abc", /*last=*/calls > 2);
    for (int i = 0; i < calls; ++i) disk_.PumpOne();
    stage->GiveUp(absl::AbortedError("a newer one has come"));
    disk_.Pump();
    while (scheduler_.RunOne()) {
    }
    disk_.Pump();
    EXPECT_EQ(staged_.code(), absl::StatusCode::kAborted) << staged_ << " after " << calls;
    EXPECT_TRUE(disk_.files.empty()) << calls;
    EXPECT_EQ(disk_.open_files(), 0u) << calls;
  }
}

// Read at once, a large one would hold the node up for longer than its followers wait.
TEST_F(NodeFilesTest, ASnapshotIsReadBackPieceByPiece) {
  const auto stage = Stage(std::string(5 << 20, 'x'), /*last=*/true);
  disk_.Pump();
  int events = 0;
  while (scheduler_.RunOne()) ++events;
  EXPECT_EQ(events, 5);
  EXPECT_EQ(disk_.longest_read, 1u << 20);
  EXPECT_TRUE(staged_.ok()) << staged_;
}

// Else the log's syncs would wait for all of it at its end.
TEST_F(NodeFilesTest, ASnapshotIsSyncedAsItGrows) {
  const auto stage = Stage(std::string(20 << 20, 'x'), /*last=*/false);
  disk_.Pump();
  EXPECT_EQ(disk_.Count("sync stage-"), 1u);
}

// The disk may show other bytes than it did when the file was verified.
TEST_F(NodeFilesTest, AnInstallEndsOnlyWithTheBytesThatWereStaged) {
  for (const bool damaged : {false, true}) {
    std::string file;
    for (const char* key : {"a", "b", "c"}) PutStagedPair(&file, key, "value");
    const StagedSnapshot staged{kStaged, file.size(), Crc32c(file), ""};
    if (damaged) file[file.size() - 1] ^= 1;
    disk_.files[kStaged] = file;
    absl::Status ended = absl::UnknownError("not yet");
    Tuning tuning;
    tuning.install_step_bytes = 8;
    SnapshotInstall install(env_, ShardId(0), staged, AppliedRecord{LogIndex(5), Term(1), {}}, {},
                            tuning, [&ended](absl::Status status) { ended = status; });
    install.Start();
    while (scheduler_.RunOne()) {
    }
    EXPECT_EQ(ended.code(), damaged ? absl::StatusCode::kDataLoss : absl::StatusCode::kOk) << ended;
    const absl::StatusOr<std::optional<AppliedRecord>> applied = ReadApplied(kv_, ShardId(0));
    ASSERT_TRUE(applied.ok()) << applied.status();
    EXPECT_EQ(applied->has_value(), !damaged);
  }
}

// The log's folder was emptied, the identity with it; the engine still holds the data.
TEST_F(NodeFilesTest, AnEngineWithDataAndNoLogFoundsNoCluster) {
  ASSERT_TRUE(Start().ok());
  env::KvBatch batch;
  PutApplied(&batch, ShardId(0), AppliedRecord{LogIndex(500), Term(3), {}});
  ASSERT_TRUE(kv_.Write(ShardId(0), LogIndex(500), std::move(batch)).ok());
  disk_.files.clear();
  const absl::Status status = Start();
  EXPECT_EQ(status.code(), absl::StatusCode::kDataLoss) << status;
}

}  // namespace
}  // namespace graphdb::cluster
