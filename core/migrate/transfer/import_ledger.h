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

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/base/hash128.h"
#include "proto/client.pb.h"

namespace graphdb::migrate {

inline constexpr char kLedgerLabel[] = "GraphDBImport";
inline constexpr char kAbortCommand[] = "`graphdb-cli import --format=csv --abort`";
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

// How a ledger reaches the database. Each call returns once its request is settled or given up.
class LedgerClient {
 public:
  virtual ~LedgerClient() = default;
  virtual absl::StatusOr<v1::ClientResponse> Batch(v1::BatchRequest request) const = 0;
  virtual absl::StatusOr<std::vector<v1::Row>> Read(const std::string& query) const = 0;
  // Of the status that the last call has returned.
  virtual v1::ErrorReason ReasonOf(const absl::Status& status) const = 0;
};

class Ledger {
 public:
  // `files` are the names of the files without their folders.
  Ledger(const Hash128& fingerprint, uint64_t nodes, std::string name,
         std::vector<std::string> files);
  static absl::StatusOr<std::vector<Ledger>> FindUnfinished(const LedgerClient& client);

  uint64_t first_id() const { return first_id_; }
  uint64_t nodes() const { return nodes_; }
  const std::string& name() const { return name_; }
  const std::vector<std::string>& files() const { return files_; }

  absl::StatusOr<ImportState> Read(const LedgerClient& client) const;
  // Returns the state from which the import continues: kUnfinished or kFinished. A new import
  // begins only if `may_begin` agrees.
  absl::StatusOr<ImportState> Open(const LedgerClient& client,
                                   absl::FunctionRef<absl::Status()> may_begin) const;
  // Succeeds if the batch has been committed, by this call or by another process.
  absl::Status Commit(uint64_t batch, v1::BatchRequest request, const LedgerClient& client) const;
  absl::Status Finish(const LedgerClient& client) const;
  // Deletes the import's nodes with their relationships, and then the ledger. It can be repeated.
  absl::Status Remove(const LedgerClient& client) const;

 private:
  Ledger() = default;
  absl::Status Begin(const LedgerClient& client) const;
  uint64_t head_id() const { return first_id_ + nodes_; }
  uint64_t lane_id(size_t lane) const { return head_id() + 1 + lane; }

  uint64_t first_id_ = 0;
  uint64_t nodes_ = 0;
  std::string name_;
  std::vector<std::string> files_;
};

}  // namespace graphdb::migrate
