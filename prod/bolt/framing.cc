#include "prod/bolt/framing.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::bolt {
namespace {

constexpr size_t kChunkBytesMax = 0xffff;

}  // namespace

void AppendChunked(absl::string_view message, std::string* out) {
  while (!message.empty()) {
    const size_t size = std::min(message.size(), kChunkBytesMax);
    out->append({static_cast<char>(size >> 8), static_cast<char>(size)});
    out->append(message.data(), size);
    message.remove_prefix(size);
  }
  out->append(2, '\0');
}

absl::StatusOr<std::optional<std::string>> Dechunker::Take(absl::string_view* input) {
  while (!input->empty()) {
    if (chunk_left_ > 0) {
      const size_t size = std::min(chunk_left_, input->size());
      message_.append(input->data(), size);
      input->remove_prefix(size);
      chunk_left_ -= size;
      continue;
    }
    header_ += input->front();
    input->remove_prefix(1);
    if (header_.size() < 2) continue;
    chunk_left_ = static_cast<uint8_t>(header_[0]) * 256u + static_cast<uint8_t>(header_[1]);
    header_.clear();
    if (message_.size() + chunk_left_ > kMessageBytesMax) {
      return absl::ResourceExhaustedError(absl::StrCat(
          "bolt.message_bytes_max: a message has more than ", kMessageBytesMax, " bytes"));
    }
    // An empty chunk between two messages only keeps the connection alive.
    if (chunk_left_ == 0 && !message_.empty()) return std::optional(std::exchange(message_, {}));
  }
  return std::optional<std::string>();
}

}  // namespace graphdb::bolt
