#include "core/cluster/backup/inventory.h"

#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/piece_reader.h"
#include "core/cluster/backup/route.h"

namespace graphdb::cluster::backup {
namespace {

bool IsLeftOut(const InventoryOptions& options, const Piece& piece) {
  return options.is_expired != nullptr && options.is_expired(piece.history, piece.full, piece.to);
}

// A hole no longer matters when the moments before it have been pruned.
bool IsKept(const v1::BackupNote& note, const std::vector<Piece>& pieces) {
  return absl::c_any_of(pieces, [&note](const Piece& piece) {
    return piece.history == note.history() &&
           (piece.full ? piece.to : piece.from).value() <= note.timestamp();
  });
}

void Describe(const Chain& chain, v1::BackupInventory* inventory) {
  for (const Stretch& stretch : StretchesOf(chain)) {
    v1::BackupRange& range = *inventory->add_ranges();
    range.set_history(stretch.full.history);
    *range.mutable_first() = stretch.full.End();
    *range.mutable_last() = stretch.last().End();
    if (!stretch.hole.ok()) AddProblem(stretch.hole.message(), inventory);
  }
  for (const Piece& full : chain.fulls) {
    v1::BackupSnapshot& snapshot = *inventory->add_snapshots();
    snapshot.set_history(full.history);
    *snapshot.mutable_moment() = full.End();
    snapshot.set_bytes(full.bytes);
  }
}

}  // namespace

Task<absl::Status> VerifyPieces(env::ObjectStore& store, const InventoryOptions& options,
                                const std::vector<Piece>& pieces, v1::BackupInventory* inventory) {
  PieceReader reader(store, options.workers, pieces, options.retry);
  while (!reader.done()) {
    const Piece& piece = pieces[reader.position()];
    const absl::Status status = (co_await reader.Next()).status();
    if (IsDamage(status)) {
      if (options.refresh != nullptr) GRAPHDB_CO_RETURN_IF_ERROR(co_await options.refresh());
      if (!IsLeftOut(options, piece)) {
        AddProblem(status.message(), inventory);
        if (options.on_fault != nullptr) options.on_fault({piece, std::string(status.message())});
      }
      reader.SkipPiece();
    } else if (!status.ok()) {
      co_return status;
    }
    inventory->set_pieces_verified(reader.position());
    if (options.on_progress == nullptr) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await options.on_progress(*inventory));
  }
  co_return absl::OkStatus();
}

void AddProblem(absl::string_view problem, v1::BackupInventory* inventory) {
  inventory->set_problem_count(inventory->problem_count() + 1);
  if (inventory->problems_size() < kProblemsMax) inventory->add_problems(std::string(problem));
}

void AddHole(const std::string& hole, v1::BackupInventory* inventory) {
  if (inventory->holes_size() < kProblemsMax && !absl::c_linear_search(inventory->holes(), hole)) {
    inventory->add_holes(hole);
  }
}

Task<absl::StatusOr<v1::BackupInventory>> TakeInventory(env::ObjectStore& store,
                                                        InventoryOptions options) {
  Notes notes;
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<Chain> chains,
                              co_await ListChains(store, options.retry, options.history, &notes));
  if (options.refresh != nullptr) GRAPHDB_CO_RETURN_IF_ERROR(co_await options.refresh());
  v1::BackupInventory inventory;
  std::vector<Piece> all;
  for (Chain& chain : chains) {
    for (std::vector<Piece>* const pieces : {&chain.fulls, &chain.logs}) {
      std::erase_if(*pieces, [&options](const Piece& piece) { return IsLeftOut(options, piece); });
      all.insert(all.end(), pieces->begin(), pieces->end());
    }
    Describe(chain, &inventory);
  }
  for (const v1::BackupNote& note : notes) {
    if (!IsHole(note) || !IsKept(note, all)) continue;
    AddHole(HoleText(note), &inventory);
    if (note.kind() == v1::BackupNote::FORKED) AddProblem(HoleText(note), &inventory);
  }
  inventory.set_pieces(all.size());
  for (const Piece& piece : all) inventory.set_bytes(inventory.bytes() + piece.bytes);
  if (options.verify)
    GRAPHDB_CO_RETURN_IF_ERROR(co_await VerifyPieces(store, options, all, &inventory));
  co_return inventory;
}

}  // namespace graphdb::cluster::backup
