#include "core/cypher/api/query.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "core/cypher/binder/semantics.h"
#include "core/cypher/library/builtin_functions.h"
#include "core/cypher/optimizer/passes.h"
#include "core/cypher/parser/ast.h"
#include "core/cypher/parser/parser.h"
#include "core/cypher/planner/planner.h"
#include "core/cypher/planner/point_write.h"
#include "core/cypher/runtime/execution.h"
#include "core/cypher/runtime/operator.h"

namespace graphdb::cypher {
namespace {

// A statement that begins with this comment is planned without indexes, fragments and shortcuts.
constexpr absl::string_view kPlainPlanHint = "/*+ plain */";

// Deeper steps stand below each other: the text of a long plan isn't the square of its steps.
constexpr size_t kIndentedMax = 100;

uint64_t EstimateOf(const PlanNode& node) {
  return static_cast<uint64_t>(std::clamp(std::ceil(node.estimate), 0.0, 1e18));
}

void DescribeInto(const PlanNode& node, size_t depth, std::string& out) {
  if (node.hidden) return DescribeInto(*node.children[0], depth, out);
  absl::StrAppend(&out, std::string(std::min(depth, kIndentedMax) * 2, ' '),
                  absl::StrReplaceAll(node.Describe(), {{"\n", "\\n"}}));
  if (node.estimate >= 0) absl::StrAppend(&out, " ~", EstimateOf(node));
  out += '\n';
  for (const PlanPtr& child : node.children) DescribeInto(*child, depth + 1, out);
}

void Number(PlanNode& node, int* next) {
  if (!node.hidden) node.number = (*next)++;
  for (const PlanPtr& child : node.children) Number(*child, next);
}

void AppendProfile(const PlanNode& node, uint32_t depth, std::vector<OperatorProfile>& out) {
  if (node.hidden) return AppendProfile(*node.children[0], depth, out);
  OperatorProfile& line = out.emplace_back();
  line.name = node.Describe();
  if (const size_t space = line.name.find(' '); space != std::string::npos) {
    line.details = line.name.substr(space + 1);
    line.name.resize(space);
  }
  line.depth = depth;
  line.estimated_rows = EstimateOf(node);
  for (const PlanPtr& child : node.children) AppendProfile(*child, depth + 1, out);
}

}  // namespace

Plan::Plan() = default;
Plan::~Plan() = default;

const std::string& Plan::text() const { return statement_->text; }
bool Plan::profile() const { return statement_->profile; }
bool Plan::explain() const { return statement_->explain; }

bool Plan::Exceeds(const image::GraphImage& image) const {
  if (!image.scope.types.Covers(scope_.types)) return true;
  return scope_.relationship_properties && !image.relationship_properties.complete();
}

// Before the first row: whether a slip in a name is noticed can't depend on the graph.
absl::Status Plan::CheckParameters(const DatumMap& given) const {
  for (const ParameterUse& use : statement_->parameters) {
    if (given.count(use.name) > 0) continue;
    return RuntimeError("ParameterMissing", "MissingParameter",
                        absl::StrCat("parameter $", use.name, " is not given"), use.begin);
  }
  return absl::OkStatus();
}

std::string Plan::Describe() const {
  std::string out;
  DescribeInto(*root_, 0, out);
  return out;
}

absl::StatusOr<std::shared_ptr<const Plan>> Prepare(absl::string_view text,
                                                    const PrepareOptions& options) {
  auto plan = std::make_shared<Plan>();
  GRAPHDB_ASSIGN_OR_RETURN(plan->statement_, Parse(text, options.limits, FunctionExpansion));
  plan->written_node_ = NodeOfPointWrite(*plan->statement_);
  GRAPHDB_ASSIGN_OR_RETURN(const Analysis analysis,
                           Analyze(*plan->statement_, options.limits, options.procedures));
  if (analysis.graph_reads > 1 || analysis.calls_builtin) plan->written_node_.reset();
  PrepareOptions planning = options;
  if (absl::StartsWith(text, kPlainPlanHint)) planning.optimize = false;
  plan->may_use_image_ = planning.optimize && analysis.uses_graph && !analysis.writes &&
                         !analysis.is_system && !analysis.inner_transactions &&
                         !analysis.reads_files && !analysis.calls_builtin &&
                         !analysis.makes_elements;
  if (options.catalog != nullptr && options.catalog->of_image != nullptr && !plan->may_use_image_) {
    return absl::InternalError("the statement cannot use the read cache");
  }
  Analysis as_planned = analysis;
  as_planned.writes = analysis.writes || options.within_write;
  GRAPHDB_ASSIGN_OR_RETURN(plan->root_, MakePlan(*plan->statement_, as_planned, planning));
  const GraphNeeds needs = NeedsOf(*plan->root_);
  plan->scanned_nodes_ = static_cast<uint64_t>(needs.scanned_nodes);
  plan->covers_other_plans_ = analysis.reads_repeat && !needs.ordered_search;
  plan->may_end_early_ = needs.may_end_early;
  plan->scans_image_ = needs.scans_image;
  plan->scope_ = analysis.scope;
  plan->scope_.relationship_properties =
      needs.relationship_properties && plan->scope_.has_relationships();
  int lines = 0;
  Number(*plan->root_, &lines);
  plan->columns_ = analysis.columns;
  plan->advice_ = analysis.advice;
  plan->is_write_ = analysis.writes;
  plan->has_inner_transactions_ = analysis.inner_transactions && !plan->statement_->explain;
  plan->reads_files_ = analysis.reads_files;
  plan->is_system_ = analysis.is_system;
  plan->changes_schema_ = analysis.changes_schema;
  plan->needs_admin_ = analysis.needs_admin;
  plan->calls_builtin_ = analysis.calls_builtin;
  plan->uses_graph_ = analysis.uses_graph;
  plan->is_repeatable_ = analysis.is_repeatable;
  if (plan->statement_->explain) {
    plan->explained_ = {analysis.columns, analysis.has_updates,
                        analysis.changes_schema && !analysis.calls_builtin};
    plan->columns_ = {"plan"};
    plan->is_write_ = false;
  }
  return std::shared_ptr<const Plan>(std::move(plan));
}

// One execution; Execute keeps it alive.
class PlanRunner {
 public:
  PlanRunner(const Plan& plan, const DatumMap& parameters, txn::GraphTransaction& transaction,
             RowSink& sink, ExecuteOptions options)
      : plan_(plan),
        sink_(sink),
        context_(transaction, parameters, plan.is_write() && !plan.has_inner_transactions(),
                 std::move(options)) {
    if (context_.nesting() == 0) context_.CountRecordsAlone();
  }

  txn::AsyncOr<QuerySummary> Run() {
    if (plan_.explain()) {
      GRAPHDB_CO_RETURN_IF_ERROR(Explain());
    } else {
      GRAPHDB_CO_RETURN_IF_ERROR(plan_.CheckParameters(*context_.eval().parameters));
      if (plan_.profile()) AppendProfile(plan_.root(), 0, context_.profile);
      const std::unique_ptr<Operator> root = plan_.root().OpenMeasured(context_);
      Batch batch;
      while (true) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await root->Next(&batch));
        if (!more) break;
        if (!plan_.columns().empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await Emit(batch));
      }
      GRAPHDB_CO_RETURN_IF_ERROR(context_.CheckDangling());
      // Freeing what the operators hold is work, too.
      GRAPHDB_CO_RETURN_IF_ERROR(
          co_await context_.Work(context_.memory_peak() / kBytesFreedPerRow));
    }
    if (!context_.profile.empty()) context_.SwitchTo(0);
    summary_.profile = std::move(context_.profile);
    summary_.counters = context_.counters;
    summary_.memory_bytes_peak = context_.memory_peak();
    co_return summary_;
  }

 private:
  static constexpr size_t kBytesFreedPerRow = 1024;

  absl::Status Explain() {
    if (context_.options().plan_as_profile) {
      AppendProfile(plan_.root(), 0, context_.profile);
      return absl::OkStatus();
    }
    const std::string text = plan_.Describe();
    size_t begin = 0;
    while (begin < text.size()) {
      const size_t end = text.find('\n', begin);
      ++summary_.rows;
      GRAPHDB_RETURN_IF_ERROR(sink_.OnRow({Datum::String(text.substr(begin, end - begin))}));
      begin = end + 1;
    }
    return absl::OkStatus();
  }

  Task<absl::Status> Emit(Batch& batch) {
    const size_t columns = plan_.columns().size();
    for (size_t i = 0; i < batch.rows(); ++i) {
      for (size_t k = 0; k < columns; ++k) context_.WantAll(batch.row(i)[k]);
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
    summary_.rows += batch.rows();
    if (summary_.rows > context_.limits().result_rows_max) {
      co_return LimitError("result_rows_max",
                           absl::StrCat("the result has more rows than result_rows_max = ",
                                        context_.limits().result_rows_max));
    }
    for (size_t i = 0; i < batch.rows(); ++i) {
      Datum* row = batch.row(i);
      if (!sink_.accounts_for_rows()) {
        size_t bytes = 0;
        for (size_t k = 0; k < columns; ++k) bytes += row[k].MemoryBytes();
        GRAPHDB_CO_RETURN_IF_ERROR(context_.Charge(bytes));
      }
      GRAPHDB_CO_RETURN_IF_ERROR(sink_.OnRow(DatumList(row, row + columns)));
    }
    co_return co_await context_.Work(0);
  }

  const Plan& plan_;
  RowSink& sink_;
  ExecutionContext context_;
  QuerySummary summary_;
};

Task<absl::StatusOr<QuerySummary>> Execute(std::shared_ptr<const Plan> plan, DatumMap parameters,
                                           txn::GraphTransaction& transaction, RowSink& sink,
                                           ExecuteOptions options) {
  PlanRunner runner(*plan, parameters, transaction, sink, std::move(options));
  absl::StatusOr<QuerySummary> summary = co_await runner.Run();
  if (!summary.ok()) co_return RenderError(summary.status(), plan->text());
  co_return summary;
}

}  // namespace graphdb::cypher
