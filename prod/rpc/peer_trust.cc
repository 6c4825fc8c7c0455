#include "prod/rpc/peer_trust.h"

#include <optional>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "prod/rpc/grpc_network.h"
#include "prod/security/certificates.h"
#include "prod/security/secrets.h"

namespace graphdb::prod {
namespace {

// Empty without a secret. Names contain no line break.
std::string Mac(const std::string& secret, const std::string& challenge, const std::string& from,
                const std::string& to) {
  if (secret.empty()) return "";
  return security::HmacSha256(secret,
                              absl::StrCat("graphdb peer\n", from, "\n", to, "\n", challenge));
}

bool Matches(const std::string& given, const std::string& expected) {
  return !expected.empty() && security::SecretsEqual(given, expected);
}

bool Proves(const v1::PeerProof& proof, const std::string& expected) {
  return Matches(proof.of_cluster_key(), expected) || Matches(proof.of_next_key(), expected);
}

// A name from the network, as it may appear in a log.
std::string Shown(const std::string& name) {
  constexpr size_t kBytesMax = 80;
  return absl::CHexEscape(name.substr(0, kBytesMax));
}

// Anybody can ask for a welcome, so its proof has keys of its own.
std::string WelcomeKey(const std::string& key) {
  return key.empty() ? "" : security::HmacSha256(key, "graphdb welcome");
}

}  // namespace

std::string HostOfPeer(absl::string_view address) {
  return std::string(
      absl::StripSuffix(absl::StripPrefix(address.substr(0, address.rfind(':')), "["), "]"));
}

void PeerTrust::SetPeers(std::vector<Peer> peers) {
  peers_ = std::move(peers);
  ++revision_;
}

void PeerTrust::SetClusterKeys(std::string key, std::string next) {
  next_key_ = std::move(next);
  cluster_key_ = std::move(key);
  ++revision_;
}

NodeId PeerTrust::Find(const std::string& name) const {
  for (uint32_t i = 0; i < peers_.size(); ++i) {
    if (peers_[i].name == name && name != self_name_) return NodeId(i);
  }
  return kNoNode;
}

absl::Status PeerTrust::CheckHello(const v1::PeerHello& hello,
                                   const std::string& certificate_pem) const {
  const std::string from = Shown(hello.from());
  if (hello.version() != GrpcNetwork::kProtocolVersion) {
    return absl::FailedPreconditionError(
        absl::StrCat(self_name_, " speaks version ", GrpcNetwork::kProtocolVersion,
                     " of the peer protocol, ", from, " speaks ", hello.version()));
  }
  if (hello.to() != self_name_) {
    return absl::FailedPreconditionError(absl::StrCat("this is ", self_name_,
                                                      ", but raft.peers of ", from,
                                                      " has this address for ", Shown(hello.to())));
  }
  const NodeId node = Find(hello.from());
  if (node == kNoNode) {
    const auto name = [](std::string* out, const Peer& peer) { out->append(peer.name); };
    return absl::FailedPreconditionError(
        absl::StrCat("raft.peers of ", self_name_, " (", absl::StrJoin(peers_, ", ", name),
                     ") has no other node ", from, "; a new node needs `graphdb-cli node add`"));
  }
  return certificate_pem.empty() ? absl::OkStatus()
                                 : CheckCertificate(peers_[node.value()], certificate_pem);
}

// A certificate belongs to a node if it has the node's name, or the node's host and the name of no
// other node.
absl::Status PeerTrust::CheckCertificate(const Peer& peer, const std::string& pem) const {
  const security::CertificateInfo info =
      security::Examine(pem).value_or(security::CertificateInfo());
  const bool of_another =
      info.name != peer.name && (info.name == self_name_ || Find(info.name) != kNoNode);
  const bool fits = info.name == peer.name || security::NamesHost(pem, peer.name) ||
                    security::NamesHost(pem, HostOfPeer(peer.address));
  if (info.may_serve && fits && !of_another) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the certificate '", Shown(info.name), "' does not belong to ", peer.name,
                   "; raft.tls needs a server certificate for that name, or for the host ",
                   HostOfPeer(peer.address)));
}

v1::PeerProof PeerTrust::Prove(const std::string& challenge, const std::string& to) const {
  v1::PeerProof proof;
  proof.set_of_cluster_key(Mac(cluster_key_, challenge, self_name_, to));
  proof.set_of_next_key(Mac(next_key_, challenge, self_name_, to));
  proof.set_of_join_secret(Mac(join_secret_, challenge, self_name_, to));
  return proof;
}

bool PeerTrust::ProvesKey(const v1::PeerProof& proof, const std::string& challenge,
                          const std::string& from) const {
  return Proves(proof, Mac(cluster_key_, challenge, from, self_name_)) ||
         Proves(proof, Mac(next_key_, challenge, from, self_name_));
}

v1::PeerProof PeerTrust::ProveWelcome(const std::string& challenge, const std::string& to) const {
  v1::PeerProof proof;
  proof.set_of_cluster_key(Mac(WelcomeKey(cluster_key_), challenge, self_name_, to));
  proof.set_of_next_key(Mac(WelcomeKey(next_key_), challenge, self_name_, to));
  return proof;
}

bool PeerTrust::WelcomeProvesKey(const v1::PeerProof& proof, const std::string& challenge,
                                 const std::string& from) const {
  return Proves(proof, Mac(WelcomeKey(cluster_key_), challenge, from, self_name_)) ||
         Proves(proof, Mac(WelcomeKey(next_key_), challenge, from, self_name_));
}

bool PeerTrust::AllowsStranger(const v1::PeerProof& proof, const std::string& challenge,
                               const std::string& from) const {
  return join_secret_.empty() ||
         Matches(proof.of_join_secret(), Mac(join_secret_, challenge, from, self_name_));
}

}  // namespace graphdb::prod
