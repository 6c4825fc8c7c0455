// Fiber: a stack of its own, on which a function can be suspended in the middle without a thread.
//
// A fiber that is destroyed while it is suspended is not unwound, like a thread of a process that
// has crashed.
//
// Deterministic thread only.
#pragma once

#include <ucontext.h>

#include <cstddef>

#include "absl/functional/any_invocable.h"

namespace graphdb::sim {

class Fiber {
 public:
  Fiber();
  ~Fiber();
  Fiber(const Fiber&) = delete;
  Fiber& operator=(const Fiber&) = delete;

  // Each returns true if the function has ended, and false if it has called Suspend. A fiber whose
  // function has ended can start another.
  bool Start(absl::AnyInvocable<void()>* function);
  bool Resume();
  // Called by the function.
  void Suspend();

 private:
  static void Main(unsigned high, unsigned low);

  void* const stack_;
  ucontext_t own_ = {};
  ucontext_t caller_ = {};
  const void* caller_stack_ = nullptr;  // these two are for the address sanitizer
  size_t caller_stack_bytes_ = 0;
  absl::AnyInvocable<void()>* function_ = nullptr;  // null once it has ended
};

}  // namespace graphdb::sim
