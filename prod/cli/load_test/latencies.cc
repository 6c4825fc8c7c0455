#include "prod/cli/load_test/latencies.h"

#include <algorithm>
#include <cmath>

namespace graphdb::cli {
namespace {

constexpr double kSmallestMs = 0.001;
constexpr double kGrowth = 1.01;

}  // namespace

void Latencies::Add(double milliseconds) {
  const double steps = std::log(std::max(milliseconds / kSmallestMs, 1.0)) / std::log(kGrowth);
  ++buckets_[std::min(static_cast<size_t>(std::ceil(steps)), kBuckets - 1)];
  ++count_;
}

double Latencies::PercentileMs(uint64_t percent) const {
  const uint64_t total = count_;
  uint64_t seen = 0;
  for (size_t i = 0; i < kBuckets && total > 0; ++i) {
    seen += buckets_[i];
    if (seen * 100 >= total * percent) return kSmallestMs * std::pow(kGrowth, i);
  }
  return 0;
}

}  // namespace graphdb::cli
