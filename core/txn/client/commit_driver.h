// Runs the coordinator of one commit over a ShardClient.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/txn/client/transaction_manager.h"
#include "core/txn/commit/commit_coordinator.h"

namespace graphdb::txn {

// When a transaction may no longer decide to commit.
struct CommitGuard {
  std::shared_ptr<RunControl> control;  // may be null
  std::optional<Instant> commit_by;

  absl::Status Check(Instant now) const;
};

// The coordinator lives on until the last answer is in.
Task<CommitDecision> RunCommit(ShardClient& client, v1::TxnId txn, std::vector<CommitPart> parts,
                               size_t home, std::string result, CommitOptions options,
                               CommitGuard guard = {});

}  // namespace graphdb::txn
