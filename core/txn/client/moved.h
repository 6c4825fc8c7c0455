// The status of a request that reached the side of a live migration that does not serve clients.
// The attempt had no effect.
//
// Pure functions; thread-safe.
#pragma once

#include "absl/status/status.h"
#include "absl/strings/cord.h"
#include "absl/strings/string_view.h"

namespace graphdb::txn {

inline constexpr absl::string_view kMovedPayload = "graphdb/moved";

inline absl::Status MovedError() {
  absl::Status status = absl::UnavailableError("this database is not the primary of its migration");
  status.SetPayload(kMovedPayload, absl::Cord());
  return status;
}

inline bool IsMoved(const absl::Status& status) {
  return status.GetPayload(kMovedPayload).has_value();
}

}  // namespace graphdb::txn
