// Compares handwritten code with the library that could replace it. Code that is no longer clearly
// faster than its library should be deleted. Each argument is a size in bytes.
#include <sha2.h>

#include <cstdint>
#include <string>

#include "benchmark/benchmark.h"
#include "core/base/sha256.h"

namespace graphdb {
namespace {

std::string Payload(const benchmark::State& state) {
  std::string bytes(static_cast<size_t>(state.range(0)), 'x');
  return bytes;
}

// A snapshot is hashed line by line, and a backup in large parts.
void Sha256Handwritten(benchmark::State& state) {
  const std::string bytes = Payload(state);
  Sha256 hash;
  while (state.KeepRunning()) hash.Update(bytes);
  benchmark::DoNotOptimize(hash);
}
BENCHMARK(Sha256Handwritten)->Arg(200)->Arg(65536);

void Sha256Libmd(benchmark::State& state) {
  const std::string bytes = Payload(state);
  SHA2_CTX hash;
  SHA256Init(&hash);
  while (state.KeepRunning()) {
    SHA256Update(&hash, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  }
}
BENCHMARK(Sha256Libmd)->Arg(200)->Arg(65536);

}  // namespace
}  // namespace graphdb
