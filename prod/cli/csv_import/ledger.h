// Ledger: the progress of a CSV import, kept in the database that it writes to. It makes a resumed
// import apply every batch exactly once, however much later and from whichever machine it runs.
//
// The nodes of an import get consecutive ids in a range that follows from its fingerprint. The ids
// after them belong to nodes with the label kLedgerLabel, which exist while the import is
// unfinished: one that describes it, and one for each *lane*. Batch N belongs to lane N % kLanes.
//
// Invariants:
//   1. A lane's node counts its committed batches. A batch changes that count in its own
//      transaction, and is refused unless it is the lane's next. Lanes share no written key.
//   2. Without the lanes' nodes no batch can commit. Removing an import deletes them first.
//
// A Ledger is immutable. Its calls block, and return the client's errors.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/hash128.h"
#include "prod/client/client.h"

namespace graphdb::cli::csv {

inline constexpr char kLedgerLabel[] = "GraphDBImport";
inline constexpr size_t kLanes = 4;

struct ImportState {
  enum class Phase {
    kNew,
    kUnfinished,
    kBeingRemoved,
    kFinished,
    kFinishedAndChanged,  // some of its nodes have been deleted since
  };

  Phase phase = Phase::kNew;
  std::array<uint64_t, kLanes> committed = {};  // batches, by lane

  bool Has(uint64_t batch) const { return batch / kLanes < committed[batch % kLanes]; }
};

class Ledger {
 public:
  // `files` are the names of the files without their folders.
  Ledger(const Hash128& fingerprint, uint64_t nodes, std::string name,
         std::vector<std::string> files);
  static absl::StatusOr<std::vector<Ledger>> FindUnfinished(client::Client* client);

  uint64_t first_id() const { return first_id_; }
  uint64_t nodes() const { return nodes_; }
  const std::string& name() const { return name_; }
  const std::vector<std::string>& files() const { return files_; }

  absl::StatusOr<ImportState> Read(client::Client* client) const;
  absl::Status Begin(client::Client* client) const;
  // Succeeds if the batch has been committed, by this call or by another process.
  absl::Status Commit(uint64_t batch, v1::BatchRequest request, client::Client* client) const;
  absl::Status Finish(client::Client* client) const;
  // Deletes the import's nodes with their relationships, and then the ledger. It can be repeated.
  absl::Status Remove(client::Client* client) const;

 private:
  Ledger() = default;
  uint64_t head_id() const { return first_id_ + nodes_; }
  uint64_t lane_id(size_t lane) const { return head_id() + 1 + lane; }

  uint64_t first_id_ = 0;
  uint64_t nodes_ = 0;
  std::string name_;
  std::vector<std::string> files_;
};

}  // namespace graphdb::cli::csv
