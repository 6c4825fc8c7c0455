// Directed tests of rules X1 to X5 on one shard.
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/journal.h"
#include "core/shard/index/written_values.h"
#include "core/shard/planted.h"
#include "core/shard/stored_read.h"
#include "core/shard/testing/machine.h"
#include "core/storage/dead_spans.h"

namespace graphdb::shard {
namespace {

using Ids = std::vector<uint64_t>;

v1::TxnPart Put(uint64_t id, const std::string& label, int64_t age, v1::TxnPart part = {}) {
  v1::TxnWrite* const write = part.add_writes();
  write->set_key(storage::NodeKey(ElementId(id)));
  write->set_value(
      graph::EncodeNode({ElementId(id), {label}, {{"age", graph::Value::Integer(age)}}}));
  return part;
}

v1::NodeFilter AgeIs(int64_t age) {
  v1::NodeFilter filter;
  filter.set_label("P");
  filter.add_properties("age");
  const graph::IndexRange range = graph::EqualRange({graph::Value::Integer(age)});
  filter.add_ranges()->set_begin(range.begin);
  filter.mutable_ranges(0)->set_end(range.end);
  return filter;
}

// A transaction that has searched for an age and writes a node of another label.
v1::TxnPart Searched(int64_t age, uint64_t writes) {
  v1::TxnPart part = Put(writes, "Other", 0);
  *part.add_read_filters() = AgeIs(age);
  return part;
}

// Counts the keys that are read.
class CountingReader final : public env::KvReader {
 public:
  explicit CountingReader(const env::KvReader& reader) : reader_(reader) {}
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    ++steps;
    return reader_.Get(key);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return std::make_unique<Iterator>(reader_.Iterate(lower, upper), &steps);
  }
  storage::DeadSpans* dead_spans() const override { return spans; }
  mutable size_t steps = 0;
  storage::DeadSpans* spans = nullptr;

 private:
  struct Iterator final : env::KvIterator {
    Iterator(std::unique_ptr<env::KvIterator> inner, size_t* count)
        : it(std::move(inner)), steps(count) {}
    void Seek(absl::string_view key) override { ++*steps, it->Seek(key); }
    bool Valid() const override { return it->Valid(); }
    void Next() override { ++*steps, it->Next(); }
    absl::string_view key() const override { return it->key(); }
    absl::string_view value() const override { return it->value(); }
    absl::Status status() const override { return it->status(); }
    std::unique_ptr<env::KvIterator> it;
    size_t* steps;
  };
  const env::KvReader& reader_;
};

class IndexTest : public testing::Test {
 protected:
  void SwitchVersion(uint32_t version = VersionWith(&Features::indexes)) {
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version);
    m_.Run(command);
  }
  void SetSchema(uint64_t revision, bool with_index, uint64_t enforced_since = 0) {
    v1::ShardCommand command;
    v1::Schema* const schema = command.mutable_control()->mutable_schema();
    schema->set_revision(revision);
    schema->set_enforced_since(enforced_since);
    if (with_index) {
      schema->add_indexes()->mutable_definition()->set_label("P");
      schema->mutable_indexes(0)->mutable_definition()->add_properties("age");
    }
    m_.Run(command);
  }
  void Step(uint64_t timestamp, uint32_t entries) {
    v1::ShardCommand command;
    command.mutable_control()->mutable_build_step()->set_entries_max(entries);
    command.mutable_control()->mutable_build_step()->set_timestamp(timestamp);
    m_.Run(command);
  }
  void Build(uint64_t timestamp) {
    while (m_.State().needs_build_step) Step(timestamp, 100);
  }
  void Begin() {
    SwitchVersion();
    SetSchema(1, true);
    Build(1);
  }
  static v1::ReadResponse Read(const env::KvReader& reader, const StoredRead& read, uint64_t ts) {
    ReadOptions options;
    options.entries_max = 1000;
    options.bytes_max = 1 << 20;
    return ReadStored(reader, read, Timestamp(ts), options).value();
  }
  Ids Find(int64_t age, uint64_t ts) {
    StoredRead read;
    *read.search.emplace().mutable_filter() = AgeIs(age);
    const v1::ReadResponse response = Read(m_.engine(), read, ts);
    Ids ids;
    for (const v1::ReadEntry& node : response.search().nodes()) {
      ids.push_back(IdAt(node.key()).value());
    }
    std::sort(ids.begin(), ids.end());
    return ids;
  }
  Ids Count(const std::string& label, uint64_t ts) {
    StoredRead read;
    read.counts.emplace_back().set_name(label);
    const v1::ReadResponse response = Read(m_.engine(), read, ts);
    return {response.counts().begin(), response.counts().end()};
  }
  std::vector<std::string> Stored(storage::Tag tag) const {
    std::vector<std::string> entries;
    const storage::KeyRange range = storage::ShardKeyRange(tag, kShard);
    for (auto it = m_.engine().Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      entries.push_back(absl::BytesToHexString(it->key()) + "=" +
                        absl::BytesToHexString(it->value()));
    }
    return entries;
  }

  Machine m_;
};

TEST_F(IndexTest, GoldenBytes) {
  using Lines = std::vector<std::string>;
  Begin();
  ASSERT_EQ(m_.Commit(255, 256, Put(1, "P", 1)), v1::VERDICT_DONE);
  EXPECT_EQ(Stored(storage::Tag::kLabelIndex),
            Lines{"00004c000000015015a40000000000000001fffffffffffffeff="});
  EXPECT_EQ(Stored(storage::Tag::kPropertyIndex),
            Lines{"000049000000000001"
                  "70bff0000000000000000015a40000000000000001fffffffffffffeff="});
  EXPECT_EQ(Stored(storage::Tag::kCount),
            (Lines{"00004b00006e=0100000000000000", "00004b00006e50=0100000000000000"}));
  EXPECT_EQ(Stored(storage::Tag::kJournal),
            Lines{"00004a0000000000000000010000004e15a40000000000000001="
                  "010a0801000000000000001201502202180222051201501802"});
}

TEST_F(IndexTest, DataOfAnEarlierVersionIsIndexedInStepsWhileItChanges) {
  for (uint64_t id = 1; id <= 30; ++id) m_.Commit(2 * id, 2 * id + 1, Put(id, "P", id % 15));
  EXPECT_EQ(Find(3, 100), (Ids{3, 18}));
  SwitchVersion();
  SetSchema(1, true);
  uint64_t now = 100;
  for (uint64_t id = 1; m_.State().needs_build_step; id = id % 30 + 1, now += 2) {
    EXPECT_EQ(Count("P", now), Ids{});
    EXPECT_EQ(Find(3, 100), (Ids{3, 18}));
    m_.Commit(now, now + 1, Put(id, id % 2 == 0 ? "P" : "Q", 99));
    Step(100, 3);
  }
  EXPECT_EQ(Find(3, 100), (Ids{3, 18}));
  EXPECT_EQ(Count("P", 100), Ids{30});
  EXPECT_EQ(Count("P", 99), Ids{}) << "the journal does not reach back so far";
  EXPECT_EQ(Count("P", now), Ids{15});
  EXPECT_EQ(Find(99, now).size(), 15u);
}

TEST_F(IndexTest, EntriesGoWithTheirVersionsAndWithTheirIndex) {
  Begin();
  m_.Commit(10, 11, Put(1, "P", 30));
  m_.Commit(20, 21, Put(1, "P", 31));
  EXPECT_EQ(Find(30, 20), Ids{1});
  EXPECT_EQ(Find(30, 21), Ids{});
  m_.RaiseFloors(30, 0, 30);
  m_.Collect(100);
  EXPECT_EQ(Stored(storage::Tag::kPropertyIndex).size(), 1u);
  EXPECT_EQ(Stored(storage::Tag::kLabelIndex).size(), 1u);
  EXPECT_EQ(Stored(storage::Tag::kJournal).size(), 0u);
  SetSchema(2, false);
  SetSchema(1, true);
  EXPECT_EQ(Stored(storage::Tag::kPropertyIndex).size(), 0u);
  EXPECT_EQ(Find(31, 30), Ids{1});
}

TEST_F(IndexTest, ASearchConflictsOnlyWithNodesThatMatchIt) {
  Begin();
  m_.Commit(10, 11, Put(1, "P", 30));
  m_.Commit(20, 25, Put(1, "P", 31));
  m_.Commit(21, 26, Put(2, "Q", 32));
  EXPECT_EQ(m_.Commit(22, 30, Searched(30, 10)), v1::VERDICT_CONFLICT) << "a node has left";
  EXPECT_EQ(m_.Commit(23, 31, Searched(31, 11)), v1::VERDICT_CONFLICT) << "a node has entered";
  EXPECT_EQ(m_.Commit(24, 32, Searched(32, 12)), v1::VERDICT_DONE);
}

TEST_F(IndexTest, SearchesAndWritesMeetAsIntents) {
  Begin();
  m_.Commit(10, 11, Put(1, "P", 30));
  ASSERT_EQ(m_.Prepare(20, Searched(30, 10)), v1::VERDICT_DONE);
  EXPECT_EQ(m_.Prepare(21, Put(1, "P", 31)), v1::VERDICT_CONFLICT);
  EXPECT_EQ(m_.Prepare(22, Put(2, "P", 30)), v1::VERDICT_CONFLICT);
  EXPECT_EQ(m_.Prepare(23, Put(3, "P", 40)), v1::VERDICT_DONE);
  m_.Resolve(20, v1::TXN_ABORTED, 0);
  EXPECT_EQ(Stored(storage::Tag::kFilterIntent).size(), 0u);
  EXPECT_EQ(m_.Prepare(24, Put(1, "P", 31)), v1::VERDICT_DONE);
  EXPECT_EQ(m_.Prepare(25, Searched(30, 11)), v1::VERDICT_CONFLICT);
  EXPECT_EQ(m_.Prepare(26, Searched(40, 12)), v1::VERDICT_CONFLICT);
  EXPECT_EQ(m_.Prepare(27, Searched(41, 13)), v1::VERDICT_DONE);
}

TEST_F(IndexTest, WritesThatMissedAConstraintAreRefused) {
  Begin();
  SetSchema(3, true, 2);
  v1::TxnPart part = Put(1, "P", 1);
  part.set_schema_revision(1);
  EXPECT_EQ(m_.Commit(10, 11, part), v1::VERDICT_CONFLICT);
  part.set_schema_revision(2);
  EXPECT_EQ(m_.Commit(12, 13, part), v1::VERDICT_DONE);
}

TEST_F(IndexTest, SearchAndValidationDoNotGrowWithTheGraph) {
  Begin();
  for (uint64_t id = 1; id <= 2000; ++id) m_.Commit(2 * id, 2 * id + 1, Put(id, "P", id));
  m_.Commit(5000, 5002, Put(7, "P", -7));
  const CountingReader reader(m_.engine());
  StoredRead read;
  *read.search.emplace().mutable_filter() = AgeIs(1234);
  EXPECT_EQ(Read(reader, read, 5000).search().nodes_size(), 1);
  v1::ShardStateRecord state;
  state.mutable_indexes()->set_journal_from(1);
  const ChangeFinder changes(reader, kShard, state, Timestamp(5001), 32);
  EXPECT_EQ(changes.InFilters(Searched(1234, 1).read_filters()).value(), Finding::kUnchanged);
  EXPECT_TRUE(changes.InRanges({storage::NodeRange({Slot(0), Slot(kSlotCount - 1)})}).value());
  EXPECT_LT(reader.steps, 60u);
}

TEST_F(IndexTest, ASearchPassesSupersededValuesOnceAndInOnePage) {
  Begin();
  for (uint64_t age = 1; age <= 1000; ++age) m_.Commit(2 * age, 2 * age + 1, Put(1, "P", age));
  storage::DeadSpans spans;
  CountingReader reader(m_.engine());
  reader.spans = &spans;
  StoredRead read;
  v1::NodeFilter& filter = *read.search.emplace().mutable_filter() = AgeIs(1);
  filter.mutable_ranges(0)->set_end(AgeIs(5000).ranges(0).end());
  read.search->set_limit(2);
  for (const uint64_t ts : {3000, 3000, 1001}) {
    const bool learned = spans.bytes() > 0 && ts == 3000;
    reader.steps = 0;
    const v1::SearchResult result = Read(reader, read, ts).search();
    ASSERT_EQ(result.nodes_size(), 1);
    EXPECT_EQ(result.nodes(0).version(), std::min<uint64_t>(ts, 2001));
    EXPECT_EQ(reader.steps < 10, learned) << reader.steps;
  }
  EXPECT_GT(spans.bytes(), 0u);
}

TEST_F(IndexTest, MalformedFiltersAreRefused) {
  v1::NodeFilter filter = AgeIs(2);
  *filter.add_ranges() = AgeIs(1).ranges(0);
  EXPECT_TRUE(absl::IsInvalidArgument(CheckFilter(filter)));
  filter.mutable_ranges()->SwapElements(0, 1);
  EXPECT_TRUE(CheckFilter(filter).ok());
}

TEST_F(IndexTest, ValidationOfTooManyNodesReportsAConflict) {
  Begin();
  v1::TxnPart many;
  for (uint64_t id = 1; id <= 50'000; ++id) *many.add_writes() = Put(id, "P", 1).writes(0);
  ASSERT_EQ(m_.Commit(10, 20, many), v1::VERDICT_DONE);
  EXPECT_EQ(m_.Commit(11, 21, Searched(2, 60'001)), v1::VERDICT_DONE);
  m_.Commit(22, 23, Put(50'001, "P", 1));
  EXPECT_EQ(m_.Commit(12, 24, Searched(2, 60'002)), v1::VERDICT_CONFLICT);
  EXPECT_EQ(m_.Commit(25, 26, Searched(2, 60'002)), v1::VERDICT_DONE);
}

v1::TxnPart SearchedByHash(int64_t age, v1::TxnPart part = {}) {
  v1::NodeFilter filter = AgeIs(age);
  filter.add_hashes(HashOfIndexKey(filter.ranges(0).begin()));
  filter.clear_ranges();
  *part.add_read_filters() = filter;
  return part;
}

TEST_F(IndexTest, AnIndexedSearchIsValidatedAgainstAnyNumberOfNodes) {
  Begin();
  SwitchVersion(VersionWith(&Features::unique_keys));
  v1::TxnPart many;
  for (uint64_t id = 1; id <= kValidatedNodesMax + 1; ++id) many = Put(id, "P", 1, std::move(many));
  v1::TxnPart scan = Searched(2, 900'000);
  scan.mutable_read_filters(0)->set_properties(0, "unindexed");
  ASSERT_EQ(m_.Prepare(100, many), v1::VERDICT_DONE);
  uint64_t start = 10;
  for (const bool committed : {false, true}) {
    if (committed) m_.Resolve(100, v1::TXN_COMMITTED, 101);
    for (const int64_t age : {1, 2}) {
      ++start;
      const v1::Verdict verdict =
          m_.Commit(start, 200 + start, SearchedByHash(age, Put(800'000 + start, "Other", 0)));
      EXPECT_EQ(verdict == v1::VERDICT_DONE, age == 2) << committed;
    }
    ++start;
    EXPECT_EQ(m_.Commit(start, 200 + start, scan), v1::VERDICT_LIMIT) << committed;
  }
}

TEST_F(IndexTest, ASearchConflictsWithANodeThatLosesItsValue) {
  Begin();
  SwitchVersion(VersionWith(&Features::unique_keys));
  uint64_t now = 100;
  const auto conflicts = [&](bool committed) {
    now += 100;
    const auto age = static_cast<int64_t>(now);
    EXPECT_EQ(m_.Commit(now, now + 1, Put(now, "P", age)), v1::VERDICT_DONE);
    v1::TxnPart many = Put(now, "P", 0);  // only a large transaction lists its values
    for (uint64_t i = 0; i < 500; ++i) many = Put(now * 1'000 + i, "P", 0, std::move(many));
    EXPECT_EQ(m_.Prepare(now + 3, many), v1::VERDICT_DONE);
    if (committed) m_.Resolve(now + 3, v1::TXN_COMMITTED, now + 4);
    return m_.Commit(now + 2, now + 5, SearchedByHash(age, Put(now + 1, "Other", 0))) ==
           v1::VERDICT_CONFLICT;
  };
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X2.lists-old-values", [&] { return conflicts(false); }));
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X3.journals-old-values", [&] { return conflicts(true); }));
}

TEST_F(IndexTest, ADescendingSearchReadsOnlyTheEndOfTheIndex) {
  Begin();
  constexpr uint64_t kLive = 3000;
  for (uint64_t id = 1; id <= 2 * kLive; ++id) m_.Commit(2 * id, 2 * id + 1, Put(id, "P", id * id));
  uint64_t now = 20'000;
  for (uint64_t id = kLive + 1; id <= 2 * kLive; ++id, now += 2)
    m_.Commit(now, now + 1, Put(id, "Q", 0));
  storage::DeadSpans spans;
  CountingReader reader(m_.engine());
  reader.spans = &spans;
  const auto last = [&](size_t count, uint32_t page_size, uint64_t ts) {
    StoredRead read;
    v1::SearchNodes& search = read.search.emplace();
    *search.mutable_filter() = AgeIs(0);
    search.mutable_filter()->mutable_ranges(0)->set_end("\xff");
    search.set_ordered(true);
    search.set_limit(page_size);
    Ids ids;
    for (search.set_from("d"); ids.size() < count && !search.from().empty();) {
      const v1::SearchResult page = Read(reader, read, ts).search();
      for (const v1::ReadEntry& node : page.nodes()) ids.push_back(IdAt(node.key()).value());
      search.set_from(page.resume());
    }
    return ids;
  };
  Ids all;
  for (uint64_t id = kLive; id > 0; --id) all.push_back(id);
  EXPECT_TRUE(HoldsAndIsGuarded("query.descending-resumes",
                                [&] { return last(SIZE_MAX, 70, now) == all; }));
  EXPECT_EQ(last(2, 2, 19'999), (Ids{2 * kLive, 2 * kLive - 1}));
  EXPECT_EQ(last(SIZE_MAX, 2, 7), (Ids{3, 2, 1}));
  reader.steps = 0;
  EXPECT_EQ(last(2, 2, now), (Ids{kLive, kLive - 1}));
  EXPECT_LT(reader.steps, kLive / 10);
}

TEST_F(IndexTest, TheFiltersOfAllPiecesAreIntents) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X2.filters-of-all-pieces", [] {
    Machine machine;
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(VersionWith(&Features::unique_keys));
    machine.Run(command);
    for (uint32_t piece = 0; piece < 2; ++piece) {
      v1::Prepare* const prepare = command.mutable_prepare();
      *prepare->mutable_txn() = Machine::Id(10, 0);
      *prepare->mutable_part() = SearchedByHash(piece);
      prepare->set_piece(piece);
      prepare->set_pieces(2);
      EXPECT_EQ(machine.Run(command).verdict, v1::VERDICT_DONE);
    }
    return machine.Commit(11, 12, Put(1, "P", 0)) == v1::VERDICT_CONFLICT &&
           machine.Commit(13, 14, Put(2, "P", 1)) == v1::VERDICT_CONFLICT &&
           machine.Commit(15, 16, Put(3, "P", 2)) == v1::VERDICT_DONE;
  }));
}

}  // namespace
}  // namespace graphdb::shard
