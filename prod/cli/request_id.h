// RequestId: identifies one `exec`, so that a later process can repeat it without the risk of
// applying it twice. Its text is 32 hexadecimal digits, and 8 more for a later write of a script.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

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
  // The attempt number with which a repetition starts. The cluster lets an attempt take over only
  // from lower numbers, so the number grows with time, faster than a client retries.
  uint32_t AttemptAt(int64_t now_unix_ms) const;
};

}  // namespace graphdb::cli
