// PeerSurvey: what the other nodes have recently said about themselves, and from that the
// reason why this node is not yet a member of a cluster.
//
// Place: owned by Bootstrap. Nodes without a common cluster can exchange only Hello messages, so
// `cluster status` on such a node learns about its peers from here.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <string>

#include "core/cluster/api/node_options.h"
#include "core/env/env.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster {

// The start of the advice for a node that must join a cluster without its present data.
std::string EmptyFoldersAdvice(absl::string_view node);

class PeerSurvey {
 public:
  // A peer that has been silent for this long counts as unreachable.
  static constexpr Duration kForgetAfter = Duration::Seconds(3);

  PeerSurvey(const NodeOptions& options, env::Clock& clock) : options_(options), clock_(clock) {}

  void Record(NodeId from, const v1::Identity& theirs);
  // Returns null if the node is unreachable.
  const v1::Identity* Find(NodeId node) const;
  // Returns a reachable peer that belongs to a cluster, or null.
  const v1::Identity* FindMember() const;
  // Explains what the node `ours`, which belongs to no cluster, is waiting for.
  std::string WhyWaiting(const v1::Identity& ours) const;

 private:
  struct Heard {
    v1::Identity identity;
    Instant at;
  };

  const NodeOptions& options_;
  env::Clock& clock_;
  std::map<NodeId, Heard> heard_;
};

}  // namespace graphdb::cluster
