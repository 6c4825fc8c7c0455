// Faults that only do harm one after another: drawn each for itself they hardly ever meet
// in this order and in time. Who is to lead when it begins is made leader first.
#include <algorithm>
#include <iterator>
#include <utility>

#include "sim/swarm/swarm_draw.h"

namespace graphdb::sim {
namespace {

// The longest way of a sequence from its begin to its last fault.
constexpr int64_t kSequenceMs = 6'000;
constexpr uint64_t kPercent = 8;  // of the runs with faults, for each sequence

std::vector<ShardId> AllShards(const Draw& draw) {
  std::vector<ShardId> all;
  for (uint32_t shard = 0; shard < draw.options.shards; ++shard) {
    all.push_back(ShardId(static_cast<uint16_t>(shard)));
  }
  return all;
}

// One, all shards, or all groups: a node has one disk and one network for all of them.
std::vector<ShardId> DrawGroups(const Draw& draw) {
  const ShardId one = DrawGroup(draw);
  const uint64_t which = draw.rng.Below(4);
  if (which < 2) return {one};
  std::vector<ShardId> all = AllShards(draw);
  if (which == 2) all.push_back(kMetaGroup);
  return all;
}

void MakeLeader(const Draw& draw, const std::vector<ShardId>& groups, NodeId node, Duration at) {
  for (const ShardId group : groups) {
    FaultAction transfer = ActionAt(at, FaultKind::kTransfer);
    transfer.target = {FaultTarget::Kind::kLeader, NodeId(), group};
    transfer.to = node;
    draw.plan->push_back(std::move(transfer));
  }
}

void MakeLeader(const Draw& draw, NodeId node, Duration at) {
  MakeLeader(draw, DrawGroups(draw), node, at);
}

// The first of `order` leads, and hands over to the second one; links are cut just before.
struct HandOver {
  std::vector<NodeId> order;
  Duration cut;
  Duration at;
};

HandOver DrawHandOver(const Draw& draw, Duration begin) {
  HandOver hand;
  hand.order = DrawOrder(draw);
  hand.at = begin + Milliseconds(draw.rng, 300, 1'000);
  hand.cut = hand.at - Milliseconds(draw.rng, 0, 30);
  const std::vector<ShardId> groups = DrawGroups(draw);
  MakeLeader(draw, groups, hand.order[0], begin);
  MakeLeader(draw, groups, hand.order[1], hand.at);
  return hand;
}

void CutOff(const Draw& draw, NodeId alone, Duration begin, Duration end) {
  for (uint32_t n = 0; n < draw.options.nodes; ++n) {
    if (NodeId(n) == alone) continue;
    CutForAWhile(draw, alone, NodeId(n), begin, end);
    CutForAWhile(draw, NodeId(n), alone, begin, end);
  }
}

void SlowDisk(const Draw& draw, NodeId node, Duration begin, Duration end) {
  FaultAction slow = ActionAt(begin, FaultKind::kSlowDisk);
  slow.target.node = node;
  slow.amount = Milliseconds(draw.rng, 200, 2'500);
  FaultAction fast = slow;
  fast.at = end;
  fast.amount = draw.options.disk.sync_latency_max;
  draw.plan->push_back(std::move(slow));
  draw.plan->push_back(std::move(fast));
}

void CrashUntil(const Draw& draw, NodeId node, Duration at, Duration up) {
  FaultAction crash = ActionAt(at, FaultKind::kCrash);
  crash.target.node = node;
  FaultAction restart = ActionAt(up, FaultKind::kRestart);
  restart.target = crash.target;
  draw.plan->push_back(std::move(crash));
  draw.plan->push_back(std::move(restart));
}

// What a leader is still writing is cut from its log by the next one, and something else
// stands at its place when the disk says that it is done.
void SlowLeaderCutOff(const Draw& draw, Duration at) {
  Random& rng = draw.rng;
  const NodeId leader = DrawNode(draw);
  MakeLeader(draw, leader, at);
  const Duration slow = at + Milliseconds(rng, 200, 600);
  const Duration cut = slow + Milliseconds(rng, 50, 800);
  const Duration heal = cut + Milliseconds(rng, 600, 1'500);
  SlowDisk(draw, leader, slow, heal + Milliseconds(rng, 200, 2'000));
  CutOff(draw, leader, cut, heal);
}

// The old leader answers the new one, and hears nothing of it. A read that it must not answer
// any more has to come before somebody else tells it: hence several times.
void TransferBehindCut(const Draw& draw, Duration at) {
  Random& rng = draw.rng;
  const uint64_t times = 1 + rng.Below(3);
  for (uint64_t i = 0; i < times; ++i) {
    const HandOver hand = DrawHandOver(draw, at);
    const Duration heal = hand.at + Milliseconds(rng, 100, times == 1 ? 3'500 : 800);
    CutForAWhile(draw, hand.order[1], hand.order[0], hand.cut, heal);
    at = heal + Milliseconds(rng, 10, 200);
  }
}

// Who is to lead next begins a term of its own, and nobody hears of it: all others stay
// with the old leader, which it has to come back to.
void SuccessorUnheard(const Draw& draw, Duration at) {
  const HandOver hand = DrawHandOver(draw, at);
  const Duration heal = hand.at + Milliseconds(draw.rng, 200, 2'500);
  for (const NodeId other : hand.order) {
    if (other != hand.order[1]) CutForAWhile(draw, hand.order[1], other, hand.cut, heal);
  }
}

// Answers to what a leader asked when it still led come when another one does.
void SlowAnswersToCutLeader(const Draw& draw, Duration at) {
  Random& rng = draw.rng;
  const NodeId leader = DrawNode(draw);
  MakeLeader(draw, leader, at);
  const Duration slow = at + Milliseconds(rng, 200, 500);
  const Duration cut = slow + Milliseconds(rng, 50, 1'500);
  const Duration heal = cut + Milliseconds(rng, 500, 3'500);
  const Duration delay = Milliseconds(rng, 300, 2'500);
  for (uint32_t n = 0; n < draw.options.nodes; ++n) {
    if (NodeId(n) == leader) continue;
    FaultAction link = ActionAt(slow, FaultKind::kSlowLink);
    link.from = NodeId(n);
    link.to = leader;
    link.amount = delay;
    FaultAction end = link;
    end.at = heal;
    end.amount = Duration();
    draw.plan->push_back(std::move(link));
    draw.plan->push_back(std::move(end));
    CutForAWhile(draw, leader, NodeId(n), cut, heal);
  }
}

// A leader with entries that nobody else has comes back to another majority each time,
// and is alone again before long: what an old term wrote may be cut after all.
void PartitionsHop(const Draw& draw, Duration at) {
  Random& rng = draw.rng;
  const std::vector<NodeId> order = DrawOrder(draw);
  const NodeId leader = order[0];
  MakeLeader(draw, leader, at);
  Duration begin = at + Milliseconds(rng, 200, 500);
  const uint64_t hops = 2 + rng.Below(3);
  for (uint64_t hop = 0; hop < hops; ++hop) {
    const Duration meets = begin + Milliseconds(rng, 300, 800);
    CutOff(draw, leader, begin, meets);
    // From now on it has a majority, but not this one any more.
    const NodeId stranger = order[1 + hop % (order.size() - 1)];
    begin = meets + Milliseconds(rng, 100, 700);
    CutOff(draw, stranger, meets, begin);
    if (rng.Chance(1, 3)) CrashUntil(draw, leader, begin, begin + Milliseconds(rng, 50, 500));
  }
}

// What a leader has acknowledged is on one follower's disk beside its own: it dies, and
// this one is out of reach as well until one of the two comes back.
void LeaderDiesBehindOneCopy(const Draw& draw, Duration at) {
  Random& rng = draw.rng;
  const std::vector<NodeId> order = DrawOrder(draw);
  const size_t copies = order.size() / 2;
  MakeLeader(draw, order[0], at);
  const Duration cut = at + Milliseconds(rng, 200, 500);
  const Duration dies = cut + Milliseconds(rng, 100, 1'000);
  const Duration back = dies + Milliseconds(rng, 200, 3'000);
  const Duration heal = dies + Milliseconds(rng, 200, 3'000);
  for (size_t i = copies + 1; i < order.size(); ++i) {
    CutForAWhile(draw, order[0], order[i], cut, dies);
  }
  CrashUntil(draw, order[0], dies, back);
  for (size_t i = 1; i <= copies; ++i) CutOff(draw, order[i], dies, heal);
}

// Two nodes start at once, one of them far behind: a snapshot comes to a slow disk while
// nobody else is up to date for long.
void TwoComeBackSlow(const Draw& draw, Duration at) {
  Random& rng = draw.rng;
  const std::vector<NodeId> order = DrawOrder(draw);
  const Duration heal = at + Milliseconds(rng, 1'500, 3'500);
  const Duration crash = heal + Milliseconds(rng, 0, 1'000);
  const Duration up = crash + Milliseconds(rng, 100, 800);
  CutOff(draw, order[0], at, heal);
  for (const NodeId node : {order[0], order[1]}) {
    SlowDisk(draw, node, heal, up + Milliseconds(rng, 500, 3'000));
    CrashUntil(draw, node, crash, up);
  }
}

void SlowLinkUntil(const Draw& draw, NodeId from, NodeId to, Duration begin, Duration end) {
  FaultAction slow = ActionAt(begin, FaultKind::kSlowLink);
  slow.from = from;
  slow.to = to;
  slow.amount = Milliseconds(draw.rng, 1'200, 2'500);
  FaultAction fast = slow;
  fast.at = end;
  fast.amount = Duration();
  draw.plan->push_back(std::move(slow));
  draw.plan->push_back(std::move(fast));
}

// The old leader has entries that another node missed, and this one has gone through terms
// that the leader missed: their candidate asked for votes, and got them too late each time.
// When it dies for good the two have to agree. Of more nodes others would agree before.
void TermsAndLogsApart(const Draw& draw, Duration at) {
  Random& rng = draw.rng;
  if (draw.options.nodes != 3 || draw.victims.empty()) return;
  const NodeId candidate = draw.victims.front();
  std::vector<NodeId> rest = DrawOrder(draw);
  std::erase(rest, candidate);
  const std::vector<ShardId> groups = AllShards(draw);
  const Duration behind = at + Milliseconds(rng, 300, 600);
  const Duration hand = behind + Milliseconds(rng, 300, 1'000);
  const Duration dies = hand + Milliseconds(rng, 2'500, 4'300);
  const Duration heal = dies + Milliseconds(rng, 0, 300);
  MakeLeader(draw, groups, rest[0], at);
  CutForAWhile(draw, rest[0], rest[1], behind, heal);
  CutForAWhile(draw, rest[1], rest[0], behind, heal);
  SlowLinkUntil(draw, rest[1], candidate, behind, heal);
  CutForAWhile(draw, candidate, rest[0], hand, heal);
  MakeLeader(draw, groups, candidate, hand);
  FaultAction crash = ActionAt(dies, FaultKind::kCrash);
  crash.target.node = candidate;
  crash.forever = candidate;
  draw.plan->push_back(std::move(crash));
}

// Who leads a group dies, and whoever comes after it: others give up on this group, and go on
// with the rest.
void LeadersFall(const Draw& draw, Duration at) {
  Random& rng = draw.rng;
  FaultAction crash = ActionAt(at, FaultKind::kCrash);
  crash.target = {FaultTarget::Kind::kLeader, NodeId(), DrawGroup(draw)};
  const uint64_t times = 2 + rng.Below(2);
  for (uint64_t i = 0; i < times; ++i) {
    draw.plan->push_back(crash);
    crash.at = crash.at + Milliseconds(rng, 900, 1'800);
  }
  FaultAction restart = ActionAt(crash.at, FaultKind::kRestart);
  restart.target.kind = FaultTarget::Kind::kAll;
  draw.plan->push_back(std::move(restart));
}

// A gateway is out of reach for longer than its transactions live: what it sends comes
// when they have been given up, and their records may be gone.
void LateAttempts(Random& rng, Duration at, RunOptions* options) {
  options->knobs.txn_life_periods = uint32_t{4} << rng.Below(3);
  const int64_t life_ms = 500 * int64_t{options->knobs.txn_life_periods};
  FaultAction late = ActionAt(at, rng.Chance(2, 3) ? FaultKind::kClog : FaultKind::kPause);
  late.target = {FaultTarget::Kind::kGateway, NodeId(), ShardId()};
  const uint64_t times = 1 + rng.Below(2);
  for (uint64_t i = 0; i < times; ++i) {
    late.amount = Milliseconds(rng, life_ms, 2 * life_ms + 1'000);
    options->plan.push_back(late);
    late.at = late.at + late.amount + Milliseconds(rng, 200, 2'000);
  }
}

// A disk is replaced soon after its node has joined, and messages to the old one still come.
void ReplacedBehindCopies(const std::vector<NodeId>& victims, Random& rng, RunOptions* options) {
  options->network.copy_ppm = static_cast<uint32_t>(rng.Between(300'000, 800'000));
  options->network.copy_max = Milliseconds(rng, 2'000, 8'000);
  options->join_delay = Duration();
  // A node may lose its disk once all nodes vote, which takes its time. Not the founder.
  const NodeId founder(options->founder - 1);
  const auto victim = std::find_if(victims.begin(), victims.end(),
                                   [founder](NodeId node) { return node != founder; });
  if (victim == victims.end()) return;
  FaultAction wipe = ActionAt(Milliseconds(rng, 100, 600), FaultKind::kWipe);
  wipe.target.node = *victim;
  for (int tries = 0; tries < 5; ++tries) {
    options->plan.push_back(wipe);
    wipe.at = wipe.at + Milliseconds(rng, 200, 600);
  }
}

// A minority is not there when the cluster forms. It joins under load, slowly, and is asked
// for all that a gateway is asked for, what only an operator wants among it.
void JoinsUnderLoad(Random& rng, RunOptions* options) {
  const std::vector<NodeId> nobody;
  const Draw draw{*options, nobody, rng, &options->forming_plan};
  std::vector<NodeId> order = DrawOrder(draw);
  std::erase(order, NodeId(options->founder - 1));
  order.resize(1 + rng.Below((options->nodes - 1) / 2));
  options->join_delay = Duration();
  for (const NodeId node : order) {
    const Duration up = Milliseconds(rng, 5'000, 20'000);
    CrashUntil(draw, node, Duration::Milliseconds(1), up);
    SlowDisk(draw, node, up, up + Milliseconds(rng, 500, 6'000));
  }
  const bool asked = std::any_of(options->workloads.begin(), options->workloads.end(),
                                 [](const WorkloadSpec& spec) { return spec.name == "operator"; });
  if (!asked) options->workloads.push_back({"operator", 1});
}

// The last one loses a node for good.
constexpr Story kSequences[] = {
    SlowLeaderCutOff,        TransferBehindCut, SlowAnswersToCutLeader, PartitionsHop,
    LeaderDiesBehindOneCopy, TwoComeBackSlow,   SuccessorUnheard,       LeadersFall,
    TermsAndLogsApart};

}  // namespace

Story DrawRepeatableSequence(Random& rng) {
  return kSequences[rng.Below(std::size(kSequences) - 1)];
}

void DrawSequences(uint64_t seed, const std::vector<NodeId>& victims, RunOptions* options) {
  const int64_t last_ms = std::max<int64_t>(500, options->duration.milliseconds() - kSequenceMs);
  const auto drawn = [](Random& rng) { return rng.Below(100) < kPercent; };
  for (size_t i = 0; i < std::size(kSequences); ++i) {
    Random rng(StreamSeed(seed, "swarm.sequence", i));
    if (!drawn(rng)) continue;
    const Duration at = Milliseconds(rng, 500, last_ms);
    kSequences[i]({*options, victims, rng, &options->plan}, at);
  }
  Random late(StreamSeed(seed, "swarm.late", 0));
  if (drawn(late)) {
    const Duration at = Milliseconds(late, 500, last_ms);
    LateAttempts(late, at, options);
  }
  Random replaced(StreamSeed(seed, "swarm.replaced", 0));
  if (drawn(replaced)) ReplacedBehindCopies(victims, replaced, options);
  Random forming(StreamSeed(seed, "swarm.parted", 0));
  if (drawn(forming)) DrawPartedWhileForming(forming, options);
  Random joins(StreamSeed(seed, "swarm.joins", 0));
  if (drawn(joins)) JoinsUnderLoad(joins, options);
}

// Nodes join, and the sets of voters change, while some of them don't hear each other.
void DrawPartedWhileForming(Random& rng, RunOptions* options) {
  const std::vector<NodeId> nobody;
  const Draw draw{*options, nobody, rng, &options->forming_plan};
  const uint64_t times = 1 + rng.Below(3);
  for (uint64_t i = 0; i < times; ++i) {
    const Duration begin = Milliseconds(rng, 1, 5'000);
    const Duration end = begin + Milliseconds(rng, 50, 3'000);
    const NodeId alone = DrawNode(draw);
    FaultAction link;
    DrawLink(draw, &link);
    if (rng.Chance(1, 2)) {
      CutOff(draw, alone, begin, end);
    } else {
      CutForAWhile(draw, *link.from, *link.to, begin, end);
    }
  }
}

void DrawSequence(Random& rng, RunOptions* options) {
  const Duration at = Milliseconds(rng, 50, 500);
  if (rng.Chance(1, 9)) return LateAttempts(rng, at, options);
  DrawRepeatableSequence(rng)({*options, {}, rng, &options->plan}, at);
}

}  // namespace graphdb::sim
