// Helpers for the error messages and the report of a conversion.
//
// Pure functions; thread-safe.
#pragma once

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace graphdb::milestone2 {

// Returns text from the input in quotes, shortened, with control characters escaped.
inline std::string Quote(absl::string_view text) {
  constexpr size_t kShownBytesMax = 60;
  size_t shown = std::min(text.size(), kShownBytesMax);
  while (shown > 0 && shown < text.size() && (text[shown] & 0xc0) == 0x80) --shown;
  return absl::StrCat("\"", absl::Utf8SafeCHexEscape(text.substr(0, shown)),
                      shown < text.size() ? "...\"" : "\"");
}

// Puts the place of an error before its message.
inline absl::Status At(absl::string_view place, const absl::Status& status) {
  if (status.ok()) return status;
  return absl::Status(status.code(), absl::StrCat(place, ": ", status.message()));
}

}  // namespace graphdb::milestone2
