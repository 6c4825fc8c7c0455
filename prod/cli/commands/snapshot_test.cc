// Runs the snapshot commands against a fake node and checks the files that they leave.
#include "prod/cli/commands/snapshot.h"

#include <filesystem>
#include <fstream>
#include <iterator>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/cli/testing/command_runner.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

using ::testing::HasSubstr;

TEST(SnapshotCommandTest, ASnapshotFileIsWholeOrAbsent) {
  CommandRunner f(AddSnapshotCommands);
  const std::string file = ::testing::TempDir() + "/whole.json";
  std::filesystem::remove(file);
  v1::ClientResponse chunk;
  chunk.mutable_admin()->mutable_snapshot()->set_data("abc");
  f.node.responses = {chunk, chunk};
  f.node.error = prod::MakeError(absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD, "x");
  EXPECT_EQ(f.Run({"snapshot", "create", file}), kUnavailable);
  EXPECT_FALSE(std::filesystem::exists(file));
  EXPECT_FALSE(std::filesystem::exists(file + ".partial"));
  f.node.error.Clear();
  EXPECT_EQ(f.Run({"snapshot", "create", file}), kRefused) << "reading it back finds no snapshot";
  std::ifstream in(file);
  EXPECT_EQ(std::string(std::istreambuf_iterator<char>(in), {}), "abcabc");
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
      {folder + "/there.json", "there.json exists already; a snapshot overwrites nothing"},
      {folder + "/link.json", "link.json exists already; a snapshot overwrites nothing"},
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

void WriteTo(const std::string& file, const std::string& text) { std::ofstream(file) << text; }
std::string Contents(const std::string& file) {
  std::ifstream in(file);
  return std::string(std::istreambuf_iterator<char>(in), {});
}

TEST(SnapshotCommandTest, ASnapshotKeepsItsHandsOffTheFilesOfOthers) {
  CommandRunner f(AddSnapshotCommands);
  const std::string file = ::testing::TempDir() + "/taken.json";
  const std::string partial = file + ".partial";
  std::filesystem::remove(file);
  v1::ClientResponse chunk;
  chunk.mutable_admin()->mutable_snapshot()->set_data("abc");
  f.node.responses = {chunk};

  WriteTo(partial, "of another");
  EXPECT_EQ(f.Run({"snapshot", "create", file}), kUsage);
  EXPECT_THAT(f.err, HasSubstr("taken.json.partial exists already"));
  EXPECT_EQ(Contents(partial), "of another");
  EXPECT_FALSE(std::filesystem::exists(file));

  std::filesystem::remove(partial);
  f.node.meanwhile = [&] { WriteTo(file, "came first"); };
  EXPECT_EQ(f.Run({"snapshot", "create", file}), kRefused);
  EXPECT_THAT(f.err, HasSubstr("taken.json exists already"));
  EXPECT_EQ(Contents(file), "came first");
  EXPECT_FALSE(std::filesystem::exists(partial));
}

}  // namespace
}  // namespace graphdb::cli
