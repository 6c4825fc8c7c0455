// NOLINTBEGIN(misc-no-recursion): a handler starts the next operation, but not on its own stack.
#include "prod/bolt/connection.h"

#include <netinet/tcp.h>
#include <openssl/x509.h>

#include <asio/post.hpp>
#include <asio/read.hpp>
#include <asio/write.hpp>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::bolt {
namespace {

// A decoded message takes this much beyond its bytes.
constexpr size_t kMessageOverheadBytes = 256;

// A client whose machine has gone is noticed after about 20 seconds.
void Configure(asio::ip::tcp::socket& socket) {
  const auto set = [&socket](int level, int option, int value) {
    (void)setsockopt(socket.native_handle(), level, option, &value, sizeof(value));
  };
  set(IPPROTO_TCP, TCP_NODELAY, 1);
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 10);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 3);
  set(IPPROTO_TCP, TCP_KEEPCNT, 3);
}

std::string VerifiedName(SSL* ssl) {
  const X509* const certificate = SSL_get0_peer_certificate(ssl);
  if (certificate == nullptr || SSL_get_verify_result(ssl) != X509_V_OK) return "";
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  const int first = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (first < 0 || X509_NAME_get_index_by_NID(subject, NID_commonName, first) >= 0) return "";
  const ASN1_STRING* const name = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, first));
  const unsigned char* const bytes = ASN1_STRING_get0_data(name);
  return {bytes, bytes + ASN1_STRING_length(name)};
}

}  // namespace

Connection::Connection(asio::ip::tcp::socket socket, std::shared_ptr<asio::ssl::context> tls,
                       Events events)
    : socket_(std::move(socket)),
      tls_context_(std::move(tls)),
      login_timer_(socket_.get_executor(), std::chrono::seconds(kLoginSeconds)),
      events_(std::move(events)) {
  Configure(socket_);
  if (tls_context_ != nullptr) tls_.emplace(socket_, *tls_context_);
}

template <typename Operation>
void Connection::OnStream(const Operation& operation) {
  tls_.has_value() ? operation(*tls_) : operation(socket_);
}

void Connection::Start() {
  login_timer_.async_wait([this, self = shared_from_this()](asio::error_code) {
    if (!logged_in_) Close();
  });
  if (!tls_.has_value()) return ReadHandshake();
  tls_->async_handshake(asio::ssl::stream_base::server,
                        [this, self = shared_from_this()](asio::error_code error) {
                          error ? Close() : ReadHandshake();
                        });
}

void Connection::ReadHandshake() {
  const auto done = [this, self = shared_from_this()](asio::error_code error, size_t) {
    if (error || closed_) return Close();
    const std::optional<Version> version = Negotiate({input_.data(), kHandshakeBytes});
    Write(HandshakeAnswer(version));
    if (!version.has_value()) return CloseAfterWrites();
    events_.opened(self, DescribeClient(*version));
    Read();
  };
  OnStream([&](auto& stream) {
    asio::async_read(stream, asio::buffer(input_.data(), kHandshakeBytes), done);
  });
}

Connection::Client Connection::DescribeClient(Version version) {
  asio::error_code ignored;
  const asio::ip::tcp::endpoint peer = socket_.remote_endpoint(ignored);
  const std::string host = peer.address().to_string(ignored);
  return {version,
          peer.address().is_v6() ? absl::StrCat("ipv6:[", host, "]:", peer.port())
                                 : absl::StrCat("ipv4:", host, ":", peer.port()),
          tls_.has_value() ? VerifiedName(tls_->native_handle()) : ""};
}

// A client may send more behind its login, which then waits for the outcome of the login.
bool Connection::MustPause() const {
  if (logged_in_) return unreleased_ >= kUnreleasedBytesMax;
  return unreleased_ > 0 && unreleased_ + dechunker_.buffered_bytes() >= kLoginBytesMax;
}

void Connection::Read() {
  if (MustPause()) {
    paused_ = true;
    // Release may have come in between; then one of the two goes on.
    if (MustPause() || !paused_.exchange(false)) return;
  }
  if (!logged_in_ && dechunker_.buffered_bytes() >= kLoginBytesMax) return Close();
  const auto done = [this, self = shared_from_this()](asio::error_code error, size_t bytes) {
    error || closed_ ? Close() : OnRead({input_.data(), bytes});
  };
  OnStream([&](auto& stream) { stream.async_read_some(asio::buffer(input_), done); });
}

void Connection::OnRead(absl::string_view bytes) {
  std::vector<Received> messages;
  bool fatal = false;
  while (!bytes.empty() && !fatal) {
    const absl::StatusOr<std::optional<std::string>> message = dechunker_.Take(&bytes);
    fatal = !message.ok();
    if (fatal) messages.push_back({message.status(), 0, true});
    if (fatal || !message->has_value()) continue;
    messages.push_back({Decode(**message), (*message)->size() + kMessageOverheadBytes});
    unreleased_ += messages.back().bytes;
  }
  if (!messages.empty()) events_.received(std::move(messages));
  if (!fatal) Read();
}

void Connection::Release(size_t bytes) {
  unreleased_ -= bytes;
  if (!paused_.exchange(false)) return;
  asio::post(login_timer_.get_executor(), [self = shared_from_this()] { self->Read(); });
}

void Connection::Write(std::string bytes) {
  unwritten_ += bytes.size();
  asio::post(login_timer_.get_executor(),
             [this, self = shared_from_this(), bytes = std::move(bytes)] {
               to_write_ += bytes;
               WriteNext();
             });
}

void Connection::WriteNext() {
  if (!writing_.empty() || closed_) return;
  if (to_write_.empty()) return closing_ ? Close() : void();
  writing_ = std::exchange(to_write_, {});
  const auto done = [this, self = shared_from_this()](asio::error_code error, size_t bytes) {
    if (error || closed_) return Close();
    std::string().swap(writing_);
    if (unwritten_.fetch_sub(bytes) >= kUnwrittenBytesMax) events_.received({});
    WriteNext();
  };
  OnStream([&](auto& stream) { asio::async_write(stream, asio::buffer(writing_), done); });
}

void Connection::CloseAfterWrites() {
  asio::post(login_timer_.get_executor(), [this, self = shared_from_this()] {
    closing_ = true;
    WriteNext();
  });
}

void Connection::Close() {
  if (std::exchange(closed_, true)) return;
  asio::error_code ignored;
  socket_.close(ignored);
  login_timer_.cancel();
  events_.closed();
}

}  // namespace graphdb::bolt
// NOLINTEND(misc-no-recursion)
