#include "core/txn/leader/read_floor.h"

#include <algorithm>

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace graphdb::txn {

void ReadFloor::Raise(Timestamp ts) {
  floor_ = std::max(floor_, ts);
  replica_.NoteIssued(ts);
}

void ReadFloor::RaiseResolved(Timestamp ts) {
  if (GRAPHDB_MUTANT("rule-T3.floor-resolved")) return;
  Raise(ts);
}

void ReadFloor::Ask() {
  ready_ = false;
  ask_ = outbox_.NextId();
  outbox_.Emit(shard_effect::AskOracle{ask_, 1, /*for_new_leader=*/true});
}

void ReadFloor::ArmTimer() {
  timer_ = outbox_.NextId();
  outbox_.Emit(shard_effect::SetTimer{timer_, replica_.options().ask_after});
}

bool ReadFloor::TakeAsk(uint64_t id) {
  if (ask_ == 0 || id != ask_) return false;
  GRAPHDB_CHECK_SIM(!ready_) << "commits were allowed before the first floor was known";
  ask_ = 0;
  return true;
}

bool ReadFloor::TakeTimer(uint64_t id) {
  if (timer_ == 0 || id != timer_) return false;
  timer_ = 0;
  return true;
}

bool ReadFloor::IsPlausible(Timestamp ts) const {
  constexpr uint64_t kAheadMax = 1u << 20;
  return ts.value() <= replica_.newest_issued().value() + kAheadMax;
}

void ReadFloor::OfferSpares(Timestamp read_ts, uint32_t count) {
  constexpr uint32_t kSparesMax = 1024;
  count = std::min(count, kSparesMax);
  if (count > 0 && read_ts > spares_.after) spares_ = {read_ts, Timestamp(read_ts.value() + count)};
}

std::optional<Timestamp> ReadFloor::TakeSpare(Timestamp start_ts) {
  const Timestamp next = std::max({floor_, spares_.after, start_ts}).Next();
  const bool beyond = next > spares_.through && !GRAPHDB_MUTANT("rule-T3.spares-end");
  if (beyond || spares_.through == Timestamp()) return std::nullopt;
  GRAPHDB_CHECK_SIM(ready_ && spares_.after < next && next <= spares_.through)
      << "timestamp " << next << " may belong to another transaction";
  spares_.after = next;
  return next;
}

}  // namespace graphdb::txn
