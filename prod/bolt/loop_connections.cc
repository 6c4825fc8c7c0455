#include "prod/bolt/loop_connections.h"

#include <unistd.h>

#include <boost/asio/post.hpp>
#include <chrono>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "prod/env/os_random.h"

namespace graphdb::bolt {

// What lives on the loop for one connection.
class LoopConnections::Client final : public SessionHost, public prod::ClientService::Origin {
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

LoopConnections::LoopConnections(Server::Options options)
    : options_(std::move(options)),
      connection_options_{
          options_.site, std::chrono::nanoseconds(options_.keep_alive_interval.nanoseconds()),
          std::chrono::nanoseconds(options_.login_timeout.nanoseconds()), options_.memory} {
  if (options_.sockets == nullptr) return;
  decoder_.emplace();
  connection_options_.run_aside = [this](prod::JobThread::Job work, prod::JobThread::Job done) {
    decoder_->Add([loop = options_.loop, work = std::move(work), done = std::move(done)]() mutable {
      std::exchange(work, nullptr)();
      loop->Post("bolt.decoded", std::move(done));
    });
  };
}

// The end of a session posts handlers, which must be destroyed with this object.
LoopConnections::~LoopConnections() {
  clients_.clear();
  Stop();
}

void LoopConnections::Start() {
  if (!own_io_.has_value()) return;
  thread_ = std::thread([this] {
    const auto keeps_running = asio::make_work_guard(io_);
    io_.run();
  });
}

void LoopConnections::Stop() {
  decoder_.reset();
  options_.sockets != nullptr ? options_.sockets->Shutdown() : io_.stop();
  if (thread_.joinable()) thread_.join();
}

void LoopConnections::Add(asio::ip::tcp::socket socket, std::shared_ptr<asio::ssl::context> tls) {
  ErrorCode error;
  const asio::ip::tcp protocol = socket.local_endpoint(error).protocol();
  const int descriptor = error ? -1 : socket.release(error);
  if (error) return;
  // The socket is registered on the thread that will serve it, which may stop before that.
  auto closer = absl::MakeCleanup([descriptor] { close(descriptor); });
  ++count_;
  auto open = [this, protocol, descriptor, closer = std::move(closer),
               tls = std::move(tls)]() mutable {
    asio::ip::tcp::socket moved(io_);
    if (ErrorCode failure; moved.assign(protocol, descriptor, failure)) return void(--count_);
    std::move(closer).Cancel();
    auto stream = std::make_shared<SocketStream>(std::move(moved), std::move(tls));
    std::make_shared<Connection>(std::move(stream), connection_options_, EventsOf(++added_))
        ->Start();
  };
  // Only an event wakes a loop that is its own network thread.
  if (options_.sockets != nullptr) return options_.loop->Post("bolt.accepted", std::move(open));
  asio::post(io_, std::move(open));
}

Connection::Events LoopConnections::EventsOf(uint64_t number) {
  env::Scheduler& loop = *options_.loop;
  return {
      .opened =
          [this, &loop, number](std::shared_ptr<Connection> connection, Connection::Client client) {
            loop.Post("bolt.opened", [this, number, connection = std::move(connection),
                                      client = std::move(client)] {
              clients_.emplace(number, std::make_unique<Client>(options_, connection, client));
            });
          },
      .received =
          [this, &loop, number](std::vector<Received> messages) {
            loop.Post("bolt.received", [this, number, all = std::move(messages)]() mutable {
              Session& session = clients_.at(number)->session();
              for (Received& message : all) session.Receive(std::move(message));
              session.Advance();
            });
          },
      .noop_due =
          [this, &loop](std::shared_ptr<Connection> connection) {
            loop.Post("bolt.noop", [this, connection = std::move(connection)] {
              connection->AnswerNoopDue(!options_.is_responsive || options_.is_responsive());
            });
          },
      .closed = [this, &loop,
                 number] { loop.Post("bolt.closed", [this, number] { clients_.erase(number); }); },
      .socket_closed = [this] { --count_; }};
}

}  // namespace graphdb::bolt
