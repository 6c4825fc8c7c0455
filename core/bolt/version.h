// The versions of Bolt that the server speaks, and the handshake that chooses one.
//
// Pure functions; thread-safe.
#pragma once

#include <compare>
#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::bolt {

struct Version {
  int major = 0;
  int minor = 0;

  friend auto operator<=>(const Version&, const Version&) = default;
};

// The first version with each feature.
inline constexpr Version kSinceElementIds{5, 0};  // also date-times that count from UTC
inline constexpr Version kSinceLogOn{5, 1};
inline constexpr Version kSinceGqlStatuses{5, 6};
inline constexpr Version kSinceGqlErrors{5, 7};

// Newest first. No server speaks 5.5, which was withdrawn.
inline constexpr Version kVersions[] = {{5, 8}, {5, 7}, {5, 6}, {5, 4}, {5, 3},
                                        {5, 2}, {5, 1}, {5, 0}, {4, 4}};

inline constexpr size_t kHandshakeBytes = 20;

// The version that the client prefers among kVersions.
std::optional<Version> Negotiate(absl::string_view handshake);
// Without a version, it tells the client that there is none in common.
std::string HandshakeAnswer(std::optional<Version> version);

}  // namespace graphdb::bolt
