// FormatValue: results of queries as text and as JSON.
//
// Text is Cypher's own notation, so that it can be pasted into a query. JSON
// keeps integers as numbers; floats that JSON has no number for are the strings
// "NaN", "Infinity", "-Infinity"; bytes are base64. Each id of an element is also given as a
// string, because many parsers round numbers above 2^53.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <string>

#include "nlohmann/json_fwd.hpp"
#include "proto/client.pb.h"

namespace graphdb::cli {

// Bounds the recursion; a deeper value is shown as "...". A server never sends one.
inline constexpr int kNestingMax = 1024;

std::string ValueText(const v1::Value& value);
nlohmann::ordered_json ValueJson(const v1::Value& value);
// An id as Cypher's elementId() and Bolt give it.
std::string ElementIdString(uint64_t id);

// One line with the counters that are not 0, or nothing.
std::string ChangesText(const v1::QueryCounters& counters);
nlohmann::ordered_json CountersJson(const v1::QueryCounters& counters);

}  // namespace graphdb::cli
