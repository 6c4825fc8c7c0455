#include "core/base/coding.h"

#include <algorithm>

namespace graphdb {
namespace {

constexpr size_t kVarint64BytesMax = 10;

}  // namespace

void coding_internal::PutLongVarint64(std::string* out, uint64_t v) {
  char bytes[kVarint64BytesMax];
  size_t count = 0;
  while (v >= 0x80) {
    bytes[count++] = static_cast<char>(v | 0x80);
    v >>= 7;
  }
  bytes[count++] = static_cast<char>(v);
  out->append(bytes, count);
}

void PutBytes(std::string* out, absl::string_view bytes) {
  PutVarint64(out, bytes.size());
  out->append(bytes.data(), bytes.size());
}

bool ByteReader::LongVarint64(uint64_t* v) {
  const size_t available = std::min(rest_.size(), kVarint64BytesMax);
  uint64_t result = 0;
  int shift = 0;
  for (size_t i = 0; i < available; ++i, shift += 7) {
    const uint64_t byte = static_cast<uint8_t>(rest_[i]);
    result |= (byte & 0x7f) << shift;
    if (byte >= 0x80) continue;
    if (i == kVarint64BytesMax - 1 && byte > 1) return false;  // would not fit 64 bits
    *v = result;
    rest_.remove_prefix(i + 1);
    return true;
  }
  return false;
}

bool ByteReader::Bytes(absl::string_view* v) {
  const absl::string_view before = rest_;
  uint64_t size = 0;
  if (Varint64(&size) && size <= rest_.size()) return Raw(size, v);
  rest_ = before;
  return false;
}

}  // namespace graphdb
