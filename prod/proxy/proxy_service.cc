#include "prod/proxy/proxy_service.h"

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <chrono>
#include <list>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "prod/proxy/health_service.h"
#include "prod/rpc/element_calls.h"
#include "prod/rpc/errors.h"
#include "prod/rpc/queue_tag.h"
#include "prod/rpc/service_rules.h"
#include "proto/service.grpc.pb.h"

namespace graphdb::prod {
namespace {

using SteadyClock = std::chrono::steady_clock;
using Service = v1::GraphService::AsyncService;

// Calls of each method that wait for a client. gRPC queues further clients until one is free.
constexpr int kWaitingCalls = 32;

// What all calls share.
struct Port {
  Service service;
  std::unique_ptr<grpc::ServerCompletionQueue> queue;
  ClientService::Handler handler;
  ClientService::Observer observer;
  size_t in_flight = 0;
};

// One call, from waiting for a client to its end. It is kept alive by its pending operations and
// by the handler's callbacks.
class Call : public std::enable_shared_from_this<Call> {
 public:
  Call(Port* port, const char* method) : port_(port), method_(method) {}
  virtual ~Call() = default;

  void Wait() {
    context_.AsyncNotifyWhenDone(closed_.Arm(this));
    Request(accepted_.Arm(this));
  }

 protected:
  template <void (Call::*kOnDone)(bool)>
  class Operation final : public QueueTag {
   public:
    QueueTag* Arm(Call* call) {
      call_ = call->shared_from_this();
      return this;
    }
    void Disarm() { call_.reset(); }
    bool pending() const { return call_ != nullptr; }
    void Done(bool ok) override {
      const std::shared_ptr<Call> call = std::move(call_);
      ((*call).*kOnDone)(ok);
    }

   private:
    std::shared_ptr<Call> call_;
  };

  virtual void Request(QueueTag* tag) = 0;
  virtual std::shared_ptr<Call> Successor() const = 0;
  virtual v1::ClientRequest TakeRequest() = 0;
  virtual void Push(v1::ClientResponse response) = 0;
  virtual void WriteNext() {}

  // Counts the call as ended. Nothing may be written after the operation that follows.
  void End(int code) {
    if (std::exchange(ended_, true)) return;
    --port_->in_flight;
    port_->observer(method_, code, (SteadyClock::now() - begun_) / std::chrono::microseconds(1));
  }

  Port* port() const { return port_; }
  const char* method() const { return method_; }
  grpc::ServerContext* context() { return &context_; }
  QueueTag* WriteTag() { return written_.Arm(this); }
  bool writing() const { return written_.pending(); }
  bool ended() const { return ended_; }
  virtual size_t QueuedBytes() const { return 0; }

 private:
  void Accepted(bool ok) {
    if (!ok) return closed_.Disarm();  // The server has shut down, and this call never began.
    Successor()->Wait();
    // gRPC may report a cancellation before it reports the call.
    if (!closed_.pending()) return;
    accepted_call_ = true;
    begun_ = SteadyClock::now();
    v1::ClientRequest request = TakeRequest();
    v1::ErrorInfo refused = Admit(request, ++port_->in_flight);
    if (refused.code() != 0) {
      v1::ClientResponse response;
      response.set_last(true);
      *response.mutable_error() = std::move(refused);
      return Push(std::move(response));
    }
    BoundTimeout(context_.deadline(), &request);
    const std::shared_ptr<Call> self = shared_from_this();
    port_->handler(
        std::move(request),
        [self](v1::ClientResponse response) {
          if (!self->ended_) self->Push(std::move(response));
        },
        [self] { return self->ended_ ? std::nullopt : std::optional(self->QueuedBytes()); });
  }

  void Written(bool ok) {
    if (!ok) End(grpc::StatusCode::CANCELLED);
    if (!ended_) WriteNext();
  }

  void Closed(bool) {
    if (accepted_call_) End(grpc::StatusCode::CANCELLED);
  }

  Port* const port_;
  const char* const method_;
  grpc::ServerContext context_;
  Operation<&Call::Accepted> accepted_;
  Operation<&Call::Written> written_;
  Operation<&Call::Closed> closed_;
  SteadyClock::time_point begun_;
  bool accepted_call_ = false;
  bool ended_ = false;
};

class StreamCall final : public Call {
 public:
  StreamCall(Port* port, bool admin)
      : Call(port, admin ? "Admin" : "Query"), admin_(admin), writer_(context()) {}

 private:
  void Request(QueueTag* tag) override {
    grpc::ServerCompletionQueue* const queue = port()->queue.get();
    const auto request = admin_ ? &Service::RequestAdmin : &Service::RequestQuery;
    (port()->service.*request)(context(), &request_, &writer_, queue, queue, tag);
  }
  std::shared_ptr<Call> Successor() const override {
    return std::make_shared<StreamCall>(port(), admin_);
  }
  v1::ClientRequest TakeRequest() override {
    // A body of another kind is refused as an empty one is.
    if (admin_ ? !request_.has_admin() : !request_.has_query()) request_.clear_body();
    return std::move(request_);
  }
  size_t QueuedBytes() const override { return queued_bytes_; }

  void Push(v1::ClientResponse response) override {
    if (!queue_.empty() && queue_.back().last()) return;
    if (!writing()) return Write(response);
    queued_bytes_ += response.ByteSizeLong();
    if (queued_bytes_ > ClientService::kStreamBufferBytesMax) {
      queue_.clear();
      response.Clear();
      response.set_last(true);
      *response.mutable_error() = ReadsTooSlowly(queued_bytes_);
    }
    queue_.push_back(std::move(response));
  }

  void WriteNext() override {
    if (queue_.empty()) return;
    queued_bytes_ -= queue_.front().ByteSizeLong();
    Write(queue_.front());
    queue_.pop_front();
  }

  // gRPC encodes the message before it returns.
  void Write(const v1::ClientResponse& response) {
    if (!response.last()) return writer_.Write(response, WriteTag());
    End(response.error().code());
    if (response.error().code() != 0) return writer_.Finish(ToGrpc(response.error()), WriteTag());
    writer_.WriteAndFinish(response, grpc::WriteOptions(), grpc::Status::OK, WriteTag());
  }

  const bool admin_;
  v1::ClientRequest request_;
  grpc::ServerAsyncWriter<v1::ClientResponse> writer_;
  std::list<v1::ClientResponse> queue_;
  size_t queued_bytes_ = 0;
};

template <typename In, typename Out>
class UnaryCall final : public Call {
 public:
  using Writer = grpc::ServerAsyncResponseWriter<Out>;
  using Requester = void (Service::*)(grpc::ServerContext*, In*, Writer*, grpc::CompletionQueue*,
                                      grpc::ServerCompletionQueue*, void*);

  UnaryCall(Port* port, const char* method, Requester requester)
      : Call(port, method), requester_(requester), writer_(context()) {}

 private:
  void Request(QueueTag* tag) override {
    grpc::ServerCompletionQueue* const queue = port()->queue.get();
    (port()->service.*requester_)(context(), &request_, &writer_, queue, queue, tag);
  }
  std::shared_ptr<Call> Successor() const override {
    return std::make_shared<UnaryCall>(port(), method(), requester_);
  }
  v1::ClientRequest TakeRequest() override {
    if constexpr (std::is_same_v<In, v1::ClientRequest>) {
      if (!request_.has_batch()) request_.clear_body();
      return std::move(request_);
    } else {
      return ToBatch(request_);
    }
  }

  void Push(v1::ClientResponse answer) override {
    if (!answer.last()) return;
    Out response;
    const v1::ErrorInfo error =
        answer.error().code() != 0 ? answer.error() : FromBatch(answer, &response);
    End(error.code());
    writer_.Finish(response, ToGrpc(error), WriteTag());
  }

  const Requester requester_;
  In request_;
  Writer writer_;
};

template <typename In, typename Out>
void WaitForUnary(Port* port, const char* method, typename UnaryCall<In, Out>::Requester request) {
  std::make_shared<UnaryCall<In, Out>>(port, method, request)->Wait();
}

void WaitForEachMethod(Port* port) {
  std::make_shared<StreamCall>(port, /*admin=*/false)->Wait();
  std::make_shared<StreamCall>(port, /*admin=*/true)->Wait();
  WaitForUnary<v1::ClientRequest, v1::ClientResponse>(port, "Batch", &Service::RequestBatch);
  WaitForUnary<v1::CreateNodeRequest, v1::CreateNodeResponse>(port, "CreateNode",
                                                              &Service::RequestCreateNode);
  WaitForUnary<v1::GetNodeRequest, v1::GetNodeResponse>(port, "GetNode", &Service::RequestGetNode);
  WaitForUnary<v1::CreateEdgeRequest, v1::CreateEdgeResponse>(port, "CreateEdge",
                                                              &Service::RequestCreateEdge);
  WaitForUnary<v1::UpdateRequest, v1::UpdateResponse>(port, "Update", &Service::RequestUpdate);
  WaitForUnary<v1::DeleteRequest, v1::DeleteResponse>(port, "Delete", &Service::RequestDelete);
}

}  // namespace

struct ProxyService::Impl {
  std::string address;
  grpc::ServerBuilder builder;
  Port port;
  HealthService health;
  std::unique_ptr<grpc::Server> server;
};

ProxyService::ProxyService(const std::string& address, const std::optional<ServerTls>& tls) {
  EnableReflection();
  impl_ = std::make_unique<Impl>();
  impl_->address = address;
  ConfigureClientPort(address, tls, &impl_->builder);
  impl_->builder.RegisterService(&impl_->port.service);
  impl_->builder.RegisterService(&impl_->health);
  impl_->builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  impl_->port.queue = impl_->builder.AddCompletionQueue();
}

ProxyService::~ProxyService() = default;

grpc::CompletionQueue* ProxyService::queue() { return impl_->port.queue.get(); }

absl::Status ProxyService::Start(ClientService::Handler handler, ClientService::Observer observer) {
  impl_->port.handler = std::move(handler);
  impl_->port.observer = std::move(observer);
  impl_->server = impl_->builder.BuildAndStart();
  if (impl_->server == nullptr) {
    return absl::UnavailableError(absl::StrCat("cannot listen on ", impl_->address));
  }
  for (int i = 0; i < kWaitingCalls; ++i) WaitForEachMethod(&impl_->port);
  return absl::OkStatus();
}

void ProxyService::Drain(Duration grace) {
  impl_->health.StopServing();
  impl_->server->Shutdown(std::chrono::system_clock::now() +
                          std::chrono::milliseconds(grace.milliseconds()));
}

}  // namespace graphdb::prod
