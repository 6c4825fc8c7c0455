#include "core/cluster/statement/write_forwarder.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/statement/write_target.h"

namespace graphdb::cluster::statement {
namespace {

constexpr size_t kForwardedBytesMax = 64u << 10;
// The leader gets a quarter of the time that is left, within these bounds. Meanwhile the write
// cannot be stopped.
constexpr Duration kLeaderTimeMin = Duration::Milliseconds(100);
constexpr Duration kLeaderTimeMax = Duration::Milliseconds(500);

// Empty if one is malformed.
std::vector<v1::ClientResponse> ResponsesOf(const v1::ForwardedAnswer& answer) {
  std::vector<v1::ClientResponse> responses;
  for (const std::string& bytes : answer.responses()) {
    if (!responses.emplace_back().ParseFromString(bytes)) return {};
  }
  return responses;
}

}  // namespace

Registry::Run WriteForwarder::PreferLeader(const v1::ClientRequest& request,
                                           std::shared_ptr<const cypher::Plan> plan,
                                           Registry::Run here) {
  if (targets_.empty() || request.session() == 0 || request.retry() || request.has_transaction()) {
    return here;
  }
  const bool is_point_write = plan != nullptr ? plan->written_node().has_value()
                                              : SlotWrittenBy(request.batch()).has_value();
  if (!is_point_write || request.ByteSizeLong() > kForwardedBytesMax ||
      GRAPHDB_BUGGIFY("statement.write_not_forwarded")) {
    return here;
  }
  return [this, plan = std::move(plan), here = std::move(here)](
             Statement& statement, v1::ClientRequest admitted) mutable {
    return Run(statement, std::move(admitted), std::move(plan), std::move(here));
  };
}

Task<v1::ClientResponse> WriteForwarder::Run(Statement& statement, v1::ClientRequest request,
                                             std::shared_ptr<const cypher::Plan> plan,
                                             Registry::Run here) {
  const std::optional<Slot> slot = co_await SlotOf(request, plan.get());
  const txn::ShardClient& shards = transactions_.client();
  const ShardId shard = shards.map().ShardOf(slot.value_or(Slot()));
  if (!slot.has_value() || shard.value() >= targets_.size() || !targets_[shard.value()]) {
    co_return co_await here(statement, std::move(request));
  }
  const Instant now = shards.Now();
  const Duration allowed =
      std::min(kLeaderTimeMax, (statement.control()->deadline.value_or(now) - now) / 4);
  (void)statement.Unread();
  if (allowed < kLeaderTimeMin || !statement.stopped().ok()) {
    co_return co_await here(statement, std::move(request));
  }

  GRAPHDB_CHECK(request.session() != 0) << "a lost answer could not be settled";
  GRAPHDB_CHECK(!request.retry() && !request.has_transaction());
  GRAPHDB_CHECK(slot.has_value() && statement.stopped().ok());
  GRAPHDB_CHECK_SIM(shards.features().forwarded_writes);
  v1::ForwardedWrite write;
  write.set_timeout_ms(static_cast<uint32_t>(allowed.milliseconds()));
  write.set_name(statement.control()->contention.name);
  write.set_slot(slot->value());
  write.set_request(request.SerializeAsString());
  statement.control()->may_commit = !GRAPHDB_MUTANT("rule-T14.may-commit-meanwhile");
  auto forward = [shard, write = std::move(write)](ForwardingLinks& links) mutable {
    return links.Forward(shard, std::move(write));
  };
  const v1::ForwardedAnswer answer = co_await links_.Call("statement.forward", std::move(forward));
  std::vector<v1::ClientResponse> responses = ResponsesOf(answer);
  if (!responses.empty()) {
    GRAPHDB_COVER("statement.write_forwarded");
    GRAPHDB_CHECK_SIM(responses.back().last() && responses.back().error().code() == 0);
    ++forwarded_total_;
    for (size_t i = 0; i + 1 < responses.size(); ++i) statement.Send(std::move(responses[i]));
    co_return std::move(responses.back());
  }

  if (answer.no_effect() || GRAPHDB_MUTANT("rule-T14.settles")) {
    GRAPHDB_COVER("statement.forwarded_write_returns");
    statement.control()->may_commit = false;
  } else {
    GRAPHDB_COVER("statement.forwarded_write_settled");
    statement.BecomeRetry();
    request.set_retry(true);
    request.set_attempt(0);  // each retry of the client supersedes it
  }
  co_return co_await here(statement, std::move(request));
}

Task<std::optional<Slot>> WriteForwarder::SlotOf(const v1::ClientRequest& request,
                                                 const cypher::Plan* plan) {
  if (plan == nullptr) co_return SlotWrittenBy(request.batch());
  const std::optional<cypher::NamedNode>& node = plan->written_node();
  if (!node.has_value()) co_return std::nullopt;
  std::optional<Slot> slot = SlotById(*node, request.query().parameters());
  if (slot.has_value()) co_return slot;
  auto schema = co_await transactions_.client().Schema();
  if (!schema.ok()) co_return std::nullopt;
  slot = SlotByUniqueKey(*node, request.query().parameters(),
                         *transactions_.ConstraintsOf(*std::move(schema)));
  if (slot.has_value()) GRAPHDB_COVER("statement.leader_chosen_by_unique_key");
  co_return slot;
}

}  // namespace graphdb::cluster::statement
