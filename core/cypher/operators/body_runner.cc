#include "core/cypher/operators/body_runner.h"

#include <algorithm>
#include <optional>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/body_effects.h"
#include "core/cypher/operators/caching_transaction.h"
#include "core/cypher/operators/read_ahead.h"
#include "core/cypher/operators/subquery.h"

namespace graphdb::cypher {

Task<absl::Status> BodyRunner::Run(const Batch& rows, Mode mode) {
  for (size_t first = 0; first < rows.rows(); first += SharingRowsMax()) {
    const OuterRows outer{&rows, first, std::min(SharingRowsMax(), rows.rows() - first)};
    const bool shares = plan_.numbers_rows && outer.count > 1 && MayShareReads(context_);
    if (shares && mode == Mode::kTogether &&
        CanRunTogether(plan_, outer, *context_.eval().parameters)) {
      GRAPHDB_COVER("query.body_ran_together");
      const absl::Status status = co_await RunTogether(outer);
      failed_together_ = MayDependOnRows(status);
      GRAPHDB_CO_RETURN_IF_ERROR(status);
      continue;
    }
    std::optional<CachingTransaction> cache;
    if (shares) {
      GRAPHDB_COVER("query.body_read_ahead");
      cache.emplace(context_);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadAhead(context_, plan_, outer));
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await RunInTurn(outer));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> BodyRunner::RunTogether(OuterRows outer) {
  BodyRows body(context_, plan_, outer);
  const std::vector<const PlanNode*> steps = StepsOf(*plan_.children[1]);
  for (size_t i = 1; i < steps.size(); ++i) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await body.Pass(*steps[i]));
  }
  if (plan_.outputs.empty()) body.rows().Reset(0);
  Batch joined(plan_.width);
  size_t at = 0;
  for (size_t number = 0; number < outer.count; ++number) {
    joined.Reset(plan_.width);
    for (; at < body.rows().rows() && body.NumberOf(at) == number; ++at) {
      Datum* const row = joined.Add(outer.row(number));
      for (const auto& [column, slot] : plan_.outputs) row[slot] = body.rows().row(at)[column];
    }
    if (joined.empty() && (plan_.outputs.empty() || plan_.optional)) joined.Add(outer.row(number));
    GRAPHDB_CO_RETURN_IF_ERROR(AddResults(joined));
  }
  GRAPHDB_CHECK_EQ(at, body.rows().rows()) << "the rows of a subquery are out of order";
  co_return co_await context_.Work(outer.count + at);
}

Task<absl::Status> BodyRunner::RunInTurn(OuterRows outer) {
  Batch rows;
  for (size_t i = 0; i < outer.count; ++i) {
    SubqueryRun run(context_, plan_, outer.row(i));
    for (bool more = true; more;) {
      rows.Reset(plan_.width);
      GRAPHDB_CO_ASSIGN_OR_RETURN(more, co_await run.AddNext(&rows));
      GRAPHDB_CO_RETURN_IF_ERROR(AddResults(rows));
    }
  }
  co_return absl::OkStatus();
}

absl::Status BodyRunner::AddResults(const Batch& rows) {
  GRAPHDB_RETURN_IF_ERROR(charge_.Add(rows.CellBytes()));
  for (size_t i = 0; i < rows.rows(); ++i) {
    if (results_->empty() || results_->back().rows() >= context_.limits().batch_rows) {
      results_->emplace_back(plan_.width);
    }
    const Datum* const row = results_->back().Add(rows.row(i));
    for (const auto& [column, slot] : plan_.outputs) {
      GRAPHDB_RETURN_IF_ERROR(charge_.Add(row[slot].HeldBytes()));
    }
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
