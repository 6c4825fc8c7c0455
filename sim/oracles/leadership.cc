#include "sim/oracles/leadership.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

// A leader that hears nobody goes after one election timeout (500 ms), and sees so
// with its next tick.
constexpr Duration kLonelyMax = Duration::Milliseconds(1'500);
// Older trouble can't be why a leader goes now.
constexpr Duration kCalmBefore = Duration::Milliseconds(2'500);
// Two elections that fail, and the round after the third.
constexpr Duration kAstrayMax = Duration::Milliseconds(5'000);

// An attempt to hand over takes one election timeout (500 ms), and the next one begins
// 1.5 s after it did (Membership::kTransferPause); both by a clock that may be wrong.
constexpr Duration kAttemptMax = Duration::Milliseconds(650);
constexpr Duration kNextAttempt = Duration::Milliseconds(1'300);

// A node whose disk takes longer may still write down a term when others give it up.
constexpr Duration kSyncMax = Duration::Milliseconds(1'500);
// A follower answers in a new term only once that term is durable. At worst it waits for the two
// syncs of a block in flight, two that create the next log segment, and two of its own block.
constexpr int64_t kSyncsPerTerm = 6;
constexpr Duration kElectionTimeout = Duration::Milliseconds(500);
// Five messages of half a second are never all lost.
constexpr uint32_t kGoodLossPpm = 2'000;
constexpr Duration kGoodDelay = Duration::Milliseconds(10);
constexpr uint32_t kGoodQueue = 500;

// Of half a second's messages some arrive.
constexpr uint32_t kFairLossPpm = 50'000;
constexpr Duration kFairDelay = Duration::Milliseconds(30);

// What comes later than the next beat counts as lost.
constexpr Duration kHarmlessTail = Duration::Milliseconds(100);

bool IsWithin(const LinkProfile& profile, uint32_t loss_ppm, Duration delay) {
  const uint32_t too_late_ppm = profile.tail_max > kHarmlessTail ? profile.tail_ppm : 0;
  return profile.drop_ppm + profile.stale_ppm + profile.reset_ppm + too_late_ppm <= loss_ppm &&
         profile.delay_mean <= delay && profile.bytes_per_second == 0 &&
         profile.queue_messages_max >= kGoodQueue;
}

}  // namespace

Leadership::Leadership(World& world)
    : world_(world),
      count_(world.options().nodes),
      nodes_(count_),
      links_(size_t{count_} * count_) {}

MaybeViolation Leadership::Look() {
  now_ = world_.loop().now();
  LookAtNodes();
  LookAtLinks();
  LookAtReplicas();
  for (auto& [id, group] : groups_) {
    if (auto v = JudgeLonely(id, group)) return v;
    if (auto v = JudgeDeposed(id, &group)) return v;
    if (auto v = JudgeAstray(id, &group)) return v;
  }
  return std::nullopt;
}

void Leadership::LookAtNodes() {
  for (uint32_t n = 0; n < count_; ++n) {
    Node& node = nodes_[n];
    const uint64_t incarnation = world_.incarnation(NodeId(n));
    if (std::exchange(node.incarnation, incarnation) != incarnation) {
      node.awake.reset();
      node.able.reset();
    }
    Keep(world_.Awake(NodeId(n)), &node.awake);
    const bool writes = world_.HasRoom(NodeId(n)) && world_.SlowestSync(NodeId(n)) <= kSyncMax;
    Keep(world_.Awake(NodeId(n)) && writes, &node.able);
  }
}

void Leadership::LookAtLinks() {
  const SimFabric& fabric = world_.fabric();
  for (uint32_t from = 0; from < count_; ++from) {
    for (uint32_t to = 0; to < count_; ++to) {
      Link& link = links_[from * count_ + to];
      const bool cut = fabric.IsCut(NodeId(from), NodeId(to));
      const bool stuck = cut || fabric.IsClogged(NodeId(from), NodeId(to)) ||
                         fabric.IsFiltered(NodeId(from), NodeId(to));
      const LinkProfile& profile = fabric.profile(NodeId(from), NodeId(to));
      Keep(!stuck && IsWithin(profile, kGoodLossPpm, kGoodDelay), &link.good);
      Keep(!stuck && IsWithin(profile, kFairLossPpm, kFairDelay), &link.fair);
      Keep(link.good && !fabric.HoldsBack(NodeId(from), NodeId(to)), &link.prompt);
      Keep(from != to && (cut || !world_.Up(NodeId(from))), &link.silent);
    }
  }
}

void Leadership::LookAtReplicas() {
  for (auto& [id, group] : groups_) {
    for (Replica& replica : group.replicas) replica.present = false;
  }
  for (uint32_t n = 0; n < count_; ++n) {
    world_.VisitReplicas(NodeId(n), [&](const ReplicaView& view) {
      Group& group = groups_[view.group];
      group.replicas.resize(count_);
      Replica& replica = group.replicas[n];
      if (replica.term != view.term) {
        replica.leading.reset();
        replica.following.reset();
      }
      replica.present = true;
      replica.leads = view.is_leader;
      replica.follows = view.is_leader || view.knows_leader;
      replica.all_vote = view.voters == count_ && !world_.reshaping();
      replica.term = view.term;
      Keep(view.is_leader, &replica.leading);
      Keep(view.knows_leader && !view.is_leader, &replica.following);
    });
    for (auto& [id, group] : groups_) {
      if (group.replicas[n].present) continue;
      group.replicas[n] = Replica();
    }
  }
}

bool Leadership::GoodBothWays(uint32_t a, uint32_t b, Duration time) const {
  return Held(nodes_[a].able, time) && Held(nodes_[b].able, time) &&
         Held(LinkOf(a, b).good, time) && Held(LinkOf(b, a).good, time);
}

bool Leadership::Hears(ShardId group, NodeId leader, NodeId follower, Duration time) const {
  const auto found = groups_.find(group);
  if (found == groups_.end() || found->second.replicas.size() != count_) return false;
  // Since the last look it may have started anew.
  if (nodes_[follower.value()].incarnation != world_.incarnation(follower)) return false;
  const Replica& leading = found->second.replicas[leader.value()];
  const Replica& follows = found->second.replicas[follower.value()];
  return follows.term == leading.term && Held(leading.leading, time) &&
         Held(follows.following, time) && Held(nodes_[leader.value()].able, time) &&
         Held(nodes_[follower.value()].able, time) &&
         Held(LinkOf(follower.value(), leader.value()).fair, time);
}

MaybeViolation Leadership::JudgeLonely(ShardId id, const Group& group) const {
  for (uint32_t n = 0; n < count_; ++n) {
    const Replica& replica = group.replicas[n];
    if (!replica.leads || !replica.all_vote || !Held(replica.leading, kLonelyMax)) continue;
    if (!Held(nodes_[n].awake, kLonelyMax)) continue;
    uint32_t heard = 0;
    for (uint32_t from = 0; from < count_; ++from) {
      if (!Held(LinkOf(from, n).silent, kLonelyMax)) ++heard;
    }
    if (heard > count_ / 2) continue;
    return Violation{
        "leadership",
        absl::StrCat(NodeName(NodeId(n)), " still leads ", GroupName(id), " in term ",
                     replica.term.value(), ", although it has had no contact with a quorum for ",
                     DurationText(kLonelyMax)),
        WithValues(absl::StrCat("a leader in contact with ", AtLeast(count_ / 2 + 1), " nodes"),
                   heard, {.nodes = {NodeId(n)}, .groups = {id}, .term = replica.term})};
  }
  return std::nullopt;
}

// The order to campaign may come once more much later, or have lain before a node that
// slept, or on a link that brought nothing.
bool Leadership::MayStillObey(Duration handed_over) const {
  const LinkProfile& links = world_.options().network;
  const Duration late = links.copy_ppm > 0 ? links.copy_max : Duration();
  if (now_ - handed_over < kCalmBefore + late) return true;
  for (const Node& node : nodes_) {
    const bool slept = !node.awake || *node.awake > handed_over;
    if (slept && !Held(node.awake, kCalmBefore)) return true;
  }
  for (const Link& link : links_) {
    const bool awaited = !link.prompt || *link.prompt > handed_over;
    if (awaited && !Held(link.prompt, kCalmBefore)) return true;
  }
  return false;
}

// Compares with the leader of the last look, and remembers the present one.
MaybeViolation Leadership::JudgeDeposed(ShardId id, Group* group) const {
  std::optional<uint32_t> newest;
  bool whole = true;
  for (uint32_t n = 0; n < count_; ++n) {
    const Replica& replica = group->replicas[n];
    whole = whole && replica.present;
    if (!replica.leads) continue;
    if (!newest || group->replicas[*newest].term < replica.term) newest = n;
  }
  const std::optional<uint32_t> before = std::exchange(group->leader, newest);
  const bool stays = before && newest == before && group->replicas[*before].leads &&
                     !(group->replicas[*before].leading == now_);
  if (stays || !before) {
    for (uint32_t n = 0; whole && newest && n < count_; ++n) {
      whole = group->replicas[n].term <= group->replicas[*newest].term;
    }
    Keep(stays && whole && group->replicas[*newest].all_vote, &group->calm);
    return std::nullopt;
  }
  const Since calm = std::exchange(group->calm, std::nullopt);
  if (!Held(calm, kCalmBefore)) return std::nullopt;
  if (group->handed_over && MayStillObey(*group->handed_over)) return std::nullopt;
  // A single node is its own quorum, but only while it is running.
  if (!Held(nodes_[*before].able, kCalmBefore)) return std::nullopt;
  uint32_t heard = 1;
  for (uint32_t n = 0; n < count_; ++n) {
    const bool has_term =
        Held(calm, world_.SlowestSync(NodeId(n)) * kSyncsPerTerm + kElectionTimeout);
    if (n != *before && has_term && GoodBothWays(n, *before, kCalmBefore)) ++heard;
  }
  if (heard <= count_ / 2) return std::nullopt;
  return Violation{
      "leadership",
      absl::StrCat(NodeName(NodeId(*before)), " lost the leadership of ", GroupName(id),
                   " without a transfer, although its links to a quorum had been healthy for ",
                   DurationText(kCalmBefore)),
      WithValues(NodeName(NodeId(*before)) + " leads",
                 newest ? absl::StrCat(NodeName(NodeId(*newest)), " leads term ",
                                       group->replicas[*newest].term.value())
                        : "no leader",
                 {.nodes = {NodeId(*before)}, .groups = {id}})};
}

MaybeViolation Leadership::JudgeAstray(ShardId id, Group* group) const {
  if (!group->leader) return std::nullopt;
  const uint32_t leader = *group->leader;
  const Replica& leading = group->replicas[leader];
  for (uint32_t n = 0; n < count_; ++n) {
    Replica& replica = group->replicas[n];
    const bool may_follow =
        n != leader && replica.present && leading.all_vote && GoodBothWays(n, leader, Duration());
    Keep(may_follow && !(replica.follows && replica.term == leading.term), &replica.astray);
    if (!Held(replica.astray, kAstrayMax) || !Held(leading.leading, kAstrayMax)) continue;
    if (!GoodBothWays(n, leader, kAstrayMax)) continue;
    return Violation{
        "leadership",
        absl::StrCat(NodeName(NodeId(n)), " is in term ", replica.term.value(), " of ",
                     GroupName(id), " and does not follow ", NodeName(NodeId(leader)),
                     ", which leads term ", leading.term.value(),
                     ", although their links have been healthy for ", DurationText(kAstrayMax)),
        WithValues(
            absl::StrCat("a follower in term ", leading.term.value()),
            absl::StrCat(replica.follows ? "a" : "no", " follower in term ", replica.term.value()),
            {.nodes = {NodeId(n), NodeId(leader)}, .groups = {id}, .term = leading.term})};
  }
  return std::nullopt;
}

// An attempt may be over within a millisecond, so it is not looked for now and then.
MaybeViolation Leadership::OnHandOver(NodeId node, const ReplicaView& view) {
  Group& group = groups_[view.group];
  group.handed_over = now_;
  const Duration now = world_.loop().now();
  const Duration since = now - group.tried;
  if (group.tried_in != view.term || since >= kNextAttempt) {
    group.tried_in = view.term;
    group.tried = now;
    return std::nullopt;
  }
  if (since <= kAttemptMax) return std::nullopt;
  const bool wanted = now - world_.handed_over_until() < kCalmBefore;
  // Who slept may not have noticed yet that the time is over.
  if (wanted || !Held(nodes_[node.value()].awake, kNextAttempt)) {
    group.tried = now;
    return std::nullopt;
  }
  return Violation{
      "leadership",
      absl::StrCat(NodeName(node), " leads ", GroupName(view.group), " in term ", view.term.value(),
                   " and still refuses writes because of a leadership transfer that began ",
                   DurationText(since), " ago"),
      WithValues("a transfer of " + AtMost(DurationText(kAttemptMax)), DurationText(since),
                 {.nodes = {node}, .groups = {view.group}, .term = view.term})};
}

}  // namespace graphdb::sim
