#include "prod/server/download.h"

#include <curl/curl.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <functional>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "prod/env/thread_priority.h"

namespace graphdb::prod {
namespace {

constexpr long kConnectSeconds = 10;
constexpr long kSilentSeconds = 10;
constexpr long kSecondsMax = 120;
constexpr int kRedirectionsMax = 5;
constexpr int kDownloadsMax = 32;  // downloads_max
constexpr std::chrono::milliseconds kDownloadsEndWithin{1500};

using IsAbandoned = std::function<bool()>;

struct DownloadFile {
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> stream;
  PieceChecksums written;
};

struct Body {
  DownloadFile* file;
  uint64_t bytes_left;
  bool too_large = false;
};

size_t Store(char* bytes, size_t, size_t count, void* target) {
  Body& body = *static_cast<Body*>(target);
  body.too_large = count > body.bytes_left;
  if (body.too_large) return 0;
  body.bytes_left -= count;
  body.file->written.Add({bytes, count});
  return std::fwrite(bytes, 1, count, body.file->stream.get());
}

// libcurl calls it at least once a second.
int AbortIfAbandoned(void* abandoned, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return (*static_cast<const IsAbandoned*>(abandoned))() ? 1 : 0;
}

absl::Status NoFile() {
  return absl::UnavailableError("cannot store the download: " +
                                std::generic_category().message(errno));
}

// Returns the address to which the server redirects, or an empty string.
absl::StatusOr<std::string> Get(const std::string& url, DownloadFile* file, uint64_t bytes_max,
                                const IsAbandoned& abandoned) {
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
  curl_easy_setopt(curl.get(), CURLOPT_NOPROGRESS, 0L);
  curl_easy_setopt(curl.get(), CURLOPT_XFERINFOFUNCTION, AbortIfAbandoned);
  curl_easy_setopt(curl.get(), CURLOPT_XFERINFODATA, &abandoned);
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
  return std::fflush(file->stream.get()) == 0 ? absl::StatusOr<std::string>("") : NoFile();
}

// Servers differ in what they decode before they resolve a path, so every reading of it counts.
bool HasParentSegment(absl::string_view place) {
  std::string decoded = absl::StrReplaceAll(absl::AsciiStrToLower(place), {{"%25", "%"}});
  absl::StrReplaceAll(
      {{"%2e", "."}, {"%2f", "/"}, {"%5c", "/"}, {"%3b", ";"}, {"%00", ";"}, {"%20", ""}},
      &decoded);
  const std::vector<absl::string_view> parts = absl::StrSplit(decoded, '/');
  return std::any_of(parts.begin(), parts.end(), [](absl::string_view part) {
    return part == ".." || absl::StartsWith(part, "..;");
  });
}

absl::StatusOr<DownloadFile> FetchFile(std::string next, const std::vector<std::string>& prefixes,
                                       const std::string& folder, uint64_t bytes_max,
                                       const IsAbandoned& abandoned) {
  for (int redirections = 0; redirections <= kRedirectionsMax; ++redirections) {
    const absl::StatusOr<std::string> url = AllowedUrl(next, prefixes);
    if (!url.ok()) {
      return absl::PermissionDeniedError(absl::StrCat(
          redirections == 0 ? "" : "it redirects to another address: ", url.status().message()));
    }
    const int descriptor = open(folder.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (descriptor < 0) return NoFile();
    DownloadFile file{{fdopen(descriptor, "w"), std::fclose}, PieceChecksums()};
    if (file.stream == nullptr) {
      close(descriptor);
      return NoFile();
    }
    GRAPHDB_ASSIGN_OR_RETURN(next, Get(*url, &file, bytes_max, abandoned));
    if (next.empty()) return file;
  }
  return absl::UnavailableError("it redirects too often");
}

}  // namespace

absl::StatusOr<std::string> AllowedUrl(absl::string_view url,
                                       const std::vector<std::string>& prefixes) {
  std::string escaped = absl::StrReplaceAll(url, {{" ", "%20"}});
  const auto begins = [&](const std::string& prefix) { return absl::StartsWith(escaped, prefix); };
  if (std::none_of(prefixes.begin(), prefixes.end(), begins)) {
    return absl::PermissionDeniedError(
        "query.import_urls of the node that runs the query does not allow this address");
  }
  const auto is_odd = [](unsigned char c) { return absl::ascii_iscntrl(c) || c == '\\'; };
  if (std::any_of(escaped.begin(), escaped.end(), is_odd)) {
    return absl::PermissionDeniedError(
        "the address has a backslash or a control character, such as a line break; remove it, or "
        "write it as a percent escape");
  }
  const std::string place = escaped.substr(0, escaped.find_first_of("?#"));
  const std::vector<absl::string_view> parts = absl::StrSplit(place, '/');
  if (parts.size() <= 2 || absl::StrContains(parts[2], '@')) {
    return absl::PermissionDeniedError(
        "the address has a user name before its host, which is not supported; remove it");
  }
  if (HasParentSegment(place)) {
    return absl::PermissionDeniedError(
        "the address has a '..' segment, possibly escaped, which could lead outside the prefixes "
        "of query.import_urls; write the address without it");
  }
  return escaped;
}

// The threads may outlive the Downloader, for example while a name is being resolved.
struct Downloader::Shared {
  std::vector<std::string> prefixes;
  std::string folder;
  std::atomic<bool> stopping{false};
  std::mutex mutex;
  std::condition_variable thread_ended;
  int threads = 0;  // guarded by mutex
};

class Downloader::Transfer final : public Download {
 public:
  Transfer(std::shared_ptr<Shared> shared, std::string url, uint64_t bytes_max)
      : shared_(std::move(shared)), url_(std::move(url)), bytes_max_(bytes_max) {}
  ~Transfer() override { progress_->abandoned = true; }

  bool HasEnded() override {
    if (!begun_) begun_ = TryToBegin();
    return progress_->ended;
  }

  absl::StatusOr<std::string> Path() const override {
    GRAPHDB_RETURN_IF_ERROR(progress_->file.status());
    return absl::StrCat("/proc/self/fd/", fileno(progress_->file->stream.get()));
  }
  const PieceChecksums& checksums() const override { return progress_->file->written; }

 private:
  struct Progress {
    std::atomic<bool> abandoned{false};
    std::atomic<bool> ended{false};
    absl::StatusOr<DownloadFile> file;  // belongs to the thread until `ended`
  };

  bool TryToBegin() {
    const std::lock_guard<std::mutex> lock(shared_->mutex);
    if (shared_->threads >= kDownloadsMax) return false;
    ++shared_->threads;
    std::thread(Run, shared_, progress_, url_, bytes_max_).detach();
    return true;
  }

  static void Run(const std::shared_ptr<Shared>& shared, const std::shared_ptr<Progress>& progress,
                  const std::string& url, uint64_t bytes_max) {
    UseBackgroundPriority();
    progress->file = FetchFile(url, shared->prefixes, shared->folder, bytes_max,
                               [&] { return progress->abandoned || shared->stopping; });
    progress->ended = true;
    const std::lock_guard<std::mutex> lock(shared->mutex);
    --shared->threads;
    shared->thread_ended.notify_all();
  }

  const std::shared_ptr<Shared> shared_;
  const std::string url_;
  const uint64_t bytes_max_;
  const std::shared_ptr<Progress> progress_ = std::make_shared<Progress>();
  bool begun_ = false;
};

Downloader::Downloader(std::vector<std::string> prefixes, std::string folder)
    : shared_(std::make_shared<Shared>()) {
  shared_->prefixes = std::move(prefixes);
  shared_->folder = std::move(folder);
}

Downloader::~Downloader() {
  shared_->stopping = true;
  std::unique_lock<std::mutex> lock(shared_->mutex);
  shared_->thread_ended.wait_for(lock, kDownloadsEndWithin,
                                 [this] { return shared_->threads == 0; });
}

std::unique_ptr<Download> Downloader::Fetch(std::string url, uint64_t bytes_max) const {
  return std::make_unique<Transfer>(shared_, std::move(url), bytes_max);
}

}  // namespace graphdb::prod
