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
  LedgerCommand(Console& console, std::function<bool()> before)
      : console_(console), before_(std::move(before)) {}

  absl::StatusOr<v1::ClientResponse> Batch(v1::BatchRequest batch) const override {
    v1::ClientRequest request;
    *request.mutable_batch() = std::move(batch);
    return Send(std::move(request));
  }
  absl::StatusOr<std::vector<v1::Row>> Read(const std::string& query) const override {
    GRAPHDB_ASSIGN_OR_RETURN(const v1::ClientResponse response, Send(CypherCommand(query)));
    return std::vector<v1::Row>(response.rows().rows().begin(), response.rows().rows().end());
  }
  v1::ErrorReason ReasonOf(const absl::Status& status) const override {
    return status.ok() ? v1::ErrorReason() : reason_;
  }

 private:
  absl::StatusOr<v1::ClientResponse> Send(v1::ClientRequest request) const {
    request = console_.Complete(std::move(request));
    reason_ = v1::ErrorReason();
    if (!before_()) {
      console_.Abandon(request);
      return absl::AbortedError("the command has been killed");
    }
    CallResult result = console_.Settle(request);
    if (Succeeded(result)) return std::move(result.response);
    reason_ = result.response.error().reason();
    return absl::UnknownError(result.response.error().message());
  }

  Console& console_;
  const std::function<bool()> before_;
  mutable v1::ErrorReason reason_ = v1::ErrorReason();  // of the last request
};

class LedgerTrial {
 public:
  explicit LedgerTrial(Deployment& cluster) : console_(cluster, "import") {}

  void Run() {
    if (console_.world().options().version >= kImportIdsVersion && rng_.Chance(2, 3)) CopyARow();
    console_.Insist(console_.Complete(
        CypherCommand(absl::StrCat("UNWIND range(1, ", kCustomers, ") AS i CREATE (:Customer)"))));
    console_.Insist(console_.Complete(CypherCommand("MATCH (n:Row) DELETE n")));
    if (rng_.Chance(2, 3)) MeetStrangers();
    if (rng_.Chance(1, 3)) RunOvertaken();
    for (uint64_t left = 1 + rng_.Below(3); left > 0; --left) RunDisturbed();
    const LedgerCommand calm(console_, [] { return true; });
    const absl::StatusOr<ImportState> state = ledger_.Read(calm);
    if (state.ok() && state->phase == ImportState::Phase::kBeingRemoved) {
      ExpectOk(Abort(calm));
      ExpectCount("MATCH (n) WHERE NOT n:Customer RETURN count(n)", 0);
    }
    for (int repeat = 0; repeat < 2; ++repeat) {
      console_.Note("import the files to their end");
      ExpectOk(Import(calm));
      ExpectCount("MATCH (n) WHERE NOT n:Customer RETURN count(n)", rows_);
      ExpectCount("MATCH (:Row)-[r:LINK]->(:Row) RETURN count(r)", rows_);
    }
    ExpectCount("MATCH (n:Customer) RETURN count(n)", kCustomers);
    GRAPHDB_COVER("run.rows_imported_in_batches");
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

  // An equal command runs from its start to its end between two early requests of this one.
  void RunOvertaken() {
    console_.Note("import the files twice at once");
    const LedgerCommand quick(console_, [] { return true; });
    uint64_t lead = rng_.Chance(3, 4) ? 1 : 2;
    const LedgerCommand slow(console_, [&] {
      if (lead-- == 0) ExpectOk(Import(quick));
      return true;
    });
    Import(slow).IgnoreError();
    ExpectCount("MATCH (n) WHERE NOT n:Customer RETURN count(n)", rows_);
  }

  // NOLINTBEGIN(misc-no-recursion): the second command is not overtaken.
  // The command may be killed, and a second one may run between two of its requests.
  void RunDisturbed(bool nested = false) {
    const bool aborts = rng_.Chance(1, 4);
    const uint64_t calls = aborts ? 6 : 2 * rows_ + 3;
    uint64_t until_killed = rng_.Chance(1, 2) ? rng_.Below(calls) : kNever;
    uint64_t until_overtaken =
        !nested && rng_.Chance(2, 3) ? rng_.Below(rng_.Chance(1, 2) ? 2 : calls) : kNever;
    const LedgerCommand command(console_, [&] {
      if (until_overtaken-- == 0) RunDisturbed(/*nested=*/true);
      return until_killed-- != 0;
    });
    console_.Note(aborts ? "import --abort" : "import the files");
    const absl::Status status = aborts ? Abort(command) : Import(command);
    if (!status.ok() || aborts) return;
    ExpectCount("MATCH (:Row)-[r:LINK]->(:Row) RETURN count(r)", rows_);
  }
  // NOLINTEND(misc-no-recursion)

  // A database continues above the largest id of the snapshot that it is made from (rule M10).
  void CopyARow() {
    console_.Note("import a snapshot with a row of the same files");
    snapshot::SnapshotHeader header;
    header.cluster = std::string(32, 'c');
    header.snapshot_id = std::string(32, 'a');
    header.to_seq = Timestamp(1);
    graph::Node row;
    row.id = ElementId(ledger_.first_id() + rng_.Below(rows_));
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

  // A database of an earlier release may have given the ids of the ledger to clients' nodes.
  void MeetStrangers() {
    console_.Note("other nodes have the ids of the ledger");
    v1::BatchRequest strangers;
    for (uint64_t i = 0; i <= migrate::kLanes; ++i) {
      AddCreateNode(&strangers, ledger_.first_id() + rows_ + i, "Stranger", "k", 0);
    }
    const LedgerCommand calm(console_, [] { return true; });
    ExpectOk(calm.Batch(strangers).status());
    console_.Expect(!Import(calm).ok(), "an import has taken other nodes for its ledger");
    ExpectCount("MATCH (n:Stranger) WHERE size(keys(n)) = 1 DELETE n RETURN count(*)",
                migrate::kLanes + 1);
  }

  void ExpectOk(const absl::Status& status) {
    console_.Expect(status.ok(), "a command failed: " + status.ToString());
  }

  void ExpectCount(const std::string& query, uint64_t expected) {
    const v1::ClientResponse answer = console_.Insist(console_.Complete(CypherCommand(query)));
    if (!console_.ok()) return;
    console_.ExpectEqual(query, expected,
                         static_cast<uint64_t>(answer.rows().rows(0).values(0).int_value()));
  }

  Console console_;
  Random& rng_ = console_.rng();
  const uint64_t rows_ = 2 + rng_.Below(5);
  const Ledger ledger_{Hash128{rng_.Next(), rng_.Next()}, rows_, "rows", {"rows.csv"}};
};

}  // namespace

bool TryBatchedImport(Deployment& cluster) {
  const auto ready = [&cluster] { return cluster.observer(Side::kCluster).versions().Switched(); };
  if (!cluster.Form() || !cluster.Poll("the newest cluster version", ready)) return false;
  LedgerTrial(cluster).Run();
  cluster.EndFaults();
  return !cluster.ended() && cluster.CheckReplicas(Side::kCluster);
}

}  // namespace graphdb::sim
