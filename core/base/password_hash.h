// The text of a stored password: "$scrypt$ln=15,r=8,p=1$SALT$KEY" in the PHC string format. The
// hash itself is computed in prod/security.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace graphdb {

struct PasswordHash {
  static constexpr uint32_t kBlockSize = 8;
  static constexpr size_t kSaltBytes = 16;
  static constexpr size_t kKeyBytes = 32;

  uint32_t log2_cost = 15;
  uint32_t parallelism = 1;
  std::string salt;
  std::string key;

  std::string ToString() const {
    const auto unpadded = [](const std::string& bytes) {
      const std::string text = absl::Base64Escape(bytes);
      return text.substr(0, text.find('='));
    };
    return absl::StrCat("$scrypt$ln=", log2_cost, ",r=", kBlockSize, ",p=", parallelism, "$",
                        unpadded(salt), "$", unpadded(key));
  }
};

// Unset if the text is malformed, or if checking it would be too cheap or too costly.
inline std::optional<PasswordHash> ParsePasswordHash(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, absl::ByAnyChar("$,="));
  PasswordHash hash;
  const bool valid = parts.size() == 10 && absl::SimpleAtoi(parts[3], &hash.log2_cost) &&
                     absl::SimpleAtoi(parts[7], &hash.parallelism) &&
                     absl::Base64Unescape(parts[8], &hash.salt) &&
                     absl::Base64Unescape(parts[9], &hash.key) && hash.ToString() == text &&
                     hash.log2_cost >= 14 && hash.log2_cost <= 17 && hash.parallelism >= 1 &&
                     hash.parallelism <= 4 && hash.salt.size() == PasswordHash::kSaltBytes &&
                     hash.key.size() == PasswordHash::kKeyBytes;
  return valid ? std::optional(hash) : std::nullopt;
}

}  // namespace graphdb
