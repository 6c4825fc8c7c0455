// What depends on the size of a transaction: its limits, and work in bounded steps.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::txn {

// Whether a commit may be cut into pieces. Otherwise it must fit one log entry per shard.
inline bool MayCut(const ShardClient& client) { return client.features().indexes; }

// The limit is `full`, or at most `one_entry` if the commit may not be cut.
inline absl::Status CheckLimit(const ShardClient& client, absl::string_view name, size_t used,
                               size_t full, size_t one_entry) {
  if (used <= std::min(full, one_entry)) return absl::OkStatus();
  const size_t limit = MayCut(client) ? full : std::min(full, one_entry);
  if (used <= limit) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("limit ", name, " (", limit, ") is exceeded; use smaller transactions"));
}

// Keeps a loop over a large transaction from holding up its node:
//
//   if (pacer.StepIsOver()) co_await pacer.Yield();
class Pacer {
 public:
  explicit Pacer(TransactionManager& manager) : manager_(manager) {}

  void AddWork(size_t units) { work_ += units; }
  // Counts one unit of work.
  bool StepIsOver() {
    if (++work_ < manager_.limits().piece_keys || !MayCut(manager_.client())) return false;
    work_ = 0;
    return true;
  }
  Task<void> Yield() { return manager_.client().Sleep(Duration()); }

 private:
  TransactionManager& manager_;
  size_t work_ = 0;  // since the last yield
};

}  // namespace graphdb::txn
