// RequestId: identifies one `exec`, so that a later process can repeat it without the risk of
// applying it twice. Its text is 32 hexadecimal digits, and 8 more for a later write of a script.
//
// Deterministic. Thread-safe (no state).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "proto/client.pb.h"

namespace graphdb::client {

// The fields of ClientRequest with which another client continues a write, as a retry.
struct ResumedWrite {
  uint64_t session = 0;
  uint64_t sequence = 0;
  uint32_t attempt = 0;
  uint64_t issued_unix_s = 0;
};

struct RequestId {
  uint64_t session = 0;
  uint32_t issued_unix_s = 0;
  // Covers the other fields, the statement and its parameters. A mistyped session would look like a
  // write that never ran, and a different statement would receive the first one's result.
  uint32_t checksum = 0;
  uint32_t sequence = 1;
  // Whether the first attempt carried `issued_unix_s`. Up to release cfc64e6 it did not, and the
  // checksum tells these ids apart.
  bool dated = true;

  static RequestId Make(uint64_t session, uint32_t sequence, uint32_t issued_unix_s,
                        const std::string& statement, const v1::MapValue& parameters);
  // Fails unless `text` was issued for this statement and these parameters.
  static absl::StatusOr<RequestId> Parse(const std::string& text, const std::string& statement,
                                         const v1::MapValue& parameters);
  std::string ToString() const;

  // For ClientRequest.issued_unix_s, which must be the same in every attempt.
  uint64_t TimeOfIssue() const { return dated ? issued_unix_s : 0; }
  // The cluster lets an attempt take over only from lower numbers, so the number of a repetition
  // grows with time, faster than a client retries.
  ResumedWrite ResumeAt(int64_t now_unix_ms) const;
  // For StopWrite, while the write's own client may still be retrying.
  ResumedWrite OvertakeAt(int64_t now_unix_ms) const;
};

enum class StopOutcome : uint8_t { kCommitted, kStopped, kUnknown };

// Runs a statement as a retry of a write. Returns its columns and counters if it has succeeded.
using ResumeCall =
    absl::FunctionRef<std::optional<v1::QueryRows>(const ResumedWrite&, const std::string& text)>;

// Stops a write that the user has interrupted, by repeating its request with a statement that
// changes nothing. The cluster either returns the result of the write, or makes sure that the write
// never commits (rule T7). Requires a write that takes effect only in its own transaction.
StopOutcome StopWrite(const ResumedWrite& write, ResumeCall call);

}  // namespace graphdb::client
