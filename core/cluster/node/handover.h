// Handover: what a node that is shutting down does with the groups that it leads.
//
// Deterministic thread only.
#pragma once

#include <optional>

#include "core/cluster/members/membership.h"
#include "core/cluster/replica/group_table.h"

namespace graphdb::cluster {

class Handover {
 public:
  Handover(GroupTable& groups, Membership& membership) : groups_(groups), membership_(membership) {}

  // Returns true once the node may stop. `idle` says that it runs no request.
  bool Step(bool idle);

 private:
  bool StoreLastMarks();

  GroupTable& groups_;
  Membership& membership_;
  std::optional<bool> last_marks_stored_;  // unset until they have been proposed
};

}  // namespace graphdb::cluster
