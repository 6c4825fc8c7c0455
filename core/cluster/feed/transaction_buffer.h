// TransactionBuffer: joins the change records of all shards into transactions, and hands these out
// in commit order.
//
// Invariant: it holds every record in (from, to()] that it was given. To stay within its size, it
// lowers to(), but never below its first transaction.
//
// Not synchronised; it may be used on a worker.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "proto/client.pb.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::feed {

std::string CursorText(absl::string_view history, Timestamp timestamp);

class TransactionBuffer {
 public:
  TransactionBuffer(std::string history, Timestamp from, Timestamp to, size_t bytes_max)
      : history_(std::move(history)), from_(from), to_(to), bytes_max_(bytes_max) {}

  Timestamp to() const { return to_; }

  void Add(const v1::ChangeRecord& record);
  // Removes the transactions through `through`, of which no record may be still to come. The last
  // batch has the cursor of that timestamp. Empty if there are none.
  absl::StatusOr<std::vector<v1::ChangeBatch>> Take(Timestamp through, size_t batch_bytes);

 private:
  struct Transaction {
    std::vector<v1::TxnWrite> writes;
    size_t bytes = 0;
  };

  const std::string history_;
  const Timestamp from_;
  Timestamp to_;
  const size_t bytes_max_;
  std::map<Timestamp, Transaction> transactions_;
  size_t bytes_ = 0;
};

}  // namespace graphdb::cluster::feed
