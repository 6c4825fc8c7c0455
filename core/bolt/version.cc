#include "core/bolt/version.h"

#include <cstdint>

#include "absl/strings/match.h"

namespace graphdb::bolt {
namespace {

constexpr absl::string_view kMagic = "\x60\x60\xb0\x17";

}  // namespace

std::optional<Version> Negotiate(absl::string_view handshake) {
  if (handshake.size() != kHandshakeBytes || !absl::StartsWith(handshake, kMagic)) {
    return std::nullopt;
  }
  // A proposal is an unused byte, the number of earlier minor versions, the minor and the major.
  for (size_t at = kMagic.size(); at < kHandshakeBytes; at += 4) {
    const auto byte = [&](size_t i) -> int { return static_cast<uint8_t>(handshake[at + i]); };
    for (const Version version : kVersions) {
      const bool in_range = version.minor <= byte(2) && version.minor >= byte(2) - byte(1);
      if (version.major == byte(3) && in_range) return version;
    }
  }
  return std::nullopt;
}

std::string HandshakeAnswer(std::optional<Version> version) {
  const Version chosen = version.value_or(Version());
  return {0, 0, static_cast<char>(chosen.minor), static_cast<char>(chosen.major)};
}

}  // namespace graphdb::bolt
