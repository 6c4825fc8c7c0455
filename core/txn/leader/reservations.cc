#include "core/txn/leader/reservations.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/txn/leader/changes.h"

namespace graphdb::txn {
namespace {

// Invariants 1 and 2 of the class.
template <typename Held>
void CheckWaiters(const std::map<uint64_t, Held>& all, uint64_t ticks) {
  if (!CostlyChecksEnabled()) return;
  for (const auto& [priority, held] : all) {
    if (!held.waiter.has_value()) continue;
    GRAPHDB_CHECK_LT(ticks - held.waiter->since, Reservations::kWaitTicksMax) << priority;
    const std::optional<Reservations::Obstacle>& obstacle = held.waiter->obstacle;
    if (!obstacle.has_value()) continue;
    GRAPHDB_CHECK(all.contains(obstacle->priority))
        << priority << " waits for " << obstacle->priority << ", which has ended";
    GRAPHDB_CHECK_EQ(obstacle->younger, obstacle->priority > priority);
    const auto is_granted = [](const auto& part) { return part.second.granted; };
    GRAPHDB_CHECK(obstacle->younger || std::ranges::none_of(held.parts, is_granted))
        << priority << " keeps a grant while it waits for the older " << obstacle->priority;
  }
}

}  // namespace

absl::Status Reservations::Take(v1::Reserve* request) {
  const auto released = released_.find(request->priority());
  if (released != released_.end() && request->number() <= released->second.number) {
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(Footprint footprint, Footprint::Of(request));
  Held& held = held_.try_emplace(request->priority(), Held{request->owner()}).first->second;
  if (request->number() == 0) held.parts.clear();
  held.parts.try_emplace(request->number(), Part{std::move(footprint)});
  return absl::OkStatus();
}

void Reservations::Serve(uint64_t id, v1::Reserve request) {
  const uint64_t priority = request.priority();
  const v1::Reserve::Action action = request.action();
  ArmTimer();
  const auto earlier = held_.find(priority);
  const bool overtaken = earlier != held_.end() && request.number() < earlier->second.number;
  if (overtaken && action != v1::Reserve::RENEW) return outbox_.Reply(id, v1::SHARD_OK);
  if (action == v1::Reserve::RELEASE) {
    Release& release = released_[priority];
    release = {ticks_, std::max(release.number, request.number())};
    Remove(priority);
  } else if (action == v1::Reserve::TAKE) {
    const absl::Status taken = Take(&request);
    if (!taken.ok()) return outbox_.Reply(id, v1::SHARD_INVALID, std::string(taken.message()));
  }
  const auto found = held_.find(priority);
  if (found == held_.end()) return outbox_.Reply(id, v1::SHARD_OK);
  Held& held = found->second;
  held.renewed = ticks_;
  if (action == v1::Reserve::RENEW) return outbox_.Reply(id, v1::SHARD_OK);
  held.number = request.number();
  Answer(held);
  if (action == v1::Reserve::YIELD) {
    DropGrants(priority, held);
    return outbox_.Reply(id, v1::SHARD_OK);
  }
  held.waiter = Waiter{id, ticks_, Timestamp(request.since()), request.impatience()};
  LookAhead(priority, held);
  CheckWaiters(held_, ticks_);
}

std::optional<Reservations::Obstacle> Reservations::Meets(uint64_t priority, const Held& held,
                                                          const Contender& contender,
                                                          bool only_grants) const {
  for (const auto& [number, part] : held.parts) {
    if (only_grants && !part.granted) continue;
    const std::optional<std::string> met = part.footprint.Meets(contender, replica_.engine());
    if (!met.has_value()) continue;
    return Obstacle{priority, held.owner,
                    absl::StrCat(*met, " on shard ", replica_.options().shard.value())};
  }
  return std::nullopt;
}

bool Reservations::NeedsGrantOf(const Held& waiting, const Held& holder) const {
  return std::any_of(waiting.parts.begin(), waiting.parts.end(), [&](const auto& numbered) {
    const Part& part = numbered.second;
    return !part.granted &&
           Meets(0, holder, part.footprint.AsContender(), /*only_grants=*/true).has_value();
  });
}

// A transaction that has to wait for the contender anyway does not hold it back in turn.
std::optional<Reservations::Obstacle> Reservations::FindOlder(uint64_t priority,
                                                              const Contender& contender) const {
  const auto own = held_.find(priority);
  for (auto it = std::make_reverse_iterator(held_.lower_bound(priority)); it != held_.rend();
       ++it) {
    std::optional<Obstacle> met = Meets(it->first, it->second, contender, /*only_grants=*/false);
    if (met.has_value() && own != held_.end() && NeedsGrantOf(it->second, own->second)) {
      met = Meets(it->first, it->second, contender, /*only_grants=*/true);
    }
    if (met.has_value()) return met;
  }
  return std::nullopt;
}

std::optional<Reservations::Obstacle> Reservations::FindYounger(uint64_t priority,
                                                                const Contender& contender) const {
  for (auto it = held_.upper_bound(priority); it != held_.end(); ++it) {
    std::optional<Obstacle> met = Meets(it->first, it->second, contender, /*only_grants=*/true);
    if (!met.has_value()) continue;
    GRAPHDB_COVER("txn.waits_for_grant");
    met->younger = true;
    return met;
  }
  return std::nullopt;
}

std::optional<Reservations::Obstacle> Reservations::FindObstacle(uint64_t priority,
                                                                 const Contender& contender) const {
  std::optional<Obstacle> older = FindOlder(priority, contender);
  if (older.has_value()) return older;
  return FindYounger(priority, {contender.touched, contender.filters, /*holds_reads=*/false});
}

void Reservations::LookAhead(uint64_t priority, Held& held) {
  if (!held.waiter.has_value()) return;
  std::optional<Obstacle> obstacle;
  for (const auto find : {&Reservations::FindOlder, &Reservations::FindYounger}) {
    for (const auto& [number, part] : held.parts) {
      if (part.granted || obstacle.has_value()) continue;
      obstacle = (this->*find)(priority, part.footprint.AsContender());
    }
  }
  held.waiter->obstacle = obstacle;
  held.waiter->last_proposal = proposals_.last();
  if (!obstacle.has_value()) {
    for (auto& [number, part] : held.parts) part.granted = number != 0;
    return AnswerIfReady(held);
  }
  GRAPHDB_COVER("txn.reservation_waits");
  const v1::Reserve::Impatience least =
      obstacle->younger ? v1::Reserve::ALWAYS : v1::Reserve::BEHIND_OLDER;
  if (held.waiter->impatience >= least) Answer(held);
  if (!obstacle->younger && !GRAPHDB_MUTANT("rule-T10.younger-gives-way")) {
    DropGrants(priority, held);
  }
}

// A write that was admitted earlier would commit above the timestamp that the owner takes next.
void Reservations::AnswerIfReady(Held& held) {
  if (!held.waiter.has_value()) return;
  Waiter& waiter = *held.waiter;
  if (waiter.obstacle.has_value() || proposals_.HasAnyUpTo(waiter.last_proposal)) return;
  if (!waiter.prepared.has_value()) {
    std::set<Timestamp> prepared;
    const auto note = [&](const v1::PreparedRecord& record) {
      for (const auto& [number, part] : held.parts) {
        if (part.current || !part.footprint.MayMeet(record)) continue;
        prepared.insert(Timestamp(record.txn().start_ts()));
      }
      return absl::OkStatus();
    };
    // Damage is reported by the next read or write.
    shard::VisitPrepared(replica_.engine(), replica_.options().shard, note).IgnoreError();
    waiter.prepared = std::move(prepared);
  }
  if (waiter.prepared->empty()) Answer(held);
}

bool Reservations::IsCurrent(Held& held, const Waiter& waiter) {
  if (held.number == 0 || !waiter.prepared.has_value() || !waiter.prepared->empty()) return false;
  for (auto& [number, part] : held.parts) {
    if (part.current) continue;
    const Contender data = part.footprint.AsContender();
    part.current = IsUnchanged(replica_, waiter.start_ts, data.touched, data.filters);
    if (!part.current) return false;
  }
  return true;
}

void Reservations::Answer(Held& held) {
  const std::optional<Waiter> waiter = std::exchange(held.waiter, std::nullopt);
  if (!waiter.has_value()) return;
  v1::ShardResponse response;
  if (waiter->obstacle.has_value()) {
    response.mutable_reserve()->set_blocked_by(waiter->obstacle->owner);
    response.mutable_reserve()->set_resource(waiter->obstacle->resource);
    response.mutable_reserve()->set_younger(waiter->obstacle->younger);
  } else if (IsCurrent(held, *waiter)) {
    response.mutable_reserve()->set_unchanged(true);
  }
  outbox_.Emit(shard_effect::Reply{waiter->request, std::move(response)});
}

void Reservations::WakeWaitersFor(uint64_t priority) {
  for (auto& [other, held] : held_) {
    const std::optional<Waiter>& waiter = held.waiter;
    if (waiter.has_value() && waiter->obstacle.has_value() &&
        waiter->obstacle->priority == priority) {
      LookAhead(other, held);
    }
  }
}

void Reservations::DropGrants(uint64_t priority, Held& held) {
  bool had_any = false;
  for (auto& [number, part] : held.parts) {
    had_any = std::exchange(part.granted, false) || had_any;
    part.current = false;
  }
  if (!had_any) return;
  GRAPHDB_COVER("txn.grant_given_up");
  WakeWaitersFor(priority);
}

void Reservations::Remove(uint64_t priority) {
  auto removed = held_.extract(priority);
  if (removed.empty()) return;
  Answer(removed.mapped());
  WakeWaitersFor(priority);
}

void Reservations::OnApplied(const shard::ApplyResult& result) {
  for (auto& [priority, held] : held_) {
    if (held.waiter.has_value() && held.waiter->prepared.has_value()) {
      for (const Timestamp start_ts : result.resolved) held.waiter->prepared->erase(start_ts);
    }
    AnswerIfReady(held);
  }
}

std::set<Timestamp> Reservations::Overdue() const {
  std::set<Timestamp> overdue;
  for (const auto& [priority, held] : held_) {
    const std::optional<Waiter>& waiter = held.waiter;
    if (!waiter.has_value() || !waiter->prepared.has_value() || ticks_ - waiter->since < 2)
      continue;
    overdue.insert(waiter->prepared->begin(), waiter->prepared->end());
  }
  return overdue;
}

void Reservations::ArmTimer() {
  if (timer_ != 0) return;
  timer_ = outbox_.NextId();
  outbox_.Emit(shard_effect::SetTimer{timer_, kTick});
}

bool Reservations::OnTimer(uint64_t id) {
  if (id != timer_) return false;
  timer_ = 0;
  ++ticks_;
  std::erase_if(released_,
                [this](const auto& one) { return ticks_ - one.second.tick > kLeaseTicks; });
  std::vector<uint64_t> expired;
  for (auto& [priority, held] : held_) {
    if (held.waiter.has_value() && ticks_ - held.waiter->since >= kWaitTicksMax) Answer(held);
    if (ticks_ - held.renewed > kLeaseTicks && !GRAPHDB_MUTANT("rule-T10.lease-ends")) {
      expired.push_back(priority);
    }
  }
  for (const uint64_t priority : expired) {
    GRAPHDB_COVER("txn.reservation_expired");
    Remove(priority);
  }
  CheckWaiters(held_, ticks_);
  const bool has_entries = !held_.empty() || !released_.empty();
  if (has_entries && !GRAPHDB_MUTANT("rule-T10.timer-continues")) ArmTimer();
  return true;
}

void Reservations::Describe(LeaderMemory* memory) const {
  memory->lease_ticks = ticks_;
  for (const auto& [priority, held] : held_) memory->leases.push_back({priority, held.renewed});
  for (const auto& [priority, one] : released_) memory->leases.push_back({priority, one.tick});
}

void Reservations::RefuseAll() {
  for (const auto& [priority, held] : held_) {
    if (held.waiter.has_value()) outbox_.Reply(held.waiter->request, v1::SHARD_NOT_LEADER);
  }
}

}  // namespace graphdb::txn
