// QueueLoop: an EventLoop that waits on a gRPC completion queue. Its thread reads the sockets, runs
// the core and writes the answers, so a request never passes from one thread to another
// (docs/adr/0068-one-thread-for-io.md).
//
// Every tag on the queue is a QueueTag. Tags run between events, on the loop's thread. No other
// thread of the process should wait on a queue that polls, because it would take over the sockets.
//
// Whoever has operations on the queue ends them before the loop is destroyed.
#pragma once

#include <memory>
#include <optional>

#include "absl/functional/function_ref.h"
#include "prod/env/event_loop.h"

namespace grpc {
class ServerBuilder;
class ServerCompletionQueue;
}  // namespace grpc

namespace graphdb::prod {

class QueueLoop final : public EventLoop {
 public:
  explicit QueueLoop(env::Clock* clock);
  ~QueueLoop() override;

  grpc::ServerCompletionQueue* queue();
  // A queue announces the new calls of one server only, which has to be made by this builder.
  grpc::ServerBuilder* builder();

  // For a shutdown, after DropAll: runs tags, but no events, until `done` returns true.
  void RunTagsUntil(absl::FunctionRef<bool()> done);

 private:
  void Poll(std::optional<Duration> wait) override;
  void Wake() override;

  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
