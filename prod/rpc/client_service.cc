#include "prod/rpc/client_service.h"

#include <grpcpp/grpcpp.h>
#include <grpcpp/health_check_service_interface.h>

#include <atomic>
#include <chrono>
#include <deque>
#include <mutex>
#include <utility>

#include "absl/strings/str_cat.h"
#include "prod/rpc/element_calls.h"
#include "prod/rpc/errors.h"
#include "prod/rpc/service_rules.h"
#include "proto/service.grpc.pb.h"

namespace graphdb::prod {
namespace {

using SteadyClock = std::chrono::steady_clock;

enum class Access { kOther, kRead, kWrite };

Access AccessOf(const v1::ClientRequest& request) {
  if (request.has_query()) return request.query().read_only() ? Access::kRead : Access::kWrite;
  if (!request.has_batch()) return Access::kOther;
  for (const v1::ElementOp& op : request.batch().ops()) {
    if (!op.has_get_node() && !op.has_get_edge() && !op.has_expand()) return Access::kWrite;
  }
  return Access::kRead;
}

// What all calls share: admission, counting, the way to the node.
class Gate {
 public:
  explicit Gate(ClientService::Options options) : options_(std::move(options)) {}

  // OK, or why the call can't even be passed on.
  v1::ErrorInfo Admit(const v1::ClientRequest& request) {
    return prod::Admit(request, in_flight_.load());
  }

  void Pass(v1::ClientRequest request, ClientService::Reply reply,
            ClientService::Backlog backlog = nullptr) {
    options_.loop->Post(
        "client.request", [this, request = std::move(request), reply = std::move(reply),
                           backlog = std::move(backlog)]() mutable {
          options_.handler(std::move(request), std::move(reply), std::move(backlog));
        });
  }

  void Begun() { in_flight_.fetch_add(1); }
  void Ended(const char* method, Access access, int code, SteadyClock::time_point begin) {
    in_flight_.fetch_sub(1);
    const int64_t took_us = (SteadyClock::now() - begin) / std::chrono::microseconds(1);
    if (options_.observer) options_.observer(method, code, took_us);
    if (options_.operation_observer && access != Access::kOther) {
      options_.operation_observer(access == Access::kWrite, code, took_us);
    }
  }
  const ClientService::Options& options() const { return options_; }

 private:
  const ClientService::Options options_;
  std::atomic<size_t> in_flight_{0};
};

v1::ClientResponse Unanswered() {
  v1::ClientResponse response;
  *response.mutable_error() = MakeError(absl::StatusCode::kUnavailable, v1::OUTCOME_UNKNOWN,
                                        "the node shut down before it responded");
  response.set_last(true);
  return response;
}

v1::ErrorInfo ClientWentAway() {
  return MakeError(absl::StatusCode::kCancelled, v1::REASON_NONE,
                   "the client cancelled the call or disconnected");
}

// Calls `sink` for each response, and with Unanswered() where it is destroyed
// before the last one came.
class ReplyOnce {
 public:
  using Sink = std::function<void(v1::ClientResponse)>;
  explicit ReplyOnce(Sink sink) : sink_(std::move(sink)) {}
  ReplyOnce(ReplyOnce&& other) noexcept : sink_(std::exchange(other.sink_, nullptr)) {}
  ~ReplyOnce() {
    if (sink_) sink_(Unanswered());
  }
  void operator()(v1::ClientResponse response) {
    if (!sink_) return;
    const Sink sink = response.last() ? std::exchange(sink_, nullptr) : sink_;
    sink(std::move(response));
  }

 private:
  Sink sink_;
};

// One server-streaming call. gRPC's threads and the loop meet under mutex_; the
// object is gone when Done has been called and both sides let go.
class ResponseStream : public grpc::ServerWriteReactor<v1::ClientResponse> {
 public:
  // What the loop holds: it outlives the reactor.
  struct Shared {
    std::mutex mutex;
    ResponseStream* stream = nullptr;
    void Push(v1::ClientResponse response) {
      const std::lock_guard<std::mutex> lock(mutex);
      if (stream != nullptr) stream->Push(std::move(response));
    }
    std::optional<size_t> Backlog() {
      const std::lock_guard<std::mutex> lock(mutex);
      if (stream == nullptr || stream->complete_ || stream->cancelled_) return std::nullopt;
      return stream->queued_bytes_;
    }
  };

  ResponseStream(Gate* gate, const char* method)
      : gate_(gate),
        method_(method),
        begin_(SteadyClock::now()),
        shared_(std::make_shared<Shared>()) {
    shared_->stream = this;
    gate_->Begun();
  }

  void Begin(const grpc::CallbackServerContext& context, v1::ClientRequest request) {
    access_ = AccessOf(request);
    const v1::ErrorInfo refused = gate_->Admit(request);
    if (refused.code() != 0) {
      v1::ClientResponse response;
      *response.mutable_error() = refused;
      response.set_last(true);
      shared_->Push(std::move(response));
      return;
    }
    BoundTimeout(context.deadline(), &request);
    gate_->Pass(std::move(request),
                ReplyOnce([shared = shared_](v1::ClientResponse r) { shared->Push(std::move(r)); }),
                [shared = shared_] { return shared->Backlog(); });
  }

  void OnWriteDone(bool ok) override {
    const std::lock_guard<std::mutex> lock(shared_->mutex);
    writing_ = false;
    if (!ok) cancelled_ = true;
    Pump();
  }

  void OnCancel() override {
    const std::lock_guard<std::mutex> lock(shared_->mutex);
    cancelled_ = true;
    Pump();
  }

  void OnDone() override {
    gate_->Ended(method_, access_, code_, begin_);
    {
      const std::lock_guard<std::mutex> lock(shared_->mutex);
      shared_->stream = nullptr;
    }
    delete this;
  }

 private:
  // The mutex is held in these.
  void Push(v1::ClientResponse response) {
    if (complete_) return;
    complete_ = response.last();
    if (complete_) error_ = response.error();
    const bool failed = response.last() && response.error().code() != 0;
    if (complete_ && response.has_rows() && response.rows().counters().ByteSizeLong() == 0) {
      access_ = Access::kRead;
    }
    if (!failed) {
      queued_bytes_ += response.ByteSizeLong();
      queue_.push_back(std::move(response));
    }
    if (queued_bytes_ > ClientService::kStreamBufferBytesMax) {
      complete_ = true;
      queue_.clear();
      error_ = ReadsTooSlowly(queued_bytes_);
    }
    Pump();
  }

  void Pump() {
    if (writing_ || finished_) return;
    if (cancelled_) {
      End(ClientWentAway());
      return;
    }
    if (!queue_.empty()) {
      out_ = std::move(queue_.front());
      queue_.pop_front();
      queued_bytes_ -= out_.ByteSizeLong();
      writing_ = true;
      StartWrite(&out_);
      return;
    }
    if (complete_) End(error_);
  }

  void End(const v1::ErrorInfo& error) {
    finished_ = true;
    code_ = error.code();
    Finish(ToGrpc(error));
  }

  Gate* const gate_;
  const char* const method_;
  const SteadyClock::time_point begin_;
  const std::shared_ptr<Shared> shared_;
  Access access_ = Access::kOther;
  std::deque<v1::ClientResponse> queue_;
  size_t queued_bytes_ = 0;
  v1::ClientResponse out_;
  v1::ErrorInfo error_;
  int code_ = 0;
  bool writing_ = false;
  bool complete_ = false;
  bool cancelled_ = false;
  bool finished_ = false;
};

// One unary call; likewise. It ends at once where it is cancelled: the client has gone, or the
// service stops, and what the node works on may never be answered.
class UnaryCall : public grpc::ServerUnaryReactor {
 public:
  // Makes the call's response of a complete answer.
  using Fill = std::function<v1::ErrorInfo(const v1::ClientResponse&)>;

  UnaryCall(Gate* gate, const char* method, Fill fill)
      : gate_(gate),
        method_(method),
        fill_(std::move(fill)),
        begin_(SteadyClock::now()),
        shared_(std::make_shared<Shared>()) {
    shared_->call = this;
    gate_->Begun();
  }

  void Begin(const grpc::CallbackServerContext& context, v1::ClientRequest request) {
    access_ = AccessOf(request);
    const v1::ErrorInfo refused = gate_->Admit(request);
    if (refused.code() != 0) {
      End(refused);
      return;
    }
    BoundTimeout(context.deadline(), &request);
    gate_->Pass(std::move(request), ReplyOnce([shared = shared_](v1::ClientResponse answer) {
                  const std::lock_guard<std::mutex> lock(shared->mutex);
                  if (!answer.last() || shared->call == nullptr) return;
                  const bool failed = answer.error().code() != 0;
                  shared->call->End(failed ? answer.error() : shared->call->fill_(answer));
                }),
                [shared = shared_]() -> std::optional<size_t> {
                  const std::lock_guard<std::mutex> lock(shared->mutex);
                  return shared->call == nullptr ? std::nullopt : std::make_optional<size_t>(0);
                });
  }

  void OnCancel() override {
    const std::lock_guard<std::mutex> lock(shared_->mutex);
    if (shared_->call != nullptr) End(ClientWentAway());
  }

  void OnDone() override { delete this; }

 private:
  // What the loop holds: it outlives the reactor.
  struct Shared {
    std::mutex mutex;
    UnaryCall* call = nullptr;  // until it ends
  };

  void End(const v1::ErrorInfo& error) {
    shared_->call = nullptr;
    gate_->Ended(method_, access_, error.code(), begin_);
    Finish(ToGrpc(error));
  }

  Gate* const gate_;
  const char* const method_;
  const Fill fill_;
  const SteadyClock::time_point begin_;
  const std::shared_ptr<Shared> shared_;
  Access access_ = Access::kOther;
};

class Service : public v1::GraphService::CallbackService {
 public:
  explicit Service(Gate* gate) : gate_(gate) {}

  grpc::ServerWriteReactor<v1::ClientResponse>* Query(grpc::CallbackServerContext* context,
                                                      const v1::ClientRequest* request) override {
    return Streamed("Query", context, *request, request->has_query());
  }
  grpc::ServerWriteReactor<v1::ClientResponse>* Admin(grpc::CallbackServerContext* context,
                                                      const v1::ClientRequest* request) override {
    return Streamed("Admin", context, *request, request->has_admin());
  }
  grpc::ServerUnaryReactor* Batch(grpc::CallbackServerContext* context,
                                  const v1::ClientRequest* request,
                                  v1::ClientResponse* response) override {
    v1::ClientRequest batch = *request;
    if (!batch.has_batch()) batch.clear_body();
    return Unary("Batch", context, std::move(batch), response);
  }
  grpc::ServerUnaryReactor* CreateNode(grpc::CallbackServerContext* context,
                                       const v1::CreateNodeRequest* request,
                                       v1::CreateNodeResponse* response) override {
    return Unary("CreateNode", context, ToBatch(*request), response);
  }
  grpc::ServerUnaryReactor* GetNode(grpc::CallbackServerContext* context,
                                    const v1::GetNodeRequest* request,
                                    v1::GetNodeResponse* response) override {
    return Unary("GetNode", context, ToBatch(*request), response);
  }
  grpc::ServerUnaryReactor* CreateEdge(grpc::CallbackServerContext* context,
                                       const v1::CreateEdgeRequest* request,
                                       v1::CreateEdgeResponse* response) override {
    return Unary("CreateEdge", context, ToBatch(*request), response);
  }
  grpc::ServerUnaryReactor* Update(grpc::CallbackServerContext* context,
                                   const v1::UpdateRequest* request,
                                   v1::UpdateResponse* response) override {
    return Unary("Update", context, ToBatch(*request), response);
  }
  grpc::ServerUnaryReactor* Delete(grpc::CallbackServerContext* context,
                                   const v1::DeleteRequest* request,
                                   v1::DeleteResponse* response) override {
    return Unary("Delete", context, ToBatch(*request), response);
  }

 private:
  grpc::ServerWriteReactor<v1::ClientResponse>* Streamed(const char* method,
                                                         grpc::CallbackServerContext* context,
                                                         v1::ClientRequest request,
                                                         bool right_kind) {
    // A body of another kind is refused as an empty one is.
    if (!right_kind) request.clear_body();
    auto* stream = new ResponseStream(gate_, method);
    stream->Begin(*context, std::move(request));
    return stream;
  }

  template <typename Response>
  grpc::ServerUnaryReactor* Unary(const char* method, grpc::CallbackServerContext* context,
                                  v1::ClientRequest request, Response* response) {
    auto* call = new UnaryCall(gate_, method, [response](const v1::ClientResponse& answer) {
      return FromBatch(answer, response);
    });
    call->Begin(*context, std::move(request));
    return call;
  }

  Gate* const gate_;
};

}  // namespace

struct ClientService::Impl {
  explicit Impl(Options options) : gate(std::move(options)), service(&gate) {}
  Gate gate;
  Service service;
  std::unique_ptr<grpc::Server> server;
  bool stopped = false;
};

ClientService::ClientService(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

ClientService::~ClientService() { Stop(Duration()); }

absl::StatusOr<std::unique_ptr<ClientService>> ClientService::Start(Options options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  const Options& in = impl->gate.options();
  // Both are switches of the process for the servers built from now on.
  grpc::EnableDefaultHealthCheckService(true);
  EnableReflection();
  grpc::ServerBuilder builder;
  ConfigureClientPort(in.listen_address, in.tls, &builder);
  builder.RegisterService(&impl->service);
  impl->server = builder.BuildAndStart();
  if (impl->server == nullptr) {
    return absl::UnavailableError(
        absl::StrCat("grpc.listen_addr: cannot listen on ", in.listen_address));
  }
  auto made = std::unique_ptr<ClientService>(new ClientService(std::move(impl)));
  made->SetServing(false);
  return made;
}

void ClientService::SetServing(bool serving) {
  if (impl_->stopped) return;
  grpc::HealthCheckServiceInterface* const health = impl_->server->GetHealthCheckService();
  if (health == nullptr) return;
  health->SetServingStatus(serving);
  health->SetServingStatus(kGraphServiceName, serving);
}

void ClientService::Stop(Duration grace) {
  if (impl_->stopped) return;
  impl_->stopped = true;
  impl_->server->Shutdown(std::chrono::system_clock::now() +
                          std::chrono::milliseconds(grace.milliseconds()));
}

}  // namespace graphdb::prod
