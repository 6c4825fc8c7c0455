// PeerTrust: which nodes may speak on the Raft port, and how a stream proves who opened it.
//
// The receiver of a stream sends a random challenge. The sender answers with an HMAC of it and of
// both names, so a proof is of no use on any other stream. A sender that dials an address
// which it has learned sends a challenge as well, which the receiver answers in its welcome.
//
// Private to prod/rpc. The loop's thread only.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/env/network.h"
#include "proto/service.pb.h"

namespace graphdb::prod {

// The host of "HOST:PORT", without the brackets of an IPv6 address.
std::string HostOfPeer(absl::string_view address);

class PeerTrust {
 public:
  using Peer = env::Network::Peer;

  static constexpr size_t kChallengeBytes = 32;

  PeerTrust(std::string self_name, std::string join_secret)
      : self_name_(std::move(self_name)), join_secret_(std::move(join_secret)) {}

  void SetPeers(std::vector<Peer> peers);
  // While `next` is not empty, a proof of either key is accepted, and both are proved.
  void SetClusterKeys(std::string key, std::string next);
  // Changes with each call of the two above.
  uint64_t revision() const { return revision_; }
  const std::string& self_name() const { return self_name_; }
  const std::vector<Peer>& peers() const { return peers_; }
  // kNoNode if there is no other node of that name.
  NodeId Find(const std::string& name) const;

  // `certificate_pem` is empty without TLS. The error is meant for the operators of both nodes.
  absl::Status CheckHello(const v1::PeerHello& hello, const std::string& certificate_pem) const;

  // Whether a sender who is allowed to speak without the key may be a member, or knows a secret.
  bool TrustsStrangers() const { return cluster_key_.empty() || !join_secret_.empty(); }

  v1::PeerProof Prove(const std::string& challenge, const std::string& to) const;
  bool ProvesKey(const v1::PeerProof& proof, const std::string& challenge,
                 const std::string& from) const;
  // Whether a sender without the key may speak at all.
  bool AllowsStranger(const v1::PeerProof& proof, const std::string& challenge,
                      const std::string& from) const;
  // The receiver's proof of the key. It is of no use as a sender's proof.
  v1::PeerProof ProveWelcome(const std::string& challenge, const std::string& to) const;
  bool WelcomeProvesKey(const v1::PeerProof& proof, const std::string& challenge,
                        const std::string& from) const;

 private:
  absl::Status CheckCertificate(const Peer& peer, const std::string& pem) const;

  const std::string self_name_;
  const std::string join_secret_;  // may be empty
  std::string cluster_key_;
  std::string next_key_;
  std::vector<Peer> peers_;
  uint64_t revision_ = 1;
};

}  // namespace graphdb::prod
