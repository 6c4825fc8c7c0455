#include "core/cypher/testing/run_query.h"

#include <algorithm>
#include <list>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace graphdb::cypher {
namespace {

Task<absl::StatusOr<QuerySummary>> ExecuteAndCommit(std::shared_ptr<const Plan> plan,
                                                    DatumMap parameters,
                                                    MemoryTransaction& transaction, RowSink& sink,
                                                    ExecuteOptions options) {
  absl::StatusOr<QuerySummary> summary =
      co_await Execute(plan, std::move(parameters), transaction, sink, std::move(options));
  if (!summary.ok() || !plan->is_write() || plan->has_inner_transactions()) co_return summary;
  const absl::StatusOr<txn::CommitOutcome> outcome = co_await transaction.Commit();
  if (!outcome.ok()) co_return outcome.status();
  co_return summary;
}

Task<absl::Status> RunAndCommit(MemoryGraph& graph, InnerBody body) {
  MemoryTransaction transaction(graph);
  const absl::Status status = co_await body(transaction);
  if (!status.ok()) co_return status;
  co_return (co_await transaction.Commit()).status();
}

Task<absl::Status> StepInTurn(std::vector<ParallelTask*> tasks, Random random) {
  while (!tasks.empty()) {
    const auto task = tasks.begin() + static_cast<ptrdiff_t>(random.Below(tasks.size()));
    const bool done = (*task)->Step();
    GRAPHDB_CO_RETURN_IF_ERROR((*task)->AfterStep());
    if (done) tasks.erase(task);
  }
  co_return absl::OkStatus();
}

size_t WidthOf(const std::string& text) {
  return static_cast<size_t>(std::count_if(text.begin(), text.end(), [](char c) {
    return (static_cast<unsigned char>(c) & 0xc0) != 0x80;
  }));
}

class MemoryHost final : public ExecutionHost {
 public:
  MemoryHost(MemoryGraph& graph, HostHooks hooks) : graph_(graph), hooks_(std::move(hooks)) {}

  Task<absl::Status> Yield() override {
    return hooks_.yield ? hooks_.yield() : ExecutionHost::Yield();
  }
  absl::Status Interrupt(uint64_t work) override {
    return hooks_.interrupt ? hooks_.interrupt(work) : absl::OkStatus();
  }
  absl::Status HoldMemory(size_t bytes) override {
    return bytes > hooks_.memory_budget ? absl::ResourceExhaustedError("budget") : absl::OkStatus();
  }
  void Notify(Notification notification) override {
    if (hooks_.notify) hooks_.notify(std::move(notification));
  }
  int64_t Nanoseconds() override { return hooks_.clock ? hooks_.clock() : 0; }
  int64_t MillisecondsSinceStart() override { return hooks_.milliseconds_since_start; }
  bool RunsTasks() const override { return hooks_.run_tasks != nullptr; }
  Task<absl::Status> RunTasks(std::vector<ParallelTask*> tasks) override {
    return hooks_.run_tasks(std::move(tasks));
  }
  bool RunsTransactions() const override { return true; }
  Task<std::vector<absl::Status>> RunTransactions(std::vector<InnerTransaction> bodies) override {
    std::vector<absl::Status> statuses;
    for (InnerTransaction& inner : bodies) {
      absl::Status status = co_await RunAndCommit(graph_, std::move(inner.body));
      statuses.push_back(std::move(status));
    }
    co_return statuses;
  }
  txn::AsyncOr<txn::GraphTransaction*> NewSnapshot() override {
    co_return &snapshots_.emplace_back(graph_);
  }

 private:
  MemoryGraph& graph_;
  const HostHooks hooks_;
  std::list<MemoryTransaction> snapshots_;
};

}  // namespace

absl::StatusOr<QueryResult> RunQuery(MemoryGraph& graph, absl::string_view text,
                                     const RunOptions& options) {
  PrepareOptions prepare = options.prepare;
  const graph::Catalog catalog = graph.indexes.empty() ? graph::Catalog() : graph.Catalog();
  if (prepare.catalog == nullptr) prepare.catalog = &catalog;
  GRAPHDB_ASSIGN_OR_RETURN(std::shared_ptr<const Plan> plan, Prepare(text, prepare));
  MemorySchema schema(graph);
  ExecuteOptions execute = options.execute;
  if (options.image != nullptr && plan->may_use_image()) {
    graph::Catalog of_image = *prepare.catalog;
    of_image.of_image = options.statistics ? options.statistics : options.image->statistics;
    prepare.catalog = &of_image;
    GRAPHDB_ASSIGN_OR_RETURN(std::shared_ptr<const Plan> on_image, Prepare(text, prepare));
    if (!on_image->Exceeds(*options.image)) {
      plan = std::move(on_image);
      execute.image = options.image;
    }
  }
  execute.schema = &schema;
  MemoryHost host(graph, options.host);
  execute.host = &host;
  MemoryTransaction transaction(graph);
  CollectRows sink;
  std::optional<absl::StatusOr<QuerySummary>> summary;
  Spawn(ExecuteAndCommit(plan, options.parameters, transaction, sink, execute),
        [&summary](absl::StatusOr<QuerySummary> done) { summary = std::move(done); });
  graph.RunPending();
  if (!summary.has_value()) return absl::InternalError("the statement never ended");
  if (!summary->ok()) return summary->status();
  QueryResult result;
  result.columns = plan->columns();
  result.rows = std::move(sink.rows);
  result.summary = **summary;
  result.calls = transaction.counts;
  if (execute.image != nullptr) result.plan_on_image = plan->Describe();
  return result;
}

void StopAfterWork(uint64_t work, RunOptions* options) {
  options->host.interrupt = [work, sum = uint64_t{0}](uint64_t done) mutable {
    sum += done;
    return sum <= work ? absl::OkStatus() : LimitError("stopped", "too much work");
  };
}

void RunTasksInTurn(uint64_t seed, int* tasks_run, RunOptions* options) {
  options->host.run_tasks = [seed, tasks_run](std::vector<ParallelTask*> tasks) {
    *tasks_run += static_cast<int>(tasks.size());
    return StepInTurn(std::move(tasks), Random(seed));
  };
}

std::string ToTable(const QueryResult& result) {
  std::vector<std::vector<std::string>> cells = {result.columns};
  for (const DatumList& row : result.rows) {
    std::vector<std::string>& line = cells.emplace_back();
    for (const Datum& value : row) line.push_back(value.ToString());
  }
  std::string out;
  if (result.columns.empty()) out = "(no rows)\n";
  for (const std::vector<std::string>& line : cells) {
    if (result.columns.empty()) break;
    for (size_t i = 0; i < line.size(); ++i) {
      size_t width = 0;
      for (const auto& other : cells) width = std::max(width, WidthOf(other[i]));
      absl::StrAppend(&out, "| ", line[i], std::string(width - WidthOf(line[i]) + 1, ' '));
    }
    out += "|\n";
  }
  const Counters& c = result.summary.counters;
  const std::pair<uint64_t, const char*> counts[] = {
      {c.nodes_created, "nodes created"},
      {c.nodes_deleted, "nodes deleted"},
      {c.relationships_created, "relationships created"},
      {c.relationships_deleted, "relationships deleted"},
      {c.properties_set, "properties set"},
      {c.labels_added, "labels added"},
      {c.labels_removed, "labels removed"},
      {c.indexes_added, "indexes added"},
      {c.indexes_removed, "indexes removed"},
      {c.constraints_added, "constraints added"},
      {c.constraints_removed, "constraints removed"}};
  for (const auto& [count, name] : counts) {
    if (count > 0) absl::StrAppend(&out, "+ ", count, " ", name, "\n");
  }
  return out;
}

}  // namespace graphdb::cypher
