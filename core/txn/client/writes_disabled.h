// The status of a write that a fence or a running import has refused. The write had no effect.
//
// Pure functions; thread-safe.
#pragma once

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/string_view.h"

namespace graphdb::txn {

inline constexpr absl::string_view kWritesDisabledPayload = "graphdb/writes-disabled";

inline absl::Status WritesDisabledError(absl::string_view message) {
  absl::Status status = absl::FailedPreconditionError(message);
  status.SetPayload(kWritesDisabledPayload, absl::Cord());
  return status;
}

inline bool IsWritesDisabled(const absl::Status& status) {
  return status.GetPayload(kWritesDisabledPayload).has_value();
}

}  // namespace graphdb::txn
