#include "core/cluster/backup/branches.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/cluster/backup/piece_reader.h"

namespace graphdb::cluster::backup {
namespace {

struct Branch {
  size_t length = 0;
  const Piece* first = nullptr;
};

// The longest branch that begins at each timestamp. Of equal ones, it is the one that ends last.
std::map<Timestamp, Branch> LongestBranches(const std::vector<Piece>& logs) {
  std::map<Timestamp, Branch> branches;
  for (auto piece = logs.rbegin(); piece != logs.rend(); ++piece) {
    const auto rest = branches.find(piece->to);
    const size_t length = 1 + (rest == branches.end() ? 0 : rest->second.length);
    Branch& longest = branches[piece->from];
    if (length > longest.length) longest = {length, &*piece};
  }
  return branches;
}

// Follows the longest branch at each fork, and goes on after each hole.
std::vector<const Piece*> LongestPath(const std::vector<Piece>& logs) {
  const std::map<Timestamp, Branch> branches = LongestBranches(logs);
  std::vector<const Piece*> path;
  std::set<Timestamp> dead_ends;
  for (const Piece& piece : logs) {
    const bool continues = !path.empty() && path.back()->to == piece.from;
    const bool is_dead = !continues && dead_ends.contains(piece.from);
    if (is_dead || branches.at(piece.from).first != &piece) {
      dead_ends.insert(piece.to);
    } else {
      path.push_back(&piece);
    }
  }
  return path;
}

}  // namespace

Task<absl::Status> DropSideBranches(env::ObjectStore& store, Chain* chain, Retry retry) {
  const std::vector<Piece>& logs = chain->logs;
  const auto same_start = [](const Piece& a, const Piece& b) { return a.from == b.from; };
  if (absl::c_adjacent_find(logs, same_start) == logs.end() ||
      GRAPHDB_MUTANT("rule-B12.one-branch")) {
    co_return absl::OkStatus();
  }
  std::map<Timestamp, std::vector<const Piece*>> by_end;
  for (const Piece& piece : logs) by_end[piece.to].push_back(&piece);
  std::vector<const Piece*> path = LongestPath(logs);
  // Two databases count from the same timestamp, so their branches may cross. Where several pieces
  // end at one timestamp, the manifest of the next one says which of them it continues.
  std::vector<Piece> kept;
  for (const Piece* piece = path.back(); piece != nullptr;) {
    kept.push_back(*piece);
    const Piece& later = kept.back();
    while (!path.empty() && path.back()->from >= later.from) path.pop_back();
    const std::vector<const Piece*>& before = by_end[later.from];
    piece = path.empty() ? nullptr : path.back();
    if (!before.empty() && !absl::c_linear_search(before, piece)) piece = before.front();
    if (before.size() < 2) continue;
    const absl::StatusOr<v1::BackupPiece> manifest = co_await ReadManifest(store, later, retry);
    if (!manifest.ok() && !IsDamage(manifest.status())) co_return manifest.status();
    for (const Piece* one : before) {
      if (manifest.ok() && one->unix_ms == manifest->predecessor().unix_ms()) piece = one;
    }
  }
  chain->logs.assign(kept.rbegin(), kept.rend());
  const auto is_no_later = [](const Piece& a, const Piece& b) { return b.from <= a.from; };
  GRAPHDB_CHECK_SIM(absl::c_adjacent_find(logs, is_no_later) == logs.end())
      << "the log still has two branches";
  co_return absl::OkStatus();
}

Task<void> DropForeignFulls(env::ObjectStore& store, Chain* chain, Retry retry) {
  if (chain->logs.empty() || GRAPHDB_MUTANT("rule-B12.own-fulls")) co_return;
  std::vector<Piece> own;
  auto log = chain->logs.begin();
  for (const Piece& full : chain->fulls) {
    while (log->to <= full.to && log + 1 != chain->logs.end()) ++log;
    const bool continued = co_await IsContinuedBy(store, full, *log, retry);
    if (continued) own.push_back(full);
  }
  if (!own.empty()) chain->fulls = std::move(own);
}

// A piece that cannot be read is reported when the restore gets to it.
Task<bool> IsContinuedBy(env::ObjectStore& store, Piece full, Piece log, Retry retry) {
  const absl::StatusOr<v1::BackupPiece> base = co_await ReadManifest(store, full, retry);
  if (!base.ok() || base->writers().empty()) co_return true;
  const absl::StatusOr<v1::BackupPiece> next = co_await ReadManifest(store, log, retry);
  co_return !next.ok() || next->writers().empty() ||
      absl::c_linear_search(next->writers(), base->writers(0));
}

}  // namespace graphdb::cluster::backup
