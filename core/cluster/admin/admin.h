// Admin: runs operators' requests on this node, and answers the requests that such a job on
// another node sends here. command_table.h leads to the jobs.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/cluster/backup/driver.h"
#include "core/cluster/control/context.h"
#include "core/cluster/control/file_verification.h"
#include "core/cluster/feed/keeper.h"
#include "core/cluster/schema/key_builds.h"

namespace graphdb::cluster {

namespace live {
class Driver;
}

class Admin {
 public:
  explicit Admin(const control::Context& context);
  ~Admin();

  const control::Context& context() const { return context_; }

  void Run(v1::ClientRequest request, Reply reply, Backlog backlog);
  // A request of another node's job to this node.
  void Serve(v1::NodeRequest request, absl::AnyInvocable<void(v1::NodeResponse)> reply);
  // Called periodically on the leader of the meta group.
  void TickAsMetaLeader();

 private:
  void AdvanceSchema();
  Task<control::NodeAnswer> Answer(v1::NodeRequest request);
  // A request that repeats a running one receives the same answer, without a second scan.
  Task<control::NodeAnswer> ScanOrJoin(v1::ReplicaScanRequest request);
  Task<control::NodeAnswer> Scan(v1::ReplicaScanRequest request);
  // Some job waits for this node's scans at `ts`.
  void NoteAwaited(Timestamp ts);
  bool IsAwaited(Timestamp ts) const;

  const control::Context context_;
  const std::unique_ptr<live::Driver> driver_;
  backup::Driver backup_{context_};
  feed::Keeper feed_{context_};
  schema::KeyBuilds key_builds_{context_};
  control::FileVerifier file_verifier_{context_};
  std::map<Timestamp, Instant> awaited_;  // when that was said last
  // The running scans, by their encoded request, with the repeated requests that wait for them.
  std::map<std::string, std::vector<Completion<control::NodeAnswer>>> scans_;
  bool advancing_schema_ = false;
  bool advancing_keys_ = false;
  bool ending_import_ = false;
};

}  // namespace graphdb::cluster
