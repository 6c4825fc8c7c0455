// The query engine's front: text to plan, plan to rows.
//
//   auto plan = Prepare("MATCH (n:P) WHERE n.x > $x RETURN n.x AS x", {});
//   CollectRows rows;
//   auto summary = co_await Execute(*plan, parameters, transaction, rows, {});
//   if (summary.ok()) co_await transaction.Commit();
//
// Execute never commits: a statement is one transaction and the caller commits
// it, or, on kAborted (a conflict, from Execute or Commit), throws rows away and
// runs the same plan again with a fresh transaction.
//
// Invariants:
//   1. A plan is immutable: any number of executions may share it.
//   2. The reads of a clause happen before its writes.
//   3. Rows reach the sink only while Execute runs; on error the rows given so
//      far are void.
//   4. Memory in use stays below Limits::memory_bytes_max or the statement
//      fails with that name. The buffers of its sorters come on top of that.
//
// Errors: error.h says which; what the transaction returns passes unchanged.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/cypher/api/advice.h"
#include "core/cypher/api/execution_host.h"
#include "core/cypher/api/named_node.h"
#include "core/cypher/api/server_info.h"
#include "core/cypher/api/system_commands.h"
#include "core/cypher/value/datum.h"
#include "core/cypher/value/error.h"
#include "core/cypher/value/limits.h"
#include "core/env/random.h"
#include "core/env/task.h"
#include "core/env/time.h"
#include "core/graph/read_scope.h"
#include "core/txn/client/graph_transaction.h"

namespace graphdb::env {
class CsvFiles;
class Sorter;
}  // namespace graphdb::env

namespace graphdb::image {
struct GraphImage;
}

namespace graphdb::cypher {

class PlanNode;
class ProcedureRegistry;
class Visits;
struct Statement;

// What a statement changed. The names are those of v1::QueryCounters.
struct Counters {
  uint64_t nodes_created = 0;
  uint64_t nodes_deleted = 0;
  uint64_t relationships_created = 0;
  uint64_t relationships_deleted = 0;
  uint64_t properties_set = 0;
  uint64_t labels_added = 0;
  uint64_t labels_removed = 0;
  uint64_t indexes_added = 0;
  uint64_t indexes_removed = 0;
  uint64_t constraints_added = 0;
  uint64_t constraints_removed = 0;

  Counters& operator+=(const Counters& other);
};

class Plan {
 public:
  // What a statement that begins with EXPLAIN would do without that word.
  struct Explained {
    std::vector<std::string> columns;
    bool is_write = false;
    bool is_schema_command = false;  // it is not a procedure, and it changes the schema
  };

  Plan();
  ~Plan();

  const std::string& text() const;
  const std::vector<std::string>& columns() const { return columns_; }  // empty: no rows
  bool is_write() const { return is_write_; }
  // It has CALL { } IN TRANSACTIONS, and only reads in the transaction that Execute is given.
  bool has_inner_transactions() const { return has_inner_transactions_; }
  bool reads_files() const { return reads_files_; }
  // It has a command, or a procedure that asks about the server or its indexes. So it concerns the
  // database that receives it, and no copy of the graph could answer it.
  bool is_system() const { return is_system_; }
  bool changes_schema() const { return changes_schema_ && is_write_; }
  bool needs_admin() const { return needs_admin_; }  // it shows or stops what others do
  // It has a pattern, a write, LOAD CSV or a command on indexes or constraints.
  bool uses_graph() const { return uses_graph_; }
  // The graph and the parameters determine its rows, apart from their order. Chance, the time, the
  // plan and the number of shards do not matter.
  bool is_repeatable() const { return is_repeatable_; }
  // It only reads the graph, and may instead be planned for an image (graph::Catalog::of_image).
  bool may_use_image() const { return may_use_image_; }
  // An execution of it reads everything that the result of any other plan for the statement depends
  // on, except for the nodes in that result if it is not repeatable.
  bool covers_other_plans() const { return covers_other_plans_; }
  // An estimate of the nodes that its largest search without an index reads. 0: it has none.
  uint64_t scanned_nodes() const { return scanned_nodes_; }
  bool may_end_early() const { return may_end_early_; }  // a LIMIT may stop each such search
  // What an image should hold for it. It may read other properties of nodes, from the shards.
  const graph::ReadScope& scope() const { return scope_; }
  // This plan for an image reads all nodes of a label, which Visits cannot express.
  bool scans_image() const { return scans_image_; }
  // Whether this plan for an image needs more than `image` holds.
  bool Exceeds(const image::GraphImage& image) const;
  // It calls a built-in procedure, which plans statements of its own (ExecuteOptions::catalog).
  bool calls_builtin() const { return calls_builtin_; }
  // Set if it finds one node by equalities, and reads and changes nothing else.
  const std::optional<NamedNode>& written_node() const { return written_node_; }
  bool profile() const;  // PROFILE: Execute fills QuerySummary::profile
  bool explain() const;  // EXPLAIN: Execute yields Describe() as rows of one column
  const Explained& explained() const { return explained_; }  // requires explain()
  const Advice& advice() const { return advice_; }
  // One line per operator, the result first, inputs indented.
  std::string Describe() const;

  // For the engine.
  const PlanNode& root() const { return *root_; }
  absl::Status CheckParameters(const DatumMap& given) const;

 private:
  friend absl::StatusOr<std::shared_ptr<const Plan>> Prepare(absl::string_view,
                                                             const struct PrepareOptions&);

  std::unique_ptr<Statement> statement_;
  std::unique_ptr<PlanNode> root_;
  std::vector<std::string> columns_;
  Explained explained_;
  Advice advice_;
  std::optional<NamedNode> written_node_;
  bool is_write_ = false;
  bool has_inner_transactions_ = false;
  bool reads_files_ = false;
  bool is_system_ = false;
  bool changes_schema_ = false;
  bool needs_admin_ = false;
  bool uses_graph_ = false;
  bool is_repeatable_ = false;
  bool calls_builtin_ = false;
  bool may_use_image_ = false;
  bool covers_other_plans_ = false;
  bool may_end_early_ = false;
  bool scans_image_ = false;
  graph::ReadScope scope_;
  uint64_t scanned_nodes_ = 0;
};

struct PrepareOptions {
  Limits limits;
  const ProcedureRegistry* procedures = nullptr;  // outlives the plan
  const graph::Catalog* catalog = nullptr;        // null: no indexes and no statistics
  // False: only plain scans and expansions. Tests compare the other operators with such a plan.
  bool optimize = true;
  bool within_write = false;  // it will share the records of a statement that writes
};

absl::StatusOr<std::shared_ptr<const Plan>> Prepare(absl::string_view text,
                                                    const PrepareOptions& options);

class RowSink {
 public:
  virtual ~RowSink() = default;
  // One value per column. An error ends the statement.
  virtual absl::Status OnRow(DatumList row) = 0;
  // If true, the rows that it was given do not count towards Limits::memory_bytes_max.
  virtual bool accounts_for_rows() const { return false; }
};

class CollectRows : public RowSink {
 public:
  absl::Status OnRow(DatumList row) override {
    rows.push_back(std::move(row));
    return absl::OkStatus();
  }
  std::vector<DatumList> rows;
};

// Where a statement keeps the rows that do not fit into its memory. Each call may change the thread
// on which the statement runs, and the methods of a sorter may be called only after a yield.
class SpillSpace {
 public:
  virtual ~SpillSpace() = default;
  virtual txn::AsyncOr<std::unique_ptr<env::Sorter>> NewSorter(size_t memory_bytes) = 0;
  // Fails if the statement's sorters may not hold so much.
  virtual Task<absl::Status> CheckDisk(uint64_t bytes) = 0;
  // By how much ExecutionHost::HoldMemory would let the statement grow now.
  virtual uint64_t SpareMemory() = 0;
};

struct ExecuteOptions {
  Limits limits;
  ExecutionHost* host = nullptr;  // null: one with the defaults
  // The graph as of the transaction's timestamp. Required exactly if the plan is for an image.
  std::shared_ptr<const image::GraphImage> image;
  Visits* visits = nullptr;     // if set, it learns what is read of the image
  SpillSpace* spill = nullptr;  // null: all rows stay in memory
  // What the values that expressions build for one row may take together.
  size_t building_bytes_max = SIZE_MAX;
  // Where one is null, the statements that need it are refused.
  Random* random = nullptr;
  SchemaCommands* schema = nullptr;
  TransactionCommands* transactions = nullptr;
  const ServerInfo* server = nullptr;
  env::CsvFiles* csv_files = nullptr;
  std::shared_ptr<const graph::Catalog> catalog;  // as in PrepareOptions
  uint32_t nesting = 0;                           // the procedures that the statement runs within
  int64_t unix_ms = 0;                            // what datetime() and timestamp() give
  std::optional<int64_t> transaction_unix_ms;     // unset: `unix_ms`
  bool plan_as_profile = false;  // EXPLAIN fills QuerySummary::profile and gives no rows
  // The procedures on the graph do nothing. The caller refuses a plan that uses the graph
  // otherwise.
  bool on_system_database = false;
  // Further statements of the transaction may delete the relationships of a deleted node, so only
  // its commit refuses those that remain.
  bool statements_follow = false;
};

// What one operator did under PROFILE. The fields are those of v1::OperatorProfile.
struct OperatorProfile {
  std::string name;
  std::string details;
  uint32_t depth = 0;
  uint64_t estimated_rows = 0;
  uint64_t rows = 0;
  uint64_t calls = 0;
  uint64_t time_ns = 0;
};

struct QuerySummary {
  Counters counters;
  uint64_t rows = 0;
  uint64_t memory_bytes_peak = 0;
  std::vector<OperatorProfile> profile;  // in the order of Plan::Describe
};

// `transaction`, `sink` and what `options` points to outlive the task.
Task<absl::StatusOr<QuerySummary>> Execute(std::shared_ptr<const Plan> plan, DatumMap parameters,
                                           txn::GraphTransaction& transaction, RowSink& sink,
                                           ExecuteOptions options);

}  // namespace graphdb::cypher
