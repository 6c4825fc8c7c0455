#include "prod/metrics/request_metrics.h"

#include <prometheus/counter.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <cmath>
#include <map>
#include <mutex>
#include <utility>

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

struct CallSeries {
  prometheus::Counter& count;
  prometheus::Histogram& seconds;
};

}  // namespace

struct RequestMetrics::Impl {
  OperationSeries Series(const char* kind) {
    return {operation_seconds.Add({{"kind", kind}}, OperationBounds()),
            operation_errors.Add({{"kind", kind}})};
  }

  // Finding a series by its labels allocates, so each is looked up once.
  CallSeries SeriesOfCall(const char* method, int code) {
    const std::lock_guard<std::mutex> lock(mutex);
    const auto known = call_series.find({method, code});
    if (known != call_series.end()) return known->second;
    const std::string name = absl::StatusCodeToString(static_cast<absl::StatusCode>(code));
    const CallSeries series{
        calls.Add({{"method", method}, {"code", name.empty() ? "OTHER" : name}}),
        seconds.Add({{"method", method}}, bounds)};
    call_series.emplace(std::pair(method, code), series);
    return series;
  }

  std::mutex mutex;
  std::map<std::pair<std::string, int>, CallSeries> call_series;  // guarded by mutex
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
  prometheus::Registry operations;
  prometheus::Family<prometheus::Histogram>& operation_seconds =
      prometheus::BuildHistogram()
          .Name("graphdb_operation_seconds")
          .Help("Duration of statements, batches and commits, by kind (read or write)")
          .Register(operations);
  prometheus::Family<prometheus::Counter>& operation_errors =
      prometheus::BuildCounter()
          .Name("graphdb_operation_errors_total")
          .Help("Statements, batches and commits that failed, by kind (read or write)")
          .Register(operations);
  const OperationSeries reads = Series("read");
  const OperationSeries writes = Series("write");
};

RequestMetrics::RequestMetrics() : impl_(std::make_unique<Impl>()) {}
RequestMetrics::~RequestMetrics() = default;

void RequestMetrics::Count(const char* method, int code, int64_t microseconds) {
  const CallSeries series = impl_->SeriesOfCall(method, code);
  series.count.Increment();
  series.seconds.Observe(static_cast<double>(microseconds) / 1e6);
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
  return CallsText() + prometheus::TextSerializer().Serialize(impl_->operations.Collect());
}

std::string RequestMetrics::CallsText() const {
  return prometheus::TextSerializer().Serialize(impl_->registry.Collect());
}

}  // namespace graphdb::prod
