// PlanNode and Operator: one step of a plan, and one run of it.
//
// A PlanNode is what the planner makes: immutable, shared by executions. Open
// makes the Operator that holds the state of one execution. To add an operator:
// a PlanNode in operators/nodes.h, its body in a file of its own, what it reads
// in operators/reads.cc, and a place in the planner.
//
// Invariants:
//   1. Next and NextColumns fill `out` with at least one row and return true,
//      or return false and are not called again. An operator works on rows or
//      on columns, and a caller that asks for the other form gets it converted.
//   2. Rows out of an operator are as wide as its plan node says.
//   3. An operator asks the graph once per batch, not once per row.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/cypher/runtime/columns/columns.h"
#include "core/cypher/runtime/demand.h"
#include "core/cypher/runtime/execution.h"
#include "core/env/task.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::cypher {

class Operator {
 public:
  explicit Operator(ExecutionContext& context) : context_(context) {}
  virtual ~Operator() = default;
  virtual txn::AsyncOr<bool> Next(Batch* out) = 0;
  virtual txn::AsyncOr<bool> NextColumns(Columns* out);
  // Said before the first Next: rows behind the first `rows` are not wanted, and
  // may be wrong or missing.
  virtual void TakeAtMost(uint64_t rows) {}
  // Said before the first Next: so many rows may be enough. It changes no result.
  virtual void Expect(uint64_t rows) {}

 protected:
  ExecutionContext& context_;
};

class ColumnOperator : public Operator {
 public:
  using Operator::Operator;
  txn::AsyncOr<bool> Next(Batch* out) final;
  txn::AsyncOr<bool> NextColumns(Columns* out) override = 0;
};

// Whether an operator may run in a parallel task (parallel.h), given an image.
enum class Parallelism : uint8_t {
  kNone,
  kWhole,   // only in an inner plan, because it needs all of its input
  kByRows,  // also on a part of its input
};

// The reads of the graph that decide whether a statement can and should use the read cache.
struct GraphAccess {
  bool scans = false;                    // it searches the shards for nodes without an index
  double scanned_nodes = 0;              // an estimate, if it scans
  bool ordered_search = false;           // it reads only as much of an index as is asked for
  bool relationship_properties = false;  // of the relationships that it follows
  bool scans_image = false;
};

class PlanNode {
 public:
  virtual ~PlanNode() = default;
  virtual std::unique_ptr<Operator> Open(ExecutionContext& context) const = 0;
  virtual std::string Describe() const = 0;
  // Changes `demand` from what is read of this node's rows to what is read of its input: takes out
  // the slots that it fills, and adds those that it reads. It must walk its inner plans, and set
  // Demand::counts if repeated rows change its effect. It may note what it need not compute, so
  // this is called only during planning.
  virtual void DeclareReads(DemandWalk& walk, Demand& demand) = 0;
  // What it reads itself, without its children.
  virtual GraphAccess graph_access() const = 0;
  virtual Parallelism parallelism() const { return Parallelism::kNone; }

  size_t width = 0;                                 // of the rows it gives
  std::vector<std::unique_ptr<PlanNode>> children;  // the first gives the input rows
  double estimate = -1;                             // of its rows; negative without statistics
  int number = -1;                                  // its line in Plan::Describe, if it has one
  bool hidden = false;                              // its only child is described in its place
  std::optional<std::vector<int>> read_later;       // the slots that it must give; unset: all
  std::shared_ptr<Demand> observed;                 // if set, receives what is read of its rows

  KeptSlots kept() const { return read_later.has_value() ? &*read_later : nullptr; }

  // Open, with the measurements of PROFILE if the statement asks for them.
  std::unique_ptr<Operator> OpenMeasured(ExecutionContext& context) const;
  std::unique_ptr<Operator> OpenChild(ExecutionContext& context, size_t i = 0) const {
    return children[i]->OpenMeasured(context);
  }
};

using PlanPtr = std::unique_ptr<PlanNode>;

// Reads all rows of an operator into batches; memory goes on `charge`.
Task<absl::Status> Drain(ExecutionContext& context, Operator& from, MemoryCharge& charge,
                         std::vector<Batch>& to);

// Runs a child of `node` to its end on the single row of `one`. Its first rows replace that row.
Task<absl::Status> PassThrough(ExecutionContext& context, const PlanNode& node, size_t child,
                               int argument, Batch* one);

// Reads the next batch, which the caller holds while it gives rows for it: its cells are what
// `charge` holds from here on.
txn::AsyncOr<bool> NextHeld(Operator& from, MemoryCharge& charge, Batch* rows);
txn::AsyncOr<bool> NextHeld(Operator& from, MemoryCharge& charge, Columns* rows);

// An operator that reads all its input before it gives the first row: writes,
// so that a clause doesn't see its own effects.
class EagerOperator : public Operator {
 public:
  EagerOperator(ExecutionContext& context, std::unique_ptr<Operator> input)
      : Operator(context), input_(std::move(input)), charge_(context) {}
  txn::AsyncOr<bool> Next(Batch* out) final;

 protected:
  // Works on all rows; may add and drop rows.
  virtual Task<absl::Status> Apply(std::vector<Batch>& batches) = 0;

 private:
  std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
  std::vector<Batch> batches_;
  size_t at_ = 0;
  bool started_ = false;
};

}  // namespace graphdb::cypher
