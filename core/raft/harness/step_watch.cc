#include "core/raft/harness/step_watch.h"

#include <algorithm>

#include "absl/functional/function_ref.h"
#include "core/base/check.h"
#include "core/raft/codec.h"
#include "core/raft/describe.h"

namespace graphdb::raft {
namespace {

// Independent of quorum.h, which is under test.
bool IsQuorum(const Config& config, absl::FunctionRef<bool(ReplicaId)> counts) {
  for (const MemberSet* const half : {&config.voters, &config.outgoing}) {
    size_t count = 0;
    for (const auto& [replica, node] : *half) count += counts(replica) ? 1 : 0;
    if (!half->empty() && 2 * count <= half->size()) return false;
  }
  return true;
}

void CheckConfigsApplied(const Machine& m, LogIndex through, const char* action) {
  const EntryLog& log = m.group->log();
  for (LogIndex i = std::max(m.applied.Next(), log.first_index()); i <= through; i = i.Next()) {
    GRAPHDB_CHECK(log.At(i).kind != EntryKind::kConfig)
        << "replica " << m.id << " " << action << " before config " << i << " is in effect";
  }
}

void CheckCandidate(const Machine& m) {
  GRAPHDB_CHECK(m.group->config().IsVoter(m.id)) << "non-voter " << m.id << " starts an election";
  CheckConfigsApplied(m, m.group->commit(), "starts an election");
}

void CheckAppended(const Machine& leader, const Entry& entry) {
  if (entry.kind != EntryKind::kConfig) return;
  CheckConfigsApplied(leader, entry.index.Prev(), "appends a config");
  const absl::StatusOr<Config> next = DecodeConfig(entry.data);
  GRAPHDB_CHECK_OK(next.status());
  const Config& now = leader.group->config();
  const bool follows = now.outgoing.empty() ? next->outgoing == now.voters
                                            : next->voters == now.voters && next->outgoing.empty();
  GRAPHDB_CHECK(follows) << DescribeConfig(*next) << " follows " << DescribeConfig(now);
}

}  // namespace

void StepWatch::BeforeDelivery(const Message& message) {
  if (message.type != MessageType::kAppend && message.type != MessageType::kHeartbeat) return;
  const Machine& to = cluster_.machines().at(message.to);
  if (!to.up) return;
  if (message.term >= to.group->term()) {
    heard_[{message.from, message.to}] = step_;
  } else if (message.type == MessageType::kHeartbeat) {
    vetoed_.emplace(message.from, to.group->term());
  }
}

void StepWatch::OnRead(ReplicaId leader, ReadId read) {
  const Group& group = *cluster_.machines().at(leader).group;
  reads_[read] = {leader, group.term(), group.config().epoch, step_};
}

void StepWatch::AfterStep() {
  ++step_;
  for (const auto& [id, m] : cluster_.machines()) {
    const Seen now = m.up ? Seen{m.group->role(), m.group->last_index()} : Seen();
    const Seen before = std::exchange(seen_[id], now);
    if (!m.up) continue;
    GRAPHDB_CHECK_LE(m.group->commit(), cluster_.committed_max()) << "commit index of " << id;
    if (before.role == Role::kFollower && now.role != Role::kFollower) CheckCandidate(m);
    if (now.role != Role::kLeader) continue;
    if (before.role != Role::kLeader) {
      CheckElected(m);
    } else if (now.last > before.last) {
      CheckAppended(m, m.group->log().At(now.last));
    }
  }
  for (; served_ < cluster_.served().size(); ++served_) CheckServed(cluster_.served()[served_].id);
}

void StepWatch::CheckElected(const Machine& leader) {
  const Term term = leader.group->term();
  const auto voted = [&](ReplicaId id) {
    const HardState& hard = cluster_.machines().at(id).hard;
    return hard.term > term || (hard.term == term && hard.vote == leader.id);
  };
  GRAPHDB_CHECK(IsQuorum(leader.group->config(), voted))
      << "replica " << leader.id << " leads term " << term << " without the votes of a quorum";
  if (term < newest_led_) return;
  newest_led_ = term;
  // Its last entry is the first of its own term.
  GRAPHDB_CHECK_GT(leader.group->last_index(), cluster_.committed_max())
      << "leader " << leader.id << " lacks a committed entry";
}

void StepWatch::CheckServed(ReadId id) {
  const Read& read = reads_.at(id);
  const Config& config = cluster_.machines().at(read.leader).group->config();
  if (config.epoch != read.config_epoch || vetoed_.contains({read.leader, read.term})) return;
  const auto heard = [&](ReplicaId voter) {
    return voter == read.leader || heard_[{read.leader, voter}] > read.step;
  };
  GRAPHDB_CHECK(IsQuorum(config, heard))
      << "replica " << read.leader << " serves read " << id << " before a quorum has confirmed it";
}

}  // namespace graphdb::raft
