// QueueLoop: an EventLoop that serves a gRPC completion queue. By default its thread reads the
// sockets, runs the core and writes the answers, so a request never passes from one thread to
// another (docs/adr/0068-one-thread-for-io.md). With network threads, those read and write the
// sockets instead (docs/adr/0108-network-threads.md).
//
// Without network threads it also serves the sockets of Bolt and of peers (loop_sockets.h). Their
// handlers run between events, like tags.
//
// Every tag on the queue is a QueueTag. Tags run between events, on the loop's thread. No other
// thread of the process should wait on a queue that polls, because it would take over the sockets.
//
// Whoever has operations on the queue ends them before the loop is destroyed.
#pragma once

#include <memory>
#include <optional>
#include <utility>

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
  explicit QueueLoop(env::Clock* clock, bool network_threads = false);
  ~QueueLoop() override;

  grpc::ServerCompletionQueue* queue();
  // A queue announces the new calls of one server only, which has to be made by this builder.
  grpc::ServerBuilder* builder();

  // Null with network threads, and where gRPC has been told not to use epoll.
  LoopSockets* sockets();

  bool has_network_threads() const { return has_network_threads_; }
  // Calls `start`, which starts one operation on the queue: at once, or on the lane's thread. It
  // may use only what the armed tag keeps alive, and nothing after the operation has started. The
  // loop must leave the operation's buffers alone until the tag has run. Also works after DropAll.
  template <typename Start>
  void StartOperation(NetworkLane lane, Start start) {
    has_network_threads_ ? HandOver(lane, std::move(start)) : start();
  }
  // Posts `callback` after the tags of the lane's earlier operations that can complete at once.
  void AfterOperations(NetworkLane lane, const char* kind, Callback callback);

  // For a shutdown, after DropAll: runs tags, but no events, until `done` returns true.
  void RunTagsUntil(absl::FunctionRef<bool()> done);

 private:
  void Poll(std::optional<Duration> wait) override;
  void Wake() override;
  void RunTags(std::optional<Duration> wait);
  void HandOver(NetworkLane lane, Callback start);

  struct Impl;
  const bool has_network_threads_;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
