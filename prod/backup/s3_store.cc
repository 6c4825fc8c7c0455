#include "prod/backup/s3_store.h"

#include <md5.h>

#include <array>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "prod/backup/aws_request.h"
#include "prod/backup/s3_settings.h"
#include "prod/backup/secret_files.h"
#include "prod/security/secrets.h"

namespace graphdb::backup {
namespace {

constexpr int kPageObjects = 1000;

// A server may ignore max-keys, and a large page has more tags than ParseXml accepts. So each
// object is parsed by itself and passed to `visit`. Returns the rest of the page, or an empty tree.
Xml ParseListing(absl::string_view body, absl::FunctionRef<void(const Xml&)> visit) {
  constexpr absl::string_view kEnd = "</Contents>";
  std::string rest;
  for (size_t end = body.find(kEnd); end != absl::string_view::npos; end = body.find(kEnd)) {
    const size_t begin = body.substr(0, end).find("<Contents");
    if (begin == absl::string_view::npos) return {};
    const Xml object = ParseXml(std::string(body.substr(begin, end + kEnd.size() - begin)));
    if (object.count("Contents") != 1) return {};
    visit(object.get_child("Contents"));
    rest.append(body.data(), begin);
    body.remove_prefix(end + kEnd.size());
  }
  return ParseXml(absl::StrCat(rest, body));
}

// A bucket with Object Lock demands a checksum. Content-MD5 is the one that every service knows.
std::vector<std::string> ContentHeaders(const std::string* content) {
  const absl::string_view bytes = content == nullptr ? absl::string_view("") : *content;
  std::vector<std::string> headers = {"x-amz-content-sha256: " +
                                      absl::BytesToHexString(security::Sha256(bytes))};
  if (content == nullptr) return headers;
  MD5_CTX md5;
  std::array<uint8_t, MD5_DIGEST_LENGTH> digest{};
  MD5Init(&md5);
  MD5Update(&md5, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  MD5Final(digest.data(), &md5);
  headers.push_back("Content-MD5: " +
                    absl::Base64Escape(std::string(digest.begin(), digest.end())));
  headers.emplace_back("Content-Type: application/octet-stream");
  return headers;
}

class S3Store final : public BlockingStore {
 public:
  S3Store(std::string bucket_url, std::string prefix, S3Access access)
      : bucket_url_(std::move(bucket_url)),
        prefix_(std::move(prefix)),
        access_(std::move(access)),
        retries_(access_.retry_limits, access_.stopping) {}

  absl::Status Put(const std::string& name, const std::string& bytes) const override {
    return Request("PUT", absl::StrCat("/", prefix_, name), &bytes).status();
  }

  absl::StatusOr<std::string> Get(const std::string& name) const override {
    return Request("GET", absl::StrCat("/", prefix_, name), nullptr);
  }

  absl::Status Remove(const std::string& name) const override {
    absl::Status status = Request("DELETE", absl::StrCat("/", prefix_, name), nullptr).status();
    return absl::IsNotFound(status) ? absl::OkStatus() : status;
  }

  absl::StatusOr<env::ObjectPage> List(const std::string& after) const override {
    env::ObjectPage page;
    std::string token;
    do {  // A server may send an empty page before the last one.
      // This version of libcurl signs the parameters in the order given, so they are sorted.
      std::string query = token.empty() ? "" : "continuation-token=" + QueryEscaped(token) + "&";
      query += absl::StrCat("list-type=2&max-keys=", kPageObjects);
      if (!prefix_.empty()) query += "&prefix=" + QueryEscaped(prefix_);
      if (!after.empty() && token.empty()) query += "&start-after=" + QueryEscaped(prefix_ + after);
      GRAPHDB_ASSIGN_OR_RETURN(const std::string body, Request("GET", "/?" + query, nullptr));
      const std::string used = token;
      GRAPHDB_RETURN_IF_ERROR(ParsePage(body, after, &page, &token));
      if (page.more && page.objects.empty() && (token.empty() || token == used))
        return absl::UnavailableError("the S3 server does not continue its list of objects");
    } while (page.more && page.objects.empty());
    return page;
  }

 private:
  absl::Status ParsePage(const std::string& body, const std::string& after, env::ObjectPage* page,
                         std::string* token) const {
    const Xml xml = ParseListing(body, [&](const Xml& object) {
      const std::string key = object.get("Key", "");
      absl::string_view name = key;
      if (!absl::ConsumePrefix(&name, prefix_) || name <= after) return;
      page->objects.push_back({std::string(name), object.get("Size", uint64_t{0})});
    });
    const auto result = xml.get_child_optional("ListBucketResult");
    if (!result.has_value()) {
      return absl::UnavailableError(
          absl::StrContains(body, "<ListBucketResult")
              ? "the S3 server has sent a list of objects that is incomplete or not valid XML"
              : "the answer is not a list of objects; check that the endpoint is an S3 server");
    }
    absl::c_sort(page->objects, [](const auto& a, const auto& b) { return a.name < b.name; });
    page->more = result->get("IsTruncated", "") == "true";
    *token = result->get("NextContinuationToken", "");
    return absl::OkStatus();
  }

  // Returns the body of a successful response. `content` is null except for PUT.
  absl::StatusOr<std::string> Request(const char* method, const std::string& path,
                                      const std::string* content) const {
    const AwsRequest request{.server = "the S3 server",
                             .endpoint_key = "backup.s3.endpoint",
                             .method = method,
                             .url = bucket_url_ + path,
                             .headers = ContentHeaders(content),
                             .content = content};
    return retries_.Run([&] { return Attempt(request); });
  }

  absl::StatusOr<std::string> Attempt(const AwsRequest& request) const {
    WebIdentity* const identity = access_.web_identity.get();
    GRAPHDB_ASSIGN_OR_RETURN(S3Credentials credentials,
                             identity != nullptr
                                 ? identity->Credentials()
                                 : ReadCredentials(access_.settings.s3_credentials_file));
    absl::StatusOr<std::string> result = SendSigned(request, credentials);
    if (identity == nullptr || !SaysTokenIsStale(result.status())) return result;
    identity->Discard(credentials);
    GRAPHDB_ASSIGN_OR_RETURN(credentials, identity->Credentials());
    return SendSigned(request, credentials);
  }

  absl::StatusOr<std::string> SendSigned(AwsRequest request,
                                         const S3Credentials& credentials) const {
    request.signer = &credentials;
    request.region = access_.settings.s3_region;
    request.secrets = {credentials.secret};
    if (!credentials.session_token.empty()) {
      request.headers.push_back("x-amz-security-token: " + credentials.session_token);
      request.secrets.push_back(credentials.session_token);
    }
    return SendAwsRequest(request, access_.settings.s3_ca_file, *access_.stopping);
  }

  const std::string bucket_url_;  // without a final slash
  const std::string prefix_;      // empty, or with a final slash
  const S3Access access_;
  mutable Retries retries_;
};

}  // namespace

absl::StatusOr<S3Access> MakeS3Access(config::BackupConfig settings, RetryLimits retry_limits,
                                      std::shared_ptr<const std::atomic<bool>> stopping) {
  GRAPHDB_ASSIGN_OR_RETURN(settings, CompleteS3Settings(std::move(settings), EnvironmentVariable));
  std::shared_ptr<WebIdentity> web_identity;
  if (!settings.s3_role_arn.empty())
    web_identity = std::make_shared<WebIdentity>(settings, stopping);
  return S3Access{std::move(settings), std::move(web_identity), retry_limits, std::move(stopping)};
}

absl::StatusOr<StorePtr> MakeS3Store(absl::string_view location, const S3Access& access) {
  const std::vector<std::string> parts = absl::StrSplit(absl::StripSuffix(location, "/"), '/');
  if (!absl::c_all_of(parts, IsPlainName)) {
    return absl::InvalidArgumentError(
        "expected s3://BUCKET or s3://BUCKET/PREFIX with letters, digits, '.', '-' and '_'; the "
        "endpoint and the credentials belong in the config");
  }
  const config::BackupConfig& settings = access.settings;
  const std::string& bucket = parts.front();
  const std::string amazon = absl::StrCat("s3.", settings.s3_region, ".amazonaws.com");
  std::string url = absl::StrCat(absl::StripSuffix(settings.s3_endpoint, "/"), "/", bucket);
  if (settings.s3_endpoint.empty()) {
    // Amazon's certificate does not cover a host name with further dots.
    url = absl::StrContains(bucket, '.') ? absl::StrCat("https://", amazon, "/", bucket)
                                         : absl::StrCat("https://", bucket, ".", amazon);
  }
  std::string prefix;
  for (size_t i = 1; i < parts.size(); ++i) absl::StrAppend(&prefix, parts[i], "/");
  return std::make_shared<S3Store>(std::move(url), std::move(prefix), access);
}

}  // namespace graphdb::backup
