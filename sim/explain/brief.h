// Brief: what a request or an answer says, short enough for one line:
//
//   ops { get_node { id: 5 } } ops { update_node { id: 6 set { entries { key: "p8" ...
//   get_node id 5; update_node {id 6, set p8: 1}
//
// Pure function; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace graphdb::sim {

// Of a message in protobuf's text format, after any words that stand before it. It may
// have been cut off anywhere.
std::string Brief(absl::string_view text);

// Applies Brief() to each protobuf message within a text, and leaves the rest as it is.
std::string BriefWithin(absl::string_view text);

// Replaces each word or quoted string that has an escaped byte by "(bytes)".
std::string WithoutBytes(absl::string_view text);

// For a line with a protobuf message that is too long for BriefWithin(), such as a status: the
// parts that have a remark or that differ from most others of their kind, with only those fields.
std::vector<std::string> UnusualParts(absl::string_view line);

// Cuts a text that is longer than `size_max` bytes, but never inside a UTF-8 sequence.
std::string Shorten(absl::string_view text, size_t size_max);

}  // namespace graphdb::sim
