#include "core/cluster/peer/peer_frame.h"

#include <string>

#include "absl/strings/escaping.h"
#include "core/env/random.h"
#include "gtest/gtest.h"

namespace graphdb::cluster {
namespace {

// Of every length as a varint, and often 0.
uint64_t DrawNumber(Random& random) {
  const uint64_t shift = random.Below(80);
  return shift < 64 ? random.Next() >> shift : 0;
}

std::string DrawBytes(Random& random) { return std::string(DrawNumber(random) % 200, 'b'); }

v1::PeerMessage DrawMessage(Random& random) {
  v1::PeerMessage message;
  message.set_cluster_id(DrawBytes(random));
  message.set_store_id(DrawNumber(random));
  message.set_declines_leadership(random.Chance(1, 2));
  message.set_newest_version(static_cast<uint32_t>(DrawNumber(random)));
  while (random.Chance(1, 2)) message.add_raft("r" + DrawBytes(random));
  if (random.Chance(1, 3)) {
    v1::RpcRequest* request = message.mutable_request();
    request->set_id(DrawNumber(random));
    request->set_group(static_cast<uint16_t>(DrawNumber(random)));
    request->set_body(DrawBytes(random));
    request->set_pass_on(random.Chance(1, 2));
    request->set_node(static_cast<uint32_t>(DrawNumber(random)));
    request->set_term(DrawNumber(random));
  } else if (random.Chance(1, 2)) {
    v1::RpcResponse* response = message.mutable_response();
    response->set_id(DrawNumber(random));
    response->set_body(DrawBytes(random));
    response->set_code(static_cast<int>(random.Below(3)));
    if (response->code() != 0) response->set_message(DrawBytes(random));
  }
  return message;
}

TEST(PeerFrame, TheGeneratedCodeReadsWhatIsWritten) {
  Random random(1);
  for (int i = 0; i < 2'000; ++i) {
    v1::PeerMessage message = DrawMessage(random);
    const std::string expected = message.SerializeAsString();
    v1::PeerMessage read;
    ASSERT_TRUE(read.ParseFromString(EncodeFrame(TakeFrame(&message)))) << i;
    ASSERT_EQ(read.SerializeAsString(), expected) << i;
  }
}

TEST(PeerFrame, ReadsWhatTheGeneratedCodeWritesButForFailures) {
  Random random(2);
  for (int i = 0; i < 2'000; ++i) {
    v1::PeerMessage message = DrawMessage(random);
    const std::string bytes = message.SerializeAsString();
    PeerFrame frame;
    const bool read = DecodeFrame(bytes, &frame);
    ASSERT_EQ(read, message.response().code() == 0) << i;
    ASSERT_TRUE(!read || frame == TakeFrame(&message)) << i;
  }
}

TEST(PeerFrame, DamagedBytesAreLeftToTheGeneratedCodeOrReadAsByIt) {
  Random random(3);
  for (int i = 0; i < 20'000; ++i) {
    std::string bytes = DrawMessage(random).SerializeAsString();
    bytes += DrawMessage(random).SerializeAsString();
    if (random.Chance(1, 2)) bytes.resize(random.Below(bytes.size() + 1));
    if (bytes.empty()) continue;
    const uint64_t place = random.Below(bytes.size());
    bytes[place] = static_cast<char>(random.Next());
    PeerFrame frame;
    if (!DecodeFrame(bytes, &frame)) continue;
    v1::PeerMessage message;
    ASSERT_TRUE(message.ParseFromString(bytes)) << absl::BytesToHexString(bytes);
    ASSERT_TRUE(frame == TakeFrame(&message)) << absl::BytesToHexString(bytes);
  }
}

TEST(PeerFrame, OtherBodiesAreLeftToTheGeneratedCode) {
  v1::PeerMessage message;
  message.mutable_snapshot_ack();
  PeerFrame frame;
  EXPECT_FALSE(DecodeFrame(message.SerializeAsString(), &frame));
}

}  // namespace
}  // namespace graphdb::cluster
