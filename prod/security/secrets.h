// Passwords and shared secrets.
//
// Thread-safe (no state).
#pragma once

#include <cstddef>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::security {

inline constexpr size_t kSecretBytesMax = 1024;

std::string RandomBytes(size_t count);
std::string Sha256(absl::string_view text);
std::string HmacSha256(absl::string_view key, absl::string_view message);
// The time does not depend on where the two differ.
bool SecretsEqual(absl::string_view a, absl::string_view b);

// Both take about a tenth of a second and 32 MiB. An invalid hash matches nothing.
std::string HashPassword(absl::string_view password);
bool PasswordMatches(absl::string_view password, absl::string_view hash);

// Returns the one line of `text`, without a byte order mark and the blank lines around it. Errors
// begin with `source` and never show the text.
absl::StatusOr<std::string> ParseSecret(absl::string_view text, absl::string_view source);
absl::StatusOr<std::string> ReadSecretFile(const std::string& path);
// Asks twice on the terminal, without echo.
absl::StatusOr<std::string> PromptForNewPassword();

}  // namespace graphdb::security
