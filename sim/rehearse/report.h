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
  std::string Text() const;

 private:
  struct StatementCounts {
    uint64_t sent = 0;
    uint64_t succeeded = 0;
    uint64_t effective = 0;
    uint64_t compared = 0;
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

struct TestCase {
  enum class Status : uint8_t { kPassed, kFailed, kUndecided };

  std::string name;
  Status status = Status::kPassed;
  std::string oracle;
  std::string details;
};
std::string JunitXml(Change change, const std::vector<TestCase>& cases, const std::string& output);

}  // namespace graphdb::sim::rehearse
