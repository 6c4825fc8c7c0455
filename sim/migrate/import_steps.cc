#include "sim/migrate/import_steps.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/migrate/snapshot_reader.h"
#include "core/migrate/transfer/importer.h"

namespace graphdb::sim {
namespace {

// Long enough for a shard with a short retention to collect old versions.
constexpr Duration kLongInterruption = Duration::Seconds(4);
constexpr Duration kShortInterruption = Duration::Milliseconds(50);

}  // namespace

ImportSteps::ImportSteps(const MigrationPlan& plan, Database& cluster, MigrationResult& result)
    : plan_(plan),
      cluster_(cluster),
      stage_(cluster.stage()),
      result_(result),
      readers_(stage_.world(), plan) {}

bool ImportSteps::Import(const MigrationFile& file, const LedgerGraph& earlier) {
  stage_.Begin(file.delta ? "import of a delta" : "import of a snapshot", plan_.import_faults);
  readers_.Start(earlier, file.graph);
  if (!ImportDamaged(file, earlier)) return false;
  for (size_t i = 0;; ++i) {  // ends with the plan's interruptions
    Command command{.bytes = file.bytes, .probes_writes = i == 0};
    if (i < plan_.import_stops.size()) command.stop_after = plan_.import_stops[i];
    const std::optional<absl::Status> status = Run(command);
    if (!status) return false;
    if (status->ok()) break;
    if (!absl::IsCancelled(*status)) {
      return stage_.Fail("import", absl::StrCat("a valid file was refused: ", status->ToString()));
    }
    ++result_.imports_interrupted;
    if (!stage_.For(plan_.retention_periods != 0 ? kLongInterruption : kShortInterruption)) {
      return false;
    }
    if (plan_.import_abort && !Abort(earlier)) return false;
  }
  readers_.Stop();
  if (!stage_.Until("the last reads of an import", [&] { return readers_.idle(); })) return false;
  result_.reads_during_imports = readers_.reads();
  return stage_.Check(readers_.violation()) && cluster_.CheckDigests(file.graph, "after an import");
}

// The importer streams the file, so it may have sent most of it before it finds the damage.
bool ImportSteps::ImportDamaged(const MigrationFile& file, const LedgerGraph& earlier) {
  const std::string damaged = Damaged(plan_, file.bytes);
  if (damaged == file.bytes) return true;
  const std::optional<absl::Status> status = Run({.bytes = damaged});
  if (!status) return false;
  if (status->ok()) return stage_.Fail("import", "a damaged copy was imported");
  result_.way = MigrationResult::Way::kRerun;
  result_.refused_for = "damaged copy";
  return Abort(earlier);
}

bool ImportSteps::Abort(const LedgerGraph& earlier) {
  stage_.Begin("import --abort");
  const absl::Status status = migrate::AbortImport(cluster_.admin_call(), ++runs_).status();
  if (!status.ok()) {
    return stage_.Fail("import", absl::StrCat("the abort failed: ", status.ToString()));
  }
  return stage_.Check(readers_.violation()) &&
         cluster_.CheckDigests(earlier, "after an aborted import");
}

std::optional<absl::Status> ImportSteps::Offer(const std::string& bytes) {
  return Run({.bytes = bytes});
}

std::optional<absl::Status> ImportSteps::Repair(const MigrationFile& file) {
  return Run({.bytes = file.bytes, .repair_to_digest = file.digest});
}

std::optional<absl::Status> ImportSteps::Run(const Command& command) {
  uint32_t requests = 0;
  const migrate::AdminCall send = cluster_.admin_call();
  const auto call = [&](v1::AdminRequest request) -> absl::StatusOr<v1::AdminResponse> {
    if (requests++ == command.stop_after) return absl::CancelledError("interrupted");
    const bool begins = request.import().has_begin() || request.import().has_begin_with_indexes();
    if (request.import().has_finish()) readers_.AllowNext();
    absl::StatusOr<v1::AdminResponse> response = send(std::move(request));
    const bool running = response.ok() && !response->import().done();
    if (begins && running && command.probes_writes &&
        !cluster_.CheckRefusesWrites("during an import")) {
      return absl::CancelledError("the run has ended");
    }
    return response;
  };
  migrate::Importer importer(call, {.run = ++runs_,
                                    .repair_to_digest = command.repair_to_digest,
                                    .batch_elements = static_cast<int>(plan_.batch)});
  migrate::SnapshotReader reader(&importer);
  absl::Status status = reader.Feed(command.bytes);
  if (status.ok()) status = reader.Finish().status();
  if (stage_.ended()) return std::nullopt;
  return importer.cluster_error().ok() ? status : importer.cluster_error();
}

}  // namespace graphdb::sim
