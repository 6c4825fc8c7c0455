// CompactionPacer: keeps compactions within the node's budget for background work (rule W6). It
// takes the place of RocksDB's rate limiter, but counts processor time instead of bytes.
//
// Each file by which level 0 is deeper than kDepthPaced doubles the share, and there is no limit at
// kDepthReleased, so the pacing never causes a write stall. Flushes are not paced.
//
// Private to this package. Thread-safe.
#pragma once

#include <rocksdb/listener.h>
#include <rocksdb/rate_limiter.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>

namespace graphdb::prod {

class CompactionPacer final : public rocksdb::RateLimiter, public rocksdb::EventListener {
 public:
  static constexpr uint64_t kDepthPaced = 6;
  static constexpr uint64_t kDepthReleased = 12;

  CompactionPacer() : RateLimiter(Mode::kAllIo) {}

  // As env::KvEngine::LimitBackgroundWork.
  void SetShare(uint32_t percent) { percent_ = percent; }
  void SetLevel0Depth(uint64_t depth) { depth_ = depth; }
  // Charges the processor time that this thread has used since its last call, and returns for how
  // long the thread should sleep.
  std::chrono::nanoseconds Charge();
  void ChargeAndSleep();

  // RateLimiter
  using RateLimiter::Request;
  void Request(int64_t bytes, rocksdb::Env::IOPriority priority) override;
  void SetBytesPerSecond(int64_t) override {}
  int64_t GetBytesPerSecond() const override;
  int64_t GetSingleBurstBytes() const override;
  int64_t GetTotalBytesThrough(rocksdb::Env::IOPriority) const override { return 0; }
  int64_t GetTotalRequests(rocksdb::Env::IOPriority) const override { return 0; }

  // EventListener
  void OnFlushCompleted(rocksdb::DB* db, const rocksdb::FlushJobInfo&) override { Measure(*db); }
  void OnCompactionCompleted(rocksdb::DB* db, const rocksdb::CompactionJobInfo&) override {
    Measure(*db);
  }
  void OnExternalFileIngested(rocksdb::DB* db, const rocksdb::ExternalFileIngestionInfo&) override {
    Measure(*db);
  }
  void Measure(rocksdb::DB& db);

 private:
  std::atomic<uint32_t> percent_{0};
  std::atomic<uint64_t> depth_{0};
  std::mutex mutex_;
  std::chrono::steady_clock::time_point paid_until_;  // guarded by mutex_
};

}  // namespace graphdb::prod
