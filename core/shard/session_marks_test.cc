// The removal of session marks on one shard (rule T7). The expected answers follow from the
// requests that have committed: none of them may ever get a clear fence.
#include "core/shard/session_marks.h"

#include <cstdint>
#include <vector>

#include "core/env/random.h"
#include "core/graph/codec.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/testing/machine.h"

namespace graphdb::shard {
namespace {

constexpr uint64_t kStart = 1'000'000;  // of the leader's wall clock
constexpr uint64_t kRetention = 100;

struct Request {
  uint64_t session = 0;
  uint64_t sequence = 1;
  uint64_t issued = 0;
};

// One timestamp is issued each second.
class SessionShard : public Machine {
 public:
  SessionShard(uint32_t expired_max, uint32_t held_max,
               uint32_t version = VersionWith(&Features::forgotten_sessions)) {
    limits_.set_expired_max(expired_max);
    limits_.set_held_max(held_max);
    limits_.set_retention_s(kRetention);
    SwitchTo(version);
  }

  void SwitchTo(uint32_t version) {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version);
    Run(command);
  }
  uint64_t now() const { return kStart + ts_; }

  v1::Verdict FirstAttempt(const Request& request) {
    v1::ShardCommand command;
    v1::TxnId* const txn = command.mutable_commit()->mutable_txn();
    txn->set_start_ts(++ts_);
    txn->set_session(request.session);
    txn->set_sequence(request.sequence);
    txn->set_issued_unix_s(request.issued == 0 ? 1 : request.issued);
    v1::TxnWrite* const write = command.mutable_commit()->mutable_part()->add_writes();
    write->set_key(storage::NodeKey(ElementId(ts_)));
    write->set_value(graph::EncodeNode(graph::Node{}));
    command.mutable_commit()->set_commit_ts(++ts_);
    return Run(command).verdict;
  }
  v1::FenceState Retry(const Request& request) {
    v1::ShardCommand command;
    command.mutable_fence()->set_session(request.session);
    command.mutable_fence()->set_sequence(request.sequence);
    command.mutable_fence()->set_issued_unix_s(request.issued);
    command.mutable_fence()->set_attempt(1);
    command.mutable_fence()->set_fence_ts(++ts_);
    return Run(command).fence;
  }
  // Raises the floors as a leader does, while each of `rounds` retentions passes.
  void Wait(int rounds) {
    for (; rounds > 0; --rounds) {
      ts_ += kRetention;
      limits_.set_now_unix_s(now());
      limits_.set_expired_below(ts_ - kRetention);
      v1::ShardCommand command;
      command.mutable_raise_floors()->set_start_ts_floor(ts_);
      command.mutable_raise_floors()->set_dedupe_floor(ts_);
      *command.mutable_raise_floors()->mutable_marks() = limits_;
      Run(command);
    }
  }
  size_t Marks() const {
    size_t count = 0;
    auto it = engine().Iterate(DroppedKey(kShard, 0), DroppedKey(kShard, UINT64_MAX));
    for (; it->Valid(); it->Next()) ++count;
    return count;
  }

 private:
  uint64_t ts_ = 0;
  v1::MarkLimits limits_;
};

TEST(SessionMarksTest, ARetryOfAForgottenSessionDoesNotRun) {
  for (const char* mutant : {"rule-T7.forgotten-session", "rule-T7.floor-of-issue"}) {
    EXPECT_TRUE(HoldsAndIsGuarded(mutant, [] {
      SessionShard m(0, 10);
      const Request request{1, 1, m.now()};
      m.FirstAttempt(request);
      m.Wait(3);
      return m.Marks() == 0 && m.Retry(request) == v1::FENCE_UNKNOWN;
    }));
  }
}

TEST(SessionMarksTest, TheMarksStayBoundedAndNoCommittedRequestRunsAgain) {
  constexpr uint32_t kMax = 8;
  SessionShard m(kMax, kMax);
  Random rng(1);
  std::vector<Request> committed;
  for (uint64_t session = 1; session <= 600; ++session) {
    // Clocks are right, absent, slow or fast. A few sessions retry.
    const uint64_t clocks[] = {m.now(), 0, rng.Below(kStart), m.now() + rng.Below(kStart)};
    const Request request{session, 1 + rng.Below(uint64_t{1} << rng.Below(20)),
                          clocks[rng.Below(4)]};
    ASSERT_EQ(m.FirstAttempt(request), v1::VERDICT_DONE);
    committed.push_back(request);
    if (rng.Chance(1, 8)) m.Retry({session, request.sequence + 1, request.issued});
    if (session % 10 == 0) m.Wait(1);
    ASSERT_NE(m.Retry(committed[rng.Below(committed.size())]), v1::FENCE_CLEAR);
  }
  m.Wait(40);
  EXPECT_LE(m.Marks(), 2 * kMax);
  for (const Request& request : committed) EXPECT_EQ(m.Retry(request), v1::FENCE_UNKNOWN);
}

TEST(SessionMarksTest, ARetryOfALostRequestStillRuns) {
  SessionShard m(2, 10);
  m.FirstAttempt({1, 1, m.now()});
  m.FirstAttempt({2, 1, m.now() + kStart});  // its clock is fast
  m.Wait(3);
  EXPECT_EQ(m.Retry({10, 1, 0}), v1::FENCE_CLEAR) << "below the limit, nothing is forgotten";
  for (uint64_t session = 3; session < 9; ++session) m.FirstAttempt({session, 1, m.now()});
  m.Wait(4);
  EXPECT_EQ(m.Retry({11, 1, 0}), v1::FENCE_UNKNOWN);
  EXPECT_EQ(m.Retry({12, 2, 0}), v1::FENCE_CLEAR) << "only first writes are forgotten";
  EXPECT_EQ(m.Retry({13, 1, m.now() - kRetention / 4}), v1::FENCE_CLEAR);
}

TEST(SessionMarksTest, AFirstAttemptIsRefusedAfterTheSessionOfItsRetryHasExpired) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T7.holds-retried", [] {
    SessionShard m(0, 10);
    const Request request{1, 1, m.now()};
    m.Retry(request);
    m.Wait(4);
    return m.FirstAttempt(request) == v1::VERDICT_FENCED;
  }));
}

TEST(SessionMarksTest, AMarkOfAnEarlierVersionIsNotTakenForAnUndatedOne) {
  SessionShard m(0, 1, VersionWith(&Features::garbage_queue));
  const Request request{1, 1, m.now() + 5 * kRetention};
  m.FirstAttempt(request);
  m.SwitchTo(VersionWith(&Features::forgotten_sessions));
  for (int round = 0; round < 8; ++round) {
    m.Wait(1);
    EXPECT_EQ(m.Retry(request), v1::FENCE_UNKNOWN) << round;
  }
}

}  // namespace
}  // namespace graphdb::shard
