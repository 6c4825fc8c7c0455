// CountingClients: threads that write and read with the client library until they are stopped, and
// that notice a lost write, a repeated write, a stale read or any error.
//
// Each write is one transaction that increments the client's own counter and a shared one, and
// creates a numbered entry with a relationship. A read follows each write.
//
// The methods are for one thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "prod/client/client.h"

namespace graphdb::prod {

class CountingClients {
 public:
  static constexpr int kClients = 4;

  // The clients start at different addresses, and each may fail over to all of them.
  explicit CountingClients(const std::vector<std::string>& addresses);
  ~CountingClients() { Stop(); }

  // Waits until every client has completed `rounds` more writes and reads. Returns the first
  // anomaly that a client has seen.
  absl::Status AwaitRounds(int64_t rounds);
  void Stop();
  // After Stop: whether the database at `address` has each acknowledged write exactly once.
  absl::Status CheckStored(const std::string& address);

  int64_t acknowledged() const { return acknowledged_; }

 private:
  absl::Status Run(int number, std::vector<std::string> addresses);
  absl::Status anomaly();

  const std::unique_ptr<client::Transport> transport_;
  std::atomic<bool> stopped_ = false;
  std::atomic<int64_t> acknowledged_ = 0;
  std::atomic<int64_t> rounds_[kClients] = {};
  std::mutex mutex_;
  absl::Status anomaly_;  // guarded by mutex_
  std::vector<std::thread> threads_;
};

}  // namespace graphdb::prod
