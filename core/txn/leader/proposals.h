// Proposals: the commands that a leadership has proposed and that are not yet applied or lost.
//
// Invariant: proposals enter the log in the order of their numbers.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "core/txn/leader/local_replica.h"

namespace graphdb::txn {

struct Proposal {
  uint64_t request = 0;  // The request to answer, or 0.
  Timestamp resolves;    // Set for a Resolve that a watch proposed.
  v1::Fence fence;       // Set for a Fence.
  bool founds = false;   // Whether this is the shard's first Adopt.
};

class Proposals {
 public:
  Proposals(LocalReplica& replica, Term term)
      : replica_(replica), outbox_(replica.outbox()), term_(term) {}

  // Returns the number of the proposal.
  uint64_t Propose(v1::ShardCommand command, Proposal proposal);
  // Adds a proposed one-shard commit to the pipeline that reads wait for (rule T3).
  void NoteCommit(uint64_t number, Timestamp commit_ts) { pipeline_[number] = commit_ts; }
  // Removes a proposal that was applied or lost.
  std::optional<Proposal> Take(uint64_t number);
  // Answers the request behind an applied entry, if this leadership proposed it.
  void OnApplied(const shard::ApplyResult& result);
  // Answers every waiting request with SHARD_NOT_LEADER.
  void RefuseAll();

  bool Contains(uint64_t number) const { return proposals_.contains(number); }
  size_t size() const { return proposals_.size(); }
  // The number of the newest proposal, or 0.
  uint64_t last() const { return proposals_.empty() ? 0 : proposals_.rbegin()->first; }
  bool HasAnyUpTo(uint64_t number) const {
    return !proposals_.empty() && proposals_.begin()->first <= number;
  }
  // Returns the number of the last commit in the pipeline at or below `ts`, or 0.
  uint64_t LastCommitThrough(Timestamp ts) const;
  bool HasCommitUpTo(uint64_t number) const {
    return !pipeline_.empty() && pipeline_.begin()->first <= number;
  }

 private:
  void ReplyApplied(const Proposal& proposal, const shard::ApplyResult& result);
  void ReplyControl(uint64_t id, const shard::ApplyResult& result);
  void SettleFence(const Proposal& proposal, const shard::ApplyResult& result);

  LocalReplica& replica_;
  Outbox& outbox_;
  const Term term_;
  std::map<uint64_t, Proposal> proposals_;
  std::map<uint64_t, Timestamp> pipeline_;  // The commit_ts of one-shard commits, by number.
};

}  // namespace graphdb::txn
