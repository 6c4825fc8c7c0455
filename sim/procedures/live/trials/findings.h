// Findings: compares what a trial has observed with its model, and keeps the first difference.
//
// Deterministic thread only.
#pragma once

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/check/history.h"

namespace graphdb::sim::jobs {

// An expected status.
struct Verdict {
  bool ok() const { return code == absl::StatusCode::kOk; }

  absl::StatusCode code = absl::StatusCode::kOk;
  std::string words = {};  // that its message must contain
};

inline Verdict Refused(std::string words) {
  return {absl::StatusCode::kFailedPrecondition, std::move(words)};
}
inline Verdict Invalid(std::string words) {
  return {absl::StatusCode::kInvalidArgument, std::move(words)};
}
inline Verdict TryLater(std::string words) {
  return {absl::StatusCode::kUnavailable, std::move(words)};
}
inline Verdict Lost(std::string words) { return {absl::StatusCode::kDataLoss, std::move(words)}; }

class Findings {
 public:
  // Names the oracle and the subject of the comparisons that follow.
  void Begin(const char* oracle, std::string subject) {
    oracle_ = oracle;
    subject_ = std::move(subject);
  }

  // Each returns whether no difference has been found so far.
  bool Equal(absl::string_view what, const absl::AlphaNum& expected, const absl::AlphaNum& found) {
    if (expected.Piece() != found.Piece()) Add(Mismatch(oracle_, what, expected, found));
    return ok();
  }
  bool Whether(absl::string_view what, bool expected, bool found) {
    return Equal(absl::StrCat("whether ", what), expected ? "yes" : "no", found ? "yes" : "no");
  }
  bool Holds(absl::string_view what, bool found) {
    return found ? ok() : Whether(what, true, found);
  }
  template <typename Message>
  bool Same(absl::string_view what, const Message& expected, const Message& found) {
    return expected.SerializeAsString() == found.SerializeAsString()
               ? ok()
               : Equal(what, expected.ShortDebugString(), found.ShortDebugString());
  }
  bool Ends(const Verdict& expected, const absl::Status& found) {
    if (found.code() == expected.code && absl::StrContains(found.message(), expected.words)) {
      return ok();
    }
    return Equal(
        "the result",
        absl::StrCat(absl::StatusCodeToString(expected.code), " with \"", expected.words, "\""),
        found.ToString());
  }
  bool Succeeds(const absl::Status& found) { return Ends({}, found); }
  void Add(MaybeViolation found) {
    if (violation_ || !found) return;
    violation_ = std::move(found);
    violation_->message = absl::StrCat("in a trial of ", subject_, ", ", violation_->message);
  }

  bool ok() const { return !violation_; }
  const MaybeViolation& violation() const { return violation_; }

 private:
  const char* oracle_ = "";
  std::string subject_;
  MaybeViolation violation_;
};

}  // namespace graphdb::sim::jobs
