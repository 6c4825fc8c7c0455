#include "core/cluster/backup/route.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/backup/branches.h"
#include "core/cluster/backup/time_lookup.h"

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

bool Has(const Stretch& stretch, const NamedMoment& moment) {
  return moment.is_time() ? EnclosesTime(stretch, moment.unix_ms)
                          : IsBetween(moment, stretch.full, stretch.last());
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

// The newest full snapshot from which the log leads to `at`.
Task<absl::StatusOr<Stretch>> ShortestWay(env::ObjectStore& store, const Candidate& chosen,
                                          Timestamp at, Retry retry) {
  const std::vector<Piece>& fulls = chosen.chain->fulls;
  for (auto full = fulls.rbegin(); full != fulls.rend(); ++full) {
    if (full->to > at) continue;
    if (full->to < chosen.stretch.full.to) break;
    Stretch way = Continue(*full, chosen.chain->logs, at);
    if (way.logs.empty()) co_return way;
    const bool continued = co_await IsContinuedBy(store, *full, way.logs.front(), retry);
    if (continued) co_return way;
  }
  co_return absl::DataLossError(
      absl::StrCat(chosen.stretch.full.ObjectName(),
                   " and the log after it come from two copies of a database"));
}

// Null if the history of `last` has not forked before `at`.
const v1::BackupNote* FindFork(const Notes& notes, const Piece& last, Timestamp at) {
  for (const v1::BackupNote& note : notes) {
    if (note.kind() == v1::BackupNote::FORKED && note.history() == last.history &&
        note.timestamp() < at.value()) {
      return &note;
    }
  }
  return nullptr;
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

// The pieces are of one chain, leave no hole, and end with the first that has the moment.
void CheckRoute(const Route& route) {
  const Piece& full = route.pieces.full;
  GRAPHDB_CHECK(full.full && full.to <= route.at) << full.ObjectName() << " is too new";
  Timestamp reached = full.to;
  for (const Piece& log : route.pieces.logs) {
    GRAPHDB_CHECK(!log.full && log.history == full.history && log.chain == full.chain)
        << log.ObjectName() << " is of another chain than " << full.ObjectName();
    GRAPHDB_CHECK(log.from <= reached && reached < std::min(log.to, route.at))
        << log.ObjectName() << " does not continue timestamp " << reached.value();
    reached = log.to;
  }
  GRAPHDB_CHECK_GE(reached.value(), route.at.value()) << "the pieces end before the moment";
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
  for (Chain& chain : chains) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await DropSideBranches(store, &chain, retry));
  }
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
  Notes notes;
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<Chain> chains,
                              co_await ListChains(store, retry, std::string(), &notes));
  std::vector<Candidate> candidates;
  for (Chain& chain : chains) {
    if (!chain.logs.empty() && FindFork(notes, chain.logs.back(), kMaxTimestamp) != nullptr) {
      co_await DropForeignFulls(store, &chain, retry);
    }
    for (Stretch& stretch : StretchesOf(chain)) candidates.push_back({&chain, std::move(stretch)});
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Candidate* chosen, Choose(candidates, wish));
  Route route;
  if (!wish.moment.has_value()) {
    const Piece& last = chosen->stretch.last();
    route.at = last.to;
    route.unix_ms = last.unix_ms;
    route.warning = chosen->chain->moved ? WarnOfMove(last) : WarnOfLaterChain(chains, last);
  } else if (wish.moment->is_time()) {
    route.unix_ms = wish.moment->unix_ms;
    wish.history = chosen->stretch.full.history;
    std::vector<const Stretch*> stretches;
    for (const Candidate& one : candidates) {
      if (one.stretch.full.history == wish.history) stretches.push_back(&one.stretch);
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(route.at,
                                co_await TimestampOfTime(store, stretches, *route.unix_ms, retry));
    wish.moment = NamedMoment{route.at};
    GRAPHDB_CO_ASSIGN_OR_RETURN(chosen, Choose(candidates, wish));
  } else {
    route.at = wish.moment->timestamp;
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(route.pieces, co_await ShortestWay(store, *chosen, route.at, retry));
  if (const v1::BackupNote* const fork = FindFork(notes, route.pieces.last(), route.at)) {
    route.warning = HoleText(*fork);
  }
  if (CostlyChecksEnabled()) CheckRoute(route);
  co_return route;
}

}  // namespace graphdb::cluster::backup
