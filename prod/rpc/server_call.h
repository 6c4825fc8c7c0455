// ServerCall: one call of the client port, from waiting for a client to its end. Its pending
// operations keep it alive, so it is destroyed when it has ended or its client has gone.
//
// Every method is registered as a stream of raw messages in both directions, which is the same on
// the wire. gRPC then announces a call before it has received the request, and parses nothing.
//
// Private to prod/rpc. The loop's thread only.
#pragma once

#include <grpcpp/impl/service_type.h>
#include <grpcpp/server_context.h>
#include <grpcpp/support/async_stream.h>

#include <cstddef>
#include <list>
#include <memory>
#include <string>

#include "prod/rpc/login_gate.h"
#include "prod/rpc/queue_loop.h"
#include "prod/rpc/queue_tag.h"
#include "prod/rpc/raw_message.h"

namespace graphdb::prod {

// What all calls of a port share. It outlives them.
class CallPort final : public grpc::Service {
 public:
  using Stream = grpc::ServerAsyncReaderWriter<grpc::ByteBuffer, grpc::ByteBuffer>;

  CallPort(QueueLoop* loop, LoginGate* gate) : loop_(loop), gate_(gate) {}

  // Returns the method's number. Call this before the port is registered with a server.
  int Add(const std::string& service, const std::string& method);
  // The number of ServerCall objects, including those that wait for a client.
  size_t calls() const { return calls_; }

 private:
  friend class ServerCall;

  QueueLoop* const loop_;
  LoginGate* const gate_;
  std::list<std::string> paths_;  // gRPC keeps pointers to them
  size_t calls_ = 0;
};

class ServerCall : public LoginGate::Visitor, public std::enable_shared_from_this<ServerCall> {
 public:
  // The limit of a request of the health and reflection services.
  static constexpr size_t kSmallRequestBytesMax = 16u << 10;

  ServerCall(CallPort* port, int method);
  ~ServerCall() override { --port_->calls_; }
  ServerCall(const ServerCall&) = delete;
  ServerCall& operator=(const ServerCall&) = delete;

  // Requires a started server.
  void Wait();

 protected:
  // Makes another call of the same method wait.
  virtual void WaitForNext() const = 0;
  virtual void Begin() { Read(); }
  // These two answer Read, unless the call has ended.
  virtual void OnMessage(RawMessage message) = 0;
  virtual void OnEndOfInput();
  virtual void OnWritten(bool ok) {}
  // Follows Begin: the call has ended, or its client has gone.
  virtual void OnClosed() {}
  void OnRefused(v1::ErrorInfo error) override;

  void Read();
  // Ends the call and returns false if the message is malformed or above kSmallRequestBytesMax.
  bool ParseSmall(RawMessage& message, google::protobuf::MessageLite* out);
  // These three require that no write is pending.
  void Write(const google::protobuf::MessageLite& message);
  void WriteLast(const google::protobuf::MessageLite& message);
  void Finish(const grpc::Status& status);

  const grpc::ServerContext& context() const { return context_; }
  bool writing() const { return written_.pending(); }
  // Whether the call has ended, or its client has gone.
  bool finished() const { return finished_; }

 private:
  void Accepted(bool ok);
  void Received(bool ok);
  void Written(bool ok) { OnWritten(ok); }
  void Closed(bool);
  // Returns whether the call had not ended before.
  bool MarkFinished();

  CallPort* const port_;
  const int method_;
  grpc::ServerContext context_;
  CallPort::Stream stream_{&context_};
  grpc::ByteBuffer buffer_;
  QueueOperation<ServerCall, &ServerCall::Accepted> accepted_;
  QueueOperation<ServerCall, &ServerCall::Received> received_;
  QueueOperation<ServerCall, &ServerCall::Written> written_;
  QueueOperation<ServerCall, &ServerCall::Closed> closed_;
  bool begun_ = false;
  bool finished_ = false;
};

}  // namespace graphdb::prod
