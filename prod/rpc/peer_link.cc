#include "prod/rpc/peer_link.h"

#include <arpa/inet.h>
#include <grpcpp/channel.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "prod/rpc/direct_socket.h"
#include "prod/rpc/grpc_network.h"
#include "prod/rpc/queue_tag.h"
#include "prod/security/secrets.h"

namespace graphdb::prod {
namespace {

constexpr size_t kErrorsPerOutageMax = 4;
constexpr Duration kWaitForName = Duration::Seconds(1);

bool HasHostName(const std::string& address) {
  const std::string host = HostOfPeer(address);
  in_addr parsed{};
  return !absl::StrContains(host, ':') && inet_pton(AF_INET, host.c_str(), &parsed) != 1;
}

// The rest of a resolver's error depends on which of its queries has failed first.
std::string CauseOf(const std::string& error) {
  constexpr char kUnresolved[] = "DNS resolution failed";
  return absl::StartsWith(error, kUnresolved) ? kUnresolved : error;
}

}  // namespace

// One stream from its start to its end, with at most one read and one write pending.
class PeerLink::Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  explicit Attempt(std::shared_ptr<PeerLink> link) : link_(std::move(link)) {}

  void Begin() {
    stream_ = link_->stub_->PrepareAsyncStream(&context_, link_->options_.loop->queue());
    stream_->StartCall(start_.Arm(shared_from_this()));
  }

  void Cancel() { context_.TryCancel(); }

  // Starts the next write, if none is under way.
  void Pump() {
    if (!link_->connected_ || closed_) return;
    if (route_ == Route::kDirect) PumpDirect();
    if (write_.pending()) return;
    v1::PeerFrame frame;
    if (std::exchange(proof_due_, false)) {
      *frame.mutable_proof() = link_->options_.trust->Prove(challenge_, link_->options_.peer_name);
    } else if (route_ == Route::kSwitchDue) {
      frame.set_switched(true);
      route_ = Route::kDirect;
      link_->options_.counters->direct.fetch_add(1);
    } else if (route_ == Route::kDirect || !link_->TakeBatch(frame.mutable_batch())) {
      return;
    }
    stream_->Write(frame, write_.Arm(shared_from_this()));
  }

  // A peer of the first release sends no challenge and understands no proof.
  void Prove() { proof_due_ = !challenge_.empty(); }

 private:
  enum class Route : uint8_t { kStream, kSwitchDue, kDirect };

  bool WantsTicket() const {
    return !link_->options_.urgent && link_->options_.loop->sockets() != nullptr;
  }

  void Dial(const v1::PeerTicket& ticket) {
    if (route_ != Route::kStream || ticket.key().empty() == link_->options_.has_tls) return;
    direct_.emplace(*link_->options_.loop->sockets(), ticket);
    direct_->Dial({context_.peer(), link_->options_.source_host, GrpcNetwork::kKeepaliveMs},
                  [this](const absl::Status& status) {
                    if (!status.ok()) return direct_.reset();
                    route_ = Route::kSwitchDue;
                    Pump();
                  });
  }

  void PumpDirect() {
    const auto written = [this](const absl::Status& status) {
      if (!status.ok()) {
        direct_error_ = std::string(status.message());
        return Cancel();
      }
      writes_direct_ = false;
      if (!link_->queue_.empty()) link_->FlushAtEndOfTurn();
    };
    while (!writes_direct_ && !link_->queue_.empty()) {
      v1::PeerBatch batch;
      link_->TakeBatch(&batch);
      writes_direct_ = !direct_->Write(batch, written);
    }
  }

  void Started(bool ok) {
    if (!ok) return Close();
    v1::PeerFrame frame;
    v1::PeerHello* const hello = frame.mutable_hello();
    hello->set_version(GrpcNetwork::kProtocolVersion);
    hello->set_from(link_->options_.trust->self_name());
    hello->set_to(link_->options_.peer_name);
    hello->set_urgent(link_->options_.urgent);
    hello->set_wants_ticket(WantsTicket());
    if (!link_->learned_address_.empty())
      own_challenge_ = security::RandomBytes(PeerTrust::kChallengeBytes);
    hello->set_challenge(own_challenge_);
    stream_->Write(frame, write_.Arm(shared_from_this()));
    stream_->Read(&in_, read_.Arm(shared_from_this()));
  }

  // After a failed write, the read ends the attempt.
  void Written(bool ok) {
    if (closed_) return Close();
    if (!ok || (!proof_due_ && route_ != Route::kSwitchDue && link_->queue_.empty())) return;
    link_->options_.urgent ? link_->Flush() : link_->FlushAtEndOfTurn();
  }

  bool Trusts(const v1::PeerWelcome& welcome) const {
    return own_challenge_.empty() ||
           link_->options_.trust->WelcomeProvesKey(welcome.proof(), own_challenge_,
                                                   link_->options_.peer_name);
  }

  void Read(bool ok) {
    if (ok && in_.has_welcome() && Trusts(in_.welcome())) {
      challenge_ = in_.welcome().challenge();
      Prove();
      link_->Welcomed();
      return stream_->Read(&in_, read_.Arm(shared_from_this()));
    }
    if (ok && in_.has_ticket() && link_->connected_ && WantsTicket()) {
      Dial(in_.ticket());
      return stream_->Read(&in_, read_.Arm(shared_from_this()));
    }
    if (ok) Cancel();  // only a sender may send that frame, or the receiver is a stranger
    Close();
  }

  void Close() {
    closed_ = true;
    direct_.reset();
    if (!write_.pending()) stream_->Finish(&status_, finish_.Arm(shared_from_this()));
  }

  void Finished(bool) {
    if (route_ == Route::kDirect) link_->options_.counters->direct.fetch_sub(1);
    link_->Ended(direct_error_.empty()
                     ? status_
                     : grpc::Status(grpc::StatusCode::UNAVAILABLE, direct_error_));
  }

  const std::shared_ptr<PeerLink> link_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<v1::PeerFrame, v1::PeerFrame>> stream_;
  v1::PeerFrame in_;
  grpc::Status status_;
  std::string challenge_;
  std::string own_challenge_;  // empty unless the address is a learned one
  bool proof_due_ = false;
  bool closed_ = false;
  Route route_ = Route::kStream;
  std::optional<DirectSocket> direct_;
  bool writes_direct_ = false;  // stays set after a failure
  std::string direct_error_;
  QueueOperation<Attempt, &Attempt::Started> start_;
  QueueOperation<Attempt, &Attempt::Written> write_;
  QueueOperation<Attempt, &Attempt::Read> read_;
  QueueOperation<Attempt, &Attempt::Finished> finish_;
};

PeerLink::PeerLink(PeerLinkOptions options)
    : options_(std::move(options)), backoff_(GrpcNetwork::kReconnectMin) {}

void PeerLink::Direct(const std::string& address, bool dormant) {
  const bool moved = std::exchange(address_, address) != address;
  dormant_ = dormant;
  if (moved) logged_errors_.clear();
  if (moved && attempt_ != nullptr) attempt_->Cancel();
  if (!dormant) Connect();
}

void PeerLink::NoteSource(std::weak_ptr<const std::string> host) {
  source_ = std::move(host);
  source_is_new_ = true;
  LimitWaitForName();
}

// A name server that does not answer holds an attempt for more than a minute. Only one attempt is
// ended for each source, so that a slow name still works where the source does not.
void PeerLink::LimitWaitForName() {
  const bool waits = attempt_ != nullptr && !connected_ && learned_address_.empty();
  if (!waits || !source_is_new_ || source_.expired() || !HasHostName(address_)) return;
  auto end = [self = weak_from_this(), pending = attempt_->weak_from_this()] {
    const std::shared_ptr<PeerLink> link = self.lock();
    const std::shared_ptr<Attempt> attempt = pending.lock();
    if (link != nullptr && attempt != nullptr && !link->connected_) attempt->Cancel();
  };
  options_.loop->After(kWaitForName, "rpc.name", std::move(end));
}

void PeerLink::ProveAgain() {
  if (attempt_ == nullptr) return;
  attempt_->Prove();
  Flush();
}

void PeerLink::Connect() {
  if (stopped_ || attempt_ != nullptr) return;
  const std::shared_ptr<const std::string> source = source_.lock();
  const bool learned = name_failed_ && source != nullptr && HasHostName(address_);
  learned_address_ = learned ? *source + address_.substr(address_.rfind(':')) : "";
  // A channel that couldn't resolve the peer's name, or found nobody there, may wait for
  // two minutes before it asks for the address again.
  stub_ = v1::PeerService::NewStub(
      learned ? options_.make_channel(learned_address_, HostOfPeer(address_))
              : options_.make_channel(address_, ""));
  const auto attempt = std::make_shared<Attempt>(shared_from_this());
  attempt_ = attempt.get();
  attempt->Begin();
  if (learned) source_is_new_ = false;
  LimitWaitForName();
}

void PeerLink::Send(std::string message) {
  const bool full = queue_.size() >= GrpcNetwork::kQueueMessagesMax ||
                    queue_bytes_ + message.size() > GrpcNetwork::kQueueBytesMax;
  if (full || stopped_) {
    options_.counters->dropped.fetch_add(1, std::memory_order_relaxed);
    return;
  }
  queue_bytes_ += message.size();
  queue_.push_back(std::move(message));
  if (dormant_) Connect();
  options_.urgent ? Flush() : FlushAtEndOfTurn();
}

void PeerLink::Flush() {
  if (attempt_ != nullptr) attempt_->Pump();
}

void PeerLink::FlushAtEndOfTurn() {
  if (stopped_ || std::exchange(flush_due_, true)) return;
  options_.loop->AtEndOfTurn([self = shared_from_this()] {
    self->flush_due_ = false;
    self->Flush();
  });
}

bool PeerLink::TakeBatch(v1::PeerBatch* batch) {
  size_t bytes = 0;
  while (!queue_.empty()) {
    const size_t next = queue_.front().size();
    if (bytes > 0 && bytes + next > GrpcNetwork::kBatchBytes) break;
    bytes += next;
    batch->add_messages(std::move(queue_.front()));
    queue_.pop_front();
    options_.counters->sent.fetch_add(1, std::memory_order_relaxed);
  }
  queue_bytes_ -= bytes;
  return batch->messages_size() > 0;
}

void PeerLink::Welcomed() {
  if (std::exchange(connected_, true)) return;
  // A peer that has refused the proof will do so again after this welcome.
  if (!refused_) backoff_ = GrpcNetwork::kReconnectMin;
  Flush();
  if (options_.urgent) return;  // the main link reports for both
  options_.counters->connected.fetch_add(1);
  if (refused_) return;
  logged_errors_.clear();
  logged_refusal_.clear();
  const std::string detour =
      learned_address_.empty()
          ? ""
          : absl::StrCat(" through ", learned_address_, ", from whose host it has connected");
  options_.log->Log(env::LogLevel::kInfo, "rpc",
                    absl::StrCat("connected to ", options_.peer_name, " at ", address_, detour));
}

void PeerLink::ClearQueue() {
  options_.counters->dropped.fetch_add(queue_.size(), std::memory_order_relaxed);
  queue_.clear();
  queue_bytes_ = 0;
}

void PeerLink::LogFailure(const grpc::Status& status, bool was_connected) {
  const std::string error = status.error_message();
  const bool refused = status.error_code() == grpc::StatusCode::FAILED_PRECONDITION;
  const bool is_new = refused ? std::exchange(logged_refusal_, error) != error
                              : logged_errors_.size() < kErrorsPerOutageMax &&
                                    logged_errors_.insert(CauseOf(error)).second;
  if (!is_new) return;
  options_.log->Log(refused ? env::LogLevel::kError : env::LogLevel::kWarning, "rpc",
                    absl::StrCat(was_connected ? "lost the connection to " : "cannot reach ",
                                 options_.peer_name, " at ", address_, ": ", error));
}

void PeerLink::Ended(const grpc::Status& status) {
  const bool was_connected = std::exchange(connected_, false);
  if (was_connected && !options_.urgent) options_.counters->connected.fetch_sub(1);
  attempt_ = nullptr;
  name_failed_ = !was_connected && learned_address_.empty();
  // A learned address is only a guess, so its failure says nothing about the peer.
  const bool informative = was_connected || name_failed_;
  if (informative)
    refused_ = was_connected && status.error_code() == grpc::StatusCode::FAILED_PRECONDITION;
  ClearQueue();
  if (stopped_ || dormant_) return;
  const bool withdrawn = !was_connected && status.error_code() == grpc::StatusCode::CANCELLED;
  if (informative && !withdrawn && !options_.urgent) LogFailure(status, was_connected);
  options_.loop->After(backoff_, "rpc.reconnect", [self = weak_from_this()] {
    if (const std::shared_ptr<PeerLink> link = self.lock()) link->Connect();
  });
  backoff_ = std::min(backoff_ * 2, GrpcNetwork::kReconnectMax);
}

void PeerLink::Stop() {
  stopped_ = true;
  ClearQueue();
  if (attempt_ != nullptr) attempt_->Cancel();
  options_.loop->RunTagsUntil([this] { return attempt_ == nullptr; });
}

}  // namespace graphdb::prod
