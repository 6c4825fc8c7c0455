#include "sim/trial/kinds.h"

#include <functional>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim::trial {
namespace {

using Effect = ClientStatement::Effect;

// Null if a fault can be aimed at it.
const char* WhySpared(const Observed& one, bool hits_auto_commit) {
  const ClientTransaction& sent = *one.sent;
  if (sent.Has(Effect::kChangesSchema)) return "it changes the schema";
  if (sent.Has(Effect::kWritesInBatches)) return "it commits in batches";
  if (sent.auto_commit && !(hits_auto_commit && sent.writes())) return "auto-commit";
  if (!one.committed()) return "it did not commit";
  if (sent.paused) return "the faults were paused";
  return sent.fault_was_requested ? "its fault was requested" : nullptr;
}

bool CreatesSeparatePart(const Changes& changes) {
  const auto is_new = [&changes](ElementId node) {
    return changes.contains({false, node.value()});
  };
  return absl::c_all_of(changes, [&](const auto& one) {
    const ElementChange& change = one.second;
    return !change.before &&
           (!one.first.relationship || (is_new(change.start) && is_new(change.end)));
  });
}

// Their kinds.
std::set<std::string> FixturesOf(const ObservedRun& run) {
  std::map<ElementRef, std::string> creators;
  std::set<std::string> fixtures;
  std::set<std::string> others;
  for (const Observed* const one : CommitsOf(run)) {
    const bool has_parameters = one->arguments.size() > one->sent->statements.size();
    const bool may_be_fixture = !has_parameters && CreatesSeparatePart(one->changes);
    if (!may_be_fixture) others.insert(one->kind);
    for (const auto& [ref, change] : one->changes) {
      if (may_be_fixture) creators[ref] = one->kind;
      if (!has_parameters || one->sent->auto_commit || !change.after) continue;
      for (const ElementRef used :
           {ref, ElementRef{false, change.start.value()}, ElementRef{false, change.end.value()}}) {
        if (creators.contains(used)) fixtures.insert(creators[used]);
      }
    }
  }
  for (const std::string& kind : others) fixtures.erase(kind);
  return fixtures;
}

std::string TitleOf(const ClientTransaction& sent) {
  const auto write = absl::c_find_if(sent.statements, std::mem_fn(&ClientStatement::writes));
  const std::string text =
      OneLine((sent.writes() ? *write : sent.statements[0]).query.text(), kTitleBytes);
  return sent.statements.size() == 1
             ? text
             : absl::StrCat(text, " (one of ", sent.statements.size(), " statements)");
}

}  // namespace

uint64_t Kind::OccurrenceFor(uint64_t seed) const {
  const uint64_t count = effective.empty() ? commits : effective.size();
  const uint64_t place = seed == 1 ? count - 1 : seed == 2 ? 0 : StreamSeed(seed, id, 0) % count;
  return effective.empty() ? place : effective[place];
}

bool Kind::Suits(CommitFault fault) const {
  if (auto_commit && fault == CommitFault::kConflict) return false;
  return commits > 0 &&
         (writes || fault == CommitFault::kLeaderCrash || fault == CommitFault::kPowerLoss);
}

std::vector<Kind> KindsOf(const ObservedRun& run, bool hits_auto_commit) {
  const std::set<std::string> fixtures = FixturesOf(run);
  std::vector<Kind> kinds;
  std::map<std::string, size_t> places;
  for (const Observed& one : run) {
    const ClientTransaction& sent = *one.sent;
    const auto is_unseen = [](const auto& statement) {
      return statement.effect == Effect::kUnseen;
    };
    if (absl::c_all_of(sent.statements, is_unseen)) continue;
    const auto [place, is_new] = places.emplace(one.kind, kinds.size());
    if (is_new)
      kinds.push_back(
          {one.kind, TitleOf(sent), sent.writes(), sent.auto_commit, fixtures.contains(one.kind)});
    Kind& kind = kinds[place->second];
    if (const char* const reason = WhySpared(one, hits_auto_commit)) {
      kind.why_spared = reason;
      continue;
    }
    if (!one.changes.empty()) kind.effective.push_back(kind.commits);
    ++kind.commits;
  }
  return kinds;
}

std::optional<CommitFault> Aim::operator()(const ClientTransaction& transaction) {
  // An answer cannot be lost if the commit fails. The fault then moves on to the next one.
  if ((hit_ != nullptr && hit_->fault.has_value()) || KindOf(transaction) != kind_)
    return std::nullopt;
  std::erase_if(committing_, [this](const ClientTransaction* one) {
    committed_ += one->end == ClientTransaction::End::kCommitted ? 1 : 0;
    return one->end != ClientTransaction::End::kNone;
  });
  committing_.push_back(&transaction);
  if (committed_ + committing_.size() <= occurrence_) return std::nullopt;
  hit_ = &transaction;
  return fault_;
}

}  // namespace graphdb::sim::trial
