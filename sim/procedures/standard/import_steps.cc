#include "sim/procedures/standard/import_steps.h"

#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/env/memory_sorter.h"
#include "core/migrate/transfer/importer.h"
#include "core/snapshot/snapshot_reader.h"

namespace graphdb::sim {
namespace {

// Long enough for a shard with a short retention to collect old versions.
constexpr Duration kLongInterruption = Duration::Seconds(4);
constexpr Duration kShortInterruption = Duration::Milliseconds(50);
constexpr uint64_t kBatchEventsMax = 40;

// The cluster decides whether an import is sorted; see the knob `runs`.
migrate::SortOptions TinySortedBatches(uint64_t batch) {
  constexpr size_t kBytesPerElement = 256;
  return {.new_sorter = [] { return std::make_unique<env::MemorySorter>(); },
          .first_batch_versions = batch,
          .batch_versions_max = 3 * batch,
          .batch_bytes = kBytesPerElement * batch};
}

}  // namespace

ImportSteps::ImportSteps(const MigrationPlan& plan, Database& cluster, MigrationResult& result)
    : plan_(plan), cluster_(cluster), result_(result), readers_(cluster_.world(), plan) {}

bool ImportSteps::Import(const MigrationFile& file, const MigrationFile& earlier,
                         const MigrationFile* abandoned) {
  cluster_.Begin(file.delta ? "import of a delta" : "import of a snapshot", plan_.import_faults);
  readers_.Start(earlier.graph, file.graph);
  if (!ImportDamaged(file, earlier)) return false;
  if (abandoned != nullptr && !Abandon(*abandoned, earlier)) return false;
  for (size_t i = 0;; ++i) {  // ends with the plan's interruptions
    Command command{.bytes = file.bytes, .probes_writes = i == 0};
    if (i < plan_.import_stops.size()) command.stop_after = plan_.import_stops[i];
    const std::optional<absl::Status> status = Continue(file, command);
    if (!status) return false;
    if (status->ok()) break;
    if (!cluster_.For(plan_.retention_periods != 0 ? kLongInterruption : kShortInterruption)) {
      return false;
    }
    if (plan_.abandon_commands && unfinished_) {
      cluster_.Abandon(absl::StrCat("import { abort: true run: ", ++runs_, " }"));
      unfinished_ = {.file_id = file.id, .exact = false, .maybe_aborted = true};
    }
    if (plan_.import_abort && !Abort(earlier)) return false;
  }
  if (const std::string why = tally_.WhyReportIsWrong(report_, file, earlier); !why.empty()) {
    return cluster_.Check(
        Violation{"import", "the report of an import is wrong: " + why,
                  WithValues("a report of the file through " + TimestampText(file.to), why)});
  }
  readers_.Stop();
  if (!cluster_.Until("the last reads of an import", [&] { return readers_.idle(); })) return false;
  result_.reads_during_imports = readers_.reads();
  // An abort after the end must find nothing to undo.
  if (plan_.inspect) return Abort(file);
  return cluster_.Check(readers_.violation()) &&
         cluster_.CheckDigests(file.graph, "after an import");
}

std::optional<absl::Status> ImportSteps::Continue(const MigrationFile& file,
                                                  const Command& command) {
  const uint64_t repeats = cluster_.repeats();
  std::optional<absl::Status> status = Run(command);
  if (!status) return std::nullopt;
  if (!status->ok() && !absl::IsCancelled(*status)) {
    cluster_.Check(Mismatch("import", "a valid file was refused", "OK", status->ToString()));
    return std::nullopt;
  }
  if (!status->ok()) ++result_.imports_interrupted;
  if (!report_.begun) return status;
  tally_.repeated = unfinished_.has_value() || cluster_.repeats() != repeats;
  const Unfinished left =
      unfinished_ && unfinished_->file_id == file.id ? *unfinished_ : Unfinished();
  if (left.exact ? tally_.resumed_at != left.stored : tally_.resumed_at < left.stored) {
    cluster_.Check(Mismatch("import", "the record after which an import resumes",
                            left.exact ? absl::StrCat(left.stored) : AtLeast(left.stored),
                            tally_.resumed_at));
    return std::nullopt;
  }
  unfinished_ = {file.id, tally_.stored, left.exact && command.crash_after == 0};
  if (status->ok()) unfinished_.reset();
  return status;
}

// While the import is unfinished, files that cannot complete it are refused.
bool ImportSteps::Abandon(const MigrationFile& file, const MigrationFile& earlier) {
  Random random(StreamSeed(plan_.seed, "migration.abandon", runs_));
  const Command command{.bytes = file.bytes,
                        .stop_after = plan_.import_switch,
                        .crash_after = 1 + random.Below(kBatchEventsMax)};
  if (!Continue(file, command) || !cluster_.CheckRefuses(BadImportSteps(runs_, file))) return false;
  cluster_.Begin("other files during an unfinished import");
  return ExpectRefusal(FromAnotherSource(file), "a file of another source", "--abort` first") &&
         (earlier.bytes.empty() ||
          ExpectRefusal(earlier.bytes, "an older file", "is unfinished")) &&
         cluster_.CheckRefusesWrites("during an unfinished import");
}

bool ImportSteps::ExpectRefusal(const std::string& bytes, absl::string_view what,
                                absl::string_view advice) {
  const std::optional<absl::Status> status = Offer(bytes);
  if (!status) return false;
  ++result_.wrong_files_refused;
  return (absl::IsFailedPrecondition(*status) && absl::StrContains(status->message(), advice)) ||
         cluster_.Check(
             Mismatch("import", absl::StrCat("an unfinished import was resumed with ", what),
                      absl::StrCat("FAILED_PRECONDITION with '", advice, "'"), status->ToString()));
}

// The importer streams the file, so it may have sent most of it before it finds the damage.
bool ImportSteps::ImportDamaged(const MigrationFile& file, const MigrationFile& earlier) {
  const std::string damaged = Damaged(plan_, file.bytes);
  if (damaged == file.bytes) return true;
  const std::optional<absl::Status> status = Run({.bytes = damaged});
  if (!status) return false;
  if (status->ok()) {
    return cluster_.Check(
        Violation{"import", "a damaged copy was imported", WithValues("an error", "OK")});
  }
  if (report_.begun) unfinished_ = Unfinished();
  result_.way = MigrationResult::Way::kRerun;
  result_.refused_for = "damaged copy";
  return Abort(earlier);
}

bool ImportSteps::Abort(const MigrationFile& earlier) {
  cluster_.Begin("import --abort");
  const absl::StatusOr<v1::ImportProgress> progress =
      migrate::AbortImport(cluster_.admin_call(), ++runs_);
  if (!progress.ok()) {
    return cluster_.Check(
        Violation{"import", absl::StrCat("the abort failed: ", progress.status().ToString()),
                  WithValues("OK", progress.status().ToString())});
  }
  const bool known = !unfinished_ || !unfinished_->maybe_aborted;
  const bool needed = std::exchange(unfinished_, std::nullopt).has_value();
  if ((known && progress->done() != needed) || progress->through() != earlier.to.value()) {
    return cluster_.Check(Mismatch(
        "import", "the report of an abort",
        absl::StrCat(needed ? "done" : "not done", ", through timestamp ", earlier.to.value()),
        progress->ShortDebugString()));
  }
  return cluster_.Check(readers_.violation()) &&
         cluster_.CheckDigests(earlier.graph, "after `import --abort`") &&
         cluster_.CheckReads(earlier.graph, "after `import --abort`");
}

std::optional<absl::Status> ImportSteps::Offer(const std::string& bytes) {
  return Run({.bytes = bytes});
}

std::optional<absl::Status> ImportSteps::Repair(const MigrationFile& file) {
  return Run({.bytes = file.bytes, .repair_to_digest = file.digest});
}

std::optional<absl::Status> ImportSteps::Run(const Command& command) {
  uint32_t requests = 0;
  tally_ = {};
  const migrate::AdminCall send = cluster_.admin_call();
  const auto call = [&](const v1::AdminRequest& request) -> absl::StatusOr<v1::AdminResponse> {
    const bool crashes = command.crash_after != 0;
    if (requests++ == command.stop_after || (crashes && request.import().has_finish())) {
      if (crashes && request.import().has_batch())
        cluster_.CrashDuring(request, command.crash_after);
      return absl::CancelledError("interrupted");
    }
    const bool begins = request.import().has_begin() || request.import().has_begin_with_indexes();
    if (request.import().has_finish()) readers_.AllowNext();
    absl::StatusOr<v1::AdminResponse> response = send(request);
    if (response.ok()) tally_.Add(request.import(), response->import());
    const bool running = response.ok() && !response->import().done();
    if (begins && running && command.probes_writes &&
        !cluster_.CheckRefusesWrites("during an import")) {
      return absl::CancelledError("the run has ended");
    }
    return response;
  };
  migrate::Importer importer(call, {.run = ++runs_,
                                    .repair_to_digest = command.repair_to_digest,
                                    .batch_elements = static_cast<int>(plan_.batch),
                                    .sort = TinySortedBatches(plan_.batch)});
  snapshot::SnapshotReader reader(&importer);
  absl::Status status = reader.Feed(command.bytes);
  if (status.ok()) status = reader.Finish().status();
  report_ = importer.report();
  if (cluster_.ended()) return std::nullopt;
  return importer.cluster_error().ok() ? status : importer.cluster_error();
}

}  // namespace graphdb::sim
