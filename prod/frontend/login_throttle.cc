#include "prod/frontend/login_throttle.h"

#include <algorithm>

namespace graphdb::prod {

Duration LoginThrottle::Pause(const Key& key, Instant now) const {
  const auto found = records_.find(key);
  if (found == records_.end()) return {};
  const Record& record = found->second;
  if (record.guesses < kFreeGuesses) return {};
  const uint32_t doublings = std::min<uint32_t>(record.guesses - kFreeGuesses, 16);
  const Duration pause = std::min(Duration::Seconds(int64_t{1} << doublings), kPauseMax);
  return std::max(record.last + pause - now, Duration());
}

void LoginThrottle::ForgetIfOld(const Key& key, Instant now) {
  const auto found = records_.find(key);
  if (found != records_.end() && now - found->second.last >= kForgottenAfter) records_.erase(found);
}

bool LoginThrottle::Repeats(const Key& key, const std::string& guess) const {
  const auto found = records_.find(key);
  return found != records_.end() && found->second.last_wrong == guess;
}

void LoginThrottle::Begin(const Key& key, Instant now) {
  if (records_.size() >= kKeysMax && !records_.contains(key)) {
    const auto older = [](const auto& a, const auto& b) { return a.second.last < b.second.last; };
    records_.erase(std::min_element(records_.begin(), records_.end(), older));
  }
  Record& record = records_[key];
  ++record.guesses;
  record.last = now;
}

void LoginThrottle::End(const Key& key, const std::string& guess, bool right) {
  const auto found = records_.find(key);
  if (found == records_.end()) return;
  // A success does not clear the failures: someone else on the host may be guessing.
  if (!right) {
    found->second.last_wrong = guess;
  } else if (--found->second.guesses == 0) {
    records_.erase(found);
  } else {
    found->second.last =
        found->second.last + (Duration() - kPauseMax);  // The guess began no pause after all.
  }
}

}  // namespace graphdb::prod
