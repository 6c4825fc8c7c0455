// PartTrial: the base of a trial that drives one part of a copy or a backup with random input and
// without a cluster. It keeps the first expectation that fails.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// Lets one of the calls that ask it fail.
class SingleFailure {
 public:
  SingleFailure() = default;  // no call fails
  // The call is one of the first `calls_max`, and more often an early one.
  SingleFailure(Random& rng, uint64_t calls_max, absl::Status error);

  absl::Status Next();
  bool struck() const { return struck_; }
  const absl::Status& error() const { return error_; }

 private:
  uint64_t calls_before_ = UINT64_MAX;
  absl::Status error_;
  bool struck_ = false;
};

class PartTrial {
 public:
  PartTrial(std::string oracle, Random& rng) : rng_(rng), oracle_(std::move(oracle)) {}

  const MaybeViolation& violation() const { return violation_; }

 protected:
  // The message of a later failure shows these bytes.
  void SetInput(absl::string_view input) { input_.assign(input.data(), input.size()); }

  // These return whether the expectation holds.
  bool Expect(bool holds, absl::string_view complaint);
  bool ExpectEqual(absl::string_view subject, const absl::AlphaNum& expected,
                   const absl::AlphaNum& observed);
  bool ExpectCode(absl::string_view subject, absl::StatusCode code, const absl::Status& status);
  bool ExpectOk(absl::string_view subject, const absl::Status& status) {
    return ExpectCode(subject, absl::StatusCode::kOk, status);
  }

  template <typename T>
  T Pick(std::initializer_list<T> choices) {
    return choices.begin()[rng_.Below(choices.size())];
  }
  // Changes, removes or inserts one byte, or cuts the bytes short. New bytes come from `alphabet`.
  std::string Damaged(std::string bytes, absl::string_view alphabet);

  Random& rng_;

 private:
  bool Fail(Violation violation);

  const std::string oracle_;
  std::string input_;
  MaybeViolation violation_;
};

// Calls Run on `count` new trials, and returns the first violation.
template <typename Trial, typename... Arguments>
MaybeViolation RepeatTrial(int count, Random& rng, const Arguments&... arguments) {
  for (; count > 0; --count) {
    Trial trial(rng, arguments...);
    trial.Run();
    if (trial.violation()) return trial.violation();
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
