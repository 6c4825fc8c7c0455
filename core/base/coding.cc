#include "core/base/coding.h"

#include <algorithm>

namespace graphdb {
namespace {

constexpr size_t kVarint64BytesMax = 10;
constexpr uint64_t kMoreBits = 0x8080808080808080;  // of eight bytes of a varint

// The low seven bits of each byte, side by side.
uint64_t Gather(uint64_t word) {
  word = (word & 0x007f007f007f007f) | (word & 0x7f007f007f007f00) >> 1;
  word = (word & 0x00003fff00003fff) | (word & 0x3fff00003fff0000) >> 2;
  return (word & 0x000000000fffffff) | (word & 0x0fffffff00000000) >> 4;
}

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

bool ByteReader::LongVarint64(uint64_t* v) {
  const size_t available = std::min(rest_.size(), kVarint64BytesMax);
  uint64_t result = 0;
  size_t i = 0;
  // Each message has several drawn ids, of nine or ten bytes: eight at once, where they are there.
  if (available >= 8) {
    const uint64_t word = LoadFixed64(rest_.data());
    if (const uint64_t ends = ~word & kMoreBits; ends != 0) {
      *v = Gather(word & (ends ^ (ends - 1)));
      rest_.remove_prefix(static_cast<size_t>(std::countr_zero(ends)) / 8 + 1);
      return true;
    }
    result = Gather(word);
    i = 8;
  }
  for (; i < available; ++i) {
    const uint64_t byte = static_cast<uint8_t>(rest_[i]);
    result |= (byte & 0x7f) << (7 * i);
    if (byte >= 0x80) continue;
    if (i == kVarint64BytesMax - 1 && byte > 1) return false;  // would not fit 64 bits
    *v = result;
    rest_.remove_prefix(i + 1);
    return true;
  }
  return false;
}

}  // namespace graphdb
