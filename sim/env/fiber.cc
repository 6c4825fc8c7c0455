#include "sim/env/fiber.h"

#include <sys/mman.h>  // LINT-OK(file): it maps only anonymous memory

#include <bit>
#include <cstddef>
#include <cstdint>

#include "core/base/check.h"

#if defined(__SANITIZE_ADDRESS__)
// Not every compiler is installed with the sanitizer's headers.
extern "C" {
void __sanitizer_start_switch_fiber(void** frames, const void* to, size_t to_bytes);
void __sanitizer_finish_switch_fiber(void* frames, const void** from, size_t* from_bytes);
void __asan_unpoison_memory_region(const volatile void* begin, size_t bytes);
}
#endif

namespace graphdb::sim {
namespace {

constexpr size_t kFiberStackBytes = 8u << 20;  // as for a thread of the server
constexpr size_t kFiberGuardBytes = 64u << 10;

// The address sanitizer has to know which stack is in use, and remembers frames that never return.
#if defined(__SANITIZE_ADDRESS__)
void LeaveStack(void** frames, const void* to, size_t to_bytes) {
  __sanitizer_start_switch_fiber(frames, to, to_bytes);
}
void EnterStack(void* frames, const void** from, size_t* from_bytes) {
  __sanitizer_finish_switch_fiber(frames, from, from_bytes);
}
void ForgetStack(void* stack) { __asan_unpoison_memory_region(stack, kFiberStackBytes); }
#else
void LeaveStack(void**, const void*, size_t) {}
void EnterStack(void*, const void**, size_t*) {}
void ForgetStack(void*) {}
#endif

}  // namespace

Fiber::Fiber()
    : stack_(mmap(nullptr, kFiberStackBytes, PROT_READ | PROT_WRITE,
                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_STACK, -1, 0)) {
  GRAPHDB_CHECK(stack_ != MAP_FAILED) << "no memory for the stack of a fiber";
  (void)mprotect(stack_, kFiberGuardBytes, PROT_NONE);
  (void)getcontext(&own_);
  own_.uc_stack.ss_sp = stack_;
  own_.uc_stack.ss_size = kFiberStackBytes;
  // makecontext passes only arguments of the size of an int.
  const auto address = std::bit_cast<uint64_t>(this);
  makecontext(&own_, reinterpret_cast<void (*)()>(&Main), 2, static_cast<unsigned>(address >> 32),
              static_cast<unsigned>(address));
}

Fiber::~Fiber() {
  ForgetStack(stack_);
  (void)munmap(stack_, kFiberStackBytes);
}

void Fiber::Main(unsigned high, unsigned low) {
  auto* const fiber = std::bit_cast<Fiber*>(uint64_t{high} << 32 | low);
  EnterStack(nullptr, &fiber->caller_stack_, &fiber->caller_stack_bytes_);
  while (true) {
    (*fiber->function_)();
    fiber->function_ = nullptr;
    fiber->Suspend();
  }
}

bool Fiber::Start(absl::AnyInvocable<void()>* function) {
  GRAPHDB_CHECK(function_ == nullptr) << "a fiber runs one function at a time";
  function_ = function;
  return Resume();
}

bool Fiber::Resume() {
  void* frames = nullptr;
  LeaveStack(&frames, stack_, kFiberStackBytes);
  (void)swapcontext(&caller_, &own_);
  EnterStack(frames, nullptr, nullptr);
  return function_ == nullptr;
}

void Fiber::Suspend() {
  void* frames = nullptr;
  LeaveStack(&frames, caller_stack_, caller_stack_bytes_);
  (void)swapcontext(&own_, &caller_);
  EnterStack(frames, &caller_stack_, &caller_stack_bytes_);
}

}  // namespace graphdb::sim
