// operator new and delete of the simulator's program. A run makes and drops some
// twenty small blocks per event; here that is a list per size to pop from and to
// push to, which takes a tenth of the instructions of malloc and free.
//
// Blocks of one size class fill a slab, and slabs one stretch of addresses on huge pages: so a
// block needs no head, and a run few of the page faults and walks that cost a virtual machine most.
//
// Invariants:
//   1. A block goes back to the list of its slab's class. Memory is used again and never
//      returned, so it is bounded by the largest run.
//   2. Who looks at memory sees all of it: with the address sanitizer, or with
//      MALLOC_PERTURB_ set (the two-process test), each block is malloc's own.
//
// For a program of one thread: workers of a campaign are processes.
#if !defined(__SANITIZE_ADDRESS__)

#include <sys/mman.h>

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <new>

namespace {

// Classes differ by what malloc aligns to, and from kFineBytesMax on by more.
constexpr size_t kFineStep = 16;
constexpr size_t kFineBytesMax = 1024;
constexpr size_t kFineClasses = kFineBytesMax / kFineStep;
constexpr size_t kCoarseStep = 512;
constexpr size_t kBlockBytesMax = size_t{8} << 10;

constexpr size_t kSlabBytes = size_t{32} << 10;
constexpr size_t kHugePageBytes = size_t{2} << 20;
constexpr size_t kArenaBytes = size_t{1} << 30;  // of addresses; beyond them malloc goes on

constexpr size_t ClassOf(size_t bytes) {
  if (bytes <= kFineBytesMax) return (bytes + kFineStep - 1) / kFineStep;
  return kFineClasses + (bytes - kFineBytesMax + kCoarseStep - 1) / kCoarseStep;
}

constexpr size_t BytesOf(size_t size_class) {
  if (size_class > kFineClasses) return kFineBytesMax + (size_class - kFineClasses) * kCoarseStep;
  return size_class == 0 ? kFineStep : size_class * kFineStep;
}

uintptr_t AddressOf(void* block) {
  return reinterpret_cast<uintptr_t>(block);  // LINT-OK(pointer): no run sees it
}

struct Free {
  Free* next;
};

struct Arena {
  uintptr_t begin;  // 0: there is none
  size_t used_bytes;
  bool asked_for;
  Free* free[ClassOf(kBlockBytesMax) + 1];
  uint8_t class_of_slab[kArenaBytes / kSlabBytes];
};

constinit Arena g_arena = {};  // LINT-OK(mutable-global): memory, not state of a run

// As the standard's operator new: who has a limit to tell of is asked first.
[[gnu::noinline]] void* FromMalloc(size_t bytes) {
  void* block = std::malloc(bytes);
  while (block == nullptr) {
    const std::new_handler handler = std::get_new_handler();
    if (handler == nullptr) std::abort();
    handler();
    block = std::malloc(bytes);
  }
  return block;
}

// Addresses alone: they count against the limit of memory (memory_limit.h) as they are used.
void ReserveArena() {
  g_arena.asked_for = true;
  if (std::getenv("MALLOC_PERTURB_") != nullptr) return;
  constexpr size_t kBytes = kArenaBytes + kHugePageBytes;
  void* const reserved = mmap(nullptr, kBytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (reserved == MAP_FAILED) return;
  madvise(reserved, kBytes, MADV_HUGEPAGE);  // without them it is slower, no more
  g_arena.begin = (AddressOf(reserved) / kHugePageBytes + 1) * kHugePageBytes;
}

// Null where the arena has none.
char* NewSlab(size_t size_class) {
  if (!g_arena.asked_for) ReserveArena();
  if (g_arena.begin == 0 || g_arena.used_bytes == kArenaBytes) return nullptr;
  char* const slab = reinterpret_cast<char*>(g_arena.begin + g_arena.used_bytes);
  const bool begins_page = g_arena.used_bytes % kHugePageBytes == 0;
  if (begins_page && mprotect(slab, kHugePageBytes, PROT_READ | PROT_WRITE) != 0) return nullptr;
  g_arena.class_of_slab[g_arena.used_bytes / kSlabBytes] = static_cast<uint8_t>(size_class);
  g_arena.used_bytes += kSlabBytes;
  return slab;
}

void PutBack(void* block, size_t size_class) {
  g_arena.free[size_class] = new (block) Free{g_arena.free[size_class]};
}

// The first block of a new slab; the others go to the list.
[[gnu::noinline]] void* Fresh(size_t size_class) {
  const size_t bytes = BytesOf(size_class);
  char* const slab = NewSlab(size_class);
  if (slab == nullptr) return FromMalloc(bytes);
  for (size_t i = kSlabBytes / bytes - 1; i > 0; --i) PutBack(slab + i * bytes, size_class);
  return slab;
}

}  // namespace

void* operator new(size_t bytes) {
  if (bytes > kBlockBytesMax) return FromMalloc(bytes);
  const size_t size_class = ClassOf(bytes);
  Free* const block = g_arena.free[size_class];
  if (block == nullptr) return Fresh(size_class);
  g_arena.free[size_class] = block->next;
  // It may have lain there for long; the next caller needn't wait for it.
  __builtin_prefetch(block->next, /*rw=*/1);
  return block;
}

void operator delete(void* block) noexcept {
  const size_t offset = AddressOf(block) - g_arena.begin;
  if (offset >= g_arena.used_bytes) return std::free(block);
  PutBack(block, g_arena.class_of_slab[offset / kSlabBytes]);
}

// Most sizes are known to the compiler, and with them the list. Invariant 1 holds as far as
// the size is the one that was asked for, as the standard demands.
void operator delete(void* block, size_t bytes) noexcept {
  if (AddressOf(block) - g_arena.begin >= g_arena.used_bytes) return std::free(block);
  PutBack(block, ClassOf(bytes));
}

void* operator new[](size_t bytes) { return operator new(bytes); }
void operator delete[](void* block) noexcept { operator delete(block); }
void operator delete[](void* block, size_t) noexcept { operator delete(block); }

#endif
