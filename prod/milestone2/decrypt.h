// Decryption of Milestone 2 content: AES-256-GCM without associated data, stored as nonce
// (12 bytes), ciphertext and tag (16 bytes).
//
// Functions are thread-safe; the streams are not synchronised.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "prod/milestone2/input.h"

namespace graphdb::milestone2 {

// The 32 bytes of the key, if the operator gave one.
using Key = std::optional<std::string>;

// An empty path gives no key. Error messages never show the file's content.
absl::StatusOr<Key> ReadKeyFile(const std::string& path);

// The tag is checked at the end of the stream: nothing that was read can be trusted before
// the stream has ended with an OK status. A missing key is kFailedPrecondition.
std::unique_ptr<Input> Decrypt(std::unique_ptr<Input> encrypted, const Key& key);

absl::StatusOr<std::string> Decrypt(std::string encrypted, const Key& key);

}  // namespace graphdb::milestone2
