// StoreCheck: detects a node that was started on an older copy of its folders (rule P4).
//
// Every member tells the others how far its log is durable, and they remember the furthest in
// memory. A member that starts asks them before it takes part in any group.
//
// Invariants:
//   1. A store is called outdated only if an earlier process has reported a block of the log that
//      this process did not find.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "core/base/ids.h"
#include "core/cluster/peer/identity.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster {

class StoreCheck {
 public:
  // `process` is drawn at each start and is not 0.
  StoreCheck(const Identity& identity, uint64_t process) : identity_(identity), process_(process) {}

  // `recovered` is the last block that the log held at this start.
  void Begin(uint64_t recovered) {
    recovered_ = recovered;
    asking_ = true;
  }
  bool HasAnswered(NodeId node) const { return answered_.contains(node); }

  // `sequence` is the last durable block, or 0 to say nothing about it.
  void Fill(NodeId to, uint64_t sequence, v1::Presence* presence) const {
    if (asking_ && !HasAnswered(to)) presence->set_asks(process_);
    if (const auto seen = seen_.find(to); seen != seen_.end()) {
      *presence->mutable_seen() = seen->second;
    }
    if (sequence == 0) return;
    presence->mutable_own()->set_store(identity_.store.value());
    presence->mutable_own()->set_process(process_);
    presence->mutable_own()->set_log_sequence(sequence);
    presence->mutable_own()->set_recovered_sequence(recovered_);
  }

  // Returns true if the message shows that this node's store is outdated.
  bool Take(NodeId from, const v1::Presence& presence) {
    if (presence.has_own()) {
      v1::Presence::Progress& seen = seen_[from];
      const v1::Presence::Progress& own = presence.own();
      const bool newer = seen.store() != own.store() || seen.log_sequence() < own.log_sequence();
      if (newer && !IsOfCopy(from, presence)) seen = own;
    }
    if (presence.answers() == process_) answered_.insert(from);
    const v1::Presence::Progress& ours = presence.seen();
    return asking_ && ours.store() == identity_.store.value() && ours.process() != process_ &&
           ours.log_sequence() > recovered_;
  }

  // Whether another process with the sender's store has reported a block that the sender did not
  // find at its start.
  bool IsOfCopy(NodeId from, const v1::Presence& presence) const {
    const auto seen = seen_.find(from);
    const v1::Presence::Progress& own = presence.own();
    return seen != seen_.end() && seen->second.store() == own.store() &&
           seen->second.process() != own.process() && own.recovered_sequence() != 0 &&
           seen->second.log_sequence() > own.recovered_sequence();
  }

 private:
  const Identity& identity_;
  const uint64_t process_;
  bool asking_ = false;
  uint64_t recovered_ = 0;
  std::set<NodeId> answered_;
  std::map<NodeId, v1::Presence::Progress> seen_;
};

}  // namespace graphdb::cluster
