// The reference pages must equal the tables of functions and procedures. With --rewrite, the test
// writes them.
#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/library/builtin_functions.h"
#include "core/cypher/library/builtin_procedures.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

const char* rewrite_workspace = nullptr;

// Rows by heading and by name.
using Sections = std::map<std::string, std::map<std::string, std::string>>;

std::string Cell(absl::string_view text) { return absl::StrReplaceAll(text, {{"|", "\\|"}}); }

std::string PackageOf(absl::string_view name) {
  const size_t first = name.find('.');
  const size_t second = name.find('.', first + 1);
  const bool nested = absl::StartsWith(name, "apoc.") && second != absl::string_view::npos;
  return std::string(name.substr(0, nested ? second : first));
}

void ExpectPage(const std::string& path, std::string page, absl::string_view table_head,
                const Sections& sections) {
  for (const auto& [heading, rows] : sections) {
    absl::StrAppend(&page, "\n## ", heading, "\n\n", table_head);
    for (const auto& [name, row] : rows) page += row;
  }
  if (rewrite_workspace != nullptr) {
    std::ofstream(absl::StrCat(rewrite_workspace, "/", path)) << page;
    return;
  }
  std::stringstream stored;
  stored << std::ifstream(path).rdbuf();
  EXPECT_EQ(stored.str(), page) << "run: bazel run //core/cypher:reference_test -- --rewrite";
}

TEST(ReferenceTest, Functions) {
  Sections sections;
  for (const FunctionSpec* function : BuiltinFunctions()) {
    const FunctionSpec& spec = *function;
    if (spec.unlisted) continue;
    const bool of_apoc = absl::StartsWith(spec.name, "apoc.");
    auto& rows = sections[of_apoc ? PackageOf(spec.name) : std::string(spec.category)];
    rows[absl::AsciiStrToLower(spec.name)] =
        absl::StrCat("| `", Cell(spec.signature.text), "` | ", Cell(spec.description), " |\n");
  }
  ExpectPage("docs/reference/functions.md",
             "# Functions\n\n"
             "This page is generated from the table that `SHOW FUNCTIONS` lists. An argument in\n"
             "brackets or with a default may be left out. See also "
             "[Cypher](../developing/cypher.md#functions).\n",
             "| Function | Description |\n|---|---|\n", sections);
}

TEST(ReferenceTest, Procedures) {
  static constexpr const char* kModes[] = {"READ", "WRITE", "SCHEMA", "DBMS"};
  Sections sections;
  for (const BuiltinProcedure* procedure : BuiltinProcedures()) {
    const Signature& signature = procedure->signature;
    sections[PackageOf(signature.name)][std::string(signature.name)] = absl::StrCat(
        "| `", Cell(signature.text), "` | ", kModes[static_cast<size_t>(procedure->mode)], " | ",
        Cell(procedure->description), " |\n");
  }
  ExpectPage(
      "docs/reference/procedures.md",
      "# Procedures\n\n"
      "This page is generated from the table that `SHOW PROCEDURES` lists. An argument with\n"
      "a default may be left out. See also [Cypher](../developing/cypher.md#procedures).\n",
      "| Procedure | Mode | Description |\n|---|---|---|\n", sections);
}

}  // namespace
}  // namespace graphdb::cypher

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  if (argc > 1 && absl::string_view(argv[1]) == "--rewrite") {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): there is only one thread.
    graphdb::cypher::rewrite_workspace = std::getenv("BUILD_WORKSPACE_DIRECTORY");
  }
  return RUN_ALL_TESTS();
}
