#include "sim/oracles/observer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/env/mixing.h"
#include "sim/oracles/intents.h"

namespace graphdb::sim {
namespace {

LogView CopyLog(const ReplicaView& view) {
  LogView log;
  log.first = view.first;
  for (LogIndex i = view.first; i <= view.last; i = i.Next()) log.entries.push_back(view.entry(i));
  return log;
}

void RecordInstall(World& world, const InstallBegun& begun) {
  Recorder* recorder = world.trace().recorder();
  if (recorder == nullptr) return;
  TraceEvent event;
  event.kind = TraceEvent::Kind::kInstall;
  event.at = world.now();
  event.actor = NodeActor(begun.node);
  event.group = begun.group;
  event.id = begun.index.value();
  recorder->On(event);
}

// One line for each distinct state among the replicas of a group.
std::string DescribeReplicas(const World& world, ShardId group) {
  std::map<std::string, std::vector<std::string>> nodes_by_state;
  for (uint32_t n = 0; n < world.options().nodes; ++n) {
    world.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      if (view.group != group) return;
      std::string state = absl::StrCat(
          "term ", view.term.value(), ", log ",
          view.first > view.last ? "empty"
                                 : absl::StrCat(view.first.value(), "..", view.last.value()),
          ", commit ", view.commit.value(), ", applied ", view.applied.value());
      if (view.unanswered > 0) absl::StrAppend(&state, ", ", view.unanswered, " unanswered");
      nodes_by_state[state].push_back(NodeName(NodeId(n)) + (view.is_leader ? " (leader)" : ""));
    });
  }
  std::string text;
  for (const auto& [state, nodes] : nodes_by_state) {
    absl::StrAppend(&text, "\n        ", absl::StrJoin(nodes, ", "), ": ", state);
  }
  return text;
}

}  // namespace

// One event can take over a group and apply the forked log, so the takeover is noticed first.
MaybeViolation Observer::Look() {
  const bool expects_takeover = torn_through_.has_value();
  if (auto v = expects_takeover ? std::nullopt : CompareApplied()) return v;
  if (auto v = LookAtLastEvent()) return v;
  return expects_takeover ? CompareApplied() : std::nullopt;
}

MaybeViolation Observer::CompareApplied() {
  for (const AppliedBatch& batch : world_.TakeApplied()) {
    if (IsDisowned(batch.node) || world_.Corrupted(batch.node)) continue;
    if (auto v = safety_.OnApplied(batch.group, batch.node, batch.index, batch.digest)) return v;
  }
  return std::nullopt;
}

MaybeViolation Observer::LookAtLastEvent() {
  for (const InstallBegun& begun : world_.TakeInstallsBegun()) {
    RecordInstall(world_, begun);
    if (auto v = durability_.OnInstall(begun.node, begun.group, begun.index)) return v;
  }
  for (const Incidents::TooOld& stopped : world_.incidents().TakeTooOld()) {
    if (auto v = versions_.OnTooOld(stopped)) return v;
  }
  if (collected_.violation()) return collected_.violation();
  if (conflicts_.violation()) return conflicts_.violation();
  const ActorId actor = world_.loop().last_ran();
  if (!IsNodeActor(actor)) return std::nullopt;
  const NodeId id = NodeOf(actor);
  if (world_.IgnoresDamage(id)) {
    return Violation{
        "damage",
        absl::StrCat(NodeName(id), " found damage in its storage engine, but kept running"),
        {.nodes = {id}}};
  }
  if (world_.IgnoresStall(id)) {
    return Violation{
        "write-stall",
        absl::StrCat(NodeName(id), " wrote to its storage engine during a write stall"),
        {.nodes = {id}}};
  }
  Node& node = nodes_[id.value()];
  if (IsDisowned(id)) return std::nullopt;
  if (node.incarnation != world_.incarnation(id)) {
    node.incarnation = world_.incarnation(id);
    node.groups.clear();
    durability_.OnStart(id);
    oracle_.OnStart(id);
  }
  // What left a node in the event that ended it nobody has seen.
  if (issuer_.known && !RunsStill(issuer_.node, issuer_.incarnation)) ForgetIssuer();
  MaybeViolation violation = admissions_.Look(id);
  world_.VisitNews(id, [&](const ReplicaView& view) {
    if (view.hands_over && !violation) violation = leadership_.OnHandOver(id, view);
    if (!violation) violation = LookAtReplica(id, view, &node.groups[view.group]);
  });
  return violation;
}

void Observer::ExpectRecoveryWithout(NodeId node, StoreId store) {
  Disown(node);
  nodes_[node.value()].lost_store = store;
  torn_through_ = oracle_.NewestIssued();
}

bool Observer::IsDisowned(NodeId node) {
  Node& known = nodes_[node.value()];
  if (known.disowned && known.lost_store && world_.Up(node)) {
    const StoreId store = world_.program(node)->MemberStore();
    known.disowned = store == StoreId() || store == known.lost_store;
  }
  return known.disowned;
}

// In a takeover, a follower appends a config in which it alone votes, and commits its whole log.
void Observer::NoticeTakeover(NodeId node, const ReplicaView& view) {
  if (view.is_leader || view.commit != view.last || view.last < view.first ||
      view.last_term != view.term)
    return;
  const std::optional<VotersView> config = view.decision(view.last).voters;
  if (!config || config->voters != std::vector{node} || !config->outgoing.empty()) return;
  const LogIndex fork = safety_.Forget(view.group, view.term, CopyLog(view));
  decided_[view.group] = {fork.Prev(), Timestamp(), world_.now()};
  led_[view.group].term = view.term;
  reads_.OnTakeover(view.group, view.term, fork);
  if (view.group != kMetaGroup) return;
  oracle_.OnTakeover(view.term);
  issuer_.term = view.term;
}

bool Observer::RunsStill(NodeId node, uint64_t incarnation) const {
  return world_.Up(node) && world_.incarnation(node) == incarnation;
}

void Observer::ForgetIssuer() {
  issuer_.known = false;
  reads_.NoteIssued(kMaxTimestamp);
}

// A new leader of meta begins above all that the ones before it may have issued.
void Observer::NoteIssuer(NodeId node, const ReplicaView& view) {
  if (view.issues && view.term >= issuer_.term) {
    issuer_ = {true, node, world_.incarnation(node), view.term};
    reads_.NoteIssued(view.issued);
    reads_.NoteOracle(view.term, view.issued);
  } else if (issuer_.known && !view.issues && issuer_.node == node) {
    ForgetIssuer();
  }
}

MaybeViolation Observer::LookAtProposals(NodeId node, const ReplicaView& view) {
  const bool judged = world_.upgrades() && view.group == kMetaGroup && view.is_leader;
  if (!judged || versions_.Switched()) return std::nullopt;
  return versions_.LookAtProposals(node, view, [this, node](NodeId member) {
    // Of what was said before, copies may come much later: then it takes the time in which a
    // disk may keep the node from saying anything else.
    const bool copies = world_.options().network.copy_ppm > 0;
    const Duration time = copies ? Duration::Milliseconds(800) + world_.SlowestSync(member)
                                 : Duration::Milliseconds(700);
    return leadership_.Hears(kMetaGroup, node, member, time);
  });
}

MaybeViolation Observer::LookAtReplica(NodeId node, const ReplicaView& view, Seen* seen) {
  if (view.generation != seen->generation) {
    // The host outlives its replicas, and so does its record of the last read that it answered.
    const Timestamp newest_read = seen->reads.newest_read;
    *seen = Seen();
    seen->reads.newest_read = newest_read;
    seen->generation = view.generation;
    durability_.OnDeleted(node, view.group);
  }
  promotions_.Look(node, view);
  if (auto v = LookAtProposals(node, view)) return v;
  // Of a read it matters what was committed before it was asked for.
  if (auto v = reads_.Look(node, view, &seen->reads)) return v;
  if (HasNews(view, *seen)) {
    if (auto v = LookAt(node, view, seen)) return v;
  }
  if (view.vote != seen->vote || view.term != seen->term) {
    // What a node comes back with it voted for long ago.
    const bool votes_now = seen->term != Term();
    seen->vote = view.vote;
    seen->term = view.term;
    if (votes_now) {
      if (auto v = CheckVote(node, view)) return v;
    }
  }
  return reads_.LookAtAnswered(node, view, &seen->reads);
}

MaybeViolation Observer::CheckVote(NodeId voter, const ReplicaView& view) const {
  MaybeViolation violation;
  const bool of_another = view.vote != kNoReplica && view.vote != view.replica;
  // Once the leader's entries are here it no longer is as it was.
  if (!of_another || view.last_term >= view.term) return violation;
  const std::pair own(view.last_term, view.last);
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& other) {
      // The log of a candidate stays as it was when it asked.
      const bool asked = other.group == view.group && other.replica == view.vote &&
                         other.campaigns && other.term == view.term;
      if (!asked || std::pair(other.last_term, other.last) >= own) return;
      const auto end = [](const ReplicaView& of) {
        return absl::StrCat("entry ", of.last.value(), " of term ", of.last_term.value());
      };
      violation = Mismatch(
          "vote",
          absl::StrCat(GroupName(view.group), " term ", view.term.value(), ": ", NodeName(voter),
                       " votes for ", NodeName(NodeId(n)), "; the end of the candidate's log"),
          AtLeast(end(view)), end(other),
          {.nodes = {voter, NodeId(n)}, .groups = {view.group}, .term = view.term});
    });
  }
  return violation;
}

MaybeViolation Observer::LookAt(NodeId node, const ReplicaView& view, Seen* seen) {
  if (view.is_leader != seen->leads || (view.is_leader && view.term > seen->led_term)) {
    seen->leads = view.is_leader;
    RecordRole(node, view);
    NoteConstellation(view.group);
  }
  if (view.is_leader && view.term > seen->led_term) {
    seen->led_term = view.term;
    ++leaders_seen_;
    Led& led = led_[view.group];
    if (view.term > led.term) led = {node, view.term, world_.loop().now()};
    SayLeader(node, view);
    if (auto v = safety_.OnLeader(view.group, view.term, node)) return v;
    if (auto v = safety_.OnLeaderLog(view.group, view.term, node, CopyLog(view))) return v;
    if (auto v = CompareLogs(view.group)) return v;
  }
  seen->looked = true;
  seen->campaigns = view.campaigns;
  seen->applied = view.applied;
  seen->durable = view.durable;
  seen->issued = view.issued;
  seen->last_round = view.last_round;
  if (auto v = durability_.Look(node, view)) return v;
  if (auto v = versions_.Look(node, view)) return v;
  if (auto v = LookAtCommits(node, view, seen)) return v;
  if (view.group == kMetaGroup) NoteIssuer(node, view);
  return oracle_.Look(node, view);
}

MaybeViolation Observer::LookAtCommits(NodeId node, const ReplicaView& view, Seen* seen) {
  if (view.commit <= seen->commit) return std::nullopt;
  if (torn_through_) NoticeTakeover(node, view);
  for (LogIndex i = std::max(seen->commit.Next(), view.first); i <= view.commit && i <= view.last;
       i = i.Next()) {
    const Term leads = view.is_leader ? view.term : Term(0);
    if (auto v = safety_.OnCommitted(view.group, node, i, view.entry(i), leads)) return v;
    if (auto v = CheckCommitOrder(view, i)) return v;
  }
  seen->commit = view.commit;
  return std::nullopt;
}

MaybeViolation Observer::CheckCommitOrder(const ReplicaView& view, LogIndex index) {
  Decided& decided = decided_[view.group];
  if (index <= decided.through) return std::nullopt;
  decided.through = index;
  decided.at = world_.loop().now();
  const DecisionView decision = view.decision(index);
  RecordCommit(view, index, decision);
  if (decision.voters) {
    recovery_.OnVoters(view.group, index, *decision.voters);
    if (auto v = promotions_.OnVoters(view.group, index, *decision.voters)) return v;
  }
  if (view.group == kMetaGroup) oracle_.OnCommitted(decision);
  transactions_.OnCommitted(view.group, index, decision);
  conflicts_.OnCommitted(view.group, index, decision);
  if (auto v = timestamps_.OnCommitted(view.group, index, decision)) return v;
  if (auto v = versions_.OnCommitted(view.group, index, decision)) return v;
  if (auto v = reads_.OnCommitted(view.group, index, decision)) return v;
  if (auto v = CheckResolution(view.group, index, decision)) return v;
  const Timestamp before = decided.highest;
  decided.highest = std::max(before, decision.commit_ts);
  if (!decision.one_shard || decision.commit_ts > before) return std::nullopt;
  return Mismatch(
      "commit-order",
      absl::StrCat(GroupName(view.group), " index ", index.value(), ": a single-shard commit"),
      absl::StrCat("a timestamp above the earlier decision at ", before.value()),
      TimestampText(decision.commit_ts),
      {.groups = {view.group}, .index = index, .txn = decision.txn});
}

MaybeViolation Observer::CheckResolution(ShardId group, LogIndex index,
                                         const DecisionView& decision) {
  if (decision.resolves <= torn_through_.value_or(Timestamp())) return std::nullopt;
  const auto [first, fresh] = resolved_.emplace(decision.resolves, decision.commit_ts);
  if (fresh || first->second == decision.commit_ts) return std::nullopt;
  const auto text = [](Timestamp commit) {
    return commit == Timestamp() ? std::string("aborted")
                                 : absl::StrCat("committed at ", commit.value());
  };
  return Mismatch("resolution",
                  absl::StrCat(GroupName(group), " index ", index.value(), ": transaction ",
                               decision.resolves.value(), " is resolved again"),
                  text(first->second), text(decision.commit_ts),
                  {.groups = {group}, .index = index, .txn = decision.resolves});
}

// A leader that dies in the middle of an event may have committed and answered what nobody
// saw: only the newest one, once it has committed in its own term, is known to have all.
bool Observer::HasAllCommitted(NodeId node, const ReplicaView& view) const {
  if (!view.is_leader || nodes_[node.value()].disowned) return false;
  const auto led = led_.find(view.group);
  if (led == led_.end() || led->second.node != node || led->second.term != view.term) return false;
  if (view.applied < view.commit) return false;
  if (view.commit < view.first || view.commit > view.last) return false;
  return view.term_at(view.commit) == view.term;
}

MaybeViolation Observer::LookAtPrepared() {
  FlatMap<ShardId, NodeId> holders;
  uint64_t stand = 0;
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      if (!HasAllCommitted(NodeId(n), view)) return;
      holders[view.group] = NodeId(n);
      stand = Mix(stand, view.group.value(), view.term.value(), view.applied.value());
    });
  }
  if (std::exchange(prepared_seen_, stand) == stand) return std::nullopt;
  MaybeViolation violation = CheckPrepared(world_.options().shards, [&](ShardId shard) {
    const auto found = holders.find(shard);
    return found == holders.end() ? nullptr : world_.engine(found->second);
  });
  if (violation && torn_through_ && violation->clue.txn <= *torn_through_) return std::nullopt;
  return violation;
}

bool Observer::AnyUnresolved(NodeFilter of) const {
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    if (!of(NodeId(n))) continue;
    const env::KvReader* engine = world_.engine(NodeId(n));
    if (engine != nullptr && sim::AnyUnresolved(*engine, world_.options().shards)) return true;
  }
  return false;
}

void Observer::NoteConstellation(ShardId group) {
  struct Seat {
    char role = '-';
    uint64_t places[3] = {};  // term, end of the log, commit
  };
  std::vector<Seat> seats(nodes_.size());
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      if (view.group != group) return;
      seats[n] = {view.is_leader ? 'L' : 'f',
                  {view.term.value(), view.last.value(), view.commit.value()}};
    });
  }
  std::string pattern;
  for (const Seat& seat : seats) {
    pattern += seat.role;
    for (size_t place = 0; place < 3; ++place) {
      // How many are ahead, not by how much.
      const auto ahead = std::count_if(seats.begin(), seats.end(), [&](const Seat& other) {
        return other.places[place] > seat.places[place];
      });
      pattern += static_cast<char>('0' + ahead);
    }
  }
  constellations_.insert(static_cast<uint32_t>(HashBytes(pattern)));
}

void Observer::SayLeader(NodeId node, const ReplicaView& view) {
  if (!world_.trace().enabled()) return;
  // The node says itself that it leads; what it has of the log is for --log full.
  world_.trace().Line(
      env::LogLevel::kDebug, NodeActor(node), "world",
      absl::StrCat(GroupName(view.group), " term ", view.term.value(), ": leads, last index ",
                   view.last.value(), ", commit ", view.commit.value()));
}

void Observer::RecordRole(NodeId node, const ReplicaView& view) {
  Recorder* recorder = world_.trace().recorder();
  if (recorder == nullptr) return;
  TraceEvent event;
  event.kind = view.is_leader ? TraceEvent::Kind::kLeads : TraceEvent::Kind::kFollows;
  event.at = world_.loop().now();
  event.actor = NodeActor(node);
  event.group = view.group;
  event.term = view.term;
  recorder->On(event);
}

void Observer::RecordCommit(const ReplicaView& view, LogIndex index, const DecisionView& decision) {
  Recorder* recorder = world_.trace().recorder();
  if (recorder == nullptr) return;
  const bool resolves = decision.resolves != Timestamp();
  TraceEvent event;
  event.kind = TraceEvent::Kind::kCommitted;
  event.at = world_.loop().now();
  event.actor = world_.loop().last_ran();
  event.group = view.group;
  event.term = view.term_at(index);
  event.id = index.value();
  event.request = {decision.session, decision.sequence};
  event.txn = resolves ? decision.resolves : decision.txn;
  event.commit = decision.commit_ts;
  event.text = resolves                      ? "resolve"
               : decision.txn == Timestamp() ? ""
               : decision.one_shard          ? "commit"
               : decision.part != nullptr    ? "prepare"
                                             : "decide";
  recorder->On(event);
}

MaybeViolation Observer::CompareLogs(std::optional<ShardId> only) const {
  std::map<ShardId, std::vector<std::pair<NodeId, LogView>>> logs;
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    if (nodes_[n].disowned) continue;
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      if (!only || view.group == only) logs[view.group].emplace_back(NodeId(n), CopyLog(view));
    });
  }
  for (const auto& [group, replicas] : logs) {
    for (size_t i = 0; i < replicas.size(); ++i) {
      for (size_t j = i + 1; j < replicas.size(); ++j) {
        auto v = CheckLogMatching(group, replicas[i].first, replicas[i].second, replicas[j].first,
                                  replicas[j].second);
        if (v) return v;
      }
    }
  }
  return std::nullopt;
}

std::string Observer::DescribeNodes() const {
  std::string text;
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    const NodeId node(n);
    absl::StrAppend(&text, n == 0 ? "" : ", ", NodeName(node),
                    !world_.Up(node)     ? " is down"
                    : world_.Awake(node) ? " is up"
                                         : " is paused");
    const std::string why = world_.WhyFaulty(node);
    if (!why.empty()) absl::StrAppend(&text, " (", why, ")");
  }
  return text;
}

std::string Observer::DescribeGroups() const {
  std::set<ShardId> groups;
  for (const auto& [group, decided] : decided_) groups.insert(group);
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) { groups.insert(view.group); });
  }
  std::string text;
  for (const ShardId group : groups) {
    absl::StrAppend(&text, "\n      ", GroupName(group), ": ");
    const auto decided = decided_.find(group);
    absl::StrAppend(&text, decided == decided_.end()
                               ? "no entry committed"
                               : absl::StrCat("entry ", decided->second.through.value(),
                                              " committed at ", FormatTime(decided->second.at)));
    const auto led = led_.find(group);
    if (led != led_.end()) {
      absl::StrAppend(&text, "; last leader ", NodeName(led->second.node), ", elected at ",
                      FormatTime(led->second.since), " in term ", led->second.term.value());
    }
    text += DescribeReplicas(world_, group);
  }
  return text;
}

std::string Observer::Describe() const {
  return absl::StrCat("\n    cluster state: ", DescribeNodes(), DescribeGroups());
}

bool Observer::AnyUnanswered(NodeFilter of) const {
  size_t unanswered = 0;
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    if (!of(NodeId(n))) continue;
    world_.VisitReplicas(NodeId(n),
                         [&](const ReplicaView& view) { unanswered += view.unanswered; });
  }
  return unanswered > 0;
}

bool Observer::LogsAreShort(NodeFilter of) const {
  // The engine is asked to flush where twice as many as are kept would be lost with it.
  constexpr uint64_t kSinceTheLastLook = 16;
  const uint64_t most = 3 * world_.options().knobs.log_entries_kept + kSinceTheLastLook;
  bool are_short = true;
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    // The others keep entries for one that follows slowly, or for ever falls back.
    if (!of(NodeId(n))) return true;
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      are_short = are_short && view.last.value() + 1 - view.first.value() <= most;
    });
  }
  return are_short;
}

bool Observer::Settled(NodeFilter of) const {
  struct Range {
    LogIndex commit_max;
    LogIndex applied_min = LogIndex(~uint64_t{0});
    Term term_max;
    Term term_min = Term(~uint64_t{0});
    bool led = true;  // everybody knows by whom
    uint32_t replicas = 0;
    uint32_t voters_min = ~uint32_t{0};
  };
  std::map<ShardId, Range> groups;
  uint32_t kept = 0;
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    if (!of(NodeId(n))) continue;
    if (!world_.Up(NodeId(n))) return false;
    ++kept;
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      Range& range = groups[view.group];
      ++range.replicas;
      range.commit_max = std::max(range.commit_max, view.commit);
      range.applied_min = std::min(range.applied_min, view.applied);
      range.term_max = std::max(range.term_max, view.term);
      range.term_min = std::min(range.term_min, view.term);
      range.led = range.led && (view.is_leader || view.knows_leader);
      range.voters_min = std::min(range.voters_min, view.voters);
    });
  }
  // A leader that is left out has answered clients before its followers learn of the commit.
  for (uint32_t n = 0; n < nodes_.size(); ++n) {
    if (of(NodeId(n)) || !world_.Up(NodeId(n))) continue;
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      const auto range = groups.find(view.group);
      if (!view.is_leader || range == groups.end() || view.term != range->second.term_max) return;
      range->second.commit_max = std::max(range->second.commit_max, view.commit);
    });
  }
  // Whom a node that never came, or is lost, keeps out of the voters is not told here.
  const uint32_t voters = kept == nodes_.size() ? kept : 1;
  return std::all_of(groups.begin(), groups.end(), [kept, voters](const auto& group) {
    const Range& range = group.second;
    return range.replicas == kept && range.applied_min == range.commit_max &&
           range.term_min == range.term_max && range.led && range.voters_min >= voters;
  });
}

}  // namespace graphdb::sim
