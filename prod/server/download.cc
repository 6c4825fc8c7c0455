#include "prod/server/download.h"

#include <curl/curl.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"

namespace graphdb::prod {
namespace {

// A download occupies a worker, and does not notice that its statement has been stopped.
constexpr long kConnectSeconds = 10;
constexpr long kSilentSeconds = 10;
constexpr long kSecondsMax = 120;
constexpr int kRedirectionsMax = 5;

struct Body {
  std::FILE* file;
  uint64_t bytes_left;
  bool too_large = false;
};

size_t Store(char* bytes, size_t, size_t count, void* target) {
  Body& body = *static_cast<Body*>(target);
  body.too_large = count > body.bytes_left;
  if (body.too_large) return 0;
  body.bytes_left -= count;
  return std::fwrite(bytes, 1, count, body.file);
}

absl::Status NoFile() {
  return absl::UnavailableError("cannot store the download: " +
                                std::generic_category().message(errno));
}

// Returns the address to which the server redirects, or an empty string.
absl::StatusOr<std::string> Get(const std::string& url, std::FILE* file, uint64_t bytes_max) {
  const std::unique_ptr<CURL, void (*)(CURL*)> curl(curl_easy_init(), curl_easy_cleanup);
  if (curl == nullptr) return absl::ResourceExhaustedError("cannot start a download");
  Body body{file, bytes_max};
  curl_easy_setopt(curl.get(), CURLOPT_URL, url.c_str());
  curl_easy_setopt(curl.get(), CURLOPT_PROTOCOLS_STR, "http,https");
  curl_easy_setopt(curl.get(), CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(curl.get(), CURLOPT_USERAGENT, "GraphDB");
  curl_easy_setopt(curl.get(), CURLOPT_ACCEPT_ENCODING, "");
  curl_easy_setopt(curl.get(), CURLOPT_CONNECTTIMEOUT, kConnectSeconds);
  curl_easy_setopt(curl.get(), CURLOPT_LOW_SPEED_LIMIT, 1L);
  curl_easy_setopt(curl.get(), CURLOPT_LOW_SPEED_TIME, kSilentSeconds);
  curl_easy_setopt(curl.get(), CURLOPT_TIMEOUT, kSecondsMax);
  curl_easy_setopt(curl.get(), CURLOPT_WRITEFUNCTION, Store);
  curl_easy_setopt(curl.get(), CURLOPT_WRITEDATA, &body);
  const CURLcode result = curl_easy_perform(curl.get());
  if (body.too_large)
    return absl::ResourceExhaustedError(absl::StrCat("it has more than ", bytes_max >> 20, " MiB"));
  if (result != CURLE_OK) return absl::UnavailableError(curl_easy_strerror(result));
  const char* next = nullptr;
  long code = 0;
  curl_easy_getinfo(curl.get(), CURLINFO_REDIRECT_URL, &next);
  curl_easy_getinfo(curl.get(), CURLINFO_RESPONSE_CODE, &code);
  if (next != nullptr) return std::string(next);
  if (code != 200)
    return absl::UnavailableError(absl::StrCat("the server answers with the status ", code));
  return std::fflush(file) == 0 ? absl::StatusOr<std::string>("") : NoFile();
}

}  // namespace

bool IsAllowedUrl(absl::string_view url, const std::vector<std::string>& prefixes) {
  const auto is_odd = [](unsigned char c) { return c <= ' ' || c == '\\' || c == 0x7f; };
  const auto begins = [url](const std::string& prefix) { return absl::StartsWith(url, prefix); };
  if (std::any_of(url.begin(), url.end(), is_odd) ||
      std::none_of(prefixes.begin(), prefixes.end(), begins)) {
    return false;
  }
  const std::string place = absl::StrReplaceAll(
      absl::AsciiStrToLower(url.substr(0, url.find_first_of("?#"))), {{"%2e", "."}});
  const std::vector<absl::string_view> parts = absl::StrSplit(place, '/');
  const auto climbs = [](absl::string_view part) {
    return part == ".." || absl::StartsWith(part, "..;");
  };
  return parts.size() > 2 && !absl::StrContains(parts[2], '@') &&
         !absl::StrContains(place, "%2f") && !absl::StrContains(place, "%5c") &&
         std::none_of(parts.begin(), parts.end(), climbs);
}

absl::StatusOr<Download> Download::Fetch(const std::string& url,
                                         const std::vector<std::string>& prefixes,
                                         const std::string& folder, uint64_t bytes_max) {
  std::string next = url;
  for (int redirections = 0; redirections <= kRedirectionsMax; ++redirections) {
    if (!IsAllowedUrl(next, prefixes)) {
      return absl::PermissionDeniedError(
          redirections == 0
              ? "query.import_urls of the node that runs the query does not allow this address"
              : "it redirects to an address that query.import_urls does not allow");
    }
    const int descriptor = open(folder.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (descriptor < 0) return NoFile();
    File file(fdopen(descriptor, "w"), std::fclose);
    if (file == nullptr) {
      close(descriptor);
      return NoFile();
    }
    GRAPHDB_ASSIGN_OR_RETURN(next, Get(next, file.get(), bytes_max));
    if (next.empty()) return Download(std::move(file));
  }
  return absl::UnavailableError("it redirects too often");
}

std::string Download::path() const { return absl::StrCat("/proc/self/fd/", fileno(file_.get())); }

}  // namespace graphdb::prod
