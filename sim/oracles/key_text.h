// Describes the keys and values of an engine in words, for the messages of oracles and for
// `explain`. No description contains raw bytes.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::sim {

// "node 5", "relationship 7 (its in edge at node 3) at timestamp 12", "the record `state`".
std::string KeyInWords(absl::string_view key);

// A version is "(:Person {age: 3}) at timestamp 12" or "deleted at timestamp 14". A record that has
// no description is identified by its size and its hash.
std::string ValueInWords(absl::string_view key, absl::string_view value);

}  // namespace graphdb::sim
