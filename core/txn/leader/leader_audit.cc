#include "core/txn/leader/leader_audit.h"

#include <variant>

#include "core/base/check.h"
#include "core/txn/leader/read_listener.h"

namespace graphdb::txn {

void LeaderAudit::BeforeStep(const ShardEvent& event) {
  after_peer_reply_ = std::holds_alternative<shard_event::PeerReply>(event);
  if (const auto* const asked = std::get_if<shard_event::Request>(&event)) {
    const auto [entry, fresh] = unanswered_.try_emplace(asked->id);
    GRAPHDB_CHECK(fresh) << "the id of request " << asked->id << " is in use";
    if (read_listener != nullptr && asked->request.has_read())
      entry->second = asked->request.read();
  } else if (const auto* const applied = std::get_if<shard_event::Applied>(&event)) {
    // A follower skips the entries of a snapshot.
    GRAPHDB_CHECK(!leading_ || applied->index == applied_.Next())
        << "a leader applies entry " << applied->index << " after " << applied_;
    applied_ = applied->index;
  } else if (after_peer_reply_) {
    OnPeerReply(std::get<shard_event::PeerReply>(event));
  } else if (std::holds_alternative<shard_event::BecameLeader>(event) ||
             std::holds_alternative<shard_event::LostLeadership>(event)) {
    leading_ = std::holds_alternative<shard_event::BecameLeader>(event);
    resolves_.clear();
    unacknowledged_.clear();
  }
}

void LeaderAudit::OnPeerReply(const shard_event::PeerReply& reply) {
  const auto resolve = resolves_.extract(reply.id);
  if (resolve.empty() || !reply.ok || reply.response.status() != v1::SHARD_OK) return;
  unacknowledged_.erase(resolve.mapped());
}

void LeaderAudit::AfterStep(absl::Span<ShardEffect> effects, size_t queued) {
  for (ShardEffect& effect : effects) std::visit([this](auto& one) { On(one); }, effect);
  GRAPHDB_CHECK(leading_ || unanswered_.empty())
      << "request " << unanswered_.begin()->first << " is left without an answer";
  GRAPHDB_CHECK_LE(queued, unanswered_.size()) << "a request is kept after its answer";
}

void LeaderAudit::NoteId(uint64_t id) {
  GRAPHDB_CHECK(leading_) << "a replica that does not lead only refuses requests";
  GRAPHDB_CHECK_GT(id, last_id_) << "the id of an effect is repeated or out of order";
  last_id_ = id;
}

std::optional<v1::ReadRequest> LeaderAudit::Close(uint64_t request) {
  auto open = unanswered_.extract(request);
  GRAPHDB_CHECK(!open.empty()) << "request " << request << " is answered twice";
  return std::move(open.mapped());
}

void LeaderAudit::On(shard_effect::Reply& effect) {
  std::optional<v1::ReadRequest> read = Close(effect.id);
  if (effect.response.status() != v1::SHARD_OK) return;
  GRAPHDB_CHECK(leading_) << "request " << effect.id << " succeeds without a leader";
  if (!read.has_value()) return;
  GRAPHDB_CHECK(effect.response.has_read()) << "a read succeeds without a result";
  if (const auto on_answer = read_listener->OnServe(options_.shard, *std::move(read))) {
    on_answer(effect.response.read());
  }
}

void LeaderAudit::On(shard_effect::ReplyFromWorker& effect) {
  std::optional<v1::ReadRequest> read = Close(effect.id);
  if (!read.has_value()) return;
  ReadListener::OnAnswer on_answer = read_listener->OnServe(options_.shard, *std::move(read));
  if (on_answer == nullptr) return;
  effect.compute = [compute = std::move(effect.compute), on_answer = std::move(on_answer)] {
    v1::ShardResponse response = compute();
    if (response.has_read()) on_answer(response.read());
    return response;
  };
}

void LeaderAudit::On(const shard_effect::Prefetch& effect) const {
  GRAPHDB_CHECK(unanswered_.contains(effect.id)) << "request " << effect.id << " does not wait";
}

// Rule T6: the home lets a record go only after every participant has resolved the transaction.
void LeaderAudit::On(const shard_effect::Propose& effect) {
  NoteId(effect.proposal);
  if (!after_peer_reply_) return;
  v1::ShardCommand command;
  GRAPHDB_CHECK(command.ParseFromString(effect.bytes));
  if (!command.has_finish()) return;
  const Timestamp start_ts(command.finish().txn().start_ts());
  const auto open = unacknowledged_.lower_bound({start_ts, Slot(0)});
  GRAPHDB_CHECK(open == unacknowledged_.end() || open->first != start_ts)
      << "transaction " << start_ts << " is finished, but not resolved at slot " << open->second;
}

void LeaderAudit::On(const shard_effect::SendToSlot& effect) {
  NoteId(effect.id);
  if (!effect.request.has_resolve()) return;
  const Resolution resolution(Timestamp(effect.request.resolve().start_ts()), effect.slot);
  resolves_.emplace(effect.id, resolution);
  unacknowledged_.insert(resolution);
}

}  // namespace graphdb::txn
