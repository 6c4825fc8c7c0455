// Goal: an answer to a beat counts in the term of the group that it speaks of, and in no
// other: one of a higher term is a veto (rule L2). The bug planted has to be seen. And what a
// leader does for those who follow it, or don't.
#include "core/cluster/replica/node_beats.h"

#include <gtest/gtest.h>

#include <string>

#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/testing/leading_node.h"

namespace graphdb {

namespace {
const char* active_mutant = nullptr;
}  // namespace

// This test answers them itself, so it is linked without //core/base:mutants_off.
const char* ActiveMutant() { return active_mutant; }
void CoverHit(const char* name) {}
bool BuggifyFires(const char*) { return false; }

namespace cluster {
namespace {

class NodeBeatsTest : public LeadingNodeTest {
 protected:
  ~NodeBeatsTest() override { active_mutant = nullptr; }
};

TEST_F(NodeBeatsTest, AnAnswerOfTheTermServesTheRead) {
  Lead();
  Answer(BeatOfARead(), host_.raft()->term());
  EXPECT_EQ(machine_.reads_served, 1);
  EXPECT_TRUE(host_.is_leader());
}

TEST_F(NodeBeatsTest, AnAnswerOfAHigherTermIsAVeto) {
  Lead();
  const Term newer = host_.raft()->term().Next();
  Answer(BeatOfARead(), newer);
  EXPECT_EQ(machine_.reads_served, 0);
  EXPECT_EQ(machine_.reads_failed, 1);
  EXPECT_FALSE(host_.is_leader());
  EXPECT_EQ(host_.raft()->term(), newer);
}

TEST_F(NodeBeatsTest, AnAnswerOfAnEarlierTermServesNothing) {
  Lead();
  Answer(BeatOfARead(), Term(host_.raft()->term().value() - 1));
  EXPECT_EQ(machine_.reads_served, 0);
  EXPECT_TRUE(host_.is_leader());
}

// As while a snapshot is installed: what isn't flushed yet is the difference.
TEST_F(NodeBeatsTest, TheEngineHoldsNoMoreThanIsApplied) {
  Lead();
  host_.OnEngineDurable(LogIndex(1000));
  EXPECT_EQ(host_.engine_durable(), host_.applied().index);
}

// Rule L5: it gets entries, where a snapshot would be too old on its arrival.
TEST_F(NodeBeatsTest, TheLogWaitsForAFollowerThatIsThere) {
  Lead();
  Write();
  host_.Compact(/*keep=*/2);
  EXPECT_EQ(host_.raft()->log().compacted_index(), LogIndex(0));
  for (int i = 0; i < 3; ++i) {
    clock_.now = clock_.now + Duration::Milliseconds(300);
    Answer(BeatOfARead(), host_.raft()->term());
  }
  host_.Compact(/*keep=*/2);
  EXPECT_EQ(host_.raft()->log().compacted_index(), LogIndex(8));
}

// Rule L5. Who lacks no more than the newest entries, of whatever group, needs no snapshot.
TEST_F(NodeBeatsTest, AtItsSizeBoundTheLogLetsGoOfItsOldestSegmentsAlone) {
  Lead();
  while (log_host_.flushes.empty()) {
    ASSERT_LT(host_.applied().index, LogIndex(1000));
    ASSERT_TRUE(host_.Propose(std::string(6000, 'x')).ok());
    disk_.Pump();
    HaveAll();
  }
  host_.OnEngineDurable(host_.applied().index);
  host_.Compact(/*keep=*/2);
  EXPECT_EQ(host_.raft()->log().compacted_index(), LogIndex(0)) << "the third node lacks it all";
  host_.MakeRoom();
  disk_.Pump();
  EXPECT_GT(host_.raft()->log().compacted_index(), LogIndex(0));
  EXPECT_LT(log_.total_bytes(), kLogBytesMax);
  EXPECT_GE(log_.total_bytes(), kLogBytesMax / 2);
}

TEST_F(NodeBeatsTest, ThePlantedBugIsSeen) {
  Lead();
  active_mutant = "rule-L2.answer-term";
  Answer(BeatOfARead(), host_.raft()->term().Next());
  EXPECT_EQ(machine_.reads_served, 1) << "a read of a deposed leader";
  EXPECT_TRUE(host_.is_leader());
}

}  // namespace
}  // namespace cluster
}  // namespace graphdb
