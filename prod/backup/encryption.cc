// Encryption of objects with AES-256-GCM (docs/formats/backup.md).
#include <openssl/evp.h>

#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/backup/blocking_store.h"
#include "prod/backup/secret_files.h"
#include "prod/security/secrets.h"

namespace graphdb::backup {
namespace {

constexpr absl::string_view kMagic = "GDBCRYPT";
constexpr char kVersion = 1;
constexpr size_t kKeyIdAt = kMagic.size() + 1;
constexpr size_t kKeyIdBytes = 8;
constexpr size_t kNonceAt = kKeyIdAt + kKeyIdBytes;
constexpr size_t kNonceBytes = 12;
constexpr size_t kHeaderBytes = kNonceAt + kNonceBytes;
constexpr size_t kTagBytes = 16;

unsigned char* Raw(std::string& bytes, size_t offset = 0) {
  return reinterpret_cast<unsigned char*>(bytes.data()) + offset;
}

std::string IdOf(const std::string& key) {
  return security::HmacSha256(key, "graphdb backup key id").substr(0, kKeyIdBytes);
}

// Works in place on a header, content and a tag. The tag also covers the header and the name, so
// an object cannot be passed off as another.
bool Crypt(bool encrypt, std::string key, const std::string& name, std::string& object) {
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> owner(EVP_CIPHER_CTX_new(),
                                                                         EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const cipher = owner.get();
  std::string covered = object.substr(0, kHeaderBytes) + name;
  unsigned char* const content = Raw(object, kHeaderBytes);
  unsigned char* const tag = Raw(object, object.size() - kTagBytes);
  int count = 0;
  return cipher != nullptr &&
         EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, Raw(key), Raw(object, kNonceAt),
                           encrypt ? 1 : 0) == 1 &&
         EVP_CipherUpdate(cipher, nullptr, &count, Raw(covered),
                          static_cast<int>(covered.size())) == 1 &&
         EVP_CipherUpdate(cipher, content, &count, content, static_cast<int>(tag - content)) == 1 &&
         (encrypt || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kTagBytes, tag) == 1) &&
         EVP_CipherFinal_ex(cipher, tag, &count) == 1 &&
         (!encrypt || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kTagBytes, tag) == 1);
}

class EncryptingStore final : public BlockingStore {
 public:
  EncryptingStore(StorePtr inner, std::string key_file)
      : inner_(std::move(inner)), key_file_(std::move(key_file)) {}

  absl::Status Put(const std::string& name, const std::string& bytes) const override {
    if (key_file_.empty()) return inner_->Put(name, bytes);
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> keys, ReadKeys(key_file_));
    std::string object =
        absl::StrCat(kMagic, std::string(1, kVersion), IdOf(keys.front()),
                     security::RandomBytes(kNonceBytes), bytes, std::string(kTagBytes, '\0'));
    if (!Crypt(/*encrypt=*/true, keys.front(), name, object))
      return absl::InternalError("OpenSSL does not provide AES-256-GCM");
    return inner_->Put(name, object);
  }

  absl::StatusOr<std::string> Get(const std::string& name) const override {
    GRAPHDB_ASSIGN_OR_RETURN(std::string object, inner_->Get(name));
    const bool encrypted = absl::StartsWith(object, kMagic);
    if (key_file_.empty() && !encrypted) return object;
    if (key_file_.empty()) {
      return absl::FailedPreconditionError(
          "it is encrypted, and no key was given; see backup.key_file");
    }
    if (!encrypted) {
      return absl::FailedPreconditionError(
          absl::StrCat("it is not encrypted, but the key file ", key_file_, " was given"));
    }
    return Decrypt(name, std::move(object));
  }

  absl::StatusOr<env::ObjectPage> List(const std::string& after) const override {
    return inner_->List(after);
  }
  absl::Status Remove(const std::string& name) const override { return inner_->Remove(name); }

 private:
  absl::StatusOr<std::string> Decrypt(const std::string& name, std::string object) const {
    if (object.size() < kHeaderBytes + kTagBytes) return absl::DataLossError("it is truncated");
    if (object[kMagic.size()] != kVersion)
      return absl::FailedPreconditionError("a later release has encrypted it, or it is damaged");
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> keys, ReadKeys(key_file_));
    const std::string id = object.substr(kKeyIdAt, kKeyIdBytes);
    const auto key = absl::c_find_if(keys, [&id](const auto& one) { return IdOf(one) == id; });
    if (key == keys.end()) {
      return absl::FailedPreconditionError(
          absl::StrCat("it is encrypted with a key that is not in ", key_file_));
    }
    if (!Crypt(/*encrypt=*/false, *key, name, object))
      return absl::DataLossError("it is damaged, or was stored under another name");
    object.resize(object.size() - kTagBytes);
    object.erase(0, kHeaderBytes);
    return object;
  }

  const StorePtr inner_;
  const std::string key_file_;
};

}  // namespace

StorePtr WithEncryption(StorePtr inner, std::string key_file) {
  return std::make_shared<EncryptingStore>(std::move(inner), std::move(key_file));
}

}  // namespace graphdb::backup
