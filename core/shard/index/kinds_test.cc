// Directed tests of rules X8 to X10 on one shard.
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/env/memory_cache_files.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/graph/schema_proto.h"
#include "core/graph/text/analyzer.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/search_aids.h"
#include "core/shard/planted.h"
#include "core/shard/stored_read.h"
#include "core/shard/testing/machine.h"

namespace graphdb::shard {
namespace {

using graph::IndexKind;
using graph::Value;

class KindsTest : public testing::Test {
 protected:
  void Begin(const std::vector<graph::IndexDefinition>& definitions) {
    Declare(definitions);
    while (m_.State().needs_build_step) Step(100);
  }
  void Declare(const std::vector<graph::IndexDefinition>& definitions) {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version_);
    m_.Run(command);
    v1::Schema* const schema = command.mutable_control()->mutable_schema();
    schema->set_revision(++revision_);
    for (const auto& one : definitions)
      *schema->add_indexes()->mutable_definition() = graph::ToProto(one);
    m_.Run(command);
  }
  void Step(uint32_t entries_max) {
    v1::ShardCommand command;
    command.mutable_control()->mutable_build_step()->set_entries_max(entries_max);
    command.mutable_control()->mutable_build_step()->set_timestamp(1);
    m_.Run(command);
  }
  // -1 while the shard has no count.
  int64_t CountedNodes() {
    StoredRead read;
    read.counts.emplace_back();
    ReadOptions options;
    options.entries_max = 100;
    options.bytes_max = 1 << 20;
    const v1::ReadResponse answer = ReadStored(m_.engine(), read, Timestamp(900), options).value();
    return answer.counts().empty() ? -1 : static_cast<int64_t>(answer.counts(0));
  }

  static v1::TxnPart Writing(uint64_t id, const Value& value) {
    v1::TxnPart part;
    part.add_writes()->set_key(storage::NodeKey(ElementId(id)));
    part.mutable_writes(0)->set_value(graph::EncodeNode({ElementId(id), {"D"}, {{"p", value}}}));
    return part;
  }
  void Write(uint64_t ts, uint64_t id, const Value& value) {
    ASSERT_EQ(m_.Commit(ts - 1, ts, Writing(id, value)), v1::VERDICT_DONE);
  }
  void WriteVector(uint64_t ts, uint64_t id, int64_t x, int64_t y) {
    Write(ts, id, Value::List({Value::Integer(x), Value::Integer(y)}));
  }

  v1::SearchResult Ask(const v1::SearchNodes& search, uint64_t ts, uint32_t entries_max = 100) {
    StoredRead read;
    read.search = search;
    read.search->mutable_filter()->set_label("D");
    ReadOptions options;
    options.shard = kShard;
    options.entries_max = entries_max;
    options.bytes_max = 1 << 20;
    options.aids = &aids_;
    return ReadStored(m_.engine(), read, Timestamp(ts), options)->search();
  }

  static v1::SearchNodes NearX(uint32_t candidates) {
    v1::SearchNodes search;
    v1::VectorSearch& vectors = *search.mutable_vectors();
    vectors.set_property("p");
    vectors.add_query(1);
    vectors.add_query(0);
    vectors.set_candidates(candidates);
    vectors.mutable_slots()->set_last(kSlotCount - 1);
    return search;
  }
  // The element with the highest bound for the query [1, 0].
  uint64_t Best(uint64_t ts) { return Ask(NearX(1), ts).candidates(0); }

  std::vector<int64_t> Totals(const graph::IndexDefinition& index, uint64_t ts) {
    v1::SearchNodes search;
    *search.mutable_terms()->mutable_index() = graph::ToProto(index);
    const v1::SearchResult result = Ask(search, ts);
    return {result.totals().begin(), result.totals().end()};
  }

  Machine m_;
  uint32_t version_ = VersionWith(&Features::index_kinds);
  uint64_t revision_ = 0;
  SearchAids aids_;
  VectorPartRef& part_ = aids_.vectors;
};

TEST_F(KindsTest, GoldenBytes) {
  graph::IndexDefinition terms{"t", "D", {"p"}, false, IndexKind::kFullText, false, {}, "standard"};
  Begin({terms,
         {"x", "D", {"p"}, false, IndexKind::kText},
         {"r", "T", {"p"}, false, IndexKind::kRange, true}});
  v1::TxnPart part = Writing(1, Value::String("ab ab"));
  const graph::Relationship loop{RelationshipId(3), "T", ElementId(1), ElementId(1), {}};
  part.add_writes()->set_key(storage::OutKey(loop));
  part.mutable_writes(1)->set_value(
      graph::EncodeRelationshipProperties({{"p", Value::Boolean(true)}}));
  ASSERT_EQ(m_.Commit(255, 256, part), v1::VERDICT_DONE);
  std::vector<std::string> entries;
  for (const auto& [key, value] : m_.engine().map()) {
    if (storage::TagOfKey(key) != storage::Tag::kPropertyIndex) continue;
    entries.push_back(absl::BytesToHexString(key.substr(5, key.size() - 13)) + "=" +
                      absl::BytesToHexString(value));
  }
  const std::string node = "15a40000000000000001";
  const std::vector<std::string> expected = {
      "0000000100616200" + node + "=020001",
      "000000025061622061620001" + node + "=",
      "00000003206162" + node + "=",
      "00000003616220" + node + "=",
      "00000003622061" + node + "=",
      "000000046001" + node + "0000015400000000000000010000000000000003="};
  EXPECT_EQ(entries, expected);
}

TEST_F(KindsTest, TotalsAreThoseOfTheTimestampAlsoBeforeTheIndex) {
  const graph::IndexDefinition index{"t",   "D", {"p"},   false, IndexKind::kFullText,
                                     false, {},  "simple"};
  Begin({});
  Write(10, 1, Value::String("a b c"));
  Write(20, 2, Value::String("a"));
  Begin({index});
  Write(30, 1, Value::String("a b"));
  EXPECT_EQ(Totals(index, 15), (std::vector<int64_t>{1, 3}));
  EXPECT_EQ(Totals(index, 25), (std::vector<int64_t>{2, 4}));
  EXPECT_EQ(Totals(index, 35), (std::vector<int64_t>{2, 3}));
}

TEST_F(KindsTest, ANewFullTextIndexDoesNotHideALossThatARecountAccepts) {
  const graph::IndexDefinition index{"t",   "D", {"p"},   false, IndexKind::kFullText,
                                     false, {},  "simple"};
  v1::ShardCommand recount;
  recount.mutable_control()->set_recount(true);
  Begin({});
  EXPECT_TRUE(m_.Run(recount).control_refused);
  version_ = VersionWith(&Features::integrity);
  int64_t written = 0;
  const auto write_node = [&] {
    ++written;
    Write(2 * written + 10, written, Value::String("a b"));
  };
  while (written < 20) write_node();
  m_.Lose(storage::VersionedKey(storage::NodeKey(ElementId(7)), Timestamp(24)));

  Declare({index});
  while (m_.State().needs_build_step) {
    write_node();
    Step(3);
    ASSERT_EQ(CountedNodes(), written);
  }
  EXPECT_EQ(Totals(index, 900), (std::vector<int64_t>{written - 1, 2 * (written - 1)}));

  EXPECT_FALSE(m_.Run(recount).control_refused);
  EXPECT_EQ(CountedNodes(), -1);
  while (m_.State().needs_build_step) Step(3);
  EXPECT_EQ(CountedNodes(), written - 1);
}

TEST_F(KindsTest, AnotherVersionOfAnAnalyzerDerivesNothing) {
  Indexes indexes;
  *indexes.Add() = StoredIndexesOf(graph::ToProto(graph::IndexDefinition{
      "t", "D", {"p"}, false, IndexKind::kFullText, false, {}, "simple"}))[0];
  indexes[0].set_number(1);
  indexes[0].set_analyzer_version(text::kAnalyzerVersion + 1);
  const v1::TxnWrite write = Writing(1, Value::String("a")).writes(0);
  const absl::Status status = EntryDeriver(kShard).ForEachEntry(
      indexes, storage::VersionedKey(write.key(), Timestamp(1)), "\1" + write.value(),
      [](absl::string_view, absl::string_view) { FAIL(); });
  EXPECT_TRUE(absl::IsUnimplemented(status)) << status;
}

TEST_F(KindsTest, AnOlderSearchFindsAVersionThatWasNeverCached) {
  Begin({});
  WriteVector(10, 1, 1, 1);
  WriteVector(20, 2, 1, 0);
  WriteVector(30, 2, 0, 1);
  EXPECT_EQ(Best(35), 1u);
  EXPECT_EQ(Best(25), 2u);
  PlantMutant("rule-X10.older-search");
  EXPECT_EQ(Best(25), 1u);
  PlantMutant("");
}

TEST_F(KindsTest, CachedVectorsOutliveTheJournal) {
  Begin({});
  WriteVector(10, 1, 1, 1);
  EXPECT_EQ(Best(15), 1u);
  WriteVector(20, 2, 1, 0);
  m_.RaiseFloors(25, 0);
  const VectorPartRef before = part_;
  EXPECT_EQ(Best(30), 2u);
  EXPECT_EQ(part_->rows(), 2u);  // the first was not read again
  part_ = before;
  PlantMutant("rule-X10.walks-again");
  EXPECT_EQ(Best(30), 1u);
  PlantMutant("");
}

class LosingFiles final : public env::MemoryCacheFiles {
 public:
  using MemoryCacheFiles::MemoryCacheFiles;

 private:
  absl::Status WriteBack() override { return absl::DataLossError("lost"); }
};

TEST_F(KindsTest, VectorsWhoseWriteBackFailsAreNotKept) {
  std::string saved;
  LosingFiles files(saved);
  aids_.files = &files;
  Begin({});
  WriteVector(10, 1, 1, 1);
  EXPECT_EQ(Best(15), 1u);
  EXPECT_EQ(part_, nullptr);
  EXPECT_EQ(files.damages(), 1u);
}

TEST_F(KindsTest, DamagedVectorsAreReadAgainAndNotCopied) {
  std::string saved;
  env::MemoryCacheFiles files(saved);
  aids_.files = &files;
  Begin({});
  WriteVector(10, 1, 1, 0);
  EXPECT_EQ(Best(15), 1u);
  files.DamageBlocks();
  WriteVector(20, 2, 0, 1);
  EXPECT_EQ(Best(25), 1u);
  EXPECT_EQ(part_->chunks.back()->versions[0], (std::pair<uint64_t, uint64_t>(1, 10)));
  EXPECT_EQ(files.damages(), 1u);
}

// The cache is lost, or is that of an earlier moment, between any two pages.
TEST_F(KindsTest, PagesCoverEveryVectorWhateverIsCached) {
  Begin({});
  std::vector<VectorPartRef> earlier = {nullptr};
  uint64_t ts = 10;
  for (uint64_t round = 0; round < 40; ++round) {
    const uint64_t last = 50 + 2 * round;
    for (uint64_t id = round == 0 ? 1 : last - 1; id <= last; ++id) WriteVector(ts += 2, id, 1, 1);
    if (round % 7 == 6) m_.RaiseFloors(ts, 0);
    std::set<uint64_t> found;
    v1::SearchNodes search = NearX(1000);
    for (size_t page = 0; page == 0 || !search.from().empty(); ++page) {
      if ((round + page) % 3 == 0) part_ = earlier[(7 * round + page) % earlier.size()];
      const v1::SearchResult result = Ask(search, ts, 1 + round % 2);
      found.insert(result.candidates().begin(), result.candidates().end());
      search.set_from(result.resume());
      earlier.push_back(part_);
    }
    ASSERT_EQ(found.size(), last) << round;
  }
}

}  // namespace
}  // namespace graphdb::shard
