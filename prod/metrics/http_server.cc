#include "prod/metrics/http_server.h"

#include <httplib.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::prod {
namespace {

constexpr std::string_view kLibraryVersion = CPPHTTPLIB_VERSION;
static_assert(kLibraryVersion.starts_with("0.11.") || kLibraryVersion.starts_with("0.18."),
              "BoundedServer overrides a private method of cpp-httplib 0.11 and 0.18");

constexpr int kThreads = 4;
constexpr int kConnectionsMax = 32;
constexpr size_t kRequestBytesMax = 32u << 10;
constexpr std::chrono::seconds kRequestWithin{5};
constexpr int kIdleMs = 1000;
constexpr int kWriteMs = 5000;
constexpr int kRequestsPerConnectionMax = 5;
constexpr char kText[] = "text/plain; charset=utf-8";
constexpr char kPrometheusText[] = "text/plain; version=0.0.4; charset=utf-8";

void Say(const absl::Status& status, httplib::Response* response) {
  response->status = status.ok() ? 200 : 503;
  response->set_content(status.ok() ? "ok\n" : absl::StrCat(status.message(), "\n"), kText);
}

// The library's pool queues any number of connections, and each holds a file descriptor. This one
// makes the accepting thread wait, so that further connections stay in the kernel's queue.
class BoundedPool final : public httplib::TaskQueue {
 public:
  // void in cpp-httplib 0.11. In 0.18 it says whether the connection was accepted.
  using Accepted = decltype(std::declval<httplib::TaskQueue&>().enqueue(nullptr));

  Accepted enqueue(std::function<void()> serve) override {
    std::unique_lock<std::mutex> lock(mutex_);
    ++open_;
    pool_.enqueue([this, serve = std::move(serve)] {
      serve();
      const std::lock_guard<std::mutex> served(mutex_);
      --open_;
      closed_.notify_one();
    });
    closed_.wait(lock, [this] { return open_ < kConnectionsMax; });
    return static_cast<Accepted>(true);
  }
  void shutdown() override { pool_.shutdown(); }

 private:
  std::mutex mutex_;
  std::condition_variable closed_;
  int open_ = 0;  // guarded by mutex_
  httplib::ThreadPool pool_{kThreads};
};

bool AwaitSocket(socket_t socket, short event, int64_t milliseconds) {
  pollfd wanted{.fd = socket, .events = event, .revents = 0};
  return milliseconds > 0 && poll(&wanted, 1, static_cast<int>(milliseconds)) > 0;
}

// The input of one request, which fails after kRequestBytesMax or kRequestWithin.
class BoundedStream final : public httplib::Stream {
 public:
  explicit BoundedStream(socket_t socket) : socket_(socket) {}

  bool is_readable() const override {
    const auto left = deadline_ - std::chrono::steady_clock::now();
    return AwaitSocket(socket_, POLLIN, left / std::chrono::milliseconds(1));
  }
  bool is_writable() const override { return AwaitSocket(socket_, POLLOUT, kWriteMs); }
  ssize_t read(char* data, size_t bytes) override {
    if (bytes_left_ == 0 || !is_readable()) return -1;
    const ssize_t received = recv(socket_, data, std::min(bytes, bytes_left_), 0);
    if (received > 0) bytes_left_ -= static_cast<size_t>(received);
    return received;
  }
  ssize_t write(const char* data, size_t bytes) override {
    return is_writable() ? send(socket_, data, bytes, MSG_NOSIGNAL) : -1;
  }
  // No page depends on the addresses.
  void get_remote_ip_and_port(std::string&, int&) const override {}
  void get_local_ip_and_port(std::string&, int&) const override {}
  socket_t socket() const override { return socket_; }

 private:
  const socket_t socket_;
  const std::chrono::steady_clock::time_point deadline_ =
      std::chrono::steady_clock::now() + kRequestWithin;
  size_t bytes_left_ = kRequestBytesMax;
};

// The library has no limit on the length of a line, the number of headers, a chunked or compressed
// body, or the number of ranges, each of which copies the page.
class BoundedServer final : public httplib::Server {
 public:
  BoundedServer() {
    set_pre_routing_handler([](const httplib::Request& request, httplib::Response& response) {
      if (OnlyReads(request)) return HandlerResponse::Unhandled;
      response.status = 405;
      response.set_header("Allow", "GET, HEAD");
      return HandlerResponse::Handled;
    });
  }

 private:
  static bool OnlyReads(const httplib::Request& request) {
    return request.method == "GET" || request.method == "HEAD";
  }

  // cpp-httplib 0.18 also takes the addresses of both ends.
  template <typename Self, typename... Rest>
  static bool Process(Self& self, httplib::Stream& stream, Rest&&... rest) {
    if constexpr (kLibraryVersion.starts_with("0.11.")) {
      return self.process_request(stream, rest...);
    } else {
      return self.process_request(stream, "", 0, "", 0, rest...);
    }
  }

  bool process_and_close_socket(socket_t socket) override {
    bool open = true;
    for (int left = kRequestsPerConnectionMax; open && left > 0; --left) {
      if (svr_sock_ == INVALID_SOCKET || !AwaitSocket(socket, POLLIN, kIdleMs)) break;
      BoundedStream stream(socket);
      bool closed = false;
      bool complete = false;  // nothing of the request is left unread
      const auto prepare = [&complete](httplib::Request& request) {
        request.ranges.clear();
        complete = OnlyReads(request);
      };
      open = Process(*this, stream, left == 1, closed, prepare) && complete && !closed;
    }
    shutdown(socket, SHUT_RDWR);
    close(socket);
    return true;
  }
};

}  // namespace

struct HttpServer::Impl {
  BoundedServer server;
  std::thread thread;
};

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

HttpServer::~HttpServer() {
  impl_->server.stop();
  impl_->thread.join();
}

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(const std::string& host, int port,
                                                              Pages pages) {
  auto impl = std::make_unique<Impl>();
  httplib::Server& server = impl->server;
  server.new_task_queue = [] { return new BoundedPool; };
  server.set_write_timeout(kWriteMs / 1000);
  server.set_keep_alive_timeout(kIdleMs / 1000);
  server.set_keep_alive_max_count(kRequestsPerConnectionMax);
  server.Get("/metrics",
             [metrics = pages.metrics](const httplib::Request&, httplib::Response& response) {
               const absl::StatusOr<std::string> text = metrics();
               if (text.ok()) {
                 response.set_content(*text, kPrometheusText);
               } else {
                 Say(text.status(), &response);
               }
             });
  server.Get("/healthz",
             [healthy = pages.healthy](const httplib::Request&, httplib::Response& response) {
               Say(healthy(), &response);
             });
  server.Get("/readyz",
             [ready = pages.ready](const httplib::Request&, httplib::Response& response) {
               Say(ready(), &response);
             });
  if (pages.status != nullptr) {
    server.Get("/", [status = pages.status](const httplib::Request&, httplib::Response& response) {
      response.set_header("Content-Security-Policy",
                          "default-src 'none'; style-src 'unsafe-inline'");
      response.set_header("X-Content-Type-Options", "nosniff");
      response.set_header("Cache-Control", "no-store");
      response.set_content(status(), "text/html; charset=utf-8");
    });
  }
  // The library's own default lets a second process share the port.
  server.set_socket_options([](socket_t socket) {
    const int on = 1;
    setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  });
  if (!server.bind_to_port(host, port)) {
    return absl::UnavailableError(
        absl::StrCat("metrics.listen_addr: cannot listen on ", host, ":", port));
  }
  impl->thread = std::thread([&server] { server.listen_after_bind(); });
  // stop() before the thread is that far would be lost.
  while (!server.is_running()) std::this_thread::yield();
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

}  // namespace graphdb::prod
