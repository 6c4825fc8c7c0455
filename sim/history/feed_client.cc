#include "sim/history/feed_client.h"

#include <utility>

namespace graphdb::sim {

Task<void> FeedClient::Run() {
  for (;;) {  // the run's limits end it
    const bool finishing = caller_.finishing;
    v1::ClientRequest request;
    request.mutable_admin()->mutable_changes()->set_from(log_.cursor());
    request.mutable_admin()->mutable_changes()->set_until_now(finishing ||
                                                              caller_.rng().Chance(1, 2));
    // A request that follows the feed lasts until its timeout.
    if (caller_.dense() && !request.admin().changes().until_now())
      request.set_timeout_ms(static_cast<uint32_t>(caller_.rng().Between(200, 800)));
    log_.BeginStream();
    World::Reader reader;
    reader.on_part = [this](const v1::ClientResponse& part) { Take(part.admin().changes()); };
    reader.backlog = [] { return size_t{0}; };
    auto call = caller_.Call(request, std::move(reader));
    const CallResult result = co_await call;
    if (HasExpired(result.response.error())) co_return;
    if (caller_.Accept(result, "feed")) {
      Take(result.response.admin().changes());
      if (finishing) co_return;
    }
    co_await caller_.Pause(Duration::Seconds(3));
  }
}

// A cursor must be accepted if its timestamp was issued within the retention.
bool FeedClient::HasExpired(const v1::ErrorInfo& error) const {
  if (!absl::StrContains(error.message(), "are not kept")) return false;
  // The nodes' clocks may run fast.
  const Duration kept = Duration::Seconds(caller_.world().options().knobs.changes_seconds) * 9 / 10;
  const Timestamp recent = caller_.IssuedWithin(kept);
  return caller_.world().now() > kept && (recent == Timestamp() || log_.last() < recent);
}

void FeedClient::Take(const v1::ChangeBatch& batch) {
  if (MaybeViolation violation = log_.Take(batch)) caller_.Fail(*std::move(violation));
}

// The feed may begin before the cluster has reached the version that adds `before`.
MaybeViolation FeedClient::Judge(const VersionHistory& model) const {
  return log_.Judge(model, FeedLog::Before::kOptional);
}

}  // namespace graphdb::sim
