// The steps that several drills share. Each checks its own result through the console.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "sim/procedures/drills/console.h"

namespace graphdb::sim {

v1::ClientRequest AddAdmin(const std::string& name);
// `action` is a MembershipRequest in protobuf's text format.
v1::ClientRequest MembersCommand(const std::string& action);
// The command must succeed, and its answer must pass FlawOfAnswer.
v1::MembershipState ChangeMembers(Console& console, const std::string& action);
v1::MembershipState ListMembers(Console& console);

// Waits until the cluster calls itself settled and healthy, and until that is true: each shard has
// exactly its target's replicas, these are equal at equal indexes, and its preferred node leads it.
v1::MembershipState AwaitWhole(Console& console);
// Ends the drill's faults, gives every node every shard, and waits likewise.
void RegainShape(Console& console);
// Runs `node replace` for a node that is down.
void RetireStoreOf(Console& console, NodeId node);
// Makes every running node flush its engine and shorten its log.
void CompactLogs(Console& console);

// The drill's own part of the graph: numbered groups of three relationships with their nodes.
class DrillWrites {
 public:
  static constexpr char kLabel[] = "Drill";

  explicit DrillWrites(Console& console) : console_(console) {}

  // A new group nearly always spans several shards.
  v1::ClientRequest Next();
  // Checks that the ids in the answer to Next() have not been issued before.
  void NoteIds(const CallResult& result);
  // Writes so many groups, which must never be lost.
  void WriteDurably(int groups);
  void Check(NodeId gateway);

 private:
  Console& console_;
  int64_t groups_ = 0;
  std::set<int64_t> durable_;
  std::set<int64_t> ids_;
};

}  // namespace graphdb::sim
