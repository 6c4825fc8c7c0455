#include "prod/rpc/direct_socket.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <cstdint>
#include <cstring>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/coding.h"
#include "core/env/network.h"
#include "prod/security/secrets.h"

namespace graphdb::prod {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using ErrorCode = boost::system::error_code;

constexpr absl::string_view kOpening = "GDBPEER1";
constexpr absl::string_view kConfirmation = "+";
constexpr size_t kTicketIdBytes = 16;
constexpr size_t kTicketKeyBytes = 32;
constexpr size_t kLengthBytes = sizeof(uint32_t);
constexpr size_t kReadBytes = size_t{64} << 10;
constexpr size_t kKeptOutputBytesMax = size_t{64} << 10;

int KeyIndex() {
  static const int kIndex = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return kIndex;
}

unsigned ServerKey(SSL* ssl, const char*, unsigned char* key, unsigned capacity) {
  const auto& own = *static_cast<const std::string*>(SSL_get_ex_data(ssl, KeyIndex()));
  if (own.size() > capacity) return 0;
  std::copy(own.begin(), own.end(), key);
  return static_cast<unsigned>(own.size());
}

unsigned ClientKey(SSL* ssl, const char*, char* identity, unsigned, unsigned char* key,
                   unsigned capacity) {
  constexpr char kIdentity[] = "ticket";
  std::memcpy(identity, kIdentity, sizeof(kIdentity));
  return ServerKey(ssl, identity, key, capacity);
}

// It has no certificate and trusts none, so a handshake succeeds only with the pre-shared key.
asio::ssl::context NewTlsContext() {
  asio::ssl::context context(asio::ssl::context::tlsv13);
  SSL_CTX* const native = context.native_handle();
  SSL_CTX_set_ciphersuites(native, "TLS_AES_128_GCM_SHA256");
  SSL_CTX_set_num_tickets(native, 0);
  SSL_CTX_set_psk_client_callback(native, ClientKey);
  SSL_CTX_set_psk_server_callback(native, ServerKey);
  return context;
}

// gRPC writes "ipv4:10.0.0.1:5" or "ipv6:%5B::1%5D:5".
tcp::endpoint EndpointOf(const std::string& peer, ErrorCode& error) {
  const size_t colon = peer.rfind(':');
  uint32_t port = 0;
  if (!absl::SimpleAtoi(absl::string_view(peer).substr(colon + 1), &port)) port = 0;
  const std::string host =
      absl::StrReplaceAll(peer.substr(0, colon),
                          {{"ipv4:", ""}, {"ipv6:", ""}, {"%5B", ""}, {"%5D", ""}, {"%25", "%"}});
  return {asio::ip::make_address(host, error), static_cast<uint16_t>(port)};
}

}  // namespace

class DirectSocket::Connection : public std::enable_shared_from_this<Connection> {
 public:
  Connection(asio::io_context& context, v1::PeerTicket ticket)
      : ticket_(std::move(ticket)), socket_(context) {
    if (ticket_.key().empty()) return;
    asio::ssl::context tls = NewTlsContext();  // The stream keeps a reference.
    tls_.emplace(socket_, tls);
    SSL_set_ex_data(tls_->native_handle(), KeyIndex(), ticket_.mutable_key());
  }

  void Close() {
    done_ = nullptr;
    ErrorCode ignored;
    socket_.close(ignored);
  }

  void Dial(const Route& route, Done done) {
    done_ = std::move(done);
    ErrorCode error;
    const tcp::endpoint peer = EndpointOf(route.peer, error);
    if (!error) socket_.open(peer.protocol(), error);
    if (!error) socket_.set_option(tcp::no_delay(true), error);
    if (!error) socket_.non_blocking(true, error);
    if (!error && !route.source_host.empty()) {
      const asio::ip::address source = asio::ip::make_address(route.source_host, error);
      if (!error) socket_.bind({source, 0}, error);
    }
    if (error) return FailLater(error);
    (void)fcntl(socket_.native_handle(), F_SETFD, FD_CLOEXEC);
    (void)setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT,
                     &route.unacknowledged_ms_max, sizeof(route.unacknowledged_ms_max));
    socket_.async_connect(peer, Then(&Connection::SendOpening));
  }

  void Accept(int descriptor, Done done) {
    done_ = std::move(done);
    ErrorCode error;
    socket_.assign(tcp::v6(), descriptor, error);  // Only accept and connect use the family.
    if (error) {
      close(descriptor);
      return FailLater(error);
    }
    Handshake(asio::ssl::stream_base::server, &Connection::Confirm);
  }

  bool Write(const v1::PeerBatch& batch, Done done) {
    for (const std::string& message : batch.messages()) {
      PutFixed32(&output_, static_cast<uint32_t>(message.size()));
      output_ += message;
    }
    ErrorCode ignored;  // The next write meets it again.
    const size_t sent = tls_.has_value() ? 0 : socket_.write_some(asio::buffer(output_), ignored);
    if (sent == output_.size()) {
      ClearOutput();
      return true;
    }
    done_ = std::move(done);
    WriteAll(asio::buffer(output_) + sent, &Connection::EndWrite);
    return false;
  }

  void Read(v1::PeerBatch* batch, Done done) {
    done_ = std::move(done);
    batch_ = batch;
    input_.resize(kReadBytes);
    ReadSome(asio::buffer(input_), &Connection::Parse);
  }

 private:
  using Step = void (Connection::*)();

  // Takes the step, unless the operation has failed or the owner is gone.
  struct Handler {
    void operator()(ErrorCode error, size_t bytes = 0) const {
      if (self->done_ == nullptr) return;
      if (error) return self->Finish(absl::UnavailableError(error.message()));
      self->transferred_ = bytes;
      ((*self).*step)();
    }

    std::shared_ptr<Connection> self;
    Step step;
  };

  Handler Then(Step step) { return {shared_from_this(), step}; }
  void Finish(const absl::Status& status) { std::exchange(done_, nullptr)(status); }
  void Succeed() { Finish(absl::OkStatus()); }
  void FailLater(ErrorCode error) {
    asio::post(socket_.get_executor(), [fail = Then(nullptr), error] { fail(error); });
  }

  void WriteAll(asio::const_buffer bytes, Step next) {
    tls_.has_value() ? asio::async_write(*tls_, bytes, Then(next))
                     : asio::async_write(socket_, bytes, Then(next));
  }
  void ReadSome(asio::mutable_buffer room, Step next) {
    tls_.has_value() ? tls_->async_read_some(room, Then(next))
                     : socket_.async_read_some(room, Then(next));
  }
  void Handshake(asio::ssl::stream_base::handshake_type side, Step next) {
    tls_.has_value() ? tls_->async_handshake(side, Then(next)) : (this->*next)();
  }

  void SendOpening() {
    output_ = absl::StrCat(kOpening, ticket_.id());
    asio::async_write(socket_, asio::buffer(output_), Then(&Connection::HandshakeAsSender));
  }
  void HandshakeAsSender() {
    ClearOutput();
    if (tls_.has_value()) tls_->set_verify_mode(asio::ssl::verify_peer);
    Handshake(asio::ssl::stream_base::client, &Connection::AwaitConfirmation);
  }
  void AwaitConfirmation() {
    input_.resize(kConfirmation.size());
    ReadSome(asio::buffer(input_), &Connection::CheckConfirmation);
  }
  // Whatever else listens there, such as a proxy for HTTP/2, answers with something else.
  void CheckConfirmation() {
    input_ == kConfirmation ? Succeed() : Finish(absl::UnavailableError("no confirmation"));
  }
  void Confirm() {
    WriteAll(asio::buffer(kConfirmation.data(), kConfirmation.size()), &Connection::Succeed);
  }

  void ClearOutput() {
    output_.clear();
    if (output_.capacity() > kKeptOutputBytesMax) output_.shrink_to_fit();
  }
  void EndWrite() {
    ClearOutput();
    Succeed();
  }

  // `partial_` is the beginning of a length while `length_` is unset, and of a message otherwise.
  void Parse() {
    absl::string_view rest(input_.data(), transferred_);
    while (true) {
      const size_t wanted = length_.value_or(kLengthBytes);
      const size_t taken = std::min(wanted - partial_.size(), rest.size());
      partial_.append(rest.data(), taken);
      rest.remove_prefix(taken);
      if (partial_.size() < wanted) return Succeed();
      if (std::exchange(length_, std::nullopt).has_value()) {
        batch_->add_messages(std::exchange(partial_, {}));
        continue;
      }
      const size_t length = LoadFixed32(partial_.data());
      if (length > env::kNetworkMessageBytesMax) {
        return Finish(absl::InvalidArgumentError(absl::StrCat("a message of ", length, " bytes")));
      }
      length_ = length;
      partial_.clear();
      partial_.reserve(length);
    }
  }

  v1::PeerTicket ticket_;
  tcp::socket socket_;
  std::optional<asio::ssl::stream<tcp::socket&>> tls_;
  Done done_;               // of the pending operation
  size_t transferred_ = 0;  // by its last step
  std::string output_;
  std::string input_;
  v1::PeerBatch* batch_ = nullptr;
  std::optional<size_t> length_;
  std::string partial_;
};

v1::PeerTicket DirectSocket::NewTicket(bool with_tls) {
  v1::PeerTicket ticket;
  ticket.set_id(security::RandomBytes(kTicketIdBytes));
  if (with_tls) ticket.set_key(security::RandomBytes(kTicketKeyBytes));
  return ticket;
}

std::optional<std::string> DirectSocket::Claim(int descriptor) {
  std::string bytes(kOpening.size() + kTicketIdBytes, '\0');
  const auto receives_all = [&](int flags) {
    return recv(descriptor, bytes.data(), bytes.size(), flags | MSG_DONTWAIT) == std::ssize(bytes);
  };
  if (!receives_all(MSG_PEEK) || !absl::StartsWith(bytes, kOpening) || !receives_all(0)) {
    return std::nullopt;
  }
  return bytes.substr(kOpening.size());
}

DirectSocket::DirectSocket(LoopSockets& sockets, v1::PeerTicket ticket)
    : connection_(std::make_shared<Connection>(sockets.context(), std::move(ticket))) {}

DirectSocket::~DirectSocket() { connection_->Close(); }

void DirectSocket::Dial(const Route& route, Done done) {
  connection_->Dial(route, std::move(done));
}

bool DirectSocket::Write(const v1::PeerBatch& batch, Done done) {
  return connection_->Write(batch, std::move(done));
}

void DirectSocket::Accept(int descriptor, Done done) {
  connection_->Accept(descriptor, std::move(done));
}

void DirectSocket::Read(v1::PeerBatch* batch, Done done) {
  connection_->Read(batch, std::move(done));
}

}  // namespace graphdb::prod
