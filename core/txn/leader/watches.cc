#include "core/txn/leader/watches.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/shard/records.h"

namespace graphdb::txn {
namespace {

// Whoever waits for a transaction is released by an event that is certain to come.
template <typename Watch>
void CheckWatches(const std::map<Timestamp, Watch>& watches,
                  const std::map<uint64_t, Timestamp>& asks,
                  const std::map<uint64_t, Timestamp>& timers) {
  if (!CostlyChecksEnabled()) return;
  for (const auto& [start_ts, watch] : watches) {
    const auto is_own = [own = start_ts](const auto& entry) { return entry.second == own; };
    GRAPHDB_CHECK_EQ(watch.txn.start_ts(), start_ts.value());
    GRAPHDB_CHECK(watch.readers.empty() || watch.timer) << "nobody asks for " << start_ts;
    GRAPHDB_CHECK(watch.writers.empty() || watch.asking || watch.in_pieces)
        << "nobody releases the writers that wait for " << start_ts;
    GRAPHDB_CHECK(!watch.asking || std::ranges::any_of(asks, is_own)) << start_ts;
    GRAPHDB_CHECK(!watch.timer || std::ranges::any_of(timers, is_own)) << start_ts;
  }
}

}  // namespace

// Null where the transaction is not prepared here.
Watches::Watch* Watches::WatchOn(Timestamp start_ts) {
  const auto found = watches_.find(start_ts);
  if (found != watches_.end()) return &found->second;
  const auto prepared = shard::GetRecord<v1::PreparedRecord>(
      replica_.engine(), "prepared", shard::PreparedKey(replica_.options().shard, start_ts));
  if (!prepared.ok() || !prepared->has_value()) return nullptr;
  Watch& watch = watches_[start_ts];
  watch.txn = (*prepared)->txn();
  watch.in_pieces = (*prepared)->has_pieces();
  watch.period = replica_.options().ask_after;
  return &watch;
}

bool Watches::AddReader(Timestamp start_ts, uint64_t id) {
  Watch* watch = WatchOn(start_ts);
  if (watch == nullptr) return false;
  watch->readers.insert(id);
  if (!watch->timer) ArmTimer(start_ts, watch);
  CheckWatches(watches_, asks_, timers_);
  return true;
}

bool Watches::AddWriter(Timestamp start_ts, uint64_t id) {
  Watch* watch = WatchOn(start_ts);
  // A Resolve that is proposed already goes before us in the log, unless it takes several steps.
  if (watch == nullptr || (watch->resolving && !watch->in_pieces)) return false;
  watch->writers.insert(id);
  if (!watch->asking && !watch->resolving) Ask(start_ts, watch, v1::PEEK);
  CheckWatches(watches_, asks_, timers_);
  return true;
}

void Watches::DemandDecision(Timestamp start_ts) {
  Watch* watch = WatchOn(start_ts);
  if (watch == nullptr || watch->asking || watch->resolving) return;
  GRAPHDB_COVER("txn.janitor_asks_home");
  Ask(start_ts, watch, v1::ABORT);
}

void Watches::AskHome(Timestamp start_ts) {
  Watch* watch = WatchOn(start_ts);
  if (watch != nullptr && !watch->asking && !watch->resolving) Ask(start_ts, watch, v1::QUESTION);
}

std::vector<Timestamp> Watches::InPieces() const {
  std::vector<Timestamp> found;
  for (const auto& [start_ts, watch] : watches_) {
    if (watch.in_pieces) found.push_back(start_ts);
  }
  return found;
}

Watches::Released Watches::ReleaseFromPieces(Timestamp start_ts) {
  Watch& watch = watches_.at(start_ts);
  Released released{start_ts, {}, {}};
  if (!watch.asking) released.writers.swap(watch.writers);
  if (replica_.IsResolving(start_ts)) released.readers.swap(watch.readers);
  return released;
}

void Watches::ArmTimer(Timestamp start_ts, Watch* watch) {
  watch->timer = true;
  const uint64_t timer = outbox_.NextId();
  timers_[timer] = start_ts;
  outbox_.Emit(shard_effect::SetTimer{timer, watch->period});
}

void Watches::Ask(Timestamp start_ts, Watch* watch, v1::StatusMode mode) {
  if (GRAPHDB_MUTANT("rule-T2.asks-home") && mode != v1::PEEK) return;
  if (watch->in_pieces && replica_.IsResolving(start_ts)) return;
  if (watch->in_pieces && mode == v1::ABORT) mode = v1::ABORT_IF_IDLE;
  watch->asking = true;
  const uint64_t ask = outbox_.NextId();
  asks_[ask] = start_ts;
  v1::ShardRequest request;
  *request.mutable_question()->mutable_txn() = watch->txn;
  request.mutable_question()->set_mode(mode);
  outbox_.Emit(shard_effect::SendToSlot{ask, Slot(static_cast<uint16_t>(watch->txn.home_slot())),
                                        std::move(request)});
}

std::optional<Watches::Released> Watches::OnAnswer(uint64_t ask, bool ok,
                                                   const v1::ShardResponse& response) {
  const auto asked = asks_.extract(ask);
  if (asked.empty()) return std::nullopt;
  const Timestamp start_ts = asked.mapped();
  Released released{start_ts, {}, {}};
  const auto found = watches_.find(start_ts);
  if (found == watches_.end()) return released;
  Watch& watch = found->second;
  watch.asking = false;
  const v1::TxnState state = ok ? response.state().state() : v1::TXN_UNSET;
  if (IsDecided(state) && !watch.resolving && !replica_.IsResolving(start_ts)) {
    ProposeResolve(start_ts, state, Timestamp(response.state().commit_ts()));
  }
  if (!watch.in_pieces || !IsDecided(state)) released.writers.swap(watch.writers);
  DropIdleWatch(start_ts);
  CheckWatches(watches_, asks_, timers_);
  return released;
}

void Watches::ProposeResolve(Timestamp start_ts, v1::TxnState state, Timestamp commit_ts) {
  GRAPHDB_CHECK_SIM(IsDecided(state) && (state != v1::TXN_COMMITTED || commit_ts > start_ts))
      << "transaction " << start_ts << " is resolved without a decision";
  GRAPHDB_CHECK(!watches_.at(start_ts).resolving) << "a second Resolve for " << start_ts;
  watches_[start_ts].resolving = true;
  if (state == v1::TXN_COMMITTED) floor_.RaiseResolved(commit_ts);
  v1::ShardCommand command;
  command.mutable_resolve()->set_start_ts(start_ts.value());
  command.mutable_resolve()->set_state(state);
  command.mutable_resolve()->set_commit_ts(commit_ts.value());
  Proposal proposal;
  proposal.resolves = start_ts;
  proposals_.Propose(std::move(command), std::move(proposal));
}

Watches::Released Watches::OnResolved(Timestamp start_ts) {
  auto watch = watches_.extract(start_ts);
  if (watch.empty()) return {start_ts, {}, {}};
  return {start_ts, std::move(watch.mapped().readers), std::move(watch.mapped().writers)};
}

void Watches::OnResolveLost(Timestamp start_ts) {
  const auto watch = watches_.find(start_ts);
  if (watch != watches_.end()) watch->second.resolving = false;
  DropIdleWatch(start_ts);
}

void Watches::OnTimer(uint64_t id) {
  const auto timer = timers_.extract(id);
  if (timer.empty()) return;
  const Timestamp start_ts = timer.mapped();
  const auto found = watches_.find(start_ts);
  if (found == watches_.end()) return;
  Watch& watch = found->second;
  watch.timer = false;
  watch.waited = watch.waited + watch.period;
  watch.period = std::min(watch.period * 2, replica_.options().ask_after * 8);
  const bool demand = watch.waited >= replica_.options().abort_after;
  if (!watch.resolving && demand && GRAPHDB_MUTANT("rule-T6.timer-proposes")) {
    ProposeResolve(start_ts, v1::TXN_ABORTED, Timestamp());
  } else if (!watch.asking && !watch.resolving) {
    if (demand) GRAPHDB_COVER("txn.reader_demands_decision");
    Ask(start_ts, &watch, demand ? v1::ABORT : v1::QUESTION);
  }
  if (!watch.readers.empty()) ArmTimer(start_ts, &watch);
  CheckWatches(watches_, asks_, timers_);
}

void Watches::DropIdleWatch(Timestamp start_ts) {
  const auto found = watches_.find(start_ts);
  if (found == watches_.end()) return;
  const Watch& watch = found->second;
  const bool needed = !watch.readers.empty() || !watch.writers.empty() || watch.asking ||
                      watch.resolving || watch.timer;
  if (!needed) watches_.erase(found);
}

}  // namespace graphdb::txn
