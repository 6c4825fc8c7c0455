// Prepares in pieces and their resolution in steps, entry by entry (rule T8).
#include <string>
#include <vector>

#include "core/graph/codec.h"
#include "core/shard/control_reply.h"
#include "core/shard/intents.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/shard/testing/machine.h"
#include "core/shard/validation.h"
#include "gtest/gtest.h"

namespace graphdb::shard {
namespace {

std::string Node(uint64_t id) { return storage::NodeKey(ElementId(id)); }
std::string Edge(uint64_t from, uint64_t id) {
  return storage::OutKey({RelationshipId(id), "T", ElementId(from), ElementId(from), {}});
}
storage::KeyRange EdgesOf(uint64_t id) {
  return storage::EdgeRange(ElementId(id), graph::Direction::kBoth);
}

v1::TxnPart Puts(const std::vector<std::string>& keys) {
  v1::TxnPart part;
  for (const std::string& key : keys) {
    v1::TxnWrite* const write = part.add_writes();
    write->set_key(key);
    write->set_value(WriteKind(key) == kNodeWrite ? graph::EncodeNode({})
                                                  : graph::EncodeRelationshipProperties({}));
  }
  return part;
}

v1::TxnPart Deletes(const std::string& key) {
  v1::TxnPart part;
  v1::TxnWrite* const write = part.add_writes();
  write->set_key(key);
  write->set_tombstone(true);
  write->set_vacates(WriteKind(key) == kNodeWrite);
  return part;
}

v1::TxnPart Vacating(v1::TxnPart part, const storage::KeyRange& range) {
  part.add_vacated()->set_begin(range.begin);
  part.mutable_vacated(0)->set_end(range.end);
  return part;
}

class Shard : public Machine {
 public:
  explicit Shard(uint32_t version = VersionWith(&Features::indexes)) { Switch(version); }

  void Switch(uint32_t version) {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version);
    Run(command);
  }
  v1::Verdict Piece(uint64_t start, uint32_t piece, uint32_t pieces, const v1::TxnPart& part) {
    v1::ShardCommand command;
    *command.mutable_prepare()->mutable_txn() = Id(start, 0);
    *command.mutable_prepare()->mutable_part() = part;
    command.mutable_prepare()->set_piece(piece);
    command.mutable_prepare()->set_pieces(pieces);
    return Run(command).verdict;
  }
  uint64_t CloseAt(uint64_t ts) {
    v1::ShardCommand command;
    command.mutable_control()->set_close(ts);
    Run(command);
    return ReadControlReply(kShard, engine())->resolved();
  }
  bool Blocks(uint64_t read_ts, const std::string& key) {
    const ShardStateView state = State();
    const IntentFinder intents(engine(), kShard, state.slots, &*state.prepared);
    const bool by_key = !intents.Before(Timestamp(read_ts), {key}, {})->empty();
    EXPECT_EQ(by_key,
              !intents.Before(Timestamp(read_ts), {}, {storage::PrefixRange(key)})->empty());
    return by_key;
  }
};

// Counts the lookups that reach the engine.
class CountingReader : public env::KvReader {
 public:
  explicit CountingReader(const env::KvReader& reader) : reader_(reader) {}
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    ++calls;
    return reader_.Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    ++calls;
    for (auto it = reader_.Iterate(lower, upper); it->Valid(); it->Next()) ++entries;
    return reader_.Iterate(lower, upper);
  }

  mutable size_t calls = 0;
  mutable size_t entries = 0;  // within the bounds of the iterators

 private:
  const env::KvReader& reader_;
};

TEST(PiecesTest, EachStepResolvesOnePieceWithTheFirstOutcome) {
  Shard shard;
  ASSERT_EQ(shard.Piece(10, 0, 2, Puts({Node(1)})), v1::VERDICT_DONE);
  ASSERT_EQ(shard.Piece(10, 1, 2, Puts({Edge(1, 7)})), v1::VERDICT_DONE);
  shard.Resolve(10, v1::TXN_COMMITTED, 20);
  EXPECT_TRUE(shard.HasVersion(Edge(1, 7), 20));
  EXPECT_FALSE(shard.Live(Node(1)));
  shard.Resolve(10, v1::TXN_RESOLVED, 0);  // the home has forgotten it
  EXPECT_TRUE(shard.HasVersion(Node(1), 20));
  EXPECT_FALSE(shard.HasIntents());
  EXPECT_TRUE(shard.State().prepared->in_pieces().empty());
}

TEST(PiecesTest, OnlyTheNextPieceIsAccepted) {
  Shard shard;
  EXPECT_EQ(shard.Piece(10, 1, 3, Puts({Node(1)})), v1::VERDICT_REFUSED);
  ASSERT_EQ(shard.Piece(10, 0, 3, Puts({Node(1), Edge(1, 7)})), v1::VERDICT_DONE);
  EXPECT_EQ(shard.Piece(10, 2, 3, Puts({Edge(1, 8)})), v1::VERDICT_REFUSED);
  EXPECT_EQ(shard.Piece(10, 1, 4, Puts({Edge(1, 8)})), v1::VERDICT_REFUSED);
  EXPECT_EQ(shard.Piece(10, 1, 3, Puts({Edge(1, 7)})), v1::VERDICT_REFUSED);
  EXPECT_EQ(shard.Piece(10, 1, 3, Puts({Node(2)})), v1::VERDICT_REFUSED);
  EXPECT_EQ(shard.Piece(10, 1, 3, Puts({Edge(1, 8)})), v1::VERDICT_DONE);
}

TEST(PiecesTest, ARepeatedPieceHasNoEffect) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T8.repeated-piece", [] {
    Shard shard;
    shard.Piece(10, 0, 2, Puts({Node(1)}));
    const auto before = shard.engine().map();
    return shard.Piece(10, 0, 2, Puts({Node(1)})) == v1::VERDICT_DONE &&
           shard.engine().map() == before;
  }));
}

TEST(PiecesTest, ALatePieceDoesNotJoinAnAbortedTransaction) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T8.piece-after-outcome", [] {
    Shard shard;
    shard.Piece(10, 0, 3, Puts({Node(1)}));
    shard.Piece(10, 1, 3, Puts({Edge(1, 7)}));
    shard.Resolve(10, v1::TXN_ABORTED, 0);
    return shard.Piece(10, 2, 3, Puts({Edge(1, 8)})) == v1::VERDICT_REFUSED;
  }));
}

TEST(PiecesTest, AnEdgeSeesTheNodesOfEarlierPieces) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T8.earlier-pieces", [] {
    Shard shard;
    shard.Commit(1, 2, Puts({Node(2)}));
    shard.Piece(10, 0, 2, Puts({Node(1)}));
    shard.Piece(11, 0, 2, Deletes(Node(2)));
    return shard.Piece(10, 1, 2, Puts({Edge(1, 7)})) == v1::VERDICT_DONE &&
           shard.Piece(11, 1, 2, Puts({Edge(2, 8)})) == v1::VERDICT_CONSTRAINT;
  }));
}

TEST(PiecesTest, EachPieceChecksItsShareOfADeletedNode) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T8.vacated-is-empty", [] {
    Shard shard;
    shard.Commit(1, 2, Puts({Node(1), Edge(1, 7), Edge(1, 8), Edge(1, 9)}));
    shard.Piece(10, 0, 3, Deletes(Node(1)));
    const v1::TxnPart first = Vacating(Deletes(Edge(1, 7)), {EdgesOf(1).begin, Edge(1, 8)});
    const v1::TxnPart second = Vacating(Deletes(Edge(1, 8)), {Edge(1, 8), EdgesOf(1).end});
    return shard.Piece(10, 1, 3, first) == v1::VERDICT_DONE &&
           shard.Piece(10, 2, 3, second) == v1::VERDICT_CONSTRAINT;
  }));
}

TEST(PiecesTest, ADeletedNodeConflictsWithAPreparedEdge) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T8.vacated-is-touched", [] {
    Shard shard;
    shard.Commit(1, 2, Puts({Node(1), Edge(1, 7)}));
    shard.Prepare(9, Puts({Edge(1, 8)}));
    return shard.Piece(10, 0, 2, Vacating(Deletes(Edge(1, 7)), EdgesOf(1))) == v1::VERDICT_CONFLICT;
  }));
}

TEST(PiecesTest, AReaderWaitsOnlyForWhatItMayHaveToSee) {
  for (const char* mutant :
       {"rule-T8.reader-waits-for-decision", "rule-T8.reader-waits-for-steps"}) {
    EXPECT_TRUE(HoldsAndIsGuarded(mutant, [] {
      Shard shard;
      shard.Piece(10, 0, 2, Puts({Node(1)}));
      const bool passes_incomplete = !shard.Blocks(15, Node(1));
      shard.Piece(10, 1, 2, Puts({Edge(1, 7)}));
      const bool waits_for_decision = shard.Blocks(15, Node(1)) && !shard.Blocks(15, Node(2));
      shard.Resolve(10, v1::TXN_COMMITTED, 20);
      return passes_incomplete && waits_for_decision && !shard.Blocks(19, Node(1)) &&
             shard.Blocks(20, Node(1));
    }));
  }
}

TEST(PiecesTest, TheResolvedTimestampWaitsFromTheLastPieceToTheLastStep) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-C2.steps-hold-back", [] {
    Shard shard;
    shard.Piece(10, 0, 2, Puts({Node(1)}));
    const bool moves = shard.CloseAt(15) == 15;
    shard.Piece(10, 1, 2, Puts({Edge(1, 7)}));
    shard.Resolve(10, v1::TXN_COMMITTED, 20);
    const bool held = shard.CloseAt(25) == 15;
    shard.Resolve(10, v1::TXN_COMMITTED, 20);
    return moves && held && shard.CloseAt(25) == 25;
  }));
}

TEST(PiecesTest, ANewConstraintRefusesEvenAnEmptyLastPiece) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X5.schema-revision", [] {
    Shard shard;
    shard.Piece(10, 0, 2, Puts({Node(1)}));
    v1::ShardCommand command;
    command.mutable_control()->mutable_schema()->set_revision(1);
    command.mutable_control()->mutable_schema()->set_enforced_since(1);
    shard.Run(command);
    return shard.Piece(10, 1, 2, {}) == v1::VERDICT_CONFLICT;
  }));
}

TEST(PiecesTest, IntentsFromBeforeTheUpgradeStillConflict) {
  Shard shard(VersionWith(&Features::migration));
  shard.Commit(1, 2, Puts({Node(1)}));
  v1::TxnPart reads;
  reads.add_read_ranges()->set_begin(EdgesOf(1).begin);
  reads.mutable_read_ranges(0)->set_end(EdgesOf(1).end);
  ASSERT_EQ(shard.Prepare(10, reads), v1::VERDICT_DONE);
  shard.Switch(VersionWith(&Features::indexes));
  EXPECT_EQ(shard.Commit(11, 12, Puts({Edge(1, 7)})), v1::VERDICT_CONFLICT);
  shard.Resolve(10, v1::TXN_ABORTED, 0);
  EXPECT_EQ(shard.State().prepared->SerializeAsString(),
            Shard().State().prepared->SerializeAsString());
}

TEST(ValidationCostTest, AWriteMeetsOnlyTheRangeIntentsOfItsNode) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-T1.foreign-edge-range", [] {
    Shard shard;
    v1::TxnPart reads;
    for (uint64_t id = 1; id <= 500; ++id) {
      v1::KeyRange* const range = reads.add_read_ranges();
      range->set_begin(EdgesOf(id).begin);
      range->set_end(EdgesOf(id).end);
    }
    shard.Prepare(10, reads);
    const ShardStateView state = shard.State();
    const CountingReader reader(shard.engine());
    const v1::TxnPart part = Puts({Edge(77, 7)});
    const auto found = IntentFinder(reader, kShard, state.slots, &*state.prepared)
                           .Conflicting(Timestamp(11), 0, *Touch(part));
    return found->size() == 1 && reader.calls == 1 && reader.entries == 1;
  }));
}

TEST(ValidationCostTest, NewEdgesBetweenCachedNodesNeedOneCallOfTheEngine) {
  Shard shard;
  std::vector<std::string> nodes;
  std::vector<std::string> edges;
  for (uint64_t id = 1; id <= 300; ++id) {
    if (id % 3 != 0) nodes.push_back(Node(id));
    edges.push_back(Edge(id, id));
  }
  shard.Commit(1, 2, Puts(nodes));
  v1::TxnPart part = Puts(edges);
  for (v1::TxnWrite& write : *part.mutable_writes()) write.set_create(true);
  const Touched touched = *Touch(part);
  const ShardStateView state = shard.State();
  storage::NodeCache cache(1 << 20);
  const LookUpOptions options{.nodes = &cache, .skips_new_edges = true};
  ASSERT_TRUE(LookUpKeys(shard.engine(), Timestamp(5), touched, options).ok());
  const CountingReader reader(shard.engine());
  const KeyVersions versions = *LookUpKeys(reader, Timestamp(5), touched, options);
  const IntentFinder intents(reader, kShard, state.slots, &*state.prepared);
  EXPECT_TRUE(intents.Conflicting(Timestamp(5), 0, touched)->empty());
  EXPECT_TRUE(Violation(reader, part, touched, versions, false, 10)->has_value());
  EXPECT_EQ(reader.calls, 1u);  // for the first write, which would reveal a late copy
  for (size_t i = 0; i < touched.reads.size(); ++i) {
    EXPECT_EQ(versions.reads_live[i], shard.Live(touched.reads[i])) << i;
  }
  EXPECT_TRUE(LookUpKeys(reader, Timestamp(1), touched, options)->newer.has_value());
}

TEST(ValidationCostTest, NoNewEdgeIsLookedUpIfAnotherWriteRevealsALateCopy) {
  Shard shard;
  shard.Commit(1, 2, Puts({Node(1)}));
  v1::TxnPart part = Puts({Edge(1, 7), storage::RelationshipKey(RelationshipId(7))});
  for (v1::TxnWrite& write : *part.mutable_writes()) write.set_create(true);
  const Touched touched = *Touch(part);
  storage::NodeCache cache(1 << 20);
  const LookUpOptions options{.nodes = &cache, .skips_new_edges = true};
  ASSERT_TRUE(LookUpKeys(shard.engine(), Timestamp(5), touched, options).ok());
  const CountingReader reader(shard.engine());
  EXPECT_FALSE(LookUpKeys(reader, Timestamp(5), touched, options)->newer.has_value());
  EXPECT_EQ(reader.calls, 1u);
  shard.Commit(5, 6, part);
  EXPECT_TRUE(LookUpKeys(reader, Timestamp(5), touched, options)->newer.has_value());
}

}  // namespace
}  // namespace graphdb::shard
