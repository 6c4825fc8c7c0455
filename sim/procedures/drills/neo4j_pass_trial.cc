// One pass over Neo4j beside many writers, into a model of a cluster (rule M12). What it stores is
// a valid graph, and all its counts and sums are those of that graph. If a call to the work file
// or to a sorter fails, so does the pass, and the next one makes use of what is left.
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/status_macros.h"
#include "core/env/memory_sorter.h"
#include "core/graph/codec.h"
#include "core/migrate/neo4j/first_copy.h"
#include "core/migrate/neo4j/survey.h"
#include "core/storage/element_keys.h"
#include "sim/procedures/drills/deferred_work.h"
#include "sim/procedures/drills/faulty_work_file.h"
#include "sim/procedures/drills/memory_import_target.h"
#include "sim/procedures/drills/neo4j_server.h"
#include "sim/procedures/drills/part_trials.h"

namespace graphdb::sim {
namespace {

class Neo4jPassTrial : public PartTrial {
 public:
  explicit Neo4jPassTrial(Random& rng) : PartTrial("import", rng) {}

  void Run() {
    server_.graph().StopRecordingThePast();
    for (int i = 0; i < 14; ++i) server_.graph().Write();
    absl::StatusOr<migrate::neo4j::Source> source =
        migrate::neo4j::Source::Open({{"neo4j:7687", false, "neo4j", Neo4jServer::kPassword},
                                      server_.connector(),
                                      [](Duration) {},
                                      [] { return uint64_t{0}; }});
    if (!ExpectOk("connecting", source.status())) return;
    if (rng_.Chance(1, 4)) CheckSurvey(&*source);
    server_.conditions().swap_odds = 2;
    for (int passes = 0; passes < 3; ++passes) {
      sorter_failure_ = file_failure_ = SingleFailure();
      if (passes == 1) sorter_failure_ = SingleFailure(rng_, 120, absl::ResourceExhaustedError(""));
      if (passes == 0) file_failure_ = SingleFailure(rng_, 80, absl::ResourceExhaustedError(""));
      if (passes == 2 && rng_.Chance(1, 2)) std::swap(file_failure_, late_failure_);
      const absl::Status status = Pass(&*source);
      const bool struck = sorter_failure_.struck() || file_failure_.struck();
      ExpectCode("a pass", struck ? absl::StatusCode::kResourceExhausted : absl::StatusCode::kOk,
                 status);
    }
  }

 private:
  using Versions = std::map<std::string, std::string>;

  void CheckSurvey(migrate::neo4j::Source* source) {
    server_.graph().SetForeignValue(true);
    const auto survey = SurveySource(source, {}, options_);
    server_.graph().SetForeignValue(false);
    if (!ExpectOk("a survey", survey.status())) return;
    ExpectEqual("the problems in a survey", 1, survey->listed_problems.size());
    ExpectEqual(
        "the size in a survey",
        SizeText(server_.graph().elements(false).size(), server_.graph().elements(true).size()),
        SizeText(survey->nodes, survey->relationships));
  }

  absl::Status Pass(migrate::neo4j::Source* source) {
    using enum graph::IndexKind;
    // The source need not have these, because a write makes the pass enforce them itself.
    std::vector<graph::IndexDefinition> definitions = {
        {"a", "P", {"k"}, true}, {"b", "P", {"k"}, true, kRange, true}, {"c", "P", {"v"}}};
    needs_v_ = rng_.Chance(1, 3);
    if (needs_v_) definitions.push_back({"d", "P", {"v"}, false, kExistence});
    migrate::neo4j::SourcePass pass(source, options_);
    GRAPHDB_RETURN_IF_ERROR(pass.Begin(/*base=*/0, /*is_first=*/true));
    server_.graph().Write();
    migrate::neo4j::FirstCopy copy(Timestamp(1), options_);
    GRAPHDB_RETURN_IF_ERROR(pass.Read(definitions, &copy));
    GRAPHDB_RETURN_IF_ERROR(copy.Sort());
    MemoryImportTarget target;
    GRAPHDB_RETURN_IF_ERROR(copy.Store(target.call(), /*run=*/1, {}));
    Versions visited;
    migrate::neo4j::BucketSums sums = copy.sums().Emptied();
    snapshot::RecordTally tally;
    const auto visit = [&](absl::string_view key, absl::string_view record) {
      visited.emplace(key, record);
      sums.Add(key, record);
      tally.Add({key, Timestamp(1), record});
      return absl::OkStatus();
    };
    GRAPHDB_RETURN_IF_ERROR(pass.ForEach([](absl::string_view) { return true; }, visit));
    std::erase_if(target.versions,
                  [](const auto& one) { return !storage::IsElementKey(one.first); });
    Expect(visited == target.versions, "a pass has stored other elements than it visits");
    Expect(sums.Equals(copy.sums()), "the sums of a copy are not those of its elements");
    ExpectEqual("the digest of a copy", tally.digest().exact.ToHex(), target.finish->digest());
    ExpectEqual("the size of a copy", SizeText(tally.digest().nodes, tally.digest().edges),
                SizeText(pass.totals().nodes, pass.totals().relationships));
    CheckGraph(visited);
    file_.bytes().back() ^= 1;
    absl::Status damaged = pass.ForEach([](absl::string_view) { return false; }, visit);
    ExpectCode("reading a damaged work file", absl::StatusCode::kResourceExhausted, damaged);
    if (file_failure_.struck()) return damaged;
    file_.bytes().resize(rng_.Below(file_.size()));
    return absl::OkStatus();
  }

  void CheckGraph(const Versions& versions) {
    std::set<std::pair<bool, int64_t>> keys;
    for (const auto& [key, record] : versions) {
      const snapshot::ElementKey element = snapshot::SplitElementKey(key);
      graph::Node found{ElementId(element.id), {std::string(element.type)}, {}};
      if (element.is_node) {
        found = graph::DecodeNode(found.id, record).value();
      } else {
        found.properties = graph::DecodeRelationshipProperties(record).value();
        Expect(versions.contains(storage::NodeKey(ElementId(element.start))) &&
                   versions.contains(storage::NodeKey(ElementId(element.end))),
               "a copied relationship lacks a node");
      }
      if (!found.HasLabel(Neo4jGraph::kConstrained)) continue;
      Expect(!needs_v_ || !element.is_node || found.properties.contains("v"),
             "a copied node lacks a required property");
      if (!found.properties.contains("k")) continue;
      Expect(keys.emplace(element.is_node, found.properties["k"].integer()).second,
             "two copied elements share a unique value");
    }
  }

  Neo4jServer server_{rng_};
  DeferredWork threads_{rng_};
  SingleFailure sorter_failure_;
  SingleFailure file_failure_;
  SingleFailure late_failure_{rng_, 24,
                              absl::ResourceExhaustedError("")};  // while pages are reread
  env::MemoryWorkFile file_;
  FaultyWorkFile faulty_file_{file_, file_failure_};
  const migrate::neo4j::PassOptions options_{
      .read = {.background = threads_.background(),
               .connections = 1,
               .first_page_ids = 3,
               .page_ids_max = 4},
      .sort = {.new_sorter =
                   [this] {
                     const auto fault = [this] { return sorter_failure_.Next(); };
                     return std::make_unique<env::MemorySorter>(fault, fault);
                   }},
      .work_file = &faulty_file_,
      .buckets = 2};
  bool needs_v_ = false;
};

}  // namespace

MaybeViolation TryNeo4jPasses(Random& rng) { return RepeatTrial<Neo4jPassTrial>(3, rng); }

}  // namespace graphdb::sim
