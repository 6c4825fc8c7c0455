#include "prod/env/stderr_queue.h"

#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <deque>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/base/check.h"
#include "prod/env/stderr_event_log.h"

namespace graphdb::prod {
namespace {

// Returns false if the output has failed.
bool WriteWholeLine(absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = write(STDERR_FILENO, bytes.data(), bytes.size());
    if (written > 0) {
      bytes.remove_prefix(static_cast<size_t>(written));
    } else if (written < 0 && errno == EAGAIN) {  // Another process has made it non-blocking.
      pollfd output{STDERR_FILENO, POLLOUT, 0};
      poll(&output, 1, -1);
    } else if (written == 0 || errno != EINTR) {
      return false;
    }
  }
  return true;
}

class StderrQueue {
 public:
  explicit StderrQueue(std::string node) : node_(std::move(node)) {}

  void Add(std::string line);
  void Flush();
  [[noreturn]] void WriteForever();
  uint64_t dropped() const { return dropped_.load(); }

 private:
  using Steady = std::chrono::steady_clock;

  static constexpr Steady::duration kWaitMax = std::chrono::milliseconds(20);
  static constexpr int kTimePerWaitedTime = 20;
  static constexpr Steady::duration kBlockedAfter = std::chrono::seconds(1);
  static constexpr Steady::duration kFlushMax = std::chrono::seconds(5);

  bool IsIdle() const { return lines_.empty() && !writing_since_.has_value(); }
  std::string Notice(uint64_t lines) const;

  const std::string node_;
  std::atomic<uint64_t> dropped_{0};
  std::mutex mutex_;  // It guards the rest, and is never held during a write.
  std::condition_variable added_;
  std::condition_variable emptied_;
  std::deque<std::string> lines_;
  size_t bytes_ = 0;
  std::optional<Steady::time_point> writing_since_;
  // A token bucket: the time that has passed since this moment has earned callers a wait.
  Steady::time_point waits_paid_until_;
};

void StderrQueue::Add(std::string line) {
  std::unique_lock<std::mutex> lock(mutex_);
  const bool keeps_up = IsIdle();
  bytes_ += line.size();
  lines_.push_back(std::move(line));
  for (; bytes_ > kStderrQueueBytesMax && lines_.size() > 1; lines_.pop_front()) {
    bytes_ -= lines_.front().size();
    ++dropped_;
  }
  added_.notify_one();
  const Steady::time_point now = Steady::now();
  if (!keeps_up || now <= waits_paid_until_) return;
  waits_paid_until_ = std::max(waits_paid_until_, now - kWaitMax * kTimePerWaitedTime);
  emptied_.wait_for(lock, (now - waits_paid_until_) / kTimePerWaitedTime,
                    [this] { return IsIdle(); });
  waits_paid_until_ += std::min(Steady::now() - now, kWaitMax) * kTimePerWaitedTime;
}

void StderrQueue::Flush() {
  std::unique_lock<std::mutex> lock(mutex_);
  const Steady::time_point end = Steady::now() + kFlushMax;
  while (!IsIdle()) {
    const Steady::time_point now = Steady::now();
    const Steady::time_point until = std::min(end, writing_since_.value_or(now) + kBlockedAfter);
    if (now >= until) return;
    emptied_.wait_until(lock, until);
  }
}

std::string StderrQueue::Notice(uint64_t lines) const {
  const std::string text =
      absl::StrCat("dropped ", lines, lines == 1 ? " line" : " lines",
                   " because standard error was blocked or failed; `graphdb-cli logs` shows a "
                   "node's latest lines");
  return StampedLogLine(absl::Now(), env::LogLevel::kWarning, LogLine(node_, "log", text));
}

void StderrQueue::WriteForever() {
  uint64_t reported = 0;
  std::unique_lock<std::mutex> lock(mutex_);
  while (true) {
    added_.wait(lock, [this] { return !lines_.empty(); });
    const std::string line = std::move(lines_.front());
    lines_.pop_front();
    bytes_ -= line.size();
    const uint64_t dropped = dropped_;
    writing_since_ = Steady::now();
    lock.unlock();
    if (dropped > reported && WriteWholeLine(Notice(dropped - reported))) reported = dropped;
    if (!WriteWholeLine(line)) ++dropped_;
    lock.lock();
    writing_since_.reset();
    if (lines_.empty()) emptied_.notify_all();
  }
}

// It is never destroyed, because threads log until the process ends.
std::atomic<StderrQueue*> started_queue{nullptr};

ssize_t WriteForStdio(void* /*cookie*/, const char* bytes, size_t size) {
  WriteToStderr(std::string(bytes, size));
  FlushStderr();
  return static_cast<ssize_t>(size);
}

}  // namespace

void StartStderrQueue(std::string node) {
  GRAPHDB_CHECK(started_queue == nullptr);
  auto* const queue = new StderrQueue(std::move(node));
  // The thread inherits this mask, so that it receives no signal that is meant for the process.
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before);
  std::thread([queue] { queue->WriteForever(); }).detach();
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  started_queue = queue;
  FILE* const stream = fopencookie(nullptr, "w", {nullptr, &WriteForStdio, nullptr, nullptr});
  GRAPHDB_CHECK(stream != nullptr);
  std::setvbuf(stream, nullptr, _IOLBF, 0);
  stderr = stream;  // The GNU C library allows this assignment.
}

void WriteToStderr(std::string line) {
  if (StderrQueue* const queue = started_queue) return queue->Add(std::move(line));
  WriteWholeLine(line);
}

void FlushStderr() {
  if (StderrQueue* const queue = started_queue) queue->Flush();
}

uint64_t StderrLinesDropped() {
  const StderrQueue* const queue = started_queue;
  return queue == nullptr ? 0 : queue->dropped();
}

}  // namespace graphdb::prod
