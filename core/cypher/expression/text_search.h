// FindText: where one text is in another. Takes time by the length of both, not by
// their product as absl::string_view::find does: statements bring either of them.
//
// Pure; thread-safe.
#pragma once

#include <cstddef>
#include <cstring>

#include "absl/strings/string_view.h"

namespace graphdb::cypher {

// The first place at `from` or behind it, or npos. `from` is at most the length of `text`.
inline size_t FindText(absl::string_view text, absl::string_view part, size_t from = 0) {
  const void* const found =
      memmem(text.data() + from, text.size() - from, part.data(), part.size());
  if (found == nullptr) return absl::string_view::npos;
  return static_cast<size_t>(static_cast<const char*>(found) - text.data());
}

}  // namespace graphdb::cypher
