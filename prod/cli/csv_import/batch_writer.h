// BatchWriter: commits the batches of an import, with one thread and one client for each lane.
//
// A lane holds one batch in flight and one that waits. Fewer lanes send while commits are slow,
// because more work in flight would only delay the cluster's other clients. After a failure no
// further batch is sent. One thread calls the methods.
#pragma once

#include <array>
#include <bitset>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "absl/status/status.h"
#include "prod/cli/csv_import/file_set.h"
#include "prod/cli/csv_import/ledger_client.h"

namespace graphdb::cli::csv {

class BatchWriter {
 public:
  // `ledger` and the clients outlive the writer.
  BatchWriter(const Ledger* ledger, const std::array<client::Client*, kLanes>& clients);
  // Waits for the batches in flight, and drops those that wait.
  ~BatchWriter();

  // Waits until the batch's lane has room. Relationships also wait until every node is committed.
  // Both methods return the first failure, whose message names the rows if they are its cause.
  absl::Status Write(Batch batch);
  absl::Status Flush();

 private:
  bool MaySend(size_t lane) const;
  void RunLane(size_t lane, client::Client* client);

  const Ledger* const ledger_;
  Kind kind_ = Kind::kNodes;  // of the last batch
  std::mutex mutex_;
  std::condition_variable changed_;
  std::array<std::optional<Batch>, kLanes> waiting_;
  size_t uncommitted_ = 0;
  std::bitset<kLanes> in_flight_;
  size_t in_flight_max_ = 1;
  absl::Status failure_;
  std::vector<std::thread> threads_;
};

}  // namespace graphdb::cli::csv
