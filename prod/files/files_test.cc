// Reads plain and compressed files and pipes, whole and damaged, and uses a scratch file.
#include <unistd.h>
#include <zlib.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/files/compression.h"
#include "prod/files/input_file.h"
#include "prod/files/temp_scratch_file.h"
#include "prod/testing/unnamed_file.h"

namespace graphdb::prod {
namespace {

using ::testing::HasSubstr;

std::string Saved(const std::string& bytes) {
  std::string path = ::testing::TempDir() + "/input";
  std::ofstream(path, std::ios::binary) << bytes;
  return path;
}

std::string Gzip(const std::string& text) {
  const std::string path = ::testing::TempDir() + "/gzip";
  gzFile out = gzopen(path.c_str(), "wb1");
  gzfwrite(text.data(), 1, text.size(), out);
  gzclose(out);
  std::ifstream in(path, std::ios::binary);
  return std::string(std::istreambuf_iterator<char>(in), {});
}

std::string Zstd(const std::string& text) {
  ZstdCompressor compressor;
  std::string out;
  EXPECT_TRUE(compressor.Add(text, &out).ok());
  EXPECT_TRUE(compressor.Finish(&out).ok());
  return out;
}

// Several buffers long, also when compressed.
std::string LongText() {
  std::string text;
  for (uint64_t i = 0; i < 100'000; ++i) absl::StrAppend(&text, i * 0x9e3779b97f4a7c15, "\n");
  return text;
}

absl::StatusOr<std::string> Rest(InputFile* file) {
  for (std::string out;;) {
    GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view bytes, file->Next());
    if (bytes.empty()) return out;
    absl::StrAppend(&out, bytes);
  }
}

absl::StatusOr<std::string> ReadAll(const std::string& bytes) {
  return Rest(InputFile::Open(Saved(bytes)).value().get());
}

TEST(InputFileTest, ReadsEachFormAndReadsItAgain) {
  for (const std::string& text :
       {std::string(), std::string("x"), LongText(), std::string(1 << 20, 'a')}) {
    for (const std::string& bytes : {text, Gzip(text), Zstd(text)}) {
      const auto file = InputFile::Open(Saved(bytes)).value();
      EXPECT_TRUE(file->Next().ok());
      ASSERT_TRUE(file->Rewind().ok());
      EXPECT_TRUE(Rest(file.get()).value() == text);
      EXPECT_EQ(file->position(), bytes.size());
      EXPECT_EQ(file->size(), bytes.size());
    }
  }
}

TEST(InputFileTest, ReadsConcatenatedStreams) {
  EXPECT_EQ(ReadAll(Gzip("a") + Gzip("") + Gzip("b")).value(), "ab");
  EXPECT_EQ(ReadAll(Zstd("a") + Zstd("") + Zstd("b")).value(), "ab");
}

TEST(InputFileTest, RefusesTruncatedAndDamagedCompressedData) {
  for (std::string bytes : {Gzip(LongText()), Zstd(LongText())}) {
    for (const size_t size : {size_t{4}, bytes.size() / 2, bytes.size() - 1}) {
      EXPECT_THAT(ReadAll(bytes.substr(0, size)).status().ToString(), HasSubstr("cut short"));
    }
    EXPECT_TRUE(absl::IsDataLoss(ReadAll(bytes + "more bytes").status()));
    bytes[bytes.size() / 2] ^= 1;
    EXPECT_THAT(ReadAll(bytes).status().ToString(), HasSubstr("cannot decompress"));
  }
}

TEST(InputFileTest, ReadsAPipeOnce) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  const auto file = InputFile::Open(absl::StrCat("/dev/fd/", ends[0])).value();
  const std::string bytes = Zstd("text");
  ASSERT_EQ(write(ends[1], bytes.data(), bytes.size()), std::ssize(bytes));
  close(ends[0]);
  close(ends[1]);
  EXPECT_EQ(Rest(file.get()).value(), "text");
  EXPECT_TRUE(absl::IsFailedPrecondition(file->Rewind()));
}

TEST(InputFileTest, NamesWhatCannotBeOpened) {
  EXPECT_THAT(InputFile::Open(::testing::TempDir() + "/none").status().ToString(),
              HasSubstr("none: cannot be opened: No such file"));
  EXPECT_THAT(InputFile::Open(::testing::TempDir()).status().ToString(),
              HasSubstr("is a directory"));
}

TEST(TempScratchFileTest, ReturnsWhatWasAppendedAndLeavesNoName) {
  const std::string directory = ::testing::TempDir() + "/scratch";
  EXPECT_THAT(TempScratchFile(directory).Append("x").status().ToString(),
              HasSubstr("cannot create a temporary file in " + directory));
  std::filesystem::create_directory(directory);
  TempScratchFile file(directory);
  EXPECT_EQ(file.Append("abc").value(), 0u);
  EXPECT_EQ(file.Read(1, 1).value(), "b");
  EXPECT_EQ(file.Append("de").value(), 3u);
  EXPECT_EQ(file.Read(2, 3).value(), "cde");
  EXPECT_TRUE(std::filesystem::remove(directory)) << "only an empty directory can be removed";
}

TEST(TempScratchFileTest, NoticesAChangedByteAndALostEnd) {
  const std::string directory = ::testing::TempDir() + "/damaged-scratch";
  std::filesystem::create_directory(directory);
  TempScratchFile file(directory);
  ASSERT_TRUE(file.Append(std::string(100'000, 'x')).ok());
  FlipBitAt(UnnamedFileIn(directory), 50'000);
  std::filesystem::resize_file(UnnamedFileIn(directory), 99'999);
  EXPECT_EQ(file.Read(16'383, 3).value(), "xxx");
  EXPECT_THAT(file.Read(49'999, 3).status().ToString(), HasSubstr("is damaged"));
  EXPECT_THAT(file.Read(99'999, 1).status().ToString(), HasSubstr("is damaged"));
}

}  // namespace
}  // namespace graphdb::prod
