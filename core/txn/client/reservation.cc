#include "core/txn/client/reservation.h"

#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/storage/keys.h"
#include "core/txn/commit/piece_cutter.h"

namespace graphdb::txn {
namespace {

constexpr Threshold kFootprintBytesMax{"footprint-bytes", 512u << 10};  // for one shard
constexpr size_t kItemBytes = 12;                                       // beside its key
constexpr Duration kRenewPeriod = Duration::Milliseconds(500);
// A request that has lost this often with a part of its data reserved takes those shards whole.
constexpr uint32_t kPartialTakesMax = 2;

v1::ShardRequest RequestOf(uint64_t priority, v1::Reserve::Action action) {
  v1::ShardRequest request;
  request.mutable_reserve()->set_priority(priority);
  request.mutable_reserve()->set_action(action);
  return request;
}

ShardId ShardOfKey(const shard::ShardMap& map, const std::string& key) {
  return map.ShardOf(storage::SlotOfKey(key));
}

}  // namespace

v1::TxnPart* Footprints::PartWithRoom(ShardId shard, size_t bytes) {
  OfShard& own = shards_[shard];
  if (own.bytes + bytes + kItemBytes > kFootprintBytesMax()) {
    own.truncated = true;
    return nullptr;
  }
  own.bytes += bytes + kItemBytes;
  return &own.part;
}

void Footprints::AddFilters(const shard::ShardMap& map,
                            const std::vector<v1::NodeFilter>& filters) {
  for (const v1::NodeFilter& filter : filters) {
    const size_t bytes = filter.ByteSizeLong();
    for (const shard::ShardEntry& entry : map.shards()) {
      if (v1::TxnPart* const part = PartWithRoom(entry.shard, bytes)) {
        *part->add_read_filters() = filter;
      }
    }
  }
}

void Footprints::AddRange(const shard::ShardMap& map, const std::string& begin,
                          const std::string& end) {
  v1::TxnPart* const part = PartWithRoom(ShardOfKey(map, begin), begin.size() + end.size());
  if (part != nullptr) AppendRange(begin, end, part);
}

void Footprints::AddRead(const shard::ShardMap& map, const std::string& key) {
  v1::TxnPart* const part = PartWithRoom(ShardOfKey(map, key), key.size());
  if (part != nullptr) part->add_read_keys(key);
}

v1::TxnWrite* Footprints::AddWrite(const shard::ShardMap& map, const std::string& key,
                                   bool tombstone) {
  v1::TxnPart* const part = PartWithRoom(ShardOfKey(map, key), key.size());
  if (part == nullptr) return nullptr;
  v1::TxnWrite* const write = part->add_writes();
  write->set_key(key);
  write->set_tombstone(tombstone);
  return write;
}

Lease::Lease(ShardClient& client, uint64_t priority)
    : client_(client), state_(std::make_shared<State>()) {
  state_->priority = priority;
}

void Lease::Add(ShardId shard) {
  if (state_->shards.empty()) Spawn(KeepRenewing(client_, state_));
  state_->shards.insert(shard);
}

void Lease::Release(uint64_t number) {
  state_->ended = true;
  if (!GRAPHDB_MUTANT("rule-T10.releases")) Tell(client_, *state_, v1::Reserve::RELEASE, number);
}

void Lease::Tell(ShardClient& client, const State& state, v1::Reserve::Action action,
                 uint64_t number) {
  v1::ShardRequest request = RequestOf(state.priority, action);
  request.mutable_reserve()->set_number(number);
  for (const ShardId shard : state.shards) {
    Spawn(client.Send(shard, request), [](const absl::StatusOr<v1::ShardResponse>&) {});
  }
}

Task<void> Lease::KeepRenewing(ShardClient& client, std::shared_ptr<const State> state) {
  for (co_await client.Sleep(kRenewPeriod); !state->ended; co_await client.Sleep(kRenewPeriod)) {
    if (!GRAPHDB_MUTANT("rule-T10.renews")) Tell(client, *state, v1::Reserve::RENEW, 0);
  }
}

Task<bool> Reservation::Take(Footprints footprints, std::function<bool()> gives_up) {
  GRAPHDB_COVER("txn.reserves");
  ++takes_;
  ShardRequests requests;
  std::vector<ShardId> asked;
  for (auto& [shard, footprint] : footprints.shards()) {
    v1::ShardRequest request = RequestOf(lease_.priority(), v1::Reserve::TAKE);
    v1::Reserve* const reserve = request.mutable_reserve();
    reserve->set_owner(contention_.name.empty() ? "an internal transaction" : contention_.name);
    reserve->set_everything(footprint.truncated && takes_ > kPartialTakesMax);
    *reserve->mutable_footprint() = std::move(footprint.part);
    requests.emplace_back(shard, std::move(request));
    asked.push_back(shard);
    lease_.Add(shard);
  }
  while (!asked.empty() && !gives_up()) {
    const ShardAnswers answers = co_await SendAll(client_, std::exchange(requests, {}));
    const std::vector<ShardId> shards = std::exchange(asked, {});
    for (size_t i = 0; i < shards.size(); ++i) {
      if (!answers[i].ok() || answers[i]->reserve().blocked_by().empty()) continue;
      contention_.blocked_by = answers[i]->reserve().blocked_by();
      contention_.resource = answers[i]->reserve().resource();
      requests.emplace_back(shards[i], RequestOf(lease_.priority(), v1::Reserve::WAIT));
      asked.push_back(shards[i]);
    }
  }
  co_return asked.empty();
}

}  // namespace graphdb::txn
