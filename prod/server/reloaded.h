// Reloaded: a value that is read from files again when it is used, at most once a second. If the
// files are not valid, for example halfway through their replacement, the old value stays.
//
// Thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/env/event_log.h"

namespace graphdb::prod {

template <typename T>
class Reloaded {
 public:
  Reloaded(T first, std::function<absl::StatusOr<T>()> load, env::EventLog* log)
      : load_(std::move(load)), log_(log), value_(std::move(first)) {}

  T Get() {
    const std::lock_guard<std::mutex> lock(mutex_);
    const auto now = std::chrono::steady_clock::now();
    if (now - read_at_ < std::chrono::seconds(1)) return value_;
    read_at_ = now;
    absl::StatusOr<T> loaded = load_();
    if (!loaded.ok() && loaded.status() != last_) {
      log_->Log(env::LogLevel::kError, "tls",
                absl::StrCat("keeping the certificates in use: ", loaded.status().message()));
    }
    last_ = loaded.status();
    if (loaded.ok()) value_ = *std::move(loaded);
    return value_;
  }

 private:
  const std::function<absl::StatusOr<T>()> load_;
  env::EventLog* const log_;
  std::mutex mutex_;
  T value_;  // guarded by mutex_, as are the next two
  absl::Status last_;
  std::chrono::steady_clock::time_point read_at_ = std::chrono::steady_clock::now();
};

}  // namespace graphdb::prod
