#include "prod/backup/web_identity.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "core/base/status_macros.h"
#include "prod/backup/aws_request.h"

namespace graphdb::backup {
namespace {

// Or half of their lifetime, if that is less.
constexpr absl::Duration kRenewBeforeExpiry = absl::Minutes(10);
constexpr absl::Duration kRenewAgainAfter = absl::Seconds(10);

}  // namespace

absl::StatusOr<S3Credentials> WebIdentity::Credentials() {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (session_.has_value() && absl::Now() < session_->renew_at) return session_->credentials;
  absl::StatusOr<Session> next = Exchange();
  const absl::Time now = absl::Now();
  if (next.ok()) {
    session_ = *std::move(next);
  } else if (session_.has_value() && now < session_->expires_at) {
    session_->renew_at = now + std::min(kRenewAgainAfter, (session_->expires_at - now) / 2);
  } else {
    return next.status();
  }
  return session_->credentials;
}

void WebIdentity::Discard(const S3Credentials& refused) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (session_.has_value() && session_->credentials.session_token == refused.session_token)
    session_.reset();
}

absl::StatusOr<WebIdentity::Session> WebIdentity::Exchange() const {
  GRAPHDB_ASSIGN_OR_RETURN(const std::string token,
                           ReadIdentityToken(settings_.s3_web_identity_token_file));
  // The token goes into the body, because servers and proxies log URLs.
  const std::string form =
      absl::StrCat("Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=",
                   QueryEscaped(settings_.s3_role_arn),
                   "&RoleSessionName=", QueryEscaped(settings_.s3_role_session_name),
                   "&WebIdentityToken=", QueryEscaped(token));
  const AwsRequest request{
      .server = "the token service (STS)",
      .endpoint_key = "backup.s3.sts_endpoint",
      .method = "POST",
      .url = absl::StrCat(absl::StripSuffix(settings_.s3_sts_endpoint, "/"), "/"),
      .headers = {"Content-Type: application/x-www-form-urlencoded"},
      .content = &form,
      .secrets = {token}};
  const absl::StatusOr<std::string> body =
      SendAwsRequest(request, settings_.s3_ca_file, *stopping_);
  // These two codes would be taken for statements about an object.
  const bool odd = absl::IsNotFound(body.status()) || absl::IsDataLoss(body.status());
  if (!body.ok() && !odd) return body.status();
  const Xml xml = ParseXml(body.value_or(""));
  const auto field = [&xml](const char* name) {
    const std::string path = absl::StrCat(
        "AssumeRoleWithWebIdentityResponse.AssumeRoleWithWebIdentityResult.Credentials.", name);
    return std::string(absl::StripAsciiWhitespace(xml.get(path, "")));
  };
  Session session{{field("AccessKeyId"), field("SecretAccessKey"), field("SessionToken")}, {}, {}};
  if (!session.credentials.IsUsable() ||
      !absl::ParseTime(absl::RFC3339_full, field("Expiration"), &session.expires_at, nullptr)) {
    return absl::UnavailableError(
        "the answer of the token service (STS) has no credentials; check backup.s3.sts_endpoint");
  }
  const absl::Duration lifetime = session.expires_at - absl::Now();
  session.renew_at = session.expires_at - std::min(kRenewBeforeExpiry, lifetime / 2);
  return session;
}

}  // namespace graphdb::backup
