#include "core/cluster/backup/route.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/piece_reader.h"
#include "core/shard/time_marks.h"

namespace graphdb::cluster::backup {
namespace {

constexpr size_t kRangesShownMax = 8;

// A stretch, and the chain that it belongs to.
struct Candidate {
  const Chain* chain = nullptr;
  Stretch stretch;
};

// A note sorts after the chains of its history.
void ApplyNote(const v1::BackupNote& note, std::vector<Chain>* chains) {
  for (Chain& chain : *chains) {
    const Piece& piece = (chain.logs.empty() ? chain.fulls : chain.logs).back();
    if (EndsChain(note) && piece.history == note.history() &&
        piece.chain.value() <= note.timestamp()) {
      chain.moved = true;
    }
  }
}

void AddObject(const env::ObjectPage::Object& object, std::vector<Chain>* chains, Notes* notes) {
  if (const std::optional<v1::BackupNote> note = ParseNote(object.name)) {
    if (notes != nullptr) AddNote(*note, notes);
    return ApplyNote(*note, chains);
  }
  std::optional<PieceObject> parsed = ParseObjectName(object.name);
  if (!parsed.has_value()) return;
  Piece& piece = parsed->piece;
  Piece* previous = nullptr;
  if (!chains->empty()) {
    previous = &(chains->back().logs.empty() ? chains->back().fulls : chains->back().logs).back();
  }
  if (parsed->part != 0) {
    if (previous != nullptr && absl::StartsWith(object.name, previous->ObjectName())) {
      previous->bytes += object.bytes;
    }
    return;
  }
  if (previous == nullptr || previous->history != piece.history || previous->chain != piece.chain) {
    chains->emplace_back();
  }
  piece.bytes = object.bytes;
  (piece.full ? chains->back().fulls : chains->back().logs).push_back(std::move(piece));
}

// Takes the log from `full` on until it covers `until` or has a hole.
Stretch Continue(const Piece& full, const std::vector<Piece>& logs, Timestamp until) {
  Stretch stretch{full, {}, absl::OkStatus()};
  for (auto next = logs.begin(); next != logs.end() && stretch.last().to < until;) {
    const Timestamp reached = stretch.last().to;
    if (next->from > reached && !GRAPHDB_MUTANT("rule-B4.no-hole")) {
      const Piece wanted{full.history, full.chain, false, reached, next->from};
      const std::string name = wanted.ObjectName();
      stretch.hole = absl::DataLossError(absl::StrCat(
          "the log from timestamp ", reached.value(), " to ", next->from.value(),
          " is missing; expected ", name.substr(0, name.rfind('-')), "-* or pieces that cover it"));
      break;
    }
    const Piece* best = &*next;
    for (++next; next != logs.end() && next->from <= reached; ++next) {
      if (next->to > best->to) best = &*next;
    }
    if (best->to > reached) stretch.logs.push_back(*best);
  }
  return stretch;
}

bool IsBetween(const NamedMoment& moment, const Piece& first, const Piece& last) {
  if (moment.is_time()) return first.unix_ms <= moment.unix_ms && moment.unix_ms <= last.unix_ms;
  return first.to <= moment.timestamp && moment.timestamp <= last.to;
}

// The last piece of the log during which the clock showed that time; null if there is none. The
// times of the pieces do not ascend if the clock was set back.
const Piece* PieceOfTime(const Stretch& stretch, int64_t unix_ms) {
  for (size_t i = stretch.logs.size(); i-- > 0;) {
    const Piece& before = i == 0 ? stretch.full : stretch.logs[i - 1];
    if (before.unix_ms < unix_ms && unix_ms <= stretch.logs[i].unix_ms) return &stretch.logs[i];
  }
  return nullptr;
}

bool Has(const Stretch& stretch, const NamedMoment& moment) {
  if (!moment.is_time()) return IsBetween(moment, stretch.full, stretch.last());
  return moment.unix_ms == stretch.full.unix_ms || PieceOfTime(stretch, moment.unix_ms) != nullptr;
}

std::string Describe(const std::vector<const Candidate*>& candidates) {
  std::string text;
  const size_t hidden = candidates.size() - std::min(candidates.size(), kRangesShownMax);
  if (hidden > 0) absl::StrAppend(&text, "\n  (", hidden, " more)");
  for (size_t i = hidden; i < candidates.size(); ++i) {
    const Stretch& stretch = candidates[i]->stretch;
    absl::StrAppend(&text, "\n  ", MomentTimeText(stretch.full.unix_ms), " to ",
                    MomentTimeText(stretch.last().unix_ms), ", timestamps ",
                    stretch.full.to.value(), " to ", stretch.last().to.value(), ", history ",
                    stretch.full.history);
  }
  return text;
}

absl::StatusOr<const Candidate*> Choose(const std::vector<Candidate>& candidates,
                                        const Wish& wish) {
  std::vector<const Candidate*> all;
  std::map<std::string, const Candidate*> by_history;
  absl::Status hole;
  for (const Candidate& candidate : candidates) {
    all.push_back(&candidate);
    const Stretch& stretch = candidate.stretch;
    if (!wish.history.empty() && stretch.full.history != wish.history) continue;
    if (!wish.moment.has_value() || Has(stretch, *wish.moment)) {
      by_history[stretch.full.history] = &candidate;
    } else if (!stretch.hole.ok() &&
               IsBetween(*wish.moment, stretch.last(), candidate.chain->logs.back())) {
      hole = stretch.hole;
    }
  }
  if (all.empty()) return absl::FailedPreconditionError("it holds no complete full snapshot");
  if (by_history.size() > 1) {
    return absl::FailedPreconditionError(
        "it holds backups of several histories; choose one with --history ID:" + Describe(all));
  }
  if (by_history.empty() && hole.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat("it does not have ", wish.moment ? wish.moment->ToString() : "any moment",
                     wish.history.empty() ? "" : " of that history",
                     "; these moments can be restored:", Describe(all)));
  }
  // A restore of the newest moment must not silently stop at a hole.
  if (!by_history.empty()) {
    const Candidate* const chosen = by_history.begin()->second;
    if (wish.moment.has_value() || chosen->stretch.hole.ok()) return chosen;
    hole = chosen->stretch.hole;
  }
  return absl::DataLossError(
      absl::StrCat(hole.message(), ". These moments can be restored with --at:", Describe(all)));
}

Task<absl::StatusOr<Timestamp>> TimestampOf(env::ObjectStore& store, const Stretch& stretch,
                                            int64_t unix_ms, Retry retry) {
  const Piece* const found = PieceOfTime(stretch, unix_ms);
  if (found == nullptr) co_return stretch.full.to;
  const Piece& piece = *found;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::BackupPiece manifest,
                              co_await ReadManifest(store, piece, retry));
  const auto mark = shard::LastMarkBefore(shard::UnpackMarks(manifest.marks()), unix_ms);
  co_return std::clamp(mark.has_value() ? mark->timestamp : piece.from, stretch.full.to, piece.to);
}

std::string WarnOfMove(const Piece& last) {
  return absl::StrCat("this backup ends at ", MomentTimeText(last.unix_ms),
                      ", because its database then became the follower of a live migration; it "
                      "lacks the data of the primary, so restore the primary's backup for that");
}

std::string WarnOfLaterChain(const std::vector<Chain>& chains, const Piece& last) {
  for (const Chain& chain : chains) {
    if (!chain.fulls.empty()) continue;
    const Piece& later = chain.logs.back();
    if (later.history != last.history || later.chain < last.to) continue;
    return absl::StrCat("the backup has changes up to ", MomentTimeText(later.unix_ms),
                        " that cannot be restored, because their full snapshot is unfinished or "
                        "missing");
  }
  return "";
}

}  // namespace

Task<absl::StatusOr<std::vector<Chain>>> ListChains(env::ObjectStore& store, Retry retry,
                                                    std::string prefix, Notes* notes) {
  std::vector<Chain> chains;
  const VisitPage add = [&chains, notes](const Objects& objects) {
    for (const env::ObjectPage::Object& object : objects) AddObject(object, &chains, notes);
    return Finished(absl::OkStatus());
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachPage(store, prefix, retry, add));
  co_return chains;
}

std::vector<Stretch> StretchesOf(const Chain& chain) {
  std::vector<Stretch> stretches;
  for (const Piece& full : chain.fulls) {
    if (!stretches.empty() && full.to <= stretches.back().last().to) continue;
    stretches.push_back(Continue(full, chain.logs, kMaxTimestamp));
  }
  return stretches;
}

Task<absl::StatusOr<Route>> PlanRoute(env::ObjectStore& store, Wish wish, Retry retry) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<Chain> chains,
                              co_await ListChains(store, retry, std::string()));
  std::vector<Candidate> candidates;
  for (const Chain& chain : chains) {
    for (Stretch& stretch : StretchesOf(chain)) candidates.push_back({&chain, std::move(stretch)});
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Candidate* const chosen, Choose(candidates, wish));
  const Stretch& stretch = chosen->stretch;
  Route route;
  if (!wish.moment.has_value()) {
    route.at = stretch.last().to;
    route.unix_ms = stretch.last().unix_ms;
    route.warning = WarnOfLaterChain(chains, stretch.last());
    if (chosen->chain->moved) route.warning = WarnOfMove(stretch.last());
  } else if (wish.moment->is_time()) {
    route.unix_ms = wish.moment->unix_ms;
    GRAPHDB_CO_ASSIGN_OR_RETURN(route.at,
                                co_await TimestampOf(store, stretch, *route.unix_ms, retry));
  } else {
    route.at = wish.moment->timestamp;
  }
  const Piece* base = &stretch.full;
  for (const Piece& full : chosen->chain->fulls) {
    if (full.to <= route.at) base = &full;
  }
  route.pieces = Continue(*base, chosen->chain->logs, route.at);
  co_return route;
}

}  // namespace graphdb::cluster::backup
