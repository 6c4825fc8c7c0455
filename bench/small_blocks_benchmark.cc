// Compares the simulator's operator new (sim/tool/small_blocks.cc) with malloc. Run it with
// LD_PRELOAD=libjemalloc.so.2 to compare with the server's allocator.
#include <array>
#include <cstdlib>
#include <new>

#include "benchmark/benchmark.h"

namespace {

// Replaces the blocks of a working set in a scattered order, with sizes from 16 to 496 bytes.
void ReplaceBlocks(benchmark::State& state, auto allocate, auto release) {
  std::array<void*, 4096> blocks{};
  for (size_t step = 0; state.KeepRunning(); ++step) {
    void*& block = blocks[step * 1237 % blocks.size()];
    release(block);
    block = allocate(16 * (1 + step % 31));
    *static_cast<volatile char*>(block) = 1;
  }
  for (void* block : blocks) release(block);
}

void SmallBlocks(benchmark::State& state) {
  ReplaceBlocks(
      state, [](size_t bytes) { return operator new(bytes); },
      [](void* block) { operator delete(block); });
}
BENCHMARK(SmallBlocks);

void Malloc(benchmark::State& state) {
  ReplaceBlocks(
      state, [](size_t bytes) { return std::malloc(bytes); },
      [](void* block) { std::free(block); });
}
BENCHMARK(Malloc);

}  // namespace
