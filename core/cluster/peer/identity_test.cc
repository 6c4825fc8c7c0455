// Goal: a damaged or foreign identity is never taken for a fresh disk, and the
// bytes stay what docs/formats/identity.md says.
#include "core/cluster/peer/identity.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"

namespace graphdb::cluster {
namespace {

Identity Sample() {
  Identity identity;
  identity.state = Identity::State::kMember;
  identity.store = StoreId(0x1122334455667788);
  identity.node = "node1";
  identity.cluster_id = "0123456789abcdef";
  identity.num_shards = 9;
  identity.peers = "node1=10.0.1.10:7000";
  identity.starts = 3;
  return identity;
}

TEST(IdentityTest, RoundTrips) {
  const absl::StatusOr<Identity> back = DecodeIdentity(EncodeIdentity(Sample()));
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(*back, Sample());
}

TEST(IdentityTest, BytesAreFixed) {
  EXPECT_EQ(absl::BytesToHexString(EncodeIdentity(Sample())),
            "4744424944454e54b6e4c4e0410200038877665544332211056e6f64653110303132333435363738396162"
            "636465660900146e6f6465313d31302e302e312e31303a373030300300000000000000");
}

TEST(IdentityTest, FormatThreeHasTheMemberRecord) {
  Identity identity = Sample();
  identity.record.set_cluster_key("key");
  identity.record.add_roster()->set_name("node1");
  const std::string bytes = EncodeIdentity(identity);
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "4744424944454e5448659b00500300038877665544332211056e6f646531103031323334353637383961"
            "62636465660900146e6f6465313d31302e302e312e31303a3730303003000000000000000e0a036b6579"
            "22070a056e6f646531");
  const absl::StatusOr<Identity> back = DecodeIdentity(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->record.cluster_key(), "key");
}

TEST(IdentityTest, FormatOneHasNoStarts) {
  Identity expected = Sample();
  expected.starts = 0;
  const absl::StatusOr<Identity> old = DecodeIdentity(absl::HexStringToBytes(
      "4744424944454e5476f0fdf1390100038877665544332211056e6f64653110303132333435363738396162"
      "636465660900146e6f6465313d31302e302e312e31303a37303030"));
  ASSERT_TRUE(old.ok()) << old.status();
  EXPECT_EQ(*old, expected);
}

TEST(IdentityTest, EveryFlippedBitAndEveryTruncationIsRefused) {
  const std::string bytes = EncodeIdentity(Sample());
  for (size_t bit = 0; bit < bytes.size() * 8; ++bit) {
    std::string flipped = bytes;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_FALSE(DecodeIdentity(flipped).ok()) << "bit " << bit;
  }
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeIdentity(bytes.substr(0, size)).ok()) << size << " bytes";
  }
}

}  // namespace
}  // namespace graphdb::cluster
