#include "prod/backup/aws_request.h"

#include <curl/curl.h>

#include <array>
#include <boost/property_tree/xml_parser.hpp>
#include <chrono>
#include <memory>
#include <sstream>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/cord.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/env/object_store.h"
#include "prod/backup/retries.h"

namespace graphdb::backup {
namespace {

constexpr long kConnectSeconds = 10;
constexpr long kSilentSeconds = 20;
constexpr long kSecondsMax = 540;
constexpr size_t kXmlTagsMax = 50'000;
constexpr int kXmlDepthMax = 32;
constexpr size_t kQuotedBytesMax = 200;
constexpr absl::string_view kErrorCodePayload = "graphdb/aws-error-code";

// Services send these with a status of 400, 403 or 409, although a retry may succeed.
constexpr absl::string_view kTransientCodes[] = {
    // Throttling.
    "SlowDown", "Throttling", "ThrottlingException", "RequestThrottled", "RequestLimitExceeded",
    "TooManyRequests", "TooManyRequestsException", "OperationAborted",
    // The request was delayed or damaged on its way.
    "RequestTimeout", "IncompleteBody", "BadDigest", "XAmzContentSHA256Mismatch",
    // The token service cannot reach the issuer of the token.
    "IDPCommunicationError"};
// Only a change of the settings can correct these.
constexpr CURLcode kLastingFailures[] = {CURLE_PEER_FAILED_VERIFICATION, CURLE_SSL_CACERT_BADFILE,
                                         CURLE_URL_MALFORMAT, CURLE_UNSUPPORTED_PROTOCOL};

struct Response {
  long code = 0;
  curl_off_t retry_after_seconds = 0;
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

// Only the code and the message are shown. The rest of the body may repeat the request.
absl::Status ErrorOf(const AwsRequest& request, const Response& response) {
  const Xml xml = ParseXml(response.body);
  const std::string path = xml.count("ErrorResponse") > 0 ? "ErrorResponse.Error" : "Error";
  const std::string code = xml.get(path + ".Code", "");
  if (response.code == 404 && code == "NoSuchKey") return absl::NotFoundError("no such object");
  std::string text = absl::StrCat(request.server, " answers with the status ", response.code);
  if (!code.empty()) {
    std::string reason = absl::StrCat(code, ": ", xml.get(path + ".Message", ""));
    for (const std::string& secret : request.secrets)
      absl::StrReplaceAll({{secret, "..."}, {QueryEscaped(secret), "..."}}, &reason);
    absl::StrAppend(&text, " (", absl::CHexEscape(reason.substr(0, kQuotedBytesMax)), ")");
  }
  if (response.code == 507) return absl::ResourceExhaustedError(text);
  if (response.code == 501) return absl::UnavailableError(text);  // not implemented
  if (response.code >= 500 || response.code == 429 || response.code == 408 ||
      absl::c_linear_search(kTransientCodes, code)) {
    return MarkTransient(absl::UnavailableError(text),
                         std::chrono::seconds(response.retry_after_seconds));
  }
  if (response.code / 100 == 3)
    absl::StrAppend(&text, "; check backup.s3.region and ", request.endpoint_key);
  absl::Status refusal = absl::PermissionDeniedError(text);
  refusal.SetPayload(kErrorCodePayload, absl::Cord(code));
  return refusal;
}

void SetConnectionOptions(CURL* curl, const std::string& ca_file,
                          const std::atomic<bool>& stopping) {
  curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl, CURLOPT_USERAGENT, "GraphDB");
  curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, kSilentSeconds);
  curl_easy_setopt(curl, CURLOPT_TIMEOUT, kSecondsMax);
  curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, AbortIfSet);
  curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &stopping);
  if (!ca_file.empty()) curl_easy_setopt(curl, CURLOPT_CAINFO, ca_file.c_str());
}

void SetRequestOptions(CURL* curl, const AwsRequest& request) {
  curl_easy_setopt(curl, CURLOPT_URL, request.url.c_str());
  curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request.method);
  if (request.signer != nullptr) {
    curl_easy_setopt(curl, CURLOPT_AWS_SIGV4, ("aws:amz:" + request.region + ":s3").c_str());
    curl_easy_setopt(curl, CURLOPT_USERNAME, request.signer->key_id.c_str());
    curl_easy_setopt(curl, CURLOPT_PASSWORD, request.signer->secret.c_str());
  }
  if (request.content == nullptr) return;
  const auto bytes = static_cast<curl_off_t>(request.content->size());
  curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, bytes);
  curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request.content->data());
}

}  // namespace

absl::StatusOr<std::string> SendAwsRequest(const AwsRequest& request, const std::string& ca_file,
                                           const std::atomic<bool>& stopping) {
  // Each thread keeps its connections open. They end with the process, because a destructor could
  // run after the TLS library has been shut down.
  thread_local CURL* const curl = curl_easy_init();
  if (curl == nullptr) return absl::ResourceExhaustedError("cannot start an HTTP request");
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers(nullptr, curl_slist_free_all);
  for (const std::string& line : request.headers)
    headers.reset(curl_slist_append(headers.release(), line.c_str()));

  Response response;
  std::array<char, CURL_ERROR_SIZE> error{};
  SetConnectionOptions(curl, ca_file, stopping);
  SetRequestOptions(curl, request);
  curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, Append);
  curl_easy_setopt(curl, CURLOPT_WRITEDATA, &response.body);
  curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, error.data());
  const CURLcode result = curl_easy_perform(curl);
  curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &response.code);
  curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &response.retry_after_seconds);
  curl_easy_reset(curl);
  if (result == CURLE_WRITE_ERROR)
    return absl::DataLossError("backup.object_bytes_max: it is larger than any piece");
  if (result != CURLE_OK) {
    const absl::Status failure = absl::UnavailableError(
        absl::StrCat("the connection to ", request.server,
                     " failed: ", error[0] != '\0' ? error.data() : curl_easy_strerror(result)));
    return absl::c_linear_search(kLastingFailures, result) ? failure : MarkTransient(failure);
  }
  if (response.code / 100 != 2) return ErrorOf(request, response);
  return std::move(response.body);
}

bool SaysTokenIsStale(const absl::Status& status) {
  const std::string code(status.GetPayload(kErrorCodePayload).value_or(absl::Cord()));
  // Some services forget an expired key, and then call it unknown.
  return code == "ExpiredToken" || code == "InvalidToken" || code == "InvalidTokenId" ||
         code == "TokenRefreshRequired" || code == "InvalidAccessKeyId";
}

// The parser recurses for each level, so the depth is checked first.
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

std::string QueryEscaped(const std::string& text) {
  const std::unique_ptr<char, void (*)(void*)> escaped(
      curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size())), curl_free);
  return escaped == nullptr ? "" : escaped.get();
}

}  // namespace graphdb::backup
