#include "core/base/sha256.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "absl/strings/escaping.h"
#include "core/base/coding.h"

// Older versions of clang cannot ask for the SHA instructions at run time.
#if defined(__x86_64__) && (!defined(__clang__) || __clang_major__ >= 19)
#define GRAPHDB_SHA_INSTRUCTIONS
#include <immintrin.h>
#endif

namespace graphdb {
namespace {

constexpr int kRounds = 64;
constexpr size_t kLengthBytes = 8;

// The first 32 bits of the fractional part of the n-th root of a prime, as the
// standard defines its constants; computed, so that no table can be mistyped.
constexpr bool IsPrime(uint32_t n) {
  for (uint32_t d = 2; d * d <= n; ++d) {
    if (n % d == 0) return false;
  }
  return true;
}

// floor(root(prime) * 2^32) modulo 2^32, by bisection on integers.
constexpr uint32_t RootFraction(uint32_t prime, int degree) {
  using Wide = unsigned __int128;
  uint64_t low = 0;
  uint64_t high = uint64_t{1} << 37;  // no root of a prime below 312 reaches 32
  while (high - low > 1) {
    const uint64_t middle = low + (high - low) / 2;
    // middle^degree <= prime * 2^(32 * degree)? Cubes are compared after a
    // division, which is exact enough: floor(m^2 / 2^32) * m would round.
    bool below = false;
    if (degree == 2) {
      below = Wide{middle} * middle <= Wide{prime} << 64;
    } else {
      const Wide square = Wide{middle} * middle;           // < 2^74
      const Wide upper = (square >> 32) * middle;          // < 2^79
      const Wide lower = (square & 0xffffffffu) * middle;  // < 2^69
      // square * middle = upper * 2^32 + lower, to compare with prime * 2^96.
      const Wide carried = upper + (lower >> 32);
      const Wide bound = Wide{prime} << 64;
      below = carried < bound || (carried == bound && (lower & 0xffffffffu) == 0);
    }
    (below ? low : high) = middle;
  }
  return static_cast<uint32_t>(low);
}

template <size_t kCount>
constexpr std::array<uint32_t, kCount> Roots(int degree) {
  std::array<uint32_t, kCount> out{};
  uint32_t prime = 2;
  for (size_t i = 0; i < kCount; ++prime) {
    if (IsPrime(prime)) out[i++] = RootFraction(prime, degree);
  }
  return out;
}

constexpr std::array<uint32_t, 8> kInitial = Roots<8>(2);
constexpr std::array<uint32_t, kRounds> kConstants = Roots<kRounds>(3);
static_assert(kInitial[0] == 0x6a09e667u && kInitial[7] == 0x5be0cd19u);
static_assert(kConstants[0] == 0x428a2f98u && kConstants[63] == 0xc67178f2u);

uint32_t Big32At(const uint8_t* p) {
  return uint32_t{p[0]} << 24 | uint32_t{p[1]} << 16 | uint32_t{p[2]} << 8 | uint32_t{p[3]};
}

// Unrolling turns the shift of the eight variables into a renaming. `w` holds the last sixteen
// words of the message schedule.
__attribute__((always_inline)) inline void PortableBlock(const uint8_t* block,
                                                         std::array<uint32_t, 8>* state) {
  uint32_t w[16];
  for (size_t i = 0; i < 16; ++i) w[i] = Big32At(block + 4 * i);
  auto [a, b, c, d, e, f, g, h] = *state;
#pragma GCC unroll 64
  for (size_t i = 0; i < kRounds; ++i) {
    if (i >= 16) {
      const uint32_t x = w[(i - 15) % 16];
      const uint32_t y = w[(i - 2) % 16];
      w[i % 16] += (std::rotr(x, 7) ^ std::rotr(x, 18) ^ (x >> 3)) + w[(i - 7) % 16] +
                   (std::rotr(y, 17) ^ std::rotr(y, 19) ^ (y >> 10));
    }
    const uint32_t sum1 = std::rotr(e, 6) ^ std::rotr(e, 11) ^ std::rotr(e, 25);
    const uint32_t t1 = h + kConstants[i] + w[i % 16] + (g ^ (e & (f ^ g))) + sum1;
    const uint32_t sum0 = std::rotr(a, 2) ^ std::rotr(a, 13) ^ std::rotr(a, 22);
    const uint32_t t2 = sum0 + (b ^ ((a ^ b) & (b ^ c)));
    h = g;
    g = f;
    f = e;
    e = d + t1;
    d = c;
    c = b;
    b = a;
    a = t1 + t2;
  }
  const uint32_t result[] = {a, b, c, d, e, f, g, h};
  for (size_t i = 0; i < state->size(); ++i) (*state)[i] += result[i];
}

#ifdef GRAPHDB_SHA_INSTRUCTIONS
// BMI2 rotates a register without overwriting it, which saves a copy for each rotation.
__attribute__((target("bmi2"))) void BlockWithBmi(const uint8_t* block,
                                                  std::array<uint32_t, 8>* state) {
  PortableBlock(block, state);
}

__m128i Load128(const void* p) { return _mm_loadu_si128(static_cast<const __m128i*>(p)); }

// The instructions keep the state in two registers, in the orders ABEF and CDGH, and do two rounds
// each. `w` holds the last sixteen words of the message schedule.
__attribute__((target("sha,ssse3"))) void BlocksByHardware(const uint8_t* p, size_t blocks,
                                                           std::array<uint32_t, 8>* state) {
  auto& [a, b, c, d, e, f, g, h] = *state;
  uint32_t words[] = {f, e, b, a, h, g, d, c};
  __m128i abef = Load128(words);
  __m128i cdgh = Load128(words + 4);
  const __m128i big_endian = _mm_set_epi8(12, 13, 14, 15, 8, 9, 10, 11, 4, 5, 6, 7, 0, 1, 2, 3);
  for (; blocks > 0; --blocks) {
    const __m128i abef_before = abef;
    const __m128i cdgh_before = cdgh;
    __m128i w[4];
#pragma GCC unroll 16
    for (size_t i = 0; i < kRounds / 4; ++i) {
      __m128i& next = w[i % 4];
      if (i < 4) {
        next = _mm_shuffle_epi8(Load128(p), big_endian);
        p += sizeof(next);
      } else {
        const __m128i seven_back = _mm_alignr_epi8(w[(i + 3) % 4], w[(i + 2) % 4], 4);
        next = _mm_add_epi32(_mm_sha256msg1_epu32(next, w[(i + 1) % 4]), seven_back);
        next = _mm_sha256msg2_epu32(next, w[(i + 3) % 4]);
      }
      const __m128i input = _mm_add_epi32(next, Load128(&kConstants[4 * i]));
      cdgh = _mm_sha256rnds2_epu32(cdgh, abef, input);
      abef = _mm_sha256rnds2_epu32(abef, cdgh, _mm_unpackhi_epi64(input, input));
    }
    abef = _mm_add_epi32(abef, abef_before);
    cdgh = _mm_add_epi32(cdgh, cdgh_before);
  }
  std::memcpy(words, &abef, sizeof(abef));
  std::memcpy(words + 4, &cdgh, sizeof(cdgh));
  *state = {words[3], words[2], words[7], words[6], words[1], words[0], words[5], words[4]};
}
#endif

}  // namespace

std::string Sha256Digest::ToHex() const {
  return absl::BytesToHexString(
      absl::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
}

Sha256::Sha256() : state_(kInitial) {}

void Sha256::Block(const uint8_t* block) {
#ifdef GRAPHDB_SHA_INSTRUCTIONS
  if (__builtin_cpu_supports("bmi2") != 0) return BlockWithBmi(block, &state_);
#endif
  PortableBlock(block, &state_);
}

void Sha256::Save(std::string* out) const {
  for (const uint32_t word : state_) PutFixed32(out, word);
  PutFixed64(out, total_bytes_);
  PutBytes(out, {reinterpret_cast<const char*>(partial_.data()), partial_bytes_});
}

bool Sha256::Restore(ByteReader* in) {
  for (uint32_t& word : state_) {
    if (!in->Fixed32(&word)) return false;
  }
  absl::string_view partial;
  if (!in->Fixed64(&total_bytes_) || !in->Bytes(&partial)) return false;
  if (partial.size() != total_bytes_ % kBlockBytes) return false;
  std::copy(partial.begin(), partial.end(), partial_.begin());
  partial_bytes_ = partial.size();
  return true;
}

void Sha256::Update(absl::string_view bytes) {
  total_bytes_ += bytes.size();
  const auto* p = reinterpret_cast<const uint8_t*>(bytes.data());
  size_t rest = bytes.size();
  if (partial_bytes_ > 0) {
    const size_t taken = std::min(rest, kBlockBytes - partial_bytes_);
    std::memcpy(partial_.data() + partial_bytes_, p, taken);
    partial_bytes_ += taken;
    p += taken;
    rest -= taken;
    if (partial_bytes_ < kBlockBytes) return;
    Block(partial_.data());
    partial_bytes_ = 0;
  }
#ifdef GRAPHDB_SHA_INSTRUCTIONS
  if (__builtin_cpu_supports("sha") != 0) {
    BlocksByHardware(p, rest / kBlockBytes, &state_);
    p += rest - rest % kBlockBytes;
    rest %= kBlockBytes;
  }
#endif
  for (; rest >= kBlockBytes; rest -= kBlockBytes, p += kBlockBytes) Block(p);
  if (rest > 0) std::memcpy(partial_.data(), p, rest);
  partial_bytes_ = rest;
}

Sha256Digest Sha256::Finish() {
  const uint64_t bits = total_bytes_ * 8;
  std::string tail(1, '\x80');
  const size_t used = (partial_bytes_ + 1) % kBlockBytes;
  tail.append((2 * kBlockBytes - kLengthBytes - used) % kBlockBytes, '\0');
  for (int shift = 56; shift >= 0; shift -= 8) tail.push_back(static_cast<char>(bits >> shift));
  Update(tail);
  Sha256Digest digest;
  for (size_t i = 0; i < state_.size(); ++i) {
    for (size_t k = 0; k < 4; ++k) {
      digest.bytes[4 * i + k] = static_cast<uint8_t>(state_[i] >> (24 - 8 * k));
    }
  }
  return digest;
}

Sha256Digest Sha256Of(absl::string_view bytes) {
  Sha256 hash;
  hash.Update(bytes);
  return hash.Finish();
}

}  // namespace graphdb
