// Turns the error of a statement into its last response.
//
// Pure function.
#pragma once

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::statement {

// A position in the error refers to `text`.
v1::ClientResponse QueryError(const absl::Status& status, absl::string_view text);

}  // namespace graphdb::cluster::statement
