// Escaping of text that came from a user, a file or the network before it is shown on a terminal
// or written to a log.
//
// Thread-safe (no state).
#pragma once

#include <string>

#include "absl/strings/string_view.h"

namespace graphdb {

// Replaces control characters (C0, DEL, C1), line and paragraph separators and bidirectional
// overrides with \n, \r, \t or \uXXXX, and bytes that are not UTF-8 with \xNN. The result is one
// line of valid UTF-8. Backslashes are kept, so escaping twice changes nothing.
std::string EscapeControl(absl::string_view text);

}  // namespace graphdb
