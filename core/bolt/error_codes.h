// The Neo4j codes and GQL statuses of the errors that a Bolt server sends
// (docs/developing/bolt.md).
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "absl/strings/string_view.h"
#include "proto/client.pb.h"

namespace graphdb::bolt {

struct GqlStatus {
  absl::string_view status = {};
  absl::string_view cause = {};  // a more specific status; may be empty
};

struct Failure {
  std::string code;  // such as Neo.ClientError.Statement.SyntaxError
  std::string message;
  GqlStatus gql = {};  // empty: the usual one of `code`
};

// Drivers repeat a transaction after a TransientError and after NotALeader. Only errors without
// an effect that may pass get those codes.
Failure FailureOf(const v1::ErrorInfo& error);

GqlStatus GqlStatusOf(const Failure& failure);
// CLIENT_ERROR, TRANSIENT_ERROR or DATABASE_ERROR.
absl::string_view ClassificationOf(const Failure& failure);

}  // namespace graphdb::bolt
