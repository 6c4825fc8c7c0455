// Machine: applies single commands to a shard's state machine, for directed tests of its rules.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/shard/shard_state_machine.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "gtest/gtest.h"

namespace graphdb::shard {

inline constexpr ShardId kShard(0);

// One replica of a shard that owns every slot.
class Machine {
 public:
  Machine() {
    v1::ShardCommand command;
    v1::Adopt* adopt = command.mutable_adopt();
    adopt->set_epoch(1);
    adopt->add_slots()->set_last(kSlotCount - 1);
    Run(command);
  }

  ApplyResult Run(v1::ShardCommand command) {
    command.set_version(kShardCommandVersion);
    if (command.epoch() == 0) command.set_epoch(1);
    env::KvBatch batch;
    index_ = index_.Next();
    SetCostlyChecks(ActiveMutant() == nullptr);  // they would end a test that plants a mutant
    absl::StatusOr<ApplyResult> result =
        machine_.Apply(Term(1), index_, command.SerializeAsString(), engine_, &batch);
    SetCostlyChecks(false);
    EXPECT_TRUE(result.ok()) << result.status();
    if (!result.ok()) return ApplyResult();
    if (on_batch != nullptr) on_batch(batch);
    EXPECT_TRUE(engine_.Write(kShard, index_, std::move(batch)).ok());
    return *std::move(result);
  }

  static v1::TxnId Id(uint64_t start, uint64_t sequence) {
    v1::TxnId id;
    id.set_start_ts(start);
    id.set_session(5);
    id.set_sequence(sequence == 0 ? start : sequence);
    id.set_attempt_ts(start);
    id.set_home_slot(7);
    return id;
  }
  v1::Verdict Commit(uint64_t start, uint64_t commit, const v1::TxnPart& part,
                     uint64_t sequence = 0, bool first_attempt = false) {
    v1::ShardCommand command;
    *command.mutable_commit()->mutable_txn() = Id(start, sequence);
    if (first_attempt) command.mutable_commit()->mutable_txn()->clear_attempt_ts();
    *command.mutable_commit()->mutable_part() = part;
    command.mutable_commit()->set_commit_ts(commit);
    command.mutable_commit()->set_result("result");
    return Run(command).verdict;
  }
  v1::Verdict Prepare(uint64_t start, const v1::TxnPart& part, bool home = false,
                      uint64_t sequence = 0) {
    v1::ShardCommand command;
    v1::Prepare* prepare = command.mutable_prepare();
    *prepare->mutable_txn() = Id(start, sequence);
    *prepare->mutable_part() = part;
    prepare->set_home(home);
    if (home) prepare->add_participant_slots(7);
    if (home) prepare->add_participant_slots(9000);
    return Run(command).verdict;
  }
  v1::TxnState Decide(uint64_t start, uint64_t commit, uint64_t sequence = 0) {
    v1::ShardCommand command;
    *command.mutable_decide()->mutable_txn() = Id(start, sequence);
    command.mutable_decide()->set_commit_ts(commit);
    command.mutable_decide()->set_result("result");
    return Run(command).state;
  }
  v1::TxnState Question(uint64_t start, v1::StatusMode mode, uint64_t sequence = 0) {
    v1::ShardCommand command;
    *command.mutable_question()->mutable_txn() = Id(start, sequence);
    command.mutable_question()->set_mode(mode);
    return Run(command).state;
  }
  void Resolve(uint64_t start, v1::TxnState state, uint64_t commit) {
    v1::ShardCommand command;
    command.mutable_resolve()->set_start_ts(start);
    command.mutable_resolve()->set_state(state);
    command.mutable_resolve()->set_commit_ts(commit);
    Run(command);
  }
  ApplyResult Fence(uint64_t sequence, uint64_t fence_ts, uint32_t attempt = 0) {
    v1::ShardCommand command;
    command.mutable_fence()->set_attempt(attempt);
    command.mutable_fence()->set_session(5);
    command.mutable_fence()->set_sequence(sequence);
    command.mutable_fence()->set_fence_ts(fence_ts);
    return Run(command);
  }
  void Finish(uint64_t start) {
    v1::ShardCommand command;
    *command.mutable_finish()->mutable_txn() = Id(start, 0);
    Run(command);
  }
  void RaiseFloors(uint64_t start, uint64_t dedupe, uint64_t read = 0) {
    v1::ShardCommand command;
    command.mutable_raise_floors()->set_start_ts_floor(start);
    command.mutable_raise_floors()->set_dedupe_floor(dedupe);
    command.mutable_raise_floors()->set_read_floor(read);
    Run(command);
  }
  size_t Collect(uint32_t entries_max, const std::string& after = "") {
    v1::ShardCommand command;
    command.mutable_collect()->set_after_key(after);
    command.mutable_collect()->set_entries_max(entries_max);
    return Run(command).collected;
  }
  ShardStateView State() const { return *LoadShardState(kShard, engine_); }
  bool HasVersion(const std::string& key, uint64_t ts) const {
    return engine_.map().count(storage::VersionedKey(key, Timestamp(ts))) > 0;
  }
  bool Live(const std::string& key) {
    const auto version = storage::NewestVersion(engine_, key);
    return version.ok() && version->has_value() && !(*version)->tombstone;
  }
  bool HasIntents() const {
    for (const auto& [key, value] : engine_.map()) {
      const auto tag = static_cast<storage::Tag>(key[storage::kKeyHeadBytes - 1]);
      if (tag == storage::Tag::kWriteIntent || tag == storage::Tag::kReadIntent ||
          tag == storage::Tag::kRangeIntent || tag == storage::Tag::kSlotMeta) {
        return true;
      }
    }
    return false;
  }
  const storage::MemoryKv& engine() const { return engine_; }
  void Lose(const std::string& key) { engine_.mutable_map().erase(key); }
  void Damage(const std::string& key) { engine_.mutable_map()[key] = "?"; }

  std::function<void(const env::KvBatch&)> on_batch;  // may be null

 private:
  ShardStateMachine machine_{kShard};
  storage::MemoryKv engine_;
  LogIndex index_;
};

}  // namespace graphdb::shard
