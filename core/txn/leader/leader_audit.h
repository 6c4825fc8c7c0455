// LeaderAudit: checks the contract of a ShardLeader from its events and effects alone, and shows
// its reads to the ReadListener. It exists only where costly checks are enabled.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/types/span.h"
#include "core/txn/leader/shard_leader.h"

namespace graphdb::txn {

class LeaderAudit {
 public:
  explicit LeaderAudit(const ShardLeaderOptions& options) : options_(options) {}

  void BeforeStep(const ShardEvent& event);
  // `queued` is the number of reads and writes that the leader still holds.
  void AfterStep(absl::Span<ShardEffect> effects, size_t queued);

 private:
  using Resolution = std::pair<Timestamp, Slot>;  // a transaction and one of its participants

  void OnPeerReply(const shard_event::PeerReply& reply);
  void On(shard_effect::Reply& effect);
  void On(shard_effect::ReplyFromWorker& effect);
  void On(const shard_effect::Propose& effect);
  void On(const shard_effect::SendToSlot& effect);
  void On(const shard_effect::ReadIndex& effect) { NoteId(effect.id); }
  void On(const shard_effect::AskOracle& effect) { NoteId(effect.id); }
  void On(const shard_effect::SetTimer& effect) { NoteId(effect.id); }
  void On(const shard_effect::Prefetch& effect) const;
  void NoteId(uint64_t id);
  // Returns the request if it is a read and there is a listener.
  std::optional<v1::ReadRequest> Close(uint64_t request);

  const ShardLeaderOptions& options_;
  bool leading_ = false;
  bool after_peer_reply_ = false;
  LogIndex applied_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, std::optional<v1::ReadRequest>> unanswered_;
  std::map<uint64_t, Resolution> resolves_;  // that are on their way
  std::set<Resolution> unacknowledged_;
};

}  // namespace graphdb::txn
