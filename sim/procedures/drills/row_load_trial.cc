// The bulk load of a CSV import (rule M9). Whatever happens to the client or the nodes, a reader
// sees all rows or none, and the database accepts writes once the load has ended or is aborted.
// A load that yields lets every write succeed, whenever that arrives (rule M10).
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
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
#include "core/migrate/transfer/row_load.h"
#include "sim/model/batches.h"
#include "sim/procedures/drills/bad_loads.h"
#include "sim/procedures/drills/console.h"
#include "sim/procedures/drills/copy_trials.h"
#include "sim/procedures/drills/deferred_work.h"

namespace graphdb::sim {
namespace {

using RowOutcome = migrate::RowLoadResult::Outcome;
using IntegerTable = std::vector<std::vector<int64_t>>;

constexpr int64_t kRowsOfAKindMax = 12;
constexpr uint64_t kFirstRowId = uint64_t{1} << 40;
constexpr uint64_t kUninterrupted = UINT64_MAX;
constexpr uint32_t kWriteTimeoutMs = 5000;

// The input of one load, and the model of its result.
struct RowFile {
  static RowFile Draw(Random& rng) {
    RowFile file{.fingerprint = {rng.Next(), rng.Next()}};
    const int64_t count = rng.Between(2, kRowsOfAKindMax);
    for (int64_t key = 0; key < count; ++key) file.nodes.push_back({key});
    for (int64_t tag = rng.Between(0, kRowsOfAKindMax); tag > 0; --tag) {
      file.links.push_back({rng.Between(0, count - 1), rng.Between(0, count - 1), tag});
    }
    return file;
  }

  v1::BatchRequest Batch() const {
    v1::BatchRequest batch;
    for (size_t i = 0; i < nodes.size(); ++i) {
      AddCreateNode(&batch, kFirstRowId + i, "Row", "k", nodes[i][0]);
    }
    for (const std::vector<int64_t>& link : links) {
      AddCreateEdge(&batch, kFirstRowId + static_cast<uint64_t>(link[0]),
                    kFirstRowId + static_cast<uint64_t>(link[1]), "LINK", link[2]);
    }
    return batch;
  }

  absl::Status AddTo(migrate::RowLoad* load) const {
    const v1::BatchRequest batch = Batch();
    migrate::EncodedRows rows;
    rows.file = "rows.csv";
    uint64_t line = 0;
    uint64_t link = 0;
    for (const v1::ElementOp& op : batch.ops()) {
      if (op.has_create_edge()) ++link;
      GRAPHDB_RETURN_IF_ERROR(load->encoder().Add(op, RelationshipId(link), ++line, &rows));
    }
    GRAPHDB_RETURN_IF_ERROR(load->Add(rows));
    return load->Sort();
  }

  Hash128 fingerprint = {};
  IntegerTable nodes = {};  // key
  IntegerTable links = {};  // the keys of the start and the end, and a tag
};

std::string SortedText(IntegerTable table) {
  std::sort(table.begin(), table.end());
  std::string text;
  for (const auto& row : table) absl::StrAppend(&text, "(", absl::StrJoin(row, " "), ")");
  return text.empty() ? "no rows" : text;
}

class RowLoadTrial {
 public:
  explicit RowLoadTrial(Deployment& cluster)
      : console_(cluster, "import"), operator_(cluster), writer_(cluster) {}

  void Run() {
    if (unique_) ChangeSchema("CREATE CONSTRAINT FOR (n:Row) REQUIRE n.k IS UNIQUE");
    if (rng_.Chance(1, 3)) ChangeSchema("CREATE INDEX FOR ()-[r:LINK]-() ON (r.tag)");
    if (unique_) OfferDuplicate();
    if (rng_.Chance(2, 3)) OfferBadLoads(console_, operator_.AdminCall());
    for (uint64_t left = rng_.Below(3); left > 0 && !finish_sent_; --left) Interrupt();
    for (uint64_t left = rng_.Below(4); left > 0 && !finish_sent_; --left) FenceALoad();
    if (rng_.Chance(3, 4)) {
      console_.Note("load the rows to their end");
      ExpectOutcome(Load(file_, kUninterrupted), RowOutcome::kLoaded);
      GRAPHDB_COVER("run.rows_loaded");
    } else if (Abort() || !finish_sent_) {
      file_ = RowFile();
    }
    ExpectGraph(file_);
    WriteAfterwards();
  }

  void RunBesideWrites() {
    yields_ = true;
    if (unique_) ChangeSchema("CREATE CONSTRAINT FOR (n:Row) REQUIRE n.k IS UNIQUE");
    const bool interrupted = rng_.Chance(1, 3);
    if (interrupted) {
      console_.Note("interrupt a load that yields");
      Load(file_, 1 + rng_.Below(8));
      if (rng_.Chance(1, 4)) AbortAndAbandon();
    }
    console_.Note("write beside a load that yields");
    calls_before_writes_ = interrupted ? 0 : rng_.Below(6);
    if (interrupted) AwaitWrites();
    const migrate::RowLoadResult result = Load(file_, kUninterrupted);
    AwaitWrites();
    if (result.outcome != RowOutcome::kLoaded) {
      ExpectOutcome(result, RowOutcome::kDeclined);
      ExpectGraph(RowFile());
      // The run may have lowered the limits of a transaction.
      console_.Note("continue in transactions");
      const v1::BatchRequest rows = file_.Batch();
      for (const v1::ElementOp& row : rows.ops()) {
        v1::ClientRequest request;
        *request.mutable_batch()->add_ops() = row;
        console_.Insist(console_.Complete(request));
      }
    }
    ExpectTable("MATCH (n:Guest) RETURN count(n)", {{guests_}});
    ExpectGraph(file_);
  }

 private:
  void ChangeSchema(const std::string& statement) {
    console_.Insist(console_.Complete(CypherCommand(statement)));
  }

  void AbortAndAbandon() {
    aborted_ = true;
    v1::AdminRequest request;
    request.mutable_import()->set_run(rng_.Next() | 1);
    request.mutable_import()->set_abort_run(IdentityOf(file_).run());
    console_.Abandon(AdminCommand(request));
    console_.RunFor(Duration::Seconds(1));
  }

  // Several clients write through any nodes, at about the same time.
  void StartWrites() {
    if (!std::exchange(calls_before_writes_, std::nullopt).has_value()) return;
    for (int64_t i = rng_.Between(1, 3); i > 0; --i) {
      // After a change of the schema, the load begins again, and a late abort could end it.
      const int64_t kind = rng_.Between(aborted_ ? 1 : 0, 4);
      const std::string text =
          kind == 0 ? absl::StrCat("CREATE INDEX IF NOT EXISTS FOR (n:Guest) ON (n.p", i, ")")
                    : absl::StrCat(kind < 3 ? "CREATE" : "MERGE", " (:Guest {i: ", i, "})");
      if (kind != 0) ++guests_;
      v1::ClientRequest request = console_.Complete(CypherCommand(text));
      request.set_timeout_ms(kWriteTimeoutMs);
      const Console::Pending write =
          writes_.emplace_back(std::make_shared<std::optional<CallResult>>());
      const NodeId gateway = console_.DrawNode();
      const Duration delay =
          Duration::Microseconds(rng_.Between(0, int64_t{100} << rng_.Below(10)));
      writer_.After(delay, [this, request, write, gateway] {
        writer_.AskThen(request,
                        {.gateway = [gateway] { return gateway; }, .limit = Console::kPatience},
                        [write](CallResult result) { *write = std::move(result); });
      });
    }
  }

  void AwaitWrites() {
    StartWrites();
    for (const Console::Pending& write : writes_) {
      const bool ended =
          console_.RunUntil(Console::kPatience / 4, [&write] { return write->has_value(); });
      if (!console_.Expect(ended, "a write did not get past a load that yields")) return;
      console_.ExpectAnswer(Succeeded(**write), "a load that yields made a write fail", **write,
                            "success");
    }
  }

  void OfferDuplicate() {
    console_.Note("load a row that violates a constraint");
    RowFile bad = RowFile::Draw(rng_);
    bad.nodes.push_back(console_.Pick(bad.nodes));
    const absl::Status status = Load(bad, kUninterrupted).status;
    const std::string place = absl::StrCat("rows.csv: line ", bad.nodes.size(), ":");
    console_.Expect(absl::StartsWith(status.message(), place), "a duplicate was not reported",
                    WithValues(place, status.ToString()));
    ExpectGraph(RowFile());
  }

  void Interrupt() {
    console_.Note("interrupt a load");
    const migrate::RowLoadResult result = Load(file_, 1 + rng_.Below(8));
    if (finish_sent_) return;
    ExpectOutcome(result, RowOutcome::kUnfinished);
    ExpectGraph(RowFile());
    console_.ExpectRefusal(console_.Complete(CypherCommand("CREATE ()")), v1::WRITES_DISABLED, "");
    const RowFile other = RowFile::Draw(rng_);
    ExpectOutcome(Load(other, kUninterrupted), RowOutcome::kDeclined);
    if (rng_.Chance(1, 2)) return;
    console_.Expect(Abort(), "an abort did not find the unfinished load");
    if (rng_.Chance(1, 2)) file_ = other;
  }

  // Once `readonly enable` has answered, the graph stays as it is (rule M2).
  void FenceALoad() {
    console_.Note("readonly enable during a load");
    const auto behind_fence = std::make_shared<std::optional<CallResult>>();
    const v1::ClientRequest count = CypherCommand("MATCH (n) RETURN count(n)");
    const Duration lead = Duration::Microseconds(rng_.Between(0, int64_t{100} << rng_.Below(10)));
    const bool races = rng_.Chance(1, 2);
    before_finish_ = [&] {
      writer_.AskThen(AdminCommand("read_only { enable: true }"), {},
                      [this, count, behind_fence](const CallResult&) {
                        writer_.AskThen(count, {}, [behind_fence](CallResult result) {
                          *behind_fence = std::move(result);
                        });
                      });
      console_.RunUntil(races ? lead : Console::kPatience,
                        [&] { return behind_fence->has_value(); });
    };
    // A load that the fence refuses is removed.
    if (absl::IsFailedPrecondition(Load(file_, kUninterrupted).status)) finish_sent_ = false;
    if (std::exchange(before_finish_, nullptr) != nullptr) return;
    if (!console_.RunUntil(Console::kPatience, [&] { return behind_fence->has_value(); })) return;
    const v1::ClientResponse later = console_.Insist(count);
    console_.ExpectAnswer(
        later.rows().SerializeAsString() == (*behind_fence)->response.rows().SerializeAsString(),
        "rows have appeared in a read-only database", **behind_fence);
    console_.Insist(AdminCommand("read_only { enable: false }"));
  }

  // Returns whether it has removed a load.
  bool Abort() {
    console_.Note("import --abort");
    calls_left_ = kUninterrupted;
    const absl::StatusOr<bool> removed =
        migrate::AbortLoad(call_, IdentityOf(file_).run(), rng_.Next() | 1);
    console_.Expect(removed.ok(), "an abort failed", WithValues("OK", removed.status().ToString()));
    return removed.value_or(false);
  }

  migrate::RowsIdentity IdentityOf(const RowFile& file) const {
    return {"rows", file.fingerprint, file.links.size(), yields_};
  }

  // The client ends during the request after the first `calls`.
  migrate::RowLoadResult Load(const RowFile& file, uint64_t calls) {
    const absl::StatusOr<v1::LoadTarget> target = migrate::InspectLoadTarget(operator_.AdminCall());
    if (!target.ok()) return {RowOutcome::kFailed, target.status()};
    const uint64_t batch = uint64_t{3} << rng_.Below(3);
    migrate::RowLoad load(call_, IdentityOf(file), target->constraints(),
                          {.new_sorter = [] { return std::make_unique<env::MemorySorter>(); },
                           .background = threads_.background(),
                           .second_call = call_,
                           .first_batch_versions = batch,
                           .batch_versions_max = 2 * batch});
    if (absl::Status added = file.AddTo(&load); !added.ok()) return {RowOutcome::kFailed, added};
    calls_left_ = calls;
    return load.Store();
  }

  absl::StatusOr<v1::AdminResponse> Call(const v1::AdminRequest& request) {
    finish_sent_ = finish_sent_ || request.import().has_finish();
    if (request.import().has_finish() && before_finish_) std::exchange(before_finish_, nullptr)();
    if (calls_before_writes_.has_value() && (*calls_before_writes_)-- == 0) StartWrites();
    const v1::ImportBatch& batch = request.import().batch();
    sent_.emplace(batch.versions_before(), batch.versions_done());
    if (calls_left_-- == 0) {
      console_.Abandon(AdminCommand(request));
      return absl::CancelledError("the client has ended");
    }
    uint64_t events = rng_.Chance(1, 6) ? rng_.Below(uint64_t{8} << rng_.Below(6)) : kUninterrupted;
    uint64_t lead = rng_.Chance(3, 4) ? rng_.Below(uint64_t{4} << rng_.Below(6)) : kUninterrupted;
    const auto strike = [&](uint32_t, NodeId) {
      if (events-- == 0) Strike();
      if (lead-- == 0) threads_.RunOne();
    };
    auto answer = operator_.AdminCall({.after_event = strike})(request);
    if (answer.ok() && request.import().has_batch()) ExpectNoGap(answer->import());
    return answer;
  }

  // A later run skips what the cluster says that it has.
  void ExpectNoGap(const v1::ImportProgress& progress) {
    uint64_t sent = 0;
    for (const auto& [first, end] : sent_) sent = first <= sent ? std::max(sent, end) : sent;
    console_.Expect(progress.versions_done() <= sent,
                    "the cluster counts versions that it has not received",
                    WithValues(AtMost(sent), absl::StrCat(progress.versions_done())));
  }

  void Strike() {
    const NodeId node = console_.DrawNode();
    if (rng_.Chance(2, 3)) return console_.Reboot(node);
    console_.Strike(FaultKind::kFullDisk, node, Duration::Milliseconds(rng_.Between(1, 300)));
  }

  void ExpectOutcome(const migrate::RowLoadResult& result, RowOutcome expected) {
    constexpr const char* kNames[] = {"loaded", "declined", "failed", "unfinished"};
    const std::string observed =
        absl::StrCat(kNames[static_cast<int>(result.outcome)], ": ", result.status.ToString());
    console_.Expect(result.outcome == expected, "a load must not end as " + observed,
                    WithValues(kNames[static_cast<int>(expected)], observed));
  }

  void ExpectTable(const std::string& query, const IntegerTable& table) {
    const v1::ClientResponse response = console_.Insist(CypherCommand(query));
    IntegerTable found;
    for (const v1::Row& row : response.rows().rows()) {
      std::vector<int64_t>& values = found.emplace_back();
      for (const v1::Value& value : row.values()) values.push_back(value.int_value());
    }
    const std::string expected = SortedText(table);
    const std::string observed = SortedText(std::move(found));
    console_.Expect(observed == expected,
                    absl::StrCat(query, " gives ", observed, " instead of ", expected),
                    WithValues(expected, observed));
  }

  void ExpectGraph(const RowFile& file) {
    ExpectTable(
        yields_ ? "MATCH (n) WHERE NOT n:Guest RETURN count(n)" : "MATCH (n) RETURN count(n)",
        {{static_cast<int64_t>(file.nodes.size())}});
    ExpectTable("MATCH (n:Row) WHERE n.k >= 0 RETURN n.k", file.nodes);
    ExpectTable("MATCH (a)-[r:LINK]->(b) WHERE r.tag > 0 RETURN a.k, b.k, r.tag", file.links);
    ExpectTable("MATCH (b) WITH b MATCH (b)<-[r]-(a) RETURN a.k, b.k, r.tag", file.links);
  }

  void WriteAfterwards() {
    console_.Note("write after the load");
    console_.Insist(
        console_.Complete(CypherCommand("MERGE (n:Row {k: 1}) CREATE (n)-[:NEW]->(n)")));
    ExpectTable("MATCH (n:Row {k: 1}) RETURN count(n)", {{1}});
    ExpectTable("MATCH ()-[r]->() RETURN count(DISTINCT id(r))",
                {{static_cast<int64_t>(file_.links.size()) + 1}});
  }

  Console console_;
  Operator operator_;
  Operator writer_;
  Random& rng_ = console_.rng();
  const migrate::AdminCall call_ = [this](const v1::AdminRequest& one) { return Call(one); };
  const bool unique_ = rng_.Chance(1, 2);
  RowFile file_ = RowFile::Draw(rng_);
  uint64_t calls_left_ = kUninterrupted;
  bool finish_sent_ = false;  // the rows may be visible from then on
  std::function<void()> before_finish_;
  DeferredWork threads_{rng_};
  std::set<std::pair<uint64_t, uint64_t>> sent_;  // ranges of versions
  bool yields_ = false;
  bool aborted_ = false;
  std::optional<uint64_t> calls_before_writes_;  // unset unless writes are still to begin
  std::vector<Console::Pending> writes_;
  int64_t guests_ = 0;  // the nodes that those writes create
};

}  // namespace

bool TryRowLoads(Deployment& cluster) {
  if (!cluster.Form()) return false;
  RowLoadTrial(cluster).Run();
  cluster.EndFaults();
  return !cluster.ended() && cluster.CheckReplicas(Side::kCluster);
}

bool TryYieldingLoad(Deployment& cluster) {
  const auto ready = [&cluster] { return cluster.observer(Side::kCluster).versions().Switched(); };
  if (!cluster.Form() || !cluster.Poll("the newest cluster version", ready)) return false;
  RowLoadTrial(cluster).RunBesideWrites();
  cluster.EndFaults();
  return !cluster.ended() && cluster.CheckReplicas(Side::kCluster);
}

}  // namespace graphdb::sim
