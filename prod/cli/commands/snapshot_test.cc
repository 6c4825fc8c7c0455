// Runs the snapshot commands against a fake node and checks the files that they leave.
#include "prod/cli/commands/snapshot.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/cli/commands/export.h"
#include "prod/cli/testing/command_runner.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

using ::testing::HasSubstr;

constexpr char kFull[] = "core/snapshot/testdata/golden.gsnap.jsonl";
constexpr char kDelta[] = "core/snapshot/testdata/golden.delta.jsonl";
constexpr char kFullId[] = "0123456789abcdef0123456789abcdef";

void WriteTo(const std::string& file, const std::string& text) { std::ofstream(file) << text; }
std::string Contents(const std::string& file) {
  std::ifstream in(file);
  return std::string(std::istreambuf_iterator<char>(in), {});
}

std::string NewFile(const std::string& name) {
  std::string file = ::testing::TempDir() + "/" + name;
  std::filesystem::remove(file);
  return file;
}

// Two chunks; the first ends inside the second line.
std::vector<v1::ClientResponse> Chunks(const std::string& bytes) {
  constexpr size_t kFirstBytes = 450;
  std::vector<v1::ClientResponse> chunks(2);
  chunks[0].mutable_admin()->mutable_snapshot()->set_snapshot_id(kFullId);
  chunks[0].mutable_admin()->mutable_snapshot()->set_data(bytes.substr(0, kFirstBytes));
  chunks[1].mutable_admin()->mutable_snapshot()->set_data(bytes.substr(kFirstBytes));
  return chunks;
}

bool LeftNothing(const std::string& file) {
  return !std::filesystem::exists(file) && !std::filesystem::exists(file + ".partial");
}

TEST(SnapshotCommandTest, ASnapshotFileIsWholeOrAbsent) {
  CommandRunner f(AddSnapshotCommands);
  const std::string file = NewFile("whole.json");
  f.node.responses = Chunks(Contents(kFull));
  f.node.error = prod::MakeError(absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD, "x");
  EXPECT_EQ(f.Run({"snapshot", "create", file}), kUnavailable);
  EXPECT_TRUE(LeftNothing(file));
  f.node.error.Clear();
  f.node.responses.pop_back();
  EXPECT_EQ(f.Run({"snapshot", "create", file}), kRefused);
  EXPECT_THAT(f.err, HasSubstr("the node did not send a valid snapshot: line 3"));
  EXPECT_TRUE(LeftNothing(file));
  f.node.responses = Chunks(Contents(kFull));
  f.node.responses[1].mutable_admin()->mutable_snapshot()->set_warning("no hold");
  EXPECT_EQ(f.Run({"snapshot", "create", file}), kOk);
  EXPECT_EQ(Contents(file), Contents(kFull));
  EXPECT_THAT(f.out, HasSubstr("2 nodes, 1 edge at timestamp 100"));
  EXPECT_EQ(f.err, "graphdb-cli: warning: no hold\n");
  EXPECT_GT(f.node.last_request.timeout_ms(), 24u * 3600 * 1000);
}

TEST(SnapshotCommandTest, TheFlagOrTheNameSelectsCompression) {
  CommandRunner f(AddSnapshotCommands);
  f.node.responses = Chunks(Contents(kFull));
  const std::string named = NewFile("a.json.zst");
  const std::string flagged = NewFile("b.json");
  const std::string plain = NewFile("c.json.zst");
  EXPECT_EQ(f.Run({"snapshot", "create", "--compress", "gzip", named}), kUsage);
  EXPECT_EQ(f.Run({"snapshot", "create", named}), kOk);
  EXPECT_EQ(f.Run({"snapshot", "create", "--compress", "zstd", flagged}), kOk);
  EXPECT_EQ(f.Run({"snapshot", "create", "--compress", "none", plain}), kOk);
  EXPECT_EQ(Contents(named).substr(0, 4), "\x28\xb5\x2f\xfd");
  EXPECT_EQ(Contents(flagged), Contents(named));
  EXPECT_EQ(Contents(plain), Contents(kFull));
  EXPECT_EQ(f.Run({"snapshot", "verify", named, flagged, plain}), kOk) << f.err;
}

TEST(SnapshotCommandTest, TheBaseOfADeltaIsAFileOrAnId) {
  CommandRunner f(AddSnapshotCommands);
  f.node.responses = Chunks(Contents(kDelta));
  const auto create = [&f](const std::string& base) {
    return f.Run({"snapshot", "create", "--incremental", NewFile("delta.json"), "--base", base});
  };
  ASSERT_EQ(create(kFull), kOk) << f.err;
  EXPECT_THAT(f.out, HasSubstr("2 node writes, 1 edge write, 2 deletes from timestamp 100 to 200"));
  v1::SnapshotRequest request = f.node.last_request.admin().snapshot();
  EXPECT_TRUE(request.incremental());
  EXPECT_EQ(request.base_id(), kFullId);
  EXPECT_EQ(request.base_timestamp(), 100u);
  EXPECT_EQ(request.base_cluster(), "00112233445566778899aabbccddeeff");

  ASSERT_EQ(create(kFullId), kOk) << f.err;
  request = f.node.last_request.admin().snapshot();
  EXPECT_EQ(request.base_id(), kFullId);
  EXPECT_EQ(request.base_timestamp(), 0u);

  for (const char* base : {"", "missing.json", "/dev/null"})
    EXPECT_EQ(create(base), kUsage) << base;
  EXPECT_EQ(f.Run({"snapshot", "create", NewFile("delta.json"), "--base", kFull}), kUsage);
  EXPECT_THAT(f.err, HasSubstr("--base: requires --incremental"));
}

TEST(SnapshotCommandTest, AFullSnapshotIsNotAcceptedAsADelta) {
  CommandRunner f(AddSnapshotCommands);
  f.node.responses = Chunks(Contents(kFull));
  const std::string file = NewFile("old.json");
  EXPECT_EQ(f.Run({"snapshot", "create", "--incremental", file}), kRefused);
  EXPECT_THAT(f.err, HasSubstr("its release cannot create deltas"));
  EXPECT_TRUE(LeftNothing(file));
}

TEST(SnapshotCommandTest, VerifyDescribesADeltaInJson) {
  CommandRunner f(AddSnapshotCommands);
  EXPECT_EQ(f.Run({"--format", "json", "snapshot", "verify", kDelta}), kOk);
  for (const char* field : {R"("kind": "delta")", R"("from_timestamp": 100)", R"("deletes": 2)"}) {
    EXPECT_THAT(f.out, HasSubstr(field));
  }
}

TEST(ExportCommandTest, StandardOutputGetsTheSnapshotAndNothingElse) {
  CommandRunner f(AddExportCommand);
  f.node.responses = Chunks(Contents(kFull));
  EXPECT_EQ(f.Run({"export", "--format=jsonl"}), kOk);
  EXPECT_EQ(f.out, Contents(kFull));
  EXPECT_THAT(f.err, HasSubstr("exported snapshot "));
  EXPECT_TRUE(f.node.last_request.admin().snapshot().resumable());
}

TEST(ExportCommandTest, ABrokenExportPrintsTheCommandThatResumesIt) {
  CommandRunner f(AddExportCommand);
  const std::string file = NewFile("an export");
  f.node.responses = {Chunks(Contents(kFull))[0]};
  f.node.error = prod::MakeError(absl::StatusCode::kUnavailable, v1::DRAINING, "x");
  EXPECT_EQ(f.Run({"--address", "127.0.0.1:1", "export", "--output", file}), kUnavailable);
  EXPECT_THAT(
      f.err, HasSubstr("graphdb-cli --address 127.0.0.1:1 export --format=jsonl --output '" + file +
                       "' --resume " + kFullId + "\n"));
  EXPECT_TRUE(LeftNothing(file));

  f.node.responses = Chunks(Contents(kFull));
  f.node.error.Clear();
  EXPECT_EQ(f.Run({"export", "--output", file, "--resume", kFullId}), kOk);
  EXPECT_EQ(f.node.last_request.admin().snapshot().resume_id(), kFullId);
  EXPECT_EQ(Contents(file), Contents(kFull));
}

TEST(ExportCommandTest, AnotherSnapshotIsNotAcceptedAsTheResumedOne) {
  CommandRunner f(AddExportCommand);
  f.node.responses = Chunks(Contents(kFull));
  EXPECT_EQ(f.Run({"export", "--resume", std::string(32, 'f')}), kRefused);
  EXPECT_EQ(f.out, "");
  EXPECT_EQ(f.Run({"export", "--resume", "f"}), kUsage);
}

TEST(SnapshotCommandTest, ANameThatCantBecomeASnapshotIsRefusedAtOnce) {
  const std::string folder = ::testing::TempDir() + "/names";
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder);
  std::ofstream(folder + "/there.json") << "x";
  std::filesystem::create_symlink("nowhere", folder + "/link.json");
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"", "file: got '', expected the name of a new file"},
      {folder, "names is a folder; expected the name of a new file"},
      {folder + "/", "names/ is a folder; expected the name of a new file"},
      {folder + "/there.json", "there.json already exists; choose another name"},
      {folder + "/link.json", "link.json already exists; choose another name"},
      {folder + "/none/x.json", "/none/: No such file or directory; expected a folder that exists"},
      {folder + "/there.json/x", "/there.json/: Not a directory; expected a folder that exists"},
      {folder + "/" + std::string(250, 'x'), "File name too long"}};
  for (const auto& given : cases) {
    CommandRunner f(AddSnapshotCommands);
    f.node.meanwhile = [&] { ADD_FAILURE() << "asked a node for '" << given.first << "'"; };
    EXPECT_EQ(f.Run({"snapshot", "create", given.first}), kUsage) << given.first;
    EXPECT_THAT(f.err, HasSubstr(given.second));
  }
  const std::filesystem::directory_iterator left(folder);
  EXPECT_EQ(std::distance(begin(left), end(left)), 2) << "nothing was made";
}

TEST(SnapshotCommandTest, ASnapshotKeepsItsHandsOffTheFilesOfOthers) {
  CommandRunner f(AddSnapshotCommands);
  const std::string file = ::testing::TempDir() + "/taken.json";
  const std::string partial = file + ".partial";
  std::filesystem::remove(file);
  f.node.responses = Chunks(Contents(kFull));

  WriteTo(partial, "of another");
  EXPECT_EQ(f.Run({"snapshot", "create", file}), kUsage);
  EXPECT_THAT(f.err, HasSubstr("taken.json.partial already exists"));
  EXPECT_EQ(Contents(partial), "of another");
  EXPECT_FALSE(std::filesystem::exists(file));

  std::filesystem::remove(partial);
  f.node.meanwhile = [&] { WriteTo(file, "came first"); };
  EXPECT_EQ(f.Run({"snapshot", "create", file}), kRefused);
  EXPECT_THAT(f.err, HasSubstr("taken.json already exists"));
  EXPECT_EQ(Contents(file), "came first");
  EXPECT_FALSE(std::filesystem::exists(partial));
}

}  // namespace
}  // namespace graphdb::cli
