// openCypher's TCK on a graph in memory. Every case must pass, and those of
// scenarios/cypher/tck_passing.txt must have run.
//
//   tck_test [--rewrite] [--only=SUBSTRING]
//
// Without the features (tools/tck/suite.h) the test says so and is
// skipped. --rewrite writes the list anew; a case that leaves the list needs an
// explanation.
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "tools/tck/suite.h"

namespace graphdb::cypher {
namespace {

namespace fs = std::filesystem;

struct Flags {
  bool rewrite = false;
  std::string only;
};
Flags flags;

std::string ReadFile(const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  std::stringstream text;
  text << in.rdbuf();
  return text.str();
}

// Feature, as its path below features/, to the keys of its cases.
using CaseList = std::map<std::string, std::vector<std::string>>;

CaseList ReadList() {
  CaseList list;
  for (const absl::string_view line : absl::StrSplit(ReadFile(kTckListPath), '\n')) {
    if (line.empty() || line[0] == '#') continue;
    std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    std::vector<std::string>& keys = list[words[0]];
    keys.insert(keys.end(), words.begin() + 1, words.end());
  }
  return list;
}

void WriteList(const CaseList& list) {
  std::ofstream out(fs::canonical(kTckListPath), std::ios::trunc);
  out << "# about: cases of openCypher's TCK that pass: feature, scenario numbers, #n for line n "
         "of\n"
         "# an outline's examples. Written by tck_test --rewrite.\n"
         "# rerun: bazel test //core/cypher:tck_test  # scenarios/cypher/tck_passing.txt\n";
  for (const auto& [feature, keys] : list) {
    out << feature;
    for (const std::string& key : keys) out << ' ' << key;
    out << '\n';
  }
}

TEST(TckTest, ListedCasesPass) {
  MemoryBackend backend;
  TckOutcome outcome = RunTck(backend, {.only = flags.only});
  if (!outcome.found) GTEST_SKIP() << "no TCK";
  for (const std::string& failure : outcome.failures) ADD_FAILURE() << failure;
  CaseList& passing = outcome.passing;
  if (flags.rewrite) {
    WriteList(passing);
    return;
  }
  for (const auto& [feature, keys] : ReadList()) {
    if (!absl::StrContains(feature, flags.only)) continue;
    const std::set<std::string> now(passing[feature].begin(), passing[feature].end());
    for (const std::string& key : keys) {
      EXPECT_TRUE(now.count(key) > 0) << feature << " " << key << " is listed but fails";
    }
  }
}

TEST(TckTest, EveryCasePassesOnAnImage) {
  MemoryBackend backend(/*on_image=*/true);
  const TckOutcome outcome = RunTck(backend, {.only = flags.only});
  if (!outcome.found) GTEST_SKIP() << "no TCK";
  for (const std::string& failure : outcome.failures) ADD_FAILURE() << failure;
  EXPECT_GT(outcome.passed, 0);
}

}  // namespace

void ParseFlags(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string arg = argv[i];
    if (arg == "--rewrite") flags.rewrite = true;
    if (absl::StartsWith(arg, "--only=")) flags.only = arg.substr(7);
  }
}

}  // namespace graphdb::cypher

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  graphdb::cypher::ParseFlags(argc, argv);
  return RUN_ALL_TESTS();
}
