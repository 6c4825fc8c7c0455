#include "prod/milestone2/decrypt.h"

#include <openssl/evp.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/milestone2/options.h"

namespace graphdb::milestone2 {
namespace {

constexpr size_t kKeyBytes = 32;
constexpr size_t kKeyFileBytesMax = 4096;
constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;

unsigned char* Raw(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

class Decryptor {
 public:
  Decryptor(std::unique_ptr<Input> encrypted, Key key)
      : encrypted_(std::move(encrypted)), key_(std::move(key)) {}

  absl::StatusOr<std::string> operator()() {
    if (cipher_ == nullptr) GRAPHDB_RETURN_IF_ERROR(Begin());
    const size_t available = encrypted_->Peek(Input::kBufferBytes + kTagBytes).size();
    GRAPHDB_RETURN_IF_ERROR(encrypted_->status());
    if (available < kTagBytes) return absl::DataLossError("the encrypted content is truncated");
    if (available == kTagBytes) return End();
    std::string bytes = encrypted_->Take(available - kTagBytes);
    int count = static_cast<int>(bytes.size());
    if (EVP_DecryptUpdate(cipher_.get(), Raw(bytes), &count, Raw(bytes), count) != 1) {
      return absl::InternalError("OpenSSL cannot decrypt the content");
    }
    return bytes;
  }

 private:
  absl::Status Begin() {
    if (!key_.has_value()) {
      return absl::FailedPreconditionError(
          absl::StrCat("the content is encrypted; give the key with ", kKeyFileFlag, " FILE"));
    }
    std::string nonce = encrypted_->Take(kNonceBytes);
    nonce.resize(kNonceBytes);  // If it is short, the missing tag is reported next.
    cipher_.reset(EVP_CIPHER_CTX_new());
    if (cipher_ == nullptr || EVP_DecryptInit_ex(cipher_.get(), EVP_aes_256_gcm(), nullptr,
                                                 Raw(*key_), Raw(nonce)) != 1) {
      return absl::InternalError("OpenSSL does not provide AES-256-GCM");
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> End() {
    std::string tag = encrypted_->Take(kTagBytes);
    int count = 0;
    if (EVP_CIPHER_CTX_ctrl(cipher_.get(), EVP_CTRL_GCM_SET_TAG, kTagBytes, Raw(tag)) != 1 ||
        EVP_DecryptFinal_ex(cipher_.get(), Raw(tag), &count) != 1) {
      return absl::DataLossError(absl::StrCat("decryption failed: the key in ", kKeyFileFlag,
                                              " is wrong, or the content is damaged"));
    }
    return std::string();
  }

  std::unique_ptr<Input> encrypted_;
  Key key_;
  std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> cipher_{nullptr, EVP_CIPHER_CTX_free};
};

}  // namespace

absl::StatusOr<Key> ReadKeyFile(const std::string& path) {
  if (path.empty()) return Key();
  const auto refuse = [&path](absl::string_view why) {
    return absl::InvalidArgumentError(absl::StrCat(kKeyFileFlag, " ", path, ": ", why));
  };
  absl::StatusOr<std::unique_ptr<Input>> file = OpenFile(path, Gzip::kNever);
  if (!file.ok()) return refuse(file.status().message());
  const std::unique_ptr<Input> text = AsUtf8(*std::move(file));
  const absl::string_view hex = absl::StripAsciiWhitespace(text->Peek(kKeyFileBytesMax));
  if (!text->status().ok()) return refuse(text->status().message());
  if (hex.size() != 2 * kKeyBytes || !std::all_of(hex.begin(), hex.end(), absl::ascii_isxdigit)) {
    return refuse("expected a file that holds the key as 64 hex digits");
  }
  return Key(absl::HexStringToBytes(hex));
}

std::unique_ptr<Input> Decrypt(std::unique_ptr<Input> encrypted, const Key& key) {
  return std::make_unique<Input>(Decryptor(std::move(encrypted), key));
}

absl::StatusOr<std::string> Decrypt(std::string encrypted, const Key& key) {
  const size_t size = encrypted.size();
  const std::unique_ptr<Input> plain =
      Decrypt(std::make_unique<Input>([&encrypted] { return std::exchange(encrypted, {}); }), key);
  // The plain text is shorter than `size`, so this reads to the end and checks the tag.
  std::string bytes = plain->Take(size + 1);
  GRAPHDB_RETURN_IF_ERROR(plain->status());
  return bytes;
}

}  // namespace graphdb::milestone2
