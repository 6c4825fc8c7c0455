// A CSV import in batches (rule M11). Its commands are interrupted, repeated, overtaken by a second
// command and aborted. In the end each row exists exactly once, and no other node is lost.
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "core/migrate/transfer/import_ledger.h"
#include "core/migrate/transfer/importer.h"
#include "core/snapshot/snapshot_reader.h"
#include "core/snapshot/snapshot_writer.h"
#include "sim/model/batches.h"
#include "sim/procedures/drills/console.h"
#include "sim/procedures/drills/copy_trials.h"
#include "sim/procedures/drills/ledger_store.h"

namespace graphdb::sim {
namespace {

using migrate::ImportState;
using migrate::Ledger;

constexpr uint64_t kNever = UINT64_MAX;
constexpr uint64_t kCustomers = 8;
constexpr uint32_t kImportIdsVersion = 11;

// One run of the CLI. It calls `before` ahead of each request, and ends if that returns false.
class LedgerCommand final : public migrate::LedgerClient {
 public:
  LedgerCommand(LedgerStore& store, std::function<bool()> before)
      : store_(store), before_(std::move(before)) {}

  absl::StatusOr<v1::ClientResponse> Batch(v1::BatchRequest batch) const override {
    v1::ClientRequest request;
    *request.mutable_batch() = std::move(batch);
    return Send(request);
  }
  absl::StatusOr<std::vector<v1::Row>> Read(const std::string& query) const override {
    GRAPHDB_ASSIGN_OR_RETURN(const v1::ClientResponse response, Send(CypherCommand(query)));
    return std::vector<v1::Row>(response.rows().rows().begin(), response.rows().rows().end());
  }
  v1::ErrorReason ReasonOf(const absl::Status& status) const override {
    return status.ok() ? v1::ErrorReason() : reason_;
  }

 private:
  absl::StatusOr<v1::ClientResponse> Send(const v1::ClientRequest& request) const {
    reason_ = v1::ErrorReason();
    if (!before_()) {
      store_.Abandon(request);
      return absl::AbortedError("the command has been killed");
    }
    v1::ClientResponse response = store_.Settle(request);
    if (response.error().code() == 0) return response;
    reason_ = response.error().reason();
    return absl::UnknownError(response.error().message());
  }

  LedgerStore& store_;
  const std::function<bool()> before_;
  mutable v1::ErrorReason reason_ = v1::ErrorReason();  // of the last request
};

class ClusterLedgerStore final : public LedgerStore {
 public:
  explicit ClusterLedgerStore(Console& console) : console_(console) {}

  v1::ClientResponse Settle(const v1::ClientRequest& request) override {
    CallResult result = console_.Settle(console_.Complete(request));
    if (!Answered(result)) {
      result.response.mutable_error()->set_code(static_cast<int32_t>(absl::StatusCode::kUnknown));
    }
    return std::move(result.response);
  }
  void Abandon(const v1::ClientRequest& request) override {
    console_.Abandon(console_.Complete(request));
  }
  void AwaitAbandoned() override { console_.RunFor(Duration::Seconds(1)); }
  uint64_t CountNodes() override { return Count("MATCH (n) WHERE NOT n:Customer RETURN count(n)"); }
  uint64_t CountRelationships() override {
    return Count("MATCH (:Row)-[r:LINK]->(:Row) RETURN count(r)");
  }
  void Note(const std::string& step) override { console_.Note(step); }
  void Expect(bool holds, const std::string& complaint) override {
    console_.Expect(holds, complaint);
  }

  uint64_t Count(const std::string& query) {
    const v1::ClientResponse answer = console_.Insist(console_.Complete(CypherCommand(query)));
    return console_.ok() ? static_cast<uint64_t>(answer.rows().rows(0).values(0).int_value()) : 0;
  }

  // A database continues above the largest id of the snapshot that it is made from (rule M10).
  void CopyARow(uint64_t id) {
    console_.Note("import a snapshot with a row of the same files");
    snapshot::SnapshotHeader header;
    header.cluster = std::string(32, 'c');
    header.snapshot_id = std::string(32, 'a');
    header.to_seq = Timestamp(1);
    graph::Node row;
    row.id = ElementId(id);
    row.labels = {"Row"};
    snapshot::SnapshotWriter writer(header);
    ExpectOk(writer.Add(row, header.to_seq));
    writer.Finish();
    Operator terminal(console_.deployment());
    const migrate::AdminCall call = terminal.AdminCall({});
    migrate::Importer importer(call, {.run = 1});
    snapshot::SnapshotReader reader(&importer);
    ExpectOk(reader.Feed(writer.TakeOutput()));
    ExpectOk(reader.Finish().status());
  }

 private:
  Console& console_;
};

class LedgerTrial {
 public:
  LedgerTrial(LedgerStore& store, Random& rng) : store_(store), rng_(rng) {}

  uint64_t DrawRow() { return ledger_.first_id() + rng_.Below(rows_); }

  void Run() {
    if (rng_.Chance(2, 3)) MeetStrangers();
    if (rng_.Chance(1, 4)) MeetRefusals();
    if (rng_.Chance(1, 4)) RunOvertaken();
    for (uint64_t left = 1 + rng_.Below(4); left > 0; --left) RunDisturbed();
    store_.AwaitAbandoned();
    const LedgerCommand calm(store_, [] { return true; });
    const ImportState::Phase phase = ledger_.Read(calm).value_or(ImportState()).phase;
    if (phase == ImportState::Phase::kBeingRemoved ||
        (phase == ImportState::Phase::kUnfinished && rng_.Chance(1, 2))) {
      store_.Note("import --abort to its end");
      store_.ExpectOk(Abort(calm));
      ExpectGraph(0, 0);
    }
    for (int repeat = 0; repeat < 2; ++repeat) {
      store_.Note("import the files to their end");
      store_.ExpectOk(Import(calm));
      ExpectGraph(rows_, rows_);
    }
    store_.Note("import the files after a row was deleted");
    v1::BatchRequest deletion;
    AddDeleteNode(&deletion, DrawRow(), /*detach=*/true);
    store_.ExpectOk(calm.Batch(deletion).status());
    store_.Expect(absl::IsFailedPrecondition(Import(calm)), "a changed import was not refused");
    ExpectGraph(rows_ - 1, rows_ - 2);
  }

 private:
  // Each row is a batch. The relationships form a ring.
  v1::BatchRequest BatchOf(uint64_t number) const {
    v1::BatchRequest batch;
    const uint64_t first = ledger_.first_id();
    if (number < rows_) {
      AddCreateNode(&batch, first + number, "Row", "k", static_cast<int64_t>(number));
    } else {
      AddCreateEdge(&batch, first + number % rows_, first + (number + 1) % rows_, "LINK", 1);
    }
    return batch;
  }

  absl::Status Import(const LedgerCommand& command) const {
    GRAPHDB_ASSIGN_OR_RETURN(const ImportState state,
                             ledger_.Open(command, [] { return absl::OkStatus(); }));
    if (state.phase == ImportState::Phase::kFinished) return absl::OkStatus();
    for (uint64_t number = 0; number < 2 * rows_; ++number) {
      if (state.Has(number)) continue;
      GRAPHDB_RETURN_IF_ERROR(ledger_.Commit(number, BatchOf(number), command));
    }
    return ledger_.Finish(command);
  }

  static absl::Status Abort(const LedgerCommand& command) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::vector<Ledger> found, Ledger::FindUnfinished(command));
    for (const Ledger& ledger : found) GRAPHDB_RETURN_IF_ERROR(ledger.Remove(command));
    return absl::OkStatus();
  }

  void MeetRefusals() {
    store_.Note("an import may not begin, and then has a batch that is refused");
    const LedgerCommand calm(store_, [] { return true; });
    absl::Status refusal = absl::PermissionDeniedError("not now");
    store_.Expect(ledger_.Open(calm, [&refusal] { return refusal; }).status() == refusal,
                  "an import has begun without consent");
    ExpectGraph(0, 0);
    store_.ExpectOk(ledger_.Open(calm, [] { return absl::OkStatus(); }).status());
    store_.Expect(absl::IsUnknown(ledger_.Commit(0, BatchOf(rows_), calm)),
                  "the refusal of a relationship without its nodes is not passed on");
    store_.ExpectOk(Abort(calm));
    ExpectGraph(0, 0);
  }

  // An equal command runs from its start to its end between two early requests of this one.
  void RunOvertaken() {
    store_.Note("import the files twice at once");
    const LedgerCommand quick(store_, [] { return true; });
    uint64_t lead = rng_.Chance(3, 4) ? 1 : 2;
    const LedgerCommand slow(store_, [&] {
      if (lead-- == 0) store_.ExpectOk(Import(quick));
      return true;
    });
    Import(slow).IgnoreError();
    ExpectGraph(rows_, rows_);
  }

  // NOLINTBEGIN(misc-no-recursion): the second command is not overtaken.
  // The command may be killed, and a second one may run between two of its requests.
  void RunDisturbed(bool nested = false) {
    const bool aborts = rng_.Chance(1, 3);
    const uint64_t calls = aborts ? 9 : 2 * rows_ + 3;
    uint64_t until_killed = rng_.Chance(1, 2) ? rng_.Below(calls) : kNever;
    uint64_t until_overtaken =
        !nested && rng_.Chance(2, 3) ? rng_.Below(rng_.Chance(1, 2) ? 2 : calls) : kNever;
    if (!nested && rng_.Chance(1, 6)) until_overtaken = aborts ? 1 : calls - 1;
    const LedgerCommand command(store_, [&] {
      if (until_overtaken-- == 0) RunDisturbed(/*nested=*/true);
      return until_killed-- != 0;
    });
    store_.Note(aborts ? "import --abort" : "import the files");
    const absl::Status status = aborts ? Abort(command) : Import(command);
    // Nothing removes an import that has succeeded.
    finished_ = finished_ || (status.ok() && !aborts);
    if (finished_) ExpectGraph(rows_, rows_);
  }
  // NOLINTEND(misc-no-recursion)

  // A database of an earlier release may have given the ids of the ledger to clients' nodes.
  void MeetStrangers() {
    store_.Note("other nodes have the ids of the ledger");
    v1::BatchRequest strangers;
    for (uint64_t i = 0; i <= migrate::kLanes; ++i) {
      AddCreateNode(&strangers, ledger_.first_id() + rows_ + i, "Stranger", "k", 0);
    }
    const LedgerCommand calm(store_, [] { return true; });
    store_.ExpectOk(calm.Batch(strangers).status());
    store_.Expect(!Import(calm).ok(), "an import has taken other nodes for its ledger");
    v1::BatchRequest removal;
    for (const v1::ElementOp& op : strangers.ops()) {
      AddGetNode(&removal, op.create_node().id());
      AddDeleteNode(&removal, op.create_node().id(), /*detach=*/false);
    }
    const absl::StatusOr<v1::ClientResponse> removed = calm.Batch(removal);
    store_.ExpectOk(removed.status());
    for (int i = 0; removed.ok() && i < removal.ops_size(); i += 2) {
      store_.Expect(ResultAt(removed->batch(), i).node().properties().entries_size() == 1,
                    "an import has changed another node");
    }
  }

  void ExpectGraph(uint64_t nodes, uint64_t relationships) {
    const auto text = [](uint64_t of_nodes, uint64_t of_relationships) {
      return absl::StrCat(of_nodes, " nodes and ", of_relationships, " relationships");
    };
    const uint64_t found_nodes = store_.CountNodes();
    const std::string found = text(found_nodes, store_.CountRelationships());
    const std::string due = text(nodes, relationships);
    store_.Expect(found == due, absl::StrCat("the import has left ", found, ", expected ", due));
  }

  LedgerStore& store_;
  Random& rng_;
  const uint64_t rows_ = 2 + rng_.Below(5);
  const Ledger ledger_{Hash128{rng_.Next(), rng_.Next()}, rows_, "rows", {"rows.csv"}};
  bool finished_ = false;
};

}  // namespace

MaybeViolation TryLedgers(int imports, Random& rng) {
  for (int i = 0; i < imports; ++i) {
    MemoryLedgerStore store(rng);
    LedgerTrial(store, rng).Run();
    if (store.violation()) return store.violation();
  }
  return std::nullopt;
}

bool TryBatchedImport(Deployment& cluster) {
  const auto ready = [&cluster] { return cluster.observer(Side::kCluster).versions().Switched(); };
  if (!cluster.Form() || !cluster.Poll("the newest cluster version", ready)) return false;
  Console console(cluster, "import");
  ClusterLedgerStore store(console);
  LedgerTrial trial(store, console.rng());
  if (console.world().options().version >= kImportIdsVersion && console.rng().Chance(2, 3)) {
    store.CopyARow(trial.DrawRow());
  }
  console.Insist(console.Complete(
      CypherCommand(absl::StrCat("UNWIND range(1, ", kCustomers, ") AS i CREATE (:Customer)"))));
  console.Insist(console.Complete(CypherCommand("MATCH (n:Row) DELETE n")));
  trial.Run();
  console.ExpectEqual("the other nodes", kCustomers,
                      store.Count("MATCH (n:Customer) RETURN count(n)"));
  GRAPHDB_COVER("run.rows_imported_in_batches");
  cluster.EndFaults();
  return !cluster.ended() && cluster.CheckReplicas(Side::kCluster);
}

}  // namespace graphdb::sim
