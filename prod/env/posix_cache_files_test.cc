#include "prod/env/posix_cache_files.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <string>

#include "core/base/status_macros.h"
#include "core/env/random.h"

namespace graphdb::prod {
namespace {

absl::StatusOr<std::shared_ptr<const char>> MapOne(env::CacheFiles& files,
                                                   absl::string_view bytes) {
  const auto batch = files.NewBatch();
  GRAPHDB_ASSIGN_OR_RETURN(auto block, batch->Add(bytes));
  GRAPHDB_RETURN_IF_ERROR(batch->AwaitWriteBack());
  return block;
}

class PosixCacheFilesTest : public testing::Test {
 protected:
  PosixCacheFilesTest() {
    std::filesystem::remove_all(folder_);
    std::filesystem::create_directories(folder_);
  }

  const std::string folder_ = testing::TempDir() + "/cache-files";
};

TEST_F(PosixCacheFilesTest, BlocksKeepTheirBytesWhileOthersReuseTheSpace) {
  const auto files = OpenCacheFiles(folder_, 1u << 20, 0);
  std::map<uint64_t, std::pair<std::string, std::shared_ptr<const char>>> blocks;
  Random rng(1);
  for (int i = 0; i < 3000; ++i) {
    const std::string bytes(1 + rng.Below(9000), static_cast<char>(i));
    const auto mapped = MapOne(*files, bytes);
    ASSERT_TRUE(mapped.ok()) << mapped.status();
    blocks[rng.Below(50)] = {bytes, *mapped};
    if (i % 100 == 0) files->Trim(0);
    for (const auto& [place, block] : blocks) {
      ASSERT_EQ(absl::string_view(block.second.get(), block.first.size()), block.first);
    }
  }
  EXPECT_TRUE(std::filesystem::is_empty(folder_));
  blocks.clear();
  files->Trim(0);
  EXPECT_EQ(files->mapped_bytes(), 0u);
}

TEST_F(PosixCacheFilesTest, BothPartsShareTheBudgetAndLeaveTheReserve) {
  const auto files = OpenCacheFiles(folder_, 10'000, 0);
  const std::string bytes(6'000, 'x');
  ASSERT_TRUE(files->Save(0, bytes).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(MapOne(*files, bytes).status()));
  files->RemoveSaved();
  const auto mapped = MapOne(*files, bytes);
  EXPECT_TRUE(mapped.ok());
  EXPECT_TRUE(absl::IsResourceExhausted(files->Save(0, bytes)));
  EXPECT_TRUE(absl::IsResourceExhausted(
      MapOne(*OpenCacheFiles(folder_, 10'000, uint64_t{1} << 60), "x").status()));
}

TEST_F(PosixCacheFilesTest, TheSavedFileOutlivesTheProcessUnlessTheBudgetIsZero) {
  ASSERT_TRUE(OpenCacheFiles(folder_, 100, 0)->Save(0, "one two").ok());
  const auto files = OpenCacheFiles(folder_, 100, 0);
  EXPECT_EQ(files->saved_bytes(), 7u);
  ASSERT_TRUE(files->Save(4, "2").ok());
  EXPECT_EQ(files->ReadSaved(0, 100).value_or("error"), "one 2");
  EXPECT_EQ(OpenCacheFiles(folder_, 0, 0), nullptr);
  EXPECT_TRUE(std::filesystem::is_empty(folder_));
  EXPECT_FALSE(files->Save(5, "3").ok());
}

}  // namespace
}  // namespace graphdb::prod
