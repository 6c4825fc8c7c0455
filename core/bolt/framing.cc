#include "core/bolt/framing.h"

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

void Dechunker::Discard(absl::Status why) {
  refusal_ = std::move(why);
  std::string().swap(message_);
}

absl::StatusOr<std::optional<std::string>> Dechunker::Take(absl::string_view* input) {
  while (!input->empty()) {
    if (chunk_left_ > 0) {
      const size_t size = std::min(chunk_left_, input->size());
      if (!discards()) message_.append(input->data(), size);
      input->remove_prefix(size);
      chunk_left_ -= size;
      continue;
    }
    header_ += input->front();
    input->remove_prefix(1);
    if (header_.size() < 2) continue;
    chunk_left_ = static_cast<uint8_t>(header_[0]) * 256u + static_cast<uint8_t>(header_[1]);
    header_.clear();
    message_bytes_ += chunk_left_;
    if (message_bytes_ > kMessageBytesMax) std::string().swap(message_);
    // An empty chunk between two messages only keeps the connection alive.
    if (chunk_left_ > 0 || message_bytes_ == 0) continue;
    const size_t bytes = std::exchange(message_bytes_, 0);
    absl::Status refusal = std::exchange(refusal_, {});
    if (bytes <= kMessageBytesMax && !refusal.ok()) return refusal;
    if (bytes <= kMessageBytesMax) return std::optional(std::exchange(message_, {}));
    return absl::ResourceExhaustedError(
        absl::StrCat("bolt.message_bytes_max: the message has ", bytes, " bytes, and the limit is ",
                     kMessageBytesMax, "; send the data in several smaller statements"));
  }
  return std::optional<std::string>();
}

}  // namespace graphdb::bolt
