#include "sim/oracles/durability.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/oracles/log_audit.h"

namespace graphdb::sim {
namespace {

Violation Broken(NodeId node, const ReplicaView& view, absl::string_view what, LogIndex index = {},
                 const Clue& values = {}) {
  return Violation{
      "durability",
      absl::StrCat(NodeName(node), " (", GroupName(view.group), ", term ", view.term.value(), ") ",
                   what),
      WithValues(values.expected, values.observed,
                 {.nodes = {node}, .groups = {view.group}, .index = index, .term = view.term})};
}

// `what` is a term or an index of the replica.
Violation OutOfBounds(NodeId node, const ReplicaView& view, absl::string_view what,
                      const Clue& values, LogIndex index = {}) {
  return Broken(node, view,
                absl::StrCat(what, " ", values.observed, "; expected ", values.expected), index,
                values);
}

// The term of an entry that the replica holds; false where it is in no log any more.
bool TermOf(const ReplicaView& view, LogIndex index, Term* term) {
  if (index < view.first || index > view.last) return false;
  *term = view.term_at(index);
  return true;
}

}  // namespace

Durability::Durability(World& world) : world_(world), nodes_(world.options().nodes) {
  world.SetDurableListener(
      [this](NodeId node, absl::string_view file, uint64_t offset, absl::string_view bytes) {
        Node& of = nodes_[node.value()];
        if (file.empty()) {
          of.wiped = std::exchange(of.log, DurableLog());
          of.problem.clear();
          return;
        }
        const std::string problem = of.log.OnDurable(file, offset, bytes);
        if (of.problem.empty()) of.problem = problem;
        if (raft::SegmentOfName(file) != 0) Audit(node);
      });
}

// An audit reads the whole log, so the periodic ones become rarer as a run goes on.
void Durability::Audit(NodeId node) {
  constexpr uint64_t kWritesPerAuditMin = 100;
  Node& of = nodes_[node.value()];
  ++of.writes;
  if (audited_ || !of.log.complete() || world_.Damaged(node)) return;
  const bool discarded = std::exchange(of.audited_discards, of.log.discards()) != of.log.discards();
  if (!discarded && of.writes < of.next_audit + kWritesPerAuditMin) return;
  if (!discarded) of.next_audit = 2 * of.writes;
  audited_ = AuditLog(node, world_.disk(node), of.log);
}

void Durability::OnStart(NodeId node) {
  Node& of = nodes_[node.value()];
  of.groups.clear();
  of.at_start = of.log;
  of.commit_at_start.clear();
}

void Durability::OnDeleted(NodeId node, ShardId group) {
  Node& of = nodes_[node.value()];
  of.groups[group] = Seen();
  of.groups[group].looked = true;
  of.commit_at_start[group] = LogIndex(0);
}

bool Durability::Voted(NodeId voter, const ReplicaView& leader) const {
  const Node& of = nodes_[voter.value()];
  for (const DurableLog* log : {&of.log, &of.wiped}) {
    const DurableGroup* held = log->Find(leader.group);
    if (held == nullptr || held->hard.term < leader.term) continue;
    if (held->hard.term > leader.term || held->hard.vote == leader.replica) return true;
  }
  return false;
}

bool Durability::Holds(NodeId node, ShardId group, LogIndex index, Term term) const {
  const Node& of = nodes_[node.value()];
  for (const DurableLog* log : {&of.log, &of.wiped}) {
    const DurableGroup* held = log->Find(group);
    if (held != nullptr && held->Holds(index, term)) return true;
  }
  return false;
}

MaybeViolation Durability::OnInstall(NodeId node, ShardId group, LogIndex index) {
  const DurableGroup* held = nodes_[node.value()].log.Find(group);
  if (held != nullptr && held->installing == index) return std::nullopt;
  return Violation{
      "durability",
      absl::StrCat(NodeName(node), " installs the snapshot of ", GroupName(group), " at index ",
                   index.value(), " before the log's record of the install is durable"),
      {.nodes = {node}, .groups = {group}, .index = index}};
}

// A tail that no sync had covered may have outlived the crash. It reaches less far
// than what was durable only where it is of a newer term.
MaybeViolation Durability::LookAtRecovered(NodeId node, const ReplicaView& view) const {
  const DurableGroup* was = nodes_[node.value()].at_start.Find(view.group);
  Term term;
  if (was == nullptr || view.last >= was->last() || !TermOf(view, view.last, &term)) {
    return std::nullopt;
  }
  if (!was->terms.empty() && term > was->terms.back()) return std::nullopt;
  return OutOfBounds(
      node, view, "restarted with a log that ends at entry",
      WithValues(AtLeast(was->last().value()) + ", as on its disk", view.last.value()),
      was->last());
}

MaybeViolation Durability::LookAtClaims(NodeId node, const ReplicaView& view,
                                        const DurableGroup& held, Seen* seen) {
  if (view.term < held.hard.term) {
    return OutOfBounds(
        node, view, "has term",
        WithValues(AtLeast(held.hard.term.value()) + ", as on its disk", view.term.value()));
  }
  if (view.commit > view.last && view.commit >= view.first) {
    return OutOfBounds(
        node, view, "has commit index",
        WithValues(AtMost(view.last.value()) + ", the end of its log", view.commit.value()),
        view.commit);
  }
  for (const auto& [name, now, before] : {std::tuple("applied", view.applied, &seen->applied),
                                          std::tuple("durable", view.durable, &seen->durable)}) {
    Term term;
    if (now == std::exchange(*before, now)) continue;
    if (now < view.first && now > std::max(held.last(), held.installing)) {
      return Broken(node, view,
                    absl::StrCat("treats the snapshot at index ", now.value(), " as ", name,
                                 ", but its disk has no record of it"),
                    now);
    }
    if (!TermOf(view, now, &term) || held.Holds(now, term)) continue;
    return Broken(
        node, view,
        absl::StrCat("treats entry ", now.value(), " of term ", term.value(), " as ", name,
                     ", but a crash could still lose it"),
        now,
        WithValues(
            absl::StrCat("a durable entry ", now.value(), " of term ", term.value()),
            absl::StrCat("a durable log without it, which ends at entry ", held.last().value())));
  }
  return std::nullopt;
}

MaybeViolation Durability::LookAtLeader(NodeId node, const ReplicaView& view, Seen* seen) {
  if (view.term > seen->led) {
    seen->led = view.term;
    if (!view.quorum([&](NodeId voter) { return Voted(voter, view); })) {
      return Broken(node, view, "became leader before a majority of its votes was durable");
    }
  }
  Term term;
  const bool counted = view.commit > seen->commit && view.config_epoch == seen->config_epoch &&
                       TermOf(view, view.commit, &term) && term == view.term;
  if (!counted) return std::nullopt;
  const auto holds = [&](NodeId voter) { return Holds(voter, view.group, view.commit, term); };
  if (view.quorum(holds)) return std::nullopt;
  return Broken(
      node, view,
      absl::StrCat("committed entry ", view.commit.value(), " before it was durable on a majority"),
      view.commit);
}

MaybeViolation Durability::Look(NodeId node, const ReplicaView& view) {
  Node& of = nodes_[node.value()];
  if (!of.problem.empty()) return Broken(node, view, of.problem);
  if (audited_) return audited_;
  const DurableGroup* held = of.log.Find(view.group);
  if (held == nullptr) return std::nullopt;
  Seen& seen = of.groups[view.group];
  if (!std::exchange(seen.looked, true)) {
    if (auto v = LookAtRecovered(node, view)) return v;
  }
  const LogIndex replay = of.commit_at_start.emplace(view.group, held->hard.commit).first->second;
  if (view.campaigns && view.applied < replay) {
    return OutOfBounds(
        node, view, "started an election at applied index",
        WithValues(AtLeast(replay.value()) + ", its durable commit index", view.applied.value()));
  }
  if (auto v = LookAtClaims(node, view, *held, &seen)) return v;
  if (view.is_leader) {
    if (auto v = LookAtLeader(node, view, &seen)) return v;
  }
  seen.commit = view.commit;
  seen.config_epoch = view.config_epoch;
  return std::nullopt;
}

}  // namespace graphdb::sim
