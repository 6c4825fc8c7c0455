#include "sim/procedures/drills/neo4j_trial.h"

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/env/memory_sorter.h"
#include "core/migrate/neo4j/comparison.h"
#include "core/migrate/neo4j/copy.h"
#include "core/migrate/transfer/importer.h"
#include "sim/procedures/drills/console.h"
#include "sim/procedures/drills/deferred_work.h"
#include "sim/procedures/drills/faulty_work_file.h"
#include "sim/procedures/drills/neo4j_server.h"
#include "sim/procedures/drills/part_trials.h"
#include "sim/procedures/drills/side_cluster.h"

namespace graphdb::sim {
namespace {

namespace neo4j = migrate::neo4j;

constexpr uint64_t kEndless = UINT64_MAX;

// One run of graphdb-cli, which ends at its first read or call beyond the two limits.
struct CliProcess {
  uint64_t reads_left = kEndless;
  uint64_t calls_left = kEndless;
  std::function<void()> before_begin = nullptr;
  bool has_ended = false;
  bool has_sent_finish = false;  // the pass may be visible from then on
  std::vector<std::string> skipped = {Neo4jServer::kForeignIndex};
  SingleFailure file_failure = {};
  SingleFailure sorter_failure = {};
  SingleFailure call_failure = {};
};

// The number of rows of `these` that `others` lacks, or with `or_differ` has in another form.
uint64_t CountMissing(const ElementRows& these, const ElementRows& others, bool or_differ) {
  uint64_t count = 0;
  for (const auto& [key, row] : these) {
    const auto other = others.find(key);
    if (other == others.end() || (or_differ && other->second != row)) ++count;
  }
  return count;
}

class Neo4jTrial {
 public:
  explicit Neo4jTrial(Deployment& cluster) : console_(cluster, "import"), operator_(cluster) {}

  void Run() {
    WriteSource(rng_.Chance(1, 12) ? 0 : 12);
    if (rng_.Chance(1, 4)) MeetOtherImport();
    for (int64_t left = rng_.Between(2, 5); left > 0 && console_.ok(); --left) {
      const uint64_t choice = copy_.empty() && rng_.Chance(1, 2) ? 5 : rng_.Below(12);
      if (choice == 0) OfferForeignValue();
      if (choice == 1) ChangeDatabase();
      if (choice == 2) Compare();
      if (choice == 3 || choice == 4) MeetRival();
      if (choice >= 5 && choice < 9) Interrupt();
      if (choice == 9) CopyFromOtherMachine();
      if (choice == 10) CopyADefinition();
      if (choice == 11) OfferForeignIndex();
      if (rng_.Chance(1, 2)) MeetFailure();
      WriteSource(rng_.Below(3));
      Copy(rng_.Chance(2, 3));
      WriteSource(rng_.Below(4));
    }
    console_.Note("copy a quiet source");
    console_.Expect(Copy(/*beside_writers=*/false), "a pass over a quiet source was not final");
    GRAPHDB_COVER("run.neo4j_copied");
    Compare();
    WriteAfterwards();
  }

 private:
  void WriteSource(uint64_t transactions) {
    for (; transactions > 0; --transactions) server_.graph().Write();
  }

  void SetConditions(bool has_writers) {
    server_.conditions() = {.write_odds = has_writers ? uint64_t{2} << rng_.Below(6) : 0,
                            .failure_odds = rng_.Chance(1, 2) ? uint64_t{0} : 40};
    server_.conditions().has_foreign_index = rng_.Chance(1, 4);
  }

  absl::StatusOr<neo4j::Source> Connect(CliProcess* process) {
    server_.conditions().on_read = [process] {
      process->has_ended = process->has_ended || process->reads_left-- == 0;
      return process->has_ended ? absl::CancelledError("the client has ended") : absl::OkStatus();
    };
    const neo4j::SourceOptions options{
        {"neo4j:7687", rng_.Chance(1, 2), "neo4j", Neo4jServer::kPassword},
        server_.connector(),
        [this](Duration time) { slept_ = slept_ + time; },
        [this] { return static_cast<uint64_t>(slept_.milliseconds()); }};
    for (;;) {  // the operator repeats a command that could not connect
      absl::StatusOr<neo4j::Source> source = neo4j::Source::Open(options);
      if (!absl::IsUnavailable(source.status())) return source;
    }
  }

  absl::StatusOr<v1::AdminResponse> Call(CliProcess* process, const v1::AdminRequest& request) {
    if (process->has_ended) return absl::CancelledError("the client has ended");
    const v1::ImportRequest& import = request.import();
    const v1::ImportBegin& begin =
        import.has_begin() ? import.begin() : import.begin_with_indexes();
    if (begin.to_timestamp() > begin.from_timestamp() && process->before_begin != nullptr) {
      std::exchange(process->before_begin, nullptr)();
    }
    process->has_sent_finish = process->has_sent_finish || import.has_finish();
    if (!request.hold().has_release()) GRAPHDB_RETURN_IF_ERROR(process->call_failure.Next());
    if ((import.has_batch() || import.has_finish()) && process->calls_left-- == 0) {
      process->has_ended = true;
      if (rng_.Chance(1, 2)) console_.Abandon(AdminCommand(request));
      return absl::CancelledError("the client has ended");
    }
    uint64_t events = rng_.Chance(1, 30) ? rng_.Below(uint64_t{8} << rng_.Below(6)) : kEndless;
    const auto strike = [&](uint32_t, NodeId) {
      if (events-- == 0) console_.Reboot(console_.DrawNode());
    };
    return operator_.AdminCall({.after_event = strike})(request);
  }

  neo4j::PassOptions DrawOptions(CliProcess* process, DeferredWork* threads, env::WorkFile* file) {
    const auto fault = [process] { return process->sorter_failure.Next(); };
    const uint64_t batch = uint64_t{2} << rng_.Below(5);
    return {.read = {.background = threads->background(),
                     .connections = 1 + rng_.Below(3),
                     .block_ids = uint64_t{2} << rng_.Below(4),
                     .row_ids = 1 + rng_.Below(4),
                     .first_page_ids = 1 + rng_.Below(4),
                     .page_ids_max = uint64_t{4} << rng_.Below(4),
                     .page_bytes_max = size_t{128} << rng_.Below(6)},
            .sort = {.new_sorter =
                         [fault] { return std::make_unique<env::MemorySorter>(fault, fault); },
                     .background = threads->background(),
                     .first_batch_versions = batch,
                     .batch_versions_max = 2 * batch},
            .work_file = file,
            .random = rng_.Next(),
            .buckets = size_t{1} << rng_.Below(6),
            .sleep = [this](Duration time) { console_.RunFor(time); }};
  }

  absl::Status RunImport(CliProcess* process, env::WorkFile* file, neo4j::CopyReport* report) {
    GRAPHDB_ASSIGN_OR_RETURN(neo4j::Source source, Connect(process));
    DeferredWork threads(rng_);
    FaultyWorkFile faulty_file(*file, process->file_failure);
    neo4j::PassOptions options = DrawOptions(process, &threads, &faulty_file);
    options.lookups_percent = rng_.Chance(1, 4) ? 50 : 10'000;
    options.look_up = [this](const v1::BatchRequest& ids) -> absl::StatusOr<v1::ClientResponse> {
      if (rng_.Chance(1, 8)) return absl::ResourceExhaustedError("the answer is too large");
      v1::ClientRequest request;
      *request.mutable_batch() = ids;
      return console_.Insist(request);
    };
    return neo4j::CopyGraph(&source, std::bind_front(&Neo4jTrial::Call, this, process),
                            process->skipped, options, report);
  }

  // Returns whether the pass was final.
  bool Copy(bool beside_writers) {
    console_.Note("import --from");
    SetConditions(beside_writers);
    const bool has_old_pages = std::exchange(was_interrupted_, false);
    CliProcess process;
    neo4j::CopyReport report;
    absl::Status status = RunImport(&process, &file_, &report);
    // The last request of an interrupted command may take effect at any time.
    if (!copy_is_known_ && absl::StrContains(status.message(), "run this one again")) {
      status = RunImport(&process, &file_, &(report = {}));
    }
    if (!ExpectStatus(status.ok(), status, "success")) return false;
    console_.Expect(neo4j::PageLog::Open(&file_)->end() == neo4j::Position(),
                    "a finished pass has left its pages");
    console_.Expect(report.is_final || beside_writers || (has_old_pages && report.is_first),
                    "a pass over a quiet source was not final");
    ExpectPass(report, std::exchange(copy_, ReadCopy()));
    return report.is_final;
  }

  void CopyFromOtherMachine() {
    std::string own_file = std::exchange(file_.bytes(), {});
    Copy(/*beside_writers=*/false);
    file_.bytes() = std::move(own_file);
  }

  void ExpectPass(const neo4j::CopyReport& report, const ElementRows& before) {
    console_.ExpectEqual("the number of elements in the copy", report.totals.elements(),
                         copy_.size());
    if (std::exchange(copy_is_known_, true)) {
      console_.ExpectEqual("the number of elements that the pass wrote",
                           CountMissing(copy_, before, /*or_differ=*/true), report.written);
      console_.ExpectEqual("the number of elements that the pass deleted",
                           CountMissing(before, copy_, /*or_differ=*/false), report.deleted);
    }
    if (!report.is_final) return;
    ExpectRows(server_.graph().Rows(), copy_, "a final copy differs from its source");
    const std::set<std::string> expected = DefinitionsOfSource();
    const std::set<std::string> found = DefinitionsOfCopy();
    console_.Expect(expected == found, "a final copy has other definitions",
                    WithValues(absl::StrJoin(expected, " "), absl::StrJoin(found, " ")));
  }

  void CopyADefinition() {
    Copy(/*beside_writers=*/false);
    server_.graph().ChangeDefinition();
    Compare();
    Copy(/*beside_writers=*/false);
  }

  void DrawFailure(CliProcess* process) {
    const absl::Status full = absl::ResourceExhaustedError("the disk is full (injected)");
    const uint64_t dice = rng_.Below(4);
    if (dice == 0) process->file_failure = SingleFailure(rng_, 100, full);
    if (dice == 1) process->sorter_failure = SingleFailure(rng_, 40, full);
    if (dice > 1)
      process->call_failure = SingleFailure(rng_, 24, absl::UnavailableError("injected"));
  }

  // Only the last use of the work file may fail without ending the command.
  void ExpectFailureReported(const CliProcess& process, const absl::Status& status) {
    const bool must_fail = process.sorter_failure.struck() || process.call_failure.struck();
    ExpectStatus(status.ok() ? !must_fail : absl::StrContains(status.message(), "injected"), status,
                 must_fail ? "the injected error" : "success");
  }

  void MeetFailure() {
    if (!copy_is_known_) return;
    console_.Note("one call of an import fails");
    WriteSource(rng_.Below(4));
    SetConditions(rng_.Chance(1, 3));
    CliProcess process;
    DrawFailure(&process);
    neo4j::CopyReport report;
    const absl::Status status = RunImport(&process, &file_, &report);
    ExpectFailureReported(process, status);
    was_interrupted_ = true;
    if (status.ok()) return ExpectPass(report, std::exchange(copy_, ReadCopy()));
    ExpectUnfinished(process);
  }

  void ExpectUnfinished(const CliProcess& process) {
    if (process.has_sent_finish) {
      copy_is_known_ = false;
    } else if (copy_is_known_) {
      ExpectRows(copy_, ReadCopy(), "an unfinished pass is visible");
    }
  }

  void Interrupt() {
    console_.Note("interrupt an import");
    was_interrupted_ = true;
    SetConditions(rng_.Chance(1, 2));
    CliProcess process;
    if (rng_.Chance(1, 2)) {
      process.calls_left = rng_.Below(uint64_t{2} << rng_.Below(4));
    } else {
      process.reads_left = rng_.Below(uint64_t{32} << rng_.Below(3));
    }
    neo4j::CopyReport report;
    const absl::Status status = RunImport(&process, &file_, &report);
    ExpectStatus(status.ok() || absl::IsCancelled(status), status, "an interruption");
    ExpectUnfinished(process);
    if (rng_.Chance(1, 6))
      migrate::AbortImport(operator_.AdminCall(), rng_.Next() | 1).IgnoreError();
    if (file_.size() == 0 || rng_.Chance(2, 3)) return;
    const uint64_t place = rng_.Below(file_.size());
    if (rng_.Chance(1, 2)) return file_.bytes().resize(place);
    file_.bytes()[place] ^= 1;
  }

  // A second command, on another machine, stores a newer state in part or wholly while the first
  // one has found its changes and not yet begun to store them.
  void MeetRival() {
    if (!copy_is_known_) return;
    console_.Note("two imports at once");
    SetConditions(/*has_writers=*/false);
    WriteSource(1);
    CliProcess process, rival{.calls_left = rng_.Below(6)};
    process.before_begin = [&] {
      const auto on_read = server_.conditions().on_read;
      WriteSource(6);
      env::MemoryWorkFile file;
      neo4j::CopyReport report;
      RunImport(&rival, &file, &report).IgnoreError();
      server_.conditions().on_read = on_read;
    };
    neo4j::CopyReport report;
    const absl::Status status = RunImport(&process, &file_, &report);
    ExpectStatus(status.ok() || absl::IsFailedPrecondition(status), status, "success or a refusal");
    copy_is_known_ = !rival.has_sent_finish && (status.ok() || !process.has_sent_finish);
    if (status.ok()) ExpectPass(report, std::exchange(copy_, ReadCopy()));
  }

  void OfferForeignValue() {
    console_.Note("import a value that GraphDB cannot store");
    SetConditions(/*has_writers=*/false);
    file_.bytes().clear();
    server_.graph().SetForeignValue(true);
    ExpectRefusal("node 5000: its property `v` has the type VECTOR");
    server_.graph().SetForeignValue(false);
  }

  void OfferForeignIndex() {
    console_.Note("import an index that GraphDB lacks");
    server_.conditions() = {.has_foreign_index = true};
    ExpectRefusal("cannot copy the definition", /*skipped=*/{});
  }

  // Requires a new cluster.
  void MeetOtherImport() {
    console_.Note("another import is unfinished");
    v1::ImportRequest request;
    request.set_run(1);
    const bool of_rows = rng_.Chance(1, 2);
    v1::ImportBegin& begin = of_rows ? *request.mutable_begin_rows() : *request.mutable_begin();
    begin.set_rows_name("rows");
    begin.set_source_cluster(std::string(32, 'c'));
    begin.set_snapshot_id(std::string(32, 'c'));
    begin.set_to_timestamp(1);
    const absl::Status begun = migrate::CallImport(operator_.AdminCall(), request).status();
    ExpectStatus(begun.ok(), begun, "success");
    ExpectRefusal("another import");
    migrate::AbortImport(operator_.AdminCall(), 3).IgnoreError();
  }

  void ChangeDatabase() {
    console_.Note("the address leads to another database");
    server_.conditions() = {.connections_max =
                                copy_.empty() || !copy_is_known_ ? 1 : rng_.Below(3)};
    ExpectRefusal("another");
  }

  void ExpectRefusal(absl::string_view text,
                     std::vector<std::string> skipped = CliProcess().skipped) {
    CliProcess process{.skipped = std::move(skipped)};
    neo4j::CopyReport report;
    const absl::Status status = RunImport(&process, &file_, &report);
    ExpectStatus(absl::IsFailedPrecondition(status) && absl::StrContains(status.message(), text),
                 status, text);
    if (copy_is_known_) ExpectRows(copy_, ReadRows(), "a refused pass has changed the cluster");
  }

  void Compare() {
    if (!copy_is_known_) return;
    console_.Note("diff");
    SetConditions(/*has_writers=*/false);
    CliProcess process;
    absl::StatusOr<neo4j::Source> source = Connect(&process);
    DeferredWork threads(rng_);
    env::MemoryWorkFile file;
    FaultyWorkFile faulty_file(file, process.file_failure);
    if (rng_.Chance(1, 3)) DrawFailure(&process);
    const absl::StatusOr<neo4j::SourceComparison> result = neo4j::CompareWithSource(
        &source.value(), std::bind_front(&Neo4jTrial::Call, this, &process), process.skipped,
        DrawOptions(&process, &threads, &faulty_file), /*listed_max=*/3);
    ExpectFailureReported(process, result.status());
    if (!result.ok()) return;
    const ElementRows rows = server_.graph().Rows();
    console_.Expect(result->source_was_unchanged, "diff has seen writes on a quiet source");
    console_.ExpectEqual("the number of elements that only the copy has",
                         CountMissing(copy_, rows, /*or_differ=*/false),
                         result->graphs.only_in_target);
    console_.ExpectEqual("the number of elements that the copy lacks or has in another form",
                         CountMissing(rows, copy_, /*or_differ=*/true),
                         result->graphs.only_in_source + result->graphs.changed);
    console_.ExpectEqual("the number of compared elements",
                         rows.size() + result->graphs.only_in_target,
                         result->graphs.nodes + result->graphs.relationships);
    ExpectDefinitions(result->graphs.indexes);
  }

  void ExpectDefinitions(const migrate::IndexDifferences& found) {
    std::set<std::string> of_source = DefinitionsOfSource();
    std::set<std::string> of_copy = DefinitionsOfCopy();
    const size_t in_both =
        std::erase_if(of_source, [&](const std::string& name) { return of_copy.erase(name) > 0; });
    const auto name = [](std::string* out, const graph::IndexDefinition& one) {
      *out += Titled(one.name, one.is_constraint());
    };
    const std::string expected = absl::StrCat(absl::StrJoin(of_source, " "), " <", in_both, "> ",
                                              absl::StrJoin(of_copy, " "));
    const std::string observed =
        absl::StrCat(absl::StrJoin(found.only_in_source, " ", name), " <", found.in_both, "> ",
                     absl::StrJoin(found.only_in_target, " ", name));
    console_.Expect(
        expected == observed,
        absl::StrCat("diff reports the definitions {", observed, "}, not {", expected, "}"),
        WithValues(expected, observed));
  }

  // The copy takes writes, gives out none of its ids again, and is no longer a target.
  void WriteAfterwards() {
    if (copy_.empty()) return;
    console_.Note("write to the copy");
    const bool leaves_trace = rng_.Chance(1, 2);
    console_.Insist(console_.Complete(CypherCommand("CREATE (n:New)-[:NEW]->(n)")));
    if (!leaves_trace)
      console_.Insist(console_.Complete(CypherCommand("MATCH (n:New) DETACH DELETE n")));
    const ElementRows before = std::exchange(copy_, ReadRows());
    console_.ExpectEqual("the number of copied elements that a write has replaced", 0,
                         CountMissing(before, copy_, /*or_differ=*/true));
    if (rng_.Chance(1, 2)) WriteSource(1);
    ExpectRefusal("writes of its own");
  }

  bool ExpectStatus(bool holds, const absl::Status& status, absl::string_view expected) {
    return console_.Expect(holds, "a command must not end with " + status.ToString(),
                           WithValues(std::string(expected), status.ToString()));
  }

  void ExpectRows(const ElementRows& expected, const ElementRows& observed,
                  absl::string_view complaint) {
    const auto only_in = [](const ElementRows& these, const ElementRows& others) {
      for (const auto& [key, row] : these) {
        if (!others.contains(key) || others.at(key) != row) return key + row;
      }
      return std::string("no other row");
    };
    if (expected == observed) return;
    console_.Expect(false, complaint,
                    WithValues(only_in(expected, observed), only_in(observed, expected)));
  }

  v1::QueryRows Query(const std::string& text) {
    return console_.Insist(CypherCommand(text)).rows();
  }

  ElementRows ReadRows() {
    ElementRows rows;
    for (const char* text : {"MATCH (n) RETURN id(n), labels(n), properties(n)",
                             "MATCH (b) WITH b MATCH (b)<-[r]-(a) "
                             "RETURN id(r), type(r), id(a), id(b), properties(r)"}) {
      const v1::QueryRows result = Query(text);
      for (const v1::Row& row : result.rows()) {
        AddElementRow({row.values().begin(), row.values().end()}, &rows);
      }
    }
    return rows;
  }

  std::set<std::string> Names(const std::string& text) {
    std::set<std::string> names;
    const v1::QueryRows result = Query(text);
    for (const v1::Row& row : result.rows()) names.insert(row.values(0).string_value());
    return names;
  }

  // A name stands for one index or one constraint. A pass that is not final may have copied only
  // the index of a constraint that was being dropped.
  static std::string Titled(const std::string& name, bool is_constraint) {
    return name + (is_constraint ? ":constraint" : ":index");
  }

  std::set<std::string> DefinitionsOfSource() {
    std::set<std::string> titles;
    for (const auto& one : server_.graph().definitions()) {
      titles.insert(Titled(one.name, one.is_constraint));
    }
    return titles;
  }

  std::set<std::string> DefinitionsOfCopy() {
    const std::set<std::string> constraints = Names("SHOW CONSTRAINTS YIELD name");
    std::set<std::string> names = Names("SHOW INDEXES YIELD name, type WHERE type <> 'LOOKUP'");
    names.insert(constraints.begin(), constraints.end());
    std::set<std::string> titles;
    for (const std::string& name : names) titles.insert(Titled(name, constraints.contains(name)));
    return titles;
  }

  // Only the batch API reads the records that find a relationship by its id.
  void ExpectRelationshipsById() {
    const v1::QueryRows ids = Query("MATCH ()-[r]->() RETURN id(r)");
    if (ids.rows().empty()) return;
    v1::ClientRequest request;
    for (const v1::Row& row : ids.rows()) {
      request.mutable_batch()->add_ops()->mutable_get_edge()->set_id(
          static_cast<uint64_t>(row.values(0).int_value()));
    }
    const v1::ClientResponse response = console_.Insist(request);
    for (const v1::ElementResult& result : response.batch().results()) {
      console_.Expect(result.has_edge(), "a relationship cannot be found by its id");
    }
  }

  // Also checks the graph against the source's past, and against its own constraints.
  ElementRows ReadCopy() {
    ElementRows rows = ReadRows();
    for (const auto& [key, row] : rows) {
      if (server_.graph().HasHad(key, row)) continue;
      console_.Expect(false, absl::StrCat("the source has never had ", key, row));
    }
    ExpectRelationshipsById();
    const std::set<std::string> names = Names("SHOW CONSTRAINTS YIELD name");
    constexpr std::pair<const char*, const char*> kViolations[] = {
        {"has_v", "MATCH (n:P) WHERE n.v IS NULL RETURN n"},
        {"node_key",
         "MATCH (n:P) WITH n.k + 0 AS k, count(*) AS c WHERE c > 1 AND k >= 0 RETURN k"},
        {"link_key",
         "MATCH ()-[r:P]->() WITH r.k + 0 AS k, count(*) AS c WHERE c > 1 AND k >= 0 RETURN k"}};
    for (const auto& [name, text] : kViolations) {
      console_.Expect(!names.contains(name) || Query(text).rows().empty(),
                      absl::StrCat("the copy violates its constraint ", name));
    }
    return rows;
  }

  Console console_;
  Operator operator_;
  Random& rng_ = console_.rng();
  Neo4jServer server_{rng_};
  env::MemoryWorkFile file_;
  Duration slept_;  // the source has no clock, so the cluster need not run meanwhile
  bool was_interrupted_ = false;
  ElementRows copy_;           // what the cluster last showed
  bool copy_is_known_ = true;  // false while an interrupted pass may yet become visible
};

void TryOn(Deployment& cluster) {
  const auto ready = [&cluster] { return cluster.observer(Side::kCluster).versions().Switched(); };
  if (!cluster.Form() || !cluster.Poll("the newest cluster version", ready)) return;
  Neo4jTrial(cluster).Run();
  cluster.EndFaults();
  if (!cluster.ended()) cluster.CheckReplicas(Side::kCluster);
}

}  // namespace

bool TryNeo4jCopy(Deployment& deployment, const ProgramFactory& factory) {
  const RunOptions& run = deployment.outside().options();
  Random parts(StreamSeed(run.seed, "neo4j.parts", 0));
  for (const auto trial :
       {&TryPackStream, &TryNeo4jDefinitions, &TryNeo4jConnections, &TryNeo4jPasses}) {
    if (!deployment.Check(Side::kCluster, trial(parts))) return false;
  }
  Deployment::Setup setup{SideClusterOptions(run, "copied"), factory};
  if (StreamSeed(run.seed, "neo4j.nodes", 0) % 3 == 0) setup.options.nodes = 3;
  setup.options.knobs.sends_runs = StreamSeed(run.seed, "neo4j.runs", 0) % 4 != 0;
  std::erase(setup.options.buggify, "client.seems_gone");  // the trial ends its clients itself
  return RunSideTrial(deployment, "copied", "import", [&]() -> SideResult {
    const auto cluster = std::make_unique<Deployment>(run.seed, std::nullopt, setup, RunTrace());
    TryOn(*cluster);
    return {std::nullopt, cluster->SoFar()};
  });
}

}  // namespace graphdb::sim
