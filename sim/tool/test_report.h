// TestReport: prints the cases of `graphdb-sim test` as they end, and keeps them for the summary
// and the JUnit file.
//
// One thread.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "sim/rehearse/junit.h"
#include "sim/trial/finding.h"

namespace graphdb::sim {

class TestReport {
 public:
  struct Case {
    std::string name;
    std::string subject;  // The details of a finding are printed once for each subject.
    std::string repeat_line;
  };

  // With `strict`, a warning counts as a failure.
  explicit TestReport(bool strict) : strict_(strict) {}

  void Print(const std::string& text);
  void Add(const Case& one, trial::Findings findings);
  // The application could not be judged.
  void AddError(const std::string& message);

  bool has_failed() const { return failed_ > 0; }
  std::string Summary() const;
  std::string Junit() const { return rehearse::JunitXml("graphdb-sim.test", cases_, printed_); }

 private:
  const bool strict_;
  std::vector<rehearse::TestCase> cases_;
  std::set<std::string> shown_;
  std::string printed_;
  uint64_t failed_ = 0;
  uint64_t warnings_ = 0;
};

}  // namespace graphdb::sim
