// Goal: whatever is wrong with a staged file that the log counts on is called damage, by name.
// The staged file and the applied record keep the bytes of docs/formats/engine-records.md.
#include "core/cluster/replica/staged_snapshot.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/crc32c.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/piece_codec.h"
#include "core/graph/codec.h"
#include "core/raft/log/memory_disk_testing.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::cluster {
namespace {

TEST(StagedSnapshotFileTest, AStagedFileIsWholeOrDamaged) {
  raft::MemoryDisk disk;
  StagedSnapshot staged;
  staged.file = "stage-00002-1";
  staged.bytes = 5;
  staged.crc32c = Crc32c("bytes");
  disk.files[staged.file] = "bytes";
  EXPECT_TRUE(VerifyStaged(disk, staged).ok());
  disk.files[staged.file] = "byte";
  EXPECT_TRUE(absl::IsDataLoss(VerifyStaged(disk, staged)));
  disk.files.clear();
  EXPECT_EQ(VerifyStaged(disk, staged),
            absl::DataLossError("file stage-00002-1 is missing, expected 5 bytes"));
}

// docs/formats/engine-records.md. The golden file never changes: other bytes are
// another format, with a number in the manifest and a file of their own.
TEST(StagedSnapshotTest, TheFileHasItsGoldenBytes) {
  AppliedRecord record{LogIndex(7), Term(3), {}};
  record.config.voters[ReplicaId(9)] = NodeId(1);
  const std::string version(1, '\x01');
  const std::vector<std::pair<std::string, std::string>> pairs = {
      {AppliedRecordKey(ShardId(3)), EncodeApplied(record)},
      {storage::VersionedKey(storage::NodeKey(ElementId(1)), Timestamp(256)),
       version + graph::EncodeNode({ElementId(1), {"A"}, {}})}};
  std::string file;
  for (const auto& [key, value] : pairs) PutStagedPair(&file, key, value);
  std::ifstream in("core/cluster/replica/testdata/staged-snapshot-v1.hex");
  const std::string golden{std::istreambuf_iterator<char>(in), std::istreambuf_iterator<char>()};
  std::string wrapped;
  const std::string hex = absl::BytesToHexString(file);
  for (size_t i = 0; i < hex.size(); i += 64) absl::StrAppend(&wrapped, hex.substr(i, 64), "\n");
  EXPECT_EQ(wrapped, golden) << "now:\n" << wrapped;

  ByteReader reader(file);
  absl::string_view key, value;
  for (const auto& [expected_key, expected_value] : pairs) {
    ASSERT_TRUE(TakeStagedPair(&reader, &key, &value));
    EXPECT_EQ(key, expected_key);
    EXPECT_EQ(value, expected_value);
  }
  EXPECT_TRUE(reader.empty());
  ByteReader cut(absl::string_view(file).substr(0, pairs[0].first.size() + 5));
  EXPECT_FALSE(TakeStagedPair(&cut, &key, &value));
}

TEST(StagedSnapshotTest, ManifestRoundTripsAndRefusesTruncation) {
  const StagedSnapshot staged{"stage-00001-00", 42, 7, "meta"};
  const std::string bytes = EncodeManifest(staged);
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "010e73746167652d30303030312d30302a000000000000000700000004"
            "6d657461");
  const absl::StatusOr<StagedSnapshot> back = DecodeManifest(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(back->file, staged.file);
  EXPECT_EQ(back->bytes, staged.bytes);
  EXPECT_EQ(back->meta, staged.meta);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeManifest(bytes.substr(0, size)).ok()) << size << " bytes";
  }
}

TEST(StagedSnapshotTest, ACompressedFileYieldsItsPairsHoweverItIsRead) {
  StagedSnapshot staged{"stage-00001-00", 42, 7, "meta", /*compressed=*/true};
  EXPECT_EQ(EncodeManifest(staged)[0], 2);
  EXPECT_TRUE(DecodeManifest(EncodeManifest(staged))->compressed);
  std::string plain;
  for (const char* key : {"a", "b", "c"}) PutStagedPair(&plain, key, std::string(500, *key));
  std::string file;
  PutStagedFrame(&file, CompressPiece(plain.substr(0, 700)));
  PutStagedFrame(&file, CompressPiece(plain.substr(700)));
  std::string found;
  const auto add = [&found](absl::string_view key, absl::string_view value) {
    PutStagedPair(&found, key, value);
    return absl::OkStatus();
  };
  for (size_t step = 1; step <= file.size(); ++step) {
    StagedPairs pairs(staged);
    found.clear();
    for (size_t at = 0; at < file.size(); at += step) {
      pairs.Append(absl::string_view(file).substr(at, step));
      while (pairs.has_frame()) ASSERT_TRUE(pairs.Take(add).ok());
    }
    EXPECT_TRUE(pairs.empty()) << step;
    EXPECT_EQ(found, plain) << step;
  }
  StagedPairs damaged(staged);
  damaged.Append("\3bad");
  EXPECT_TRUE(absl::IsDataLoss(damaged.Take(add)));
}

TEST(AppliedRecordTest, RoundTripsAndRefusesDamage) {
  AppliedRecord record{LogIndex(7), Term(3), {}};
  record.config.voters[ReplicaId(9)] = NodeId(1);
  const std::string bytes = EncodeApplied(record);
  EXPECT_EQ(absl::BytesToHexString(bytes), "01070309010000010901000000");
  EXPECT_EQ(absl::BytesToHexString(AppliedRecordKey(ShardId(3))), "00004d00037265706c696361");
  const absl::StatusOr<AppliedRecord> back = DecodeApplied(bytes);
  ASSERT_TRUE(back.ok()) << back.status();
  EXPECT_EQ(*back, record);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeApplied(bytes.substr(0, size)).ok()) << size << " bytes";
  }
  EXPECT_FALSE(DecodeApplied(bytes + "x").ok());
}

}  // namespace
}  // namespace graphdb::cluster
