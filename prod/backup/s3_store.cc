// The target of an s3: URL. libcurl signs the requests, and redirections are not followed.
#include <curl/curl.h>

#include <array>
#include <boost/property_tree/xml_parser.hpp>
#include <sstream>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "prod/backup/blocking_store.h"
#include "prod/backup/secret_files.h"
#include "prod/security/secrets.h"

namespace graphdb::backup {
namespace {

using Xml = boost::property_tree::ptree;

constexpr long kConnectSeconds = 10;
constexpr long kSilentSeconds = 20;
constexpr long kSecondsMax = 540;
constexpr size_t kXmlTagsMax = 50'000;  // a page of 1,000 objects has about 20,000
constexpr int kXmlDepthMax = 32;
constexpr size_t kQuotedBytesMax = 200;

struct Response {
  long code = 0;
  std::string body;
};

size_t Append(char* bytes, size_t /*size*/, size_t count, void* target) {
  std::string& body = *static_cast<std::string*>(target);
  if (body.size() + count > env::kObjectBytesMax) return 0;
  body.append(bytes, count);
  return count;
}

int AbortIfSet(void* flag, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return *static_cast<const std::atomic<bool>*>(flag) ? 1 : 0;
}

// Empty if the text is not the kind of XML that S3 sends. The parser recurses for each level.
Xml ParseXml(const std::string& text) {
  int depth = 0;
  size_t tags = 0;
  for (size_t at = text.find('<'); at != std::string::npos; at = text.find('<', at + 1)) {
    const size_t end = text.find('>', at);
    if (end == std::string::npos || ++tags > kXmlTagsMax || text[at + 1] == '!') return {};
    if (text[at + 1] == '/') {
      --depth;
    } else if (text[end - 1] != '/' && ++depth > kXmlDepthMax) {
      return {};
    }
  }
  Xml xml;
  try {
    std::istringstream in(text);
    boost::property_tree::read_xml(in, xml);
  } catch (const boost::property_tree::xml_parser_error&) {
    xml.clear();
  }
  return xml;
}

// The rest of an error's body may repeat the request's credentials.
absl::Status ErrorOf(const Response& response) {
  const Xml xml = ParseXml(response.body);
  const std::string code = xml.get("Error.Code", "");
  if (response.code == 404 && code == "NoSuchKey") return absl::NotFoundError("no such object");
  std::string text = absl::StrCat("the S3 server answers with the status ", response.code);
  if (!code.empty()) {
    const std::string reason = absl::StrCat(code, ": ", xml.get("Error.Message", ""));
    absl::StrAppend(&text, " (", absl::CHexEscape(reason.substr(0, kQuotedBytesMax)), ")");
  }
  if (response.code == 507) return absl::ResourceExhaustedError(text);
  if (response.code >= 500 || response.code == 429 || code == "RequestTimeout")
    return absl::UnavailableError(text);
  if (response.code / 100 == 3) text += "; check backup.s3.region and backup.s3.endpoint";
  return absl::PermissionDeniedError(text);
}

// Signatures cover a query in which all but the unreserved characters are escaped.
std::string Escaped(const std::string& text) {
  const std::unique_ptr<char, void (*)(void*)> escaped(
      curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size())), curl_free);
  return escaped == nullptr ? "" : escaped.get();
}

class S3Store final : public BlockingStore {
 public:
  S3Store(std::string bucket_url, std::string prefix, config::BackupConfig settings,
          std::shared_ptr<const std::atomic<bool>> stopping)
      : bucket_url_(std::move(bucket_url)),
        prefix_(std::move(prefix)),
        settings_(std::move(settings)),
        stopping_(std::move(stopping)) {}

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
      std::string query = token.empty() ? "" : "continuation-token=" + Escaped(token) + "&";
      query += "list-type=2";
      if (!prefix_.empty()) query += "&prefix=" + Escaped(prefix_);
      if (!after.empty() && token.empty()) query += "&start-after=" + Escaped(prefix_ + after);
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
    const Xml xml = ParseXml(body);
    const auto result = xml.get_child_optional("ListBucketResult");
    if (!result.has_value()) {
      return absl::UnavailableError(
          "the answer is not a list of objects; check that the endpoint is an S3 server");
    }
    for (const auto& [tag, element] : *result) {
      const std::string key = element.get("Key", "");
      absl::string_view name = key;
      if (tag != "Contents" || !absl::ConsumePrefix(&name, prefix_) || name <= after) continue;
      page->objects.push_back({std::string(name), element.get("Size", uint64_t{0})});
    }
    absl::c_sort(page->objects, [](const auto& a, const auto& b) { return a.name < b.name; });
    page->more = result->get("IsTruncated", "") == "true";
    *token = result->get("NextContinuationToken", "");
    return absl::OkStatus();
  }

  void SetConnectionOptions(CURL* curl) const {
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "GraphDB");
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, kSilentSeconds);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, kSecondsMax);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, AbortIfSet);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, stopping_.get());
    if (!settings_.s3_ca_file.empty())
      curl_easy_setopt(curl, CURLOPT_CAINFO, settings_.s3_ca_file.c_str());
  }

  // Returns the body of a successful response. `content` is null except for PUT.
  absl::StatusOr<std::string> Request(const char* method, const std::string& path,
                                      const std::string* content) const {
    // Each thread keeps its connections open. They end with the process, because a destructor could
    // run after the TLS library has been shut down.
    thread_local CURL* const curl = curl_easy_init();
    if (curl == nullptr) return absl::ResourceExhaustedError("cannot start an HTTP request");
    GRAPHDB_ASSIGN_OR_RETURN(const S3Credentials credentials,
                             ReadCredentials(settings_.s3_credentials_file));
    const std::string hash = absl::BytesToHexString(
        security::Sha256(content == nullptr ? absl::string_view("") : absl::string_view(*content)));
    std::vector<std::string> lines = {"x-amz-content-sha256: " + hash};
    if (content != nullptr) lines.emplace_back("Content-Type: application/octet-stream");
    if (!credentials.session_token.empty())
      lines.push_back("x-amz-security-token: " + credentials.session_token);
    std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(nullptr, curl_slist_free_all);
    for (const std::string& line : lines)
      headers.reset(curl_slist_append(headers.release(), line.c_str()));

    Response response;
    std::array<char, CURL_ERROR_SIZE> error{};
    SetConnectionOptions(curl);
    curl_easy_setopt(curl, CURLOPT_URL, (bucket_url_ + path).c_str());
    curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(curl, CURLOPT_AWS_SIGV4, ("aws:amz:" + settings_.s3_region + ":s3").c_str());
    curl_easy_setopt(curl, CURLOPT_USERNAME, credentials.key_id.c_str());
    curl_easy_setopt(curl, CURLOPT_PASSWORD, credentials.secret.c_str());
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, Append);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &response.body);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error.data());
    if (content != nullptr) {
      curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(content->size()));
      curl_easy_setopt(curl, CURLOPT_POSTFIELDS, content->data());
    }
    const CURLcode result = curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &response.code);
    curl_easy_reset(curl);
    if (result == CURLE_WRITE_ERROR)
      return absl::DataLossError("backup.object_bytes_max: it is larger than any piece");
    if (result != CURLE_OK)
      return absl::UnavailableError(error[0] != '\0' ? error.data() : curl_easy_strerror(result));
    if (response.code / 100 != 2) return ErrorOf(response);
    return std::move(response.body);
  }

  const std::string bucket_url_;  // without a final slash
  const std::string prefix_;      // empty, or with a final slash
  const config::BackupConfig settings_;
  const std::shared_ptr<const std::atomic<bool>> stopping_;
};

bool IsPlainName(absl::string_view name) {
  const auto allowed = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_';
  };
  return !name.empty() && name != "." && name != ".." && absl::c_all_of(name, allowed);
}

// The config comes first, and then the variables that the AWS tools read.
absl::Status CompleteFromEnvironment(config::BackupConfig* settings) {
  for (const char* const name : {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}) {
    if (settings->s3_endpoint.empty()) settings->s3_endpoint = EnvironmentVariable(name);
    if (settings->s3_endpoint.empty() || config::IsEndpoint(settings->s3_endpoint)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        name, ": expected an address without a path, such as https://s3.example.com:9000"));
  }
  for (const char* const name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (settings->s3_region.empty()) settings->s3_region = EnvironmentVariable(name);
    if (settings->s3_region.empty() || IsPlainName(settings->s3_region)) continue;
    return absl::InvalidArgumentError(absl::StrCat(name, ": expected a name such as eu-west-1"));
  }
  if (settings->s3_region.empty()) settings->s3_region = "us-east-1";
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<StorePtr> MakeS3Store(absl::string_view location, config::BackupConfig settings,
                                     std::shared_ptr<const std::atomic<bool>> stopping) {
  const std::vector<std::string> parts = absl::StrSplit(absl::StripSuffix(location, "/"), '/');
  if (!absl::c_all_of(parts, IsPlainName)) {
    return absl::InvalidArgumentError(
        "expected s3://BUCKET or s3://BUCKET/PREFIX with letters, digits, '.', '-' and '_'; the "
        "endpoint and the credentials belong in the config");
  }
  GRAPHDB_RETURN_IF_ERROR(CompleteFromEnvironment(&settings));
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
  return std::make_shared<S3Store>(std::move(url), std::move(prefix), std::move(settings),
                                   std::move(stopping));
}

}  // namespace graphdb::backup
