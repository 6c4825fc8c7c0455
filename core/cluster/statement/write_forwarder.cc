#include "core/cluster/statement/write_forwarder.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/statement/write_target.h"

namespace graphdb::cluster::statement {
namespace {

constexpr size_t kForwardedBytesMax = 64u << 10;
// The leader gets a quarter of the time that is left, within these bounds. Meanwhile the write
// cannot be stopped. Its answer is awaited for twice as long.
constexpr Duration kLeaderTimeMin = Duration::Milliseconds(100);
constexpr Duration kLeaderTimeMax = Duration::Milliseconds(500);
// After a slow failure. Otherwise an overloaded leader would cause a fence for every write.
constexpr Duration kForwardingPause = Duration::Seconds(2);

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
  if (!reaches_every_shard_ || request.session() == 0 || request.retry() ||
      request.has_transaction()) {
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
  const NodeId leader = co_await ChooseLeader(request, plan.get());
  if (leader == kNoNode) co_return co_await here(statement, std::move(request));
  const Instant begun = cluster_.router.Now();
  const Duration allowed =
      std::min(kLeaderTimeMax, (statement.control()->deadline.value_or(begun) - begun) / 4);
  (void)statement.Unread();
  if (allowed < kLeaderTimeMin || !statement.stopped().ok() || !HasTicket(leader)) {
    co_return co_await here(statement, std::move(request));
  }

  v1::ForwardedWrite write;
  write.set_ticket(peers_[leader].ticket);
  write.set_number(++peers_[leader].last_number);
  write.set_timeout_ms(static_cast<uint32_t>(allowed.milliseconds()));
  write.set_name(statement.control()->contention.name);
  write.set_request(request.SerializeAsString());
  statement.control()->may_commit = !GRAPHDB_MUTANT("rule-T14.may-commit-meanwhile");
  const v1::ForwardedAnswer answer = co_await Ask(leader, std::move(write), allowed * 2);
  std::vector<v1::ClientResponse> responses = ResponsesOf(answer);
  if (!responses.empty()) {
    GRAPHDB_COVER("statement.write_forwarded");
    ++forwarded_total_;
    for (size_t i = 0; i + 1 < responses.size(); ++i) statement.Send(std::move(responses[i]));
    co_return std::move(responses.back());
  }

  if (!answer.no_effect() || cluster_.router.Now() - begun >= allowed / 2) Pause(leader);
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

Task<NodeId> WriteForwarder::ChooseLeader(const v1::ClientRequest& request,
                                          const cypher::Plan* plan) {
  std::optional<Slot> slot;
  if (plan == nullptr) {
    slot = SlotWrittenBy(request.batch());
  } else if (const std::optional<cypher::NamedNode>& node = plan->written_node()) {
    slot = SlotById(*node, request.query().parameters());
    if (!slot.has_value()) {
      auto schema = co_await cluster_.router.Schema();
      if (!schema.ok()) co_return kNoNode;
      slot = SlotByUniqueKey(*node, request.query().parameters(),
                             *transactions_.ConstraintsOf(*std::move(schema)));
      if (slot.has_value()) GRAPHDB_COVER("statement.leader_chosen_by_unique_key");
    }
  }
  if (!slot.has_value()) co_return kNoNode;
  const NodeId leader = cluster_.host.LeaderOf(cluster_.router.map().ShardOf(*slot));
  co_return leader != cluster_.options.self&& IsReachable(leader) ? leader : kNoNode;
}

bool WriteForwarder::IsReachable(NodeId node) const {
  if (node == cluster_.options.self) return true;
  return node != kNoNode && cluster_.router.Hears(node) && !cluster_.router.HasFaultyLink(node);
}

void WriteForwarder::Tick() {
  const Router& router = cluster_.router;
  const auto is_reached = [this](const shard::ShardEntry& entry) {
    return IsReachable(cluster_.host.LeaderOf(entry.shard));
  };
  reaches_every_shard_ = !router.IsOnlyNode() && router.features().forwarded_writes &&
                         !router.map().empty() &&
                         std::ranges::all_of(router.map().shards(), is_reached);
  // A silent node may be restarting, and will then refuse the ticket.
  for (auto& [node, peer] : peers_) {
    if (!IsReachable(node)) peer.ticket = 0;
  }
}

// The write that first wants a ticket does not wait for it.
bool WriteForwarder::HasTicket(NodeId leader) {
  if (peers_[leader].ticket != 0) return true;
  if (cluster_.router.Now() < peers_[leader].next_ticket_at) return false;
  Pause(leader);
  Spawn(Ask(leader, {}, kLeaderTimeMax), [this, leader](const v1::ForwardedAnswer& answer) {
    if (answer.ticket() != 0) peers_[leader] = {.ticket = answer.ticket(), .next_ticket_at = {}};
  });
  return false;
}

void WriteForwarder::Pause(NodeId leader) {
  peers_[leader] = {.next_ticket_at = cluster_.router.Now() + kForwardingPause};
}

// Silence gives an empty answer, which means that the outcome is unknown.
Task<v1::ForwardedAnswer> WriteForwarder::Ask(NodeId leader, v1::ForwardedWrite write,
                                              Duration timeout) {
  v1::NodeRequest request;
  write.set_sender(cluster_.options.self.value());
  *request.mutable_write() = std::move(write);
  control::NodeAnswer answer = co_await cluster_.AskNode(leader, std::move(request), timeout);
  if (!answer.ok() || GRAPHDB_BUGGIFY("statement.forwarded_answer_lost")) {
    co_return v1::ForwardedAnswer();
  }
  co_return std::move(*answer->mutable_write());
}

}  // namespace graphdb::cluster::statement
