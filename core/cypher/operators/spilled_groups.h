// SpilledGroups: the rest of an aggregation whose groups have filled the memory.
//
// The groups in memory are *known*, and no further one joins them. A row that would make the memory
// grow is sorted on disk by its group, so that the groups can be completed a few at a time. The
// values of DISTINCT calls pass through another sort before, which drops the repeated ones.
//
// Invariant: each group receives its rows in their order, and the groups are given in the order of
// their first rows. The result is therefore the same as in memory.
//
// One thread at a time.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/cypher/operators/groups.h"
#include "core/cypher/runtime/spill/spill.h"

namespace graphdb::cypher {

class SpilledGroups {
 public:
  SpilledGroups(ExecutionContext& context, const AggregateNode& plan, std::unique_ptr<Groups> known,
                std::unique_ptr<Spill> rows);

  // As Groups::Add.
  Task<absl::Status> Add(KeyColumns values, size_t rows, absl::Span<const int64_t> weights);
  // Ends the input.
  Task<absl::Status> Finish();
  txn::AsyncOr<bool> Next(Columns* out);

 private:
  // The calls that share spilled rows: one DISTINCT call, or, in the first lane, all others.
  struct Lane {
    std::vector<size_t> calls;
    std::vector<size_t> values;  // in a row of the first lane, the keys come before the arguments
    bool is_direct = true;       // a row of a known group is applied at once
    Columns waiting = {};        // until Apply
    Picks groups = {};           // of those rows
  };

  absl::Status SpillLane(size_t number, KeyColumns values, const Picks& groups,
                         absl::Span<const int64_t> weights);
  absl::Status DropRepeats(std::string* last);
  // Takes the next row of rows_ for a group.
  absl::Status Queue(size_t group);
  absl::Status Apply(Groups& groups, MemoryCharge& charge);
  Task<absl::Status> GiveKnown(Columns* out);
  // Completes a batch of the groups that are not known, and adds them to results_.
  Task<absl::Status> CompleteSome();

  ExecutionContext& context_;
  const AggregateNode& plan_;
  std::vector<Lane> lanes_;
  std::unique_ptr<Groups> known_;  // null once they have been given
  MemoryCharge direct_charge_;
  uint64_t added_ = 0;
  size_t given_ = 0;                 // of known_
  std::unique_ptr<Spill> rows_;      // by group, then by row and lane
  std::unique_ptr<Spill> distinct_;  // by group, lane and value; null without a DISTINCT call
  std::unique_ptr<Spill> results_;   // by first row
};

}  // namespace graphdb::cypher
