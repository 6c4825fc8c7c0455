#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/check/list_append.h"
#include "sim/check/raft_safety.h"
#include "sim/check/register.h"
#include "sim/explain/brief.h"
#include "sim/explain/cause_block.h"
#include "sim/explain/failure.h"
#include "sim/explain/node_events.h"
#include "sim/explain/page.h"
#include "sim/explain/recording.h"
#include "sim/explain/rows.h"
#include "sim/explain/story.h"
#include "sim/model/batches.h"
#include "sim/model/graph_ledger.h"
#include "sim/model/naive_search.h"

namespace graphdb::sim {
namespace {

using testing::HasSubstr;
using testing::Not;
using Kind = TraceEvent::Kind;

TraceEvent Event(Kind kind, int64_t ms, ActorId actor, absl::string_view text = "") {
  TraceEvent event;
  event.kind = kind;
  event.at = Duration::Milliseconds(ms);
  event.actor = actor;
  event.text = text;
  return event;
}

void Send(Recording* recording, uint64_t id, int64_t ms, absl::string_view bytes = "hello") {
  TraceEvent sent = Event(Kind::kSent, ms, NodeActor(NodeId(0)), bytes);
  sent.peer = NodeActor(NodeId(1));
  sent.id = id;
  sent.until = Duration::Milliseconds(ms + 1);
  recording->On(sent);
}

void Operate(Recording* recording, uint32_t client, uint64_t id, int64_t from, int64_t to) {
  TraceEvent op = Event(Kind::kInvoked, from, ClientActor(client), "write 5");
  op.id = id;
  op.request = {client + 1, id};
  recording->On(op);
  op.kind = Kind::kAttempt;
  op.peer = NodeActor(NodeId(2));
  recording->On(op);
  op.kind = Kind::kCompleted;
  op.at = Duration::Milliseconds(to);
  op.text = "ok";
  recording->On(op);
}

void Commit(Recording* recording, uint16_t shard, uint64_t index, int64_t ms,
            absl::string_view what = "", TraceEvent::Request request = {}) {
  TraceEvent entry = Event(Kind::kCommitted, ms, NodeActor(NodeId(1)), what);
  entry.group = ShardId(shard);
  entry.id = index;
  entry.term = Term(7);
  if (!what.empty()) entry.txn = Timestamp(4711);
  if (what == "decide" || what == "resolve") entry.commit = Timestamp(4712);
  entry.request = request;
  recording->On(entry);
}

RunResult Failed(absl::string_view message) {
  RunResult result;
  result.seed = 7;
  result.verdict = RunResult::Verdict::kViolation;
  result.oracle = "bank";
  result.message = std::string(message);
  result.virtual_time = Duration::Seconds(30);
  return result;
}

std::string Verbatim(absl::string_view bytes) { return std::string(bytes); }

TEST(RecordingTest, AMessageHasAFate) {
  Recording recording;
  Send(&recording, 1, 10);
  Send(&recording, 2, 11);
  Send(&recording, 3, 12);
  Send(&recording, 4, 13);
  Send(&recording, 5, 14);
  TraceEvent arrived = Event(Kind::kArrived, 15, NodeActor(NodeId(0)));
  arrived.id = 1;
  recording.On(arrived);
  TraceEvent lost = Event(Kind::kLost, 12, NodeActor(NodeId(0)), "cut");
  lost.id = 2;
  recording.On(lost);
  lost.text = "reset";
  lost.id = 4;
  recording.On(lost);
  lost.text = "overflow";
  lost.id = 5;
  recording.On(lost);
  ASSERT_EQ(recording.messages().size(), 5u);
  EXPECT_EQ(recording.messages()[0].fate, RecordedMessage::Fate::kArrived);
  EXPECT_EQ(recording.messages()[0].until, Duration::Milliseconds(15));
  EXPECT_EQ(recording.messages()[1].fate, RecordedMessage::Fate::kCut);
  EXPECT_EQ(recording.messages()[2].fate, RecordedMessage::Fate::kUnderWay);
  EXPECT_EQ(recording.messages()[3].fate, RecordedMessage::Fate::kReset);
  EXPECT_EQ(recording.messages()[4].fate, RecordedMessage::Fate::kOverflowed);
}

TEST(RecordingTest, MemoryIsBounded) {
  Recording recording;
  for (uint64_t id = 1; id <= Recording::kMessagesMax + 5; ++id) Send(&recording, id, 1);
  EXPECT_EQ(recording.messages().size(), Recording::kMessagesMax);
  EXPECT_EQ(recording.first_message(), 6u);
  // The fate of one that is forgotten is nobody's.
  TraceEvent arrived = Event(Kind::kArrived, 15, NodeActor(NodeId(0)));
  arrived.id = 3;
  recording.On(arrived);
  EXPECT_EQ(recording.messages()[0].fate, RecordedMessage::Fate::kUnderWay);
  for (uint32_t i = 0; i < 2 * Recording::kProbeHitsMax; ++i) {
    recording.On(Event(Kind::kProbe, 1, kWorldActor, "a.path"));
  }
  EXPECT_EQ(recording.marks().size(), Recording::kProbeHitsMax);
}

TEST(FailureTest, TheOperationsThatTheOracleNamesAreTheWitness) {
  Recording recording;
  Operate(&recording, 0, 1, 1000, 1100);
  Operate(&recording, 1, 2, 1000, 1200);
  Operate(&recording, 1, 3, 1300, 1400);
  const RunResult result =
      Failed("pair 1: client1@1.150000s and client0@1.000000s; client9@1.0s is nobody, nor client");
  const Failure failure = FindFailure(recording, result);
  EXPECT_THAT(failure.witness, testing::ElementsAre(0, 1));
  EXPECT_EQ(failure.from, Duration::Milliseconds(1000));
  EXPECT_EQ(failure.to, Duration::Milliseconds(1200));
}

TEST(FailureTest, WhereNoOperationIsNamedItIsTheNodesAndGroupsOfTheMessage) {
  const Failure failure =
      FindFailure(Recording(), Failed("the log of node2 differs, shard=3; node1 is up"));
  EXPECT_TRUE(failure.failed);
  EXPECT_EQ(failure.to, Duration::Seconds(30));
  EXPECT_THAT(failure.clue.nodes, testing::ElementsAre(NodeId(1)));
  EXPECT_THAT(failure.clue.groups, testing::ElementsAre(ShardId(3)));
}

TEST(FailureTest, AWitnessBringsTheShardsOfItsTransactions) {
  Recording recording;
  Operate(&recording, 3, 1, 1000, 1100);
  Commit(&recording, 2, 8, 1010, "prepare", {4, 1});
  Commit(&recording, 5, 9, 1020, "resolve");
  Commit(&recording, 6, 9, 1020);
  const Failure failure = FindFailure(recording, Failed("sum 3: client3@1.100000s"));
  EXPECT_THAT(failure.groups, testing::ElementsAre(ShardId(2), ShardId(5)));
  EXPECT_THAT(failure.nodes, testing::ElementsAre(NodeId(2)));
}

TEST(BriefTest, SaysWhatARequestDoes) {
  EXPECT_EQ(Brief("ops { get_node { id: 5 } } ops { update_node { id: 6 set { entries { "
                  "key: \"p8\" value { int_value: 1 } } } } }"),
            "get_node id 5; update_node {id 6, set p8: 1}");
  EXPECT_EQ(Brief("ok results { node { id: 5 } } results { }"), "ok node id 5; {}");
  EXPECT_EQ(Brief("text: \"RETURN 1\""), "RETURN 1");
  EXPECT_EQ(Brief("ops { create { key: \"cut o"), "create key cut o");
  EXPECT_EQ(Brief(""), "");
}

TEST(BriefTest, ShortensOnlyTheMessagesWithinAText) {
  EXPECT_EQ(BriefWithin("it differs: last: true node { id: 1 }, twice\n    step: one"),
            "it differs: last true node id 1, twice\n    step: one");
  for (const char* prose :
       {"", "node3 halted: DATA_LOSS: shard 1: short", "CALL { RETURN {a: 1, b: 2} }"}) {
    EXPECT_EQ(BriefWithin(prose), prose);
  }
}

TEST(BriefTest, BytesAreLeftOut) {
  EXPECT_EQ(WithoutBytes(R"(key \x00\x01a is "a b\x02" or "c d")"),
            R"(key (bytes) is (bytes) or "c d")");
}

TEST(CauseBlockTest, WithoutAnAnalysisItSaysWhatIsNotKnown) {
  RunResult result = Failed("two leaders\n    details");
  result.oracle = "election-safety";
  EXPECT_EQ(CauseBlock(result, {}),
            "Cause: not established; no recorded step is shown to have caused the failure.\n"
            "  Subject:    not named by the oracle\n"
            "  Expected:   a term has at most one leader\n"
            "  Observed:   two leaders\n"
            "  Last right: not known\n"
            "  Step:       not known\n");
  result.oracle = "new";
  EXPECT_THAT(CauseBlock(result, {}), HasSubstr("the rule of `new`"));
  EXPECT_EQ(CauseBlock(RunResult(), {}), "");
}

TEST(CauseBlockTest, ALongStatusIsReducedToItsUnusualParts) {
  std::string status = "unhealthy\n    status: cluster_id: \"a3\"";
  for (int n = 1; n <= 5; ++n) {
    status += " nodes { name: \"node" + std::to_string(n) + "\" store_id: " + std::to_string(n) +
              (n == 5 ? " health: BEHIND groups_voting: 2 note: \"it lags\" }"
                      : " health: HEALTHY groups_voting: 3 }");
  }
  EXPECT_THAT(CauseBlock(Failed(status + " num_shards: 2 cluster_version: 11"), {}),
              testing::EndsWith("  Unusual:    preferred_leaders false\n              "
                                "nodes[\"node5\"]: groups_voting 2, health BEHIND, "
                                "note \"it lags\"\n"));
}

TEST(RowsTest, OnlyTheRowsThatDifferAreListed) {
  const auto rows = CompareRows("{(1, 'a), ('), (2, [3, 4]), (2, [3, 4])} nodes +1",
                                "{(2, [3, 4]), (1, 'a), ('), (5, [])} nodes +2");
  ASSERT_TRUE(rows);
  EXPECT_THAT(rows->missing, testing::ElementsAre("(2, [3, 4])", "nodes +1"));
  EXPECT_THAT(rows->extra, testing::ElementsAre("(5, [])", "nodes +2"));
  EXPECT_EQ(CompareRows("[1 2 3]", "[1 3 2]")->order, "row 2 is 3 instead of 2");
  EXPECT_FALSE(CompareRows("success", "{}"));
  EXPECT_FALSE(CompareRows("{(1), (2", "{}"));
}

TEST(RowsTest, WildcardsAndChoicesMatch) {
  EXPECT_THAT(CompareRows("a ;; t: ** ;; 2", "a ;; t: 17")->missing, testing::ElementsAre("2"));
  EXPECT_THAT(CompareRows("{(1, {one of: [[4], [5]]})}", "{(1, [5]), (1, [6])}")->extra,
              testing::ElementsAre("(1, [6])"));
}

// The lines of the block with the two values.
std::string FindingsOf(const Clue& clue) {
  RunResult result = Failed("a message");
  result.clue = clue;
  const std::string block = CauseBlock(result, {});
  const size_t begin = block.find("Expected:");
  return absl::StrReplaceAll(block.substr(begin, block.find("  Last right:") - begin),
                             {{"\n  ", "\n"}});
}

TEST(ExplainTest, AMismatchHasBothValuesAndKeepsItsSubject) {
  const Violation found = Mismatch("holds", "the clock", AtMost(7), 9, {.groups = {ShardId(2)}});
  EXPECT_EQ(found.message, "the clock: expected at most 7, observed 9");
  EXPECT_EQ(FindingsOf(found.clue), "Expected:   at most 7\nObserved:   9\n");
  EXPECT_THAT(found.clue.groups, testing::ElementsAre(ShardId(2)));
}

History OneOperation(const Mop& mop) {
  return {{0, Duration::Seconds(1), Duration::Seconds(2), Outcome::kOk, {mop}}};
}

TEST(ExplainTest, AWrongListIsShownWithItsElement) {
  const MaybeViolation found =
      CheckListAppend(OneOperation({Mop::Kind::kReadList, 5, {}, {}, {7}}));
  ASSERT_TRUE(found);
  EXPECT_EQ(FindingsOf(found->clue), "Expected:   a list without 7\nObserved:   [7]\n");
  EXPECT_THAT(found->clue.elements, testing::ElementsAre(5u));
}

TEST(ExplainTest, AWrongRegisterShowsTheValueThatWasRead) {
  const MaybeViolation found =
      CheckRegisters(OneOperation({Mop::Kind::kRead, 5, 7, {}, {}}), 1000).violation;
  ASSERT_TRUE(found);
  EXPECT_THAT(found->clue.observed, HasSubstr("read 7"));
  EXPECT_THAT(found->clue.elements, testing::ElementsAre(5u));
}

TEST(ExplainTest, ReplicasThatDifferShowBothDigests) {
  RaftSafety safety;
  EXPECT_FALSE(safety.OnApplied(ShardId(0), NodeId(0), LogIndex(1), 0xab));
  const MaybeViolation found = safety.OnApplied(ShardId(0), NodeId(1), LogIndex(1), 0xcd);
  ASSERT_TRUE(found);
  EXPECT_EQ(FindingsOf(found->clue), "Expected:   ab\nObserved:   cd\n");
}

TEST(ExplainTest, AWrongSearchShowsBothListsAndTheMissingElement) {
  Clue clue;
  EXPECT_NE(CompareHits({{7, 2}}, {{5, 1}, {7, 2}}, 2, &clue), "");
  EXPECT_EQ(FindingsOf(clue),
            "Expected:   [7 (score 2), 5 (score 1)]\nObserved:   [7 (score 2)]\n");
  EXPECT_THAT(clue.elements, testing::ElementsAre(5u));
}

TEST(ExplainTest, AGraphThatDiffersShowsBothStatesOfTheElement) {
  LedgerGraph ledger;
  ledger.nodes[5] = {{ElementId(5), {"Account"}, {}}, Timestamp(12)};
  Clue clue;
  EXPECT_NE(Difference(LedgerGraph(), ledger, &clue), "");
  EXPECT_EQ(clue.expected, "(Account {}) of version 12");
  EXPECT_EQ(clue.observed, "absent");
  EXPECT_THAT(clue.elements, testing::ElementsAre(5u));
}

TEST(ExplainTest, FaultsDoNotPushAMarkedEventOffTheFirstScreen) {
  Recording recording;
  for (int64_t ms = 1; ms <= 100; ++ms) {
    recording.On(Event(Kind::kFault, ms, kWorldActor, "heal " + std::to_string(ms)));
  }
  const Evidence evidence{.steps = {{Duration::Seconds(1), kWorldActor, true, "a write"}}};
  EXPECT_THAT(Explain(recording, Failed("late"), &Verbatim, 100, evidence),
              HasSubstr("heal 100\n>   1.000000s  a write\n\nOther events:\n    0.001000s"));
}

TEST(ExplainTest, AProtocolOracleIsToldByItsEntryNodesAndGroup) {
  Recording recording;
  for (const char* fault :
       {"at 3s cut node2 -> node1", "at 3s cut node2 -> node3", "at 3s slow-disk node5 9ms"}) {
    recording.On(Event(Kind::kFault, 28000, kWorldActor, fault));
  }
  Send(&recording, 1, 29900, "shard=1: Append t7 log 7/8 commit 8 [7/9 noop]");
  Send(&recording, 2, 29901, "shard=2: Append t7 log 7/8 commit 8 [7/9 noop]");
  Commit(&recording, 1, 9, 29950);
  Commit(&recording, 1, 8, 29950);
  RunResult result = Failed("shard=1 node2 term 7: commits entry 9, and no majority holds it");
  result.clue = {
      .nodes = {NodeId(1)}, .groups = {ShardId(1)}, .index = LogIndex(9), .term = Term(7)};
  const std::string text = Explain(recording, result, &Verbatim, 10);
  EXPECT_THAT(text, HasSubstr("Involved: node2, shard=1, term 7, entry 9"));
  EXPECT_THAT(text, HasSubstr("fault: cut node2 -> node1, node2 -> node3\n"));
  EXPECT_THAT(text, Not(HasSubstr("node5")));
  EXPECT_THAT(text, HasSubstr(">  29.900000s  node1 to node2: shard=1: Append t7"));
  EXPECT_THAT(text, Not(HasSubstr("shard=2")));
  EXPECT_THAT(text, HasSubstr(">  29.950000s  shard=1 commits entry 9 of term 7"));
  EXPECT_THAT(text, Not(HasSubstr("commits entry 8")));
}

TEST(ExplainTest, TellsFaultsStatesAndWitnessUpToTheFailure) {
  Recording recording;
  recording.On(Event(Kind::kFault, 500, kWorldActor, "at 500ms crash leader shard=1"));
  recording.On(Event(Kind::kCrash, 500, NodeActor(NodeId(1)), "power"));
  Operate(&recording, 3, 1, 1000, 1100);
  recording.On(Event(Kind::kFault, 9000, kWorldActor, "at 9s heal"));
  const std::string text = Explain(recording, Failed("sum 3: client3@1.100000s"), &Verbatim, 10);
  EXPECT_THAT(text, HasSubstr("0.500000s  fault: crash leader shard=1"));
  EXPECT_THAT(text, HasSubstr("node2 crashes: power"));
  EXPECT_THAT(text, HasSubstr("client3 sends to node3: write 5"));
  EXPECT_THAT(text, HasSubstr("client3 receives: ok"));
  EXPECT_THAT(text, HasSubstr("node2 is down since 0.500000s: power"));
  EXPECT_THAT(text, Not(HasSubstr("heal")));
}

// node3 halts at 5 s and again after each of 19 restarts.
void HaltRepeatedly(Recording* recording) {
  const ActorId node = NodeActor(NodeId(2));
  recording->On(Event(Kind::kLog, 4990, node, "ERROR raft.log: segment 7 is short"));
  for (int64_t ms = 5000; ms < 25'000; ms += 1000) {
    recording->On(Event(Kind::kHalt, ms, node, "DATA_LOSS: entry 9 is missing"));
    recording->On(Event(Kind::kCrash, ms, node, "process"));
    recording->On(Event(Kind::kStart, ms + 900, node));
  }
}

TEST(ExplainTest, AHaltComesFirstAndItsRepeatsAreFolded) {
  Recording recording;
  HaltRepeatedly(&recording);
  RunResult result =
      Failed("node3 halted: DATA_LOSS: entry 9\n    late\n    cluster state: all up");
  result.clue = {.nodes = {NodeId(2)}, .halted_at = Duration::Seconds(5)};
  const std::string text = Explain(recording, result, &Verbatim, 10);
  EXPECT_THAT(text, HasSubstr("\n\nFAILED bank: node3 halted: DATA_LOSS: entry 9\n    late\nInv"));
  EXPECT_THAT(text,
              HasSubstr("node3 logs: ERROR raft.log: segment 7 is short\n"
                        ">   5.000000s  node3 halts: DATA_LOSS: entry 9 is missing (20 times, "
                        "restarted in between, until 24.000000s)\n"));
  EXPECT_THAT(text, Not(HasSubstr("crashes")));
  EXPECT_THAT(text, HasSubstr("node3 is down since 5.000000s: DATA_LOSS"));
  EXPECT_THAT(text, testing::EndsWith("State at the end of the run:\n  all up\n"));
}

TEST(NodeEventsTest, OnlyHaltsOfOneKindInQuickSuccessionAreFolded) {
  Recording recording;
  const ActorId node = NodeActor(NodeId(0));
  const auto halt = [&](int64_t ms, absl::string_view reason) {
    recording.On(Event(Kind::kHalt, ms, node, reason));
    recording.On(Event(Kind::kCrash, ms, node, "process"));
    recording.On(Event(Kind::kStart, ms + 100, node));
  };
  halt(1000, "UNAVAILABLE: sync");
  halt(2000, "DATA_LOSS: block 1");
  halt(3000, "DATA_LOSS: block 2");
  halt(20'000, "DATA_LOSS: block 3");
  recording.On(Event(Kind::kCrash, 21'000, node, "power"));
  std::vector<std::string> seen;
  for (const NodeEvent& event : FoldNodeEvents(recording)) {
    if (event.mark->kind == Kind::kStart) continue;
    seen.push_back(event.mark->text + " x" + std::to_string(event.count));
  }
  EXPECT_THAT(seen, testing::ElementsAre("UNAVAILABLE: sync x1", "DATA_LOSS: block 1 x2",
                                         "DATA_LOSS: block 3 x1", "power x1"));
}

// The operation takes 10 ms. It is a write unless its text is a get_node.
void Ask(Recording* recording, uint32_t client, int64_t ms, absl::string_view text) {
  TraceEvent op = Event(Kind::kInvoked, ms, ClientActor(client), text);
  op.id = static_cast<uint64_t>(ms);
  if (!absl::StrContains(text, "get_node")) op.request = {client + 1, op.id};
  recording->On(op);
  op.kind = Kind::kAttempt;
  op.peer = NodeActor(NodeId(0));
  recording->On(op);
  op.kind = Kind::kCompleted;
  op.at = Duration::Milliseconds(ms + 10);
  op.text = "ok";
  recording->On(op);
}

void ShardEvent(Recording* recording, Kind kind, int64_t ms, uint32_t shard) {
  TraceEvent event = Event(kind, ms, NodeActor(NodeId(1)));
  event.group = ShardId(static_cast<uint16_t>(shard));
  event.term = Term(4);
  event.id = 77;
  recording->On(event);
}

// Node 5 is written at 10 s and read at 15.6 s, and the run goes on with many faults.
Recording RunWithElement5() {
  Recording recording(2);
  const uint32_t shard = ShardOf(5, 2);
  Ask(&recording, 1, 10'000, "ops { update_node { id: 5 } }");
  Ask(&recording, 1, 11'000, "ops { update_node { id: 55 } }");
  ShardEvent(&recording, Kind::kLeads, 12'000, shard);
  ShardEvent(&recording, Kind::kInstall, 13'000, shard);
  ShardEvent(&recording, Kind::kInstall, 13'500, 1 - shard);
  for (int64_t ms = 14'000; ms < 14'100; ++ms) {
    recording.On(Event(Kind::kFault, ms, kWorldActor, "heal " + std::to_string(ms)));
  }
  Ask(&recording, 2, 15'600, "ops { get_node { id: 5 } }");
  recording.On(Event(Kind::kFault, 29'000, kWorldActor, "swizzle"));
  return recording;
}

TEST(ExplainTest, ABadReadIsToldWithTheWritesAndShardEventsOfItsElement) {
  const std::string text =
      Explain(RunWithElement5(), Failed("client2@15.600000s read 0"), &Verbatim, 3);
  EXPECT_THAT(text, HasSubstr("Involved: element 5 (shard="));
  EXPECT_THAT(text, HasSubstr("10.000000s  client1 writes: update_node id 5 -> ok at 10.010000s"));
  EXPECT_THAT(text, HasSubstr("12.000000s  node2 becomes leader of shard="));
  EXPECT_THAT(text, HasSubstr("13.000000s  node2 installs a snapshot of shard="));
  EXPECT_THAT(text, HasSubstr("State at 15.610000s"));
  for (const char* unrelated : {"id 55", "13.500000s", "swizzle"}) {
    EXPECT_THAT(text, Not(HasSubstr(unrelated)));
  }
}

TEST(ExplainTest, ALostWriteOpensAtTheWriteAndGoesOnToTheEnd) {
  const Recording recording = RunWithElement5();
  RunResult result = Failed("write 5 is missing");
  result.clue.elements = {5};
  const Failure failure = FindFailure(recording, result);
  EXPECT_EQ(failure.from, Duration::Seconds(10));
  EXPECT_EQ(failure.until, Duration::Seconds(30));
  EXPECT_THAT(Explain(recording, result, &Verbatim, 3), HasSubstr("13.000000s  node2 installs"));
  EXPECT_THAT(Explain(recording, result, &Verbatim, 3), HasSubstr("State at 30.000000s"));
}

TEST(FailureTest, AWriteThatIsHalfAppliedDuringABadReadIsAKeyWrite) {
  Recording recording;
  Ask(&recording, 1, 900, "ops { add_integer { id: 5 } }");
  Ask(&recording, 2, 980, "ops { add_integer { id: 5 } }");
  Ask(&recording, 3, 1000, "ops { get_node { id: 5 } }");
  Commit(&recording, 0, 8, 985, "decide", {3, 980});
  Commit(&recording, 1, 9, 1005, "resolve");
  const RunResult result = Failed("client3@1.000000s read 0");
  EXPECT_THAT(FindFailure(recording, result).key_writes, testing::ElementsAre(1));
  EXPECT_THAT(Explain(recording, result, &Verbatim, 3),
              HasSubstr("entry 9 of term 7: transaction 4711 of client2 takes effect here"));
}

TEST(FailureTest, TheDeleteOfAnElementIsAmongItsWritesHoweverFarAway) {
  Recording recording;
  Ask(&recording, 1, 100, "ops { delete_node { id: 5 } }");
  for (int64_t ms = 200; ms < 1000; ms += 100)
    Ask(&recording, 1, ms, "ops { update_node { id: 5 } }");
  Ask(&recording, 3, 1000, "ops { get_node { id: 5 } }");
  EXPECT_THAT(FindFailure(recording, Failed("client3@1.000000s")).writes,
              testing::ElementsAre(0, 7, 8));
}

TEST(FailureTest, AnInterruptedSeriesOfHaltsOpensAtItsFirst) {
  Recording recording;
  const ActorId node = NodeActor(NodeId(2));
  recording.On(Event(Kind::kHalt, 1000, node, "UNAVAILABLE: sync"));
  recording.On(Event(Kind::kHalt, 2000, node, "DATA_LOSS: entry 9"));
  recording.On(Event(Kind::kHalt, 3000, node, "UNAVAILABLE: sync"));
  recording.On(Event(Kind::kHalt, 4000, node, "DATA_LOSS: entry 9"));
  RunResult result = Failed("node3 halted");
  result.clue = {.nodes = {NodeId(2)}, .halted_at = Duration::Seconds(4)};
  EXPECT_EQ(FindFailure(recording, result).to, Duration::Seconds(2));
}

TEST(FailureTest, ATagIdentifiesOneWriteAmongThoseToANode) {
  Recording recording;
  for (const int tag : {11, 1, 21}) {
    Ask(&recording, 1, 1000 + static_cast<int64_t>(recording.ops().size()) * 100,
        "ops { create_edge { start { id: 5 } properties { entries { key: \"tag\" value { "
        "int_value: " +
            std::to_string(tag) + " } } } } }");
  }
  RunResult result = Failed("write 1 is missing");
  result.clue = {.elements = {5}, .tag = 1};
  EXPECT_THAT(FindFailure(recording, result).witness, testing::ElementsAre(1));
}

TEST(PageTest, NothingInTheDataEndsItsElement) {
  Recording recording;
  Send(&recording, 1, 10, "</script><b>");
  const std::string page =
      HtmlPage({"swarm", "", "</script>", 2}, recording, Failed("</script>"), &Verbatim);
  EXPECT_THAT(page, Not(HasSubstr("</script><b>")));
  EXPECT_THAT(page, HasSubstr("<\\/script><b>"));
}

TEST(PageTest, HasTransactionsWithTheirOutcomeAndShardsWithTheirSlots) {
  Recording recording;
  Operate(&recording, 3, 1, 1000, 1100);
  Commit(&recording, 0, 8, 1010, "prepare", {4, 1});
  Commit(&recording, 0, 9, 1020, "decide", {4, 1});
  const std::string page = HtmlPage({"swarm", "", "", 2, 2}, recording, Failed("late"), &Verbatim);
  EXPECT_THAT(page, HasSubstr("[4711,4712,\"committed\",0,0,[[1010000,0,\"prepare\",8,7]"));
  EXPECT_THAT(page, HasSubstr("[\"shard=0\",\"0-8191\",0]"));
}

TEST(PageTest, ALongRunStaysBelowTheBound) {
  Recording recording;
  for (uint64_t id = 1; id <= 60'000; ++id) {
    Send(&recording, id, static_cast<int64_t>(id), "message number " + std::to_string(id));
  }
  const std::string page = HtmlPage({"swarm", "", "", 2}, recording, Failed("late"), &Verbatim);
  EXPECT_LT(page.size(), kPageBytesMax);
  EXPECT_GT(page.size(), kPageBytesMax * 9 / 10);
  // The failure is at 30 s: what is near it is there, the first message isn't.
  EXPECT_THAT(page, HasSubstr("message number 29999\""));
  EXPECT_THAT(page, Not(HasSubstr("message number 1\"")));
}

TEST(PageTest, OfManyOperationsTheWitnessAndTheNearestStay) {
  Recording recording;
  for (int64_t ms = 1; ms <= 60'000; ++ms) {
    Operate(&recording, 3, static_cast<uint64_t>(ms), ms, ms + 1);
    Send(&recording, static_cast<uint64_t>(ms), ms, "message number " + std::to_string(ms));
  }
  const std::string page = HtmlPage({"swarm", "", "", 2}, recording,
                                    Failed("client3@0.002000s and client3@30.000000s"), &Verbatim);
  EXPECT_LT(page.size(), kPageBytesMax);
  EXPECT_TRUE(absl::StrContains(page, "[3,2000,3000,")) << "of the witness";
  EXPECT_TRUE(absl::StrContains(page, "[3,29000000,29001000,"));
  EXPECT_FALSE(absl::StrContains(page, "[3,3000,4000,"));
  EXPECT_TRUE(absl::StrContains(page, "message number 29999\""));
  EXPECT_TRUE(absl::StrContains(page, "\"left_out\":52000,"));
}

TEST(PageTest, FewerStayOfWhatIsLongAndABandKeepsItsEnds) {
  Recording recording;
  recording.On(Event(Kind::kStart, 1, NodeActor(NodeId(0))));
  for (int64_t ms = 2; ms < 40'000; ++ms) {
    recording.On(Event(Kind::kFault, ms, kWorldActor, std::string(500, 'x')));
  }
  recording.On(Event(Kind::kCrash, 40'000, NodeActor(NodeId(0)), "at last"));
  const std::string page = HtmlPage({"swarm", "", "", 2}, recording, Failed("late"), &Verbatim);
  EXPECT_LT(page.size(), kPageBytesMax);
  EXPECT_TRUE(absl::StrContains(page, "[1,29999000,-1,"));
  EXPECT_TRUE(absl::StrContains(page, "[2,1000,0,")) << "the start";
  EXPECT_TRUE(absl::StrContains(page, "[3,40000000,0,")) << "the crash";
}

}  // namespace
}  // namespace graphdb::sim
