// Statements read an image in transactions on LocalShards, and then a rival commits one change. A
// transaction whose statement would now give another result on the shards must not commit (rule
// R3). Each statement must also keep its result when much of what it has not visited changes.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/cluster/read_cache/own_writes.h"
#include "core/cypher/api/query.h"
#include "core/cypher/api/visits.h"
#include "core/txn/client/distributed_transaction.h"
#include "sim/workload/trials/local_shards.h"
#include "sim/workload/trials/trials.h"
#include "sim/workload/trials/unvisited_changes.h"

namespace graphdb::sim {
namespace {

using Transaction = std::unique_ptr<txn::DistributedTransaction>;
using PlanRef = std::shared_ptr<const cypher::Plan>;

constexpr char kFromNode[] = "MATCH (a) WHERE id(a) = $p ";

constexpr const char* kVisitingReads[] = {
    "MATCH (a)-[:R]->()-[:R]->() RETURN count(*)",
    "MATCH (a)--(b) WHERE NOT (b)-[:R]->(a) RETURN id(b)",
    "MATCH (a)-[*1..2]->(b) RETURN DISTINCT id(b)",
    "MATCH (a)<-[:R*2]-(b:A) RETURN id(b)",
    "MATCH (b) WHERE id(b) = $q AND b <> a RETURN length(shortestPath((a)-[:R*]->(b)))",
    "MATCH (b) WHERE id(b) = $q AND b <> a RETURN length(shortestPath((a)-[*]-(b)))",
    "MATCH (b) WHERE id(b) = $q AND b <> a RETURN length(shortestPath((a)<-[*..2]-(b)))",
    "MATCH (b) WHERE id(b) = $q AND b <> a MATCH p = shortestPath((a)<-[*]-(b)) RETURN "
    "[r IN relationships(p) | r.w < 2]",
    "MATCH (b) WHERE id(b) = $q AND b <> a MATCH p = allShortestPaths((a)-[*]-(b)) RETURN count(*)",
    "MATCH (b) WHERE id(b) = $q AND b <> a MATCH p = shortestPath((a)-[*]-(b)) WHERE "
    "all(r IN relationships(p) WHERE r.w = 1) RETURN length(p)",
    "MATCH (a)-[:R*..3]-(b) RETURN count(DISTINCT b)",
    "MATCH (a)--(b) MATCH (b)-[:R*..4]-(c) RETURN DISTINCT id(b), id(c)",
    "MATCH (a)-[:R]-(b)-[:R*..2]-(c) RETURN DISTINCT id(c)",
    "MATCH (a)--(b) WITH DISTINCT b MATCH (c) WHERE id(c) = $q MATCH (c)-[:S]->(b) RETURN id(b)",
    "MATCH (a)-[:R]-(b) WHERE NOT (a)-[:S]->(b) RETURN id(b)",
    "MATCH (a)--(b) WITH DISTINCT b MATCH (b)<-[r]-() RETURN sum(r.w)",
    "MATCH (b) WHERE id(b) = $q MATCH (a)-[:R|S]->(b) RETURN count(*)",
    "MATCH p = SHORTEST 1 (a)(()-[:R]->()){2,}(b) RETURN id(b), length(p)",
    "MATCH (a)-[:R]->(:A) RETURN count(*)",
    "MATCH (a)-->(b) RETURN sum(b.x)",
    "MATCH (a)-[r]->() RETURN endNode(r):A",
    "MATCH (a)-->(b) RETURN properties(b)",
    "MATCH p = (a)-[:R*2]->() RETURN [n IN nodes(p) | [n.x, labels(n)]]",
    "MATCH (a)<-[r]-() RETURN r.w",
    "MATCH (a)<-[r*1..1 {w: 1}]-() RETURN count(*)",
    "OPTIONAL MATCH (a)-[:S]->(b) RETURN COUNT { (b)<--() }",
    "MATCH (b) WHERE id(b) = $new RETURN count(*)",
    "MATCH (a)-[:R]->()-[:R]->()<-[:S]-(a) RETURN count(*)",
    "MATCH (b) WHERE id(b) = $q MATCH (a)-[:R]->()<-[:R]-(b) RETURN count(*)",
    "MATCH (b) WHERE id(b) = $q MATCH (a)-->(:A)-->(b) RETURN count(*)",
    "MATCH (a)-->(b)-->(c)-->(a) RETURN count(*)",
    "MATCH (a)--(b) WITH DISTINCT b MATCH (b)-->(c) RETURN sum(c.x)",
    "MATCH (a)--(b) WITH b ORDER BY id(b) MATCH (b)<--(c) RETURN count(c)"};

constexpr const char* kVisitedWrites[] = {
    "MATCH (b) WHERE id(b) = $q CREATE (a)-[:R {w: $q % 2}]->(b)",
    "MATCH (b) WHERE id(b) = $q CREATE (a)-[:S {w: $q % 2}]->(b)",
    "MATCH (a)-[r]->() WITH r ORDER BY id(r) LIMIT 1 DELETE r",
    "MATCH (a)-[r]->() SET r.w = 1 - r.w",
    "SET a.x = a.x + 1",
    "SET a:A",
    "REMOVE a:A"};

class TurnTakingHost final : public cypher::ExecutionHost {
 public:
  bool RunsTasks() const override { return true; }
  Task<absl::Status> RunTasks(std::vector<cypher::ParallelTask*> tasks) override {
    for (cypher::ParallelTask* task : tasks) {
      for (bool done = false; !done;) {
        done = task->Step();
        GRAPHDB_CO_RETURN_IF_ERROR(task->AfterStep());
      }
    }
    co_return absl::OkStatus();
  }
};

class VisitTrial {
 public:
  VisitTrial(Random& rng, TrialReport& report)
      : rng_(rng), report_(report), shards_(rng, DrawPageLimits(rng)) {
    if (rng.Chance(1, 2)) limits_.task_rows = 1;
    if (rng.Chance(1, 2)) first_nodes_ = 10;  // for searches that have wide levels on both sides
  }

  void Run() { shards_.Run(Play(), report_); }

 private:
  static constexpr int kRounds = 14;
  static constexpr int kReads = 10;

  struct Read {
    std::string text;
    PlanRef on_shards;
    PlanRef on_image;
  };
  struct Reader {
    const Read* read = nullptr;
    cypher::DatumMap parameters;
    Transaction transaction;
    std::string rows;
  };

  Task<void> Play() {
    absl::Status status = co_await Prepare();
    for (int round = 0; round < kRounds && status.ok() && report_.ok(); ++round) {
      status = co_await PlayRound();
    }
    if (status.ok() && report_.ok()) status = co_await DeleteNode();
    report_.Expect(status.ok(), status.message());
  }

  Task<absl::Status> Prepare() {
    report_.BeginCase("the first writes");
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Transaction first, co_await shards_.manager().Begin());
    for (int64_t i = 0; i < first_nodes_; ++i) GRAPHDB_CO_RETURN_IF_ERROR(co_await AddNode(*first));
    for (int64_t left = rng_.Between(first_nodes_ + 1, 2 * first_nodes_ + 4); left > 0; --left) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Write(*first, kVisitedWrites[rng_.Chance(1, 4) ? 1 : 0]));
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Commit(*first));
    graph::Catalog of_image;
    of_image.of_image = image_->statistics;
    for (int i = 0; i < kReads; ++i) {
      Read read{absl::StrCat(kFromNode, OneOf(rng_, kVisitingReads)), nullptr, nullptr};
      GRAPHDB_CO_ASSIGN_OR_RETURN(read.on_shards, PlanOf(read.text));
      GRAPHDB_CO_ASSIGN_OR_RETURN(read.on_image, PlanOf(read.text, &of_image));
      if (!read.on_image->Exceeds(*image_)) reads_.push_back(std::move(read));
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> PlayRound() {
    std::vector<Reader> readers;
    for (const Read& read : reads_) {
      report_.BeginCase(read.text);
      Reader reader{&read, DrawParameters(), nullptr, ""};
      GRAPHDB_CO_ASSIGN_OR_RETURN(reader.transaction, co_await shards_.manager().Begin());
      const size_t most = rng_.Chance(1, 4) ? rng_.Below(8) : 1000;
      cypher::Visits visits(most, /*drops_repeats=*/rng_.Chance(1, 2));
      GRAPHDB_CO_ASSIGN_OR_RETURN(
          reader.rows,
          co_await RowsOf(read.on_image, reader.parameters, *reader.transaction, image_, &visits));
      if (!visits.complete()) continue;
      txn::Visited visited = std::move(visits).Take();
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ChangeUnvisited(reader, visited));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await reader.transaction->NoteVisited(std::move(visited)));
      readers.push_back(std::move(reader));
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Transaction rival, co_await shards_.manager().Begin());
    const std::string change = rng_.Chance(1, 8) ? "" : OneOf(rng_, kVisitedWrites);
    report_.BeginCase(change);
    if (change.empty()) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await AddNode(*rival));
    } else {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Write(*rival, change));
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Commit(*rival));
    for (Reader& reader : readers) GRAPHDB_CO_RETURN_IF_ERROR(co_await Judge(reader, change));
    co_return absl::OkStatus();
  }

  Task<absl::Status> ChangeUnvisited(const Reader& reader, const txn::Visited& visited) {
    const cluster::read_cache::Pages changes(
        1, DrawUnvisitedChanges(*image_, static_cast<uint64_t>(nodes_), visited, rng_));
    GRAPHDB_CO_ASSIGN_OR_RETURN(const image::ImageRef changed, WithChanges(image_, changes));
    const Transaction unused = shards_.ReaderAt(reader.transaction->start_ts());
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        const std::string rows,
        co_await RowsOf(reader.read->on_image, reader.parameters, *unused, changed));
    report_.Expect(rows == reader.rows,
                   absl::StrCat("with ", cypher::Datum::Map(reader.parameters).ToString(),
                                " it gave ", reader.rows, ", but it gives ", rows,
                                " after changes to what it has not visited"));
    co_return absl::OkStatus();
  }

  // The relationships of such a node may remain until the commit, which no image can show.
  Task<absl::Status> DeleteNode() {
    report_.BeginCase("the deletion of a node");
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Transaction deleter, co_await shards_.manager().Begin());
    GRAPHDB_CO_RETURN_IF_ERROR((co_await deleter->DeleteNode(ElementId(1))).status());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await AddNode(*deleter));
    report_.Expect(!cluster::read_cache::OwnWritesOf(*deleter, SIZE_MAX).has_value(),
                   "its transaction would get an image");
    co_return absl::OkStatus();
  }

  Task<absl::Status> Judge(Reader& reader, std::string change) {
    report_.BeginCase(absl::StrCat(reader.read->text, " with ",
                                   cypher::Datum::Map(reader.parameters).ToString()));
    const Transaction later = shards_.ReaderAt(shards_.NewTimestamp());
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::string rows,
                                co_await RowsOf(reader.read->on_shards, reader.parameters, *later));
    if (rows == reader.rows) co_return absl::OkStatus();
    GRAPHDB_CO_RETURN_IF_ERROR((co_await reader.transaction->CreateNode(graph::Node())).status());
    const absl::Status committed = (co_await reader.transaction->Commit()).status();
    report_.Expect(absl::IsAborted(committed),
                   absl::StrCat("the image gave ", reader.rows, " and the shards give ", rows,
                                " after a rival's ", change.empty() ? "new node" : change,
                                ", but the commit ended with ", committed.ToString()));
    co_return absl::OkStatus();
  }

  cypher::DatumMap DrawParameters() {
    cypher::DatumMap parameters;
    parameters["p"] = cypher::Datum::Integer(rng_.Between(1, first_nodes_));
    parameters["q"] = cypher::Datum::Integer(rng_.Between(1, first_nodes_));
    parameters["new"] = cypher::Datum::Integer(nodes_ + 1);
    return parameters;
  }

  absl::StatusOr<PlanRef> PlanOf(const std::string& text,
                                 const graph::Catalog* catalog = nullptr) const {
    cypher::PrepareOptions options;
    options.limits = limits_;
    options.catalog = catalog;
    return cypher::Prepare(text, options);
  }

  txn::AsyncOr<std::string> RowsOf(PlanRef plan, cypher::DatumMap parameters,
                                   txn::GraphTransaction& transaction,
                                   image::ImageRef image = nullptr,
                                   cypher::Visits* visits = nullptr) {
    cypher::ExecuteOptions options;
    options.limits = limits_;
    options.host = &host_;
    options.visits = visits;
    options.image = std::move(image);
    cypher::CollectRows sink;
    const absl::StatusOr<cypher::QuerySummary> summary = co_await cypher::Execute(
        std::move(plan), std::move(parameters), transaction, sink, std::move(options));
    if (!summary.ok()) co_return summary.status();
    std::vector<std::string> rows;
    rows.reserve(sink.rows.size());
    for (cypher::DatumList& row : sink.rows) {
      rows.push_back(cypher::Datum::List(std::move(row)).ToString());
    }
    std::ranges::sort(rows);
    co_return absl::StrCat("{", absl::StrJoin(rows, " "), "}");
  }

  Task<absl::Status> AddNode(txn::GraphTransaction& transaction) {
    graph::Node node;
    node.id = ElementId(static_cast<uint64_t>(++nodes_));
    if (rng_.Chance(1, 2)) node.labels.emplace_back("A");
    node.properties["x"] = graph::Value::Integer(nodes_);
    co_return (co_await transaction.CreateNode(std::move(node))).status();
  }

  Task<absl::Status> Write(txn::GraphTransaction& transaction, std::string text) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(PlanRef plan, PlanOf(kFromNode + text));
    co_return (co_await RowsOf(std::move(plan), DrawParameters(), transaction)).status();
  }

  Task<absl::Status> Commit(txn::GraphTransaction& transaction) {
    const auto pages = cluster::read_cache::OwnWritesOf(transaction, SIZE_MAX);
    if (!pages.has_value()) co_return absl::InternalError("the writes cannot be listed");
    GRAPHDB_CO_ASSIGN_OR_RETURN(image_, WithChanges(image_, *pages));
    co_return (co_await transaction.Commit()).status();
  }

  Random& rng_;
  TrialReport& report_;
  LocalShards shards_;
  cypher::Limits limits_;
  TurnTakingHost host_;
  image::ImageRef image_ = std::make_shared<image::GraphImage>(/*block_bits=*/2);
  std::vector<Read> reads_;
  int64_t first_nodes_ = 5;
  int64_t nodes_ = 0;
};

}  // namespace

void TryVisits(Random& rng, TrialReport& report) { VisitTrial(rng, report).Run(); }

}  // namespace graphdb::sim
