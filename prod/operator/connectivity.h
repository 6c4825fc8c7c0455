// Connectivity: probes of the other nodes' ports, and the validity of this node's certificates.
//
// A Raft port is probed as the node itself connects to it: from bind_addr, with the node's TLS
// credentials, and with the handshake that checks both names. A client port is probed with a TCP
// connection only, because a node has no CA for the client ports of its peers.
//
// Thread-safe (no state). Blocks, so it must not run on the event loop.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "prod/rpc/credentials.h"
#include "proto/operator.pb.h"

namespace graphdb::prod {

inline constexpr std::chrono::milliseconds kProbeTimeout{2'000};

struct ConnectivityOptions {
  struct Peer {
    std::string name;
    std::string raft_address;  // empty: no Raft port to probe
    std::string client_address;
  };
  struct Certificate {
    std::string use;  // the config key
    std::string pem;
  };
  std::string self;
  std::vector<Peer> peers;
  std::string source_host;  // bind_addr; may be empty
  std::optional<ChannelTls> raft_tls;
  std::vector<Certificate> certificates;
};

// Whether some peer says that `node replace` has been run for this node.
bool AwaitsReplacement(const ConnectivityOptions& options);

// Probes all ports at once and calls `done` shortly after kProbeTimeout at the latest. It may
// return later, because a DNS lookup cannot be cancelled.
void CheckConnectivity(const ConnectivityOptions& options,
                       absl::FunctionRef<void(v1::ConnectivityAnswer)> done);

}  // namespace graphdb::prod
