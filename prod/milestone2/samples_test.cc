// Converts the sample files in $GRAPHDB_SHARED/milestone2 (default: ../shared beside the
// workspace) and compares the results with the values documented there. The tests are skipped
// without that folder.
#include <cmath>
#include <cstdlib>

#include "prod/milestone2/testing/convert_fixture.h"

namespace graphdb::milestone2::fixtures {
namespace {

std::string SharedFolder() {
  if (const char* given = std::getenv("GRAPHDB_SHARED")) return given;
  std::error_code error;
  const auto here = std::filesystem::canonical("prod/milestone2/samples_test.cc", error);
  return error ? "../shared" : here.parent_path() / "../../../shared";
}

class SamplesTest : public ConvertFixture {
 protected:
  void SetUp() override {
    if (!std::filesystem::exists(shared_)) GTEST_SKIP() << "skipped: " << shared_ << " is absent";
  }

  static graph::PropertyMap WithTimes(graph::PropertyMap properties, int64_t created,
                                      int64_t updated) {
    properties["_created_at"] = Int(created);
    properties["_updated_at"] = Int(updated);
    return properties;
  }

  static void ExpectNode(const graph::Node& node, const Labels& labels,
                         const graph::PropertyMap& properties) {
    EXPECT_EQ(node.labels, labels);
    ExpectProperties(node.properties, properties);
  }

  static void ExpectEdge(const graph::Relationship& edge, const std::string& pattern, double weight,
                         int64_t created, graph::PropertyMap properties = {}) {
    EXPECT_EQ(absl::StrCat(edge.start.value(), " ", edge.type, " ", edge.end.value()), pattern);
    properties["_weight"] = Real(weight);
    if (created != 0) properties["_created_at"] = Int(created);
    ExpectProperties(edge.properties, properties);
  }

  const std::string shared_ = SharedFolder() + "/milestone2";
};

TEST_F(SamplesTest, AirportsOfNorway) {
  Result result = Converted(shared_ + "/airports-norway");
  EXPECT_EQ(result.nodes.size(), 49);
  EXPECT_EQ(result.edges.size(), 242);
  int64_t distance = 0;
  for (const auto& [id, edge] : result.edges) {
    if (edge.properties.contains("dist")) distance += edge.properties.at("dist").integer();
  }
  EXPECT_EQ(distance, 51711);
  int hubs = 0;
  for (auto& [id, node] : result.nodes) {
    hubs += node.properties["code"] == Text("OSL") && node.properties["hub"] == Bool(true);
  }
  EXPECT_EQ(hubs, 1);
  EXPECT_EQ(result.nodes[50].labels, (Labels{"Airport", "Planned"}));
  EXPECT_TRUE(result.nodes[50].properties["code"] == Text("ZZZ"));
}

TEST_F(SamplesTest, AllTypes) {
  Result result = Converted(shared_ + "/samples/1-all-types.json");
  ExpectParts(result.report.ToString(), {"result: 4 nodes, 2 edges; next node id 5, next edge id 3",
                                         "not carried over: 0", "\"age\" as \"milestone2_age\""});
  ExpectNode(result.nodes[1], {"Person"},
             WithTimes({{"active", Bool(true)},
                        {"age", Int(30)},
                        {"badge", Blob(std::string("\0\xff\x10", 3))},
                        {"height", Real(1.68)},
                        {"joined", Int(1700000000)},
                        {"name", Text("Alice")}},
                       1763280000, 1763280060));
  ExpectNode(result.nodes[2], {"Admin", "Person"},
             WithTimes({{"R&D", Text("[1 2]")},
                        {"active", Bool(false)},
                        {"age", Int(-1)},
                        {"born", Int(-86400)},
                        {"empty", Text("")},
                        {"name", Text("Zoë \"Z\" 北\n🙂")}},
                       1763280001, 1763280001));
  ExpectNode(result.nodes[3], {"Limits"},
             WithTimes({{"imax", Int(INT64_MAX)},
                        {"imin", Int(INT64_MIN)},
                        {"odd", Int(9007199254740993)},
                        {"inf", Real(INFINITY)},
                        {"nan", Real(NAN)},
                        {"negzero", Real(-0.0)},
                        {"whole", Real(2)}},
                       1763280002, 1763280002));
  ExpectNode(result.nodes[4], {"Lists"},
             WithTimes({{"flags", List({Bool(true), Bool(false)})},
                        {"floats", List({Real(1), Real(2.5)})},
                        {"ints", List({Int(1), Int(-2), Int(3)})},
                        {"none", List({})},
                        {"tags", List({Text("a"), Text(""), Text("ü")})},
                        {"vec", List({Real(0.5), Real(-2), Real(0.10000000149011612)})}},
                       1763280003, 1763280003));
  ExpectEdge(result.edges[1], "1 KNOWS 2", 1, 1763280004, {{"since", Int(2020)}});
  ExpectEdge(result.edges[2], "2 OWNS 4", 0.25, 1763280005);
}

TEST_F(SamplesTest, Gaps) {
  const std::string path = shared_ + "/samples/2-gaps.json";
  ExpectError(path, kNeedsFlag, {"node 11", "edge 8", "edge 10"});
  options_ = AllowingEverything();
  Result result = Converted(path);
  ExpectParts(result.report.ToString(),
              {"result: 5 nodes, 5 edges; next node id 14, next edge id 12",
               "Stats.EdgeCount is 5, but the file has 6"});
  EXPECT_EQ(Ids(result.edges), (IdList{1, 2, 4, 7, 10}));
  ExpectNode(result.nodes[1], {"Stop"},
             WithTimes({{"name", Text("North")}}, 1763280000, 1763280000));
  ExpectNode(result.nodes[2], {}, {});
  ExpectNode(result.nodes[5], {}, WithTimes({}, 1763280002, 1763280002));
  ExpectNode(result.nodes[10], {"Hub", "Stop"},
             WithTimes({{"latin1", Blob("caf\xe9")},
                        {"name", Text("South")},
                        {"nobytes", Blob("")},
                        {"zerobytes", Blob("")}},
                       1763280003, 1763280003));
  ExpectNode(result.nodes[11], {}, WithTimes({}, 1763280004, 1763280004));
  for (const uint64_t id : {1, 2}) ExpectEdge(result.edges[id], "1 ROAD 10", 1, 1763280005);
  ExpectEdge(result.edges[4], "10 ROAD 1", -2.5, 1763280006, {{"weight", Text("heavy")}});
  ExpectEdge(result.edges[7], "5 LOOP 5", 0, 0);
  ExpectEdge(result.edges[10], "2 UNTYPED 5", 1e-7, 1763280008);
}

TEST_F(SamplesTest, GapsWithALog) {
  Put("snapshot.json", Read(shared_ + "/samples/2-gaps.json"));
  Put("wal/wal.log", Read(shared_ + "/samples/2-gaps.wal.log"));
  ExpectError(data_, kNeedsFlag, {"node 11", "edge 8"});
  EXPECT_EQ(Try(data_).status().message().find("edge 10"), std::string::npos);
  options_ = AllowingEverything();
  Result result = Converted(data_);
  ExpectParts(result.report.ToString(),
              {"10 records applied", "offset 1269", "last 30 bytes",
               "next node id 16, next edge id 13", "\"zone\" as \"milestone2_zone\""});
  EXPECT_EQ(Ids(result.nodes), (IdList{1, 2, 10, 11, 14}));
  EXPECT_EQ(Ids(result.edges), (IdList{1, 4, 12}));
  ExpectNode(result.nodes[1], {"Stop"},
             WithTimes({{"name", Text("Nord")}, {"zone", Int(2)}}, 1763280000, 1763280000));
  ExpectNode(result.nodes[14], {"Stop"},
             WithTimes({{"name", Text("East")}}, 1763280100, 1763280100));
  ExpectEdge(result.edges[12], "14 ROAD 1", 4, 1763280100, {{"toll", Bool(true)}});
}

TEST_F(SamplesTest, Newest) {
  const std::string path = shared_ + "/samples/3-newest.gsnp";
  ExpectError(path, kNeedsFlag, {"node 6 belongs to \"acme\"", "--merge-tenants"});
  options_.merge_tenants = true;
  Result result = Converted(path);
  ExpectParts(result.report.ToString(),
              {"result: 3 nodes, 2 edges; next node id 8, next edge id 4", "2 tenants merged",
               "\"emb\" (2 dimensions, metric \"cosine\""});
  ExpectNode(result.nodes[2], {"Doc"},
             WithTimes({{"emb", List({Real(1), Real(0)})},
                        {"meta", Text(R"({"a":1,"b":[true,null]})")},
                        {"title", Text("Intro")}},
                       1784000000, 1784000009));
  ExpectNode(result.nodes[3], {"Doc"},
             WithTimes({{"empty", List({})},
                        {"mixed", List({Int(1), Text("x"), Real(2.5)})},
                        {"nested", Text("[[1],[2]]")}},
                       1784000001, 1784000001));
  ExpectNode(result.nodes[6], {}, WithTimes({}, 1784000002, 1784000002));
  ExpectEdge(result.edges[1], "2 CITES 3", 1, 1784000003, {{"page", Int(12)}});
  ExpectEdge(result.edges[3], "6 SELF 6", 0.5, 1784000004);
}

}  // namespace
}  // namespace graphdb::milestone2::fixtures
