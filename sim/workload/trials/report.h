// TrialReport: the first failed expectation of a trial.
//
// Not synchronized.
#pragma once

#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "sim/check/history.h"

namespace graphdb::sim {

class TrialReport {
 public:
  explicit TrialReport(const char* oracle) : oracle_(oracle) {}

  // The message of a violation begins with the case.
  void BeginCase(std::string description) { case_ = std::move(description); }

  // These two return whether the expectation holds.
  bool Expect(bool holds, absl::string_view complaint) {
    if (!holds && ok()) violation_ = Violation{oracle_, absl::StrCat(case_, ": ", complaint)};
    return holds;
  }
  bool ExpectEqual(absl::string_view subject, const absl::AlphaNum& expected,
                   const absl::AlphaNum& observed) {
    const bool holds = expected.Piece() == observed.Piece();
    if (!holds && ok()) {
      violation_ = Mismatch(oracle_, absl::StrCat(case_, ": ", subject), expected, observed);
    }
    return holds;
  }

  bool ok() const { return !violation_.has_value(); }
  const MaybeViolation& violation() const { return violation_; }

 private:
  const char* const oracle_;
  std::string case_;
  MaybeViolation violation_;
};

template <typename Choices>
const auto& OneOf(Random& rng, const Choices& choices) {
  return std::data(choices)[rng.Below(std::size(choices))];
}

template <typename T>
T OneOf(Random& rng, std::initializer_list<T> choices) {
  return choices.begin()[rng.Below(choices.size())];
}

}  // namespace graphdb::sim
