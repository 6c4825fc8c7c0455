#include "sim/replica_trials/retry_model.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace graphdb::sim {
namespace {

template <typename Message>
Violation WrongAnswer(const Message& to, const absl::AlphaNum& expected,
                      const absl::AlphaNum& observed) {
  return Mismatch("requests",
                  absl::StrCat("the answer to attempt ", to.attempt(), " of request ",
                               to.sequence(), " of session ", to.session()),
                  expected, observed);
}

std::string OutcomeText(uint64_t commit_ts, const absl::AlphaNum& result) {
  return absl::StrCat("result ", result, " of a commit at ", commit_ts);
}

}  // namespace

MaybeViolation RetryModel::Commit(const v1::TxnId& txn, uint64_t commit_ts) {
  Request& request = requests_[{txn.session(), txn.sequence()}];
  if (request.commit_ts != 0) return WrongAnswer(txn, "a refusal", "a second commit");
  request.start_ts = txn.start_ts();
  request.commit_ts = commit_ts;
  request.first_record = std::min(request.first_record, commit_ts);
  return std::nullopt;
}

bool RetryModel::MayBeMarked(Id id) const {
  const auto end = requests_.lower_bound({id.first + 1, 0});
  return std::any_of(requests_.lower_bound(id), end,
                     [this](const auto& one) { return one.second.first_record < dedupe_floor_; });
}

// While the shard can hold their marks, clients with a fast clock do not raise the floor.
bool RetryModel::MayBeBelowFloors(const v1::Fence& fence) const {
  return std::ranges::any_of(requests_, [&](const auto& one) {
    const uint64_t issued =
        std::max(recent_after_unix_s_, holds_all_ ? 0 : one.second.issued_unix_s);
    return one.second.first_record < expired_below_ && fence.issued_unix_s() <= issued;
  });
}

MaybeViolation RetryModel::OnAttempt(const v1::TxnId& txn, bool prepares,
                                     const shard::ApplyResult& result) {
  const Id id(txn.session(), txn.sequence());
  Request& request = requests_[id];
  request.issued_unix_s = txn.issued_unix_s();
  const Order order(txn.attempt(), txn.attempt_ts());
  if (result.verdict == v1::VERDICT_DUPLICATE) {
    const std::string stored = OutcomeText(request.commit_ts, request.start_ts);
    const std::string told = OutcomeText(result.commit_ts.value(), result.result);
    return stored == told ? MaybeViolation() : WrongAnswer(txn, stored, told);
  }
  const std::string verdict = v1::Verdict_Name(result.verdict);
  const bool is_barred = request.commit_ts != 0 || order < request.fence;
  if (result.verdict != v1::VERDICT_DONE) {
    if (MayBeMarked(id) || txn.start_ts() < start_floor_) return std::nullopt;
    if (request.commit_ts != 0) return WrongAnswer(txn, "the stored result", verdict);
    return is_barred ? MaybeViolation() : WrongAnswer(txn, "success", verdict);
  }
  if (is_barred) return WrongAnswer(txn, "a refusal, because it is fenced or has run", verdict);
  if (!prepares) return Commit(txn, result.commit_ts.value());
  request.pending[txn.start_ts()] = order;
  return std::nullopt;
}

MaybeViolation RetryModel::OnDecision(const v1::TxnId& txn, bool commits,
                                      const shard::ApplyResult& result) {
  Request& request = requests_[{txn.session(), txn.sequence()}];
  request.pending.erase(txn.start_ts());
  const v1::TxnState state =
      commits && request.commit_ts == 0 ? v1::TXN_COMMITTED : v1::TXN_ABORTED;
  if (result.state != state) {
    return WrongAnswer(txn, v1::TxnState_Name(state), v1::TxnState_Name(result.state));
  }
  return state == v1::TXN_COMMITTED ? Commit(txn, result.commit_ts.value()) : std::nullopt;
}

std::set<uint64_t> RetryModel::PendingBefore(const Request& request, Order order) {
  std::set<uint64_t> starts;
  for (const auto& [start_ts, own] : request.pending) {
    if (own < order) starts.insert(start_ts);
  }
  return starts;
}

v1::FenceState RetryModel::AnswerTo(const Request& request, Order order) {
  if (request.commit_ts != 0) return v1::FENCE_FOUND;
  if (order < request.fence) return v1::FENCE_STALE;
  return PendingBefore(request, order).empty() ? v1::FENCE_CLEAR : v1::FENCE_PENDING;
}

MaybeViolation RetryModel::OnFence(const v1::Fence& fence, const shard::ApplyResult& result) {
  const Id id(fence.session(), fence.sequence());
  Request& request = requests_[id];
  const Order order(fence.attempt(), fence.fence_ts());
  const bool has_result = request.commit_ts != 0 && request.commit_ts >= dedupe_floor_;
  const bool may_be_unknown = !has_result && (MayBeMarked(id) || MayBeBelowFloors(fence));
  if (result.fence == v1::FENCE_UNKNOWN && may_be_unknown) return std::nullopt;
  const v1::FenceState expected = AnswerTo(request, order);
  if (result.fence != expected) {
    return WrongAnswer(fence, v1::FenceState_Name(expected), v1::FenceState_Name(result.fence));
  }
  if (expected == v1::FENCE_STALE) return std::nullopt;
  if (expected == v1::FENCE_FOUND) {
    const std::string stored = OutcomeText(request.commit_ts, request.start_ts);
    const std::string told = OutcomeText(result.commit_ts.value(), result.result);
    return stored == told ? MaybeViolation() : WrongAnswer(fence, stored, told);
  }
  request.fence = order;
  request.first_record = std::min(request.first_record, fence.fence_ts());
  std::set<uint64_t> listed;
  for (const v1::TxnId& txn : result.pending) listed.insert(txn.start_ts());
  const std::set<uint64_t> pending = PendingBefore(request, order);
  if (listed == pending) return std::nullopt;
  return WrongAnswer(fence, "pending attempts " + absl::StrJoin(pending, " "),
                     absl::StrJoin(listed, " "));
}

void RetryModel::OnFloors(const v1::RaiseFloors& floors) {
  start_floor_ = std::max(start_floor_, floors.start_ts_floor());
  dedupe_floor_ = std::max(dedupe_floor_, floors.dedupe_floor());
  if (!floors.has_marks()) return;
  const v1::MarkLimits& limits = floors.marks();
  expired_below_ = std::max(expired_below_, limits.expired_below());
  recent_after_unix_s_ =
      std::max(recent_after_unix_s_, limits.now_unix_s() - limits.retention_s() / 2);
}

void RetryModel::OnMove(uint64_t ts) {
  for (auto& [id, request] : requests_) {
    if (request.fence != Order()) request.fence.second = ts;
  }
}

}  // namespace graphdb::sim
