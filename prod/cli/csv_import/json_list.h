// Lists that a cell holds as JSON, such as ["Neo","Trinity"].
//
// Thread-safe (no state).
#pragma once

#include "absl/strings/string_view.h"
#include "proto/client.pb.h"

namespace graphdb::cli::csv {

// Returns false unless `text` is an array of only strings, only booleans or only numbers, in which
// no integer would lose a digit. If one number is a float, all become floats.
bool ParseJsonList(absl::string_view text, v1::ListValue* list);

}  // namespace graphdb::cli::csv
