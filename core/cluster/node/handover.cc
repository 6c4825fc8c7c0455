#include "core/cluster/node/handover.h"

#include <utility>
#include <vector>

namespace graphdb::cluster {

bool Handover::Step(bool idle) {
  std::vector<ShardId> led;
  groups_.VisitHosts([&led](const GroupHost& host) {
    if (host.is_leader()) led.push_back(host.group());
  });
  bool leads = false;
  for (const ShardId id : led) {
    GroupHost& group = *groups_.Find(id);
    if (group.is_leader()) leads |= membership_.HandAway(group, groups_.meta());
  }
  return !leads && idle && StoreLastMarks();
}

// A meta leader without a successor stores its time marks once before it stops (rule B5). Returns
// false while it waits for that.
bool Handover::StoreLastMarks() {
  if (!groups_.LeadsMeta() || !groups_.HasMajorityOfPeers()) return true;
  if (!last_marks_stored_.has_value()) {
    std::optional<v1::MetaRequest> store = groups_.meta_host()->marks().TakeUnsaved();
    if (!store.has_value()) return true;
    last_marks_stored_ = false;
    groups_.meta_host()->Serve(*std::move(store),
                               [this](const v1::MetaResponse&) { last_marks_stored_ = true; });
  }
  return *last_marks_stored_;
}

}  // namespace graphdb::cluster
