// Translates Java's regular expressions, which Neo4j has, into those of RE2.
//
// Each character, class and dot becomes an explicit list of ranges, so that the meaning of flags
// and of named classes is Java's and not RE2's. Groups keep their numbers.
//
// Pure function; thread-safe.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::cypher {

// kUnimplemented for what RE2 cannot express, kResourceExhausted if the result would be too long,
// and kInvalidArgument for what is not Java's syntax.
absl::StatusOr<std::string> TranslateJavaRegex(absl::string_view pattern);

}  // namespace graphdb::cypher
