// History: request rates and latencies of the last ten minutes, for the status page.
//
// Not synchronised.
#pragma once

#include <cstddef>
#include <deque>

#include "core/env/time.h"
#include "proto/operator.pb.h"

namespace graphdb::prod {

class History {
 public:
  static constexpr Duration kPeriod = Duration::Seconds(2);
  static constexpr size_t kPointsMax = 300;

  struct Load {
    double per_second = 0;
    double p99_ms = 0;  // the upper bound of the bucket; 0 without requests
  };
  struct Point {
    Load reads;
    Load writes;
  };

  // The counts are totals since the process started.
  void Add(const v1::OperationCounts& reads, const v1::OperationCounts& writes, Duration elapsed);
  // The oldest comes first.
  const std::deque<Point>& points() const { return points_; }

 private:
  v1::OperationCounts reads_;
  v1::OperationCounts writes_;
  std::deque<Point> points_;
};

}  // namespace graphdb::prod
