#include "sim/oracles/read_watch.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/shard/cluster_version.h"

namespace graphdb::sim {
namespace {

// More than a leader applies late.
constexpr size_t kAloneMax = 256;

Violation PassedBy(ShardId group, LogIndex index, Timestamp commit, Timestamp read) {
  return Mismatch("read-floor",
                  absl::StrCat(GroupName(group), " index ", index.value(),
                               ": a single-shard commit that an answered read had not seen"),
                  absl::StrCat("a timestamp above the read at ", read.value()),
                  TimestampText(commit), {.groups = {group}, .index = index});
}

// "node1 leads shard=0 in term 3"
std::string Leads(NodeId node, const ReplicaView& view) {
  return absl::StrCat(NodeName(node), " leads ", GroupName(view.group), " in term ",
                      view.term.value());
}

}  // namespace

MaybeViolation ReadWatch::LookAtConfirmed(NodeId node, const ReplicaView& view, Replica* seen) {
  const LogIndex committed = groups_[view.group].committed;
  if (view.term != seen->term) {
    // What it was asked for meanwhile it may have been asked for before.
    seen->term = view.term;
    seen->asked = view.reads_asked;
    const bool marks = groups_[view.group].marks_from.has_value() && !view.commit_floor.has_value();
    seen->elected_after = marks && issued_ != kMaxTimestamp ? std::optional(issued_) : std::nullopt;
    seen->due.clear();
    while (seen->due.size() < view.reads_waiting) seen->due.push_back(LogIndex(0));
    NoteConfirmed(view, seen);
  }
  for (; seen->asked < view.reads_asked; ++seen->asked) seen->due.push_back(committed);
  if (seen->due.size() > view.reads_waiting) NoteConfirmed(view, seen);
  for (; seen->due.size() > view.reads_waiting; seen->due.pop_front()) {
    if (view.reads_index >= seen->due.front()) continue;
    return Mismatch(
        "read-index", Leads(node, view) + " and confirms a read",
        absl::StrCat("at least index ", seen->due.front().value(),
                     ", committed before the request"),
        absl::StrCat("index ", view.reads_index.value()),
        {.nodes = {node}, .groups = {view.group}, .index = seen->due.front(), .term = view.term});
  }
  return std::nullopt;
}

MaybeViolation ReadWatch::LookAtWitnessed(NodeId node, const ReplicaView& view, Replica* seen) {
  const ReplicaView::Witnessed& read = view.witnessed;
  seen->witnessed = read.count;
  std::string why;
  if (read.term != view.term) {
    why = absl::StrCat("its witness was in term ", read.term.value());
  } else if (!view.quorum([&](NodeId member) { return member == node || member == read.node; })) {
    why = "it is not a quorum together with its witness";
  } else if (read.index >= view.first && view.term_at(read.index) != view.term) {
    why = "it has not committed an entry of that term";
  } else {
    NoteConfirmed(view, seen);
    return std::nullopt;
  }
  return Violation{
      "read-index",
      absl::StrCat(NodeName(node), " leads ", GroupName(view.group), " in term ", view.term.value(),
                   " and confirms a read without a round, but ", why),
      {.nodes = {node}, .groups = {view.group}, .term = view.term}};
}

MaybeViolation ReadWatch::OnCommitted(ShardId group, LogIndex index, const DecisionView& decision) {
  Group& of = groups_[group];
  of.committed = std::max(of.committed, index);
  if (decision.version == shard::VersionWith(&shard::Features::unique_keys) &&
      group != kMetaGroup && !of.marks_from)
    of.marks_from = index;
  if (!decision.one_shard) return std::nullopt;
  of.alone.emplace_back(index, decision.commit_ts);
  if (of.alone.size() > kAloneMax) of.alone.pop_front();
  if (decision.commit_ts > of.newest_read) return std::nullopt;
  return PassedBy(group, index, decision.commit_ts, of.newest_read);
}

void ReadWatch::OnTakeover(ShardId group, Term term, LogIndex fork) {
  Group& of = groups_[group];
  of.committed = fork.Prev();
  // The takeover may commit old proposals below these reads, but the next floor must be above them.
  of.newest_reads = {{term, std::exchange(of.newest_read, Timestamp())}};
  of.floors.clear();
  std::erase_if(of.alone, [fork](const auto& commit) { return commit.first >= fork; });
  if (group != kMetaGroup) return;
  std::erase_if(oracles_, [term](const auto& oracle) { return oracle.first >= term; });
}

// Reads of a later term are none of its business: what it commits comes too late.
MaybeViolation ReadWatch::LookAtFloor(NodeId node, const ReplicaView& view, Replica* seen) {
  seen->has_floor = view.commit_floor.has_value();
  if (!seen->has_floor) return std::nullopt;
  if (const auto after = std::exchange(seen->elected_after, std::nullopt)) {
    // The oracle may have issued the floor in this very event, which is not noted yet.
    elections_.emplace_back(*after, std::max(issued_, *view.commit_floor));
  }
  groups_[view.group].floors.emplace(view.term, *view.commit_floor);
  for (const auto& [term, read] : groups_[view.group].newest_reads) {
    if (term >= view.term) break;
    if (read <= *view.commit_floor) continue;
    return Mismatch("read-floor",
                    absl::StrCat(Leads(node, view), " after a read in term ", term.value()),
                    absl::StrCat("at least read floor ", read.value()),
                    absl::StrCat("read floor ", view.commit_floor->value()),
                    {.nodes = {node}, .groups = {view.group}, .term = view.term});
  }
  return std::nullopt;
}

MaybeViolation ReadWatch::LookAtEarlyProposal(NodeId node, const ReplicaView& view) {
  const std::optional<LogIndex> from = groups_[view.group].marks_from;
  const bool inherited = from.has_value() && *from <= view.last &&
                         (*from < view.first || view.term_at(*from) < view.term);
  if (!inherited || view.last < view.first || view.term_at(view.last) != view.term ||
      view.decision(view.last).part == nullptr) {
    return std::nullopt;
  }
  return Violation{
      "read-floor",
      absl::StrCat(NodeName(node), " leads ", GroupName(view.group), " in term ", view.term.value(),
                   " and proposed a transaction at index ", view.last.value(),
                   " before it had a read floor"),
      {.nodes = {node}, .groups = {view.group}, .index = view.last, .term = view.term}};
}

bool ReadWatch::MayBeMarked(const ReplicaView& view, const Replica& seen) {
  const std::optional<LogIndex> from = groups_[view.group].marks_from;
  if (!from.has_value() || view.applied < *from) return false;
  const auto intervenes = [&](const std::pair<Timestamp, Timestamp>& election) {
    return election.first >= seen.covered && view.newest_read > election.second;
  };
  if (std::any_of(elections_.begin(), elections_.end(), intervenes)) return false;
  return std::none_of(oracles_.begin(), oracles_.end(), [&](const auto& oracle) {
    return oracle.first > seen.covered_under && view.newest_read > oracle.second;
  });
}

MaybeViolation ReadWatch::LookAtNewestRead(NodeId node, const ReplicaView& view, Replica* seen) {
  seen->newest_read = view.newest_read;
  if (view.is_leader && view.newest_read > seen->covered && !MayBeMarked(view, *seen)) {
    return Mismatch("read-floor", Leads(node, view) + " and answered a read",
                    absl::StrCat("at most timestamp ", seen->covered.value(),
                                 ", for which its leadership was confirmed"),
                    TimestampText(view.newest_read),
                    {.nodes = {node}, .groups = {view.group}, .term = view.term});
  }
  Group& of = groups_[view.group];
  of.newest_read = std::max(of.newest_read, view.newest_read);
  if (view.newest_read > Timestamp()) of.newest_reads[view.term] = view.newest_read;
  const auto later = of.floors.upper_bound(view.term);
  if (later != of.floors.end() && view.newest_read > later->second) {
    return Mismatch("read-floor", Leads(node, view) + " and answered a read",
                    absl::StrCat("at most timestamp ", later->second.value(),
                                 ", the first read floor of term ", later->first.value()),
                    TimestampText(view.newest_read),
                    {.nodes = {node}, .groups = {view.group}, .term = later->first});
  }
  for (auto it = of.alone.rbegin(); it != of.alone.rend() && it->first > view.applied; ++it) {
    if (it->second > view.newest_read) continue;
    return PassedBy(view.group, it->first, it->second, view.newest_read);
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
