// OutageWatch: for how long each peer has been silent, and the latest periods in which one was.
//
// It counts ticks instead of reading a clock, so a stall of this node is no outage of the others.
//
// Deterministic thread only.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/cluster/api/node_options.h"
#include "core/env/env.h"
#include "proto/client.pb.h"

namespace graphdb::cluster {

class OutageWatch {
 public:
  // A shorter silence is an outage only if the peer has restarted.
  static constexpr Duration kOutageAfter = Duration::Seconds(1);
  static constexpr size_t kOutagesMax = 256;  // Named limit "cluster.outages_max".

  OutageWatch(const NodeOptions& options, env::Env& env) : options_(options), env_(env) {}

  // Called every `period`.
  void Tick(Duration period, absl::FunctionRef<bool(NodeId)> hears);
  // `process` changes with every start of the peer.
  void NoteProcess(NodeId node, uint64_t process);

  // At least kOutageAfter for a peer that has not been heard since this node started (rule H3).
  Duration SilenceOf(NodeId node) const;
  std::vector<v1::Outage> outages() const { return {outages_.begin(), outages_.end()}; }

 private:
  struct Peer {
    Duration silence;
    bool heard = false;  // since this node started
    bool out = false;    // its last outage has not ended
    uint64_t process = 0;
  };

  v1::Outage* LastOutageOf(NodeId node);
  v1::Outage& Begin(NodeId node, Duration ago);

  const NodeOptions& options_;
  env::Env& env_;
  std::map<NodeId, Peer> peers_;
  std::deque<v1::Outage> outages_;
};

}  // namespace graphdb::cluster
