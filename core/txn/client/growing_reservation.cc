#include "core/txn/client/growing_reservation.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb::txn {
namespace {

constexpr size_t kTakesMax = 256;  // txn.turns_max

template <typename Item, typename Test>
void EraseItemsIf(google::protobuf::RepeatedPtrField<Item>* items, Test test) {
  items->erase(std::remove_if(items->begin(), items->end(), test), items->end());
}

}  // namespace

GrowingReservation::GrowingReservation(ShardClient& client, uint64_t priority, std::string owner,
                                       uint64_t& last_number)
    : client_(client),
      owner_(std::move(owner)),
      last_number_(last_number),
      lease_(client, priority) {}

void GrowingReservation::KeepNew(ShardId shard, v1::TxnPart* part) {
  Items& items = items_[shard];
  item_count_ -= items.size();
  const auto is_known = [&items](const char* kind, const std::string& bytes) {
    return !items.Insert(absl::StrCat(kind, bytes), true);
  };
  EraseItemsIf(part->mutable_writes(),
               [&](const v1::TxnWrite& write) { return is_known("w", write.key()); });
  EraseItemsIf(part->mutable_read_keys(), [&](const std::string& key) {
    return items.Contains(absl::StrCat("w", key)) || is_known("r", key);
  });
  EraseItemsIf(part->mutable_read_ranges(),
               [&](const v1::KeyRange& range) { return is_known("g", range.SerializeAsString()); });
  EraseItemsIf(part->mutable_read_filters(), [&](const v1::NodeFilter& filter) {
    return is_known("f", filter.SerializeAsString());
  });
  item_count_ += items.size();
}

GrowingReservation::Asks GrowingReservation::TakesFor(Request* request) {
  Asks takes;
  if (takes_ >= kTakesMax || item_count_ >= Footprints::kItemsMax) return takes;
  for (auto& [shard, footprint] : request->footprints.shards()) {
    KeepNew(shard, &footprint.part);
    const bool everything =
        footprint.truncated && request->whole_shards && items_[shard].Insert("everything", true);
    if (footprint.part.ByteSizeLong() == 0 && !everything) continue;
    v1::Reserve& take = takes[shard];
    take.set_owner(owner_);
    take.set_everything(everything);
    *take.mutable_footprint() = std::move(footprint.part);
    lease_.Add(shard);
  }
  if (!takes.empty()) ++takes_;
  return takes;
}

v1::ShardRequest GrowingReservation::Number(v1::Reserve reserve) {
  reserve.set_priority(lease_.priority());
  reserve.set_number(++last_number_);
  v1::ShardRequest request;
  *request.mutable_reserve() = std::move(reserve);
  return request;
}

void GrowingReservation::GiveWay(std::set<ShardId>* pending) {
  v1::Reserve yield;
  yield.set_action(v1::Reserve::YIELD);
  for (const ShardId shard : std::exchange(granted_, {})) {
    GRAPHDB_COVER("txn.gives_way");
    pending->insert(shard);
    Spawn(client_.Send(shard, Number(yield)), [](const absl::StatusOr<v1::ShardResponse>&) {});
  }
}

// It waits at one shard at a time, so that it always knows whether it is waiting for an older one.
Task<GrowingReservation::Turn> GrowingReservation::Add(Request request) {
  const bool had_grants = !granted_.empty();
  const bool gives_way = !GRAPHDB_MUTANT("rule-T10.younger-gives-way");
  Asks asks = TakesFor(&request);
  std::set<ShardId> pending;
  for (const auto& [shard, take] : asks) pending.insert(shard);
  Turn turn;
  while (!pending.empty() && !request.gives_up()) {
    GRAPHDB_CHECK(!asks.empty()) << "it waits for a shard that it does not ask";
    ShardRequests requests;
    for (auto& [shard, ask] : asks) {
      ask.set_since(request.start_ts.value());
      if (!granted_.empty() && gives_way) ask.set_impatience(v1::Reserve::BEHIND_OLDER);
      if (asks.size() > 1) ask.set_impatience(v1::Reserve::ALWAYS);
      GRAPHDB_CHECK_SIM(granted_.empty() || ask.impatience() != v1::Reserve::NEVER)
          << "it may wait for an older transaction while it has a grant";
      requests.emplace_back(shard, Number(std::move(ask)));
    }
    const ShardAnswers answers = co_await SendAll(client_, std::move(requests));
    std::optional<ShardId> blocked;
    bool behind_older = false;
    auto answer = answers.begin();
    for (const auto& [shard, ask] : std::exchange(asks, {})) {
      const v1::ReserveResponse reply = answer->ok() ? (*answer)->reserve() : v1::ReserveResponse();
      ++answer;
      if (reply.blocked_by().empty()) {
        pending.erase(shard);
        granted_.insert(shard);
        turn.changed = turn.changed || !reply.unchanged();
      } else if (!behind_older) {
        blocked = shard;
        behind_older = !reply.younger();
        request.waits->blocked_by = reply.blocked_by();
        request.waits->resource = reply.resource();
      }
    }
    if (behind_older && gives_way) {
      turn.gave_way = had_grants;
      GiveWay(&pending);
    }
    for (const ShardId shard : pending) {
      if (blocked.value_or(shard) == shard) asks[shard].set_action(v1::Reserve::WAIT);
    }
  }
  turn.granted = pending.empty();
  co_return turn;
}

}  // namespace graphdb::txn
