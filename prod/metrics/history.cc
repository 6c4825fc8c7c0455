#include "prod/metrics/history.h"

#include <algorithm>
#include <cstdint>

namespace graphdb::prod {
namespace {

History::Load LoadBetween(const v1::OperationCounts& before, const v1::OperationCounts& now,
                          Duration elapsed) {
  const auto added = [&](int i) {
    return now.counts(i) - (i < before.counts_size() ? before.counts(i) : 0);
  };
  uint64_t total = 0;
  for (int i = 0; i < now.counts_size(); ++i) total += added(i);
  if (total == 0 || now.bounds_us().empty()) return {};
  int bucket = 0;
  for (uint64_t below = added(0); below * 100 < total * 99;) below += added(++bucket);
  return {static_cast<double>(total) * 1e3 /
              static_cast<double>(std::max<int64_t>(elapsed.milliseconds(), 1)),
          static_cast<double>(now.bounds_us(std::min(bucket, now.bounds_us_size() - 1))) / 1e3};
}

}  // namespace

void History::Add(const v1::OperationCounts& reads, const v1::OperationCounts& writes,
                  Duration elapsed) {
  points_.push_back({LoadBetween(reads_, reads, elapsed), LoadBetween(writes_, writes, elapsed)});
  if (points_.size() > kPointsMax) points_.pop_front();
  reads_ = reads;
  writes_ = writes;
}

}  // namespace graphdb::prod
