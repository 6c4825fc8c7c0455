#include "core/client/safe_retry.h"

#include "absl/status/status.h"

namespace graphdb::client {
namespace {

bool IsRefusalOfExecution(v1::ErrorReason reason) {
  switch (reason) {
    case v1::CONFLICT:
    case v1::CONSTRAINT:
    case v1::NO_SUCH_ELEMENT:
    case v1::LIMIT:
    case v1::SEMANTIC:
    case v1::READ_ONLY:
    case v1::WRITES_DISABLED:
      return true;
    default:
      return false;
  }
}

}  // namespace

RetryStep SafeRetry::After(const v1::ClientRequest& request, const Attempt& attempt, Instant now) {
  const Next next = WhatNext(attempt, options_.write);
  if (next == Next::kDone) return {RetryAction::kSucceeded, next};
  ++attempts_;
  if (next == Next::kSettle) {
    unknown_ = true;
    unordered_ = unordered_ || (request.retry() && !options_.numbers_attempts);
  }
  if (unknown_ && options_.settle_for > Duration() && !settle_by_.has_value()) {
    settle_by_ = now + options_.settle_for;
  }
  if (IsDefiniteFailure(attempt, next)) return {RetryAction::kFailed, next};
  // A final error of gRPC says nothing about the earlier attempts, and a repeat would get it again.
  const bool blocked = !attempt.said_by_node && next == Next::kFail;
  const bool repeats = !blocked && MayRepeat(request, attempt, now);
  return {repeats ? RetryAction::kRepeat : RetryAction::kGiveUp, next};
}

void SafeRetry::PrepareRepeat(v1::ClientRequest* request) const {
  if (unknown_) request->set_retry(true);
  if (options_.numbers_attempts) request->set_attempt(request->attempt() + 1);
}

bool SafeRetry::IsSettledBy(v1::ErrorReason reason) const {
  if (unordered_ || reason == v1::OUTCOME_UNKNOWN) return false;
  switch (options_.settled_by) {
    case SettlingRefusals::kFinal:
      return AfterRefusal(reason) == Next::kFail;
    case SettlingRefusals::kFinalOrConflict:
      return AfterRefusal(reason) == Next::kFail || reason == v1::CONFLICT;
    case SettlingRefusals::kOfExecution:
      return IsRefusalOfExecution(reason);
  }
  return false;
}

bool SafeRetry::IsDefiniteFailure(const Attempt& attempt, Next next) const {
  if (!attempt.said_by_node) return next == Next::kFail && !unknown_;
  const v1::ErrorReason reason = attempt.error.reason();
  if (options_.repeats == RepeatedRefusals::kAll || reason == v1::OUTCOME_UNKNOWN) return false;
  if (unknown_) return IsSettledBy(reason);
  return options_.repeats == RepeatedRefusals::kNone || next == Next::kFail;
}

bool SafeRetry::MayRepeat(const v1::ClientRequest& request, const Attempt& attempt,
                          Instant now) const {
  // Without a session, a node cannot recognize the repeat and would run the write twice.
  if (unknown_ && request.session() == 0) return false;
  if (options_.attempts_max > 0 && attempts_ >= options_.attempts_max) return false;
  if (settle_by_.has_value() && now >= *settle_by_) return false;
  const bool late = attempt.error.code() == static_cast<int>(absl::StatusCode::kDeadlineExceeded);
  return options_.repeats_late_statements || !late || !request.has_query();
}

}  // namespace graphdb::client
