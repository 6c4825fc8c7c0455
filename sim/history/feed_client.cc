#include "sim/history/feed_client.h"

#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

std::string ChangesText(const std::multiset<std::string>& changes) {
  std::string text;
  v1::ElementChange change;
  for (const std::string& bytes : changes) {
    if (change.ParseFromString(bytes))
      absl::StrAppend(&text, text.empty() ? "" : " and ", change.ShortDebugString());
  }
  return text.empty() ? "none" : text;
}

}  // namespace

Task<bool> FeedClient::Run() {
  for (;;) {  // the run's limits end it
    const bool finishing = caller_.finishing;
    v1::ClientRequest request;
    request.mutable_admin()->mutable_changes()->set_from(cursor_);
    request.mutable_admin()->mutable_changes()->set_until_now(finishing ||
                                                              caller_.rng().Chance(1, 2));
    // A request that follows the feed lasts until its timeout.
    if (caller_.dense() && !request.admin().changes().until_now())
      request.set_timeout_ms(static_cast<uint32_t>(caller_.rng().Between(200, 800)));
    partial_.Clear();
    World::Reader reader;
    reader.on_part = [this](const v1::ClientResponse& part) { Take(part.admin().changes()); };
    reader.backlog = [] { return size_t{0}; };
    auto call = caller_.Call(request, std::move(reader));
    const CallResult result = co_await call;
    if (HasExpired(result.response.error())) co_return true;
    if (caller_.Accept(result, "feed")) {
      Take(result.response.admin().changes());
      if (finishing) co_return true;
    }
    (void)co_await caller_.Pause(Duration::Seconds(3));
  }
}

// A cursor must be accepted if its timestamp was issued within the retention.
bool FeedClient::HasExpired(const v1::ErrorInfo& error) const {
  if (!absl::StrContains(error.message(), "are not kept")) return false;
  // The nodes' clocks may run fast.
  const Duration kept = Duration::Seconds(caller_.world().options().knobs.changes_seconds) * 9 / 10;
  const Timestamp recent = caller_.IssuedWithin(kept);
  return caller_.world().now() > kept && (recent == Timestamp() || last_ < recent);
}

void FeedClient::Take(const v1::ChangeBatch& batch) {
  for (const v1::ChangedTransaction& part : batch.transactions()) {
    partial_.MergeFrom(part);
    if (part.cursor().empty()) continue;
    if (part.commit_timestamp() <= last_.value()) {
      caller_.Fail(Mismatch("feed", "the commit after the cursor " + cursor_,
                            "one after " + TimestampText(last_),
                            absl::StrCat("commit ", part.commit_timestamp())));
    }
    received_.push_back(partial_);
    partial_.Clear();
    MoveTo(part.cursor());
  }
  if (!batch.cursor().empty()) MoveTo(batch.cursor());
}

void FeedClient::MoveTo(const std::string& cursor) {
  uint64_t at = 0;
  if (!absl::SimpleAtoi(cursor.substr(cursor.find(':') + 1), &at) || at < last_.value())
    return caller_.Fail(Mismatch("feed", "the next cursor", AtLeast(cursor_), cursor));
  cursor_ = cursor;
  last_ = Timestamp(at);
  if (first_ == Timestamp()) first_ = last_;
}

MaybeViolation FeedClient::Judge(const VersionHistory& model) const {
  std::map<Timestamp, std::multiset<std::string>> expected;
  for (const auto& [at, writes] : model.Commits(first_, last_)) {
    for (const auto& [key, version] : writes)
      expected[at].insert(ElementOf(key, version).SerializeAsString());
  }
  for (const v1::ChangedTransaction& transaction : received_) {
    std::multiset<std::string> found;
    for (const v1::ElementChange& change : transaction.changes())
      found.insert(change.SerializeAsString());
    const auto commit = expected.extract(Timestamp(transaction.commit_timestamp()));
    if (!commit.empty() && commit.mapped() == found) continue;
    const Clue clue{.expected = commit.empty() ? "none" : ChangesText(commit.mapped()),
                    .observed = ChangesText(found)};
    return Violation{"feed",
                     absl::StrCat("the changes of commit ", transaction.commit_timestamp(),
                                  " differ from its versions: ", clue.observed.substr(0, 1000)),
                     clue};
  }
  if (expected.empty()) return std::nullopt;
  return Mismatch("feed", absl::StrCat("commit ", expected.begin()->first.value()),
                  ChangesText(expected.begin()->second).substr(0, 1000), "none");
}

}  // namespace graphdb::sim
