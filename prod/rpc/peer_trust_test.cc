// Goal: a proof is valid only for its key, its challenge and its pair of nodes, and a peer
// must speak this version of the protocol.
#include "prod/rpc/peer_trust.h"

#include <gtest/gtest.h>

#include <string>

namespace graphdb::prod {
namespace {

PeerTrust With(const std::string& name, const std::string& key, const std::string& secret = "") {
  PeerTrust trust(name, secret);
  trust.SetClusterKeys(key, "");
  return trust;
}

TEST(PeerTrustTest, AProofCannotBeUsedElsewhere) {
  const v1::PeerProof proof = With("a", "key").Prove("challenge", "b");
  EXPECT_TRUE(With("b", "key").ProvesKey(proof, "challenge", "a"));
  EXPECT_FALSE(With("b", "other").ProvesKey(proof, "challenge", "a"));
  EXPECT_FALSE(With("b", "key").ProvesKey(proof, "another", "a"));
  EXPECT_FALSE(With("b", "key").ProvesKey(proof, "challenge", "c"));
  EXPECT_FALSE(With("c", "key").ProvesKey(proof, "challenge", "a"));
  EXPECT_FALSE(With("a", "key").ProvesKey(proof, "challenge", "b"));
  EXPECT_FALSE(With("b", "").ProvesKey({}, "challenge", "a"));
}

TEST(PeerTrustTest, TheProofOfAWelcomeDoesNotIdentifyASender) {
  const v1::PeerProof proof = With("a", "key").ProveWelcome("challenge", "b");
  EXPECT_TRUE(With("b", "key").WelcomeProvesKey(proof, "challenge", "a"));
  EXPECT_FALSE(With("b", "key").ProvesKey(proof, "challenge", "a"));
  EXPECT_FALSE(With("b", "other").WelcomeProvesKey(proof, "challenge", "a"));
  EXPECT_FALSE(With("b", "key").WelcomeProvesKey(proof, "another", "a"));
  EXPECT_FALSE(With("b", "key").WelcomeProvesKey(proof, "challenge", "c"));
  EXPECT_FALSE(With("b", "").WelcomeProvesKey({}, "challenge", "a"));
}

TEST(PeerTrustTest, ANodeThatHasBothKeysTalksToThoseThatHaveEither) {
  PeerTrust both("a", "");
  both.SetClusterKeys("old", "new");
  for (const std::string key : {"old", "new", "other"}) {
    const PeerTrust one = With("b", key);
    EXPECT_EQ(one.ProvesKey(both.Prove("challenge", "b"), "challenge", "a"), key != "other");
    EXPECT_EQ(both.ProvesKey(one.Prove("challenge", "a"), "challenge", "b"), key != "other");
  }
}

TEST(PeerTrustTest, AJoinSecretIsNotTheKey) {
  const v1::PeerProof proof = With("a", "", "secret").Prove("challenge", "b");
  EXPECT_TRUE(With("b", "key", "secret").AllowsStranger(proof, "challenge", "a"));
  EXPECT_FALSE(With("b", "key", "secret").ProvesKey(proof, "challenge", "a"));
  EXPECT_FALSE(With("b", "key", "other").AllowsStranger(proof, "challenge", "a"));
  EXPECT_TRUE(With("b", "key").AllowsStranger({}, "challenge", "a"));
}

TEST(PeerTrustTest, OnlyVersionOneOfThePeerProtocolIsAccepted) {
  PeerTrust trust = With("b", "key");
  trust.SetPeers({{.name = "a", .address = "a:1"}, {.name = "b", .address = "b:1"}});
  v1::PeerHello hello;
  hello.set_from("a");
  hello.set_to("b");
  hello.set_version(1);
  EXPECT_TRUE(trust.CheckHello(hello, "").ok());
  hello.set_version(2);
  EXPECT_EQ(trust.CheckHello(hello, "").message(),
            "b speaks version 1 of the peer protocol, a speaks 2");
}

}  // namespace
}  // namespace graphdb::prod
