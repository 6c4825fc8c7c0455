#include "prod/cli/batch_watch.h"

#include "core/cluster/api/batch_report.h"
#include "core/cypher/api/query.h"

namespace graphdb::cli {
namespace {

bool RunsInBatches(absl::string_view text) {
  if (!cluster::MayRunInBatches(text)) return false;
  const auto plan = cypher::Prepare(text, {});
  return plan.ok() && (*plan)->has_inner_transactions();
}

}  // namespace

void BatchWatch::Attach(bool timeout_per_batch, client::ClientOptions* options) {
  options->timeout_per_batch = timeout_per_batch;
  options->runs_in_batches = [this](absl::string_view text) { return Begin(text); };
  options->on_progress = [this](const v1::BatchProgress& progress) {
    const std::lock_guard lock(mutex_);
    progress_ = progress;
  };
}

bool BatchWatch::Begin(absl::string_view text) {
  const bool in_batches = RunsInBatches(text);
  const std::lock_guard lock(mutex_);
  progress_.reset();
  if (in_batches) progress_.emplace();
  return in_batches;
}

std::optional<std::string> BatchWatch::Report() const {
  const std::lock_guard lock(mutex_);
  if (!progress_.has_value()) return std::nullopt;
  v1::BatchProgress known = *progress_;
  known.set_incomplete(true);
  return cluster::DescribeBatches(known);
}

}  // namespace graphdb::cli
