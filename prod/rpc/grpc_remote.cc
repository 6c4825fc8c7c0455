#include "prod/rpc/grpc_remote.h"

#include <grpcpp/channel.h>
#include <grpcpp/completion_queue.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/async_stream.h>
#include <grpcpp/support/byte_buffer.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <list>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/client/wire.h"
#include "prod/rpc/errors.h"
#include "prod/rpc/grpc_version.h"
#include "prod/rpc/queue_tag.h"

namespace graphdb::prod {
namespace {

using grpc::internal::RpcMethod;

constexpr Duration kConnectTimeout = Duration::Seconds(2);
constexpr Duration kConnectCheckEvery = Duration::Milliseconds(2);
constexpr Duration kBacklogCheckEvery = Duration::Milliseconds(5);
constexpr int kMetadataBytesMax = 16 << 20;
constexpr size_t kChannelsMax = 128;

// A channel, and its methods in the order of RemoteCall::Method. A unary call is the same on the
// wire as a stream of one response.
struct Connection {
  Connection(const std::shared_ptr<grpc::Channel>& opened, std::optional<ChannelTls> with_tls)
      : channel(opened),
        methods{RpcMethod("/graphdb.v1.GraphService/Query", RpcMethod::SERVER_STREAMING, opened),
                RpcMethod("/graphdb.v1.GraphService/Batch", RpcMethod::SERVER_STREAMING, opened),
                RpcMethod("/graphdb.v1.GraphService/Admin", RpcMethod::SERVER_STREAMING, opened)},
        tls(std::move(with_tls)) {}

  std::shared_ptr<grpc::Channel> channel;
  std::array<RpcMethod, 3> methods;
  std::optional<ChannelTls> tls;
};

std::shared_ptr<Connection> Connect(const std::string& address,
                                    const std::optional<ChannelTls>& tls) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(-1);
  arguments.SetInt(GRPC_ARG_MAX_METADATA_SIZE, kMetadataBytesMax);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
  arguments.SetInt(GRPC_ARG_SERVICE_CONFIG_DISABLE_RESOLUTION, 1);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 2'000);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 7'000);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 100);
  // Despite its name, this is the time limit of one attempt to connect.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
                   static_cast<int>(kConnectTimeout.milliseconds()));
  arguments.SetInt(GRPC_ARG_DNS_MIN_TIME_BETWEEN_RESOLUTIONS_MS, 1'000);
  // With the scheme given, gRPC takes no part of the address for one.
  return std::make_shared<Connection>(
      grpc::CreateCustomChannel("dns:///" + address, ChannelCredentials(tls), arguments), tls);
}

// gRPC would connect to port 443 instead.
bool HasPort(absl::string_view address) {
  const size_t colon = address.rfind(':');
  uint32_t port = 0;
  return colon != absl::string_view::npos && colon > 0 &&
         absl::SimpleAtoi(address.substr(colon + 1), &port) && port > 0 && port <= 65535;
}

std::string Flatten(const grpc::ByteBuffer& buffer) {
  std::vector<grpc::Slice> slices;
  std::string bytes;
  if (!buffer.Dump(&slices).ok()) return bytes;
  bytes.reserve(buffer.Length());
  for (const grpc::Slice& slice : slices) bytes.append(slice.begin(), slice.end());
  return bytes;
}

absl::Status StatusOfBreak(const grpc::Status& status) {
  switch (status.error_code()) {
    case grpc::StatusCode::OK:
      return absl::InternalError("the response ended before its last message");
    case grpc::StatusCode::DEADLINE_EXCEEDED:
      return absl::DeadlineExceededError("timed out waiting for a response");
    case grpc::StatusCode::UNIMPLEMENTED:
      return absl::UnimplementedError(
          "it is not a GraphDB client port; use the port of grpc.listen_addr");
    default:
      return absl::Status(static_cast<absl::StatusCode>(status.error_code()),
                          status.error_message());
  }
}

// One call. It has one operation or timer pending at a time, and removes itself when it ends.
class RunningCall final : public QueueTag {
 public:
  using List = std::list<RunningCall>;

  RunningCall(const GrpcRemote::Options& options, env::RemoteCall call, List* list)
      : options_(options),
        call_(std::move(call)),
        begun_(options.clock->Monotonic()),
        list_(list) {}

  // `connection` is null if the address is not valid.
  void Begin(List::iterator self, std::shared_ptr<Connection> connection) {
    self_ = self;
    connection_ = std::move(connection);
    StartWhenConnected();
  }
  void Abandon() {
    abandoned_ = true;
    context_.TryCancel();
  }
  bool pending() const { return pending_; }

  void Done(bool ok) override {
    pending_ = false;
    if (abandoned_) return;
    if (step_ == Step::kFinishing) return Finished();
    if (!ok) return Finish();
    if (step_ == Step::kStarting) return Read();
    std::string response = Flatten(buffer_);
    complete_ = client::IsLastResponse(response);
    call_.on_response(std::move(response));
    complete_ ? Finish() : ReadWhenWanted();
  }

 private:
  enum class Step { kStarting, kReading, kFinishing };

  Duration Elapsed() const { return options_.clock->Monotonic() - begun_; }

  void StartWhenConnected() {
    if (connection_ == nullptr) {
      return EndUnsent(absl::InvalidArgumentError("the address is not of the form host:port"));
    }
    const grpc_connectivity_state state = connection_->channel->GetState(/*try_to_connect=*/true);
    if (state == GRPC_CHANNEL_READY) return Start();
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE ||
        Elapsed() >= std::min(call_.timeout, kConnectTimeout)) {
      return EndUnsent(absl::UnavailableError(
          absl::StrCat("cannot connect ", connection_->tls ? "with TLS" : "without TLS")));
    }
    options_.loop->After(kConnectCheckEvery, "remote.connect", [this] { StartWhenConnected(); });
  }

  void Start() {
    context_.set_deadline(std::chrono::system_clock::now() +
                          std::chrono::nanoseconds((call_.timeout - Elapsed()).nanoseconds()));
    const std::string authorization =
        options_.authorization_for ? options_.authorization_for(call_.address) : "";
    if (!authorization.empty()) context_.AddMetadata("authorization", authorization);
    const grpc::Slice bytes(std::exchange(call_.request, {}));
    reader_.reset(grpc::internal::ClientAsyncReaderFactory<grpc::ByteBuffer>::Create(
        connection_->channel.get(), options_.loop->queue(),
        connection_->methods[static_cast<size_t>(call_.method)], &context_,
        grpc::ByteBuffer(&bytes, 1), /*start=*/true, Tag()));
  }

  void ReadWhenWanted() {
    const std::optional<size_t> backlog = call_.backlog ? call_.backlog() : size_t{0};
    if (backlog.has_value() && *backlog <= env::kRemoteBacklogBytesMax) return Read();
    if (!backlog.has_value() || Elapsed() >= call_.timeout) {
      context_.TryCancel();
      return Finish();
    }
    options_.loop->After(kBacklogCheckEvery, "remote.backlog", [this] { ReadWhenWanted(); });
  }

  void Read() {
    step_ = Step::kReading;
    reader_->Read(&buffer_, Tag());
  }

  void Finish() {
    step_ = Step::kFinishing;
    reader_->Finish(&status_, Tag());
  }

  void Finished() {
    if (complete_) return End(absl::OkStatus(), /*sent=*/true);
    const std::optional<v1::ErrorInfo> error = DecodeErrorDetails(status_.error_details());
    if (!error.has_value() || error->code() == 0) return End(StatusOfBreak(status_), /*sent=*/true);
    v1::ClientResponse response;
    response.set_last(true);
    *response.mutable_error() = *error;
    call_.on_response(response.SerializeAsString());
    End(absl::OkStatus(), /*sent=*/true);
  }

  void EndUnsent(absl::Status status) {
    options_.loop->Post("remote.unsent",
                        [this, status = std::move(status)] { End(status, /*sent=*/false); });
  }

  void End(absl::Status status, bool sent) {
    auto on_end = std::move(call_.on_end);
    // The response callback may own what `on_end` refers to.
    const auto on_response = std::move(call_.on_response);
    list_->erase(self_);
    on_end(std::move(status), sent);
  }

  QueueTag* Tag() {
    pending_ = true;
    return this;
  }

  const GrpcRemote::Options& options_;
  env::RemoteCall call_;
  const Instant begun_;
  List* const list_;
  List::iterator self_;
  std::shared_ptr<Connection> connection_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientAsyncReader<grpc::ByteBuffer>> reader_;  // in the context's arena
  grpc::ByteBuffer buffer_;
  grpc::Status status_;
  Step step_ = Step::kStarting;
  bool complete_ = false;
  bool pending_ = false;  // an operation is on the queue
  bool abandoned_ = false;
};

}  // namespace

class GrpcRemote::Impl {
 public:
  explicit Impl(Options options) : options_(std::move(options)) {}

  void Call(env::RemoteCall call) {
    if (stopped_) return;
    std::shared_ptr<Connection> connection = ConnectionTo(call.address);
    calls_.emplace_front(options_, std::move(call), &calls_);
    calls_.front().Begin(calls_.begin(), std::move(connection));
  }

  void Stop() {
    if (std::exchange(stopped_, true)) return;
    for (RunningCall& call : calls_) call.Abandon();
    options_.loop->RunTagsUntil([this] {
      return std::none_of(calls_.begin(), calls_.end(), std::mem_fn(&RunningCall::pending));
    });
    calls_.clear();
    connections_.clear();
  }

 private:
  std::shared_ptr<Connection> ConnectionTo(const std::string& address) {
    const auto known = connections_.find(address);
    const bool is_known = known != connections_.end();
    if (is_known &&
        known->second->channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_READY)
      return known->second;
    if (!HasPort(address)) return nullptr;
    // A channel keeps the certificates that it was created with.
    const std::optional<ChannelTls> tls =
        options_.tls_for ? options_.tls_for(address) : std::nullopt;
    if (is_known && known->second->tls == tls) return known->second;
    if (connections_.size() >= kChannelsMax) connections_.clear();
    return connections_[address] = Connect(address, tls);
  }

  Options options_;
  std::map<std::string, std::shared_ptr<Connection>> connections_;
  RunningCall::List calls_;
  bool stopped_ = false;
};

GrpcRemote::GrpcRemote(Options options) : impl_(std::make_unique<Impl>(std::move(options))) {}
GrpcRemote::~GrpcRemote() { Stop(); }

void GrpcRemote::Call(env::RemoteCall call) { impl_->Call(std::move(call)); }
void GrpcRemote::Stop() { impl_->Stop(); }

}  // namespace graphdb::prod
