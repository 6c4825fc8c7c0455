// QueueLoop: an EventLoop that serves a gRPC completion queue. Its thread reads the sockets, runs
// the core and writes the answers (docs/adr/0127-gateway-loops.md). It also serves the sockets of
// Bolt and of peers (loop_sockets.h), whose handlers run between events.
//
// Every tag on the queue is a QueueTag. Tags run between events, on the loop's thread. gRPC has one
// set of sockets for the process, so a thread that waits on any queue may read those of another.
//
// Whoever has operations on the queue ends them before the loop is destroyed.
//
// With gRPC's callback API, every message would pass through two threads before it reaches the
// loop, which costs a point write more than the database's own work.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "absl/functional/function_ref.h"
#include "prod/env/event_loop.h"
#include "prod/rpc/loop_sockets.h"
#include "prod/rpc/queue_tag.h"

namespace grpc {
class ServerBuilder;
class ServerCompletionQueue;
}  // namespace grpc

namespace graphdb::prod {

class QueueLoop final : public EventLoop {
 public:
  enum class Waits : uint8_t {
    kInGrpc,
    kOutsideGrpc,  // for the node's loop beside gateway loops (queue_waiter.h)
  };

  explicit QueueLoop(env::Clock* clock, Waits waits = Waits::kInGrpc);
  ~QueueLoop() override;

  grpc::ServerCompletionQueue* queue();
  // A queue announces the new calls of one server only, which has to be made by this builder.
  grpc::ServerBuilder* builder();

  // Null where gRPC has been told not to use epoll.
  LoopSockets* sockets();

  // Posts `callback` after the tags that are on the queue now.
  void AfterCompletions(const char* kind, Callback callback);

  // For a shutdown, after DropAll: runs tags, but no events, until `done` returns true.
  void RunTagsUntil(absl::FunctionRef<bool()> done);

 private:
  void Poll(std::optional<Duration> wait) override;
  void Wake() override;
  void PollOutsideGrpc(std::optional<Duration> wait);
  void RunTags(std::optional<Duration> wait);

  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
