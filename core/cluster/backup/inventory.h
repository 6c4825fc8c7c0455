// What `backup list` and `backup verify` report about a target.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/cluster/backup/listing.h"
#include "core/cluster/backup/piece.h"
#include "core/env/object_store.h"
#include "core/env/task.h"
#include "core/env/workers.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::backup {

// Named limit "backup.problems_max".
inline constexpr int kProblemsMax = 100;

struct InventoryOptions {
  bool verify = false;  // read every piece
  env::Workers* workers = nullptr;
  // Whether a piece that ends at this timestamp may be removed at any moment. It is left out.
  std::function<bool(const std::string& history, bool full, Timestamp to)> is_expired = nullptr;
  // Brings is_expired up to date. Called after the listing, and before a piece is called missing.
  std::function<Task<absl::Status>()> refresh = nullptr;
  // Called after each object that was read. An error ends the verification.
  std::function<Task<absl::Status>(const v1::BackupInventory&)> on_progress = nullptr;
  // Called for each piece that cannot be read.
  std::function<void(Fault)> on_fault = nullptr;
  Retry retry = nullptr;
  std::string history = {};  // if it is not empty, the others are left out
};

// Fails only if the target cannot be read. What is wrong with its content is in the result.
Task<absl::StatusOr<v1::BackupInventory>> TakeInventory(env::ObjectStore& store,
                                                        InventoryOptions options);

// Reads the pieces, and adds their problems to `inventory`.
Task<absl::Status> VerifyPieces(env::ObjectStore& store, const InventoryOptions& options,
                                const std::vector<Piece>& pieces, v1::BackupInventory* inventory);

void AddProblem(absl::string_view problem, v1::BackupInventory* inventory);
void AddHole(const std::string& hole, v1::BackupInventory* inventory);

}  // namespace graphdb::cluster::backup
