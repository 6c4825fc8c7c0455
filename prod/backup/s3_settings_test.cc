// Goal: the config and the environment select the documented credentials and token service. The
// function under test only computes strings, so nothing is sent.
#include "prod/backup/s3_settings.h"

#include <map>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::backup {
namespace {

class S3SettingsTest : public ::testing::Test {
 protected:
  absl::StatusOr<config::BackupConfig> Completed() {
    return CompleteS3Settings(config_, [this](const char* name) { return variables_[name]; });
  }
  void ExpectError(const std::string& text) {
    EXPECT_THAT(std::string(Completed().status().message()), ::testing::HasSubstr(text));
  }

  config::BackupConfig config_;
  std::map<std::string, std::string> variables_ = {{"AWS_ROLE_ARN", "role"},
                                                   {"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"},
                                                   {"AWS_ENDPOINT_URL", "http://127.0.0.1:1"}};
};

TEST_F(S3SettingsTest, TheConfigComesFirstAndThenKeys) {
  EXPECT_EQ(Completed().value().s3_role_arn, "role");
  config_.s3_credentials_file = "/credentials";
  EXPECT_EQ(Completed().value().s3_role_arn, "");
  config_ = {};
  variables_["AWS_ACCESS_KEY_ID"] = "id";
  EXPECT_EQ(Completed().value().s3_role_arn, "");
  config_.s3_role_arn = "configured";
  EXPECT_EQ(Completed().value().s3_role_arn, "configured");
  EXPECT_EQ(Completed().value().s3_web_identity_token_file, "/token");
}

TEST_F(S3SettingsTest, HalfOfAWebIdentityIsRefused) {
  variables_.erase("AWS_ROLE_ARN");
  ExpectError("backup.s3.role_arn");
  config_.s3_role_arn = "configured";
  variables_.erase("AWS_WEB_IDENTITY_TOKEN_FILE");
  ExpectError("backup.s3.web_identity_token_file");
}

TEST_F(S3SettingsTest, TheMostSpecificAddressOfTheTokenServiceCounts) {
  EXPECT_EQ(Completed().value().s3_sts_endpoint, "http://127.0.0.1:1");
  variables_["AWS_ENDPOINT_URL_STS"] = "http://127.0.0.1:2/path";
  ExpectError("AWS_ENDPOINT_URL_STS: expected");
  variables_["AWS_ENDPOINT_URL_STS"] = "http://127.0.0.1:2";
  EXPECT_EQ(Completed().value().s3_sts_endpoint, "http://127.0.0.1:2");
  config_.s3_sts_endpoint = "http://127.0.0.1:3";
  EXPECT_EQ(Completed().value().s3_sts_endpoint, "http://127.0.0.1:3");
}

TEST_F(S3SettingsTest, AnotherServiceHasNoDefaultTokenService) {
  variables_.erase("AWS_ENDPOINT_URL");
  config_.s3_endpoint = "http://127.0.0.1:1";
  ExpectError("set backup.s3.sts_endpoint");
}

}  // namespace
}  // namespace graphdb::backup
