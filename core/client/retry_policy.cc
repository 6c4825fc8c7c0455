#include "core/client/retry_policy.h"

#include <algorithm>

#include "absl/status/status.h"

namespace graphdb::client {
namespace {

// The road broke: the code is gRPC's.
Next AfterBreak(const Attempt& attempt) {
  switch (static_cast<absl::StatusCode>(attempt.error.code())) {
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kDeadlineExceeded:
    case absl::StatusCode::kCancelled:
    case absl::StatusCode::kInternal:
    case absl::StatusCode::kUnknown:
      return attempt.maybe_ran ? Next::kSettle : Next::kElsewhere;
    default:
      return Next::kFail;
  }
}

}  // namespace

Next AfterRefusal(v1::ErrorReason reason) {
  switch (reason) {
    case v1::CONFLICT:
      return Next::kAgain;
    case v1::NOT_LEADER:
    case v1::FORMING:
    case v1::UNAVAILABLE_SHARD:
    case v1::TIMED_OUT:
    case v1::DRAINING:
      return Next::kElsewhere;
    case v1::OUTCOME_UNKNOWN:
      return Next::kSettle;
    default:
      return Next::kFail;
  }
}

Next WhatNext(const Attempt& attempt, bool write) {
  if (attempt.error.code() == 0) return Next::kDone;
  const Next next =
      attempt.said_by_node ? AfterRefusal(attempt.error.reason()) : AfterBreak(attempt);
  // A read has no effect, whatever became of it.
  if (next == Next::kSettle && !write) return Next::kElsewhere;
  return next;
}

Duration PatienceWith(const Attempt& attempt, Duration timeout) {
  const bool forming = attempt.said_by_node && attempt.error.reason() == v1::FORMING;
  return forming ? std::min(kFormingPatience, timeout) : timeout;
}

}  // namespace graphdb::client
