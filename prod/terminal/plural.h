// Counts with their nouns, for text that people read.
//
// Thread-safe (no state).
#pragma once

#include <concepts>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace graphdb::terminal {

// For example "1 edge" or "2 edges". The plural of `noun` must end in a plain "s".
template <std::integral Count>
std::string Counted(Count count, absl::string_view noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

}  // namespace graphdb::terminal
