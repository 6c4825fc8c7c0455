#include "sim/oracles/oracle_watch.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

Violation Broken(NodeId node, const ReplicaView& view, absl::string_view what,
                 const Clue& values = {}) {
  return Violation{"timestamps",
                   absl::StrCat(NodeName(node), " issued timestamps up to ", view.issued.value(),
                                " in term ", view.term.value(), ", but ", what),
                   WithValues(values.expected, values.observed,
                              {.nodes = {node}, .groups = {view.group}, .term = view.term})};
}

}  // namespace

void OracleWatch::OnCommitted(const DecisionView& entry) {
  bound_ = std::max({bound_, entry.oracle_bound, entry.founded_bound});
  founded_ = std::max(founded_, entry.founded_bound);
}

Timestamp OracleWatch::NewestIssued() const {
  Timestamp newest;
  for (const auto& [term, range] : leaders_) newest = std::max(newest, range.last);
  return newest;
}

void OracleWatch::OnTakeover(Term term) {
  leaders_ = {{term, Range{Timestamp(), NewestIssued()}}};
  newest_issuer_ = term;
}

MaybeViolation OracleWatch::Look(NodeId node, const ReplicaView& view) {
  if (!view.issues) return std::nullopt;
  Node& seen = nodes_[node.value()];
  if (view.term != seen.term) {
    seen = {view.term, view.issued, view.last_round, {}, view.released - view.released_witnessed};
    leaders_.emplace(view.term, Range{view.issued, view.issued});
  }
  for (; seen.last_round < view.last_round; ++seen.last_round) {
    seen.rounds.emplace(seen.last_round + 1, newest_issuer_);
  }
  seen.issued = std::max(seen.issued, founded_);
  if (view.issued <= seen.issued) return std::nullopt;
  return LookAtIssue(node, view, &seen);
}

MaybeViolation OracleWatch::LookAtIssue(NodeId node, const ReplicaView& view, Node* seen) {
  if (view.issued > bound_) {
    return Broken(node, view,
                  absl::StrCat("the log reserves timestamps only up to ", bound_.value()),
                  WithValues(AtMost(bound_.value()), view.issued.value()));
  }
  Range& own = leaders_[view.term];
  own.last = view.issued;
  for (const auto& [term, range] : leaders_) {
    const bool older = term < view.term && range.last > own.above;
    const bool newer = term > view.term && own.last > range.above;
    if (!older && !newer) continue;
    const auto text = [](const auto& of) {
      return absl::StrCat(of.above.value() + 1, " to ", of.last.value());
    };
    return Broken(node, view,
                  absl::StrCat("the leader of term ", term.value(), " had issued ", text(range)),
                  WithValues(absl::StrCat("timestamps ", older ? "above " : "below ", text(range)),
                             text(own)));
  }
  if (MaybeViolation found = LookAtConfirmation(node, view, seen)) return found;
  seen->issued = view.issued;
  newest_issuer_ = std::max(newest_issuer_, view.term);
  return std::nullopt;
}

MaybeViolation OracleWatch::LookAtConfirmation(NodeId node, const ReplicaView& view, Node* seen) {
  if (view.released_witnessed > view.witnessed.count) {
    return Broken(node, view,
                  "its group has not accepted a witness for each request without a round");
  }
  const uint64_t by_round = view.released - view.released_witnessed;
  // No round is needed if all were witnessed, or if the oracle has only skipped timestamps.
  if (by_round == std::exchange(seen->released_by_round, by_round)) return std::nullopt;
  const auto round = seen->rounds.find(view.confirmed_round);
  if (view.confirmed_round == 0) return Broken(node, view, "it had not confirmed its leadership");
  if (view.confirmed_round <= view.released_after) {
    return Broken(node, view, "it confirmed its leadership before they were requested");
  }
  if (round != seen->rounds.end() && round->second > view.term) {
    return Broken(node, view,
                  absl::StrCat("the leader of term ", round->second.value(),
                               " had issued some before this leadership was confirmed"));
  }
  seen->rounds.erase(seen->rounds.begin(), round);
  return std::nullopt;
}

}  // namespace graphdb::sim
