// The text of a rehearsal's report. It contains the user's own text, so the caller must escape
// control characters before printing it.
//
// Pure functions and a value type; thread-safe as such.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/rehearse/plan.h"
#include "sim/rehearse/timeline.h"

namespace graphdb::sim::rehearse {

std::string DescribeSystem(const System& system, Change change);
// Warnings about names that only the invariants have.
std::string InvariantGaps(const System& system);
// For example "1 fault and 2 requests".
std::string DescribeSize(const Timeline& timeline);
// One line for each step and fault, and for each request if there are few.
std::string DescribeTimeline(const Timeline& timeline);

// What the clients of all runs have seen.
class ClientReport {
 public:
  // `system` outlives it.
  explicit ClientReport(const System& system)
      : system_(system), statements_(system.statements.size()) {}

  void Add(uint64_t seed, const Timeline& timeline);
  // Whether a statement has changed the graph or, if none of them writes, has returned a row.
  bool HasTested() const;
  // A line for each reason why the rehearsal may have passed without testing something.
  std::string Gaps() const;
  std::string Text() const;

 private:
  struct StatementCounts {
    uint64_t sent = 0;
    uint64_t succeeded = 0;
    uint64_t effective = 0;
    uint64_t compared = 0;
    std::string obstacle;  // the first reason why one was not compared
    uint64_t committed_again = 0;
  };
  struct ErrorCounts {
    uint64_t count = 0;
    std::string example;
  };

  std::string StatementTable() const;
  std::string PauseLines() const;

  const System& system_;
  std::vector<StatementCounts> statements_;
  std::map<std::string, ErrorCounts> errors_;
  std::map<std::string, uint64_t> retries_;
  std::vector<Duration> pauses_;  // the longest of each run that has one
  Duration longest_pause_;
  std::string longest_pause_context_;
};

}  // namespace graphdb::sim::rehearse
