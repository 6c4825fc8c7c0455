// Decides whether two halts of a node are repeats of each other.
//
// Pure function; thread-safe.
#pragma once

#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/string_view.h"

namespace graphdb::sim {

// Offsets, indexes and checksums may change from one restart to the next, so digits are ignored.
inline bool IsSameHaltReason(absl::string_view a, absl::string_view b) {
  const auto without_digits = [](absl::string_view reason) {
    std::string text(reason);
    std::erase_if(text, [](char c) { return absl::ascii_isxdigit(static_cast<unsigned char>(c)); });
    return text;
  };
  return without_digits(a) == without_digits(b);
}

}  // namespace graphdb::sim
