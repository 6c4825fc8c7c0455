#include "prod/metrics/http_server.h"

#include <httplib.h>

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::prod {
namespace {

constexpr int kThreads = 4;
constexpr int kConnectionsMax = 32;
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
  void enqueue(std::function<void()> serve) override {
    std::unique_lock<std::mutex> lock(mutex_);
    ++open_;
    pool_.enqueue([this, serve = std::move(serve)] {
      serve();
      const std::lock_guard<std::mutex> served(mutex_);
      --open_;
      closed_.notify_one();
    });
    closed_.wait(lock, [this] { return open_ < kConnectionsMax; });
  }
  void shutdown() override { pool_.shutdown(); }

 private:
  std::mutex mutex_;
  std::condition_variable closed_;
  int open_ = 0;  // guarded by mutex_
  httplib::ThreadPool pool_{kThreads};
};

}  // namespace

struct HttpServer::Impl {
  httplib::Server server;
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
  server.set_payload_max_length(64 << 10);
  server.set_read_timeout(5);
  server.set_write_timeout(5);
  server.set_keep_alive_timeout(1);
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
