// Groups: the keys and the running aggregates of the groups that an aggregation has in memory, in
// the order of their first rows.
//
// One thread at a time.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "core/cypher/operators/aggregator.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/runtime/columns/group_table.h"

namespace graphdb::cypher {

// One aggregating call for all groups.
class AggregatingCall {
 public:
  // A part leaves the values of a DISTINCT call to the whole, which alone knows the new ones.
  AggregatingCall(ExecutionContext& context, const Expr& call, bool merges, bool is_part);

  absl::Status Grow(size_t groups) { return charge_.Add(aggregator_->Grow(groups)); }
  absl::Status Add(const AggregatedRows& rows);
  // For rows whose values DISTINCT has let pass. What it keeps of them goes on `charge`.
  absl::Status AddUnseen(const AggregatedRows& rows, MemoryCharge& charge) {
    return AtCall(aggregator_->Add(rows, charge));
  }
  // Of a DISTINCT call: the rows with a value that Add has not had for their group.
  Picks FindUnseen(const AggregatedRows& rows) const;
  absl::Status JoinStates(AggregatingCall& part, size_t first, const Picks& groups) {
    return AtCall(aggregator_->Join(*part.aggregator_, first, groups, charge_));
  }
  // `groups` has the group here of each group of the part.
  Task<absl::Status> JoinDeferred(AggregatingCall& part, const Picks& groups);
  absl::Status Finish(size_t begin, size_t end, Columns* out);
  // Frees what only Add and FindUnseen need.
  void ForgetSeen();
  size_t bytes() const { return seen_charge_.bytes() + charge_.bytes(); }
  // What its table of seen values may gain by so many rows, and by joining a part.
  size_t GrowthFor(size_t rows) const;
  size_t GrowthFor(const AggregatingCall& part) const;

 private:
  struct Fresh {
    Picks groups;
    Columns args;
  };

  Picks Unseen(const AggregatedRows& rows);
  absl::Status AtCall(const absl::Status& status) const;

  ExecutionContext& context_;
  const Expr& call_;
  const bool defers_;
  const std::unique_ptr<Aggregator> aggregator_;
  std::optional<GroupTable> seen_;  // pairs of a group and a value
  size_t tested_ = 0;
  std::vector<Fresh> deferred_;
  MemoryCharge seen_charge_;
  MemoryCharge charge_;
};

class Groups {
 public:
  Groups(ExecutionContext& context, const AggregateNode& plan, bool is_part);

  // `values` are the keys, and then the arguments of each call.
  absl::Status Add(KeyColumns values, size_t rows, absl::Span<const int64_t> weights);
  Task<absl::Status> Join(Groups& part);
  // Without keys there is one group, even of no rows.
  absl::Status Complete() { return FindGroups({}, 0); }
  absl::Status Give(size_t begin, size_t end, Columns* out);
  size_t size() const { return keys_.rows; }
  size_t bytes() const;
  // What its tables may gain by Add, and by Join.
  size_t GrowthFor(size_t rows) const;
  size_t GrowthFor(const Groups& part) const;

  // For SpilledGroups, which assigns rows to groups itself.
  // A row that is in no group gets GroupTable::kNoGroup.
  Picks Find(KeyColumns keys, size_t rows) const;
  // Adds a group for each of the picked keys. Find does not know them.
  absl::Status Append(KeyColumns keys, const Picks& picks);
  AggregatingCall& call(size_t number) { return *calls_[number]; }

 private:
  absl::Status FindGroups(KeyColumns keys, size_t rows);

  ExecutionContext& context_;
  const AggregateNode& plan_;
  GroupTable table_;
  Columns keys_;  // of each group
  size_t value_bytes_ = 0;
  MemoryCharge charge_;
  std::vector<std::unique_ptr<AggregatingCall>> calls_;
  Picks groups_;  // of the last batch
  Picks first_rows_;
};

}  // namespace graphdb::cypher
