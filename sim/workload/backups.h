// Backups: the backup, the change feed and the reads of the past (RunOptions::backup_keep) as an
// activity. They belong to one database, so a migration chooses the side and the moment.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "sim/deployment/activity.h"
#include "sim/deployment/deployment.h"
#include "sim/history/history_clients.h"

namespace graphdb::sim {

class Backups final : public Activity {
 public:
  explicit Backups(Deployment& deployment) : deployment_(deployment) {}

  bool wanted() const { return deployment_.outside().options().backup_keep != Duration(); }
  // Only the first call has an effect. The side must not become a follower afterwards.
  void StartOn(Side side);

  void Start() override {
    if (!deployment_.has_source()) StartOn(Side::kCluster);
  }
  bool Finish() override;
  bool Check() override;

 private:
  Deployment& deployment_;
  Side side_ = Side::kCluster;
  std::optional<HistoryClients> clients_;
  CollectWatch::Versions collected_before_;
};

}  // namespace graphdb::sim
