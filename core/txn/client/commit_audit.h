// Checks of a commit that do not share the code or the state of what they check. They are used only
// where costly checks are enabled.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/txn/client/commit_parts.h"

namespace graphdb::txn {

// What a transaction has touched, copied before it is divided among the shards.
class TouchedCopy {
 public:
  explicit TouchedCopy(const TransactionView& view);

  // Rules T1 and T8: each shard gets all that was touched there, and no other write.
  void CheckParts(const CommitParts& cut, Slot home) const;

 private:
  void CheckRelationships() const;
  void CheckWrites(ShardId shard, const v1::TxnPart& part) const;
  void CheckReads(const std::map<ShardId, v1::TxnPart>& parts) const;

  const shard::ShardMap map_;
  const WriteBuffer::Entries writes_;
  const ReadSet::Keys keys_;
  const ReadSet::Ranges ranges_;
  const bool searched_;
};

// Follows the events and effects of a CommitCoordinator, and checks that each request and the
// decision are justified by the answers so far (rules T2, T6, T7 and T8).
class CommitAudit {
 public:
  CommitAudit(const v1::TxnId& txn, const std::vector<CommitPart>& parts, size_t home);

  void OnEvent(const CommitEvent& event);
  void OnEffect(const CommitEffect& effect);

 private:
  struct Participant {
    size_t pieces = 1;
    size_t prepared = 0;  // pieces
    bool resolved = false;
  };
  struct Asked {
    ShardId shard;
    v1::ShardRequest::BodyCase kind;
    bool is_repeated = false;  // an earlier request may have committed
  };

  void OnReply(const Asked& asked, const v1::ShardResponse& response);
  void CheckPrepare(ShardId shard, const v1::Prepare& prepare) const;
  void CheckRequest(ShardId shard, const v1::ShardRequest& request) const;
  void CheckDecision(const CommitDecision& decision) const;
  bool AllPrepared() const;
  bool CannotCommit() const { return !committed_at_.has_value() && (aborted_ || !may_commit_); }

  const Timestamp start_ts_;
  const ShardId home_;
  std::map<ShardId, Participant> participants_;
  std::map<uint64_t, Asked> asked_;
  std::optional<Timestamp> issued_;        // by the oracle
  std::optional<Timestamp> committed_at_;  // according to the home
  std::optional<Timestamp> duplicate_at_;  // the commit of an earlier attempt
  bool may_commit_ = false;                // a request that can commit has been sent
  bool aborted_ = false;                   // according to the home
  bool finished_ = false;
};

}  // namespace graphdb::txn
