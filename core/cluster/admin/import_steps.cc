#include "core/cluster/admin/import_steps.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/admin/carried_indexes.h"
#include "core/cluster/admin/import_batch.h"
#include "core/cluster/control/copy_state.h"
#include "core/cluster/control/shard_control.h"

namespace graphdb::cluster::admin::import_steps {
namespace {

// What the steps assume of every state that the meta group has stored.
void CheckCopyState(const v1::CopyState& copy) {
  GRAPHDB_CHECK_LE(copy.token(), copy.revision());
  GRAPHDB_CHECK(!copy.yields() || !copy.rows_name().empty()) << "only a load of rows yields";
  if (copy.phase() == v1::COPY_PREPARING || copy.phase() == v1::COPY_RUNNING) {
    GRAPHDB_CHECK(!copy.aborted() && copy.partial_through() >= copy.to_timestamp())
        << "the versions of the import are not marked as partial";
    GRAPHDB_CHECK(!copy.clear() || (copy.through() == 0 && copy.versions_done() == 0))
        << "the progress of a graph that is being removed was kept";
    GRAPHDB_CHECK(!copy.clear() || copy.phase() == v1::COPY_PREPARING);
  } else if (copy.phase() != v1::COPY_BLOCKING) {
    GRAPHDB_CHECK(!control::IsPartial(copy) && !copy.sorted() && !copy.clear() &&
                  !copy.unreadable())
        << "the cluster would serve an unfinished import";
  }
  if (copy.phase() != v1::COPY_IDLE) return;
  GRAPHDB_CHECK(copy.rows_name().empty() && !copy.has_next_indexes());
}

}  // namespace

absl::Status ContendedError() {
  return absl::AbortedError("other requests keep changing the state of the import");
}

State Load(const control::Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  co_return meta.copy();
}

State Store(const control::Context& context, v1::CopyState next) {
  next.set_revision(next.revision() + 1);
  if (CostlyChecksEnabled()) CheckCopyState(next);
  v1::MetaRequest request;
  *request.mutable_put_copy()->mutable_state() = std::move(next);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaResponse response,
                              co_await context.router.AskMeta(std::move(request)));
  co_return response.state().copy();
}

Task<absl::Status> CheckNotFenced(const control::Context& context) {
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                              co_await control::ControlAll(context, nothing));
  for (const v1::ShardControlReply& shard : shards) {
    if (!shard.write_fence().enabled() || GRAPHDB_MUTANT("rule-M2.fences-row-loads")) continue;
    co_return absl::FailedPreconditionError(
        "the database has become read-only; run `graphdb-cli readonly disable`, and repeat the "
        "import");
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SettleRowLoad(const control::Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::CopyState copy, co_await Load(context));
  // A request that has passed the check holds an earlier revision, and its decision now fails.
  if (!copy.rows_name().empty() && copy.phase() == v1::COPY_RUNNING) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(copy, co_await Store(context, copy));
  }
  if (copy.rows_name().empty() || copy.phase() != v1::COPY_ENDING) co_return absl::OkStatus();
  co_return (co_await End(context, copy)).status();
}

v1::ShardControl StepOf(const v1::CopyState& copy, v1::ImportStep step) {
  v1::ShardControl control;
  v1::SetImportStep* const set = control.mutable_import_step();
  set->set_token(copy.token());
  set->set_step(step);
  set->set_visible_through(copy.through());
  set->set_clear(copy.clear());
  set->set_unreadable(copy.unreadable());
  set->set_floor(copy.floor());
  set->set_yields(copy.yields());
  return control;
}

Task<absl::Status> SendStep(const control::Context& context, v1::CopyState copy,
                            v1::ImportStep step) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await control::ControlAll(context, StepOf(copy, step)));
  co_return control::AnyRefused(replies) ? ImportReplacedError() : absl::OkStatus();
}

State End(const control::Context& context, v1::CopyState copy) {
  // The shards still refuse clients, so the new graph is never served without its constraints.
  GRAPHDB_CO_RETURN_IF_ERROR(co_await AdoptImportedIndexes(context, copy));
  const absl::Status sent = co_await SendStep(context, copy, v1::IMPORT_END);
  // A shard has a later token only if another request has ended this import.
  if (!sent.ok() && sent != ImportReplacedError()) co_return sent;
  if (copy.has_next_indexes() && !copy.aborted()) *copy.mutable_indexes() = copy.next_indexes();
  copy.clear_next_indexes();
  copy.clear_rows_name();
  copy.clear_yields();
  copy.set_phase(v1::COPY_IDLE);
  co_return co_await Store(context, std::move(copy));
}

State TakeOver(const control::Context& context, v1::CopyState copy, uint64_t run) {
  copy.set_token(copy.revision() + 1);
  copy.set_run(run);
  copy.set_phase(v1::COPY_BLOCKING);
  copy.clear_aborted();
  return Store(context, std::move(copy));
}

State BeginAbort(const control::Context& context, v1::CopyState copy, uint64_t run) {
  GRAPHDB_CHECK_SIM(copy.phase() != v1::COPY_IDLE && copy.phase() != v1::COPY_ENDING)
      << "the outcome of the import is decided";
  // A sorted import has begun with an empty graph, which is quicker to return to.
  if (copy.sorted()) copy.set_clear(true);
  // Once pages are removed, a repeated import cannot skip any record.
  copy.clear_records_done();
  copy.clear_snapshot_id();  // see IsAborting
  return TakeOver(context, std::move(copy), run);
}

State Undo(control::JobRef job, v1::CopyState copy) {
  const control::Context& context = job->context;
  // If some shards have removed their graph, all have to.
  const v1::ImportStep step = copy.clear() ? v1::IMPORT_COPY : v1::IMPORT_BLOCK;
  GRAPHDB_CO_RETURN_IF_ERROR(co_await SendStep(context, copy, step));
  for (uint16_t shard = 0; shard < context.options.num_shards; ++shard) {
    control::ShardControls undo(1);
    undo[0].first = ShardId(shard);
    v1::UndoImport* const page = undo[0].second.mutable_undo_import();
    page->set_token(copy.token());
    page->set_entries_max(context.options.tuning.collect_entries_max);
    do {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
      GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                                  co_await control::Control(context, undo));
      if (control::AnyRefused(replies)) co_return ImportReplacedError();
      page->set_after_key(replies[0].undo_after());
    } while (!page->after_key().empty());
  }
  if (copy.through() == 0) {
    copy.clear_source();
    copy.clear_source_history();
  }
  copy.clear_partial_through();
  copy.clear_records_done();
  copy.clear_sorted();
  copy.clear_versions_done();
  copy.clear_clear();
  copy.clear_unreadable();
  copy.set_aborted(true);
  copy.set_phase(v1::COPY_ENDING);
  co_return co_await Store(context, std::move(copy));
}

bool IsAborting(const v1::CopyState& copy) {
  return copy.phase() == v1::COPY_BLOCKING && control::IsPartial(copy) &&
         copy.snapshot_id().empty();
}

State FinishAbort(control::JobRef job, v1::CopyState copy) {
  absl::StatusOr<v1::CopyState> undone = co_await Undo(job, std::move(copy));
  if (undone.status() != ImportReplacedError()) co_return undone;
  co_return co_await Load(job->context);
}

}  // namespace graphdb::cluster::admin::import_steps
