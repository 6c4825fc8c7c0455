#include "core/cluster/statement/driving_reads.h"

#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/control/context.h"
#include "core/cluster/control/hold.h"

namespace graphdb::cluster::statement {
namespace {

constexpr Duration kBatchesHoldLease = Duration::Seconds(300);  // query.batches_hold_lease
constexpr Duration kTakeHoldAgainAfter = Duration::Seconds(1);
// So many times TransactionLimits::life are left for taking the hold.
constexpr int64_t kLivesKeptAlive = 10;

txn::TransactionLimits UntilHeld(txn::TransactionLimits limits) {
  limits.kept_life = std::min(limits.kept_life, limits.life * kLivesKeptAlive);
  return limits;
}

}  // namespace

DrivingReads::DrivingReads(txn::ShardClient& shards, Random random, txn::TransactionLimits limits)
    : client_(shards), manager_(client_, random, UntilHeld(limits)) {}

void DrivingReads::Forget(Timestamp ts) {
  kept_since_.erase(ts);
  Adjust();
}

void DrivingReads::Tick() {
  manager_.Tick();
  Adjust();
}

Timestamp DrivingReads::Wanted() const {
  if (kept_since_.empty() || cluster_ == nullptr || !client_.features().migration) {
    return Timestamp();
  }
  const auto& [oldest, since] = *kept_since_.begin();
  const bool slow = client_.Now() - since >= control::Hold::SlowAfter(*cluster_);
  return slow && !GRAPHDB_MUTANT("rule-J1.holds-versions") ? oldest : Timestamp();
}

void DrivingReads::Adjust() {
  const Timestamp wanted = Wanted();
  if (moving_ || wanted == held_) return;
  if (wanted == Timestamp()) return Release();
  moving_ = true;
  Spawn(MoveHold(wanted), [this] { moving_ = false; });
}

Task<void> DrivingReads::MoveHold(Timestamp to) {
  const std::shared_ptr<control::Hold> next = control::Hold::ForReader(*cluster_);
  next->LimitLease(kBatchesHoldLease);
  const absl::Status taken = co_await next->Take(to);
  if (!taken.ok()) {
    next->ReleaseInBackground();  // some shards may have it
    co_return co_await client_.Sleep(kTakeHoldAgainAfter);
  }
  GRAPHDB_COVER("statement.driving_read_held");
  Release();
  hold_ = next;
  held_ = to;
}

void DrivingReads::Release() {
  held_ = Timestamp();
  const std::shared_ptr<control::Hold> hold = std::exchange(hold_, nullptr);
  if (hold != nullptr && !GRAPHDB_MUTANT("rule-J1.releases-hold")) hold->ReleaseInBackground();
}

}  // namespace graphdb::cluster::statement
