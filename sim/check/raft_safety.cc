#include "sim/check/raft_safety.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

std::string Group(ShardId group) {
  return group == kMetaGroup ? "meta" : absl::StrCat("shard ", group.value());
}

std::string Name(NodeId node) { return absl::StrCat("node", node.value() + 1); }

std::string Show(const LogEntryView& entry) {
  return absl::StrCat("(term ", entry.term.value(), ", hash ", absl::Hex(entry.hash), ")");
}

// As emplace. Indexes have few gaps, so the distance from the last one mostly tells the place.
template <typename Seen>
auto NoteAt(LogIndex index, const Seen& seen, FlatMap<uint64_t, Seen>& by_index) {
  if (!by_index.empty()) {
    const auto last = by_index.end() - 1;
    const uint64_t behind = last->first - index.value();
    const auto guess = last - static_cast<ptrdiff_t>(behind < by_index.size() ? behind : 0);
    if (guess->first == index.value()) return std::pair(guess, false);
  }
  return by_index.emplace(index.value(), seen);
}

}  // namespace

const LogEntryView* LogView::At(uint64_t index) const {
  if (index < first.value() || index >= end()) return nullptr;
  return &entries[index - first.value()];
}

MaybeViolation RaftSafety::OnLeader(ShardId group, Term term, NodeId node) {
  const auto [leader, inserted] = leaders_.emplace(std::pair(group, term), node);
  if (inserted || leader->second == node) return std::nullopt;
  return Violation{"election-safety",
                   absl::StrCat(Name(leader->second), " and ", Name(node), " are both leaders of ",
                                Group(group), " in term ", term.value()),
                   WithValues(Name(leader->second), Name(node),
                              {.nodes = {leader->second, node}, .groups = {group}, .term = term})};
}

MaybeViolation RaftSafety::OnLeaderLog(ShardId group, Term term, NodeId node, const LogView& log) {
  const FlatMap<uint64_t, Commit>& commits = committed_[group];
  for (auto it = commits.lower_bound(log.first.value()); it != commits.end(); ++it) {
    // A late vote can elect the leader of an old term, which lacks what later terms have committed.
    const LogEntryView& committed = it->second.entry;
    if (it->second.term > term) continue;
    const LogEntryView* held = log.At(it->first);
    if (held != nullptr && *held == committed) continue;
    const NodeId first = it->second.first_seen_at;
    return Mismatch(
        "leader-completeness",
        absl::StrCat(Group(group), " term ", term.value(), ": entry ", it->first, " of leader ",
                     Name(node), ", which was committed on ", Name(first)),
        Show(committed), held == nullptr ? "none" : Show(*held),
        {.nodes = {node, first}, .groups = {group}, .index = LogIndex(it->first), .term = term});
  }
  return std::nullopt;
}

MaybeViolation RaftSafety::OnCommitted(ShardId group, NodeId node, LogIndex index,
                                       const LogEntryView& entry, Term leads) {
  const auto [commit, inserted] =
      NoteAt(index, Commit{entry, node, std::max(entry.term, leads)}, committed_[group]);
  if (inserted) ++committed_count_;
  if (inserted || commit->second.entry == entry) return std::nullopt;
  return Violation{
      "state-machine-safety",
      absl::StrCat(Group(group), " index ", index.value(), ": ", Name(node), " committed ",
                   Show(entry), ", but ", Name(commit->second.first_seen_at), " had committed ",
                   Show(commit->second.entry)),
      WithValues(
          Show(commit->second.entry), Show(entry),
          {.nodes = {node, commit->second.first_seen_at}, .groups = {group}, .index = index})};
}

MaybeViolation RaftSafety::OnApplied(ShardId group, NodeId node, LogIndex index, uint64_t digest) {
  const auto [seen, inserted] = NoteAt(index, Digest{digest, node}, digests_[group]);
  if (inserted) return std::nullopt;
  digests_compared_ += seen->second.first_seen_at == node ? 0 : 1;
  if (seen->second.value == digest) return std::nullopt;
  return Violation{
      "state-equality",
      absl::StrCat(Group(group), " at applied index ", index.value(), ": ", Name(node),
                   " has digest ", absl::Hex(digest), ", but ", Name(seen->second.first_seen_at),
                   " has ", absl::Hex(seen->second.value)),
      WithValues(absl::Hex(seen->second.value), absl::Hex(digest),
                 {.nodes = {node, seen->second.first_seen_at}, .groups = {group}, .index = index})};
}

LogIndex RaftSafety::Forget(ShardId group, Term term, const LogView& log) {
  leaders_.erase(leaders_.lower_bound({group, term}),
                 leaders_.upper_bound({group, Term(UINT64_MAX)}));
  FlatMap<uint64_t, Commit>& commits = committed_[group];
  uint64_t fork = log.first.value();
  for (auto it = commits.lower_bound(fork); it != commits.end(); ++it) {
    const LogEntryView* const held = log.At(it->first);
    if (held == nullptr || *held != it->second.entry) break;
    fork = it->first + 1;
  }
  const auto truncate = [fork](auto& by_index) {
    while (by_index.lower_bound(fork) != by_index.end()) by_index.erase(by_index.end() - 1);
  };
  truncate(commits);
  truncate(digests_[group]);
  return LogIndex(fork);
}

MaybeViolation CheckLogMatching(ShardId group, NodeId a, const LogView& log_a, NodeId b,
                                const LogView& log_b) {
  const uint64_t begin = std::max(log_a.first.value(), log_b.first.value());
  const uint64_t end = std::min(log_a.end(), log_b.end());
  bool matched_above = false;
  for (uint64_t index = end; index > begin; --index) {
    const LogEntryView& x = *log_a.At(index - 1);
    const LogEntryView& y = *log_b.At(index - 1);
    const bool must_be_equal = matched_above || x.term == y.term;
    if (must_be_equal && !(x == y)) {
      return Violation{
          "log-matching",
          absl::StrCat(Group(group), " index ", index - 1, ": ", Name(a), " has ", Show(x),
                       ", but ", Name(b), " has ", Show(y),
                       matched_above ? ", although a later entry matches" : ""),
          WithValues(Show(x), Show(y),
                     {.nodes = {a, b}, .groups = {group}, .index = LogIndex(index - 1)})};
    }
    matched_above |= must_be_equal;
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
