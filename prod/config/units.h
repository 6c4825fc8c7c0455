// Durations and sizes as they are written in the config file and in flags.
//
//   ParseSeconds("48h")   ->  172800
//   ParseBytes("10GiB")   ->  10737418240
//
// Every value except 0 needs a unit, because a bare number is ambiguous.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::config {

// Accepts s, m (or min), h and d, also in combination ("1h30m").
std::optional<uint64_t> ParseSeconds(absl::string_view text);
// Accepts the same, or a number with the unit ms.
std::optional<uint64_t> ParseMilliseconds(absl::string_view text);
// Accepts B, the decimal units kB to TB, and the binary units KiB to TiB.
std::optional<uint64_t> ParseBytes(absl::string_view text);

// These use the largest unit that gives a whole number.
std::string FormatSeconds(uint64_t seconds);
std::string FormatBytes(uint64_t bytes);

}  // namespace graphdb::config
