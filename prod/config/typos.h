// Finds typing mistakes for which a YAML parser blames another line or gives no useful reason:
// indentation with tabs or no-break spaces, `key:value`, `key = value` and pasted code fences.
// Private to prod/config.
//
// It looks at single lines, so it is consulted only for a file that has been rejected.
//
// Thread-safe (no state).
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "prod/config/known_keys.h"

namespace graphdb::config {

// Returns kInvalidArgument with one line per mistake, or OK if there is none.
absl::Status FindTypos(absl::string_view text, const std::string& file, FileKind kind);

}  // namespace graphdb::config
