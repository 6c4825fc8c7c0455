#include "prod/security/secrets.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <cerrno>
#include <cstdint>
#include <fstream>
#include <optional>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "core/base/password_hash.h"

namespace graphdb::security {
namespace {

const unsigned char* Bytes(absl::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* Bytes(std::string* text) { return reinterpret_cast<unsigned char*>(text->data()); }

// Empty if the memory is not to be had.
std::string Scrypt(absl::string_view password, const PasswordHash& parameters) {
  constexpr uint64_t kMemoryBytesMax = uint64_t{160} << 20;
  std::string key(PasswordHash::kKeyBytes, '\0');
  const int done = EVP_PBE_scrypt(password.data(), password.size(), Bytes(parameters.salt),
                                  parameters.salt.size(), uint64_t{1} << parameters.log2_cost,
                                  PasswordHash::kBlockSize, parameters.parallelism, kMemoryBytesMax,
                                  Bytes(&key), key.size());
  return done == 1 ? key : "";
}

}  // namespace

std::string RandomBytes(size_t count) {
  std::string bytes(count, '\0');
  GRAPHDB_CHECK_EQ(RAND_bytes(Bytes(&bytes), static_cast<int>(count)), 1);
  return bytes;
}

std::string Sha256(absl::string_view text) {
  // Fetching the algorithm takes longer than the digest of a short text.
  static const EVP_MD* const algorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  GRAPHDB_CHECK_EQ(EVP_Digest(text.data(), text.size(), Bytes(&digest), &size, algorithm, nullptr),
                   1);
  digest.resize(size);
  return digest;
}

std::string HmacSha256(absl::string_view key, absl::string_view message) {
  std::string mac(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  GRAPHDB_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), Bytes(message),
                     message.size(), Bytes(&mac), &size) != nullptr);
  mac.resize(size);
  return mac;
}

bool SecretsEqual(absl::string_view a, absl::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::string HashPassword(absl::string_view password) {
  PasswordHash hash;
  hash.salt = RandomBytes(PasswordHash::kSaltBytes);
  hash.key = Scrypt(password, hash);
  GRAPHDB_CHECK(!hash.key.empty()) << "out of memory for scrypt";
  return hash.ToString();
}

bool PasswordMatches(absl::string_view password, absl::string_view hash) {
  const std::optional<PasswordHash> parsed = ParsePasswordHash(hash);
  return parsed.has_value() && SecretsEqual(Scrypt(password, *parsed), parsed->key);
}

absl::StatusOr<std::string> ParseSecret(absl::string_view text, absl::string_view source) {
  const auto invalid = [source](absl::string_view why) {
    return absl::InvalidArgumentError(absl::StrCat(source, " ", why));
  };
  absl::ConsumePrefix(&text, "\xef\xbb\xbf");
  if (text.find('\0') != absl::string_view::npos)
    return invalid("contains a zero byte; save it as UTF-8");
  const std::vector<absl::string_view> lines =
      absl::StrSplit(text, absl::ByAnyChar("\r\n"), absl::SkipWhitespace());
  if (lines.empty()) return invalid("is empty");
  if (lines.size() > 1) return invalid("has more than one line");
  text = lines.front();
  if (text.size() > kSecretBytesMax)
    return invalid(absl::StrCat("has more than ", kSecretBytesMax, " bytes"));
  return std::string(text);
}

absl::StatusOr<std::string> PromptForNewPassword() {
  std::string buffer(kSecretBytesMax, '\0');
  if (EVP_read_pw_string_min(buffer.data(), 1, static_cast<int>(buffer.size()) - 1,
                             "New password: ", /*verify=*/1) != 0) {
    return absl::InvalidArgumentError("no password was entered, or the two differ");
  }
  return buffer.substr(0, buffer.find('\0'));
}

absl::StatusOr<std::string> ReadSecretFile(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::string text(kSecretBytesMax * 2, '\0');
  text.resize(static_cast<size_t>(in.read(text.data(), std::ssize(text)).gcount()));
  if (!in.is_open() || in.bad()) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read ", path, ": ", std::generic_category().message(errno)));
  }
  return ParseSecret(text, path);
}

}  // namespace graphdb::security
