// Leader: a ShardLeader whose host is the test, which says when an entry is applied, a round
// is confirmed and the oracle answers.
//
// For tests, on their own thread.
#pragma once

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/graph/codec.h"
#include "core/shard/records.h"
#include "core/shard/shard_state_machine.h"
#include "core/storage/keys.h"
#include "core/storage/memory_kv.h"
#include "core/txn/leader/shard_leader.h"
#include "gtest/gtest.h"

namespace graphdb::txn {

inline constexpr ShardId kShard(0);
inline constexpr Slot kElsewhere(16000);

inline std::string Key(uint64_t node) { return storage::NodeKey(ElementId(node)); }

class Leader {
 public:
  explicit Leader(ShardLeaderOptions options = Options(), shard::ShardPages pages = {})
      : machine_(kShard, pages), leader_(options, engine_, cache_) {
    Lead(1000);
  }

  static ShardLeaderOptions Options() {
    ShardLeaderOptions options;
    options.shard = kShard;
    options.founding_slots.push_back({Slot(0), Slot(15000)});
    return options;
  }

  // Versions go two janitor periods after they were hidden.
  static ShardLeaderOptions CollectsSoon() {
    ShardLeaderOptions options = Options();
    options.txn_life_periods = 2;
    options.dedupe_retention_periods = 2;
    options.version_retention_periods = 2;
    options.collect_entries_max = 3;
    return options;
  }

  // Elected, founded, floor at `floor` (0: the oracle stays silent).
  void Lead(uint64_t floor) {
    term_ = term_.Next();
    Step(shard_event::BecameLeader{term_});
    ApplyAll();
    if (floor != 0) AnswerOracle(floor);
  }

  std::vector<ShardEffect> Step(ShardEvent event) {
    std::vector<ShardEffect> effects;
    leader_.Step(event, &effects);
    for (const ShardEffect& effect : effects) {
      if (const auto* p = std::get_if<shard_effect::Propose>(&effect)) log_.push_back(p->bytes);
      if (const auto* a = std::get_if<shard_effect::AskOracle>(&effect)) asks_.push_back(a->id);
      if (const auto* r = std::get_if<shard_effect::ReadIndex>(&effect)) rounds_.push_back(r->id);
      if (const auto* t = std::get_if<shard_effect::SetTimer>(&effect)) timers_.push_back(t->id);
      if (const auto* s = std::get_if<shard_effect::SendToSlot>(&effect)) sent_.push_back(*s);
      if (const auto* y = std::get_if<shard_effect::Reply>(&effect)) replies_.push_back(*y);
    }
    return effects;
  }

  void Request(uint64_t id, v1::ShardRequest request) {
    request.set_epoch(1);
    Step(shard_event::Request{id, std::move(request)});
  }
  void ApplyAll() {
    while (applied_ < log_.size()) {
      env::KvBatch batch;
      const LogIndex index(applied_ + 1);
      auto result = machine_.Apply(term_, index, log_[applied_], engine_, &batch);
      ASSERT_TRUE(result.ok()) << result.status();
      cache_.OnBatch(batch);
      ASSERT_TRUE(engine_.Write(kShard, index, std::move(batch)).ok());
      ++applied_;
      Step(shard_event::Applied{index, *std::move(result)});
    }
  }
  void AnswerOracle(uint64_t first) {
    ASSERT_FALSE(asks_.empty());
    const uint64_t id = asks_.front();
    asks_.erase(asks_.begin());
    Step(shard_event::OracleReply{id, true, Timestamp(first)});
  }
  void AnswerRound() {
    ASSERT_FALSE(rounds_.empty());
    const uint64_t id = rounds_.front();
    rounds_.erase(rounds_.begin());
    Step(shard_event::ReadIndexDone{id, true, LogIndex(applied_)});
  }
  void AnswerHome(v1::TxnState state, uint64_t commit_ts) {
    ASSERT_FALSE(sent_.empty());
    shard_event::PeerReply reply;
    reply.id = sent_.back().id;
    reply.ok = true;
    reply.response.mutable_state()->set_state(state);
    reply.response.mutable_state()->set_commit_ts(commit_ts);
    Step(reply);
  }
  void FireTimers() {
    for (const uint64_t id : std::exchange(timers_, {})) Step(shard_event::Timer{id});
  }

  // As long as the janitor works.
  void LetTimePass() {
    for (int i = 0; i < 100 && !timers_.empty(); ++i) {
      FireTimers();
      ApplyAll();
    }
  }
  size_t Versions(uint64_t node) const { return Entries(storage::PrefixRange(Key(node))); }
  size_t Entries(const storage::KeyRange& range) const {
    size_t count = 0;
    for (auto it = engine_.Iterate(range.begin, range.end); it->Valid(); it->Next()) ++count;
    return count;
  }

  void Read(uint64_t id, uint64_t read_ts, uint64_t node) {
    v1::ShardRequest request;
    request.mutable_read()->set_read_ts(read_ts);
    request.mutable_read()->add_keys(Key(node));
    Request(id, std::move(request));
  }
  // The answer is complete at once.
  void ReadOutEdges(uint64_t id, uint64_t read_ts, uint64_t node) {
    const storage::KeyRange out = storage::EdgeRange(ElementId(node), graph::Direction::kOutgoing);
    v1::ShardRequest request;
    request.mutable_read()->set_read_ts(read_ts);
    v1::KeyRange* range = request.mutable_read()->add_ranges()->mutable_range();
    range->set_begin(out.begin);
    range->set_end(out.end);
    Request(id, std::move(request));
    AnswerRound();
  }
  // One transaction that makes the node, another one, and an edge between them.
  void WriteEdge(uint64_t id, uint64_t start, uint64_t node) {
    const graph::Relationship edge{RelationshipId(7), "T", ElementId(node), ElementId(2), {}};
    v1::ShardRequest request = Writing(start, node, false);
    v1::TxnPart* part = request.mutable_commit()->mutable_part();
    v1::TxnWrite* other = part->add_writes();
    other->set_key(Key(2));
    other->set_value(graph::EncodeNode(graph::Node{}));
    v1::TxnWrite* out = part->add_writes();
    out->set_key(storage::OutKey(edge));
    out->set_value(graph::EncodeRelationshipProperties({}));
    Request(id, std::move(request));
  }
  static v1::ShardRequest Writing(uint64_t start, uint64_t node, bool prepare) {
    v1::TxnId txn;
    txn.set_start_ts(start);
    txn.set_session(5);
    txn.set_sequence(start);
    txn.set_attempt_ts(start);
    txn.set_home_slot(prepare ? kElsewhere.value() : 7);
    v1::TxnPart part;
    part.add_writes()->set_key(Key(node));
    part.mutable_writes(0)->set_value(graph::EncodeNode(graph::Node{}));
    v1::ShardRequest request;
    if (prepare) {
      *request.mutable_prepare()->mutable_txn() = txn;
      *request.mutable_prepare()->mutable_part() = part;
    } else {
      *request.mutable_commit()->mutable_txn() = txn;
      *request.mutable_commit()->mutable_part() = part;
    }
    return request;
  }
  void Commit(uint64_t id, uint64_t start, uint64_t node) {
    Request(id, Writing(start, node, false));
  }
  void Prepare(uint64_t id, uint64_t start, uint64_t node) {
    Request(id, Writing(start, node, true));
    ApplyAll();
  }
  void Resolve(uint64_t id, uint64_t start, uint64_t commit_ts) {
    v1::ShardRequest request;
    request.mutable_resolve()->set_start_ts(start);
    request.mutable_resolve()->set_state(v1::TXN_COMMITTED);
    request.mutable_resolve()->set_commit_ts(commit_ts);
    Request(id, std::move(request));
  }

  const v1::ShardResponse* ReplyTo(uint64_t id) const {
    for (const shard_effect::Reply& reply : replies_) {
      if (reply.id == id) return &reply.response;
    }
    return nullptr;
  }
  size_t Proposals() const { return log_.size(); }
  size_t FloorsRaised() const {
    return static_cast<size_t>(std::count_if(log_.begin(), log_.end(), [](const auto& bytes) {
      v1::ShardCommand command;
      return command.ParseFromString(bytes) && command.raise_floors().start_ts_floor() > 0;
    }));
  }
  v1::ShardCommand LastCommand() const {
    v1::ShardCommand command;
    EXPECT_TRUE(command.ParseFromString(log_.back()));
    return command;
  }
  const std::vector<shard_effect::SendToSlot>& sent() const { return sent_; }
  storage::MemoryKv& engine() { return engine_; }
  size_t Asks() const { return asks_.size(); }
  const storage::AdjacencyCache& cache() const { return cache_; }
  Timestamp floor() const { return leader_.read_floor(); }

 private:
  storage::MemoryKv engine_;
  storage::AdjacencyCache cache_{10};
  shard::ShardStateMachine machine_;
  ShardLeader leader_;
  Term term_;
  std::vector<std::string> log_;
  size_t applied_ = 0;
  std::vector<uint64_t> asks_;
  std::vector<uint64_t> rounds_;
  std::vector<uint64_t> timers_;
  std::vector<shard_effect::SendToSlot> sent_;
  std::vector<shard_effect::Reply> replies_;
};

}  // namespace graphdb::txn
