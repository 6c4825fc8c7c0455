// ReadQueue: reads that wait for proof that we still lead (ReadIndex).
//
// A read waits until a round of heartbeats begins, then rides in it together
// with all others that waited; it is done when a quorum has answered that round
// or a later one of the same term.
//
// Invariants:
//   1. A read's index is the commit index at the start of its round, hence not
//      below the one at its arrival.
//   2. Rounds of the batches rise.
//
// Deterministic thread only. Belongs to one leader term; FailAll() ends it.
#pragma once

#include <vector>

#include "core/base/fifo.h"
#include "core/raft/types.h"

namespace graphdb::raft {

// A replica that has asked for a read, and the term in which it was when it asked.
struct Witness {
  ReplicaId replica;
  Term term;
};

class ReadQueue {
 public:
  // For watchers: the reads that needed no round, and the last of them.
  struct Witnessed {
    uint64_t count = 0;
    Witness witness;
    LogIndex index;
  };

  void Add(ReadId id) {
    waiting_.push_back(id);
    ++asked_;
  }
  // Everything that waits rides in `round`.
  void BeginRound(Round round, LogIndex commit);
  // A quorum answered `round`: hands out what that proves.
  template <typename Done>
  void Confirm(Round round, const Done& done) {
    while (!batches_.empty() && batches_.front().round <= round) {
      const Batch batch = batches_.pop_front();
      for (const ReadId id : batch.ids) done(id, batch.index);
      riding_ -= batch.ids.size();
      confirmed_ = batch.index;
    }
  }
  void NoteWitnessed(const Witness& witness, LogIndex index) {
    witnessed_ = {witnessed_.count + 1, witness, index};
  }
  // In order of arrival.
  std::vector<ReadId> FailAll();

  bool waiting() const { return !waiting_.empty(); }
  bool riding() const { return !batches_.empty(); }
  size_t size() const { return waiting_.size() + riding_; }
  // For watchers: all that were ever added, and the index of those done last.
  uint64_t asked() const { return asked_; }
  LogIndex confirmed() const { return confirmed_; }
  const Witnessed& witnessed() const { return witnessed_; }

 private:
  friend class GroupTestPeer;

  struct Batch {
    Round round;
    LogIndex index;
    std::vector<ReadId> ids;
  };
  std::vector<ReadId> waiting_;
  Fifo<Batch> batches_;
  size_t riding_ = 0;
  uint64_t asked_ = 0;
  LogIndex confirmed_;
  Witnessed witnessed_;
};

}  // namespace graphdb::raft
