#include "prod/metrics/request_metrics.h"

#include <prometheus/counter.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <cmath>

#include "absl/status/status.h"

namespace graphdb::prod {

namespace {

// 20 ms and 50 ms are the latency targets of reads and writes, so both are bucket bounds.
const prometheus::Histogram::BucketBoundaries& OperationBounds() {
  static const auto* const bounds = new prometheus::Histogram::BucketBoundaries{
      0.00025, 0.0005, 0.001, 0.002, 0.003, 0.005, 0.0075, 0.01, 0.015, 0.02, 0.03,
      0.04,    0.05,   0.075, 0.1,   0.25,  0.5,   1,      2.5,  5,     10,   30};
  return *bounds;
}

struct OperationSeries {
  prometheus::Histogram& seconds;
  prometheus::Counter& errors;
};

}  // namespace

struct RequestMetrics::Impl {
  OperationSeries Series(const char* kind) {
    return {operation_seconds.Add({{"kind", kind}}, OperationBounds()),
            operation_errors.Add({{"kind", kind}})};
  }

  prometheus::Registry registry;
  prometheus::Family<prometheus::Counter>& calls =
      prometheus::BuildCounter()
          .Name("graphdb_requests_total")
          .Help("Client calls by method and status code")
          .Register(registry);
  prometheus::Family<prometheus::Histogram>& seconds =
      prometheus::BuildHistogram()
          .Name("graphdb_request_seconds")
          .Help("Duration of client calls by method")
          .Register(registry);
  const prometheus::Histogram::BucketBoundaries bounds{
      0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30};
  prometheus::Family<prometheus::Histogram>& operation_seconds =
      prometheus::BuildHistogram()
          .Name("graphdb_operation_seconds")
          .Help("Duration of statements and batches, by kind (read or write)")
          .Register(registry);
  prometheus::Family<prometheus::Counter>& operation_errors =
      prometheus::BuildCounter()
          .Name("graphdb_operation_errors_total")
          .Help("Statements and batches that failed, by kind (read or write)")
          .Register(registry);
  const OperationSeries reads = Series("read");
  const OperationSeries writes = Series("write");
};

RequestMetrics::RequestMetrics() : impl_(std::make_unique<Impl>()) {}
RequestMetrics::~RequestMetrics() = default;

void RequestMetrics::Count(const char* method, int code, int64_t microseconds) {
  const std::string name = absl::StatusCodeToString(static_cast<absl::StatusCode>(code));
  impl_->calls.Add({{"method", method}, {"code", name.empty() ? "OTHER" : name}}).Increment();
  impl_->seconds.Add({{"method", method}}, impl_->bounds)
      .Observe(static_cast<double>(microseconds) / 1e6);
}

void RequestMetrics::CountOperation(bool write, int code, int64_t microseconds) {
  const OperationSeries& series = write ? impl_->writes : impl_->reads;
  series.seconds.Observe(static_cast<double>(microseconds) / 1e6);
  if (code != 0) series.errors.Increment();
}

v1::OperationCounts RequestMetrics::Operations(bool write) const {
  const OperationSeries& series = write ? impl_->writes : impl_->reads;
  v1::OperationCounts out;
  out.set_errors(static_cast<uint64_t>(series.errors.Value()));
  const prometheus::ClientMetric collected = series.seconds.Collect();
  uint64_t below = 0;
  for (const prometheus::ClientMetric::Bucket& bucket : collected.histogram.bucket) {
    if (std::isfinite(bucket.upper_bound)) {
      out.add_bounds_us(static_cast<uint64_t>(std::llround(bucket.upper_bound * 1e6)));
    }
    out.add_counts(bucket.cumulative_count - below);
    below = bucket.cumulative_count;
  }
  return out;
}

std::string RequestMetrics::Text() const {
  return prometheus::TextSerializer().Serialize(impl_->registry.Collect());
}

}  // namespace graphdb::prod
