// KeyLess: the bytewise order of keys, for ordered containers. Most keys differ within their first
// eight bytes, which it compares without a call of memcmp.
//
// Pure; thread-safe.
#pragma once

#include <cstdint>

#include "absl/strings/string_view.h"
#include "core/base/coding.h"

namespace graphdb::storage {

struct KeyLess {
  using is_transparent = void;

  bool operator()(absl::string_view a, absl::string_view b) const {
    if (a.size() >= sizeof(uint64_t) && b.size() >= sizeof(uint64_t)) {
      const uint64_t head_a = LoadBig64(a.data());
      const uint64_t head_b = LoadBig64(b.data());
      if (head_a != head_b) return head_a < head_b;
    }
    return a < b;
  }
};

}  // namespace graphdb::storage
