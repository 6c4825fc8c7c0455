// Goal: env::BulkLoad's contract on the external sort and RocksDB. Method: random entries and very
// small limits, so that there are many runs and table files, compared with a std::map.
#include "prod/rocks/sst_bulk_load.h"

#include <filesystem>
#include <map>
#include <string>

#include "core/env/random.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/env/event_loop.h"
#include "prod/env/system_clock.h"
#include "prod/rocks/file_sorter.h"
#include "prod/rocks/rocks_kv.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/unnamed_file.h"

namespace graphdb::prod {
namespace {

using Entries = std::map<std::string, std::string>;

constexpr ExternalSorter::Limits kSmall = {.first_run_bytes = 2000,
                                           .run_bytes_max = 8000,
                                           .index_step_bytes = 300,
                                           .read_buffer_bytes = 64};

// Keys often repeat, end in zero bytes, or differ only after their first 16 bytes.
template <typename Sink>
Entries AddRandomEntries(Sink& sink) {
  Random random(7);
  Entries expected;
  for (int i = 0; i < 5000; ++i) {
    std::string key(random.Chance(1, 2) ? 1 : 15, 'k');
    for (uint64_t n = random.Below(7); n > 0; --n) key.push_back("\0a\xfe"[random.Below(3)]);
    const std::string value(i % 1000 == 0 ? 20'000 : random.Below(40),
                            static_cast<char>('a' + random.Below(26)));
    EXPECT_TRUE(sink.Add(key, value).ok());
    expected[key] = std::max(expected[key], value);
  }
  return expected;
}

Entries ReadAll(const env::KvReader& reader, const std::string& lower = "",
                const std::string& upper = "\xff") {
  Entries entries;
  const auto it = reader.Iterate(lower, upper);
  for (; it->Valid(); it->Next()) entries.emplace(it->key(), it->value());
  EXPECT_TRUE(it->status().ok());
  return entries;
}

TEST(ExternalSorterTest, TheSorterPortShowsEveryKeyOnceAndLeavesNoFile) {
  const std::string folder = FreshFolder();
  const auto sorter = NewFileSorter(folder + "/runs", /*memory_bytes=*/8000);
  const Entries expected = AddRandomEntries(*sorter);
  EXPECT_TRUE(std::filesystem::is_empty(folder));
  std::vector<Entries::value_type> found;
  ASSERT_TRUE(sorter->Finish().ok());
  while (sorter->Valid()) {
    found.emplace_back(sorter->key(), sorter->value());
    ASSERT_TRUE(sorter->Next().ok());
  }
  EXPECT_THAT(found, testing::ElementsAreArray(expected));
}

TEST(ExternalSorterTest, TheRangesBetweenSplitKeysHoldEveryKeyOnceAndInOrder) {
  const auto sorter = *ExternalSorter::Create(FreshFolder() + "/runs", kSmall);
  const Entries expected = AddRandomEntries(*sorter);
  ASSERT_TRUE(sorter->Finish().ok());
  const std::vector<std::string> splits = sorter->SplitKeys(9);
  ASSERT_GT(splits.size(), 4u);
  std::vector<Entries::value_type> found;
  for (size_t i = 0; i <= splits.size(); ++i) {
    const auto upper = i < splits.size() ? std::optional(splits[i]) : std::nullopt;
    const auto visit = [&](absl::string_view key, absl::string_view value) {
      found.emplace_back(key, value);
      return absl::OkStatus();
    };
    ASSERT_TRUE(sorter->Merge(i == 0 ? "" : splits[i - 1], upper, visit).ok());
  }
  EXPECT_TRUE(std::equal(found.begin(), found.end(), expected.begin(), expected.end()));
}

TEST(ExternalSorterTest, ADamagedFileGivesAnErrorAndNoWrongEntry) {
  const std::string folder = FreshFolder();
  const auto sorter = *ExternalSorter::Create(folder + "/runs", kSmall);
  const Entries expected = AddRandomEntries(*sorter);
  ASSERT_TRUE(sorter->Finish().ok());
  const auto expect_error = [&] {
    auto next = expected.begin();
    const auto visit = [&](absl::string_view key, absl::string_view value) {
      EXPECT_TRUE(next != expected.end() && key == next->first && value == (next++)->second);
      return absl::OkStatus();
    };
    EXPECT_THAT(sorter->Merge("", std::nullopt, visit).ToString(),
                testing::HasSubstr("/runs: the temporary file is damaged"));
  };
  const std::filesystem::path file = UnnamedFileIn(folder);
  for (uint64_t offset = 0; offset < sorter->bytes(); offset += sorter->bytes() / 20) {
    FlipBitAt(file, offset);
    expect_error();
    FlipBitAt(file, offset);
  }
  std::filesystem::resize_file(file, sorter->bytes() - 1);
  expect_error();
}

TEST(ExternalSorterTest, KeysOfOneRunMayBeAlikeForAnyLength) {
  const auto sorter = NewFileSorter(FreshFolder() + "/runs", /*memory_bytes=*/16u << 20);
  Random random(11);
  Entries expected;
  for (int i = 0; i < 8000; ++i) {
    std::string key(random.Below(100), random.Chance(1, 2) ? 'k' : '\0');
    for (uint64_t n = random.Below(4); n > 0; --n) key.push_back("\0a\xfe"[random.Below(3)]);
    const std::string value(1, static_cast<char>('a' + random.Below(26)));
    ASSERT_TRUE(sorter->Add(key, value).ok());
    expected[key] = std::max(expected[key], value);
  }
  ASSERT_TRUE(sorter->Finish().ok());
  for (const auto& [key, value] : expected) {
    ASSERT_TRUE(sorter->Valid());
    ASSERT_EQ(sorter->key(), key);
    ASSERT_EQ(sorter->value(), value);
    ASSERT_TRUE(sorter->Next().ok());
  }
  EXPECT_FALSE(sorter->Valid());
}

TEST(SstBulkLoadTest, NoFileSpansTwoSections) {
  SystemClock clock;
  EventLoop loop(&clock);
  size_t tables = 0;
  SstBulkLoad::Options options;
  options.folder = FreshFolder();
  options.ingest = [&tables](const std::vector<std::string>& files) {
    tables = files.size();
    return absl::OkStatus();
  };
  options.section_prefix_bytes = 2;
  SstBulkLoad load(loop, options);
  for (const char* key : {"ab1", "b", "aa2", "aa1", "ab2"}) ASSERT_TRUE(load.Add(key, "").ok());
  ASSERT_TRUE(load.Seal().ok());
  load.Ingest([](const absl::Status&) {});
  loop.DropAll();
  EXPECT_EQ(tables, 3u);
}

TEST(SstBulkLoadTest, SealedEntriesAreReadableAndReachTheEngineOnlyByIngest) {
  const std::string root = FreshFolder();
  std::filesystem::create_directory(root + "/staging");
  SystemClock clock;
  EventLoop loop(&clock);
  const auto open = [&] {
    return *RocksKv::Open({.folder = root + "/engine", .post = [](auto) {}});
  };
  std::unique_ptr<RocksKv> kv = open();
  size_t tables = 0;
  SstBulkLoad load(loop, {.folder = root + "/staging",
                          .ingest =
                              [&](const auto& files) {
                                tables = files.size();
                                return kv->Ingest(files);
                              },
                          .on_progress = nullptr,
                          .sort = kSmall,
                          .file_bytes = 1,
                          .processors = 4});
  const Entries expected = AddRandomEntries(load);
  const env::KvReader& staged = **load.Seal();
  EXPECT_TRUE(ReadAll(staged) == expected);
  EXPECT_TRUE(ReadAll(staged, "ka", "kkkkkkkkkkkkkkkaa") ==
              Entries(expected.lower_bound("ka"), expected.lower_bound("kkkkkkkkkkkkkkkaa")));
  for (const auto& [key, value] : expected) ASSERT_TRUE(*staged.Get(key) == value);
  EXPECT_EQ(*staged.Get("kb"), std::nullopt);
  EXPECT_TRUE(ReadAll(*kv).empty());

  load.Ingest([&](const absl::Status& status) {
    EXPECT_TRUE(status.ok()) << status;
    loop.Stop();
  });
  loop.Run();
  EXPECT_GT(tables, 3u);
  EXPECT_TRUE(std::filesystem::is_empty(root + "/staging"));
  kv.reset();
  EXPECT_TRUE(ReadAll(*open()) == expected);
}

}  // namespace
}  // namespace graphdb::prod
