#include "prod/bolt/server.h"

#include <fcntl.h>
#include <sys/resource.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/bolt/connection.h"
#include "prod/env/job_thread.h"
#include "prod/env/os_random.h"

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

// What lives on the loop for one connection.
class Client final : public SessionHost, public prod::ClientService::Origin {
 public:
  Client(const Server::Options& options, std::shared_ptr<Connection> connection,
         Connection::Client client)
      : options_(options),
        connection_(std::move(connection)),
        client_(std::move(client)),
        session_(std::make_shared<Session>(
            *this, Session::Options{client_.version, prod::Entropy64() | 1, options.own_route,
                                    options.memory})) {}

  Session& session() { return *session_; }

  std::string Peer() const override { return client_.peer; }
  std::string CertificateName() const override { return client_.certificate_name; }

  void Write(std::string bytes) override { connection_->Write(std::move(bytes)); }
  bool IsCongested() const override { return connection_->IsCongested(); }
  void Release(size_t bytes) override { connection_->Release(bytes); }
  void NoteLoggedIn(bool logged_in) override { connection_->NoteLoggedIn(logged_in); }
  void Close() override { connection_->CloseAfterWrites(); }
  Instant Now() const override { return options_.clock->Monotonic(); }
  int64_t WallUnixMilliseconds() const override { return options_.clock->WallUnixMilliseconds(); }
  void After(Duration delay, absl::AnyInvocable<void()> callback) override {
    options_.loop->After(delay, "bolt.settle", std::move(callback));
  }

  void Send(v1::ClientRequest request, Reply reply, Backlog backlog) override {
    if (options_.observer && (request.has_query() || request.has_commit())) {
      reply = Observed(request.has_query(), std::move(reply));
    }
    // As an event, so that the node is never entered from one of its own replies.
    options_.loop->Post(
        "bolt.request", [this, alive = std::weak_ptr(session_), request = std::move(request),
                         reply = std::move(reply), backlog = std::move(backlog)]() mutable {
          if (alive.expired()) return;
          options_.handler(std::move(request), *this, std::move(reply), std::move(backlog));
        });
  }

 private:
  Reply Observed(bool query, Reply reply) const {
    return [&options = options_, query, began = Now(),
            reply = std::move(reply)](v1::ClientResponse response) mutable {
      if (response.last()) {
        const int64_t micros = (options.clock->Monotonic() - began).nanoseconds() / 1000;
        const int code = response.error().code();
        options.observer(query ? "BoltRun" : "BoltCommit", code, micros);
        const bool wrote = response.rows().counters().ByteSizeLong() > 0;
        const bool commits_writes = !query && response.statement_kind() != v1::STATEMENT_READ;
        if ((query || commits_writes) && options.operation_observer)
          options.operation_observer(wrote || commits_writes, code, micros);
      }
      reply(std::move(response));
    };
  }

  const Server::Options& options_;
  const std::shared_ptr<Connection> connection_;
  const Connection::Client client_;
  const std::shared_ptr<Session> session_;
};

}  // namespace

class Server::Impl {
 public:
  explicit Impl(Options options)
      : options_(std::move(options)),
        connection_options_{
            options_.site, std::chrono::nanoseconds(options_.keep_alive_interval.nanoseconds()),
            std::chrono::nanoseconds(options_.login_timeout.nanoseconds()), options_.memory} {
    if (options_.sockets == nullptr) return;
    decoder_.emplace();
    connection_options_.run_aside = [this](prod::JobThread::Job work, prod::JobThread::Job done) {
      decoder_->Add(
          [loop = options_.loop, work = std::move(work), done = std::move(done)]() mutable {
            std::exchange(work, nullptr)();
            loop->Post("bolt.decoded", std::move(done));
          });
    };
  }

  // The end of a session posts handlers, which must be destroyed with this server.
  ~Impl() {
    clients_.clear();
    Stop();
  }

  absl::Status Listen();
  void Stop() {
    decoder_.reset();
    options_.sockets != nullptr ? options_.sockets->Shutdown() : io_.stop();
    if (thread_.joinable()) thread_.join();
  }

 private:
  // On the network thread.
  void Accept();
  void Open(tcp::socket socket);
  Connection::Events EventsOf(uint64_t number);

  const Options options_;
  Connection::Options connection_options_;
  std::optional<asio::io_context> own_io_;
  asio::io_context& io_ =
      options_.sockets != nullptr ? options_.sockets->context() : own_io_.emplace(1);
  tcp::acceptor acceptor_{io_};
  asio::steady_timer pause_{io_};
  prod::ServerTls tls_in_use_;
  std::shared_ptr<asio::ssl::context> tls_context_;
  uint64_t accepted_ = 0;
  size_t open_ = 0;
  std::thread thread_;
  std::optional<prod::JobThread> decoder_;  // of large messages, if the loop is the network thread

  std::map<uint64_t, Client> clients_;  // by number; on the loop
};

absl::Status Server::Impl::Listen() {
  ErrorCode error;
  const auto found = tcp::resolver(io_).resolve(options_.host, absl::StrCat(options_.port),
                                                tcp::resolver::passive, error);
  if (!error) acceptor_.open(found.begin()->endpoint().protocol(), error);
  if (!error) acceptor_.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor_.bind(found.begin()->endpoint(), error);
  if (!error) acceptor_.listen(tcp::acceptor::max_listen_connections, error);
  if (error) {
    return absl::UnavailableError(absl::StrCat("bolt.listen_addr: cannot listen on ", options_.host,
                                               ":", options_.port, ": ", error.message()));
  }
  // The server replaces its own process to rebuild a node, and must then bind the port again.
  (void)fcntl(acceptor_.native_handle(), F_SETFD, FD_CLOEXEC);
  Accept();
  if (own_io_.has_value()) thread_ = std::thread([this] { io_.run(); });
  return absl::OkStatus();
}

// NOLINTNEXTLINE(misc-no-recursion): the handler does not run on the caller's stack.
void Server::Impl::Accept() {
  // NOLINTNEXTLINE(misc-no-recursion): as above.
  acceptor_.async_accept([this](ErrorCode error, tcp::socket socket) {
    if (!error) {
      Open(std::move(socket));
      return Accept();
    }
    pause_.expires_after(std::chrono::milliseconds(100));  // probably out of files
    pause_.async_wait([this](ErrorCode) { Accept(); });
  });
}

void Server::Impl::Open(tcp::socket socket) {
  if (open_ >= ConnectionsMax()) return;
  (void)fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
  if (options_.tls.has_value()) {
    prod::ServerTls now = options_.tls->reload ? options_.tls->reload() : *options_.tls;
    if (now.cert_pem != tls_in_use_.cert_pem || now.client_ca_pem != tls_in_use_.client_ca_pem) {
      tls_context_ = ContextOf(now);
      tls_in_use_ = std::move(now);
    }
    if (tls_context_ == nullptr) return;
  }
  ++open_;
  auto stream = std::make_shared<SocketStream>(std::move(socket), tls_context_);
  std::make_shared<Connection>(std::move(stream), connection_options_, EventsOf(++accepted_))
      ->Start();
}

Connection::Events Server::Impl::EventsOf(uint64_t number) {
  env::Scheduler& loop = *options_.loop;
  return {
      .opened =
          [this, &loop, number](std::shared_ptr<Connection> connection, Connection::Client client) {
            loop.Post("bolt.opened", [this, number, connection = std::move(connection),
                                      client = std::move(client)] {
              clients_.try_emplace(number, options_, connection, client);
            });
          },
      .received =
          [this, &loop, number](std::vector<Received> messages) {
            loop.Post("bolt.received", [this, number, all = std::move(messages)]() mutable {
              Session& session = clients_.at(number).session();
              for (Received& message : all) session.Receive(std::move(message));
              session.Advance();
            });
          },
      .noop_due =
          [&loop](std::shared_ptr<Connection> connection) {
            loop.Post("bolt.noop",
                      [connection = std::move(connection)] { connection->WriteNoop(); });
          },
      .closed = [this, &loop,
                 number] { loop.Post("bolt.closed", [this, number] { clients_.erase(number); }); },
      .socket_closed = [this] { --open_; }};
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Server::~Server() { Stop(); }

void Server::Stop() { impl_->Stop(); }

absl::StatusOr<std::unique_ptr<Server>> Server::Start(Options options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  GRAPHDB_RETURN_IF_ERROR(impl->Listen());
  return std::unique_ptr<Server>(new Server(std::move(impl)));
}

}  // namespace graphdb::bolt
