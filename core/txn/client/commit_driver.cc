#include "core/txn/client/commit_driver.h"

#include <memory>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/env/inbox.h"
#include "core/txn/client/commit_audit.h"

namespace graphdb::txn {
namespace {

AsyncOr<Timestamp> CommitTimestamp(ShardClient& client) {
  if (GRAPHDB_BUGGIFY("txn.timestamp_asked_late"))
    co_await client.Sleep(Duration::Milliseconds(300));
  co_return co_await client.GetTimestamp();
}

class CommitDriver : public std::enable_shared_from_this<CommitDriver> {
 public:
  // The coordinator is made in place: to move one would copy all that the transaction writes.
  template <typename... Arguments>
  CommitDriver(ShardClient& client, CommitGuard guard, std::unique_ptr<CommitAudit> audit,
               Arguments&&... arguments)
      : client_(client),
        guard_(std::move(guard)),
        audit_(std::move(audit)),
        coordinator_(std::forward<Arguments>(arguments)...) {}

  Completion<CommitDecision> finished() const { return finished_; }

  void Post(CommitEvent event) {
    const std::shared_ptr<CommitDriver> self = shared_from_this();
    inbox_.Post(std::move(event), [this](const CommitEvent& next) {
      std::vector<CommitEffect> effects;
      // The decision is sent in the step of an oracle reply, so it never follows a stop.
      const bool started = !std::holds_alternative<commit_event::Start>(next);
      if (started && !guard_.Check(client_.Now()).ok()) {
        coordinator_.Step(commit_event::Cancel{}, &effects);
      }
      if (audit_ != nullptr) audit_->OnEvent(next);
      coordinator_.Step(next, &effects);
      for (CommitEffect& effect : effects) {
        if (audit_ != nullptr) audit_->OnEffect(effect);
        std::visit([this](auto& e) { Carry(std::move(e)); }, effect);
      }
    });
  }

 private:
  void Carry(commit_effect::Send&& effect) {
    // Where the gateway doesn't resolve, the shards do.
    if (effect.request.has_resolve() && GRAPHDB_BUGGIFY("txn.resolve_unsent")) return;
    const bool decides = effect.request.has_commit() || effect.request.has_decide();
    if (decides && !std::exchange(decided_, true)) {
      if (guard_.control != nullptr) guard_.control->may_commit = true;
      deaf_ = GRAPHDB_BUGGIFY("txn.outcome_unheard");
    }
    Spawn(client_.Send(effect.shard, std::move(effect.request)),
          [self = shared_from_this(), id = effect.id](absl::StatusOr<v1::ShardResponse> response) {
            commit_event::Reply reply;
            reply.id = id;
            reply.ok = response.ok() && !self->deaf_ && !GRAPHDB_BUGGIFY("txn.answer_lost");
            if (reply.ok) reply.response = *std::move(response);
            self->Post(std::move(reply));
          });
  }
  void Carry(commit_effect::AskOracle) {
    Spawn(CommitTimestamp(client_), [self = shared_from_this()](absl::StatusOr<Timestamp> ts) {
      self->Post(commit_event::OracleReply{ts.ok(), ts.ok() ? *ts : Timestamp()});
    });
  }
  void Carry(commit_effect::SetTimer&& effect) {
    Spawn(client_.Sleep(effect.after),
          [self = shared_from_this(), id = effect.id] { self->Post(commit_event::Timer{id}); });
  }
  void Carry(commit_effect::Finished&& effect) { finished_.Resolve(std::move(effect.decision)); }

  ShardClient& client_;
  const CommitGuard guard_;
  const std::unique_ptr<CommitAudit> audit_;  // null without costly checks
  CommitCoordinator coordinator_;
  Inbox<CommitEvent> inbox_;
  bool decided_ = false;  // what may commit was sent
  bool deaf_ = false;     // since then, as behind a link that has broken one way
  Completion<CommitDecision> finished_;
};

}  // namespace

absl::Status CommitGuard::Check(Instant now) const {
  if (control != nullptr && !control->stop.ok()) return control->stop;
  if (!commit_by.has_value() || now <= *commit_by) return absl::OkStatus();
  return absl::DeadlineExceededError(
      "too little of the request's timeout is left to commit (txn.commit_reserve); "
      "nothing was written");
}

Task<CommitDecision> RunCommit(ShardClient& client, v1::TxnId txn, std::vector<CommitPart> parts,
                               size_t home, std::string result, CommitOptions options,
                               CommitGuard guard) {
  auto audit = CostlyChecksEnabled() ? std::make_unique<CommitAudit>(txn, parts, home) : nullptr;
  const auto driver =
      std::make_shared<CommitDriver>(client, std::move(guard), std::move(audit), std::move(txn),
                                     std::move(parts), home, std::move(result), options);
  driver->Post(commit_event::Start{});
  Completion<CommitDecision> finished = driver->finished();
  CommitDecision decision = co_await finished;
  co_return decision;
}

}  // namespace graphdb::txn
