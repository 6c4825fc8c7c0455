// Retries: repeats the requests to one target that fail for a passing reason, with growing pauses.
//
// Invariants:
//   1. The time limit counts from the first failure of a request, or from that of an earlier one if
//      no request has succeeded since. A caller that retries too therefore does not multiply it.
//   2. A pause ends soon after `stopping` has become true.
//
// Thread-safe. Run blocks.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace graphdb::backup {

// Marks an error as worth a retry, which is not to begin sooner than after `retry_after`.
absl::Status MarkTransient(absl::Status error, std::chrono::seconds retry_after = {});

// Named limit "backup.s3_retry_seconds".
struct RetryLimits {
  std::chrono::seconds at_first;  // until a request has succeeded: the address may be wrong
  std::chrono::seconds later;
};
// A node has to report a failing target, and the backup itself tries again.
inline constexpr RetryLimits kNodeRetries{std::chrono::seconds(8), std::chrono::seconds(8)};
// A restore would have to begin again.
inline constexpr RetryLimits kOfflineRetries{std::chrono::seconds(20), std::chrono::seconds(120)};

class Retries {
 public:
  using Clock = std::chrono::steady_clock;

  Retries(RetryLimits limits, std::shared_ptr<const std::atomic<bool>> stopping)
      : limits_(limits), stopping_(std::move(stopping)) {}
  virtual ~Retries() = default;

  // Returns the result of the last attempt.
  absl::StatusOr<std::string> Run(absl::FunctionRef<absl::StatusOr<std::string>()> attempt);

 private:
  struct Outage {
    Clock::time_point first_failure;
    Clock::time_point last_failure;
  };

  // Tests replace these two.
  virtual Clock::time_point Now() const { return Clock::now(); }
  virtual void Sleep(Clock::duration pause);

  // Returns the end of the retries of a request that has failed now, and first at `since`.
  Clock::time_point NoteFailure(Clock::time_point since);
  void NoteSuccess();

  const RetryLimits limits_;
  const std::shared_ptr<const std::atomic<bool>> stopping_;
  std::mutex mutex_;  // guards the rest
  bool has_succeeded_ = false;
  std::optional<Outage> outage_;
};

}  // namespace graphdb::backup
