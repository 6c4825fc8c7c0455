#include "prod/rocks/compaction_pacer.h"

#include <algorithm>
#include <ctime>
#include <optional>
#include <thread>
#include <utility>

#include "prod/rocks/stall_watch.h"

namespace graphdb::prod {
namespace {

using std::chrono::milliseconds;
using std::chrono::nanoseconds;

// A shorter pause waits until more is owed, because each sleep costs a switch of threads.
constexpr milliseconds kPauseMin(4);
// It bounds the delay of a shutdown, and of a compaction that has just been released.
constexpr milliseconds kPauseMax(100);

nanoseconds ThreadTime() {
  timespec time = {};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + nanoseconds(time.tv_nsec);
}

}  // namespace

nanoseconds CompactionPacer::Charge() {
  thread_local std::optional<nanoseconds> charged;
  const uint64_t percent = percent_;
  const uint64_t depth = depth_;
  if (percent == 0 || depth >= kDepthReleased) {
    charged.reset();
    return {};
  }
  const nanoseconds time = ThreadTime();
  const nanoseconds used = time - std::exchange(charged, time).value_or(time);
  const auto share = static_cast<int64_t>(percent << (std::max(depth, kDepthPaced) - kDepthPaced));
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard<std::mutex> lock(mutex_);
  paid_until_ = std::min(std::max(paid_until_, now - used) + used * 100 / share, now + kPauseMax);
  return paid_until_ - now < kPauseMin ? nanoseconds() : paid_until_ - now;
}

void CompactionPacer::ChargeAndSleep() { std::this_thread::sleep_for(Charge()); }

void CompactionPacer::Request(int64_t /*bytes*/, rocksdb::Env::IOPriority priority) {
  if (priority == rocksdb::Env::IO_LOW) ChargeAndSleep();
}

// RocksDB derives the rate of its own write delays from this, and has the same default.
int64_t CompactionPacer::GetBytesPerSecond() const { return int64_t{16} << 20; }
// RocksDB would split larger reads and writes.
int64_t CompactionPacer::GetSingleBurstBytes() const { return int64_t{1} << 30; }

void CompactionPacer::Measure(rocksdb::DB& db) { SetLevel0Depth(Level0Depth(db)); }

}  // namespace graphdb::prod
