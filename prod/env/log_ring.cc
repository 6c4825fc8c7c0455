#include "prod/env/log_ring.h"

#include <algorithm>
#include <utility>

#include "core/base/escape.h"

namespace graphdb::prod {

LogRing& LogRing::OfProcess() {
  // Never destroyed: library threads may log while the process exits.
  static LogRing* const ring = new LogRing();
  return *ring;
}

void LogRing::Add(int64_t unix_us, env::LogLevel level, absl::string_view component,
                  absl::string_view text) {
  Line line{unix_us, level, std::string(component), EscapeControl(text.substr(0, kLineBytesMax))};
  if (text.size() > kLineBytesMax) line.text += "...";
  const std::lock_guard<std::mutex> lock(mutex_);
  bytes_ += line.text.size();
  lines_.push_back(std::move(line));
  while (lines_.size() > kLinesMax || bytes_ > kBytesMax) {
    const Line& oldest = lines_.front();
    last_dropped_.at(static_cast<size_t>(oldest.level)) = Dropped{first_++, oldest.unix_us};
    bytes_ -= oldest.text.size();
    lines_.pop_front();
  }
}

LogRing::Page LogRing::Read(const Filter& filter) const {
  const std::lock_guard<std::mutex> lock(mutex_);
  Page page;
  page.next = first_ + lines_.size();
  for (auto level = static_cast<size_t>(filter.least); level < last_dropped_.size(); ++level) {
    const std::optional<Dropped>& dropped = last_dropped_[level];
    page.incomplete |= dropped.has_value() && dropped->number >= filter.from &&
                       dropped->unix_us >= filter.since_unix_us;
  }
  for (uint64_t number = std::max(filter.from, first_); number < page.next; ++number) {
    const Line& line = lines_[number - first_];
    if (line.level >= filter.least && line.unix_us >= filter.since_unix_us) {
      page.lines.push_back(line);
    }
  }
  return page;
}

}  // namespace graphdb::prod
