#include "sim/procedures/live/retry_watch.h"

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/shard/records.h"
#include "sim/model/committed_state.h"

namespace graphdb::sim {
namespace {

using Request = std::pair<uint64_t, uint64_t>;

std::vector<shard::RequestAge> RequestsPutIn(const storage::KeyRange& ages,
                                             const env::KvBatch& batch) {
  std::vector<shard::RequestAge> requests;
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind != env::KvBatch::Kind::kPut || op.key < ages.begin || op.key >= ages.end) continue;
    const absl::StatusOr<shard::RequestAge> age = shard::ParseAgeKey(op.key);
    GRAPHDB_CHECK(age.ok()) << age.status();
    requests.push_back(*age);
  }
  return requests;
}

v1::DedupeRecord FindResult(const env::KvBatch& batch, const std::string& key) {
  v1::DedupeRecord record;
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.kind != env::KvBatch::Kind::kPut || op.key != key) continue;
    GRAPHDB_CHECK(shard::ParseRecord("retry record", op.value, &record).ok());
  }
  return record;
}

bool HasTrace(const CommittedState& side, Request request, bool fence_suffices) {
  const auto [session, sequence] = request;
  for (size_t number = 0; number < side.shards().size(); ++number) {
    const ShardId shard(static_cast<uint16_t>(number));
    if (side.Record(shard::DedupeKey(shard, session, sequence)) != nullptr) return true;
    if (fence_suffices && side.Record(shard::FenceKey(shard, session, sequence)) != nullptr) {
      return true;
    }
    const std::string* const stored = side.Record(shard::DroppedKey(shard, session));
    v1::DroppedRecord mark;
    if (stored == nullptr || !shard::ParseRecord("mark", *stored, &mark).ok()) continue;
    if (mark.sequence() >= sequence) return true;
  }
  return false;
}

Violation About(Request request, absl::string_view what, Clue clue) {
  return Violation{
      "retry-records",
      absl::StrCat("request ", request.second, " of session ", request.first, " ", what),
      std::move(clue)};
}

// Such a transaction belongs to no client. It may write nothing of the graph.
bool BuildsUniqueKeys(const v1::DedupeRecord& record, const env::KvBatch& batch) {
  return record.result() == "unique keys" &&
         std::none_of(batch.ops().begin(), batch.ops().end(),
                      [](const env::KvBatch::Op& op) { return IsVersionKey(op.key); });
}

}  // namespace

MaybeViolation RetryWatch::OnBatch(ShardId shard, v1::LiveMode mode, const env::KvBatch& batch,
                                   std::vector<Commit>* commits) {
  for (const auto& [ts, session, sequence] : RequestsPutIn(shard::DedupeAgeRange(shard), batch)) {
    v1::DedupeRecord record = FindResult(batch, shard::DedupeKey(shard, session, sequence));
    if (record.start_ts() == 0) continue;  // it was copied from the other side
    if (BuildsUniqueKeys(record, batch)) continue;
    committed_.emplace(session, sequence);
    commits->push_back({session, sequence, std::move(record)});
  }
  if (mode == v1::LIVE_FOLLOWER) return std::nullopt;
  for (const shard::RequestAge& fence : FencesIn(shard, batch)) {
    const Request request(fence.session, fence.sequence);
    if (mode == v1::LIVE_FENCED) {
      return About(
          request, "was settled by a side that does not serve",
          WithValues("no retry fence", "one at " + TimestampText(fence.ts), {.groups = {shard}}));
    }
    fenced_.insert(request);
  }
  return std::nullopt;
}

std::vector<shard::RequestAge> RetryWatch::FencesIn(ShardId shard, const env::KvBatch& batch) {
  return RequestsPutIn(shard::FenceAgeRange(shard), batch);
}

MaybeViolation RetryWatch::CheckFollower(const CommittedState& follower) const {
  for (const Request& request : committed_) {
    if (HasTrace(follower, request, /*fence_suffices=*/false)) continue;
    return About(request, "was committed, but the new primary has no record of that",
                 WithValues("its result", "absent"));
  }
  for (const Request& request : fenced_) {
    if (HasTrace(follower, request, /*fence_suffices=*/true)) continue;
    return About(request, "was fenced by a retry, but the new primary has no record of that",
                 WithValues("its result or its retry fence", "absent"));
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
