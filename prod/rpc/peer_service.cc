#include "prod/rpc/peer_service.h"

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "prod/rpc/grpc_network.h"
#include "prod/rpc/queue_tag.h"

namespace graphdb::prod {

namespace {

constexpr Duration kTickEvery = Duration::Milliseconds(20);

}  // namespace

// One stream that a peer opened. It has at most one operation pending. That operation, or a batch
// that waits for the loop, keeps it alive.
class PeerServiceImpl::Incoming : public std::enable_shared_from_this<Incoming> {
 public:
  explicit Incoming(PeerServiceImpl* service) : service_(service), stream_(&context_) {
    ++service_->streams_;
  }
  ~Incoming() {
    Uncork();
    --service_->streams_;
  }

  void Wait() {
    service_->service_.RequestStream(&context_, &stream_, service_->options_.loop->queue(),
                                     service_->arrivals_.get(), accept_.Arm(shared_from_this()));
  }

 private:
  void Accepted(bool ok) {
    if (!ok) return;
    std::make_shared<Incoming>(service_)->Wait();
    ReadNext();
  }

  void ReadNext() {
    if (!read_.pending() && !closed_ && waiting_bytes_ < GrpcNetwork::kReceivedBytesMax) {
      stream_.Read(&in_, read_.Arm(shared_from_this()));
    }
  }

  void Read(bool ok) {
    if (!ok) return Finish(grpc::Status::OK);
    if (from_ == kNoNode) return Greet();
    if (!in_.has_batch()) return Finish({grpc::StatusCode::INVALID_ARGUMENT, "expected a batch"});
    if (!urgent_ && !socket_.has_value()) {
      service_->corked_.insert(&socket_.emplace(context_.peer(), service_->port_));
    }
    Deliver();
    ReadNext();
  }

  void Uncork() {
    if (socket_.has_value()) service_->corked_.erase(&*socket_);
    socket_.reset();
  }

  void Written(bool ok) {
    if (ok) ReadNext();
  }

  void Finish(const grpc::Status& status) {
    closed_ = true;
    Uncork();
    stream_.Finish(status, write_.Arm(shared_from_this()));
  }

  void Greet() {
    const absl::StatusOr<NodeId> from =
        in_.has_hello() ? service_->CheckHello(in_.hello())
                        : absl::StatusOr<NodeId>(absl::InvalidArgumentError("expected a hello"));
    if (!from.ok()) {
      const std::string why(from.status().message());
      service_->options_.log->Log(env::LogLevel::kError, "rpc",
                                  absl::StrCat("refused a peer: ", why));
      return Finish({grpc::StatusCode::FAILED_PRECONDITION, why});
    }
    from_ = *from;
    urgent_ = in_.hello().urgent();
    v1::PeerFrame frame;
    frame.mutable_welcome()->set_version(GrpcNetwork::kProtocolVersion);
    stream_.Write(frame, write_.Arm(shared_from_this()));
  }

  void Deliver() {
    constexpr size_t kEventBytes = 256;
    const PeerServiceOptions& options = service_->options_;
    const size_t bytes = kEventBytes + in_.batch().ByteSizeLong();
    waiting_bytes_ += bytes;
    options.counters->received.fetch_add(static_cast<uint64_t>(in_.batch().messages_size()));
    auto deliver = [self = shared_from_this(), bytes,
                    batch = std::move(*in_.mutable_batch())]() mutable {
      env::Network::Receiver& receiver = *self->service_->options_.receiver;
      for (std::string& message : *batch.mutable_messages()) {
        if (receiver) receiver(self->from_, std::move(message));
      }
      self->waiting_bytes_ -= bytes;
      self->ReadNext();
    };
    if (urgent_) return options.loop->PostUrgent("net.receive_urgent", std::move(deliver));
    options.loop->Post("net.receive", std::move(deliver));
  }

  PeerServiceImpl* const service_;
  grpc::ServerContext context_;
  grpc::ServerAsyncReaderWriter<v1::PeerFrame, v1::PeerFrame> stream_;
  NodeId from_ = kNoNode;
  bool urgent_ = false;
  bool closed_ = false;
  size_t waiting_bytes_ = 0;
  std::optional<CorkedSocket> socket_;  // from the first batch on
  v1::PeerFrame in_;
  QueueOperation<Incoming, &Incoming::Accepted> accept_;
  QueueOperation<Incoming, &Incoming::Read> read_;
  QueueOperation<Incoming, &Incoming::Written> write_;
};

absl::StatusOr<NodeId> PeerServiceImpl::CheckHello(const v1::PeerHello& hello) const {
  const std::string ours = absl::StrJoin(options_.peer_names, ", ");
  if (hello.version() != GrpcNetwork::kProtocolVersion) {
    return absl::FailedPreconditionError(
        absl::StrCat(options_.self_name, " speaks version ", GrpcNetwork::kProtocolVersion,
                     " of the peer protocol, ", hello.from(), " speaks ", hello.version()));
  }
  if (hello.to() != options_.self_name) {
    return absl::FailedPreconditionError(absl::StrCat("this is ", options_.self_name,
                                                      ", but raft.peers of ", hello.from(),
                                                      " has this address for ", hello.to()));
  }
  const auto found =
      std::find(options_.peer_names.begin(), options_.peer_names.end(), hello.from());
  if (found == options_.peer_names.end() || hello.from() == options_.self_name) {
    return absl::FailedPreconditionError(absl::StrCat("raft.peers of ", options_.self_name, " (",
                                                      ours, ") has no other node ", hello.from()));
  }
  return NodeId(static_cast<uint32_t>(found - options_.peer_names.begin()));
}

bool PeerServiceImpl::Start(grpc::ServerBuilder* builder, const std::string& address,
                            std::shared_ptr<grpc::ServerCredentials> credentials) {
  builder->AddListeningPort(address, std::move(credentials), &port_);
  builder->RegisterService(&service_);
  arrivals_ = builder->AddCompletionQueue();
  server_ = builder->BuildAndStart();
  if (server_ == nullptr) return false;
  std::make_shared<Incoming>(this)->Wait();
  Tick();
  return true;
}

void PeerServiceImpl::TakeNewStreams() {
  void* tag = nullptr;
  bool ok = false;
  while (arrivals_->AsyncNext(&tag, &ok, gpr_inf_past(GPR_CLOCK_MONOTONIC)) ==
         grpc::CompletionQueue::GOT_EVENT) {
    static_cast<QueueTag*>(tag)->Done(ok);
  }
}

void PeerServiceImpl::Tick() {
  TakeNewStreams();
  for (const CorkedSocket* const socket : corked_) socket->Flush();
  options_.loop->After(kTickEvery, "rpc.tick", [this] { Tick(); });
}

PeerServiceImpl::~PeerServiceImpl() {
  if (server_ != nullptr) {
    // Shutdown blocks until this thread has ended the streams.
    std::atomic<bool> shut_down = false;
    const std::jthread shutdown([&] {
      server_->Shutdown(std::chrono::system_clock::now());
      shut_down = true;
    });
    options_.loop->RunTagsUntil([&] {
      TakeNewStreams();
      return shut_down && streams_ == 0;
    });
  }
  if (arrivals_ == nullptr) return;
  arrivals_->Shutdown();
  TakeNewStreams();
}

}  // namespace graphdb::prod
