#include "prod/rpc/graph_calls.h"

#include <array>
#include <chrono>
#include <list>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "prod/rpc/element_calls.h"
#include "prod/rpc/errors.h"
#include "prod/rpc/service_rules.h"

namespace graphdb::prod {
namespace {

using SteadyClock = std::chrono::steady_clock;
using SystemTime = std::chrono::system_clock::time_point;

// Calls of each method that wait for a client. gRPC queues further clients until one is free.
constexpr int kWaitingCalls = 32;
// On a connection that has logged in, a request up to this size is parsed without a prior check.
constexpr size_t kUncheckedBytesMax = 64u << 10;
// An admin request up to this size is parsed on any connection. The write proxy answers some
// without its primary, so they must not wait for a login there.
constexpr size_t kCommandBytesMax = 512;

// How long the write proxy may hold the login of a request that has no time limit.
constexpr uint32_t kLoginTimeoutMs = 10'000;

enum class Access { kOther, kRead, kWrite, kCommit };

Access AccessOf(const v1::ClientRequest& request) {
  if (request.has_query()) return request.query().read_only() ? Access::kRead : Access::kWrite;
  if (request.has_commit()) return Access::kCommit;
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

// A body of another kind is refused as an empty one is. The write proxy sends all calls about
// transactions through Query.
bool Accepts(absl::string_view method, const v1::ClientRequest& request) {
  if (request.has_admin()) return method == "Admin";
  if (request.has_batch()) return method == "Batch";
  return method == "Query" || (method == "Begin" && request.has_begin()) ||
         (method == "Commit" && request.has_commit()) ||
         (method == "Rollback" && request.has_rollback());
}

template <typename In>
bool DecodeAs(RawMessage& message, v1::ClientRequest* request) {
  if constexpr (std::is_same_v<In, v1::ClientRequest>) {
    return message.Parse(request);
  } else {
    In call;
    if (!message.Parse(&call)) return false;
    *request = ToBatch(call);
    return true;
  }
}

using AnyMessage = std::unique_ptr<google::protobuf::MessageLite>;

template <typename Out>
AnyMessage EncodeAs(const v1::ClientResponse& answer, v1::ErrorInfo* error) {
  auto response = std::make_unique<Out>();
  *error = FromBatch(answer, response.get());
  return response;
}

constexpr int kRequestHead[] = {v1::ClientRequest::kRetryFieldNumber,
                                v1::ClientRequest::kTimeoutMsFieldNumber,
                                v1::ClientRequest::kCredentialsFieldNumber};
constexpr int kElementHead[] = {v1::CreateNodeRequest::kOptionsFieldNumber};

struct GraphMethod {
  const char* name;
  absl::Span<const int> head;  // the fields that a login needs
  bool (*decode)(RawMessage&, v1::ClientRequest*);
  // Makes the only response of a unary method. Null if the method streams.
  AnyMessage (*encode)(const v1::ClientResponse&, v1::ErrorInfo*);
};

constexpr auto kDecodeRequest = &DecodeAs<v1::ClientRequest>;
constexpr auto kEncodeResponse = &EncodeAs<v1::ClientResponse>;
constexpr std::array<GraphMethod, 11> kGraphMethods = {{
    {"Query", kRequestHead, kDecodeRequest, nullptr},
    {"Admin", kRequestHead, kDecodeRequest, nullptr},
    {"Begin", kRequestHead, kDecodeRequest, nullptr},
    {"Commit", kRequestHead, kDecodeRequest, kEncodeResponse},
    {"Rollback", kRequestHead, kDecodeRequest, kEncodeResponse},
    {"Batch", kRequestHead, kDecodeRequest, kEncodeResponse},
    {"CreateNode", kElementHead, &DecodeAs<v1::CreateNodeRequest>,
     &EncodeAs<v1::CreateNodeResponse>},
    {"GetNode", {}, &DecodeAs<v1::GetNodeRequest>, &EncodeAs<v1::GetNodeResponse>},
    {"CreateEdge", kElementHead, &DecodeAs<v1::CreateEdgeRequest>,
     &EncodeAs<v1::CreateEdgeResponse>},
    {"Update", kElementHead, &DecodeAs<v1::UpdateRequest>, &EncodeAs<v1::UpdateResponse>},
    {"Delete", kElementHead, &DecodeAs<v1::DeleteRequest>, &EncodeAs<v1::DeleteResponse>},
}};

// A statement above ClientService::kRequestBytesMax, on its way through a worker.
struct LargeStatement {
  void Parse() {
    const std::optional<size_t> parsed = message.ParsedBytes(*v1::ClientRequest::descriptor());
    if (parsed.has_value()) held = memory.Resize(*parsed);
    is_parsed = parsed.has_value() && held.ok() && message.Parse(&request);
    if (std::optional<RawMessage> head = held.ok() ? std::nullopt : message.Excerpt(kRequestHead)) {
      head->Parse(&request);
    }
    message = {};
  }

  RawMessage message;
  bolt::MemoryHold memory;
  absl::Status held;
  bool is_parsed = false;
  v1::ClientRequest request;
};

}  // namespace

class GraphService::Call final : public ServerCall, public ClientService::Origin {
 public:
  Call(GraphService* service, size_t index)
      : ServerCall(service->port_, service->numbers_[index]),
        service_(service),
        index_(index),
        method_(kGraphMethods[index]) {}

  std::string Peer() const override { return context().peer(); }
  std::string CertificateName() const override {
    const std::shared_ptr<const grpc::AuthContext> auth = context().auth_context();
    if (auth == nullptr) return "";
    const std::vector<grpc::string_ref> names = auth->FindPropertyValues("x509_common_name");
    return names.size() == 1 ? std::string(names[0].data(), names[0].size()) : "";
  }

 private:
  using Receiver = void (Call::*)(v1::ClientResponse);

  // The handler's way to answer. It does not keep the call alive, and ends it if it is destroyed
  // before the last response.
  class Reply {
   public:
    Reply(std::weak_ptr<Call> call, Receiver receiver)
        : call_(std::move(call)), receiver_(receiver) {}
    Reply(Reply&&) noexcept = default;
    ~Reply() {
      if (call_.expired()) return;
      (*this)(LastResponse(MakeError(absl::StatusCode::kUnavailable, v1::OUTCOME_UNKNOWN,
                                     "the node shut down before it responded")));
    }
    void operator()(v1::ClientResponse response) {
      const std::shared_ptr<Call> call = call_.lock();
      if (response.last()) call_.reset();
      if (call != nullptr && !call->ended_) ((*call).*receiver_)(std::move(response));
    }

   private:
    std::weak_ptr<Call> call_;
    Receiver receiver_;
  };

  void WaitForNext() const override { std::make_shared<Call>(service_, index_)->Wait(); }

  void Begin() override {
    begun_ = SteadyClock::now();
    AwaitTurn();
  }
  void OnTurn() override { Read(); }
  void OnRefused(v1::ErrorInfo error) override { Push(LastResponse(std::move(error))); }
  void OnEndOfInput() override { RefuseAsMalformed(); }

  void OnMessage(RawMessage message) override {
    const bool may_be_large = service_->options_.memory != nullptr &&
                              absl::string_view(method_.name) == "Query" && !message.IsCompressed();
    const size_t most =
        may_be_large ? ClientService::kStatementBytesMax : ClientService::kRequestBytesMax;
    const size_t bytes = message.Size(most);
    is_large_ = bytes > ClientService::kRequestBytesMax;
    if (bytes > most) {
      v1::ErrorInfo error = RequestTooLong(most);
      // A compressed request is not counted to its end.
      error.mutable_message()->append("; it has at least " + std::to_string(bytes) + " bytes");
      return OnRefused(std::move(error));
    }
    if (!NeedsLogin(bytes)) return Run(message);
    std::optional<RawMessage> head = message.Excerpt(method_.head);
    v1::ClientRequest login;
    if (!head.has_value() || !method_.decode(*head, &login)) return RefuseAsMalformed();
    login.DiscardUnknownFields();
    login.mutable_admin()->mutable_raft_stats()->set_for_login(true);
    if (login.timeout_ms() == 0 && context().deadline() == SystemTime::max()) {
      login.set_timeout_ms(kLoginTimeoutMs);
    }
    unparsed_ = std::move(message);
    Post(std::move(login), &Call::OnLogin);
  }

  bool NeedsLogin(size_t bytes) const {
    if (bytes > kUncheckedBytesMax) return service_->gate_->required();
    return awaits_login() &&
           (bytes > kCommandBytesMax || absl::string_view(method_.name) != "Admin");
  }

  void OnLogin(v1::ClientResponse response) {
    if (!response.last()) return;
    RawMessage message = std::exchange(unparsed_, {});
    if (response.error().code() != 0) return Push(std::move(response));
    NoteLogin();
    Run(message);
  }

  void Run(RawMessage& message) {
    EndTurn();
    if (is_large_) return ParseOnWorker(std::exchange(message, {}));
    v1::ClientRequest request;
    if (!method_.decode(message, &request)) return RefuseAsMalformed();
    RunParsed(std::move(request));
  }

  void ParseOnWorker(RawMessage message) {
    const ClientService::Options& options = service_->options_;
    const auto large = std::make_shared<LargeStatement>();
    large->message = std::move(message);
    large->memory = bolt::MemoryHold(options.memory);
    const std::weak_ptr<Call> self = std::static_pointer_cast<Call>(shared_from_this());
    options.workers->Run(
        env::Workers::Lane::kStatement, "client.parse", [large] { large->Parse(); },
        [large, self] {
          const std::shared_ptr<Call> call = self.lock();
          if (call != nullptr && !call->ended_) call->OnParsed(*large);
        });
  }

  void OnParsed(LargeStatement& large) {
    if (!large.held.ok()) {
      const bool passes = absl::IsUnavailable(large.held);
      v1::ErrorInfo error = MakeError(large.held.code(), passes ? v1::UNAVAILABLE_SHARD : v1::LIMIT,
                                      std::string(large.held.message()));
      if (passes) error.set_error_type("MemoryInUse");
      // The refusal says nothing about the earlier attempts.
      if (large.request.retry())
        error = MakeError(large.held.code(), v1::OUTCOME_UNKNOWN, error.message());
      return OnRefused(std::move(error));
    }
    if (!large.is_parsed) return RefuseAsMalformed();
    if (!large.request.has_query())
      return OnRefused(RequestTooLong(ClientService::kRequestBytesMax));
    memory_ = std::move(large.memory);
    RunParsed(std::move(large.request));
  }

  void RunParsed(v1::ClientRequest request) {
    if (method_.decode == kDecodeRequest && !Accepts(method_.name, request)) request.clear_body();
    access_ = AccessOf(request);
    in_flight_ = true;
    v1::ErrorInfo refused = Admit(request, ++service_->in_flight_);
    if (refused.code() != 0) return OnRefused(std::move(refused));
    Post(std::move(request), &Call::OnResponse);
  }

  // Passes the request to its handler as an event, so that heartbeats can overtake it.
  void Post(v1::ClientRequest request, Receiver receiver) {
    const auto& metadata = context().client_metadata();
    if (const auto header = metadata.find("authorization"); header != metadata.end()) {
      TakeAuthorization({header->second.data(), header->second.size()}, &request);
    }
    BoundTimeout(context().deadline(), &request);
    const std::weak_ptr<Call> self = std::static_pointer_cast<Call>(shared_from_this());
    const ClientService::Options& options = service_->options_;
    const ClientService::OriginHandler& handler =
        receiver == &Call::OnLogin ? options.login_handler : options.origin_handler;
    options.loop->Post("client.request", [&options, &handler, self, request = std::move(request),
                                          reply = Reply(self, receiver)]() mutable {
      ClientService::Backlog backlog = [self]() -> std::optional<size_t> {
        const std::shared_ptr<Call> call = self.lock();
        if (call == nullptr || call->ended_) return std::nullopt;
        return call->queued_bytes_;
      };
      if (!handler)
        return options.handler(std::move(request), std::move(reply), std::move(backlog));
      // A request whose client has already gone cannot be attributed, so it does not run.
      if (const std::shared_ptr<Call> call = self.lock()) {
        handler(std::move(request), *call, std::move(reply), std::move(backlog));
      }
    });
  }

  void OnResponse(v1::ClientResponse response) {
    // Only a request with valid credentials succeeds.
    if (response.error().code() == 0) NoteLogin();
    if (access_ == Access::kCommit) {
      if (response.statement_kind() == v1::STATEMENT_READ) access_ = Access::kOther;
    } else if (response.last() && response.has_rows() &&
               response.rows().counters().ByteSizeLong() == 0) {
      access_ = Access::kRead;
    }
    Push(std::move(response));
  }

  void Push(v1::ClientResponse response) {
    if (method_.encode != nullptr && !response.last()) return;
    if (!queue_.empty() && queue_.back().last()) return;
    if (!writing()) return Send(response);
    queued_bytes_ += response.ByteSizeLong();
    if (queued_bytes_ > ClientService::kStreamBufferBytesMax) {
      queue_.clear();
      response = LastResponse(ReadsTooSlowly(queued_bytes_));
    }
    queue_.push_back(std::move(response));
  }

  void Send(const v1::ClientResponse& response) {
    if (!response.last()) return Write(response);
    v1::ErrorInfo error = response.error();
    AnyMessage encoded;
    if (error.code() == 0 && method_.encode != nullptr) encoded = method_.encode(response, &error);
    End(error.code());
    if (error.code() != 0) return Finish(ToGrpc(std::move(error)));
    encoded != nullptr ? WriteLast(*encoded) : WriteLast(response);
  }

  void OnWritten(bool ok) override {
    if (!ok) End(grpc::StatusCode::CANCELLED);
    if (ended_ || queue_.empty()) return;
    queued_bytes_ -= queue_.front().ByteSizeLong();
    Send(queue_.front());
    queue_.pop_front();
  }

  void OnClosed() override { End(grpc::StatusCode::CANCELLED); }

  void RefuseAsMalformed() {
    End(MalformedRequest().error_code());
    Finish(MalformedRequest());
  }

  // Counts the call as ended. Nothing may be written after the operation that follows.
  void End(int code) {
    if (std::exchange(ended_, true)) return;
    unparsed_ = {};
    memory_.Release();
    if (in_flight_) --service_->in_flight_;
    const ClientService::Options& options = service_->options_;
    const int64_t took_us = (SteadyClock::now() - begun_) / std::chrono::microseconds(1);
    if (options.observer) options.observer(method_.name, code, took_us);
    if (options.operation_observer && access_ != Access::kOther) {
      options.operation_observer(access_ != Access::kRead, code, took_us);
    }
  }

  GraphService* const service_;
  const size_t index_;
  const GraphMethod& method_;
  SteadyClock::time_point begun_;
  RawMessage unparsed_;      // while its credentials are being checked
  bolt::MemoryHold memory_;  // of a large statement
  Access access_ = Access::kOther;
  bool is_large_ = false;
  bool in_flight_ = false;
  bool ended_ = false;
  std::list<v1::ClientResponse> queue_;
  size_t queued_bytes_ = 0;
};

GraphService::GraphService(const ClientService::Options* options, CallPort* port,
                           const LoginGate* gate)
    : options_(*options), port_(port), gate_(gate) {
  for (const GraphMethod& method : kGraphMethods) {
    numbers_.push_back(port->Add(kGraphServiceName, method.name));
  }
}

void GraphService::Start() {
  for (size_t index = 0; index < kGraphMethods.size(); ++index) {
    for (int i = 0; i < kWaitingCalls; ++i) std::make_shared<Call>(this, index)->Wait();
  }
}

}  // namespace graphdb::prod
