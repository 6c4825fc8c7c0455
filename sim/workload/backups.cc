#include "sim/workload/backups.h"

#include "absl/strings/match.h"

namespace graphdb::sim {

void Backups::StartOn(Side side) {
  if (clients_ || !deployment_.forms_cluster()) return;
  side_ = side;
  collected_before_ = deployment_.observer(side).collected().versions();
  clients_.emplace(deployment_.world(side)).Start();
}

bool Backups::Finish() {
  if (!clients_) return true;
  clients_->Finish();
  const World& world = deployment_.world(side_);
  deployment_.WaitFor(world.options().final_limit * 2,
                      [this] { return clients_->done() || clients_->violation().has_value(); });
  if (!deployment_.Check(side_, clients_->violation())) return false;
  if (clients_->done()) return true;
  if (deployment_.EndsUnrecoverable()) return false;
  // A cluster that has never been complete does not reach the version that they need.
  const bool too_old = absl::StrContains(clients_->last_error(), "needs cluster version");
  for (uint32_t n = 0; too_old && n < world.options().nodes; ++n) {
    if (world.Faulty(NodeId(n))) return true;
  }
  return deployment_.FailToProgress(
      "the backup, the change feed or a read of the past has not caught up; last error: " +
          clients_->last_error(),
      "the readers of the history catch up");
}

bool Backups::Check() {
  const env::KvReader* const engine = deployment_.FinalEngine(side_);
  if (!clients_ || engine == nullptr) return true;
  // No client can see what was collected before it began. A backfill may have removed the later
  // versions of those keys, so the model would take them for the newest.
  CollectWatch::Versions collected = deployment_.observer(side_).collected().versions();
  for (const auto& [key, value] : collected_before_) collected.erase(key);
  return deployment_.Check(side_, clients_->Judge(*engine, collected));
}

}  // namespace graphdb::sim
