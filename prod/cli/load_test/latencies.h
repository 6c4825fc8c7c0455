// Latencies: a histogram of durations whose percentiles are at most 1 % too high.
//
// Thread-safe.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>

namespace graphdb::cli {

class Latencies {
 public:
  void Add(double milliseconds);
  uint64_t count() const { return count_; }
  // 0 if nothing has been added.
  double PercentileMs(uint64_t percent) const;

 private:
  // From one microsecond to more than an hour.
  static constexpr size_t kBuckets = 2300;

  std::array<std::atomic<uint64_t>, kBuckets> buckets_ = {};
  std::atomic<uint64_t> count_ = 0;
};

}  // namespace graphdb::cli
