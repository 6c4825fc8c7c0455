// ChangedCode: the lines of core that differ between a commit and the working tree, and which of
// them the runs of `explore --changed` have reached.
//
// One thread; runs git.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sim/explore/feature_lanes.h"
#include "sim/explore/reach.h"

namespace graphdb::sim {

class ChangedCode {
 public:
  // Uses the checkout that contains the working directory.
  // InvalidArgument: there is none, or it has no such commit.
  static absl::StatusOr<ChangedCode> Since(const std::string& base);

  // Each changed scope has the same weight, which its features share.
  FeatureWeights Weights(const ReachTable& table) const;
  // A seed that depends on the content of the changed files.
  uint64_t first_seed() const { return uint64_t{content_hash_} * 1'000'000; }
  size_t scopes() const;

  // Takes the SeenConditions() of a run.
  void NoteRun(absl::string_view seen);
  // A line for each changed function that was never entered, and for each condition at or just
  // above a changed line that never had one of its values. For a file that this build does not
  // observe, it can only list the scopes that the table knows as never entered.
  std::vector<std::string> Unreached(const ReachTable& table) const;
  std::vector<std::string> UnobservedFiles() const;

 private:
  struct File {
    std::vector<std::string> scope_of_line;  // from line 1
    std::set<uint32_t> lines;                // the changed ones

    std::string ScopeAt(uint32_t line) const;
    std::set<std::string> ChangedScopes() const;
  };

  std::map<std::string, File> files_;
  uint32_t content_hash_ = 0;
  std::string seen_;  // in any run, in the form of SeenConditions()
};

}  // namespace graphdb::sim
