// FreshFolder: an empty folder of the test that runs, named after it. It is removed if the test
// passes, because every node preallocates tens of megabytes.
//
// Not synchronised.
#pragma once

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace graphdb::prod {

class FreshFolderRemover : public ::testing::EmptyTestEventListener {
 public:
  static std::string FolderOf(const ::testing::TestInfo& test) {
    return absl::StrCat(::testing::TempDir(), "/", test.name());
  }

  void OnTestEnd(const ::testing::TestInfo& test) override {
    std::error_code ignored;
    if (!test.result()->Failed()) std::filesystem::remove_all(FolderOf(test), ignored);
  }
};

inline std::string FreshFolder() {
  ::testing::UnitTest& tests = *::testing::UnitTest::GetInstance();
  static bool listening = false;
  if (!std::exchange(listening, true)) tests.listeners().Append(new FreshFolderRemover);
  const std::string folder = FreshFolderRemover::FolderOf(*tests.current_test_info());
  std::filesystem::remove_all(folder);
  std::filesystem::create_directories(folder);
  return folder;
}

}  // namespace graphdb::prod
