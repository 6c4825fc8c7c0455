#include "prod/rpc/peer_service.h"

#include <grpcpp/server.h>
#include <grpcpp/server_builder.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <optional>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "prod/rpc/direct_socket.h"
#include "prod/rpc/grpc_network.h"
#include "prod/rpc/queue_tag.h"
#include "prod/security/secrets.h"

namespace graphdb::prod {

namespace {

constexpr Duration kTickEvery = Duration::Milliseconds(20);
constexpr Duration kQuietTickEvery = Duration::Milliseconds(100);
constexpr int kTicksUntilQuiet = 5;
constexpr Duration kHelloWithin = Duration::Seconds(5);
// Twice what the largest cluster needs before it has a key.
constexpr size_t kStrangerStreamsMax = 256;
// A node that asks to be admitted reaches this after many attempts, and then connects again.
constexpr uint64_t kStrangerBytesMax = 256u << 10;
constexpr size_t kRefusedSendersMax = 128;
constexpr size_t kSenderBytesMax = 80;
constexpr size_t kMessageOverheadBytes = 64;
constexpr std::chrono::milliseconds kDeliverFor{5};
// While a sender does not switch to a direct connection, it gets new tickets ever more rarely.
constexpr std::chrono::seconds kTicketPauseMin{2};
constexpr std::chrono::seconds kTicketPauseMax{600};

// gRPC names the other end as "ipv4:10.0.0.1:5" or "ipv6:%5B::1%5D:5".
std::string SourceHostOf(const std::string& peer) {
  return absl::StrReplaceAll(peer.substr(0, peer.rfind(':')),
                             {{"ipv4:", ""}, {"ipv6:", ""}, {"%5B", "["}, {"%5D", "]"}});
}

}  // namespace

// One stream that a peer opened, with its direct connection if it has one. The stream has at most
// one operation pending. That operation, or a delivery that waits for the loop, keeps it alive.
class PeerServiceImpl::Incoming : public std::enable_shared_from_this<Incoming> {
 public:
  explicit Incoming(PeerServiceImpl* service) : service_(service), stream_(&context_) {
    ++service_->streams_;
  }
  ~Incoming() {
    Uncork();
    DropDirect();
    CountAsStranger(false);
    --service_->streams_;
  }

  void Wait() {
    service_->service_.RequestStream(&context_, &stream_, service_->options_.loop->queue(),
                                     service_->arrivals_.get(), accept_.Arm(shared_from_this()));
  }

  void AcceptDirect(int descriptor) {
    service_->tickets_.erase(ticket_.id());
    reads_direct_ = true;  // until the handshake has ended
    direct_.emplace(*service_->options_.loop->sockets(), ticket_);
    direct_->Accept(descriptor, [this](const absl::Status& status) { ReadDirect(status); });
  }

 private:
  void DropDirect() {
    service_->tickets_.erase(ticket_.id());
    direct_.reset();
  }

  // Returns whether it has begun to write a ticket.
  bool OfferTicket() {
    if (!wants_ticket_ || !has_key_ || switched_) return false;
    const auto now = std::chrono::steady_clock::now();
    if (now < next_ticket_) return false;
    next_ticket_ = now + ticket_pause_;
    ticket_pause_ = std::min(2 * ticket_pause_, kTicketPauseMax);
    DropDirect();
    Uncork();
    ticket_ = DirectSocket::NewTicket(service_->options_.has_tls);
    service_->tickets_[ticket_.id()] = this;
    v1::PeerFrame frame;
    *frame.mutable_ticket() = ticket_;
    stream_.Write(frame, write_.Arm(shared_from_this()));
    return true;
  }

  // After the switch, an error ends the stream as well, and the sender connects again.
  void ReadDirect(const absl::Status& status) {
    reads_direct_ = false;
    Identify();
    if (!status.ok() || !allowed_) {
      DropDirect();
      if (switched_) context_.TryCancel();
      return;
    }
    Deliver(&direct_in_);
    ReadNext();
  }

  void Accepted(bool ok) {
    if (!ok) return;
    service_->quiet_ticks_ = 0;
    std::make_shared<Incoming>(service_)->Wait();
    if (service_->strangers_ >= kStrangerStreamsMax) {
      return Finish({grpc::StatusCode::RESOURCE_EXHAUSTED, "too many unauthenticated streams"});
    }
    CountAsStranger(true);
    service_->options_.loop->After(kHelloWithin, "rpc.hello", [weak = weak_from_this()] {
      const std::shared_ptr<Incoming> self = weak.lock();
      if (self != nullptr && !self->closed_ && self->name_.empty()) self->context_.TryCancel();
    });
    ReadNext();
  }

  void CountAsStranger(bool stranger) {
    if (std::exchange(counted_, stranger) == stranger) return;
    stranger ? ++service_->strangers_ : --service_->strangers_;
  }

  // The peers' numbers, the key and the proof can each change while the stream is open.
  void Identify() {
    const PeerTrust& trust = *service_->options_.trust;
    if (std::exchange(judged_at_, trust.revision()) == trust.revision()) return;
    from_ = trust.Find(name_);
    has_key_ = trust.ProvesKey(proof_, challenge_, name_);
    allowed_ = has_key_ || trust.AllowsStranger(proof_, challenge_, name_);
    CountAsStranger(!has_key_);
    if (has_key_ && !closed_) {
      source_ = std::make_shared<const std::string>(SourceHostOf(context_.peer()));
      service_->options_.note_source(name_, source_);
    }
    if (!has_key_ && !(allowed_ && trust.TrustsStrangers())) return;
    if (const auto meter = ReadMeter::Find(service_->listener_->port(), context_.peer())) {
      meter->Remove();
    }
  }

  void Refuse(const std::string& why) {
    service_->LogRefusal(name_.empty() ? in_.hello().from() : name_, why);
    Finish({grpc::StatusCode::FAILED_PRECONDITION, why});
  }

  void ReadNext() {
    if (closed_ || waiting_bytes_ >= GrpcNetwork::kReceivedBytesMax) return;
    if (switched_ && direct_.has_value() && !std::exchange(reads_direct_, true)) {
      direct_->Read(&direct_in_, [this](const absl::Status& status) { ReadDirect(status); });
    }
    if (read_.pending() || write_.pending() || OfferTicket()) return;
    stream_.Read(&in_, read_.Arm(shared_from_this()));
  }

  void Read(bool ok) {
    if (!ok) return Finish(grpc::Status::OK);
    if (name_.empty()) return Greet();
    if (in_.has_proof()) {
      proof_ = in_.proof();
      judged_at_ = 0;
    }
    Identify();
    if (!allowed_) {
      return Refuse(absl::StrCat(name_, " has neither the cluster key nor the join secret of ",
                                 service_->options_.trust->self_name(),
                                 "; give raft.join_secret_file the same content on every node"));
    }
    if (in_.has_proof()) return ReadNext();
    if (in_.switched()) {
      switched_ = true;
      Uncork();
      if (direct_.has_value()) return ReadNext();
      return Finish({grpc::StatusCode::UNAVAILABLE, "the direct connection has ended"});
    }
    if (!in_.has_batch()) return Finish({grpc::StatusCode::INVALID_ARGUMENT, "expected a batch"});
    if (!socket_.has_value()) {
      service_->corked_.insert(&socket_.emplace(context_.peer(), service_->listener_->port()));
    }
    Deliver(in_.mutable_batch());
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
    source_.reset();
    Uncork();
    DropDirect();
    stream_.Finish(status, write_.Arm(shared_from_this()));
  }

  void Greet() {
    if (!in_.has_hello()) return Refuse("expected a hello");
    const PeerTrust& trust = *service_->options_.trust;
    std::string certificate;
    if (const auto auth = context_.auth_context()) {
      for (const grpc::string_ref& pem : auth->FindPropertyValues("x509_pem_cert")) {
        certificate.assign(pem.data(), pem.size());
      }
    }
    const absl::Status known = trust.CheckHello(in_.hello(), certificate);
    if (!known.ok()) return Refuse(std::string(known.message()));
    name_ = in_.hello().from();
    urgent_ = in_.hello().urgent();
    wants_ticket_ = in_.hello().wants_ticket() && service_->options_.loop->sockets() != nullptr;
    challenge_ = security::RandomBytes(PeerTrust::kChallengeBytes);
    v1::PeerFrame frame;
    v1::PeerWelcome* const welcome = frame.mutable_welcome();
    welcome->set_version(GrpcNetwork::kProtocolVersion);
    welcome->set_challenge(challenge_);
    if (!in_.hello().challenge().empty())
      *welcome->mutable_proof() = trust.ProveWelcome(in_.hello().challenge(), name_);
    welcome->set_awaits_replacement(trust.peers()[trust.Find(name_).value()].awaits_replacement);
    stream_.Write(frame, write_.Arm(shared_from_this()));
  }

  void Deliver(v1::PeerBatch* batch) {
    const bool posted = !waiting_.empty();
    service_->options_.counters->received.fetch_add(static_cast<uint64_t>(batch->messages_size()));
    for (std::string& message : *batch->mutable_messages()) {
      waiting_bytes_ += kMessageOverheadBytes + message.size();
      waiting_.push_back(std::move(message));
    }
    batch->Clear();
    if (!posted && !waiting_.empty()) PostDelivery();
  }

  void PostDelivery() {
    auto deliver = [self = shared_from_this()] { self->DeliverSome(); };
    if (urgent_)
      return service_->options_.loop->PostUrgent("net.receive_urgent", std::move(deliver));
    service_->options_.loop->Post("net.receive", std::move(deliver));
  }

  // Each message may make a replica apply entries, and heartbeats must not wait for all of them.
  void DeliverSome() {
    const PeerServiceOptions& ends = service_->options_;
    const auto end = std::chrono::steady_clock::now() + kDeliverFor;
    do {
      std::string message = std::move(waiting_.front());
      waiting_.pop_front();
      waiting_bytes_ -= kMessageOverheadBytes + message.size();
      Identify();
      env::Network::Receiver& receiver =
          has_key_ || !*ends.strangers ? *ends.receiver : *ends.strangers;
      if (receiver && from_ != kNoNode) receiver(from_, std::move(message));
    } while (!waiting_.empty() && std::chrono::steady_clock::now() < end);
    if (!waiting_.empty()) PostDelivery();
    ReadNext();
  }

  PeerServiceImpl* const service_;
  grpc::ServerContext context_;
  grpc::ServerAsyncReaderWriter<v1::PeerFrame, v1::PeerFrame> stream_;
  std::string name_;  // of the sender; empty before its hello
  std::string challenge_;
  v1::PeerProof proof_;
  std::shared_ptr<const std::string>
      source_;              // the sender's IP address, once it has proved the key
  uint64_t judged_at_ = 0;  // the revision of PeerTrust that the next three are of
  NodeId from_ = kNoNode;
  bool has_key_ = false;
  bool allowed_ = false;
  bool counted_ = false;
  bool urgent_ = false;
  bool closed_ = false;
  std::deque<std::string> waiting_;  // while there are any, one delivery is posted
  size_t waiting_bytes_ = 0;
  std::optional<CorkedSocket> socket_;  // from the first batch on
  v1::PeerFrame in_;
  bool wants_ticket_ = false;
  v1::PeerTicket ticket_;  // the last one
  std::chrono::steady_clock::time_point next_ticket_;
  std::chrono::seconds ticket_pause_ = kTicketPauseMin;
  bool switched_ = false;  // Reading `direct_` before that would change the order of messages.
  bool reads_direct_ = false;
  v1::PeerBatch direct_in_;
  std::optional<DirectSocket> direct_;
  QueueOperation<Incoming, &Incoming::Accepted> accept_;
  QueueOperation<Incoming, &Incoming::Read> read_;
  QueueOperation<Incoming, &Incoming::Written> write_;
};

void PeerServiceImpl::LogRefusal(const std::string& sender, const std::string& why) {
  if (last_refusals_.size() > kRefusedSendersMax) last_refusals_.clear();
  if (std::exchange(last_refusals_[sender.substr(0, kSenderBytesMax)], why) == why) return;
  options_.log->Log(env::LogLevel::kError, "rpc", absl::StrCat("refused a peer: ", why));
}

absl::Status PeerServiceImpl::Start(grpc::ServerBuilder* builder,
                                    std::shared_ptr<grpc::ServerCredentials> credentials,
                                    GrpcListener::Options port) {
  credentials_ = std::move(credentials);
  const auto on_spent = [this](std::shared_ptr<ReadMeter> meter) {
    options_.loop->Post("rpc.credit", [this, meter = std::move(meter)] { Review(*meter); });
  };
  if (options_.loop->sockets() != nullptr) {
    port.divert = [this](int descriptor) { return Divert(descriptor); };
  }
  GRAPHDB_ASSIGN_OR_RETURN(
      listener_, GrpcListener::Open(std::move(port), {{builder, credentials_, on_spent}}));
  builder->RegisterService(&service_);
  arrivals_ = builder->AddCompletionQueue();
  server_ = builder->BuildAndStart();
  if (server_ == nullptr) return absl::UnavailableError("the gRPC server did not start");
  listener_->Start();
  std::make_shared<Incoming>(this)->Wait();
  Tick();
  return absl::OkStatus();
}

void PeerServiceImpl::TakeNewStreams() {
  void* tag = nullptr;
  bool ok = false;
  while (arrivals_->AsyncNext(&tag, &ok, gpr_inf_past(GPR_CLOCK_MONOTONIC)) ==
         grpc::CompletionQueue::GOT_EVENT) {
    static_cast<QueueTag*>(tag)->Done(ok);
  }
}

bool PeerServiceImpl::Divert(int descriptor) {
  std::optional<std::string> ticket = DirectSocket::Claim(descriptor);
  if (!ticket.has_value()) return false;
  absl::Cleanup closes = [descriptor] { close(descriptor); };
  options_.loop->Post("rpc.direct", [this, descriptor, id = *std::move(ticket),
                                     closes = std::move(closes)]() mutable {
    const auto found = tickets_.find(id);
    if (found == tickets_.end()) return;
    std::move(closes).Cancel();
    found->second->AcceptDirect(descriptor);
  });
  return true;
}

void PeerServiceImpl::Review(ReadMeter& meter) {
  TakeNewStreams();
  if (!meter.spent()) return;
  meter.bytes_read() < kStrangerBytesMax ? meter.Grant(ReadMeter::kStepBytes) : meter.Close();
}

void PeerServiceImpl::Tick() {
  TakeNewStreams();
  quiet_ticks_ = std::min(quiet_ticks_ + 1, kTicksUntilQuiet);
  for (CorkedSocket* const socket : corked_) {
    if (socket->FlushIfBusy()) quiet_ticks_ = 0;
  }
  options_.loop->After(quiet_ticks_ < kTicksUntilQuiet ? kTickEvery : kQuietTickEvery, "rpc.tick",
                       [this] { Tick(); });
}

PeerServiceImpl::~PeerServiceImpl() {
  if (server_ != nullptr) {
    listener_->Stop();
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
