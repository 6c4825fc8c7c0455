#include "core/cluster/backup/branches.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/piece_reader.h"

namespace graphdb::cluster::backup {
namespace {

constexpr size_t kNoPiece = ~size_t{0};

// The place of a piece of the log on its branch.
struct Link {
  size_t predecessor = kNoPiece;
  size_t length = 1;  // of the branch up to this piece
};

// Two databases count from the same timestamp, so their branches may cross. Where several pieces
// end at one timestamp, the manifest of the next one says which of them it continues.
Task<absl::StatusOr<size_t>> NamedPredecessor(env::ObjectStore& store,
                                              const std::vector<Piece>& logs, size_t next,
                                              std::vector<size_t> candidates, Retry retry) {
  const absl::StatusOr<v1::BackupPiece> manifest = co_await ReadManifest(store, logs[next], retry);
  if (!manifest.ok() && !IsDamage(manifest.status())) co_return manifest.status();
  for (const size_t one : candidates) {
    if (manifest.ok() && logs[one].unix_ms == manifest->predecessor().unix_ms()) co_return one;
  }
  co_return kNoPiece;
}

}  // namespace

Task<absl::Status> DropSideBranches(env::ObjectStore& store, Chain* chain, Retry retry) {
  const std::vector<Piece>& logs = chain->logs;
  const auto same_start = [](const Piece& a, const Piece& b) { return a.from == b.from; };
  if (absl::c_adjacent_find(logs, same_start) == logs.end() ||
      GRAPHDB_MUTANT("rule-B12.one-branch")) {
    co_return absl::OkStatus();
  }
  std::vector<Link> links(logs.size());
  // Of two branches of equal length, the one that ends later counts as longer.
  const auto is_shorter = [&](size_t a, size_t b) {
    return std::tuple(links[a].length, logs[a].to, a) < std::tuple(links[b].length, logs[b].to, b);
  };
  std::map<Timestamp, std::vector<size_t>> by_end;
  size_t longest = kNoPiece;
  size_t longest_before = kNoPiece;  // among the pieces that begin earlier than the present one
  for (size_t i = 0; i < logs.size(); ++i) {
    if (i > 0 && !same_start(logs[i - 1], logs[i])) longest_before = longest;
    const std::vector<size_t>& before = by_end[logs[i].from];
    // After a hole, the log goes on from the longest branch.
    size_t predecessor = before.empty() ? longest_before : *absl::c_max_element(before, is_shorter);
    if (before.size() > 1 && !GRAPHDB_MUTANT("rule-B12.branches-cross")) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const size_t named,
                                  co_await NamedPredecessor(store, logs, i, before, retry));
      if (named != kNoPiece) predecessor = named;
    }
    if (predecessor != kNoPiece) links[i] = {predecessor, links[predecessor].length + 1};
    if (logs[i].from < logs[i].to) by_end[logs[i].to].push_back(i);
    if (longest == kNoPiece || is_shorter(longest, i)) longest = i;
  }
  std::vector<Piece> kept;
  for (size_t i = longest; i != kNoPiece; i = links[i].predecessor) kept.push_back(logs[i]);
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
