// Runs the context commands on a file in a fresh folder, and checks where --cluster connects.
#include "prod/cli/commands/context.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/cli/commands/raft.h"
#include "prod/cli/testing/command_runner.h"
#include "prod/testing/fresh_folder.h"

namespace graphdb::cli {
namespace {

using ::testing::HasSubstr;

class ContextTest : public ::testing::Test {
 protected:
  ContextTest() {
    setenv("XDG_CONFIG_HOME", folder_.c_str(), 1);
    std::filesystem::create_directories(folder_ + "/graphdb");
  }

  std::string AddressOf(const std::string& cluster) {
    return cli_.Run({"raft", "stats", "--cluster=" + cluster}) == kOk ? cli_.node.last_address
                                                                      : cli_.err;
  }

  const std::string folder_ = prod::FreshFolder();
  const std::string file_ = folder_ + "/graphdb/contexts.yaml";
  CommandRunner cli_{[](CommandSet* set) {
    AddContextCommands(set);
    AddRaftCommands(set);
  }};
};

TEST_F(ContextTest, NamesAndAddressesResolve) {
  ASSERT_EQ(cli_.Run({"context", "set", "milestone2", "--address", "[::1]:7000"}), kOk) << cli_.err;
  EXPECT_EQ(AddressOf("milestone2"), "[::1]:7000");
  EXPECT_EQ(AddressOf("milestone2:9000"), "[::1]:9000");
  EXPECT_EQ(AddressOf("other:9000"), "other:9000");
  EXPECT_THAT(AddressOf("milestnoe2"), HasSubstr("did you mean 'milestone2'?"));
  EXPECT_THAT(AddressOf("other:x"), HasSubstr("--cluster: got 'other:x'"));
  ASSERT_EQ(cli_.Run({"context", "set", "milestone2:9000", "--address", "b:1"}), kOk);
  EXPECT_EQ(AddressOf("milestone2:9000"), "b:1");
  ASSERT_EQ(cli_.Run({"context", "delete", "milestone2"}), kOk);
  EXPECT_EQ(cli_.Run({"context", "show", "milestone2"}), kUsage);
  ASSERT_EQ(cli_.Run({"context", "list"}), kOk);
  EXPECT_EQ(cli_.out, "Name             Address  CA file\nmilestone2:9000  b:1      -\n");
}

TEST_F(ContextTest, NamesThatLookLikeYamlKeywordsSurvive) {
  for (const char* name : {"null", "true", "1", "-", "a:"}) {
    ASSERT_EQ(cli_.Run({"context", "set", name, "--address", "a:1"}), kOk) << name << cli_.err;
    EXPECT_EQ(AddressOf(name), "a:1");
  }
}

TEST_F(ContextTest, InvalidArgumentsStoreNothing) {
  EXPECT_EQ(cli_.Run({"context", "set", "a"}), kUsage);
  EXPECT_EQ(cli_.Run({"context", "set", "a b", "--address", "a:1"}), kUsage);
  EXPECT_EQ(cli_.Run({"context", "set", "a", "--address", "a"}), kUsage);
  EXPECT_EQ(cli_.Run({"context", "set", "a", "--address", "a:1", "--ca-file", file_}), kUsage);
  EXPECT_EQ(cli_.Run({"raft", "stats", "--cluster", "a:1", "--address", "b:1"}), kUsage);
  EXPECT_FALSE(std::filesystem::exists(file_));
}

TEST_F(ContextTest, ByteOrderMarksLineEndsAndPastedSpacesAreAccepted) {
  std::ofstream(file_) << "\xef\xbb\xbf# notes\r\ncontexts:\r\n  old:\r\n    address: a:1\r\n\r\n";
  EXPECT_EQ(AddressOf("old"), "a:1");
  std::ofstream(file_) << "contexts:\r  old:\r    address:\u00a0b:1\r";
  EXPECT_EQ(AddressOf("old"), "b:1");
}

TEST_F(ContextTest, AnInvalidFileIsReportedAndNotOverwritten) {
  const std::string text = "contexts:\n  old:\n    adress: a:1\n";
  std::ofstream(file_) << text;
  EXPECT_EQ(cli_.Run({"context", "set", "new", "--address", "b:1"}), kUsage);
  EXPECT_THAT(cli_.err, HasSubstr("contexts.yaml:3: unknown key 'adress'"));
  EXPECT_EQ(std::filesystem::file_size(file_), text.size());
}

TEST_F(ContextTest, ACommaAfterTheDocumentIsReported) {
  std::ofstream(file_) << "{contexts: {old: {address: 'a:1'}}}\n,\n";
  EXPECT_EQ(cli_.Run({"context", "list"}), kUsage);
  EXPECT_THAT(cli_.err, HasSubstr("contexts.yaml:2: invalid YAML: unexpected text"));
}

}  // namespace
}  // namespace graphdb::cli
