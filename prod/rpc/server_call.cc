#include "prod/rpc/server_call.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "prod/rpc/grpc_version.h"
#include "prod/rpc/service_rules.h"

namespace graphdb::prod {

int CallPort::Add(const std::string& service, const std::string& method) {
  paths_.push_back(absl::StrCat("/", service, "/", method));
  AddMethod(new grpc::internal::RpcServiceMethod(
      paths_.back().c_str(), grpc::internal::RpcMethod::BIDI_STREAMING, nullptr));
  const int number = static_cast<int>(paths_.size()) - 1;
  MarkMethodRaw(number);
  return number;
}

ServerCall::ServerCall(CallPort* port, int method) : port_(port), method_(method) {
  ++port_->calls_;
}

void ServerCall::Wait() {
  context_.AsyncNotifyWhenDone(closed_.Arm(shared_from_this()));
  grpc::ServerCompletionQueue* const queue = port_->loop_->queue();
  port_->RequestAsyncBidiStreaming(method_, &context_, &stream_, queue, queue,
                                   accepted_.Arm(shared_from_this()));
}

void ServerCall::Accepted(bool ok) {
  // gRPC reports no end for a call that never began, because the server has shut down.
  if (!ok && context_.c_call() == nullptr) return closed_.Disarm();
  WaitForNext();
  // It may report a cancellation before it reports the call.
  if (!ok || !closed_.pending()) return;
  begun_ = true;
  Enter(port_->gate_, [this] { return context_.peer(); });
  Begin();
}

void ServerCall::Read() {
  if (finished_) return;
  BeginRead();
  stream_.Read(&buffer_, received_.Arm(shared_from_this()));
}

void ServerCall::Received(bool ok) {
  EndRead();
  RawMessage message(buffer_);
  buffer_.Clear();
  if (finished_) return;
  ok ? OnMessage(std::move(message)) : OnEndOfInput();
}

void ServerCall::OnEndOfInput() { Finish(MalformedRequest()); }

void ServerCall::OnRefused(v1::ErrorInfo error) { Finish(ToGrpc(std::move(error))); }

bool ServerCall::ParseSmall(RawMessage& message, google::protobuf::MessageLite* out) {
  if (message.Size(kSmallRequestBytesMax) > kSmallRequestBytesMax) {
    Finish(ToGrpc(RequestTooLong(kSmallRequestBytesMax)));
  } else if (!message.Parse(out)) {
    Finish(MalformedRequest());
  }
  return !finished_;
}

void ServerCall::Write(const google::protobuf::MessageLite& message) {
  if (finished_) return;
  stream_.Write(Serialize(message), written_.Arm(shared_from_this()));
}

void ServerCall::WriteLast(const google::protobuf::MessageLite& message) {
  if (!MarkFinished()) return;
  stream_.WriteAndFinish(Serialize(message), grpc::WriteOptions(), grpc::Status::OK,
                         written_.Arm(shared_from_this()));
}

void ServerCall::Finish(const grpc::Status& status) {
  if (!MarkFinished()) return;
  stream_.Finish(status, written_.Arm(shared_from_this()));
}

void ServerCall::Closed(bool) {
  if (!begun_) return;
  MarkFinished();
  OnClosed();
}

bool ServerCall::MarkFinished() {
  if (std::exchange(finished_, true)) return false;
  EndRead();
  EndTurn();
  return true;
}

}  // namespace graphdb::prod
