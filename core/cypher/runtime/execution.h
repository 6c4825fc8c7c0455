// ExecutionContext: everything one execution of a plan shares: transaction,
// parameters, element records, memory account, counters.
//
// Element records. A statement that only reads makes a record per value it
// reads; identity is the id. A statement that writes interns records by id, so
// that every row sees a change at once. A node that was only reached as the end
// of a relationship is known by id alone (NodeRecord::fetched is false) until
// an expression asks for more; then all such nodes of the batch are fetched in
// one call. A statement that only reads does not decode a small node of which it
// needs only single labels and properties.
//
// Invariants:
//   1. Charge refuses what would take the memory in use above
//      Limits::memory_bytes_max; what interned records take is found out by the
//      next Work.
//   2. In a writing statement there is one record per element.
//
// Deterministic thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/check.h"
#include "core/base/lookup_map.h"
#include "core/base/status_macros.h"
#include "core/cypher/api/query.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/value/datum.h"
#include "core/cypher/value/limits.h"
#include "core/env/task.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::cypher {

// Rows of one width, one after the other.
class Batch {
 public:
  explicit Batch(size_t width = 0) : width_(width) {}

  size_t width() const { return width_; }
  size_t rows() const { return rows_; }
  bool empty() const { return rows_ == 0; }
  Datum* row(size_t i) { return cells_.data() + i * width_; }
  const Datum* row(size_t i) const { return cells_.data() + i * width_; }
  void Reset(size_t width) {
    width_ = width;
    rows_ = 0;
    cells_.clear();
  }
  // A new row of nulls, or a copy of `from` (as wide as this batch).
  Datum* Add();
  Datum* Add(const Datum* from);
  void AddNulls(size_t rows) { cells_.resize((rows_ += rows) * width_); }
  // Keeps the rows whose flag is set.
  void Keep(const std::vector<bool>& flags);
  // A value that a row shares with the row before it is not counted again. `before` is a batch that
  // the caller also holds, and whose last row precedes this one's first.
  size_t MemoryBytes(const Batch* before = nullptr) const;
  size_t CellBytes() const { return cells_.size() * sizeof(Datum); }

 private:
  size_t width_ = 0;
  size_t rows_ = 0;
  DatumList cells_;
};

struct Columns;
struct JoinTable;
class ListSets;
class Operator;
class PlanNode;

class ExecutionContext {
 public:
  // The rows that an operator gives to the leaf of its inner plan, in one form or the other.
  struct Argument {
    const Batch* rows = nullptr;
    const Columns* columns = nullptr;
  };

  // While it lives, the context serves another plan, which shares the records and the memory.
  class Nested {
   public:
    Nested(ExecutionContext& context, const DatumMap& parameters);
    ~Nested();
    Nested(const Nested&) = delete;
    Nested& operator=(const Nested&) = delete;

   private:
    void Swap();

    ExecutionContext& context_;
    const DatumMap* parameters_;
    std::map<int, Argument> arguments_;
    std::map<int, const Datum*> outer_rows_;
    std::vector<OperatorProfile> profile_;
  };

  // While it lives, a statement that writes does not intern the records that it reads, and so does
  // not keep them. They must not reach its rows.
  class Unshared {
   public:
    explicit Unshared(ExecutionContext& context)
        : context_(context), writes_(std::exchange(context.writes_, false)) {}
    ~Unshared() {
      context_.writes_ = writes_;
      context_.ends_.Clear();
    }
    Unshared(const Unshared&) = delete;
    Unshared& operator=(const Unshared&) = delete;

   private:
    ExecutionContext& context_;
    const bool writes_;
  };

  // What the statement's spills (runtime/spill) hold together.
  struct Spilled {
    size_t buffer_bytes = 0;
    uint64_t disk_bytes = 0;
    absl::Status refusal;  // why no further operator begins to spill
  };

  ExecutionContext(txn::GraphTransaction& transaction, const DatumMap& parameters, bool writes,
                   ExecuteOptions options);
  // For a parallel task, which reads nothing but the image and changes no record. `statement` does
  // nothing but AddProfile and Charge meanwhile.
  ExecutionContext(const ExecutionContext& statement, ExecuteOptions options);
  ~ExecutionContext();
  ExecutionContext(const ExecutionContext&) = delete;
  ExecutionContext& operator=(const ExecutionContext&) = delete;

  // Null if the plan reads the graph from the shards.
  const image::GraphImage* image() const { return options_.image.get(); }
  // Null unless the reads of the image are still being listed.
  Visits* visits() const {
    return options_.visits != nullptr && options_.visits->complete() ? options_.visits : nullptr;
  }
  // For one call, which PROFILE counts.
  txn::GraphTransaction& transaction() {
    GRAPHDB_CHECK(eval_.wanted != nullptr) << "a parallel task has no transaction";
    if (!profile.empty()) ++profile[running_].calls;
    return snapshot != nullptr ? *snapshot : transaction_;
  }
  bool has_buffered_writes() const { return transaction_.has_writes(); }
  bool validates_reads() const { return transaction_.validates_reads(); }
  EvalContext& eval() { return eval_; }
  const Limits& limits() const { return options_.limits; }
  const ExecuteOptions& options() const { return options_; }
  ExecutionHost& host() const { return *options_.host; }
  bool writes() const { return writes_; }
  uint32_t nesting() const { return options_.nesting + nested_; }

  // Records.
  NodeRef NodeById(ElementId id);  // maybe not fetched
  NodeRef Adopt(graph::Node node);
  RelationshipRef Adopt(graph::Relationship relationship);
  // Declares that no row outlives this context. It then counts each interned record once, as it
  // grows and shrinks, and the operators that hold the record do not.
  void CountRecordsAlone() { counts_records_alone_ = true; }
  // To be called after the record of `element` has changed.
  void Recount(const Datum& element);
  // Fetches all of eval().wanted in one call, and forgets them. Yields if work was postponed.
  Task<absl::Status> FetchWanted();
  // Fetches every node inside `values` that is not yet.
  void WantAll(const Datum& value);

  // To be awaited once per batch of `rows` rows: yields, and stops a statement
  // that was killed.
  Task<absl::Status> Work(size_t rows);
  // Continues on a worker, for work that cannot be postponed. It lasts until the next use of the
  // transaction.
  Task<absl::Status> LeaveLoop() { return Work(postpones_ ? limits().yield_rows : 0); }
  // Returns evaluate(). Expressions that need more work than ExecutionHost::WorkAllowance fail in
  // it as if they needed a fetch, and succeed after FetchWanted.
  template <typename F>
  auto Postponable(const F& evaluate) {
    if (postpones_) eval_.work_allowed = host().WorkAllowance().value_or(UINT64_MAX);
    DropBuilt();
    eval_.evaluation = ++evaluations_;
    auto result = evaluate();
    eval_.evaluation = 0;
    DropBuilt();
    eval_.work_allowed = UINT64_MAX;
    return result;
  }

  // The values that expressions have built are gone, or have been charged.
  void DropBuilt() { eval_.building = eval_.building_held = 0; }

  // What holding a record that Adopt gave takes. A statement that writes counts
  // its records once, when they are interned; then it is the reference.
  size_t BytesOf(const RelationshipRef& record) const;
  // Takes over as much of EvalContext::building.
  absl::Status Charge(size_t bytes);
  void Release(size_t bytes);
  // What an operator may keep in order to read less often.
  size_t buffer_bytes() const {
    return std::min(limits().adjacency_bytes_max, limits().memory_bytes_max / 8);
  }
  // What a page of a search may take, so that operators that hold half of the memory can spill.
  size_t page_bytes() const {
    return (options_.spill != nullptr ? MemoryAllowed() : limits().memory_bytes_max) / 4;
  }
  // What memory_used() may reach, given the other statements of the node. Requires a SpillSpace.
  size_t MemoryAllowed() const;
  // Whether an operator that holds `own_bytes` should write further rows to disk. Its next step
  // in memory would add `growth` bytes at once.
  bool ShouldSpill(size_t own_bytes, size_t growth = 0) const;
  // Marks the running operator in the profile.
  void NoteSpill();
  size_t memory_used() const { return memory_used_; }
  size_t memory_peak() const { return memory_peak_; }

  void SetArgument(int id, const Batch* rows) { arguments_[id] = {rows, nullptr}; }
  void SetArgument(int id, const Columns* columns) { arguments_[id] = {nullptr, columns}; }
  const Argument& argument(int id) const { return arguments_.at(id); }
  ListSets& list_sets();

  // Charges the time since the last call to the operator that ran, and returns that operator.
  size_t SwitchTo(size_t profiled);

  // Adds what a task has measured. The time since the last switch was the task's.
  void AddProfile(const ExecutionContext& task);

  // If set, the graph is read from it instead of the statement's transaction (AfterBatchesNode).
  txn::GraphTransaction* snapshot = nullptr;
  // If set, it is opened once in place of that plan node.
  std::pair<const PlanNode*, std::unique_ptr<Operator>> substitute;
  Spilled spilled;
  // Of an image, by HashJoinNode::id. A table is built once and kept until the statement ends. It
  // is null if it does not fit into memory.
  std::map<int, std::shared_ptr<const JoinTable>> join_tables;
  std::vector<OperatorProfile> profile;  // by PlanNode::number; empty without PROFILE
  // If set, the next search that is opened takes these nodes and does not read the graph.
  std::optional<std::vector<graph::Node>> given_nodes;
  // If set, the next ordered search that is opened stores here, with each batch, whether the nodes
  // that it has given sort before all those that it will give.
  bool* order_settled = nullptr;
  Counters counters;
  // Relationships that a DELETE without DETACH left at a deleted node: at the
  // end of the statement all of them must be gone.
  std::map<RelationshipId, uint32_t> dangling;  // to the offset of the DELETE
  absl::Status CheckDangling() const;

 private:
  static constexpr size_t kRecordBytes = 96;  // of an entry in a table of records

  void Keep(size_t bytes);  // until the end of the statement
  void KeepInterned(const Datum& element);
  // Sets NodeRecord::stored of those that have only an id, in one call.
  Task<absl::Status> FetchRecords(const std::vector<NodeRef>& wanted);
  void WantWhole(const NodeRef& node);
  // startNode() and endNode(): the same record when the row is evaluated again.
  NodeRef EndById(ElementId id);
  absl::Status Interrupt();
  // Makes sure of room for `kept` more bytes and for `building`, if need be by dropping the caches.
  absl::Status MakeRoom(size_t kept, size_t building);
  absl::Status HoldBuilding(size_t bytes);
  bool ResizeCaches(int64_t bytes);
  void DropCaches();
  absl::Status OutOfMemory() const;

  txn::GraphTransaction& transaction_;
  const DatumMap& parameters_;
  bool writes_;
  bool counts_records_alone_ = false;
  ExecutionHost default_host_;
  const ExecuteOptions options_;
  const bool postpones_ = host().WorkAllowance().has_value();
  EvalContext eval_;
  std::vector<NodeRef> wanted_;
  LookupMap<uint64_t, NodeRef> nodes_;
  LookupMap<uint64_t, NodeRef> ends_;  // that expressions of this batch asked for
  LookupMap<uint64_t, RelationshipRef> relationships_;
  std::map<int, Argument> arguments_;
  size_t memory_used_ = 0;
  size_t memory_peak_ = 0;
  size_t cache_bytes_ = 0;  // a part of memory_used_
  // The part of memory_used_ by which records have grown since they were interned. It counts
  // towards the node's budget, but not towards memory_bytes_max, which released writes rely on.
  int64_t grown_bytes_ = 0;
  size_t work_ = 0;
  uint64_t spent_at_yield_ = 0;      // EvalContext::spent
  uint64_t spent_at_interrupt_ = 0;  // likewise
  absl::Status interrupted_;
  uint64_t evaluations_ = 0;
  uint32_t nested_ = 0;
  size_t running_ = 0;
  std::optional<int64_t> switched_at_;
  std::unique_ptr<ListSets> list_sets_;  // last, because it releases memory when it goes
};

// Memory that is given back when the holder goes.
class MemoryCharge {
 public:
  explicit MemoryCharge(ExecutionContext& context) : context_(context) {}
  ~MemoryCharge() { context_.Release(bytes_); }
  MemoryCharge(const MemoryCharge&) = delete;
  MemoryCharge& operator=(const MemoryCharge&) = delete;
  absl::Status Add(size_t bytes) {
    absl::Status status = context_.Charge(bytes);
    if (status.ok()) bytes_ += bytes;
    return status;
  }
  // Raises the charge to `bytes`.
  absl::Status Reach(size_t bytes) {
    return bytes > bytes_ ? Add(bytes - bytes_) : absl::OkStatus();
  }
  size_t bytes() const { return bytes_; }
  void Clear() {
    context_.Release(bytes_);
    bytes_ = 0;
  }

 private:
  ExecutionContext& context_;
  size_t bytes_ = 0;
};

// Calls f(i) for i in [0, count). Where f says NeedsFetch (before it had any
// effect) the nodes of all such calls are fetched at once and f is called again.
template <typename F>
Task<absl::Status> ForEachRow(ExecutionContext& context, size_t count, F f) {
  std::vector<size_t> again;
  // Once one row has been postponed, the others wait for the worker too.
  const auto attempt = [&](size_t i) {
    if (again.empty() || !context.eval().postponed) {
      absl::Status status = context.Postponable([&] { return f(i); });
      if (!IsNeedsFetch(status)) return status;
    }
    again.push_back(i);
    return absl::OkStatus();
  };
  for (size_t i = 0; i < count; ++i) GRAPHDB_CO_RETURN_IF_ERROR(attempt(i));
  while (!again.empty()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context.FetchWanted());
    const std::vector<size_t> rows = std::exchange(again, {});
    for (const size_t i : rows) GRAPHDB_CO_RETURN_IF_ERROR(attempt(i));
  }
  co_return absl::OkStatus();
}

// The same for expressions that belong to no row. Outside these two and Postponable, an expression
// would stay on the event loop however long it takes.
template <typename F>
Task<absl::Status> EvaluateOnce(ExecutionContext& context, F f) {
  return ForEachRow(context, 1, [f](size_t) { return f(); });
}

}  // namespace graphdb::cypher
