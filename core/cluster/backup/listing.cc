#include "core/cluster/backup/listing.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"

namespace graphdb::cluster::backup {
namespace {

constexpr Duration kFirstPause = Duration::Milliseconds(200);
constexpr int kDoublingsMax = 10;
// A target that has not answered at all more likely has a wrong URL than an outage.
constexpr int kFirstPageTriesMax = 3;
// Named limit "backup.read_tries_max".
constexpr int kBlockingTriesMax = 17;
constexpr Duration kBlockingPauseMax = Duration::Seconds(5);

Task<bool> RetryDecision(bool again) { co_return again; }

}  // namespace

Duration PauseAfter(int failures, Duration longest) {
  return std::min(kFirstPause * (int64_t{1} << std::min(failures - 1, kDoublingsMax)), longest);
}

Retry BlockingRetry(std::function<void(Duration)> wait_for,
                    std::function<void(const std::string&)> notify) {
  return [wait_for = std::move(wait_for), notify = std::move(notify),
          given_up = std::make_shared<bool>(false)](int failures, const absl::Status& error) {
    *given_up = *given_up || failures >= kBlockingTriesMax;
    if (*given_up) return RetryDecision(false);
    if (failures == kFirstPageTriesMax && notify != nullptr) {
      notify(absl::StrCat("cannot read the target, and will keep trying: ", error.message()));
    }
    wait_for(PauseAfter(failures, kBlockingPauseMax));
    return RetryDecision(true);
  };
}

Task<bool> ShouldRepeat(const Retry& retry, int failures, absl::Status status) {
  if (retry == nullptr || !absl::IsUnavailable(status)) co_return false;
  co_return co_await retry(failures, status);
}

Task<absl::Status> ForEachPage(env::ObjectStore& store, std::string prefix, Retry retry,
                               VisitPage visit) {
  const auto is_beyond = [&prefix](const env::ObjectPage::Object& object) {
    return !absl::StartsWith(object.name, prefix);
  };
  int failures = 0;
  for (std::string after = prefix;;) {  // ends with the objects
    auto listed = store.List(after);
    absl::StatusOr<env::ObjectPage> page = co_await listed;
    if (!page.ok()) {
      if (++failures >= kFirstPageTriesMax && after == prefix) co_return page.status();
      const bool again = co_await ShouldRepeat(retry, failures, page.status());
      if (again) continue;
      co_return page.status();
    }
    failures = 0;
    GRAPHDB_CHECK_SIM(page->objects.empty() || page->objects.front().name > after)
        << "the listing repeats " << page->objects.front().name;
    const bool last = std::erase_if(page->objects, is_beyond) > 0 || !page->more;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await visit(page->objects));
    if (last) co_return absl::OkStatus();
    after = page->objects.back().name;
  }
}

Task<absl::Status> Finished(absl::Status status) { co_return status; }

}  // namespace graphdb::cluster::backup
