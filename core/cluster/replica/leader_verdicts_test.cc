#include "core/cluster/replica/leader_verdicts.h"

#include <gtest/gtest.h>

#include <string>

namespace graphdb::cluster {
namespace {

// One character for each entry: unknown (.), trusted (t) or compared (c).
std::string TakeEntries(LeaderVerdicts& verdicts, uint64_t term, uint64_t first, uint64_t last) {
  std::string uses;
  for (uint64_t index = first; index <= last; ++index) {
    const LeaderVerdicts::Use use = verdicts.Take(Term(term), LogIndex(index));
    uses += use == LeaderVerdicts::Use::kUnknown ? '.'
            : use == LeaderVerdicts::Use::kTrust ? 't'
                                                 : 'c';
  }
  return uses;
}

TEST(LeaderVerdictsTest, OnlyNamedEntriesAreTrustedAndEveryFourthIsCompared) {
  LeaderVerdicts verdicts(4);
  verdicts.Add(Term(2), LogIndex(2), 4);
  verdicts.Add(Term(2), LogIndex(2), 4);
  verdicts.Add(Term(2), LogIndex(7), 2);
  EXPECT_EQ(TakeEntries(verdicts, 2, 1, 9), ".ttct.tc.");
}

TEST(LeaderVerdictsTest, AVerdictOfAnotherTermDoesNotCount) {
  LeaderVerdicts verdicts(100);
  verdicts.Add(Term(2), LogIndex(1), 9);
  EXPECT_EQ(TakeEntries(verdicts, 3, 1, 2), "..");
  verdicts.Add(Term(3), LogIndex(4), 1);
  verdicts.Add(Term(2), LogIndex(1), 9);
  EXPECT_EQ(TakeEntries(verdicts, 3, 3, 5), ".t.");
}

TEST(LeaderVerdictsTest, ADisagreementEndsTheTrustInOneTerm) {
  LeaderVerdicts verdicts(100);
  verdicts.Add(Term(2), LogIndex(1), 3);
  verdicts.Add(Term(3), LogIndex(4), 2);
  verdicts.NoteDisagreement(Term(2));
  EXPECT_EQ(TakeEntries(verdicts, 2, 1, 3), "...");
  EXPECT_EQ(TakeEntries(verdicts, 3, 4, 5), "tt");
}

TEST(LeaderVerdictsTest, AReplicaThatDoesNotApplyKeepsALimitedNumber) {
  constexpr uint64_t kLast = LeaderVerdicts::kRunsMax;
  LeaderVerdicts verdicts(1);
  for (uint64_t index = 1; index <= kLast + 1; ++index) verdicts.Add(Term(1), LogIndex(index), 1);
  EXPECT_EQ(TakeEntries(verdicts, 1, kLast, kLast + 1), "c.");
}

}  // namespace
}  // namespace graphdb::cluster
