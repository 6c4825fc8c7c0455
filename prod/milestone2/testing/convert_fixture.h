// ConvertFixture: a data folder for one test, with shorthands that convert it.
//
// Not synchronised.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "prod/milestone2/testing/fixtures.h"
#include "prod/testing/fresh_folder.h"

namespace graphdb::milestone2::fixtures {

class ConvertFixture : public ::testing::Test {
 protected:
  ConvertFixture() { std::filesystem::create_directories(temp_); }
  ~ConvertFixture() override { EXPECT_TRUE(std::filesystem::is_empty(temp_)); }

  std::string Put(const std::string& name, const std::string& content) {
    return Write(data_ + "/" + name, content);
  }

  absl::StatusOr<Result> Try(const std::string& path) {
    options_.temp_dir = temp_;
    return ConvertAndRead(path, options_);
  }

  Result Converted(const std::string& path) {
    absl::StatusOr<Result> result = Try(path);
    EXPECT_TRUE(result.ok()) << result.status();
    return result.ok() ? *std::move(result) : Result();
  }

  void ExpectError(const std::string& path, absl::StatusCode code,
                   const std::vector<std::string>& parts) {
    const absl::Status status = Try(path).status();
    EXPECT_EQ(status.code(), code) << status;
    ExpectParts(std::string(status.message()), parts);
  }

  static void ExpectParts(const std::string& text, const std::vector<std::string>& parts) {
    for (const std::string& part : parts) EXPECT_THAT(text, ::testing::HasSubstr(part));
  }

  // Compares exactly, and shows a difference as text.
  static void ExpectProperties(const graph::PropertyMap& actual,
                               const graph::PropertyMap& expected) {
    EXPECT_TRUE(actual == expected) << graph::Value::Map(actual).ToString() << "\nexpected\n"
                                    << graph::Value::Map(expected).ToString();
  }

  template <typename Map>
  static std::vector<uint64_t> Ids(const Map& elements) {
    std::vector<uint64_t> ids;
    for (const auto& [id, element] : elements) ids.push_back(id);
    return ids;
  }

  const std::string root_ = prod::FreshFolder();
  const std::string data_ = root_ + "/data";
  const std::string temp_ = root_ + "/temp";
  Options options_;
};

using IdList = std::vector<uint64_t>;
using Labels = std::vector<std::string>;
using Changes = std::map<Change, uint64_t>;

inline constexpr absl::StatusCode kDamaged = absl::StatusCode::kDataLoss;
inline constexpr absl::StatusCode kNeedsFlag = absl::StatusCode::kFailedPrecondition;
inline constexpr absl::StatusCode kUnsupported = absl::StatusCode::kInvalidArgument;

inline graph::Value Int(int64_t value) { return graph::Value::Integer(value); }
inline graph::Value Real(double value) { return graph::Value::Float(value); }
inline graph::Value Bool(bool value) { return graph::Value::Boolean(value); }
inline graph::Value Text(const std::string& value) { return graph::Value::String(value); }
inline graph::Value Blob(const std::string& value) { return graph::Value::OfBytes(value); }
inline graph::Value List(const graph::ValueList& items) { return graph::Value::List(items); }

}  // namespace graphdb::milestone2::fixtures
