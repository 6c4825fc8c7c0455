// ReadWatch: the reads that leaders answer, seen from outside the nodes.
//
//   - A leader confirms a read at an index that covers all that had been committed,
//     by whomever, when the read was asked for (ReadIndex).
//   - What a shard commits alone comes with a higher timestamp than any read that it
//     was not applied for (rule T3).
//   - The floor that a new leader begins with is above the reads of those before it, even
//     where a fresh commit timestamp would have hidden that it isn't (rule T3).
//   - Who was deposed answers no read above the floor of a later leader: below such a read
//     that one may commit.
//   - A leader answers a read only if its group has confirmed it since the read's timestamp
//     was issued: whether or not anybody else leads by then (ADR 0071). From cluster version 7, a
//     confirmation lasts until the oracle or any shard has a new leader, and a new leader prepares
//     nothing before it has its floor (ADR 0071).
//   - A read that is confirmed without a round has a witness in the leader's term, and the two are
//     a quorum (ADR 0071).
//
// So a stale leader is seen when it answers, whether or not a client can tell.
//
// What it does not see: moments within one event; which keys were read.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/fifo.h"
#include "core/base/flat_map.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class ReadWatch {
 public:
  // What is known of one replica since its node started.
  struct Replica {
    Term term;  // in which it leads
    uint64_t asked = 0;
    uint64_t witnessed = 0;
    Fifo<LogIndex> due;  // by each read that waits, in order
    Timestamp newest_read;
    Timestamp covered = kMaxTimestamp;       // issued through here when it was confirmed last
    Term covered_under;                      // the term of the oracle at that time
    LogIndex last;                           // of its log
    std::optional<Timestamp> elected_after;  // issued through here when it began to lead
    bool has_floor = false;
  };

  // Timestamps have been issued through here; kMaxTimestamp where nobody can tell.
  void NoteIssued(Timestamp newest) { issued_ = newest; }
  // The leader of the meta group in `term` has issued through here.
  void NoteOracle(Term term, Timestamp issued) {
    if (oracles_.empty() || oracles_.back().first < term) oracles_.emplace_back(term, issued);
  }
  // After each event of the replica's node; the entries that it committed are not
  // noted yet.
  MaybeViolation Look(NodeId node, const ReplicaView& view, Replica* seen) {
    if (!view.is_leader) {
      seen->due.clear();
      seen->term = Term();
      seen->witnessed = view.witnessed.count;
      return std::nullopt;
    }
    if (view.witnessed.count != seen->witnessed) {
      if (MaybeViolation found = LookAtWitnessed(node, view, seen)) return found;
    }
    const bool same = view.term == seen->term && view.reads_asked == seen->asked &&
                      view.reads_waiting == seen->due.size();
    return same ? std::nullopt : LookAtConfirmed(node, view, seen);
  }
  // The group has committed this entry.
  MaybeViolation OnCommitted(ShardId group, LogIndex index, const DecisionView& decision);
  // A recovery in `term` has discarded the entries from `fork` on, and uses later terms again.
  void OnTakeover(ShardId group, Term term, LogIndex fork);
  // As Look, once they are noted.
  MaybeViolation LookAtAnswered(NodeId node, const ReplicaView& view, Replica* seen) {
    const bool appended = std::exchange(seen->last, view.last) < view.last;
    if (appended && view.is_leader && !view.commit_floor.has_value()) {
      if (MaybeViolation found = LookAtEarlyProposal(node, view)) return found;
    }
    const bool same_floor = view.commit_floor.has_value() == seen->has_floor;
    if (same_floor && view.newest_read == seen->newest_read) return std::nullopt;
    if (!same_floor) {
      if (MaybeViolation found = LookAtFloor(node, view, seen)) return found;
    }
    return LookAtNewestRead(node, view, seen);
  }

 private:
  struct Group {
    LogIndex committed;
    std::optional<LogIndex> marks_from;                // the switch to cluster version 7
    Timestamp newest_read;                             // answered by any leader
    std::map<Term, Timestamp> newest_reads;            // by the term in which it led
    std::map<Term, Timestamp> floors;                  // likewise, as it began
    std::deque<std::pair<LogIndex, Timestamp>> alone;  // the last one-shard commits
  };

  MaybeViolation LookAtConfirmed(NodeId node, const ReplicaView& view, Replica* seen);
  MaybeViolation LookAtWitnessed(NodeId node, const ReplicaView& view, Replica* seen);
  MaybeViolation LookAtFloor(NodeId node, const ReplicaView& view, Replica* seen);
  MaybeViolation LookAtNewestRead(NodeId node, const ReplicaView& view, Replica* seen);
  MaybeViolation LookAtEarlyProposal(NodeId node, const ReplicaView& view);
  // Whether an election mark may have covered the replica's newest read.
  bool MayBeMarked(const ReplicaView& view, const Replica& seen);

  // Who votes alone may be confirmed within the event that issues a timestamp.
  void NoteConfirmed(const ReplicaView& view, Replica* seen) const {
    seen->covered = view.voters > 1 ? issued_ : kMaxTimestamp;
    seen->covered_under = oracles_.empty() ? Term() : oracles_.back().first;
  }

  FlatMap<ShardId, Group> groups_;
  Timestamp issued_ = kMaxTimestamp;
  // Of shards: what had been issued at the election, and when the leader had its floor.
  std::vector<std::pair<Timestamp, Timestamp>> elections_;
  std::vector<std::pair<Term, Timestamp>> oracles_;  // what each had issued when it was first seen
};

}  // namespace graphdb::sim
