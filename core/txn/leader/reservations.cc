#include "core/txn/leader/reservations.h"

#include <iterator>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"

namespace graphdb::txn {

absl::Status Reservations::Take(v1::Reserve request) {
  GRAPHDB_ASSIGN_OR_RETURN(
      Footprint footprint,
      Footprint::Of(std::move(*request.mutable_footprint()), request.everything()));
  const auto earlier = held_.find(request.priority());
  if (earlier == held_.end()) {
    held_.emplace(request.priority(), Held{request.owner(), std::move(footprint)});
  } else {
    earlier->second.footprint = std::move(footprint);
  }
  return absl::OkStatus();
}

void Reservations::Serve(uint64_t id, v1::Reserve request) {
  const uint64_t priority = request.priority();
  const v1::Reserve::Action action = request.action();
  ArmTimer();
  if (action == v1::Reserve::RELEASE) {
    released_[priority] = ticks_;
    Remove(priority);
  } else if (action == v1::Reserve::TAKE && !released_.contains(priority)) {
    const absl::Status taken = Take(std::move(request));
    if (!taken.ok()) return outbox_.Reply(id, v1::SHARD_INVALID, std::string(taken.message()));
  }
  const auto found = held_.find(priority);
  if (found == held_.end()) return outbox_.Reply(id, v1::SHARD_OK);
  Held& held = found->second;
  held.renewed = ticks_;
  if (action == v1::Reserve::RENEW) return outbox_.Reply(id, v1::SHARD_OK);
  if (held.waiter.has_value()) Answer(held);
  held.waiter = Waiter{id, ticks_};
  LookAhead(priority, held);
}

std::optional<Reservations::Obstacle> Reservations::FindObstacle(uint64_t priority,
                                                                 const Contender& contender) const {
  for (auto it = std::make_reverse_iterator(held_.lower_bound(priority)); it != held_.rend();
       ++it) {
    const std::optional<std::string> met = it->second.footprint.Meets(contender, replica_.engine());
    if (!met.has_value()) continue;
    return Obstacle{it->first, it->second.owner,
                    absl::StrCat(*met, " on shard ", replica_.options().shard.value())};
  }
  return std::nullopt;
}

void Reservations::LookAhead(uint64_t priority, Held& held) {
  if (!held.waiter.has_value()) return;
  held.waiter->obstacle = FindObstacle(priority, held.footprint.AsContender());
  if (held.waiter->obstacle.has_value()) GRAPHDB_COVER("txn.reservation_waits");
  held.waiter->last_proposal = proposals_.last();
  AnswerIfReady(held);
}

// A write that was admitted earlier would commit above the timestamp that the owner takes next.
void Reservations::AnswerIfReady(Held& held) {
  if (!held.waiter.has_value()) return;
  Waiter& waiter = *held.waiter;
  if (waiter.obstacle.has_value() || proposals_.HasAnyUpTo(waiter.last_proposal)) return;
  if (!waiter.prepared.has_value()) {
    std::set<Timestamp> prepared;
    const auto note = [&](const v1::PreparedRecord& record) {
      if (held.footprint.MayMeet(record)) prepared.insert(Timestamp(record.txn().start_ts()));
      return absl::OkStatus();
    };
    // Damage is reported by the next read or write.
    shard::VisitPrepared(replica_.engine(), replica_.options().shard, note).IgnoreError();
    waiter.prepared = std::move(prepared);
  }
  if (waiter.prepared->empty()) Answer(held);
}

void Reservations::Answer(Held& held) {
  const std::optional<Waiter> waiter = std::exchange(held.waiter, std::nullopt);
  if (!waiter.has_value()) return;
  v1::ShardResponse response;
  if (waiter->obstacle.has_value()) {
    response.mutable_reserve()->set_blocked_by(waiter->obstacle->owner);
    response.mutable_reserve()->set_resource(waiter->obstacle->resource);
  }
  outbox_.Emit(shard_effect::Reply{waiter->request, std::move(response)});
}

void Reservations::Remove(uint64_t priority) {
  auto removed = held_.extract(priority);
  if (removed.empty()) return;
  Answer(removed.mapped());
  for (auto it = held_.upper_bound(priority); it != held_.end(); ++it) {
    const std::optional<Waiter>& waiter = it->second.waiter;
    if (waiter.has_value() && waiter->obstacle.has_value() &&
        waiter->obstacle->priority == priority) {
      LookAhead(it->first, it->second);
    }
  }
}

void Reservations::OnApplied(const shard::ApplyResult& result) {
  for (auto& [priority, held] : held_) {
    if (held.waiter.has_value() && held.waiter->prepared.has_value()) {
      for (const Timestamp start_ts : result.resolved) held.waiter->prepared->erase(start_ts);
    }
    AnswerIfReady(held);
  }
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
  std::erase_if(released_, [this](const auto& one) { return ticks_ - one.second > kLeaseTicks; });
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
  const bool has_entries = !held_.empty() || !released_.empty();
  if (has_entries && !GRAPHDB_MUTANT("rule-T10.timer-continues")) ArmTimer();
  return true;
}

void Reservations::Describe(LeaderMemory* memory) const {
  memory->lease_ticks = ticks_;
  for (const auto& [priority, held] : held_) memory->leases.push_back({priority, held.renewed});
  for (const auto& [priority, tick] : released_) memory->leases.push_back({priority, tick});
}

void Reservations::RefuseAll() {
  for (const auto& [priority, held] : held_) {
    if (held.waiter.has_value()) outbox_.Reply(held.waiter->request, v1::SHARD_NOT_LEADER);
  }
}

}  // namespace graphdb::txn
