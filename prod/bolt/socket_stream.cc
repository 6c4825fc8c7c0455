#include "prod/bolt/socket_stream.h"

#include <netinet/tcp.h>
#include <openssl/x509.h>
#include <poll.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/write.hpp>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::bolt {
namespace {

// A client whose machine has gone is noticed after about 20 seconds.
constexpr int kIdleSeconds = 10;
constexpr int kProbeSeconds = 3;
constexpr int kProbes = 3;
constexpr unsigned kUnreachableMs = (kIdleSeconds + kProbes * kProbeSeconds) * 1000;

constexpr size_t kDiscardBytes = 16u << 10;

void Configure(asio::ip::tcp::socket& socket) {
  const auto set = [&socket](int level, int option, int value) {
    (void)setsockopt(socket.native_handle(), level, option, &value, sizeof(value));
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kIdleSeconds);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kProbeSeconds);
  set(IPPROTO_TCP, TCP_KEEPCNT, kProbes);
}

std::string HostOf(const asio::ip::address& address) {
  return address.is_v6() ? absl::StrCat("[", address.to_string(), "]") : address.to_string();
}

}  // namespace

SocketStream::SocketStream(asio::ip::tcp::socket socket, std::shared_ptr<asio::ssl::context> tls)
    : socket_(std::move(socket)),
      tls_context_(std::move(tls)),
      linger_timer_(socket_.get_executor()) {
  Configure(socket_);
  if (tls_context_ != nullptr) tls_.emplace(socket_, *tls_context_);
}

void SocketStream::Start(Done done) {
  auto finish = [done = std::move(done)](ErrorCode error = {}) mutable { done(error, 0); };
  if (tls_.has_value()) {
    tls_->async_handshake(asio::ssl::stream_base::server, std::move(finish));
  } else {
    asio::post(executor(), std::move(finish));
  }
}

void SocketStream::ReadSome(asio::mutable_buffer buffer, Done done) {
  if (tls_.has_value()) {
    tls_->async_read_some(buffer, std::move(done));
  } else {
    socket_.async_read_some(buffer, std::move(done));
  }
}

void SocketStream::WriteAll(asio::const_buffer buffer, Done done) {
  if (tls_.has_value()) {
    asio::async_write(*tls_, buffer, std::move(done));
  } else {
    asio::async_write(socket_, buffer, std::move(done));
  }
}

void SocketStream::Close(std::function<void()> closed) {
  ErrorCode ignored;
  socket_.cancel(ignored);
  socket_.shutdown(asio::socket_base::shutdown_send, ignored);
  discarded_.resize(kDiscardBytes);
  Linger(std::chrono::steady_clock::now() + kLingerMax, std::move(closed));
}

// NOLINTBEGIN(misc-no-recursion): the handler does not run on the caller's stack.
void SocketStream::Linger(std::chrono::steady_clock::time_point end, std::function<void()> closed) {
  linger_timer_.expires_at(std::min(end, std::chrono::steady_clock::now() + kLingerIdle));
  linger_timer_.async_wait([self = shared_from_this()](ErrorCode error) {
    if (!error) self->socket_.close(error);
  });
  Done done = [this, self = shared_from_this(), end, closed = std::move(closed)](ErrorCode error,
                                                                                 size_t) {
    if (!error && std::chrono::steady_clock::now() < end) return Linger(end, closed);
    linger_timer_.cancel();
    socket_.close(error);
    closed();
  };
  socket_.async_read_some(asio::buffer(discarded_), std::move(done));
}
// NOLINTEND(misc-no-recursion)

bool SocketStream::HasPeerClosed() {
  pollfd watched{socket_.native_handle(), POLLRDHUP, 0};
  return poll(&watched, 1, 0) > 0;
}

// TCP sends no keep-alive probes while data is unacknowledged. TCP_USER_TIMEOUT would cover that
// case, but it also ends the connection of a client that has merely stopped reading for a while.
bool SocketStream::IsPeerUnreachable() {
  tcp_info info{};
  socklen_t size = sizeof(info);
  return getsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
         info.tcpi_retransmits >= kProbes && info.tcpi_last_ack_recv >= kUnreachableMs;
}

std::string SocketStream::Peer() const {
  ErrorCode ignored;
  const asio::ip::tcp::endpoint peer = socket_.remote_endpoint(ignored);
  return absl::StrCat(peer.address().is_v6() ? "ipv6:" : "ipv4:", HostOf(peer.address()), ":",
                      peer.port());
}

std::string SocketStream::CertificateName() {
  if (!tls_.has_value()) return "";
  const SSL* const ssl = tls_->native_handle();
  const X509* const certificate = SSL_get0_peer_certificate(ssl);
  if (certificate == nullptr || SSL_get_verify_result(ssl) != X509_V_OK) return "";
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  const int first = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (first < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, first) >= 0) return "";
  const ASN1_STRING* const name = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, first));
  const unsigned char* const bytes = ASN1_STRING_get0_data(name);
  return {bytes, bytes + ASN1_STRING_length(name)};
}

// The Host header is not used, because any site can make its own name resolve to this address.
std::vector<std::string> SocketStream::OwnOrigins() const {
  ErrorCode error;
  const asio::ip::tcp::endpoint local = socket_.local_endpoint(error);
  if (error) return {};
  asio::ip::address address = local.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped()) {
    address = asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
  }
  const auto origin = [&](const std::string& host) {
    return absl::StrCat(tls_.has_value() ? "https://" : "http://", host, ":", local.port());
  };
  const std::string host = HostOf(address);
  if (host != "127.0.0.1" && host != "[::1]") return {origin(host)};
  return {origin(host), origin("localhost")};
}

}  // namespace graphdb::bolt
