#include "core/cluster/schema/barriers.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "core/base/mutant.h"
#include "core/shard/import_target.h"
#include "core/shard/live_side.h"
#include "core/shard/node_filter.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/property_constraints.h"

namespace graphdb::cluster::schema {
namespace {

constexpr Duration kSettlePoll = Duration::Milliseconds(100);
constexpr int kSettlePollsMax = 20;

}  // namespace

bool AllAcceptWrites(const control::ControlReplies& shards) {
  return absl::c_all_of(shards, [](const v1::ShardControlReply& shard) {
    return shard::ServesClients(shard.live().role().mode()) &&
           !shard::BlocksWrites(shard.import()) && !shard.write_fence().enabled();
  });
}

bool AllVouchFor(const control::ControlReplies& shards, const v1::KeySet& set) {
  return absl::c_all_of(shards, [&](const v1::ShardControlReply& shard) {
    return absl::c_linear_search(shard.key_generations(), set.generation());
  });
}

Task<absl::StatusOr<Timestamp>> AwaitEarlierTransactions(const control::Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp now, co_await context.router.GetTimestamp());
  const auto is_settled = [&](const v1::ShardControlReply& shard) {
    return shard.prepared() == 0 || shard.oldest_prepared() > now.value();
  };
  const v1::ShardControl nothing;
  for (int poll = 0; poll < kSettlePollsMax; ++poll) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                                co_await control::ControlAll(context, nothing));
    if (absl::c_all_of(shards, is_settled)) co_return now;
    co_await context.router.Sleep(kSettlePoll);
  }
  co_return absl::UnavailableError("earlier transactions are still being committed");
}

txn::ElementSearch SearchOf(const v1::IndexDefinition& constraint) {
  txn::ElementSearch search;
  search.relationships = constraint.relationships();
  search.label = constraint.label();
  if (!txn::ConstrainsProperties(constraint)) {
    search.properties = shard::NamesOf(constraint.properties());
    search.ranges = {graph::EqualRange({})};
  }
  return search;
}

Task<absl::Status> AwaitUncheckedWrites(txn::TransactionManager& manager,
                                        v1::IndexDefinition constraint) {
  if (GRAPHDB_MUTANT("rule-X5.waits-for-prepared")) co_return absl::OkStatus();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto transaction, co_await manager.Begin());
  co_return (co_await transaction->FindElements(SearchOf(constraint), std::nullopt)).status();
}

}  // namespace graphdb::cluster::schema
