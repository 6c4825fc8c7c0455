// DeferredSteps: the steps of a plan that happen while the operator goes on, which are the faults
// and the commands of the second terminal. Each waits for its number of protocol steps, and then
// for its time.
//
// A protocol step is a change of the migration's phase or of a shard's role. While roles are
// changing, each message between the sides and each entry that the follower applies is one too.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/procedures/live/live_parts.h"

namespace graphdb::sim {

class DeferredSteps {
 public:
  explicit DeferredSteps(LiveParts& parts);

  void Add(const LiveStep& step);
  // The steps whose protocol step has not come.
  size_t waiting() const { return waiting_.size(); }
  // When the last fault that has begun is over.
  Duration faults_until() const { return faults_until_; }
  // Of the faults that the two worlds do not count.
  const std::map<std::string, uint64_t>& counts() const { return counts_; }

 private:
  void OnProtocolStep();
  void Schedule(const LiveStep& step);
  void Perform(const LiveStep& step);
  void Strike(const LiveStep& step, Host host);
  void LoseCluster();
  std::vector<Host> Resolve(LiveStep::Who who);

  LiveParts& parts_;
  uint64_t protocol_steps_ = 0;
  std::multimap<uint64_t, LiveStep> waiting_;
  Duration faults_until_;
  std::map<std::string, uint64_t> counts_;
};

}  // namespace graphdb::sim
