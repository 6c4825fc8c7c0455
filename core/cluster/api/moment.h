// How users name a moment of a database's past: by a time, or by a commit timestamp.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"

namespace graphdb::cluster {

struct NamedMoment {
  bool is_time() const { return timestamp == Timestamp(); }
  std::string ToString() const;

  Timestamp timestamp;  // 0 if the moment is named by its time
  int64_t unix_ms = 0;
};

// kInvalidArgument shows the text and the forms that are accepted.
absl::StatusOr<NamedMoment> ParseMoment(absl::string_view text);

// For example "2026-01-02T15:04:05.120Z".
std::string MomentTimeText(int64_t unix_ms);

}  // namespace graphdb::cluster
