#include "prod/backup/s3_settings.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"

namespace graphdb::backup {
namespace {

absl::Status CompleteEndpoint(const char* own_name, const Variables& variables,
                              std::string* endpoint) {
  for (const char* const name : {own_name, "AWS_ENDPOINT_URL"}) {
    if (endpoint->empty()) *endpoint = variables(name);
    if (endpoint->empty() || config::IsEndpoint(*endpoint)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        name, ": expected an address without a path, such as https://s3.example.com:9000"));
  }
  return absl::OkStatus();
}

absl::Status CompleteWebIdentity(const Variables& variables, config::BackupConfig* settings) {
  std::string& role = settings->s3_role_arn;
  std::string& token_file = settings->s3_web_identity_token_file;
  if (role.empty() && token_file.empty() &&
      (!settings->s3_credentials_file.empty() || !variables("AWS_ACCESS_KEY_ID").empty())) {
    return absl::OkStatus();
  }
  if (role.empty()) role = variables("AWS_ROLE_ARN");
  if (token_file.empty()) token_file = variables("AWS_WEB_IDENTITY_TOKEN_FILE");
  if (role.empty() && token_file.empty()) return absl::OkStatus();
  if (role.empty() || token_file.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a web identity needs a role and a token file; set ",
        role.empty() ? "backup.s3.role_arn or AWS_ROLE_ARN"
                     : "backup.s3.web_identity_token_file or AWS_WEB_IDENTITY_TOKEN_FILE"));
  }
  std::string& session = settings->s3_role_session_name;
  if (session.empty()) session = variables("AWS_ROLE_SESSION_NAME");
  if (session.empty()) session = "graphdb";
  std::string& endpoint = settings->s3_sts_endpoint;
  GRAPHDB_RETURN_IF_ERROR(CompleteEndpoint("AWS_ENDPOINT_URL_STS", variables, &endpoint));
  if (!endpoint.empty()) return absl::OkStatus();
  // A token that is meant for another service must not reach Amazon by default.
  const absl::string_view s3 = absl::StripSuffix(settings->s3_endpoint, "/");
  if (!s3.empty() && !absl::EndsWith(s3, ".amazonaws.com")) {
    return absl::InvalidArgumentError(
        "the S3 server is not Amazon's, so a web identity needs the address of its token service; "
        "set backup.s3.sts_endpoint or AWS_ENDPOINT_URL_STS");
  }
  endpoint = absl::StrCat("https://sts.", settings->s3_region, ".amazonaws.com");
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<config::BackupConfig> CompleteS3Settings(config::BackupConfig settings,
                                                        const Variables& variables) {
  GRAPHDB_RETURN_IF_ERROR(
      CompleteEndpoint("AWS_ENDPOINT_URL_S3", variables, &settings.s3_endpoint));
  for (const char* const name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (settings.s3_region.empty()) settings.s3_region = variables(name);
    if (settings.s3_region.empty() || IsPlainName(settings.s3_region)) continue;
    return absl::InvalidArgumentError(absl::StrCat(name, ": expected a name such as eu-west-1"));
  }
  if (settings.s3_region.empty()) settings.s3_region = "us-east-1";
  GRAPHDB_RETURN_IF_ERROR(CompleteWebIdentity(variables, &settings));
  return settings;
}

bool IsPlainName(absl::string_view name) {
  const auto allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_';
  };
  return !name.empty() && name != "." && name != ".." && absl::c_all_of(name, allowed);
}

}  // namespace graphdb::backup
