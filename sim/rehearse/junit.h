// A report in JUnit's XML format. The caller escapes control characters.
//
// Pure function; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace graphdb::sim::rehearse {

struct TestCase {
  enum class Status : uint8_t { kPassed, kFailed, kUndecided };

  std::string name;
  Status status = Status::kPassed;
  std::string oracle = {};
  std::string details = {};
};

std::string JunitXml(const std::string& suite, const std::vector<TestCase>& cases,
                     const std::string& output);

}  // namespace graphdb::sim::rehearse
