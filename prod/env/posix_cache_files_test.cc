#include "prod/env/posix_cache_files.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <set>
#include <string>

#include "core/base/status_macros.h"
#include "core/env/random.h"
#include "prod/testing/unnamed_file.h"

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

// Those of the process's memory.
std::set<uintptr_t> PagesOf(const char* block, size_t size) {
  std::set<uintptr_t> pages;
  const auto address = reinterpret_cast<uintptr_t>(block);
  const auto page_bytes = static_cast<uintptr_t>(getpagesize());
  for (uintptr_t page = address / page_bytes; page * page_bytes < address + size; ++page) {
    pages.insert(page);
  }
  return pages;
}

TEST_F(PosixCacheFilesTest, BlocksKeepTheirBytesAndPagesWhileOthersReuseTheSpace) {
  const auto files = OpenCacheFiles(folder_, 256u * static_cast<uint64_t>(getpagesize()), 0);
  std::map<uint64_t, std::pair<std::string, std::shared_ptr<const char>>> blocks;
  Random rng(1);
  for (int round = 0; round < 300; ++round) {
    const auto before = blocks;
    std::set<uintptr_t> used;
    for (const auto& [place, old] : before) used.merge(PagesOf(old.second.get(), old.first.size()));
    const auto batch = files->NewBatch();
    for (uint64_t left = 1 + rng.Below(19); left > 0; --left) {
      const std::string bytes(1 + rng.Below(9000), static_cast<char>(rng.Below(256)));
      const auto mapped = batch->Add(bytes);
      ASSERT_TRUE(mapped.ok()) << mapped.status();
      for (const uintptr_t page : PagesOf(mapped->get(), bytes.size())) {
        ASSERT_FALSE(used.contains(page));
      }
      blocks[rng.Below(50)] = {bytes, *mapped};
    }
    ASSERT_TRUE(batch->AwaitWriteBack().ok());
    if (round % 10 == 0) files->Trim(0);
    if (round % 30 == 0) files->VerifyBlocks(0, files->mapped_bytes());
    for (const auto& [place, block] : blocks) {
      ASSERT_EQ(absl::string_view(block.second.get(), block.first.size()), block.first);
    }
  }
  EXPECT_EQ(files->last_damage(), "");
  EXPECT_TRUE(std::filesystem::is_empty(folder_));
  blocks.clear();
  files->Trim(0);
  EXPECT_EQ(files->mapped_bytes(), 0u);
}

TEST_F(PosixCacheFilesTest, VerificationReportsEachDamageOnce) {
  constexpr uint64_t kPart = 1u << 17;
  const auto files = OpenCacheFiles(folder_, 4 * kPart, 0);
  const auto block = MapOne(*files, std::string(3 * kPart, 'x'));
  FlipBitAt(UnnamedFileIn(folder_), 2 * kPart - 1);
  std::filesystem::resize_file(UnnamedFileIn(folder_), 3 * kPart - 1);
  for (uint64_t part = 0; part < 3; ++part) {
    files->VerifyBlocks(part * kPart, kPart);
    EXPECT_EQ(files->damages(), part) << files->last_damage();
  }
  files->VerifyBlocks(0, 3 * kPart);
  EXPECT_EQ(files->damages(), 2u);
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
