// Recognises the files that are most often given in place of a snapshot.
//
// Pure function; thread-safe.
#pragma once

#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::snapshot {

// `first_line` is the start of a file that has no valid header. Returns what kind of file it is and
// what to do about it, or an empty string if the parser's own message says more.
std::string DescribeForeignFile(absl::string_view first_line);

}  // namespace graphdb::snapshot
