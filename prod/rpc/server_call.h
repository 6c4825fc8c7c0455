// ServerCall: one call of the client port, from waiting for a client to its end. Its pending
// operations keep it alive, so it is destroyed when it has ended or its client has gone.
//
// Private to prod/rpc. The loop's thread only.
#pragma once

#include <grpcpp/server_context.h>

#include <cstddef>
#include <memory>

#include "prod/rpc/queue_tag.h"

namespace graphdb::prod {

class ServerCall : public std::enable_shared_from_this<ServerCall> {
 public:
  // `alive` counts the objects, so that a server can outlive them all.
  explicit ServerCall(size_t* alive) : alive_(alive) { ++*alive_; }
  virtual ~ServerCall() { --*alive_; }
  ServerCall(const ServerCall&) = delete;
  ServerCall& operator=(const ServerCall&) = delete;

  void Wait() {
    context_.AsyncNotifyWhenDone(closed_.Arm(shared_from_this()));
    Request(accepted_.Arm(shared_from_this()));
  }

 protected:
  virtual void Request(QueueTag* tag) = 0;
  // Makes another call of the same method wait.
  virtual void WaitForNext() const = 0;
  virtual void Begin() = 0;
  virtual void OnWritten(bool ok) {}
  // Follows Begin: the call has ended, or its client has gone.
  virtual void OnClosed() {}

  grpc::ServerContext* context() { return &context_; }
  const grpc::ServerContext* context() const { return &context_; }
  QueueTag* WriteTag() { return written_.Arm(shared_from_this()); }
  bool writing() const { return written_.pending(); }

 private:
  void Accepted(bool ok) {
    // gRPC reports no end for a call that never began, because the server has shut down.
    if (!ok && context_.c_call() == nullptr) return closed_.Disarm();
    WaitForNext();
    // It may report a cancellation before it reports the call.
    if (!ok || !closed_.pending()) return;
    begun_ = true;
    Begin();
  }
  void Written(bool ok) { OnWritten(ok); }
  void Closed(bool) {
    if (begun_) OnClosed();
  }

  size_t* const alive_;
  grpc::ServerContext context_;
  QueueOperation<ServerCall, &ServerCall::Accepted> accepted_;
  QueueOperation<ServerCall, &ServerCall::Written> written_;
  QueueOperation<ServerCall, &ServerCall::Closed> closed_;
  bool begun_ = false;
};

}  // namespace graphdb::prod
