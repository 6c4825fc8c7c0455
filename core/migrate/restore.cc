#include "core/migrate/restore.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"

namespace graphdb::migrate {
namespace {

using storage::RestoreMarker;
using State = RestoreMarker::State;

constexpr LogIndex kRestoreIndex{1};

std::string Describe(uint64_t nodes, uint64_t edges, absl::string_view digest) {
  return absl::StrCat(nodes, " nodes and ", edges, " relationships with digest ", digest);
}

// No version in an engine with this marker is newer.
Timestamp NewestAllowed(const RestoreMarker& marker) {
  return std::max(marker.to_seq, marker.pending_through);
}

// A delta removes derived data at most, so that an unfinished one loses nothing of its base.
bool KeepsElements(const env::KvBatch& batch) {
  return absl::c_none_of(batch.ops(), [](const env::KvBatch::Op& op) {
    return op.kind == env::KvBatch::Kind::kDeleteRange &&
           absl::c_any_of(kElementTags, [&op](storage::Tag tag) {
             const storage::KeyRange range = storage::LogicalRange(tag, kAllSlots);
             return op.key < range.end && range.begin < op.value;
           });
  });
}

}  // namespace

Restore::Restore(const Ports& ports, Options options, Done done)
    : ports_(ports),
      options_(std::move(options)),
      done_(std::move(done)),
      reader_(this),
      stager_(ports.load) {}

void Restore::Start() { EndIfError(Then(&Restore::Inspect)); }

// ---- Reading the file ----

absl::Status Restore::Inspect() {
  GRAPHDB_ASSIGN_OR_RETURN(folder_, InspectFolder(ports_.engine, options_.force_consistency));
  if (folder_.marker.has_value()) {
    if (folder_.marker->state != State::kComplete) GRAPHDB_COVER("migrate.restore_again");
  } else if (options_.force_consistency && !options_.incremental) {
    folder_.marker = options_.lost_marker;
    marker_lost_ = folder_.marker.has_value() || folder_.has_elements;
  }
  return Then(&Restore::ReadPiece);
}

absl::Status Restore::ReadPiece() {
  const absl::StatusOr<std::string> piece =
      ports_.source.Read(offset_, options_.limits.piece_bytes);
  if (!piece.ok()) {
    const bool again = Retry(piece.status(), [](Restore& self) { return self.ReadPiece(); });
    return again ? absl::OkStatus() : BlameFile(piece.status());
  }
  failed_in_a_row_ = 0;
  if (!piece->empty()) {
    offset_ += piece->size();
    const absl::Status fed = reader_.Feed(*piece);
    GRAPHDB_RETURN_IF_ERROR(sink_error_);
    return fed.ok() ? Then(&Restore::ReadPiece) : BlameFile(fed);
  }
  absl::StatusOr<snapshot::SnapshotSummary> summary = reader_.Finish();
  GRAPHDB_RETURN_IF_ERROR(sink_error_);
  if (!summary.ok()) return BlameFile(summary.status());
  summary->header = file_.header;
  file_ = *std::move(summary);
  if (ports_.changes != nullptr) return Then(&Restore::ReadChanges);
  return options_.incremental ? PlanDelta() : PlanSnapshot();
}

absl::Status Restore::ReadChanges() {
  if (ports_.changes->done()) return PlanSnapshot();
  const absl::Status status = ports_.changes->Next([this](const snapshot::SnapshotRecord& record) {
    const uint64_t id = snapshot::SplitElementKey(record.key).id;
    if (snapshot::RaisesAllocator(id)) file_.ids.Cover(id);
    return OnRecord(record);
  });
  GRAPHDB_RETURN_IF_ERROR(sink_error_);
  if (!status.ok()) {
    const bool again = Retry(status, [](Restore& self) { return self.ReadChanges(); });
    return again ? absl::OkStatus() : BlameFile(status);
  }
  failed_in_a_row_ = 0;
  return Then(&Restore::ReadChanges);
}

absl::Status Restore::OnHeader(const snapshot::SnapshotHeader& of_file) {
  const snapshot::SnapshotHeader& header = file_.header = of_file;
  if (ports_.changes != nullptr) {
    sink_error_ = BlameFile(ports_.changes->Advance(&file_.header));
    GRAPHDB_RETURN_IF_ERROR(sink_error_);
  }
  // What stands in for a lost marker does not know the history.
  if (marker_lost_ && folder_.marker)
    folder_.marker->source_history = snapshot::RecoveredHistory(header);
  sink_error_ = BlameFile(CheckFileKind(header, options_.incremental));
  if (sink_error_.ok()) sink_error_ = AdmitFolder(folder_, header, options_.force_consistency);
  // A full snapshot may take hours to read, so it is refused now. A delta is judged once it is
  // verified, so that a damaged header is not reported as a gap.
  if (sink_error_.ok() && !options_.incremental) {
    sink_error_ = AdmitSnapshot(folder_, header, options_.force_consistency);
  }
  if (!folder_.has_base()) {
    // The changes of a backup add further versions, so those are derived from the engine.
    if (sink_error_.ok() && !options_.incremental && ports_.changes == nullptr &&
        ports_.derived_load != nullptr) {
      derivation_.emplace(MarkerAfterSnapshot(folder_, file_), *ports_.derived_load);
    }
    return sink_error_;
  }
  const Timestamp through = folder_.marker->to_seq;
  if (!options_.incremental) {
    if (!options_.force_consistency) stage_above_ = kMaxTimestamp;
  } else if (!options_.force_consistency || header.to_seq < through) {
    // Writing the older versions again repairs them. That is safe only if the delta also holds
    // every later deletion through the folder's timestamp.
    stage_above_ = through;
  }
  return sink_error_;
}

absl::Status Restore::OnRecord(const snapshot::SnapshotRecord& record) {
  if (record.timestamp <= stage_above_) return absl::OkStatus();
  if (record.deleted && GRAPHDB_MUTANT("rule-M1.restore-tombstones")) return absl::OkStatus();
  const bool own_timestamp = !GRAPHDB_MUTANT("rule-M1.own-timestamp");
  const Timestamp ts = own_timestamp ? record.timestamp : file_.header.to_seq;
  sink_error_ = stager_.Add({record.key, ts, record.deleted, record.record});
  if (sink_error_.ok() && derivation_.has_value() && !record.deleted) {
    sink_error_ = derivation_->Add({record.key, ts, false, record.record});
  }
  return sink_error_;
}

// ---- A full snapshot ----

absl::Status Restore::PlanSnapshot() {
  result_ = MarkerAfterSnapshot(folder_, file_);
  result_.users = WantedUsers();
  if (folder_.has_base() && !options_.force_consistency) {
    if (folder_.marker->digest == result_.digest || ports_.changes != nullptr)
      return SucceedUnchanged();
    return absl::FailedPreconditionError(
        absl::StrCat("the data folder holds snapshot ", result_.snapshot_id,
                     " with another digest than the file; repair it with --force-consistency"));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const env::KvReader* const staged, ports_.load.Seal());
  const absl::Status begun = Compare(*staged, result_, &Restore::StagedSnapshotChecked);
  comparison_->learns_sums = ports_.changes != nullptr;
  return begun;
}

absl::Status Restore::StagedSnapshotChecked(const std::string& difference) {
  if (!difference.empty()) return BlameFile(absl::DataLossError(difference));
  if (marker_lost_) return Repair("the record of its restore was lost");
  if (!folder_.has_base()) return MarkUnfinished();
  const RestoreMarker& base = *folder_.marker;
  if (base.to_seq > result_.to_seq)
    return Compare(ports_.engine, base, &Restore::NewerFolderChecked);
  const bool same = base.to_seq == result_.to_seq && base.digest == result_.digest &&
                    base.id_bound >= result_.id_bound;
  if (same && base.indexes != result_.indexes) return Repair("it held other index definitions");
  if (same) return Compare(ports_.engine, base, &Restore::FolderChecked);
  return Repair(absl::StrCat("it held ", Describe(base.nodes, base.edges, base.digest),
                             " at timestamp ", base.to_seq.value()));
}

// The folder has had deltas applied, or comes from a later snapshot than the file.
absl::Status Restore::NewerFolderChecked(const std::string& difference) {
  if (!difference.empty()) return Repair(difference);
  return Compare(ports_.engine, result_, &Restore::FolderChecked);
}

absl::Status Restore::FolderChecked(const std::string& difference) {
  if (difference.empty()) return SucceedUnchanged();
  if (folder_.marker->to_seq == result_.to_seq) return Repair(difference);
  return absl::FailedPreconditionError(absl::StrCat(
      "the data folder is intact and complete through timestamp ", folder_.marker->to_seq.value(),
      ", and the file is an older snapshot, of timestamp ", result_.to_seq.value(),
      "; to go back to the file, restore it into an empty folder"));
}

absl::Status Restore::Repair(const std::string& difference) {
  outcome_ = Outcome::kRepaired;
  difference_ = difference;
  return MarkUnfinished();
}

// ---- A delta ----

absl::Status Restore::PlanDelta() {
  GRAPHDB_RETURN_IF_ERROR(AdmitDelta(folder_, file_.header));
  result_ = *folder_.marker;
  if (file_.header.to_seq <= result_.to_seq) {
    outcome_ = Outcome::kUnchanged;
    if (!options_.force_consistency) return SucceedUnchanged();
    if (stager_.entries() == 0) return VerifyAfterDelta();
  }
  GRAPHDB_ASSIGN_OR_RETURN(staged_delta_, ports_.load.Seal());
  if (outcome_ == Outcome::kUnchanged) return DropDerivedData();
  delta_check_.emplace(ports_.engine, result_.to_seq, *staged_delta_);
  return Then(&Restore::CheckDelta);
}

absl::Status Restore::CheckDelta() {
  absl::Status status = delta_check_->Step(options_.limits.compare_entries);
  if (status.ok() && !delta_check_->done()) return Then(&Restore::CheckDelta);
  if (status.ok() && !delta_check_->change().symmetric()) {
    status = absl::DataLossError(
        "a relationship id would be used twice, or a relationship is incomplete");
  }
  if (absl::IsDataLoss(status)) {
    return absl::DataLossError(
        absl::StrCat("the delta does not fit the graph in the data folder: ", status.message(),
                     "; check the folder by restoring the full snapshot with --force-consistency"));
  }
  GRAPHDB_RETURN_IF_ERROR(status);
  GRAPHDB_ASSIGN_OR_RETURN(result_, MarkerAfterDelta(result_, file_, delta_check_->change()));
  result_.users = WantedUsers();
  delta_check_.reset();
  const bool same_indexes =
      result_.indexes == folder_.marker->indexes || GRAPHDB_MUTANT("rule-M8.same-definitions");
  extends_derived_ = ports_.derived_load != nullptr && folder_.derived.has_value() &&
                     same_indexes && !options_.force_consistency;
  if (!extends_derived_) return MarkUnfinished();
  GRAPHDB_COVER("migrate.restore_extends_derived");
  // The staged versions cannot be read after they have been ingested.
  derivation_.emplace(*staged_delta_, ports_.engine, *folder_.derived, result_,
                      *ports_.derived_load);
  return Then(&Restore::DeriveStep);
}

absl::Status Restore::VerifyAfterDelta() {
  return Compare(ports_.engine, result_, &Restore::DeltaVerified);
}

absl::Status Restore::DeltaVerified(const std::string& difference) {
  if (difference.empty()) return staged_delta_ == nullptr ? SucceedUnchanged() : Derive();
  return absl::DataLossError(absl::StrCat(
      "the data folder is inconsistent, and a delta cannot repair it: ", difference,
      "; restore the full snapshot with --force-consistency, then apply the deltas again"));
}

// ---- Changing the engine ----

std::vector<graph::UserRecord> Restore::WantedUsers() const {
  if (options_.without_users) return {};
  return UsersAfter(folder_, file_.header);
}

void Restore::DeleteDerivedData(env::KvBatch* batch) const {
  if (!folder_.has_derived || extends_derived_) return;
  for (const storage::KeyRange& range : DerivedRanges()) batch->DeleteRange(range.begin, range.end);
}

// For a delta that is applied again to repair the graph, which may add older versions.
absl::Status Restore::DropDerivedData() {
  if (!folder_.has_derived) return Ingest();
  env::KvBatch batch;
  DeleteDerivedData(&batch);
  GRAPHDB_RETURN_IF_ERROR(
      ports_.engine.Write(storage::kRestoreGroup, kRestoreIndex, std::move(batch)));
  return FlushThen(&Restore::Ingest);
}

absl::Status Restore::MarkUnfinished() {
  GRAPHDB_CHECK_SIM(!file_at_fault_ && sink_error_.ok())
      << "a refused file would change the folder";
  GRAPHDB_CHECK_SIM(!folder_.node_has_run) << "the folder may hold writes of its own";
  GRAPHDB_CHECK_SIM(options_.incremental ? staged_delta_ != nullptr && !delta_check_.has_value()
                                         : comparison_.has_value())
      << "the staged entries have not been checked";
  env::KvBatch batch;
  DeleteDerivedData(&batch);
  if (options_.incremental) {
    RestoreMarker marker = *folder_.marker;
    marker.state = State::kDeltaPending;
    marker.pending_through = std::max(marker.pending_through, file_.header.to_seq);
    if (!GRAPHDB_MUTANT("rule-M1.restore-delta-unfinished"))
      storage::PutRestoreMarker(&batch, marker);
  } else {
    RestoreMarker marker = result_;
    if (!GRAPHDB_MUTANT("rule-M1.before-any-serves")) marker.state = State::kInProgress;
    storage::PutRestoreMarker(&batch, marker);
    if (ports_.changes == nullptr) storage::NoteFullRestore(&batch, marker);
    // Only if needed: a range deletion makes the engine compact what is ingested above it.
    for (const storage::Tag tag : kElementTags) {
      const storage::KeyRange range = storage::LogicalRange(tag, kAllSlots);
      if (folder_.has_elements && !GRAPHDB_MUTANT("rule-M1.restore-clears"))
        batch.DeleteRange(range.begin, range.end);
    }
  }
  GRAPHDB_CHECK_SIM(!options_.incremental || KeepsElements(batch));
  GRAPHDB_RETURN_IF_ERROR(
      ports_.engine.Write(storage::kRestoreGroup, kRestoreIndex, std::move(batch)));
  return FlushThen(&Restore::Ingest);
}

absl::Status Restore::Ingest() {
  GRAPHDB_CHECK_SIM(!file_at_fault_ && !folder_.node_has_run) << "the folder must stay as it is";
  const bool verify = options_.incremental && options_.force_consistency;
  return IngestThen(ports_.load, verify ? &Restore::VerifyAfterDelta : &Restore::Derive);
}

absl::Status Restore::IngestThen(env::BulkLoad& load, Step step) {
  load.Ingest([self = shared_from_this(), step](absl::Status status) {
    self->EndIfError(status.ok() ? self->MakeDurableThen(step) : std::move(status));
  });
  return absl::OkStatus();
}

absl::Status Restore::Derive() {
  if (extends_derived_) return IngestDerivedData();
  // The delta that completes the folder derives everything.
  if (ports_.derived_load == nullptr || result_.state != State::kComplete) return Conclude();
  if (!derivation_.has_value()) derivation_.emplace(ports_.engine, result_, *ports_.derived_load);
  return Then(&Restore::DeriveStep);
}

absl::Status Restore::DeriveStep() {
  GRAPHDB_RETURN_IF_ERROR(derivation_->Step(options_.limits.compare_entries));
  const auto nodes = static_cast<uint64_t>(derivation_->nodes());
  const auto edges = static_cast<uint64_t>(derivation_->relationships());
  if (options_.on_derive && !extends_derived_) {
    options_.on_derive(nodes + edges, result_.nodes + result_.edges);
  }
  if (!derivation_->done()) return Then(&Restore::DeriveStep);
  if (extends_derived_) return MarkUnfinished();
  // The counts are trusted from now on, so they must not rest on one scan (rule K1).
  if (nodes == result_.nodes && edges == result_.edges) return IngestDerivedData();
  return absl::DataLossError(absl::StrCat("the data folder holds ", nodes, " nodes and ", edges,
                                          " relationships, expected ", result_.nodes, " and ",
                                          result_.edges,
                                          "; restore the full snapshot with --force-consistency"));
}

absl::Status Restore::IngestDerivedData() {
  GRAPHDB_CHECK_SIM(derivation_.has_value() && derivation_->done());
  return IngestThen(*ports_.derived_load, &Restore::RecordDerivedData);
}

absl::Status Restore::RecordDerivedData() {
  env::KvBatch batch;
  batch.Put(shard::RestoredDataKey(), shard::EncodeRestoredData(derivation_->result()));
  GRAPHDB_RETURN_IF_ERROR(
      ports_.engine.Write(storage::kRestoreGroup, kRestoreIndex, std::move(batch)));
  // Otherwise the record becomes durable with the marker.
  return outcome_ == Outcome::kUnchanged ? FlushThen(&Restore::Conclude) : Conclude();
}

absl::Status Restore::Conclude() {
  return outcome_ == Outcome::kUnchanged ? SucceedUnchanged() : MarkFinished();
}

absl::Status Restore::MarkFinished() {
  env::KvBatch batch;
  storage::PutRestoreMarker(&batch, result_);
  GRAPHDB_RETURN_IF_ERROR(
      ports_.engine.Write(storage::kRestoreGroup, kRestoreIndex, std::move(batch)));
  return MakeDurableThen(&Restore::Succeed);
}

absl::Status Restore::MakeDurableThen(Step step) {
  return GRAPHDB_MUTANT("prop-P24.durable-first") ? Then(step) : FlushThen(step);
}

absl::Status Restore::Succeed() {
  GRAPHDB_CHECK_SIM(result_.state != State::kInProgress) << "an unfinished restore succeeds";
  GRAPHDB_CHECK_SIM(result_.state != State::kComplete || result_.pending_through <= result_.to_seq)
      << "a node could start without the changes through " << result_.pending_through.value();
  std::exchange(done_, nullptr)(result_);
  return absl::OkStatus();
}

absl::Status Restore::SucceedUnchanged() {
  outcome_ = Outcome::kUnchanged;
  result_ = *folder_.marker;
  // The last file may be repeated with or without its users. An older one has outdated users.
  const bool decides = options_.without_users || file_.header.to_seq == result_.to_seq;
  if (!decides || result_.users == WantedUsers()) return Succeed();
  if (folder_.node_has_run) {
    if (!options_.without_users) return Succeed();
    return absl::FailedPreconditionError(
        "a node has already run on the data folder with its users; remove them with graphdb-cli "
        "user remove, or restore into an empty folder");
  }
  result_.users = WantedUsers();
  return MarkFinished();
}

// ---- Comparing a whole graph with a marker ----

absl::Status Restore::Compare(const env::KvReader& reader, const RestoreMarker& expected,
                              Checked then) {
  comparison_.emplace(
      Comparison{reader, expected, then, GraphCheck(reader, expected.to_seq, ports_.load)});
  return Then(&Restore::CompareStep);
}

absl::Status Restore::CompareStep() {
  GraphCheck& check = comparison_->check;
  const RestoreMarker& expected = comparison_->expected;
  const Checked then = comparison_->then;
  const absl::Status status = check.Step(options_.limits.compare_entries);
  if (absl::IsDataLoss(status)) return (this->*then)(std::string(status.message()));
  GRAPHDB_RETURN_IF_ERROR(status);
  const GraphSums sums = check.sums();
  if (options_.on_check) {
    options_.on_check(sums.nodes + sums.out.count + sums.in.count + sums.by_id.count,
                      expected.nodes + 3 * expected.edges);
  }
  if (!check.done()) return Then(&Restore::CompareStep);
  if (comparison_->learns_sums) {
    result_.nodes = sums.nodes;
    result_.edges = sums.out.count;
    result_.digest = sums.digest.ToHex();
    comparison_->expected = result_;
  }

  std::string difference;
  const std::string found = Describe(sums.nodes, sums.out.count, sums.digest.ToHex());
  const std::string wanted = Describe(expected.nodes, expected.edges, expected.digest);
  if (found != wanted) {
    difference = absl::StrCat("found ", found, ", expected ", wanted);
  } else if (!sums.symmetric()) {
    GRAPHDB_ASSIGN_OR_RETURN(difference,
                             DescribeAsymmetry(comparison_->reader, expected.to_seq, sums));
  } else if (check.newest() > NewestAllowed(expected)) {
    difference = absl::StrCat("found a version of timestamp ", check.newest().value(),
                              ", expected none after ", NewestAllowed(expected).value());
  }
  return (this->*then)(difference);
}

// ---- Steps, retries and the end ----

absl::Status Restore::Then(Step step) {
  ports_.scheduler.Post("migrate.restore",
                        [self = shared_from_this(), step] { self->EndIfError(((*self).*step)()); });
  return absl::OkStatus();
}

absl::Status Restore::FlushThen(Step step) {
  ports_.engine.RequestFlush([self = shared_from_this(), step](absl::Status status) {
    if (status.ok()) {
      self->failed_in_a_row_ = 0;
      self->EndIfError(self->Then(step));
    } else if (!self->Retry(status, [step](Restore& me) { return me.FlushThen(step); })) {
      self->EndIfError(std::move(status));
    }
  });
  return absl::OkStatus();
}

bool Restore::Retry(const absl::Status& status, absl::AnyInvocable<absl::Status(Restore&)> again) {
  if (!absl::IsUnavailable(status) || ++failed_in_a_row_ >= kTriesMax) return false;
  GRAPHDB_COVER("migrate.restore_tries_again");
  ports_.scheduler.After(kTryPause, "migrate.restore_again",
                         [self = shared_from_this(), again = std::move(again)]() mutable {
                           self->EndIfError(again(*self));
                         });
  return true;
}

absl::Status Restore::BlameFile(absl::Status status) {
  if (!status.ok()) file_at_fault_ = true;
  return status;
}

void Restore::EndIfError(absl::Status status) {
  if (!status.ok() && done_ != nullptr) std::exchange(done_, nullptr)(std::move(status));
}

}  // namespace graphdb::migrate
