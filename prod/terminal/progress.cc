#include "prod/terminal/progress.h"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <iostream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"

namespace graphdb::terminal {
namespace {

constexpr auto kRedrawEvery = std::chrono::milliseconds(200);
constexpr char kEraseLine[] = "\r\x1b[K";
// An estimate from a smaller part of the job would be noise.
constexpr double kEstimateFromFraction = 0.001;

}  // namespace

std::string DurationText(int64_t seconds) {
  if (seconds < 60) return absl::StrCat(seconds, "s");
  if (seconds < 3600) return absl::StrFormat("%dm%02ds", seconds / 60, seconds % 60);
  if (seconds < 86400) return absl::StrFormat("%dh%02dm", seconds / 3600, seconds / 60 % 60);
  return absl::StrFormat("%dd%02dh", seconds / 86400, seconds / 3600 % 24);
}

Progress::Progress(std::string label, std::string unit)
    : Progress(std::move(label), std::move(unit), isatty(STDERR_FILENO) != 0 ? &std::cerr : nullptr,
               Clock::now()) {}

Progress::Progress(std::string label, std::string unit, std::ostream* out, Clock::time_point start)
    : label_(std::move(label)),
      unit_(std::move(unit)),
      out_(out),
      start_(start),
      drawn_at_(start) {}

std::string Progress::Amount(double count) const {
  if (unit_ == "bytes") return absl::StrFormat("%.1f MiB", count / (1 << 20));
  return absl::StrFormat("%.0f %s", count, unit_);
}

void Progress::Update(uint64_t count, std::optional<double> fraction) {
  if (out_ != nullptr) UpdateAt(Clock::now(), count, fraction);
}

void Progress::UpdateAt(Clock::time_point now, uint64_t count, std::optional<double> fraction) {
  if (out_ == nullptr || now - drawn_at_ < kRedrawEvery) return;
  drawn_at_ = now;
  const double seconds = std::chrono::duration<double>(now - start_).count();
  const bool known = fraction.has_value() && std::isfinite(*fraction);
  const double done = known ? std::clamp(*fraction, 0.0, 1.0) : 0;
  std::string line = absl::StrCat(label_, ": ", Amount(static_cast<double>(count)));
  if (known) absl::StrAppendFormat(&line, ", %.0f%%", std::floor(done * 100));
  absl::StrAppend(&line, ", ", Amount(static_cast<double>(count) / seconds), "/s");
  if (done >= kEstimateFromFraction) {
    absl::StrAppend(&line, ", ", DurationText(std::llround(seconds * (1 - done) / done)), " left");
  }
  *out_ << kEraseLine << line << std::flush;
  visible_ = true;
}

void Progress::Restart(std::string label) {
  label_ = std::move(label);
  start_ = drawn_at_ = Clock::now();
}

void Progress::Clear() {
  if (std::exchange(visible_, false)) *out_ << kEraseLine << std::flush;
}

}  // namespace graphdb::terminal
