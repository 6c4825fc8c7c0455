// Converts invented Milestone 2 files and compares the resulting snapshot and the report with
// values worked out from the format: values and names, the log, then the forms of the files.
#include "prod/milestone2/convert.h"

#include <bit>
#include <cmath>
#include <fstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "prod/milestone2/backup_archive.h"
#include "prod/milestone2/testing/convert_fixture.h"

namespace graphdb::milestone2::fixtures {
namespace {

using ConvertTest = ConvertFixture;

std::string Join(const std::vector<std::string>& parts) { return absl::StrJoin(parts, ","); }
std::string Double(double value) { return Bytes64(std::bit_cast<uint64_t>(value)); }
std::string OneValue(int tag, const std::string& data) {
  return SnapshotJson({NodeJson(1, Property("p", tag, data))}, {});
}
std::string SmallGraph() {
  return SnapshotJson({NodeJson(1, Property("ü🙂", 0, "x")), NodeJson(2)}, {EdgeJson(1, {1, 2})});
}

TEST_F(ConvertTest, ConvertsEveryTypeOfValue) {
  const std::string properties = Join({
      Property("text", 0, "å"),
      Property("latin1", 0, "\xe5"),
      Property("integer", 1, Bytes64(-7)),
      Property("nan", 2, Bytes64(0xfff8000000000123)),
      Property("two", 3, "\2"),
      Property("bytes", 4, "ab"),
      Property("time", 5, Bytes64(-60)),
      Property("vector", 6, Bytes32(1) + Bytes32(std::bit_cast<uint32_t>(0.3f))),
      Property("texts", 7, Bytes32(2) + Bytes32(1) + "a" + Bytes32(1) + "\xff"),
      Property("integers", 8, Bytes32(1) + Bytes64(9)),
      Property("floats", 9, Bytes32(1) + Double(-0.0)),
      Property("flags", 10, Bytes32(1) + "\1"),
      Property("null", 11, "null"),
      Property("list", 11, R"([true,3,1e3,"s",-0,9223372036854775808])"),
      Property("holes", 11, "[1, null]"),
      Property("object", 11, R"({"b":1,"a":2})"),
  });
  Result result = Converted(Put("s.json", SnapshotJson({NodeJson(1, properties)}, {})));
  ExpectProperties(
      result.nodes[1].properties,
      {{"text", Text("å")},
       {"latin1", Blob("\xe5")},
       {"integer", Int(-7)},
       {"nan", Real(NAN)},
       {"two", Bool(false)},
       {"bytes", Blob("ab")},
       {"time", Int(-60)},
       {"vector", List({Real(0.3f)})},
       {"texts", List({Text("a"), Blob("\xff")})},
       {"integers", List({Int(9)})},
       {"floats", List({Real(-0.0)})},
       {"flags", List({Bool(true)})},
       {"list", List({Bool(true), Int(3), Real(1000), Text("s"), Real(-0.0), Real(0x1p63)})},
       {"holes", Text("[1, null]")},
       {"object", Text(R"({"b":1,"a":2})")}});
  EXPECT_EQ(result.report.changes, (Changes{{Change::kStringToBytes, 2},
                                            {Change::kNanMadeCanonical, 1},
                                            {Change::kTimestampToInteger, 1},
                                            {Change::kVectorToList, 1},
                                            {Change::kJsonNullDropped, 1},
                                            {Change::kJsonToList, 1},
                                            {Change::kJsonToString, 2}}));
}

TEST_F(ConvertTest, RefusesValuesThatDoNotFitTheirType) {
  const std::vector<std::pair<int, std::string>> values = {{1, "1234567"},
                                                           {2, "123456789"},
                                                           {3, ""},
                                                           {5, ""},
                                                           {6, Bytes32(~0u)},
                                                           {7, Bytes32(1) + Bytes32(2) + "a"},
                                                           {8, Bytes32(0) + "x"},
                                                           {10, ""},
                                                           {11, "{"},
                                                           {12, ""}};
  for (const auto& [tag, data] : values) {
    ExpectError(Put("s.json", OneValue(tag, data)), kDamaged,
                {"node 1: property \"p\"", absl::StrCat("type ", tag)});
  }
}

TEST_F(ConvertTest, WeightsAndTimesBecomeProperties) {
  const std::string path = Put(
      "s.json", SnapshotJson({NodeJson(1, Property("_weight", 0, "w"),
                                       R"(,"Labels":["B","A","B"],"CreatedAt":-5,"UpdatedAt":0)")},
                             {EdgeJson(1, {1, 1}, R"(,"Type":"T","Weight":-0,"CreatedAt":7)")}));
  Result result = Converted(path);
  EXPECT_EQ(result.nodes[1].labels, (Labels{"A", "B"}));
  ExpectProperties(result.nodes[1].properties, {{"_created_at", Int(-5)}, {"_weight", Text("w")}});
  ExpectProperties(result.edges[1].properties, {{"_created_at", Int(7)}, {"_weight", Real(-0.0)}});
  ExpectParts(result.report.ToString(),
              {"1  label lists sorted", "1  repeated labels",
               "2  creation times stored as the property \"_created_at\""});
}

TEST_F(ConvertTest, ATakenPropertyNameNeedsAnotherPrefix) {
  const std::string path =
      Put("s.json",
          SnapshotJson({NodeJson(4, Property("_updated_at", 0, "mine"), R"(,"UpdatedAt":9)")}, {}));
  options_ = AllowingEverything();
  ExpectError(path, kNeedsFlag, {"node 4 has the property \"_updated_at\"", "--property-prefix"});
  options_.property_prefix = "m2_";
  ExpectProperties(Converted(path).nodes[4].properties,
                   {{"_updated_at", Text("mine")}, {"m2_updated_at", Int(9)}});
  options_.property_prefix = "\xff";
  ExpectError(path, kUnsupported, {"--property-prefix"});
}

TEST_F(ConvertTest, EachLossNeedsItsOwnFlag) {
  const std::string path =
      Put("s.json", SnapshotJson({NodeJson(1, Property(std::string(1025, 'k'), 0, "")),
                                  NodeJson(2, "", R"(,"Labels":[""],"TenantID":"a\u001b")")},
                                 {EdgeJson(3, {1, 9}), EdgeJson(4, {1, 2}, R"(,"Type":"")")}));
  ExpectError(
      path, kNeedsFlag,
      {"edge 3 refers to node 9", "node 1 has a property key of 1025 bytes",
       "node 2 has an empty label", "edge 4 has an empty type", R"(node 2 belongs to "a\x1b")"});
  for (const auto& [option, flag] :
       {std::pair(&Options::drop_dangling_edges, "--drop-dangling-edges"),
        {&Options::drop_invalid_names, "--drop-invalid-names"},
        {&Options::merge_tenants, "--merge-tenants"}}) {
    options_ = AllowingEverything();
    options_.*option = false;
    ExpectError(path, kNeedsFlag, {flag});
  }
  options_ = AllowingEverything();
  Result result = Converted(path);
  EXPECT_EQ(Ids(result.edges), IdList{4});
  EXPECT_EQ(result.edges[4].type, "UNTYPED");
  EXPECT_EQ(result.report.changes, (Changes{{Change::kWeightToProperty, 1},
                                            {Change::kTypeReplaced, 1},
                                            {Change::kInvalidLabelDropped, 1},
                                            {Change::kInvalidKeyDropped, 1},
                                            {Change::kDanglingEdgeDropped, 1},
                                            {Change::kTenantDropped, 1}}));
}

TEST_F(ConvertTest, IdsAreKeptAndNotReused) {
  const uint64_t large = uint64_t{1} << 40;
  const std::vector<std::string> nodes = {NodeJson(large), NodeJson(2)};
  Result result = Converted(Put("s.json", SnapshotJson(nodes, {EdgeJson(2, {large, 2})})));
  EXPECT_EQ(Ids(result.nodes), (IdList{2, large}));
  EXPECT_EQ(result.header.id_bound, large);
  result = Converted(Put("s.json", SnapshotJson({}, {}, R"(,"NextNodeID":5,"NextEdgeID":90)")));
  EXPECT_EQ(result.header.id_bound, 89);
  ExpectError(Put("s.json", SnapshotJson(nodes, {EdgeJson(1, {2, large + 1})})), kNeedsFlag,
              {"edge 1 refers to node 1099511627777"});
  for (const uint64_t id : {uint64_t{0}, uint64_t{1} << 48}) {
    ExpectError(Put("s.json", SnapshotJson({NodeJson(id)}, {})), kUnsupported, {"cannot keep"});
  }
}

TEST_F(ConvertTest, RefusesDamagedSnapshots) {
  const std::string good = SmallGraph();
  const Files cases = {
      {good.substr(0, good.size() - 1), "truncated"},
      {good + good, "invalid at byte"},
      {good + std::string("\0more", 5), "5 bytes follow"},
      {R"({"Nodes":[]})", "Nodes is not an object"},
      {R"({"Stats":{}})", "neither Nodes nor Edges"},
      {R"({"Nodes":{"1":{"ID":2}}})", "ID is 2"},
      {R"({"Nodes":{"1":null}})", "expected an object"},
      {R"({"Nodes":{"1":{"ID":1,"Labels":[3]}}})", "a label is 3"},
      {R"({"Nodes":{"1":{"ID":1,"Properties":{"p":{"Type":0,"Data":"*"}}}}})", "base64"},
      {R"({"Edges":{"1":{"ID":1,"FromNodeID":1}}})", "ToNodeID is null or missing"},
      {SnapshotJson({NodeJson(1), NodeJson(1)}, {}), "occurs twice"},
      {Gzip(good).substr(0, Gzip(good).size() - 4), "gzip"},
      {"GSNP\1", "truncated"},
      {"", "empty"},
      {"hello", "damaged or encrypted"},
  };
  for (const auto& [content, message] : cases) {
    ExpectError(Put("snapshot.json", content), kDamaged, {message});
  }
}

TEST_F(ConvertTest, ReplaysTheLogInOrder) {
  Put("snapshot.json",
      SnapshotJson(
          {NodeJson(1, Join({Property("a", 0, "1"), Property("b", 0, "1")})), NodeJson(2),
           NodeJson(3, "", R"(,"Labels":[""])")},
          {EdgeJson(1, {1, 2}), EdgeJson(2, {2, 1}), EdgeJson(3, {1, 1}), EdgeJson(4, {1, 1})}));
  const std::vector<std::pair<int, std::string>> records = {
      {0, NodeJson(1)},  // exists
      {1, R"({"NodeID":1,"Properties":{)" + Property("b", 0, "2") + "}}"},
      {1, R"({"NodeID":8,"Properties":null})"},  // absent
      {2, NodeJson(3)},                          // takes its empty label along
      {2, NodeJson(2)},                          // takes edges 1 and 2 along
      {4, EdgeJson(1, {1, 2})},                  // absent now
      {0, NodeJson(2)},                          // does not bring edge 1 back
      {3, EdgeJson(2, {1, 2})},
      {4, EdgeJson(3, {7, 7}, R"(,"Type":"IGNORED","Weight":2.5,"CreatedAt":1)")},
      {5, EdgeJson(4, {1, 1})},
      {0, NodeJson(20)},
      {2, NodeJson(20)},
      {6, R"({"PropertyKey":"kept","ValueType":2})"},
      {6, R"({"PropertyKey":"gone","ValueType":0})"},
      {7, R"({"PropertyKey":"gone"})"},
      {8, R"({"PropertyName":"v","Dimensions":3,"Metric":"cosine"})"},
      {8, R"({"PropertyName":"w"})"},
      {9, R"({"TenantID":"default","PropertyName":"w"})"}};
  for (const bool snappy : {false, true}) {
    std::string log;
    for (const auto& [operation, payload] : records) log += LogRecord(operation, payload, snappy);
    Put("wal/wal.log", snappy ? "" : log);
    Put("wal/wal_compressed.log", snappy ? log : "");
    Result result = Converted(data_);
    EXPECT_EQ(Ids(result.nodes), (IdList{1, 2}));
    EXPECT_EQ(Ids(result.edges), (IdList{2, 3}));
    ExpectProperties(result.nodes[1].properties, {{"a", Text("1")}, {"b", Text("2")}});
    EXPECT_EQ(result.edges[2].start, ElementId(1));
    EXPECT_EQ(result.edges[3].type, "T");
    ExpectProperties(result.edges[3].properties, {{"_weight", Real(2.5)}});
    EXPECT_EQ(result.header.id_bound, 20);
    const std::vector<graph::IndexDefinition> kept = {{"milestone2_kept", "", {"kept"}, false}};
    EXPECT_EQ(result.header.indexes, kept);
    ExpectParts(result.report.ToString(),
                {"18 records applied", "not carried over: 1", "\"kept\" as \"milestone2_kept\"",
                 "\"v\" (3 dimensions"});
  }
  Put("wal/wal.log", LogRecord(0, NodeJson(9)));
  ExpectError(data_, kNeedsFlag, {"their order is unknown"});
}

TEST_F(ConvertTest, ListsThePropertyIndexesThatCannotBeCarried) {
  std::string log = LogRecord(0, NodeJson(1)) + LogRecord(6, R"({"PropertyKey":""})");
  for (size_t i = 0; i <= graph::kIndexesMax; ++i) {
    log += LogRecord(6, absl::StrCat(R"({"PropertyKey":"k)", 100'000 + i, R"("})"));
  }
  Put("wal/wal.log", log);
  const Result result = Converted(data_);
  EXPECT_EQ(result.header.indexes.size(), graph::kIndexesMax);
  ExpectParts(result.report.ToString(), {"not carried over: 2", "the key is empty or too long",
                                         "\"k110000\": limit schema.indexes_max"});
}

TEST_F(ConvertTest, StopsAtTheFirstDamagedRecordAndSaysSo) {
  const std::string first = LogRecord(0, NodeJson(1));
  const std::string second = LogRecord(0, NodeJson(2));
  std::string flipped = second;
  flipped[20] ^= 1;
  for (const std::string& rest :
       {second.substr(0, 5), second.substr(0, second.size() - 1), flipped + second,
        std::string(100, '\0'), std::string(100, '\xff')}) {
    Put("wal/wal.log", first + rest);
    const Result result = Converted(data_);
    EXPECT_EQ(Ids(result.nodes), IdList{1});
    ExpectParts(result.report.ToString(), {absl::StrCat("offset ", first.size()), "log alone",
                                           absl::StrCat("last ", rest.size(), " bytes")});
  }
  Put("wal/wal.log", first + LogRecord(10, "{}"));
  ExpectError(data_, kDamaged, {"wal/wal.log: record at offset", "unknown operation 10"});
  Put("wal/wal.log", LogRecord(0, "{"));
  ExpectError(data_, kDamaged, {"not valid JSON"});
}

TEST_F(ConvertTest, TheFoldersSnapshotFileBringsItsLog) {
  Put("wal/wal.log.gz", Gzip(LogRecord(0, NodeJson(3))));
  EXPECT_EQ(Converted(Put("snapshot.json", SmallGraph())).nodes.size(), 3);
  const Result copy = Converted(Put("older.json", SmallGraph()));
  EXPECT_EQ(copy.nodes.size(), 2);
  ExpectParts(copy.report.ToString(), {"was not applied"});
}

TEST_F(ConvertTest, EveryFormOfAGraphGivesTheSameFile) {
  const std::string json = SmallGraph();
  const std::string expected = Converted(Put("s.json", json)).file;
  const std::u16string wide =
      u"\ufeff{\"Nodes\":{\"2\":{\"ID\":2},\"1\":{\"ID\":1,\"Properties\":"
      u"{\"ü🙂\":{\"Type\":0,\"Data\":\"eA==\"}}}},\"Edges\":{\"1\":{\"ID\":1,"
      u"\"FromNodeID\":1,\"ToNodeID\":2,\"Type\":\"T\",\"Weight\":1.0}}}";
  const std::string padded = absl::StrCat(R"({"Edges":null,"New":[{"Nodes":{"5":[]}},")",
                                          std::string(200000, 'x'), "\"],", json.substr(1));
  const Files files = {{"./snapshot.json", json}, {"../auth/users", "unused"}};
  options_.key_file = Write(root_ + "/key", absl::StrCat(kKeyHex, "\r\n"));
  for (const std::string& content :
       {"\xef\xbb\xbf" + json + "\n", absl::StrReplaceAll(json, {{"{", "{\r\n  "}, {":", " : "}}),
        std::string(reinterpret_cast<const char*>(wide.data()), 2 * wide.size()), Gzip(json),
        Gzip(json) + "\n", Gzip(json) + std::string(512, '\0'), padded, Encrypt(padded),
        std::string("GSNP\0\0\0\1\0", 9) + json, std::string("GSNP\0\0\0\1\1", 9) + Encrypt(json),
        Gzip(Tar({files[0], files[1], {"manifest.json", Manifest(files)}}))}) {
    EXPECT_EQ(Converted(Put("s.json", content)).file, expected) << content.substr(0, 20);
  }
  EXPECT_NE(Converted(Put("s.json", OneValue(0, "a"))).header.snapshot_id,
            Converted(Put("s.json", OneValue(0, "b"))).header.snapshot_id);
}

TEST_F(ConvertTest, EncryptedContentNeedsTheRightKey) {
  Put("snapshot.json", std::string("GSNP\0\0\0\1\1", 9) + Encrypt(SmallGraph()));
  Put("wal/wal.log", LogRecord(0, "GWE1" + Encrypt(NodeJson(3))));
  ExpectError(data_, kNeedsFlag, {"encrypted", "--key-file"});
  options_.key_file = Write(root_ + "/key", "secret");
  ExpectError(data_, kUnsupported, {"64 hex digits"});
  Write(options_.key_file, std::string(64, 'a'));
  ExpectError(data_, kDamaged, {"snapshot.json: decryption failed"});
  Write(options_.key_file, kKeyHex);
  EXPECT_EQ(Converted(data_).nodes.size(), 3);
  std::string forged = Encrypt(NodeJson(3));
  forged[12 + 6] ^= 1;  // Still valid JSON, for node 2.
  Put("wal/wal.log", LogRecord(0, "GWE1" + forged));
  ExpectError(data_, kDamaged, {"record at offset 0: decryption failed"});
}

TEST_F(ConvertTest, DamageInTheUnpackedFilesOfABackupIsNoticed) {
  Files files = {{"snapshot.json", SmallGraph()}};
  files.emplace_back("manifest.json", Manifest(files));
  const std::string folder = testing::TempDir() + "/unpacked";
  const auto load = [&folder] {
    std::ofstream(folder + "/snapshot.json", std::ios::app) << ' ';
    return absl::OkStatus();
  };
  EXPECT_EQ(UnpackBackup(Put("backup.tar", Tar(files)), folder, load).message(),
            "the temporary file " + folder + "/snapshot.json is damaged; check the disk");
}

TEST_F(ConvertTest, ABackupMustMatchItsManifest) {
  const Files files = {{"snapshot.json", SmallGraph()}, {"wal/wal.log", LogRecord(0, NodeJson(3))}};
  const auto backup = [this](Files members, const std::string& manifest) {
    members.emplace_back("manifest.json", manifest);
    return Put("backup.tar.gz", Gzip(Tar(members)));
  };
  EXPECT_EQ(Converted(backup(files, Manifest(files))).nodes.size(), 3);
  ExpectError(backup({files[0]}, Manifest(files)), kDamaged, {"\"wal/wal.log\" is missing"});
  ExpectError(backup(files, Manifest({files[0]})), kDamaged, {"\"wal/wal.log\" is not listed"});
  ExpectError(backup({files[0], {files[1].first, LogRecord(0, NodeJson(4))}}, Manifest(files)),
              kDamaged, {"SHA-256"});
  ExpectError(backup(files, Manifest(files, "mmap")), kUnsupported, {"snapshot.mmap"});
  ExpectError(Put("plain.tar.gz", Gzip(Tar(files))), kDamaged, {"without manifest.json"});
  ExpectError(Put("cut.tar", Tar(files).substr(0, 600)), kDamaged, {"truncated"});
}

TEST_F(ConvertTest, RefusesOtherFormatsByName) {
  ExpectError(Put("a", "GMNP...."), kUnsupported, {"snapshot.mmap"});
  ExpectError(Put("a", std::string("GSNP\0\0\0\2\0", 9)), kUnsupported, {"GSNP version 2"});
  ExpectError(data_, absl::StatusCode::kDataLoss, {"neither snapshot.json nor wal/wal.log"});
  Put("snapshot.mmap", "GMNP");
  ExpectError(Put("snapshot.json", SmallGraph()), kUnsupported, {"snapshot.mmap"});
}

TEST_F(ConvertTest, LeavesGraphDbSnapshotsAlone) {
  const std::string file = Converted(Put("s.json", SmallGraph())).file;
  EXPECT_FALSE(IsMilestone2Data(Put("snapshot.json", file), options_));
  EXPECT_FALSE(IsMilestone2Data(Put("snapshot.json", Gzip(file)), options_));
  EXPECT_FALSE(IsMilestone2Data(root_ + "/absent", options_));
}

TEST_F(ConvertTest, RemovesTheTemporaryFilesOfAKilledRunButNotOfALiveOne) {
  const auto live = ScratchFolder::Create(temp_);
  ASSERT_TRUE(live.ok());
  const std::string abandoned = Write(temp_ + "/graphdb-milestone2-tmp.dead/GRAPHDB-SCRATCH", "");
  Converted(Put("s.json", SmallGraph()));
  EXPECT_FALSE(std::filesystem::exists(abandoned));
  EXPECT_TRUE(std::filesystem::exists((*live)->PathOf("GRAPHDB-SCRATCH")));
}

}  // namespace
}  // namespace graphdb::milestone2::fixtures
