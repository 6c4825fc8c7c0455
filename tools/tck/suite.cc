#include "tools/tck/suite.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <sstream>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cypher/testing/gherkin.h"
#include "core/cypher/testing/tck_runner.h"

namespace graphdb::cypher {
namespace {

namespace fs = std::filesystem;

// Under `bazel test`, the workspace is found through the real place of the list among the runfiles.
fs::path SharedFolder() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment.
  if (const char* given = std::getenv("GRAPHDB_SHARED")) return given;
  std::error_code error;
  const fs::path list = fs::canonical(kTckListPath, error);
  if (error) return "../shared";
  return list.parent_path().parent_path().parent_path().parent_path() / "shared";
}

std::string ReadFile(const fs::path& path) {
  const std::ifstream in(path, std::ios::binary);
  std::stringstream text;
  text << in.rdbuf();
  return text.str();
}

std::string KeyOf(const Scenario& scenario) {
  std::string key = absl::StrCat("[", scenario.number, "]");
  if (scenario.example > 0) absl::StrAppend(&key, "#", scenario.example);
  return key;
}

}  // namespace

TckOutcome RunTck(TckBackend& backend, const TckOptions& options) {
  TckOutcome outcome;
  const fs::path root = SharedFolder() / "tck";
  outcome.found = fs::exists(root / "features");
  if (!outcome.found) {
    std::cout << "*** SKIPPED: no TCK at " << root << "; set GRAPHDB_SHARED\n";
    return outcome;
  }
  std::vector<fs::path> paths;
  for (const auto& entry : fs::recursive_directory_iterator(root / "features")) {
    if (entry.path().extension() == ".feature") paths.push_back(entry.path());
  }
  std::sort(paths.begin(), paths.end());
  const NamedGraphs graphs = [&root](const std::string& name) {
    return ReadFile(root / "graphs" / name / (name + ".cypher"));
  };
  for (const fs::path& path : paths) {
    const std::string feature = fs::relative(path, root / "features").replace_extension().string();
    if (!absl::StrContains(feature, options.only)) continue;
    const auto names_it = [&](const std::string& part) { return absl::StrContains(feature, part); };
    if (std::any_of(options.except.begin(), options.except.end(), names_it)) continue;
    const std::vector<Scenario> scenarios = ParseFeature(ReadFile(path)).value();
    for (const Scenario& scenario : scenarios) {
      const absl::Status status = RunScenario(scenario, graphs, backend);
      if (status.ok()) {
        ++outcome.passed;
        outcome.passing[feature].push_back(KeyOf(scenario));
      } else {
        outcome.failures.push_back(absl::StrCat("=== ", feature, " ", KeyOf(scenario), " ",
                                                scenario.name, "\n", status.message(), "\n"));
      }
    }
  }
  std::cout << "TCK: " << outcome.passed << " of "
            << static_cast<size_t>(outcome.passed) + outcome.failures.size() << " cases pass\n";
  return outcome;
}

}  // namespace graphdb::cypher
