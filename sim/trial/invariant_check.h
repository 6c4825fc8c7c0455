// InvariantCheck: runs the user's invariants on the database at the end of a run, and on the model
// after each commit, because tests often delete their data before they end.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/rehearse/script.h"
#include "sim/trial/finding.h"
#include "sim/trial/observed_run.h"

namespace graphdb::sim::trial {

class InvariantCheck {
 public:
  explicit InvariantCheck(std::vector<rehearse::Statement> invariants)
      : invariants_(std::move(invariants)) {}

  // Requires that the served run has finished.
  Findings AtEnd(Deployment& deployment) const;
  // An invariant may be broken for a while, as between two fixtures. Where that is so before any
  // fault, it gives at most a warning. It is then excused as long as the same write mends it.
  Findings AfterCommits(const ObservedRun& run, StoredHistory& history);
  Findings UnknownNames(const ObservedRun& run, absl::string_view snapshot) const;

 private:
  // The openings of the writes that mend an invariant, by that of the write that breaks it.
  using Excuses = std::map<std::string, std::set<std::string>>;

  const std::vector<rehearse::Statement> invariants_;
  std::vector<Excuses> excuses_{invariants_.size()};
};

}  // namespace graphdb::sim::trial
