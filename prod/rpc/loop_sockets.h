// LoopSockets: an Asio context that the event loop serves while it waits on a gRPC completion queue
// (docs/adr/0127-gateway-loops.md).
//
// gRPC 1.51 has no way to wait for a foreign descriptor, and neither library shows its epoll
// descriptor. This file therefore defines epoll_wait. It learns both descriptors from their first
// calls, adds Asio's to gRPC's set, and takes that descriptor's events out of what gRPC receives.
//
// If the loop waited in Asio instead, it would miss the completions that gRPC's own threads
// produce, because gRPC wakes only a thread that waits in it.
//
// Invariants:
//   1. Handlers run only in RunReady.
//   2. After Attach, when a socket or timer of the context becomes ready, the thread that polls for
//   gRPC calls
//      `wake`. That may be any thread of the process.
//
// The loop's thread only, except for IsRunningHandler and Interrupt.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "absl/functional/function_ref.h"
#include "core/env/time.h"

namespace boost::asio {
class io_context;  // NOLINT(readability-identifier-naming): the name is Boost's.
}  // namespace boost::asio

namespace graphdb::prod {

class LoopSockets {
 public:
  // `poll_grpc` makes gRPC poll once without waiting. Returns null if gRPC does not use epoll.
  static std::unique_ptr<LoopSockets> Attach(absl::FunctionRef<void()> poll_grpc,
                                             std::function<void()> wake);
  // For a loop that does not wait in gRPC, and calls Wait instead.
  static std::unique_ptr<LoopSockets> Standalone();
  ~LoopSockets();
  LoopSockets(const LoopSockets&) = delete;
  LoopSockets& operator=(const LoopSockets&) = delete;

  boost::asio::io_context& context();
  // Runs the handlers that are ready, for a few milliseconds at most. Returns whether there were
  // any; if so, more may be ready without another call of `wake`.
  bool RunReady();
  bool IsRunningHandler() const;
  // These two require Standalone. Wait ends when a socket or a timer is ready, after `limit`, or
  // after a call of Interrupt, which may precede it.
  void Wait(std::optional<Duration> limit);
  void Interrupt();
  // Destroys all pending handlers. None runs afterwards.
  void Shutdown();

 private:
  class Context;
  LoopSockets();

  const std::unique_ptr<Context> context_;
};

}  // namespace graphdb::prod
