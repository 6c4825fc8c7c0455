#include "prod/cli/output_spool.h"

#include <pthread.h>

#include <csignal>
#include <utility>

namespace graphdb::cli {
namespace {

constexpr size_t kSpoolPieceBytes = 256u << 10;
constexpr size_t kQueuedPiecesMax = 16;

}  // namespace

OutputSpool::OutputSpool(std::function<void(absl::string_view)> print, bool outlives_reader)
    : print_(std::move(print)), thread_([this, outlives_reader] { Print(outlives_reader); }) {}

void OutputSpool::Write(absl::string_view data) {
  piece_.append(data.data(), data.size());
  if (piece_.size() >= kSpoolPieceBytes) Enqueue();
}

void OutputSpool::Enqueue() {
  std::string piece = std::exchange(piece_, {});
  std::unique_lock lock(mutex_);
  if (!status_.ok()) return;
  const auto fits = [this] { return spilled_.empty() && queued_.size() < kQueuedPiecesMax; };
  if (fits() || !spilled_.Push(piece).ok()) {
    changed_.wait(lock, fits);
    if (status_.ok()) queued_.push_back(std::move(piece));
  }
  changed_.notify_all();
}

absl::Status OutputSpool::Close(bool discard) {
  if (!thread_.joinable()) return status_;
  if (!discard) Enqueue();
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    if (discard) {
      queued_.clear();
      spilled_ = {};
    }
  }
  changed_.notify_all();
  thread_.join();
  return status_;
}

void OutputSpool::Print(bool outlives_reader) {
  sigset_t broken_pipe;
  sigset_t before;
  sigemptyset(&broken_pipe);
  if (outlives_reader) sigaddset(&broken_pipe, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &broken_pipe, &before);
  for (;;) {  // ends with Close
    std::unique_lock lock(mutex_);
    const auto has_data = [this] { return !queued_.empty() || !spilled_.empty(); };
    changed_.wait(lock, [&] { return closed_ || has_data(); });
    if (!has_data()) break;
    absl::StatusOr<std::string> piece =
        queued_.empty() ? spilled_.Pop() : std::move(queued_.front());
    if (!queued_.empty()) queued_.pop_front();
    if (!piece.ok()) {
      status_ = piece.status();
      spilled_ = {};
    }
    lock.unlock();
    changed_.notify_all();
    if (piece.ok()) print_(*piece);
  }
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace graphdb::cli
