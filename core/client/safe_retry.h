// SafeRetry: decides, after each attempt of one request, whether the request is repeated and what
// is known about its outcome (rule T7 in docs/rules.md). The client library, Bolt, the write proxy
// and the simulator's clients all use it (docs/internals/safe-retry.md). The caller sends the
// request, chooses the node and waits between attempts.
//
//   SafeRetry retry({.write = true});
//   while (retry.After(request, Send(request), Now()).action == RetryAction::kRepeat) {
//     retry.PrepareRepeat(&request);
//   }
//
// Invariants:
//   1. Once an attempt of a write may have taken effect, every repeat has `retry` set.
//   2. Such a write is repeated only if it has a session.
//   3. Such a write ends with kFailed only after a node's refusal in RetryOptions::settled_by.
//
// Deterministic. Not synchronized.
#pragma once

#include <cstdint>
#include <optional>

#include "core/client/retry_policy.h"
#include "core/env/time.h"
#include "proto/client.pb.h"

namespace graphdb::client {

// Returns ClientRequest.issued_unix_s for a first attempt at this wall time.
constexpr uint64_t TimeOfIssue(int64_t unix_ms) {
  return unix_ms < 0 ? 0 : static_cast<uint64_t>(unix_ms / 1000);
}

// The refusals of a node after which a request that has had no effect is repeated. A request is
// always repeated after OUTCOME_UNKNOWN and after a broken connection.
enum class RepeatedRefusals : uint8_t {
  kNone,       // the caller passes refusals on to its own client
  kTemporary,  // those that WhatNext does not call final
  kAll,        // even those that settle earlier attempts
};

// The refusals of a retry that are taken as proof that the earlier attempts had no effect.
enum class SettlingRefusals : uint8_t {
  kFinal,            // those that WhatNext calls final
  kFinalOrConflict,  // for a commit, which cannot run again
  kOfExecution,      // those that a node gives when it executes a request, after the retry fence
};

struct RetryOptions {
  bool write = false;    // the request may change something
  bool resumed = false;  // an attempt that was made elsewhere may have taken effect
  RepeatedRefusals repeats = RepeatedRefusals::kTemporary;
  SettlingRefusals settled_by = SettlingRefusals::kFinal;
  uint32_t attempts_max = 0;  // 0: the caller's deadline is the only limit
  // How long a write is repeated after its outcome has become unknown; 0: as above.
  Duration settle_for = Duration();
  // False for a proxy, because the attempt numbers belong to its client. Two retries with the same
  // number are not ordered, so no refusal settles a retry whose own outcome is unknown.
  bool numbers_attempts = true;
  // False if a statement that has run out of time must not get the chance to run again.
  bool repeats_late_statements = true;
};

enum class RetryAction : uint8_t {
  kSucceeded,
  kFailed,  // the request had no effect, and the attempt's error says why
  kRepeat,  // call PrepareRepeat and send the request again
  kGiveUp,  // the request is not repeated; SafeRetry::unknown tells whether it may take effect
};

struct RetryStep {
  RetryAction action = RetryAction::kSucceeded;
  Next next = Next::kDone;  // what WhatNext says of this attempt alone, for the choice of a node
};

class SafeRetry {
 public:
  SafeRetry() = default;
  explicit SafeRetry(const RetryOptions& options) : options_(options), unknown_(options.resumed) {}

  // Takes the end of the attempt that sent `request`. `now` matters only with `settle_for`.
  RetryStep After(const v1::ClientRequest& request, const Attempt& attempt, Instant now);
  // Sets `retry` and `attempt` for the next attempt.
  void PrepareRepeat(v1::ClientRequest* request) const;

  // Whether a node's refusal for this reason shows that the earlier attempts had no effect.
  bool IsSettledBy(v1::ErrorReason reason) const;
  // Whether an attempt has ended that may have taken effect. It stays true after a later outcome.
  bool unknown() const { return unknown_; }
  // When `settle_for` ends. It is unset until that time has begun.
  std::optional<Instant> settle_by() const { return settle_by_; }

 private:
  bool IsDefiniteFailure(const Attempt& attempt, Next next) const;
  bool MayRepeat(const v1::ClientRequest& request, const Attempt& attempt, Instant now) const;

  RetryOptions options_;
  bool unknown_ = false;
  bool unordered_ = false;  // a retry that shares its attempt number with later ones may still run
  uint32_t attempts_ = 0;
  std::optional<Instant> settle_by_;
};

}  // namespace graphdb::client
