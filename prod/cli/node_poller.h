// NodePoller: asks every server process of a cluster one question (proto/operator.proto) through
// the node that the command is connected to.
//
// Not synchronised.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "prod/cli/invocation.h"
#include "proto/operator.pb.h"

namespace graphdb::cli {

struct NodeReply {
  std::string node;
  std::string client_address;
  std::string error;  // if set, there is no answer
  v1::OperatorAnswer answer;
};

class NodePoller {
 public:
  // `client` is a connection of `call`. Each node has `node_timeout` to answer.
  NodePoller(Invocation* call, client::Client* client, Duration node_timeout)
      : call_(call), client_(client), node_timeout_(node_timeout) {}

  // Returns one reply per node, in the order of raft.peers. Once a call has succeeded, later calls
  // go through another node if the first stops answering.
  absl::StatusOr<std::vector<NodeReply>> Ask(const v1::OperatorQuestion& question);

  // Repeats the question at the client port of each node that has not answered. This reaches nodes
  // that are cut off from their peers.
  void AskMissingDirectly(const v1::OperatorQuestion& question, std::vector<NodeReply>* replies);

 private:
  absl::StatusOr<std::vector<NodeReply>> AskThrough(client::Client* client,
                                                    const v1::OperatorQuestion& question) const;
  client::Client* Direct(const std::string& address);

  Invocation* const call_;
  client::Client* client_;
  const Duration node_timeout_;
  std::vector<std::string> addresses_;  // of all nodes, from the last successful call
  std::map<std::string, client::Client*> direct_;
};

}  // namespace graphdb::cli
