#include "prod/rpc/graph_calls.h"

#include <chrono>
#include <list>
#include <memory>
#include <type_traits>
#include <utility>

#include "prod/rpc/element_calls.h"
#include "prod/rpc/errors.h"
#include "prod/rpc/server_call.h"
#include "prod/rpc/service_rules.h"

namespace graphdb::prod {
namespace {

using SteadyClock = std::chrono::steady_clock;
using Service = v1::GraphService::AsyncService;

// Calls of each method that wait for a client. gRPC queues further clients until one is free.
constexpr int kWaitingCalls = 32;

enum class Access { kOther, kRead, kWrite };

Access AccessOf(const v1::ClientRequest& request) {
  if (request.has_query()) return request.query().read_only() ? Access::kRead : Access::kWrite;
  if (!request.has_batch()) return Access::kOther;
  for (const v1::ElementOp& op : request.batch().ops()) {
    if (!op.has_get_node() && !op.has_get_edge() && !op.has_expand()) return Access::kWrite;
  }
  return Access::kRead;
}

v1::ClientResponse LastResponse(v1::ErrorInfo error) {
  v1::ClientResponse response;
  response.set_last(true);
  *response.mutable_error() = std::move(error);
  return response;
}

class Call : public ServerCall, public ClientService::Origin {
 public:
  Call(GraphPort* port, const char* method)
      : ServerCall(&port->calls), port_(port), method_(method) {}

  std::string Peer() const override { return context()->peer(); }
  std::string CertificateName() const override {
    const std::shared_ptr<const grpc::AuthContext> auth = context()->auth_context();
    if (auth == nullptr) return "";
    const std::vector<grpc::string_ref> names = auth->FindPropertyValues("x509_common_name");
    return names.size() == 1 ? std::string(names[0].data(), names[0].size()) : "";
  }

 protected:
  virtual v1::ClientRequest TakeRequest() = 0;
  virtual void Push(v1::ClientResponse response) = 0;
  virtual void WriteNext() {}
  virtual size_t QueuedBytes() const { return 0; }

  // Counts the call as ended. Nothing may be written after the operation that follows.
  void End(int code) {
    if (std::exchange(ended_, true)) return;
    --port_->in_flight;
    const ClientService::Options& options = port_->options;
    const int64_t took_us = (SteadyClock::now() - begun_) / std::chrono::microseconds(1);
    if (options.observer) options.observer(method_, code, took_us);
    if (options.operation_observer && access_ != Access::kOther) {
      options.operation_observer(access_ == Access::kWrite, code, took_us);
    }
  }

  GraphPort* port() const { return port_; }
  grpc::ServerCompletionQueue* queue() const { return port_->options.loop->queue(); }
  const char* method() const { return method_; }

 private:
  // The handler's way to answer. It does not keep the call alive, and ends it if it is destroyed
  // before the last response.
  class Reply {
   public:
    explicit Reply(std::weak_ptr<Call> call) : call_(std::move(call)) {}
    Reply(Reply&&) noexcept = default;
    ~Reply() {
      if (call_.expired()) return;
      (*this)(LastResponse(MakeError(absl::StatusCode::kUnavailable, v1::OUTCOME_UNKNOWN,
                                     "the node shut down before it responded")));
    }
    void operator()(v1::ClientResponse response) {
      const std::shared_ptr<Call> call = call_.lock();
      if (response.last()) call_.reset();
      if (call == nullptr || call->ended_) return;
      if (response.last() && response.has_rows() &&
          response.rows().counters().ByteSizeLong() == 0) {
        call->access_ = Access::kRead;
      }
      call->Push(std::move(response));
    }

   private:
    std::weak_ptr<Call> call_;
  };

  void Begin() override {
    begun_ = SteadyClock::now();
    v1::ClientRequest request = TakeRequest();
    access_ = AccessOf(request);
    v1::ErrorInfo refused = Admit(request, ++port_->in_flight);
    if (refused.code() != 0) return Push(LastResponse(std::move(refused)));
    const auto& metadata = context()->client_metadata();
    if (const auto header = metadata.find("authorization"); header != metadata.end()) {
      TakeAuthorization({header->second.data(), header->second.size()}, &request);
    }
    BoundTimeout(context()->deadline(), &request);
    const std::weak_ptr<Call> self = std::static_pointer_cast<Call>(shared_from_this());
    // As an event, so that heartbeats can overtake it.
    port_->options.loop->Post("client.request", [port = port_, self, request = std::move(request),
                                                 reply = Reply(self)]() mutable {
      ClientService::Backlog backlog = [self]() -> std::optional<size_t> {
        const std::shared_ptr<Call> call = self.lock();
        if (call == nullptr || call->ended_) return std::nullopt;
        return call->QueuedBytes();
      };
      const ClientService::Options& options = port->options;
      if (!options.origin_handler) {
        return options.handler(std::move(request), std::move(reply), std::move(backlog));
      }
      // A request whose client has already gone cannot be attributed, so it does not run.
      if (const std::shared_ptr<Call> call = self.lock()) {
        options.origin_handler(std::move(request), *call, std::move(reply), std::move(backlog));
      }
    });
  }

  void OnWritten(bool ok) override {
    if (!ok) End(grpc::StatusCode::CANCELLED);
    if (!ended_) WriteNext();
  }

  void OnClosed() override { End(grpc::StatusCode::CANCELLED); }

  GraphPort* const port_;
  const char* const method_;
  SteadyClock::time_point begun_;
  Access access_ = Access::kOther;
  bool ended_ = false;
};

// A body of another kind is refused as an empty one is. The write proxy sends all calls about
// transactions through Query.
bool Accepts(absl::string_view method, const v1::ClientRequest& request) {
  if (request.has_admin()) return method == "Admin";
  if (request.has_batch()) return method == "Batch";
  return method == "Query" || (method == "Begin" && request.has_begin()) ||
         (method == "Commit" && request.has_commit()) ||
         (method == "Rollback" && request.has_rollback());
}

class StreamCall final : public Call {
 public:
  using Writer = grpc::ServerAsyncWriter<v1::ClientResponse>;
  using Requester = void (Service::*)(grpc::ServerContext*, v1::ClientRequest*, Writer*,
                                      grpc::CompletionQueue*, grpc::ServerCompletionQueue*, void*);

  StreamCall(GraphPort* port, const char* method, Requester requester)
      : Call(port, method), requester_(requester), writer_(context()) {}

 private:
  void Request(QueueTag* tag) override {
    (port()->service.*requester_)(context(), &request_, &writer_, queue(), queue(), tag);
  }
  void WaitForNext() const override {
    std::make_shared<StreamCall>(port(), method(), requester_)->Wait();
  }
  v1::ClientRequest TakeRequest() override {
    if (!Accepts(method(), request_)) request_.clear_body();
    return std::move(request_);
  }
  size_t QueuedBytes() const override { return queued_bytes_; }

  void Push(v1::ClientResponse response) override {
    if (!queue_.empty() && queue_.back().last()) return;
    if (!writing()) return Write(response);
    queued_bytes_ += response.ByteSizeLong();
    if (queued_bytes_ > ClientService::kStreamBufferBytesMax) {
      queue_.clear();
      response = LastResponse(ReadsTooSlowly(queued_bytes_));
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

  const Requester requester_;
  v1::ClientRequest request_;
  Writer writer_;
  std::list<v1::ClientResponse> queue_;
  size_t queued_bytes_ = 0;
};

template <typename In, typename Out>
class UnaryCall final : public Call {
 public:
  using Writer = grpc::ServerAsyncResponseWriter<Out>;
  using Requester = void (Service::*)(grpc::ServerContext*, In*, Writer*, grpc::CompletionQueue*,
                                      grpc::ServerCompletionQueue*, void*);

  UnaryCall(GraphPort* port, const char* method, Requester requester)
      : Call(port, method), requester_(requester), writer_(context()) {}

 private:
  void Request(QueueTag* tag) override {
    (port()->service.*requester_)(context(), &request_, &writer_, queue(), queue(), tag);
  }
  void WaitForNext() const override {
    std::make_shared<UnaryCall>(port(), method(), requester_)->Wait();
  }
  v1::ClientRequest TakeRequest() override {
    if constexpr (std::is_same_v<In, v1::ClientRequest>) {
      if (!Accepts(method(), request_)) request_.clear_body();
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
void WaitForUnary(GraphPort* port, const char* method,
                  typename UnaryCall<In, Out>::Requester request) {
  std::make_shared<UnaryCall<In, Out>>(port, method, request)->Wait();
}

void WaitForEachMethod(GraphPort* port) {
  std::make_shared<StreamCall>(port, "Query", &Service::RequestQuery)->Wait();
  std::make_shared<StreamCall>(port, "Admin", &Service::RequestAdmin)->Wait();
  std::make_shared<StreamCall>(port, "Begin", &Service::RequestBegin)->Wait();
  WaitForUnary<v1::ClientRequest, v1::ClientResponse>(port, "Commit", &Service::RequestCommit);
  WaitForUnary<v1::ClientRequest, v1::ClientResponse>(port, "Rollback", &Service::RequestRollback);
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

void WaitForGraphCalls(GraphPort* port) {
  for (int i = 0; i < kWaitingCalls; ++i) WaitForEachMethod(port);
}

}  // namespace graphdb::prod
