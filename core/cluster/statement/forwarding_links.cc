#include "core/cluster/statement/forwarding_links.h"

#include <algorithm>
#include <utility>

#include "core/base/buggify.h"

namespace graphdb::cluster::statement {
namespace {

constexpr Duration kTicketWait = Duration::Milliseconds(500);
// After a slow failure. Otherwise an overloaded leader would cause a fence for every write.
constexpr Duration kForwardingPause = Duration::Seconds(2);

}  // namespace

// The answer is awaited for twice the time that the leader gets.
Task<v1::ForwardedAnswer> ForwardingLinks::Forward(ShardId shard, v1::ForwardedWrite write) {
  const NodeId leader = cluster_.host.LeaderOf(shard);
  v1::ForwardedAnswer answer;
  if (leader == cluster_.options.self || !IsReachable(leader) || !HasTicket(leader)) {
    answer.set_no_effect(true);
    co_return answer;
  }
  write.set_ticket(peers_[leader].ticket);
  write.set_number(++peers_[leader].last_number);
  const Duration allowed = Duration::Milliseconds(write.timeout_ms());
  const Instant begun = cluster_.router.Now();
  answer = co_await Ask(leader, std::move(write), allowed * 2);
  const bool is_quick_refusal = answer.no_effect() && cluster_.router.Now() - begun < allowed / 2;
  if (answer.responses().empty() && !is_quick_refusal) Pause(leader);
  co_return answer;
}

bool ForwardingLinks::IsReachable(NodeId node) const {
  if (node == cluster_.options.self) return true;
  return node != kNoNode && cluster_.router.Hears(node) && !cluster_.router.HasFaultyLink(node);
}

void ForwardingLinks::Tick() {
  const Router& router = cluster_.router;
  const auto is_reached = [this](const shard::ShardEntry& entry) {
    return IsReachable(cluster_.host.LeaderOf(entry.shard));
  };
  targets_.clear();
  // Settling a lost answer needs every shard, while a write that runs here needs only its own.
  if (!router.IsOnlyNode() && router.features().forwarded_writes &&
      std::ranges::all_of(router.map().shards(), is_reached)) {
    for (const shard::ShardEntry& entry : router.map().shards()) {
      targets_.push_back(cluster_.host.LeaderOf(entry.shard) != cluster_.options.self);
    }
  }
  // A silent node may be restarting, and will then refuse the ticket.
  for (auto& [node, peer] : peers_) {
    if (!IsReachable(node)) peer.ticket = 0;
  }
}

// The write that first wants a ticket does not wait for it.
bool ForwardingLinks::HasTicket(NodeId leader) {
  if (peers_[leader].ticket != 0) return true;
  if (cluster_.router.Now() < peers_[leader].next_ticket_at) return false;
  Pause(leader);
  Spawn(Ask(leader, {}, kTicketWait), [this, leader](const v1::ForwardedAnswer& answer) {
    if (answer.ticket() != 0) peers_[leader] = {.ticket = answer.ticket(), .next_ticket_at = {}};
  });
  return false;
}

void ForwardingLinks::Pause(NodeId leader) {
  peers_[leader] = {.next_ticket_at = cluster_.router.Now() + kForwardingPause};
}

Task<v1::ForwardedAnswer> ForwardingLinks::Ask(NodeId leader, v1::ForwardedWrite write,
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
