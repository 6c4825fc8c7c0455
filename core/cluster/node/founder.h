// Founder: takes a new cluster through its first steps as soon as each is possible. The regular
// timers would take the same steps, but need several seconds for them.
//
// The founder's logs start compacted through index 1, so a new replica is always filled by a Raft
// snapshot. Joining, catching up and distributing restored data thus share one code path.
//
// Invariant: it takes no step that those timers could not take at that moment.
//
// Deterministic thread only.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <utility>

#include "core/cluster/members/replica_keeper.h"
#include "core/cluster/node/admission.h"
#include "core/cluster/replica/group_table.h"

namespace graphdb::cluster {

class Founder {
 public:
  // `advance` takes the next step for the members of a group that is led here.
  Founder(env::Env& env, GroupTable& groups, Admission& admission, ReplicaKeeper& keeper,
          std::function<void(GroupHost&)> advance)
      : env_(env),
        groups_(groups),
        admission_(admission),
        keeper_(keeper),
        advance_(std::move(advance)) {}

  // When the groups have started. The cluster gets at least this version.
  void Start(uint32_t version);

 private:
  void Tick();
  bool HasReachedVersion(ShardId group) const;
  bool VotersKnowConfig(const GroupHost& host);

  env::Env& env_;
  GroupTable& groups_;
  Admission& admission_;
  ReplicaKeeper& keeper_;
  const std::function<void(GroupHost&)> advance_;
  Instant until_;
  std::set<ShardId> campaigned_;
  std::map<ShardId, std::pair<LogIndex, Instant>> configs_;  // the newest epoch, and since when
  bool greeted_ = false;
};

}  // namespace graphdb::cluster
