// Delta files: the golden bytes, the round trip of versions and tombstones, and what is refused.
#include <fstream>
#include <iterator>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/graph/codec.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/snapshot/verify.h"
#include "core/storage/keys.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::snapshot {
namespace {

using ::testing::HasSubstr;
using Version = std::tuple<std::string, uint64_t, std::string, bool>;

SnapshotHeader DeltaHeader() {
  SnapshotHeader header;
  header.cluster = "00112233445566778899aabbccddeeff";
  header.snapshot_id = "fedcba9876543210fedcba9876543210";
  header.delta = true;
  header.base = "0123456789abcdef0123456789abcdef";
  header.from_seq = Timestamp(100);
  header.to_seq = Timestamp(200);
  header.epoch = Epoch(1);
  header.id_bound = 12;
  header.created_by = "graphdb 0.3.0";
  return header;
}

// Unsorted, with two versions of node 3, and with relationships whose ends are in the base.
std::vector<Version> Versions() {
  const graph::Node thun{ElementId(3), {"City"}, {{"name", graph::Value::String("Thun")}}};
  const graph::Relationship road{RelationshipId(11), "NEAR", ElementId(1), ElementId(3), {}};
  const graph::Relationship gone{
      RelationshipId((uint64_t{1} << 62) + 1), "NEAR", ElementId(1), ElementId(2), {}};
  return {{storage::OutKey(road), 150, graph::EncodeRelationshipProperties({}), false},
          {storage::NodeKey(thun.id), 101, graph::EncodeNode({thun.id, {}, {}}), false},
          {storage::NodeKey(thun.id), 150, graph::EncodeNode(thun), false},
          {storage::OutKey(gone), 200, "", true},
          {storage::NodeKey(ElementId(2)), 200, "", true}};
}

std::string Write(const SnapshotHeader& header, const std::vector<Version>& versions) {
  SnapshotWriter writer(header);
  for (const auto& [key, ts, record, deleted] : versions) {
    EXPECT_EQ(writer.Add({key, Timestamp(ts), record, deleted}), absl::OkStatus());
  }
  writer.Finish();
  return writer.TakeOutput();
}

class Collector : public SnapshotSink {
 public:
  absl::Status OnRecord(const SnapshotRecord& r) override {
    versions.emplace_back(r.key, r.timestamp.value(), r.record, r.deleted);
    return absl::OkStatus();
  }
  std::vector<Version> versions;
};

absl::StatusOr<SnapshotSummary> Read(absl::string_view file, SnapshotSink* sink = nullptr) {
  env::MemoryScratchFile scratch;
  ReferenceCheck check(&scratch, sink);
  SnapshotReader reader(&check);
  if (absl::Status status = reader.Feed(file); !status.ok()) return status;
  return reader.Finish();
}

std::string ErrorWith(absl::string_view from, absl::string_view to) {
  const std::string file = absl::StrReplaceAll(Write(DeltaHeader(), Versions()), {{from, to}});
  return std::string(Read(file).status().message());
}

// The golden file is the format: a change of it needs a new required feature.
TEST(SnapshotDeltaTest, GoldenFile) {
  std::ifstream in("core/snapshot/testdata/golden.delta.jsonl", std::ios::binary);
  const std::string golden(std::istreambuf_iterator<char>(in), {});
  EXPECT_EQ(Write(DeltaHeader(), Versions()), golden);
  EXPECT_THAT(golden, HasSubstr(R"("required_features":["delta"])"));
  Collector sink;
  const auto summary = Read(golden, &sink);
  ASSERT_TRUE(summary.ok()) << summary.status();
  EXPECT_EQ(summary->header, DeltaHeader());
  EXPECT_EQ(sink.versions, Versions());
  EXPECT_EQ(summary->digest.nodes, 2u);
  EXPECT_EQ(summary->digest.edges, 1u);
  EXPECT_EQ(summary->tombstones, 2u);
}

SnapshotHeader HeaderWithIndexes() {
  SnapshotHeader header = DeltaHeader();
  header.indexes = {{"any", "", {"a", "b"}, false}, {"city", "City", {"name"}, true}};
  return header;
}

TEST(SnapshotIndexesTest, GoldenFile) {
  std::ifstream in("core/snapshot/testdata/golden.indexes.jsonl", std::ios::binary);
  const std::string golden(std::istreambuf_iterator<char>(in), {});
  EXPECT_EQ(Write(HeaderWithIndexes(), Versions()), golden);
  const auto summary = Read(golden);
  ASSERT_TRUE(summary.ok()) << summary.status();
  EXPECT_EQ(summary->header.indexes, HeaderWithIndexes().indexes);
}

TEST(SnapshotIndexesTest, ABadDefinitionIsRefusedByName) {
  const std::string file = Write(HeaderWithIndexes(), Versions());
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {R"("unique")", R"("btree")", R"(entry 2 ("city"): field 'kind' is "btree")"},
      {R"(["name"])", "[]", "index `city` has no property"},
      {R"(["name"])", "[7]", R"(entry 2 ("city"): field 'properties')"},
      {R"(["a","b"])", R"(["a","a"])", R"(entry 1 ("any"): property `a` is listed twice)"},
      {R"("label":"City")", R"("label":"")", R"(entry 2 ("city"): label is empty)"},
      {R"("label":null,)", "", R"(entry 1 ("any"): field 'label' is missing)"},
      {R"("name":"any")", R"("name":"city")", "index `city` is listed twice"},
      {R"("name":"city")", R"("name":"labels")", "`labels` belongs to the label index"},
      {R"("indexes":[)", R"("indexes":[3,)", "entry 1: 3 is not an object"},
      {R"("indexes":)", R"("other":)", "field 'indexes' is missing"},
      {R"("min_reader":2)", R"("min_reader":1)", "expected 2 in a file with indexes"},
      {R"("name":"any")", R"("name":"all")", "field 'file_sha256'"}};
  for (const auto& [from, to, error] : cases) {
    EXPECT_THAT(std::string(Read(absl::StrReplaceAll(file, {{from, to}})).status().message()),
                HasSubstr(error));
  }
}

TEST(SnapshotIndexesTest, OtherKindsRequireTheirFeature) {
  SnapshotHeader header = DeltaHeader();
  header.indexes = {{"f", "A", {"p"}, false, graph::IndexKind::kFullText, true, {"B"}, "cjk"},
                    {"k", "A", {"p", "q"}, true, graph::IndexKind::kKey},
                    {"t", "A", {"p"}, false, graph::IndexKind::kType, false, {}, "", 0, false, 6},
                    {"v", "A", {"p"}, false, graph::IndexKind::kVector, false, {}, "", 3, true}};
  const std::string file = Write(header, Versions());
  EXPECT_THAT(
      file,
      HasSubstr(
          R"("required_features":["delta","index_kinds"],"indexes":[)"
          R"({"name":"f","kind":"fulltext","label":"A","properties":["p"],)"
          R"("entity":"relationship","more_labels":["B"],"analyzer":"cjk"},)"
          R"({"name":"k","kind":"key","label":"A","properties":["p","q"]},)"
          R"({"name":"t","kind":"type","label":"A","properties":["p"],"types":["STRING","INTEGER"]},)"
          R"({"name":"v","kind":"vector","label":"A","properties":["p"],)"
          R"("dimensions":3,"similarity":"euclidean"}])"));
  const auto summary = Read(file);
  ASSERT_TRUE(summary.ok()) << summary.status();
  EXPECT_EQ(summary->header.indexes, header.indexes);

  const std::tuple<const char*, const char*, const char*> cases[] = {
      {R"("cjk")", R"("klingon")", "unknown analyzer 'klingon'"},
      {R"("relationship")", R"("path")", "field 'entity'"},
      {R"("euclidean")", R"("dot")", "field 'similarity'"},
      {R"("INTEGER")", R"("MAP")", "field 'types'"},
      {R"("dimensions":3)", R"("dimensions":5000)", "dimensions"},
      {R"("kind":"vector")", R"("kind":"point")", "has a setting of another kind"}};
  for (const auto& [from, to, error] : cases) {
    EXPECT_THAT(std::string(Read(absl::StrReplaceAll(file, {{from, to}})).status().message()),
                HasSubstr(error));
  }
}

TEST(SnapshotIndexesTest, TheLimitsOfTheSchemaApply) {
  SnapshotHeader header = DeltaHeader();
  const auto error = [&header] { return std::string(Read(Write(header, {})).status().message()); };
  const auto add = [&header] {
    header.indexes.push_back({absl::StrCat(100'000 + header.indexes.size()), "L", {"p"}, false});
  };
  while (header.indexes.size() < graph::kIndexesMax) add();
  std::vector<std::string>& properties = header.indexes[0].properties;
  while (properties.size() < graph::kIndexPropertiesMax) {
    properties.push_back(absl::StrCat(properties.size()));
  }
  EXPECT_EQ(error(), "");
  properties.emplace_back("one more");
  EXPECT_THAT(error(), HasSubstr("schema.index_properties_max"));
  properties.pop_back();
  add();
  EXPECT_THAT(error(), HasSubstr("schema.indexes_max"));
}

TEST(SnapshotDeltaTest, MayBeEmptyAndMayHaveNoBaseId) {
  SnapshotHeader header = DeltaHeader();
  header.base.clear();
  const auto summary = Read(Write(header, {}));
  ASSERT_TRUE(summary.ok()) << summary.status();
  EXPECT_EQ(summary->header, header);
  EXPECT_EQ(summary->digest, storage::GraphDigest());
}

TEST(SnapshotDeltaTest, TombstonesCountInTheDigest) {
  std::vector<Version> later = Versions();
  std::get<1>(later.back()) = 199;
  EXPECT_NE(Read(Write(DeltaHeader(), later))->digest.exact,
            Read(Write(DeltaHeader(), Versions()))->digest.exact);
}

TEST(SnapshotDeltaTest, EveryFlippedBitAndTruncationIsRefused) {
  const std::string file = Write(DeltaHeader(), Versions());
  for (size_t i = 0; i < file.size(); ++i) {
    ASSERT_EQ(Read(file.substr(0, i)).ok(), i + 1 == file.size()) << "cut at " << i;
    for (int bit = 0; bit < 8; ++bit) {
      std::string flipped = file;
      flipped[i] = static_cast<char>(file[i] ^ (1 << bit));
      ASSERT_FALSE(Read(flipped).ok()) << "byte " << i << " bit " << bit;
    }
  }
}

TEST(SnapshotDeltaTest, TheReaderNamesWhatADeltaMustNotHave) {
  EXPECT_EQ(ErrorWith("[1,101,0]", "[1,100,0]"),
            "line 4: field 'v' has timestamp 100; expected more than from_seq 100");
  EXPECT_EQ(ErrorWith(R"("from_seq":100)", R"("from_seq":201)"),
            "line 1: field 'from_seq' is 201; expected at most to_seq");
  EXPECT_EQ(ErrorWith(R"(["delta"])", "[]"), R"(line 1: field 'kind' is "delta"; expected "full")");
  EXPECT_EQ(ErrorWith(R"("id":3,"name":"changes")", R"("id":1,"name":"nodes")"),
            "line 2: this section is out of place; expected section 3");
}

TEST(SnapshotDeltaTest, TheWriterRefusesVersionsOutsideTheRangeAndDerivedKeys) {
  SnapshotWriter writer(DeltaHeader());
  const std::string key = storage::NodeKey(ElementId(2));
  EXPECT_TRUE(absl::IsOutOfRange(writer.Add({key, Timestamp(100), "", true})));
  EXPECT_TRUE(absl::IsOutOfRange(writer.Add({key, Timestamp(201), "", true})));
  const graph::Relationship r{RelationshipId(1), "T", ElementId(1), ElementId(2), {}};
  for (const std::string& other : {storage::InKey(r), storage::RelationshipKey(r.id), key + "x"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(writer.Add({other, Timestamp(150), "", true})));
  }
}

TEST(SnapshotDeltaTest, AFullSnapshotHasNoTombstones) {
  SnapshotHeader header = DeltaHeader();
  header.delta = false;
  header.base.clear();
  header.from_seq = Timestamp();
  SnapshotWriter writer(header);
  EXPECT_TRUE(
      absl::IsInternal(writer.Add({storage::NodeKey(ElementId(2)), Timestamp(1), "", true})));
  const std::string file = writer.TakeOutput() + R"({"r":"dn","id":2,"v":[1,1,0]})"
                                                 "\n";
  EXPECT_THAT(Read(file).status().ToString(), HasSubstr("line 3: this record is out of place"));
}

}  // namespace
}  // namespace graphdb::snapshot
