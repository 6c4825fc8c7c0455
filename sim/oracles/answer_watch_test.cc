#include "sim/oracles/answer_watch.h"

#include <gtest/gtest.h>

#include <memory>

namespace graphdb::sim {
namespace {

constexpr NodeId kNode(0);

// Answers when the test says so, and is ready to go at once.
class Gateway final : public Program {
 public:
  explicit Gateway(std::vector<Reply>& waiting) : waiting_(waiting) {}

  absl::Status Start() override { return absl::OkStatus(); }
  void HandleClient(v1::ClientRequest, Reply reply) override {
    waiting_.push_back(std::move(reply));
  }
  void VisitReplicas(absl::FunctionRef<void(const ReplicaView&)>) const override {}

 private:
  std::vector<Reply>& waiting_;
};

class AnswerWatchTest : public testing::Test {
 protected:
  AnswerWatchTest() { world_.StartAll(); }

  void Ask(uint32_t timeout_ms) {
    v1::ClientRequest request;
    request.mutable_batch();
    request.set_timeout_ms(timeout_ms);
    world_.Call(0, kNode, request, false, [](CallResult) {});
  }
  void AnswerAll() {
    v1::ClientResponse response;
    response.set_last(true);
    for (Program::Reply& reply : std::exchange(waiting_, {})) reply(response);
  }
  void Apply(FaultKind kind, Duration amount) {
    FaultAction action;
    action.kind = kind;
    action.target.node = kNode;
    action.amount = amount;
    world_.Apply(action);
  }
  // Looks every 50 ms.
  bool SeesWithin(Duration time) {
    const Duration end = world_.loop().now() + time;
    bool seen = false;
    while (world_.loop().now() < end) {
      const Duration next = world_.loop().now() + Duration::Milliseconds(50);
      world_.loop().At(next, world_.ClientLife(0), "test.look", [] {});
      while (world_.loop().now() < next) world_.Step();
      const MaybeViolation violation = watch_.Look();
      seen = seen || (violation.has_value() && violation->oracle == "answers");
    }
    return seen;
  }

  std::vector<Program::Reply> waiting_;
  World world_{RunOptions(), [this](const ProgramOptions&, env::Env&) {
                 return std::make_unique<Gateway>(waiting_);
               }};
  AnswerWatch watch_{world_};
};

TEST_F(AnswerWatchTest, AnAnswerComesWithinTheTimeOfItsRequest) {
  Ask(1'000);
  EXPECT_FALSE(SeesWithin(Duration::Milliseconds(1'500)));
  AnswerAll();
  EXPECT_FALSE(SeesWithin(Duration::Seconds(3)));
  Ask(1'000);
  EXPECT_TRUE(SeesWithin(Duration::Seconds(3)));
}

TEST_F(AnswerWatchTest, ANodeThatStandsStillIsNotToBlame) {
  Ask(1'000);
  EXPECT_FALSE(SeesWithin(Duration::Milliseconds(100)));
  Apply(FaultKind::kPause, Duration::Seconds(4));
  EXPECT_FALSE(SeesWithin(Duration::Seconds(4)));
}

TEST_F(AnswerWatchTest, WhoIsShutDownInOrderAnswersBefore) {
  Apply(FaultKind::kDrain, Duration::Seconds(1));
  EXPECT_FALSE(SeesWithin(Duration::Seconds(2))) << "nobody waits";
  Ask(20'000);
  EXPECT_FALSE(SeesWithin(Duration::Milliseconds(100)));
  Apply(FaultKind::kDrain, Duration::Seconds(1));
  EXPECT_TRUE(SeesWithin(Duration::Seconds(2)));
}

}  // namespace
}  // namespace graphdb::sim
