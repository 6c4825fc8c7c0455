#include "core/cluster/admin/import_yield.h"

#include <memory>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/admin/import_steps.h"

namespace graphdb::cluster::admin {
namespace {

// graphdb-cli draws odd numbers.
constexpr uint64_t kYieldingRun = 2;

using WaitingWrites = std::vector<Completion<bool>>;

// Without `begins`, a load that no write has met is left running.
Task<absl::Status> RemoveYieldingLoad(const control::Context& context, bool begins) {
  const auto job = std::make_shared<control::Job>(control::Job{context, {}, {}});
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::CopyState copy, co_await import_steps::Load(context));
  for (int step = 0; step < import_steps::kStepsMax; ++step) {
    if (!copy.yields() || (!begins && copy.run() != kYieldingRun)) co_return absl::OkStatus();
    GRAPHDB_CHECK(copy.phase() != v1::COPY_IDLE && !copy.rows_name().empty())
        << "only an unfinished load of rows yields";
    if (copy.phase() == v1::COPY_ENDING) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(copy, co_await import_steps::End(context, copy));
    } else if (import_steps::IsAborting(copy) ||
               (copy.run() == kYieldingRun && copy.phase() == v1::COPY_BLOCKING)) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(copy, co_await import_steps::FinishAbort(job, copy));
    } else {
      GRAPHDB_CHECK_SIM(copy.run() != kYieldingRun)
          << "one node would take the removal from another";
      GRAPHDB_COVER("cluster.import_yields");
      if (!GRAPHDB_MUTANT("rule-M10.load-is-told")) copy.set_yielded_run(copy.run());
      GRAPHDB_CO_ASSIGN_OR_RETURN(copy,
                                  co_await import_steps::BeginAbort(context, copy, kYieldingRun));
    }
  }
  co_return import_steps::ContendedError();
}

// The writes of one node share a removal.
Task<bool> AwaitRemoval(const control::Context& context, std::shared_ptr<WaitingWrites> waiting) {
  if (!context.host.Meta().copy().yields() || GRAPHDB_MUTANT("rule-M10.write-removes-load")) {
    co_return false;
  }
  Completion<bool> removed = waiting->emplace_back();
  if (waiting->size() == 1) {
    Spawn(RemoveYieldingLoad(context, /*begins=*/true), [waiting](const absl::Status& status) {
      for (Completion<bool>& write : std::exchange(*waiting, {})) write.Resolve(status.ok());
    });
  }
  co_return co_await removed;
}

}  // namespace

std::function<Task<bool>()> MakeWayForWrites(const control::Context& context) {
  return [&context, waiting = std::make_shared<WaitingWrites>()] {
    return AwaitRemoval(context, waiting);
  };
}

Task<absl::Status> FinishYielding(const control::Context& context) {
  return RemoveYieldingLoad(context, /*begins=*/false);
}

}  // namespace graphdb::cluster::admin
