// Goal: whatever is wrong with a staged file that the log counts on is called damage, by name.
#include "core/cluster/replica/staged_snapshot.h"

#include <gtest/gtest.h>

#include "core/base/crc32c.h"
#include "core/raft/log/memory_disk_testing.h"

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

}  // namespace
}  // namespace graphdb::cluster
