// Goal: `graphdb restore` on real folders and a real engine. The rules themselves are tested in
// core/migrate/restore_test.cc.
#include "prod/server/restore_command.h"

#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/migrate/testing/source_history.h"
#include "core/storage/restore_marker.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/files/compression.h"
#include "prod/server/data_folder.h"
#include "prod/server/restore_target.h"
#include "prod/testing/fresh_folder.h"

namespace graphdb::prod {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr int kIncremental = 1;
constexpr int kForce = 2;

class RestoreCommandTest : public ::testing::Test {
 protected:
  RestoreCommandTest() { source_.AddRandomTransactions(/*seed=*/1, /*through=*/3000); }

  // The report, or the error with its code.
  std::string Restore(const std::string& file, int flags = 0, const std::string& folder = "/data") {
    std::ofstream(root_ + "/file", std::ios::binary) << file;
    RestoreOptions options;
    options.snapshot_file = root_ + "/file";
    options.data_dir = root_ + folder;
    options.incremental = (flags & kIncremental) != 0;
    options.force_consistency = (flags & kForce) != 0;
    const absl::StatusOr<std::string> report = RestoreSnapshot(options);
    return report.ok() ? *report : report.status().ToString();
  }
  // How a report ends if the folder holds the source's graph at this timestamp.
  std::string DigestAt(uint64_t ts) {
    const std::string report = Restore(source_.Snapshot(ts), 0, absl::StrCat("/at", ts));
    return report.substr(report.rfind(", digest "));
  }
  // What a node says about the folder before it opens the engine. Unless `claim`, nothing changes.
  std::string StartNode(bool claim = false) {
    const config::Config config = *config::ParseConfig(
        absl::StrCat("node_id: a\nraft: {raft_addr: 127.0.0.1:7000, data_dir: ", root_,
                     "/raft, peers: [a: 127.0.0.1:7000]}\nstorage: {data_dir: ", root_,
                     "/data}\nsharding: {num_shards: 2, cluster_nodes: [127.0.0.1:9000]}\n"),
        "c.yaml");
    return (claim ? DataFolder::Open(config).status() : DataFolder::Check(config)).ToString();
  }
  // Leaves the folder as a restore does that fails just after its first write.
  void FailAfterFirstWrite(bool incremental) {
    const auto target = RestoreTarget::Open({.data_dir = data_,
                                             .incremental = incremental,
                                             .post = [](auto) {},
                                             .snapshot_id = [] { return "5a"; }});
    ASSERT_TRUE(target.ok()) << target.status();
    ASSERT_TRUE((*target)->Write(storage::kRestoreGroup, LogIndex(1), {}).ok());
  }
  // The largest file of the engine whose name contains `part`.
  fs::path EngineFile(const std::string& part) {
    fs::path largest;
    for (const auto& entry : fs::directory_iterator(data_ + "/engine")) {
      if (entry.path().filename().string().find(part) == std::string::npos) continue;
      if (largest.empty() || entry.file_size() > fs::file_size(largest)) largest = entry.path();
    }
    return largest;
  }
  static void Overwrite(const fs::path& file) {
    std::fstream(file, std::ios::in | std::ios::out | std::ios::binary).seekp(8) << "damage";
  }

  const std::string root_ = FreshFolder();
  const std::string data_ = root_ + "/data";
  migrate::SourceHistory source_;
};

TEST_F(RestoreCommandTest, TheGoldenFileIsRestored) {
  RestoreOptions options;
  options.snapshot_file = "core/snapshot/testdata/golden.gsnap.jsonl";
  options.data_dir = data_;
  EXPECT_THAT(RestoreSnapshot(options).value_or(""), StartsWith("restored "));
  EXPECT_FALSE(fs::exists(data_ + "/" + kStagingName));
}

TEST_F(RestoreCommandTest, DeltasLeadToTheDigestOfAFullSnapshot) {
  ASSERT_THAT(Restore(source_.Snapshot(1000)), StartsWith("restored "));
  EXPECT_THAT(Restore(source_.Delta(1000, 2000), kIncremental), HasSubstr(DigestAt(2000)));
  EXPECT_THAT(Restore(source_.Delta(1000, 2000), kIncremental), HasSubstr("already holds"));
  EXPECT_THAT(Restore(source_.Delta(2500, 3000), kIncremental),
              StartsWith("FAILED_PRECONDITION: --data-dir: " + data_ + ": the delta leaves a gap"));
  EXPECT_EQ(StartNode(), "OK") << "a refusal leaves the folder usable";
  EXPECT_THAT(Restore(source_.Delta(1500, 3000), kIncremental | kForce), HasSubstr(DigestAt(3000)));
  EXPECT_EQ(StartNode(), "OK");
}

TEST_F(RestoreCommandTest, AFolderOnWhichANodeHasRunIsRefused) {
  ASSERT_THAT(Restore(source_.Snapshot(10)), StartsWith("restored "));
  EXPECT_THAT(Restore(source_.Snapshot(20)),
              StartsWith("FAILED_PRECONDITION: --data-dir: " + data_ +
                         ": the data folder holds the restored snapshot "));
  ASSERT_EQ(StartNode(/*claim=*/true), "OK");
  EXPECT_THAT(Restore(source_.Snapshot(10)), HasSubstr("node a has already run on this folder"));
  EXPECT_THAT(Restore(source_.Snapshot(10), kForce), HasSubstr("writes of its own"));
  EXPECT_THAT(Restore(source_.Delta(10, 20), kIncremental), HasSubstr("graphdb-cli import"));
  EXPECT_THAT(Restore(source_.Snapshot(10), 0, "/raft"), HasSubstr("is a log folder"));
}

TEST_F(RestoreCommandTest, NoNodeStartsOnAnUnfinishedRestoreAndTheCommandFinishesIt) {
  FailAfterFirstWrite(/*incremental=*/false);
  EXPECT_THAT(StartNode(), HasSubstr("the restore of snapshot 5a was not finished: run graphdb "
                                     "restore again, or remove " +
                                     data_));
  ASSERT_THAT(Restore(source_.Snapshot(10)), StartsWith("restored "));
  FailAfterFirstWrite(/*incremental=*/true);
  EXPECT_THAT(StartNode(), HasSubstr("the incremental restore was not finished"));
  EXPECT_THAT(Restore(source_.Delta(10, 20), kIncremental), HasSubstr(DigestAt(20)));

  // As a kill before the first write leaves it.
  fs::create_directories(data_ + "/" + kStagingName + "/0-0.sst");
  EXPECT_THAT(Restore("nonsense\n"), StartsWith("DATA_LOSS"));
  EXPECT_THAT(StartNode(), HasSubstr("a restore was not finished"));
  EXPECT_THAT(Restore(source_.Delta(20, 30), kIncremental), HasSubstr(DigestAt(30)));
  EXPECT_EQ(StartNode(), "OK");
}

TEST_F(RestoreCommandTest, ARefusedFileLeavesNoTrace) {
  const std::string file = source_.Snapshot(3000);
  EXPECT_THAT(Restore(file.substr(0, file.size() - 9)),
              StartsWith("DATA_LOSS: " + root_ + "/file: "));
  EXPECT_FALSE(fs::exists(data_));
  fs::create_directory(data_);
  EXPECT_THAT(Restore(source_.Delta(1, 2)), HasSubstr("/file: the file is a delta"));
  EXPECT_THAT(Restore(source_.Delta(1, 2), kIncremental), HasSubstr("holds no restored snapshot"));
  EXPECT_TRUE(fs::is_empty(data_));
}

TEST_F(RestoreCommandTest, AFolderInWhichANodeWouldStartIsAccepted) {
  for (const char* name : {"/volume/lost+found", "/volume/raft", "/volume/logs", "/other"}) {
    fs::create_directories(root_ + name);
  }
  fs::create_directory_symlink(root_ + "/volume", data_);
  fs::create_directory_symlink(root_ + "/other", data_ + "/engine");
  std::ofstream(data_ + "/.keep") << "x";
  ASSERT_EQ(StartNode(), "OK");
  EXPECT_THAT(Restore(source_.Snapshot(10)), StartsWith("restored "));
  EXPECT_TRUE(fs::exists(data_ + "/.keep") && fs::exists(root_ + "/other/CURRENT"));
  EXPECT_EQ(StartNode(/*claim=*/true), "OK");
}

TEST_F(RestoreCommandTest, LineEndingsAndCompressionDoNotChangeTheDigest) {
  const std::string edited =
      "\xef\xbb\xbf" + absl::StrReplaceAll(source_.Snapshot(3000), {{"\n", "\r\n"}}) + "\r\n";
  EXPECT_THAT(Restore(edited, 0, "/edited"), HasSubstr(DigestAt(3000)));
  std::string compressed;
  ZstdCompressor zstd;
  ASSERT_TRUE(zstd.Add(edited, &compressed).ok() && zstd.Finish(&compressed).ok());
  EXPECT_THAT(Restore(compressed), HasSubstr(DigestAt(3000)));
}

TEST_F(RestoreCommandTest, DamagedEngineFilesAreRepaired) {
  const std::string file = source_.Snapshot(3000);
  ASSERT_THAT(Restore(file), StartsWith("restored "));
  for (const bool remove : {false, true}) {
    for (const char* part : {".sst", "MANIFEST", "CURRENT", "GRAPHDB-ENGINE"}) {
      SCOPED_TRACE(absl::StrCat(part, remove ? " removed" : " overwritten"));
      remove ? void(fs::remove(EngineFile(part))) : Overwrite(EngineFile(part));
      EXPECT_THAT(Restore(migrate::SourceHistory('d').Snapshot(5), kForce),
                  HasSubstr("comes from database"));
      EXPECT_THAT(Restore(file, kForce), StartsWith("repaired "));
      EXPECT_THAT(Restore(file, kForce),
                  testing::AllOf(HasSubstr("already holds"), HasSubstr(DigestAt(3000))));
    }
  }
}

TEST_F(RestoreCommandTest, ARepairOfDamagedFilesAsksForTheDeltasAgain) {
  ASSERT_THAT(Restore(source_.Snapshot(2000)), StartsWith("restored "));
  const std::string delta = source_.Delta(2000, 2100);
  ASSERT_THAT(Restore(delta, kIncremental), StartsWith("applied delta "));
  Overwrite(EngineFile(".sst"));
  EXPECT_THAT(Restore(delta, kIncremental | kForce),
              HasSubstr("restore the full snapshot with --force-consistency"));
  EXPECT_THAT(Restore(source_.Snapshot(2000), kForce),
              HasSubstr("lacks the changes from timestamp 2000 to 2100"));
  EXPECT_THAT(StartNode(), HasSubstr("apply the missing deltas"));
  EXPECT_THAT(Restore(delta, kIncremental), HasSubstr(DigestAt(2100)));
  EXPECT_EQ(StartNode(), "OK");
}

}  // namespace
}  // namespace graphdb::prod
