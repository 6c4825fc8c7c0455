#include "prod/rpc/loop_sockets.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <utility>

#include "core/base/check.h"
#include "prod/rpc/grpc_version.h"

namespace graphdb::prod {
namespace {

namespace asio = boost::asio;

constexpr std::chrono::milliseconds kRunFor{4};
// gRPC's events carry pointers, which never have this bit.
constexpr uint64_t kForeignEvent = uint64_t{1} << 63;

struct Attachments {
  std::mutex mutex;
  std::map<uint64_t, std::function<void()>> wakes;  // by event; guarded by mutex
  uint64_t last_event = kForeignEvent;              // guarded by mutex
  std::atomic<int> grpc_descriptor = -1;            // gRPC has one set for the whole process
};

// It is never destroyed, because gRPC's threads may poll while the process exits.
Attachments& Attached() {
  static auto* const attachments = new Attachments;
  return *attachments;
}

int& LastPolledOnThisThread() {
  thread_local int descriptor = -1;
  return descriptor;
}

// Returns -1 if `poll` has not called epoll_wait.
int DescriptorPolledBy(absl::FunctionRef<void()> poll) {
  LastPolledOnThisThread() = -1;
  poll();
  return LastPolledOnThisThread();
}

// Returns the number of events that are left.
int TakeForeignEvents(epoll_event* events, int count) {
  Attachments& attached = Attached();
  int kept = 0;
  for (int i = 0; i < count; ++i) {
    const uint64_t event = events[i].data.u64;
    if ((event & kForeignEvent) == 0) {
      events[kept++] = events[i];
      continue;
    }
    const std::lock_guard<std::mutex> lock(attached.mutex);
    if (const auto found = attached.wakes.find(event); found != attached.wakes.end()) {
      found->second();
    }
  }
  return kept;
}

}  // namespace

class LoopSockets::Context : public asio::io_context {
 public:
  Context() : asio::io_context(1) {}
  using asio::io_context::shutdown;

  const asio::executor_work_guard<executor_type> work{get_executor()};

  int OwnDescriptor() {
    const asio::steady_timer creates_the_reactor(*this);
    return DescriptorPolledBy([this] { poll(); });
  }

  uint64_t event = 0;  // after Attach
  // After Standalone: Asio's descriptor, and that of Interrupt.
  std::array<pollfd, 2> awaited{{{-1, POLLIN, 0}, {-1, POLLIN, 0}}};
};

LoopSockets::LoopSockets() : context_(std::make_unique<Context>()) {}

std::unique_ptr<LoopSockets> LoopSockets::Attach(absl::FunctionRef<void()> poll_grpc,
                                                 std::function<void()> wake) {
  std::unique_ptr<LoopSockets> sockets(new LoopSockets);
  Context& context = *sockets->context_;
  const int own = context.OwnDescriptor();
  const int polled = DescriptorPolledBy(poll_grpc);
  Attachments& attached = Attached();
  const std::lock_guard<std::mutex> lock(attached.mutex);
  // gRPC lets only one thread poll, which may be that of another loop.
  if (polled >= 0 || attached.wakes.empty()) attached.grpc_descriptor = polled;
  epoll_event event{.events = EPOLLIN | EPOLLET, .data = {.u64 = ++attached.last_event}};
  if (epoll_ctl(attached.grpc_descriptor, EPOLL_CTL_ADD, own, &event) != 0) return nullptr;
  context.event = attached.last_event;
  attached.wakes[context.event] = std::move(wake);
  return sockets;
}

std::unique_ptr<LoopSockets> LoopSockets::Standalone() {
  std::unique_ptr<LoopSockets> sockets(new LoopSockets);
  auto& [own, interrupter] = sockets->context_->awaited;
  own.fd = sockets->context_->OwnDescriptor();
  interrupter.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  GRAPHDB_CHECK(own.fd >= 0 && interrupter.fd >= 0) << "cannot wait for sockets";
  return sockets;
}

void LoopSockets::Wait(std::optional<Duration> limit) {
  constexpr int64_t kSecond = 1'000'000'000;
  const int64_t ns = limit.value_or(Duration()).nanoseconds();
  const timespec timeout{ns / kSecond, ns % kSecond};
  std::array<pollfd, 2> awaited = context_->awaited;
  (void)ppoll(awaited.data(), awaited.size(), limit.has_value() ? &timeout : nullptr, nullptr);
  eventfd_t calls = 0;
  if (awaited[1].revents != 0) (void)eventfd_read(awaited[1].fd, &calls);
}

void LoopSockets::Interrupt() { (void)eventfd_write(context_->awaited[1].fd, 1); }

// Closing Asio's descriptor removes it from gRPC's set.
LoopSockets::~LoopSockets() {
  if (context_->awaited[1].fd >= 0) close(context_->awaited[1].fd);
  if (context_->event == 0) return;
  const std::lock_guard<std::mutex> lock(Attached().mutex);
  Attached().wakes.erase(context_->event);
}

asio::io_context& LoopSockets::context() { return *context_; }

bool LoopSockets::RunReady() {
  if (context_->poll_one() == 0) return false;
  const auto end = std::chrono::steady_clock::now() + kRunFor;
  while (context_->poll_one() > 0 && std::chrono::steady_clock::now() < end) {
  }
  return true;
}

bool LoopSockets::IsRunningHandler() const {
  return context_->get_executor().running_in_this_thread();
}

void LoopSockets::Shutdown() {
  context_->stop();
  context_->shutdown();
}

}  // namespace graphdb::prod

// NOLINTNEXTLINE(readability-*): it replaces the function of the C library.
extern "C" int epoll_wait(int descriptor, epoll_event* events, int capacity, int timeout_ms) {
  graphdb::prod::LastPolledOnThisThread() = descriptor;
  const int count = static_cast<int>(
      syscall(SYS_epoll_pwait, descriptor, events, capacity, timeout_ms, nullptr, 0));
  if (count <= 0 || descriptor != graphdb::prod::Attached().grpc_descriptor) return count;
  return graphdb::prod::TakeForeignEvents(events, count);
}
