// Cancellation: lets one thread end the call of another.
//
// Thread-safe. It serves one call at a time.
#pragma once

#include <functional>
#include <mutex>
#include <utility>

namespace graphdb::client {

class Cancellation {
 public:
  // Ends the call in progress, and every later one until Reset.
  void Cancel() {
    const std::lock_guard<std::mutex> lock(mutex_);
    cancelled_ = true;
    if (action_) action_();
  }
  void Reset() {
    const std::lock_guard<std::mutex> lock(mutex_);
    cancelled_ = false;
  }
  bool cancelled() const {
    const std::lock_guard<std::mutex> lock(mutex_);
    return cancelled_;
  }

  // For a transport: what ends its call; null once that has ended.
  void SetAction(std::function<void()> action) {
    const std::lock_guard<std::mutex> lock(mutex_);
    action_ = std::move(action);
    if (cancelled_ && action_) action_();
  }

 private:
  mutable std::mutex mutex_;
  bool cancelled_ = false;
  std::function<void()> action_;
};

}  // namespace graphdb::client
