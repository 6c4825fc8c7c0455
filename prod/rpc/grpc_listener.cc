#include "prod/rpc/grpc_listener.h"

#include <grpc/support/log.h>
#include <grpcpp/server_builder.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <climits>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "prod/rpc/grpc_version.h"

namespace graphdb::prod {
namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kRecountAfter = std::chrono::milliseconds(100);
constexpr auto kRetryAfter = std::chrono::milliseconds(50);
constexpr auto kLogEvery = std::chrono::minutes(1);
constexpr int kSilentSeconds = 1;  // A connection that has sent nothing is accepted after this.

bool SetOption(int descriptor, int level, int option, int value) {
  return setsockopt(descriptor, level, option, &value, sizeof(value)) == 0;
}

absl::StatusOr<int> ListenAt(const addrinfo& address) {
  const int descriptor = socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  // The kernel lowers the backlog to net.core.somaxconn.
  if (descriptor >= 0 && SetOption(descriptor, SOL_SOCKET, SO_REUSEADDR, 1) &&
      (address.ai_family != AF_INET6 || SetOption(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, 0)) &&
      bind(descriptor, address.ai_addr, address.ai_addrlen) == 0 &&
      listen(descriptor, INT_MAX) == 0) {
    return descriptor;
  }
  const std::string cause = std::generic_category().message(errno);
  if (descriptor >= 0) close(descriptor);
  return absl::UnavailableError(cause);
}

// One usable address is enough: `localhost` has an IPv6 address even where IPv6 is turned off.
absl::StatusOr<std::vector<int>> ListenOnHost(const std::string& host, int port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host.c_str(), absl::StrCat(port).c_str(), &hints, &found);
  if (error != 0) return absl::UnavailableError(gai_strerror(error));
  std::vector<int> sockets;
  absl::Status failure;
  for (const addrinfo* address = found; address != nullptr; address = address->ai_next) {
    const absl::StatusOr<int> descriptor = ListenAt(*address);
    if (descriptor.ok()) sockets.push_back(*descriptor);
    failure.Update(descriptor.status());
  }
  freeaddrinfo(found);
  if (sockets.empty()) return failure;
  return sockets;
}

absl::StatusOr<std::vector<int>> Listen(absl::string_view host, int port) {
  host = absl::StripSuffix(absl::StripPrefix(host, "["), "]");
  if (host != "0.0.0.0" && host != "::") return ListenOnHost(std::string(host), port);
  const absl::StatusOr<std::vector<int>> both_families = ListenOnHost("::", port);
  return both_families.ok() ? both_families : ListenOnHost("0.0.0.0", port);
}

// gRPC does not report closed connections, so they are found by their descriptors. Thread-safe.
class OpenConnections {
 public:
  // Returns false, and adds nothing, if `limit` connections are open.
  bool TryAdd(int descriptor, size_t limit) {
    const Clock::time_point now = Clock::now();
    const std::lock_guard<std::mutex> lock(mutex_);
    open_.erase(descriptor);
    if (open_.size() >= limit && now >= recount_at_) {
      std::erase_if(open_,
                    [](const auto& known) { return SocketInode(known.first) != known.second; });
      if (open_.size() >= limit) recount_at_ = now + kRecountAfter;
    }
    if (open_.size() >= limit) return false;
    open_[descriptor] = SocketInode(descriptor);
    return true;
  }

 private:
  std::mutex mutex_;
  std::map<int, ino_t> open_;     // guarded by mutex_
  Clock::time_point recount_at_;  // guarded by mutex_
};

// Logs one message a minute at most.
class RareWarning {
 public:
  void Log(const std::string& text) {
    const Clock::time_point now = Clock::now();
    if (now < next_) return;
    next_ = now + kLogEvery;
    gpr_log(GPR_ERROR, "%s", text.c_str());
  }

 private:
  Clock::time_point next_;
};

}  // namespace

class GrpcListener::Impl {
 public:
  Impl(Options options, int port, std::vector<int> sockets, const std::vector<Server>& servers)
      : options_(std::move(options)), port_(port), sockets_(std::move(sockets)) {
    for (const Server& server : servers) {
      takers_.push_back(
          {server.builder->experimental().AddExternalConnectionAcceptor(
               grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD,
               server.credentials),
           server.on_spent});
    }
  }

  void Start() {
    for (const int socket : sockets_) {
      if (options_.divert) (void)SetOption(socket, IPPROTO_TCP, TCP_DEFER_ACCEPT, kSilentSeconds);
      threads_.emplace_back([this, socket] { AcceptFrom(socket); });
    }
  }

  void Stop() {
    stopping_ = true;
    for (const int socket : sockets_) shutdown(socket, SHUT_RDWR);  // interrupts accept4
    threads_.clear();
    for (const int socket : std::exchange(sockets_, {})) close(socket);
  }

  int port() const { return port_; }

 private:
  struct Taker {
    std::unique_ptr<grpc::experimental::ExternalConnectionAcceptor> acceptor;
    ReadMeter::OnSpent on_spent;
  };

  size_t Limit() const {
    rlimit files{RLIM_INFINITY, RLIM_INFINITY};
    getrlimit(RLIMIT_NOFILE, &files);
    return std::min<size_t>(options_.connections_max, files.rlim_cur / options_.files_share);
  }

  void AcceptFrom(int socket) {
    RareWarning failures;
    RareWarning refusals;
    while (!stopping_) {
      const int connection = accept4(socket, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (connection < 0) {
        const int error = errno;
        if (stopping_ || error == EINTR || error == ECONNABORTED) continue;
        failures.Log(absl::StrCat("cannot accept connections on ", options_.address, ": ",
                                  std::generic_category().message(error), "; retrying"));
        std::this_thread::sleep_for(kRetryAfter);
      } else if (const size_t limit = Limit(); open_.TryAdd(connection, limit)) {
        HandOver(socket, connection);
      } else {
        close(connection);
        refusals.Log(absl::StrCat("refusing connections: ", options_.address,
                                  " has reached its limit of ", limit));
      }
    }
  }

  void HandOver(int socket, int connection) {
    (void)SetOption(connection, IPPROTO_TCP, TCP_NODELAY, 1);
    (void)SetOption(connection, IPPROTO_TCP, TCP_USER_TIMEOUT, options_.unacknowledged_ms_max);
    if (options_.divert && options_.divert(connection)) return;
    const Taker& taker = takers_[handed_over_++ % takers_.size()];
    if (taker.on_spent) ReadMeter::Attach(connection, port_, taker.on_spent);
    grpc::experimental::ExternalConnectionAcceptor::NewConnectionParameters parameters;
    parameters.listener_fd = socket;
    parameters.fd = connection;
    taker.acceptor->HandleNewConnection(&parameters);
  }

  const Options options_;
  const int port_;
  std::vector<int> sockets_;
  std::vector<Taker> takers_;
  std::atomic<size_t> handed_over_ = 0;
  OpenConnections open_;
  std::atomic<bool> stopping_ = false;
  std::vector<std::jthread> threads_;
};

absl::StatusOr<std::unique_ptr<GrpcListener>> GrpcListener::Open(
    Options options, const std::vector<Server>& servers) {
  const absl::string_view address = options.address;
  const size_t colon = address.rfind(':');
  int port = 0;
  if (colon == absl::string_view::npos || !absl::SimpleAtoi(address.substr(colon + 1), &port)) {
    return absl::InvalidArgumentError("expected HOST:PORT");
  }
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<int> sockets, Listen(address.substr(0, colon), port));
  return std::unique_ptr<GrpcListener>(new GrpcListener(
      std::make_unique<Impl>(std::move(options), port, std::move(sockets), servers)));
}

GrpcListener::GrpcListener(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
GrpcListener::~GrpcListener() { Stop(); }

void GrpcListener::Start() { impl_->Start(); }
void GrpcListener::Stop() { impl_->Stop(); }
int GrpcListener::port() const { return impl_->port(); }

}  // namespace graphdb::prod
