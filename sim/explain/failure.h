// Failure: what of a recorded run bears on its verdict: the operations, nodes,
// groups, entry and transaction that the oracle names, and when to look at them.
//
// Pure functions; thread-safe.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "sim/check/history.h"
#include "sim/explain/recording.h"
#include "sim/run/run.h"

namespace graphdb::sim {

struct Failure {
  bool failed = false;
  std::vector<size_t> witness;  // indexes of Recording::ops(), in time
  // What it names itself. Where no operation is named, this is the witness.
  Clue clue;
  // And what the witness touched: the shards of its transactions, the nodes it asked.
  std::set<ShardId> groups;
  std::set<NodeId> nodes;
  std::set<Timestamp> txns;  // of the witness, by start
  // The graph elements that the oracle names, or else those that the witness asked for.
  std::vector<uint64_t> elements;
  // The nearest writes to those elements that are not in the witness, as indexes of
  // Recording::ops(). The key writes are those most likely to be involved, and their transactions
  // are in `txns`.
  std::set<size_t> writes;
  std::set<size_t> key_writes;
  // The time to look at: the halt, the witness, the named transaction, or else the end of the run.
  Duration from;
  Duration to;
  // Where the story ends. This is later than `to` if only the end of the run showed the failure.
  Duration until;
  // When the failure showed: the first halt, or else `until`. The state is told for this time.
  Duration noticed;

  bool Names(NodeId node) const;
  bool Names(ShardId group) const;
  // The entry is what the oracle names, or a step of such a transaction.
  bool Names(const RecordedEntry& entry) const;
};

// If the oracle names an element but no operation, the last writes to it are the witness.
// Operations are named as "client3@12.345678s" (OpName); the rest comes from the
// verdict's clue or, where an oracle gives none, from the names in its message.
Failure FindFailure(const Recording& recording, const RunResult& result);

}  // namespace graphdb::sim
