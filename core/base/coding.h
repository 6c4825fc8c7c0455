// Byte coding: little-endian fixed and varint for records, big-endian for keys
// (order-preserving), and a bounds-checked reader for what came from disk or
// wire.
//
//   std::string out; PutVarint64(&out, 300); PutBytes(&out, payload);
//   ByteReader in(out); uint64_t n; absl::string_view p;
//   if (!in.Varint64(&n) || !in.Bytes(&p) || !in.empty()) return DataLoss(...);
//
// Thread-safe (no state but the arguments).
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>

#include "absl/strings/string_view.h"

namespace graphdb {
namespace coding_internal {

template <typename T>
constexpr T Swapped(T v) {
  if constexpr (sizeof(T) == 8) {
    return __builtin_bswap64(v);
  } else if constexpr (sizeof(T) == 4) {
    return __builtin_bswap32(v);
  } else if constexpr (sizeof(T) == 2) {
    return __builtin_bswap16(v);
  } else {
    static_assert(sizeof(T) == 1);
    return v;
  }
}

// As it lies in memory where the first byte is the lowest, or the highest.
template <std::endian kOrder, typename T>
constexpr T Ordered(T v) {
  return kOrder == std::endian::native ? v : Swapped(v);
}

template <std::endian kOrder, typename T>
void Put(std::string* out, T v) {
  v = Ordered<kOrder>(v);
  out->append(reinterpret_cast<const char*>(&v), sizeof(T));
}

template <std::endian kOrder, typename T>
T Load(const char* p) {
  T v;
  std::memcpy(&v, p, sizeof(T));
  return Ordered<kOrder>(v);
}

void PutLongVarint64(std::string* out, uint64_t v);

}  // namespace coding_internal

inline void PutFixed16(std::string* out, uint16_t v) {
  coding_internal::Put<std::endian::little>(out, v);
}
inline void PutFixed32(std::string* out, uint32_t v) {
  coding_internal::Put<std::endian::little>(out, v);
}
inline void PutFixed64(std::string* out, uint64_t v) {
  coding_internal::Put<std::endian::little>(out, v);
}
inline void PutVarint64(std::string* out, uint64_t v) {
  if (v < 0x80) {  // most are
    out->push_back(static_cast<char>(v));
  } else {
    coding_internal::PutLongVarint64(out, v);
  }
}
// Length as varint, then the bytes.
inline void PutBytes(std::string* out, absl::string_view bytes) {
  PutVarint64(out, bytes.size());
  out->append(bytes.data(), bytes.size());
}

inline void PutBig16(std::string* out, uint16_t v) {
  coding_internal::Put<std::endian::big>(out, v);
}
inline void PutBig32(std::string* out, uint32_t v) {
  coding_internal::Put<std::endian::big>(out, v);
}
inline void PutBig64(std::string* out, uint64_t v) {
  coding_internal::Put<std::endian::big>(out, v);
}

// Returns the address behind the number.
template <typename T>
char* StoreBig(char* p, T v) {
  v = coding_internal::Ordered<std::endian::big>(v);
  std::memcpy(p, &v, sizeof(v));
  return p + sizeof(v);
}

inline void StoreFixed64(char* p, uint64_t v) {
  v = coding_internal::Ordered<std::endian::little>(v);
  std::memcpy(p, &v, sizeof(v));
}

inline uint32_t LoadFixed32(const char* p) {
  return coding_internal::Load<std::endian::little, uint32_t>(p);
}
inline uint64_t LoadFixed64(const char* p) {
  return coding_internal::Load<std::endian::little, uint64_t>(p);
}
inline uint64_t LoadBig64(const char* p) {
  return coding_internal::Load<std::endian::big, uint64_t>(p);
}

// Reads from the front of a buffer that it does not own. Each method returns
// false and consumes nothing where the bytes don't suffice or are malformed.
class ByteReader {
 public:
  explicit ByteReader(absl::string_view bytes) : rest_(bytes) {}

  bool Fixed8(uint8_t* v) { return Take<std::endian::little>(v); }
  bool Fixed16(uint16_t* v) { return Take<std::endian::little>(v); }
  bool Fixed32(uint32_t* v) { return Take<std::endian::little>(v); }
  bool Fixed64(uint64_t* v) { return Take<std::endian::little>(v); }
  bool Big16(uint16_t* v) { return Take<std::endian::big>(v); }
  bool Big32(uint32_t* v) { return Take<std::endian::big>(v); }
  bool Big64(uint64_t* v) { return Take<std::endian::big>(v); }
  bool Varint64(uint64_t* v) {
    const bool is_long = rest_.empty() || static_cast<uint8_t>(rest_[0]) >= 0x80;
    if (is_long) return LongVarint64(v);
    *v = static_cast<uint8_t>(rest_[0]);
    rest_.remove_prefix(1);
    return true;
  }
  bool Bytes(absl::string_view* v) {
    const absl::string_view before = rest_;
    uint64_t size = 0;
    if (Varint64(&size) && Raw(size, v)) return true;
    rest_ = before;
    return false;
  }
  bool Raw(size_t n, absl::string_view* v) {
    if (rest_.size() < n) return false;
    *v = absl::string_view(rest_.data(), n);
    rest_.remove_prefix(n);
    return true;
  }

  bool empty() const { return rest_.empty(); }
  absl::string_view rest() const { return rest_; }

 private:
  template <std::endian kOrder, typename T>
  bool Take(T* v) {
    if (rest_.size() < sizeof(T)) return false;
    *v = coding_internal::Load<kOrder, T>(rest_.data());
    rest_.remove_prefix(sizeof(T));
    return true;
  }
  bool LongVarint64(uint64_t* v);

  absl::string_view rest_;
};

}  // namespace graphdb
