#include "prod/backup/retries.h"

#include <algorithm>
#include <cstdint>
#include <random>
#include <thread>

#include "absl/strings/cord.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace graphdb::backup {
namespace {

constexpr absl::string_view kRetryAfterPayload = "graphdb/retry-after-seconds";
constexpr std::chrono::milliseconds kRetryPauseFirst{100};
constexpr std::chrono::milliseconds kRetryPauseMax{5000};
constexpr std::chrono::seconds kRetryAfterMax{60};
constexpr std::chrono::milliseconds kStopCheckEvery{20};

// Unset unless the status is a transient error.
std::optional<std::chrono::seconds> RetryAfterOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kRetryAfterPayload);
  int64_t seconds = 0;
  if (!payload.has_value() || !absl::SimpleAtoi(std::string(*payload), &seconds))
    return std::nullopt;
  return std::chrono::seconds(seconds);
}

// Between half of `pause` and all of it, so that nodes which failed together do not retry together.
std::chrono::milliseconds Jittered(std::chrono::milliseconds pause) {
  std::random_device random;
  return std::chrono::milliseconds(
      std::uniform_int_distribution<int64_t>(pause.count() / 2, pause.count())(random));
}

}  // namespace

absl::Status MarkTransient(absl::Status error, std::chrono::seconds retry_after) {
  retry_after = std::clamp(retry_after, std::chrono::seconds(0), kRetryAfterMax);
  error.SetPayload(kRetryAfterPayload, absl::Cord(absl::StrCat(retry_after.count())));
  return error;
}

absl::StatusOr<std::string> Retries::Run(absl::FunctionRef<absl::StatusOr<std::string>()> attempt) {
  std::optional<Clock::time_point> since;
  // Ends with the time limit.
  for (auto pause = kRetryPauseFirst;; pause = std::min(pause * 2, kRetryPauseMax)) {
    absl::StatusOr<std::string> result = attempt();
    if (result.ok() || absl::IsNotFound(result.status())) NoteSuccess();
    const std::optional<std::chrono::seconds> retry_after = RetryAfterOf(result.status());
    if (!retry_after.has_value()) return result;
    if (!since.has_value()) since = Now();
    const Clock::time_point end = NoteFailure(*since);
    const Clock::duration left = end - Now();
    if (left <= Clock::duration::zero()) return result;
    const Clock::duration own = std::min<Clock::duration>(Jittered(pause), left);
    Sleep(std::max<Clock::duration>(own, *retry_after));
    if (*stopping_) return result;
  }
}

void Retries::Sleep(Clock::duration pause) {
  const Clock::time_point end = Now() + pause;
  while (!*stopping_ && Now() < end)
    std::this_thread::sleep_until(std::min(end, Now() + kStopCheckEvery));
}

Retries::Clock::time_point Retries::NoteFailure(Clock::time_point since) {
  const std::lock_guard<std::mutex> lock(mutex_);
  const Clock::time_point now = Now();
  const std::chrono::seconds limit = has_succeeded_ ? limits_.later : limits_.at_first;
  // After so long without a request, nothing is known about the target.
  if (!outage_.has_value() || now - outage_->last_failure > limit) outage_ = Outage{now, now};
  outage_->last_failure = now;
  return std::min(since, outage_->first_failure) + limit;
}

void Retries::NoteSuccess() {
  const std::lock_guard<std::mutex> lock(mutex_);
  has_succeeded_ = true;
  outage_.reset();
}

}  // namespace graphdb::backup
