// Site: the simulated machines of one rehearsal, and the operator's access to them. Every
// change runs on Deployment; the source is started only for a migration.
//
// A method that returns false or an unset value has ended the run.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sim/deployment/deployment.h"
#include "sim/deployment/proxies.h"
#include "sim/deployment/remote_network.h"
#include "sim/procedures/live/live_history.h"
#include "sim/procedures/live/migration_watch.h"
#include "sim/procedures/live/terminals.h"
#include "sim/rehearse/executions.h"
#include "sim/rehearse/plan.h"
#include "sim/rehearse/timeline.h"
#include "sim/world/restore_program.h"

namespace graphdb::sim::rehearse {

class Site {
 public:
  // `system` and `run` outlive it.
  Site(const System& system, const Case& run, RunTrace trace);

  const Case& run() const { return run_; }
  const System& system() const { return system_; }
  const Layout& layout(Side side) const {
    return side == Side::kSource ? system_.source : system_.cluster;
  }
  Deployment& deployment() { return deployment_; }
  RemoteNetwork& network() { return network_; }
  LiveHistory& history() { return history_; }
  MigrationWatch& watch() { return watch_; }
  Proxies& proxies() { return proxies_; }
  Terminals& terminals() { return terminals_; }
  Executions& executions() { return executions_; }

  // Meanwhile the connection of a driver breaks just before the answer to its commit.
  void LoseCommitsFor(Duration time) { loses_commits_until_ = deployment_.now() + time; }
  bool LosesCommits() { return deployment_.now() < loses_commits_until_; }

  // The timeline's clock starts here.
  void BeginLoad() { load_began_ = deployment_.now(); }
  Duration elapsed() { return deployment_.now() - load_began_; }
  Timeline& timeline() { return timeline_; }
  void NoteStep(const std::string& text);

  // Starts the nodes of the layout and waits until they have formed a database.
  bool Start(Side side);
  void Apply(Side side, NodeId node, FaultKind kind, Duration amount = {});
  // Repeats `attempt` until it succeeds. It is a failure of liveness if that takes too long.
  bool Repeat(absl::string_view goal, absl::FunctionRef<bool()> attempt) {
    return terminals_.first().Repeat(goal, attempt);
  }
  // Repeats the request until it is answered. A refusal ends the run.
  std::optional<v1::AdminResponse> Require(Side side, const v1::AdminRequest& request);
  std::optional<v1::MembershipState> Members();
  bool AwaitHealthy(Side side);
  // Waits until every member of the cluster is active and no replica is moving.
  bool AwaitPlacement();
  bool Import(Side side, const std::string& file);
  // Runs `graphdb restore` on the cluster's founder, which has not been started.
  bool Restore(std::string file, bool incremental);

 private:
  Deployment::Setup SetupOf(Side side);
  void NoteCommits(Side side, ShardId group, LogIndex index, const env::KvBatch& batch);

  const System& system_;
  const Case& run_;
  std::optional<RestoreJob> restore_;  // set while the founder's machine runs the command
  Executions executions_;
  Duration loses_commits_until_;
  Deployment deployment_;
  RemoteNetwork network_{deployment_, {}};
  LiveHistory history_;
  MigrationWatch watch_{deployment_, history_};
  Proxies proxies_{deployment_, network_, LivePlan()};
  Terminals terminals_{deployment_, network_, watch_, /*ask_laggard=*/false};
  std::map<std::pair<Side, ShardId>, LogIndex> applied_;
  Duration load_began_;
  Timeline timeline_;
};

}  // namespace graphdb::sim::rehearse
