#include "prod/bolt/server.h"

#include <fcntl.h>
#include <sys/resource.h>

#include <algorithm>
#include <chrono>
#include <list>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/bolt/loop_connections.h"

namespace graphdb::bolt {
namespace {

using asio::ip::tcp;

// bolt.connections_max. gRPC may take half of the open files, and the engine needs some.
size_t ConnectionsMax() {
  rlimit files{RLIM_INFINITY, RLIM_INFINITY};
  getrlimit(RLIMIT_NOFILE, &files);
  return std::min<size_t>(10'000, files.rlim_cur / 4);
}

// Null if OpenSSL refuses the texts.
std::shared_ptr<asio::ssl::context> ContextOf(const prod::ServerTls& tls) {
  auto context = std::make_shared<asio::ssl::context>(asio::ssl::context::tls_server);
  SSL_CTX_set_min_proto_version(context->native_handle(), TLS1_2_VERSION);
  SSL_CTX_set_session_cache_mode(context->native_handle(), SSL_SESS_CACHE_OFF);
  context->set_options(SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_num_tickets(context->native_handle(), 0);
  ErrorCode error;
  context->use_certificate_chain(asio::buffer(tls.cert_pem), error);
  if (!error) context->use_private_key(asio::buffer(tls.key_pem), asio::ssl::context::pem, error);
  if (!error && !tls.client_ca_pem.empty()) {
    context->add_certificate_authority(asio::buffer(tls.client_ca_pem), error);
    context->set_verify_mode(asio::ssl::verify_peer);
  }
  return error ? nullptr : context;
}

}  // namespace

// Accepts the connections on the network thread of the first loop.
class Server::Impl {
 public:
  explicit Impl(std::vector<Options> loops) {
    for (Options& options : loops) loops_.emplace_back(std::move(options));
    acceptor_.emplace(loops_.front().context());
    pause_.emplace(loops_.front().context());
  }

  absl::Status Listen();
  void Stop() {
    for (LoopConnections& loop : loops_) loop.Stop();
  }

 private:
  void Accept();
  void Open(tcp::socket socket);
  const Options& options() const { return loops_.front().options(); }

  std::list<LoopConnections> loops_;
  std::optional<tcp::acceptor> acceptor_;
  std::optional<asio::steady_timer> pause_;
  prod::ServerTls tls_in_use_;
  std::shared_ptr<asio::ssl::context> tls_context_;
};

absl::Status Server::Impl::Listen() {
  ErrorCode error;
  const auto found =
      tcp::resolver(acceptor_->get_executor())
          .resolve(options().host, absl::StrCat(options().port), tcp::resolver::passive, error);
  if (!error) acceptor_->open(found.begin()->endpoint().protocol(), error);
  if (!error) acceptor_->set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor_->bind(found.begin()->endpoint(), error);
  if (!error) acceptor_->listen(tcp::acceptor::max_listen_connections, error);
  if (error) {
    return absl::UnavailableError(absl::StrCat("bolt.listen_addr: cannot listen on ",
                                               options().host, ":", options().port, ": ",
                                               error.message()));
  }
  // The server replaces its own process to rebuild a node, and must then bind the port again.
  (void)fcntl(acceptor_->native_handle(), F_SETFD, FD_CLOEXEC);
  Accept();
  for (LoopConnections& loop : loops_) loop.Start();
  return absl::OkStatus();
}

// NOLINTNEXTLINE(misc-no-recursion): the handler does not run on the caller's stack.
void Server::Impl::Accept() {
  // NOLINTNEXTLINE(misc-no-recursion): as above.
  acceptor_->async_accept([this](ErrorCode error, tcp::socket socket) {
    if (!error) {
      Open(std::move(socket));
      return Accept();
    }
    pause_->expires_after(std::chrono::milliseconds(100));  // probably out of files
    pause_->async_wait([this](ErrorCode) { Accept(); });
  });
}

void Server::Impl::Open(tcp::socket socket) {
  size_t open = 0;
  for (const LoopConnections& loop : loops_) open += loop.count();
  if (open >= ConnectionsMax()) return;
  (void)fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
  if (options().tls.has_value()) {
    prod::ServerTls now = options().tls->reload ? options().tls->reload() : *options().tls;
    if (now.cert_pem != tls_in_use_.cert_pem || now.client_ca_pem != tls_in_use_.client_ca_pem) {
      tls_context_ = ContextOf(now);
      tls_in_use_ = std::move(now);
    }
    if (tls_context_ == nullptr) return;
  }
  std::ranges::min_element(loops_, {}, &LoopConnections::count)
      ->Add(std::move(socket), tls_context_);
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() { Stop(); }

void Server::Stop() { impl_->Stop(); }

absl::StatusOr<std::unique_ptr<Server>> Server::Start(Options options) {
  return StartOnAll({std::move(options)});
}

absl::StatusOr<std::unique_ptr<Server>> Server::StartOnAll(std::vector<Options> loops) {
  auto impl = std::make_unique<Impl>(std::move(loops));
  GRAPHDB_RETURN_IF_ERROR(impl->Listen());
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

}  // namespace graphdb::bolt
