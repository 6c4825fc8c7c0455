#include "core/cypher/operators/parallel.h"

#include <algorithm>
#include <cmath>
#include <coroutine>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/operators/join_table.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kTasksMax = 64;
// A task's memory is reserved after each step, so a step ends when it has taken this much.
constexpr Threshold kStepBytesMax{"task-step-bytes", 4u << 20};

using Wave = std::vector<Columns>;

// Gives a range of the rows of a wave.
class Replay : public ColumnOperator {
 public:
  Replay(ExecutionContext& context, const Wave& wave, size_t begin, size_t end)
      : ColumnOperator(context), wave_(wave), row_(begin), left_(end - begin) {}

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    if (left_ == 0) co_return false;
    while (row_ >= wave_[batch_].rows) row_ -= wave_[batch_++].rows;
    const Columns& from = wave_[batch_];
    const size_t count = std::min(left_, from.rows - row_);
    if (count == from.rows) {
      *out = from;
    } else {
      out->Reset(from.slots.size());
      out->Append(from, RowRange(row_, row_ + count));
    }
    row_ += count;
    left_ -= count;
    co_return true;
  }

 private:
  const Wave& wave_;
  size_t batch_ = 0;
  size_t row_;  // from the beginning of that batch
  size_t left_;
};

Task<absl::Status> AddAll(std::unique_ptr<Operator> input, RowConsumer& consumer) {
  for (Columns rows;;) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input->NextColumns(&rows));
    if (!more) co_return absl::OkStatus();
    GRAPHDB_CO_RETURN_IF_ERROR(co_await consumer.Add(rows));
  }
}

std::unique_ptr<Operator> OpenOnRange(ExecutionContext& context, const ConsumerNode& plan,
                                      const Wave& wave, size_t begin, size_t end) {
  context.substitute = {plan.split, std::make_unique<Replay>(context, wave, begin, end)};
  return plan.OpenChild(context);
}

// A coroutine that its owner resumes, and that suspends when its time slice is over.
class RangeTask : public ParallelTask, private ExecutionHost {
 public:
  RangeTask(ExecutionContext& statement, const ConsumerNode& plan, const RowConsumer& whole,
            const Wave& wave, size_t begin, size_t end)
      : statement_(statement),
        others_bytes_(statement.memory_used() - whole.bytes()),
        reserved_(statement),
        visits_(statement.visits() ? std::optional(statement.visits()->NewPart()) : std::nullopt),
        context_(statement, Options()),
        part_(whole.NewPart(context_)),
        run_(Run(OpenOnRange(context_, plan, wave, begin, end))),
        suspended_(run_.await_suspend(std::noop_coroutine())) {}

  bool Step() override {
    std::exchange(suspended_, nullptr).resume();
    return status_.has_value();
  }

  absl::Status AfterStep() override {
    GRAPHDB_RETURN_IF_ERROR(status_.value_or(absl::OkStatus()));
    reserved_.Clear();
    GRAPHDB_RETURN_IF_ERROR(reserved_.Add(context_.memory_used() + context_.eval().building));
    const size_t used = statement_.memory_used();
    if (!statement_.ShouldSpill(used - std::min(used, others_bytes_))) return absl::OkStatus();
    return absl::ResourceExhaustedError("only the statement itself can spill");
  }

  const RowConsumer& part() const { return *part_; }

  // The memory of the part passes to `whole`, which charges for it.
  Task<absl::Status> JoinInto(RowConsumer& whole) {
    statement_.AddProfile(context_);
    for (const auto& [text, one] : notifications_) statement_.host().Notify(one);
    if (statement_.visits() != nullptr && !GRAPHDB_MUTANT("rule-R3.visits-of-tasks")) {
      statement_.visits()->Join(*std::move(visits_));
    }
    reserved_.Clear();
    return whole.Join(*part_);
  }

 private:
  struct Suspension {
    bool await_ready() const { return false; }
    void await_suspend(std::coroutine_handle<> coroutine) const { *handle = coroutine; }
    void await_resume() const {}

    std::coroutine_handle<>* handle;
  };

  ExecuteOptions Options() {
    const ExecuteOptions& given = statement_.options();
    ExecuteOptions options;
    options.limits = given.limits;
    options.limits.yield_rows = UINT32_MAX;
    options.building_bytes_max = kStepBytesMax();
    options.image = given.image;
    options.visits = visits_.has_value() ? &*visits_ : nullptr;
    options.host = this;
    options.unix_ms = given.unix_ms;
    options.transaction_unix_ms = given.transaction_unix_ms;
    return options;
  }

  absl::Status HoldMemory(size_t bytes) override {
    return bytes <= reserved_.bytes() + 4 * kStepBytesMax()
               ? absl::OkStatus()
               : absl::ResourceExhaustedError("a task has taken too much memory at once");
  }
  bool WantsYield() override {
    return context_.memory_used() > reserved_.bytes() + kStepBytesMax() ||
           statement_.host().SliceIsOver();
  }
  absl::Status Interrupt(uint64_t) override { return statement_.host().InterruptStep(*this); }
  int64_t Nanoseconds() override { return statement_.host().Nanoseconds(); }
  int64_t MillisecondsSinceStart() override { return statement_.host().MillisecondsSinceStart(); }
  void Notify(Notification one) override {
    if (notifications_.size() < kNotificationsMax) notifications_[one.description] = one;
  }

  Task<absl::Status> Yield() override {
    const Suspension suspension{&suspended_};
    co_await suspension;
    co_return absl::OkStatus();
  }

  Task<void> Run(std::unique_ptr<Operator> input) {
    status_ = co_await AddAll(std::move(input), *part_);
  }

  static constexpr size_t kNotificationsMax = 16;

  std::map<std::string, Notification> notifications_;  // until the task is joined
  ExecutionContext& statement_;
  const size_t others_bytes_;  // of the statement, without the consumer and its tasks
  MemoryCharge reserved_;      // at the statement
  std::optional<Visits> visits_;
  ExecutionContext context_;
  const std::unique_ptr<RowConsumer> part_;
  std::optional<absl::Status> status_;
  Task<void> run_;
  std::coroutine_handle<> suspended_;
};

// Builds the tables of the hash joins above the split, so that the tasks share them.
Task<absl::Status> BuildJoinTables(ExecutionContext& context, const ConsumerNode& plan) {
  for (std::vector<const PlanNode*> open = {plan.children[0].get()}; !open.empty();) {
    const PlanNode* const node = open.back();
    open.pop_back();
    if (node == plan.split) continue;
    if (const auto* const join = dynamic_cast<const HashJoinNode*>(node)) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const auto table, co_await SharedJoinTable(context, *join));
      if (table == nullptr) co_return absl::ResourceExhaustedError("a join has to spill");
    }
    for (const PlanPtr& child : node->children) open.push_back(child.get());
  }
  co_return absl::OkStatus();
}

size_t TasksFor(const ExecutionContext& context, const ConsumerNode& plan, size_t rows) {
  const double work = static_cast<double>(rows) * plan.work_per_row;
  const double tasks = TasksForWork(work, context.limits());
  return std::min(rows, static_cast<size_t>(tasks) / 2 * 2);
}

// Returns the number of rows that it has added from the beginning of the wave. That is 0 if a task
// has failed.
txn::AsyncOr<size_t> AddInParallel(ExecutionContext& context, const ConsumerNode& plan,
                                   RowConsumer& consumer, const Wave& wave, size_t rows) {
  const size_t count = TasksFor(context, plan, rows);
  if (count < 2 || consumer.spills()) co_return 0;
  absl::Status status = co_await BuildJoinTables(context, plan);
  std::vector<std::unique_ptr<RangeTask>> tasks;
  std::vector<ParallelTask*> steps;
  for (size_t i = 0; i < count && status.ok(); ++i) {
    tasks.push_back(std::make_unique<RangeTask>(context, plan, consumer, wave, rows * i / count,
                                                rows * (i + 1) / count));
    steps.push_back(tasks.back().get());
  }
  if (status.ok()) status = co_await context.host().RunTasks(std::move(steps));
  if (!status.ok() && !GRAPHDB_MUTANT("query.failed-task-is-repeated")) {
    GRAPHDB_COVER("query.tasks_failed");
    // This leaves the event loop before the tasks are freed, and ends a stopped statement.
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context.Work(context.limits().yield_rows));
    co_return 0;
  }
  GRAPHDB_COVER("query.ran_in_parallel");
  for (size_t i = 0; i < count; ++i) {
    if (!consumer.HasRoomFor(tasks[i]->part())) co_return rows* i / count;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await tasks[i]->JoinInto(consumer));
    tasks[i].reset();
  }
  co_return rows;
}

}  // namespace

double TasksForWork(double work, const Limits& limits) {
  return std::min<double>(std::sqrt(work / limits.task_rows), kTasksMax);
}

Task<absl::Status> Consume(ExecutionContext& context, const ConsumerNode& plan,
                           std::unique_ptr<Operator> input, RowConsumer& consumer) {
  if (input == nullptr && !context.host().RunsTasks()) input = plan.OpenChild(context);
  if (input != nullptr) co_return co_await AddAll(std::move(input), consumer);
  const std::unique_ptr<Operator> source = plan.split->OpenMeasured(context);
  for (bool more = true; more;) {
    MemoryCharge charge(context);
    Wave wave;
    size_t rows = 0;
    while (charge.bytes() <= context.buffer_bytes()) {
      Columns batch;
      GRAPHDB_CO_ASSIGN_OR_RETURN(more, co_await source->NextColumns(&batch));
      if (!more) break;
      GRAPHDB_CO_RETURN_IF_ERROR(charge.Add(batch.MemoryBytes()));
      rows += wave.emplace_back(std::move(batch)).rows;
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const size_t added,
                                co_await AddInParallel(context, plan, consumer, wave, rows));
    if (added > 0 && added == rows) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await AddAll(OpenOnRange(context, plan, wave, added, rows), consumer));
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cypher
