#include "core/migrate/neo4j/copy.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/schema_rules.h"
#include "core/migrate/neo4j/change_finder.h"
#include "core/migrate/neo4j/first_copy.h"
#include "core/migrate/transfer/importer.h"
#include "core/migrate/transfer/row_load.h"
#include "core/snapshot/external_source.h"

namespace graphdb::migrate::neo4j {
namespace {

// A pass deletes at the first of its timestamps, and writes at the second. A relationship may thus
// take the id of one that the same pass deletes.
constexpr uint64_t kTimestampsPerPass = 2;
constexpr uint64_t kFirstTimestamps = 1'000'000;
constexpr int kStatusReadsMax = 300;
constexpr Duration kStatusReadPause = Duration::Milliseconds(100);

absl::Status OtherCommandError() {
  return absl::FailedPreconditionError(
      "another `import` command has changed the copy; run this one again");
}

absl::StatusOr<std::vector<graph::IndexDefinition>> DefinitionsToCopy(
    Source* source, const std::vector<std::string>& skipped) {
  GRAPHDB_ASSIGN_OR_RETURN(Definitions definitions, source->ReadDefinitions(skipped));
  if (!definitions.unsupported.empty()) {
    const Definitions::Unsupported& first = definitions.unsupported.front();
    return absl::FailedPreconditionError(
        absl::StrCat("cannot copy the definition `", first.name, "`: ", first.reason,
                     "; drop it in Neo4j, or leave it out with --skip"));
  }
  return std::move(definitions.supported);
}

absl::Status NodeIsBehindError() {
  return absl::UnavailableError("the node that answers is behind the rest of the cluster");
}

// The status of a node may be behind, so it is compared with the meta group's answer to the abort
// of an import that does not exist.
absl::StatusOr<v1::CopyOrigin> OriginOf(const AdminCall& cluster, uint64_t unused_run,
                                        const PassOptions& options) {
  v1::ImportRequest abort;
  abort.set_run(unused_run);
  abort.set_abort_run(unused_run);
  v1::AdminRequest status;
  status.mutable_cluster_status();
  for (int attempt = 0; attempt < kStatusReadsMax; ++attempt) {
    GRAPHDB_ASSIGN_OR_RETURN(const v1::ImportProgress current, CallImport(cluster, abort));
    GRAPHDB_ASSIGN_OR_RETURN(const v1::AdminResponse answer, cluster(status));
    const v1::CopyOrigin& origin = answer.cluster_status().origin();
    if (origin.through() == current.through()) return origin;
    options.sleep(kStatusReadPause);
  }
  return NodeIsBehindError();
}

struct ClusterState {
  v1::LoadTarget target;
  v1::CopyOrigin origin;
};

// Only the status names the source of an unfinished import, so it must already know of that import.
absl::StatusOr<ClusterState> StateOf(const AdminCall& cluster, uint64_t unused_run,
                                     const PassOptions& options) {
  for (int attempt = 0; attempt < kStatusReadsMax; ++attempt) {
    ClusterState state;
    GRAPHDB_ASSIGN_OR_RETURN(state.target, InspectLoadTarget(cluster));
    GRAPHDB_ASSIGN_OR_RETURN(state.origin, OriginOf(cluster, unused_run, options));
    const bool lacks_source = state.target.run() != 0 && state.target.rows_name().empty() &&
                              !state.origin.importing() &&
                              !GRAPHDB_MUTANT("rule-M12.status-has-the-import");
    if (!lacks_source) return state;
    options.sleep(kStatusReadPause);
  }
  return NodeIsBehindError();
}

absl::StatusOr<bool> IsEmpty(const AdminCall& cluster) {
  GraphScan scan(cluster, {});
  GRAPHDB_RETURN_IF_ERROR(scan.Open(0));
  const absl::StatusOr<const v1::StoredElement*> node = scan.Peek();
  scan.Close();
  if (!node.ok()) return node.status();
  return *node == nullptr;
}

class CopyPass {
 public:
  CopyPass(Source* source, const AdminCall& cluster, const PassOptions& options, CopyReport* report)
      : source_(*source), cluster_(cluster), options_(options), report_(*report) {}

  absl::Status Run(const std::vector<std::string>& skipped) {
    GRAPHDB_RETURN_IF_ERROR(InspectCluster());
    GRAPHDB_RETURN_IF_ERROR(pass_.Begin(base_, report_.is_first));
    GRAPHDB_ASSIGN_OR_RETURN(report_.definitions, DefinitionsToCopy(&source_, skipped));
    has_read_ = true;
    GRAPHDB_RETURN_IF_ERROR(report_.is_first ? CopyAll() : CopyChanges());
    report_.unfinished = false;
    report_.totals = pass_.totals();
    // The pass is stored, so a source that no longer answers is no reason to fail.
    const absl::StatusOr<bool> unchanged = pass_.SourceIsUnchanged();
    report_.is_final = unchanged.value_or(false);
    report_.last_check = unchanged.status();
    // Without the sums, the next pass scans the cluster.
    pass_.End(base_, *sums_).IgnoreError();
    return absl::OkStatus();
  }

  // An import that cannot be continued must not keep the cluster from taking writes, and its pages
  // would meet the same refusal again.
  void CleanUpAfter(const absl::Status& error) {
    const bool is_lasting = !IsTransient(error);
    if (is_lasting && has_begun_ && AbortLoad(cluster_, run_, run_ + 2).ok()) {
      report_.unfinished = false;
    }
    report_.has_pages =
        pass_.Abandon(/*keeps_pages=*/!is_lasting || !has_read_ || report_.unfinished);
  }

 private:
  // Refuses a cluster before the source is read. The cluster decides again when the import begins.
  absl::Status InspectCluster() {
    GRAPHDB_ASSIGN_OR_RETURN(ClusterState state, StateOf(cluster_, run_, options_));
    const v1::LoadTarget& target = state.target;
    v1::CopyOrigin& origin = state.origin;
    const auto is_ours = [&] { return origin.cluster_id() == source_.identity().id; };
    const bool of_other_source = target.run() != 0 && !origin.cluster_id().empty() && !is_ours();
    if (of_other_source || !target.rows_name().empty()) {
      return absl::FailedPreconditionError(
          "another import into the cluster is unfinished; finish it, or remove it with "
          "`graphdb-cli import --abort`");
    }
    interrupted_run_ = target.run();
    interrupted_snapshot_ = origin.snapshot_id();
    report_.unfinished = interrupted_run_ != 0;
    report_.is_first = true;
    if (interrupted_run_ != 0) {
      if (origin.through() == 0) return absl::OkStatus();  // this pass may continue it
      GRAPHDB_RETURN_IF_ERROR(AbortInterrupted());
      // The last request of the interrupted command may have come first.
      GRAPHDB_ASSIGN_OR_RETURN(origin, OriginOf(cluster_, run_, options_));
    }
    if (is_ours()) base_ = origin.through();
    GRAPHDB_ASSIGN_OR_RETURN(report_.is_first, IsEmpty(cluster_));
    if (report_.is_first) return absl::OkStatus();
    if (is_ours()) return CheckNoOwnWrites();
    return absl::FailedPreconditionError(
        absl::StrCat(snapshot::IsExternalSource(origin.cluster_id())
                         ? "the cluster is a copy of another Neo4j database"
                         : "the cluster has data of its own, which the import would overwrite",
                     "; import into a new cluster"));
  }

  // What an interrupted pass has stored is invisible, so no comparison could correct it.
  absl::Status AbortInterrupted() {
    if (interrupted_run_ == 0) return absl::OkStatus();
    GRAPHDB_COVER("migrate.neo4j_interrupted_pass_removed");
    GRAPHDB_RETURN_IF_ERROR(
        AbortLoad(cluster_, std::exchange(interrupted_run_, 0), run_ + 4).status());
    report_.unfinished = false;
    return absl::OkStatus();
  }

  // The cluster checks a delta that it already has like any other, and then ignores it.
  absl::Status CheckNoOwnWrites() {
    if (GRAPHDB_MUTANT("rule-M12.no-own-writes")) return absl::OkStatus();
    snapshot::SnapshotHeader header = DeltaHeader();
    header.to_seq = header.from_seq;
    Importer importer(cluster_, {.run = run_});
    const absl::Status status = importer.OnHeader(header);
    has_begun_ = importer.report().begun;
    return has_begun_ ? OtherCommandError() : status;
  }

  snapshot::SnapshotHeader DeltaHeader() const {
    snapshot::SnapshotHeader header;
    header.cluster = source_.identity().id;
    header.snapshot_id = Hash128{run_, base_}.ToHex();
    header.delta = true;
    header.from_seq = Timestamp(base_);
    header.to_seq = Timestamp(base_ + kTimestampsPerPass);
    header.indexes = report_.definitions;
    return header;
  }

  absl::Status CopyAll() {
    snapshot::SnapshotHeader header = DeltaHeader();
    header.delta = false;
    // If an import starts over, its timestamp differs from those of older work files.
    const uint64_t gap = KeyedHash128({}, pass_.bookmark()).low % kFirstTimestamps;
    header.to_seq = Timestamp(base_ + (1 + gap) * kTimestampsPerPass);
    FirstCopy copy(header.to_seq, options_);
    GRAPHDB_RETURN_IF_ERROR(pass_.Read(report_.definitions, &copy));
    GRAPHDB_RETURN_IF_ERROR(copy.Sort());
    header.snapshot_id = copy.snapshot_id();
    if (header.snapshot_id != interrupted_snapshot_) GRAPHDB_RETURN_IF_ERROR(AbortInterrupted());
    v1::ImportRequest request = BeginRequest(header, /*can_sort=*/true);
    request.set_run(run_);
    has_begun_ = report_.unfinished = true;
    GRAPHDB_ASSIGN_OR_RETURN(const v1::ImportProgress begun,
                             CallImport(cluster_, std::move(request)));
    if (begun.done()) return OtherCommandError();
    base_ = header.to_seq.value();
    sums_ = copy.sums();
    if (!begun.sorted()) return CopyAllInBatches();
    report_.written = pass_.totals().elements();
    return copy.Store(cluster_, run_, begun);
  }

  // A cluster that takes no table files first becomes a copy of the empty graph.
  absl::Status CopyAllInBatches() {
    GRAPHDB_COVER("migrate.neo4j_first_copy_in_batches");
    v1::ImportRequest request;
    request.set_run(run_);
    request.mutable_finish()->set_digest(Hash128().ToHex());
    GRAPHDB_RETURN_IF_ERROR(CallImport(cluster_, std::move(request)).status());
    run_ += 8;
    GRAPHDB_RETURN_IF_ERROR(pass_.ForEach([](absl::string_view) { return true; },
                                          [this](absl::string_view key, absl::string_view record) {
                                            return Send(key, record, /*deleted=*/false);
                                          }));
    return EndDelta();
  }

  absl::Status CopyChanges() {
    ChangeFinder finder(cluster_, options_, pass_.BaseSums());
    GRAPHDB_RETURN_IF_ERROR(pass_.Read(report_.definitions, &finder));
    sums_ = finder.source_sums();
    GRAPHDB_RETURN_IF_ERROR(finder.Finish(
        pass_, [this](const v1::StoredElement* source, const v1::StoredElement* target) {
          return source != nullptr ? Send(source->key(), source->record(), /*deleted=*/false)
                                   : Send(target->key(), "", /*deleted=*/true);
        }));
    if (!delta_.has_value()) {
      GRAPHDB_ASSIGN_OR_RETURN(const auto in_force, IndexesOf(cluster_));
      const bool is_current = graph::Without(in_force, report_.definitions).empty() &&
                              graph::Without(report_.definitions, in_force).empty();
      // This shows that the scan and the definitions were those of the base.
      if (is_current) return CheckNoOwnWrites();
    }
    return EndDelta();
  }

  absl::Status BeginDelta() {
    if (delta_.has_value()) return absl::OkStatus();
    has_begun_ = report_.unfinished = true;
    const auto batch = static_cast<int>(
        std::min<uint64_t>(options_.sort.batch_versions_max, ImportOptions().batch_elements));
    delta_.emplace(cluster_, ImportOptions{.run = run_, .batch_elements = batch});
    GRAPHDB_RETURN_IF_ERROR(delta_->OnHeader(DeltaHeader()));
    return delta_->report().begun ? absl::OkStatus() : OtherCommandError();
  }

  absl::Status Send(absl::string_view key, absl::string_view record, bool deleted) {
    GRAPHDB_RETURN_IF_ERROR(BeginDelta());
    CoverId(IdOfKey(key), &ids_);
    ++(deleted ? report_.deleted : report_.written);
    options_.on_progress(Stage::kStoring, report_.written + report_.deleted, 0);
    const bool is_early = deleted && !GRAPHDB_MUTANT("rule-M12.deletes-first");
    return delta_->OnRecord({.key = key,
                             .timestamp = Timestamp(base_ + (is_early ? 1 : kTimestampsPerPass)),
                             .record = record,
                             .deleted = deleted});
  }

  absl::Status EndDelta() {
    GRAPHDB_RETURN_IF_ERROR(BeginDelta());
    snapshot::SnapshotSummary summary;
    summary.ids = ids_;
    base_ += kTimestampsPerPass;
    return delta_->OnEnd(summary);
  }

  Source& source_;
  const AdminCall& cluster_;
  const PassOptions& options_;
  CopyReport& report_;
  SourcePass pass_{&source_, options_};
  uint64_t run_ = options_.random | 1;  // odd, so that no run derived from it is 0
  uint64_t base_ = 0;                   // the timestamp of the copy
  uint64_t interrupted_run_ = 0;
  std::string interrupted_snapshot_;
  bool has_read_ = false;
  bool has_begun_ = false;  // the cluster may know `run_`
  std::optional<Importer> delta_;
  storage::IdFloor ids_;
  std::optional<BucketSums> sums_;  // of the graph that the pass has read
};

}  // namespace

absl::Status CopyGraph(Source* source, const AdminCall& cluster,
                       const std::vector<std::string>& skipped, const PassOptions& options,
                       CopyReport* report) {
  CopyPass pass(source, cluster, options, report);
  absl::Status status = pass.Run(skipped);
  if (!status.ok()) pass.CleanUpAfter(status);
  return status;
}

}  // namespace graphdb::migrate::neo4j
