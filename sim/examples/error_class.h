// What the client protocol and Bolt report for each class of errors, according to
// docs/developing/errors.md and docs/developing/bolt.md.
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "proto/client.pb.h"

namespace graphdb::sim {

struct ErrorClass {
  // An error that is not one of the language has the type "Refused", and its reason as the detail.
  std::string type;
  std::string detail;
  v1::ErrorReason reason = v1::REASON_NONE;
  absl::StatusCode code = absl::StatusCode::kOk;
  std::string bolt_code;  // after "Neo."
  absl::string_view gql_status;
  absl::string_view gql_cause;
};

std::optional<ErrorClass> FindErrorClass(absl::string_view type, absl::string_view detail);

}  // namespace graphdb::sim
