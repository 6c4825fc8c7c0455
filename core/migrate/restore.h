// Restore: loads a full snapshot or a delta into the engine of a node that belongs to no cluster
// yet. Every version keeps the commit timestamp that it had at the source (rule M1).
//
//   auto restore = std::make_shared<Restore>(Restore::Ports{source, engine, load, scheduler},
//                                            Restore::Options{.incremental = true}, done);
//   restore->Start();
//
// The steps are: inspect the engine; read and verify the file once, staging its entries in the
// bulk load; check the staged entries; mark the restore as unfinished; ingest the entries; derive
// and ingest index entries, counts and unique keys; mark the restore as finished. Each of the last
// four is durable before the next begins. A delta derives only from its own versions.
//
// Invariants:
//   1. A file that is damaged or refused changes nothing in the engine.
//   2. A crash leaves the engine as it was, or finished, or unfinished. No node starts on an
//      unfinished one, and running the same restore again finishes it.
//   3. A delta only adds versions, so an unfinished one loses nothing of its base.
//   4. When `done` reports success, the graph is durable and has the marker's digest, and every
//      relationship has both its nodes and all three of its keys.
//   5. An engine that holds anything other than a restore's data is never changed.
//
// Errors: the reader's for the file; kFailedPrecondition for a file that does not fit the engine
// (core/migrate/restore_rules.h); kDataLoss for an inconsistent graph; the ports' own. A file that
// is already restored succeeds and changes nothing. A read of the file or a flush that answers
// kUnavailable is retried after a pause, up to kTriesMax times.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "core/env/bulk_load.h"
#include "core/env/import_source.h"
#include "core/env/kv_engine.h"
#include "core/env/scheduler.h"
#include "core/migrate/restore_check.h"
#include "core/migrate/restore_derived.h"
#include "core/migrate/restore_rules.h"
#include "core/snapshot/snapshot_reader.h"
#include "core/storage/restore_marker.h"

namespace graphdb::migrate {

// The changes that take a full snapshot to a later moment. They are staged together with it, so the
// engine gets either that moment or nothing.
class LaterChanges {
 public:
  virtual ~LaterChanges() = default;

  // Turns the snapshot's header into the one that a snapshot of the later moment would have.
  virtual absl::Status Advance(snapshot::SnapshotHeader* header) const = 0;
  virtual bool done() const = 0;
  // Passes on some more versions, in any order. After kUnavailable it may be called again.
  virtual absl::Status Next(
      absl::FunctionRef<absl::Status(const snapshot::SnapshotRecord&)> add) = 0;
};

// Held by shared_ptr: its own events keep it alive until `done` has been called.
class Restore : public std::enable_shared_from_this<Restore>, private snapshot::SnapshotSink {
 public:
  // Receives the marker that the engine now holds. It is kComplete unless the engine had been
  // ahead of the file (an unfinished later delta, or a repair from an older snapshot).
  using Done = absl::AnyInvocable<void(absl::StatusOr<storage::RestoreMarker>)>;

  // All outlive the restore. `load` is unused so far and belongs to `engine`.
  struct Ports {
    env::ImportSource& source;
    env::KvEngine& engine;
    env::BulkLoad& load;
    env::Scheduler& scheduler;
    LaterChanges* changes = nullptr;  // only with a full snapshot
    // Like `load`, for the derived data. Without it, the cluster has to derive that itself.
    env::BulkLoad* derived_load = nullptr;
  };

  // The work of one step. Small limits turn a small graph into many steps.
  struct Limits {
    uint64_t piece_bytes = 256 << 10;  // read from the file
    size_t compare_entries = 1 << 18;  // checked
  };

  struct Options {
    bool incremental = false;
    // Verifies the whole engine. A full snapshot replaces a graph that differs from it.
    bool force_consistency = false;
    // Leaves the engine without users, whatever this file or an earlier one lists.
    bool without_users = false;
    // With force_consistency: stands in for a marker that the engine has lost to damage.
    std::optional<storage::RestoreMarker> lost_marker = {};
    // Optional. Called during checks of a whole graph.
    std::function<void(uint64_t entries_done, uint64_t entries)> on_check = {};
    Limits limits = {};
    // Optional. Called while the derived data of a whole graph is computed.
    std::function<void(uint64_t elements_done, uint64_t elements)> on_derive = {};
  };

  enum class Outcome : uint8_t {
    kWritten,    // the snapshot was restored or the delta applied
    kUnchanged,  // the engine already held the file's graph; its users may have changed
    kRepaired,   // the snapshot replaced a graph that differed; see difference()
  };

  static constexpr int kTriesMax = 10;
  static constexpr Duration kTryPause = Duration::Milliseconds(50);

  Restore(const Ports& ports, Options options, Done done);

  void Start();

  // From the first write to the engine on.
  const snapshot::SnapshotHeader& header() const { return file_.header; }
  // After success.
  Outcome outcome() const { return outcome_; }
  const std::string& difference() const { return difference_; }
  // After failure: whether the cause lies in the file and not in the engine or the load.
  bool file_at_fault() const { return file_at_fault_; }

 private:
  using Step = absl::Status (Restore::*)();
  // Receives what is wrong with the graph, or an empty string.
  using Checked = absl::Status (Restore::*)(const std::string& difference);
  struct Comparison {
    const env::KvReader& reader;
    storage::RestoreMarker expected;
    Checked then;
    GraphCheck check;
    bool learns_sums = false;  // no file states the counts and the digest to expect
  };

  absl::Status Inspect();
  absl::Status ReadPiece();
  absl::Status ReadChanges();
  absl::Status OnHeader(const snapshot::SnapshotHeader& header) override;
  absl::Status OnRecord(const snapshot::SnapshotRecord& record) override;

  absl::Status PlanSnapshot();
  absl::Status StagedSnapshotChecked(const std::string& difference);
  absl::Status NewerFolderChecked(const std::string& difference);
  absl::Status FolderChecked(const std::string& difference);
  absl::Status Repair(const std::string& difference);

  absl::Status PlanDelta();
  absl::Status CheckDelta();
  absl::Status VerifyAfterDelta();
  absl::Status DeltaVerified(const std::string& difference);

  std::vector<graph::UserRecord> WantedUsers() const;

  absl::Status MarkUnfinished();
  absl::Status DropDerivedData();
  absl::Status Ingest();
  absl::Status Derive();
  absl::Status DeriveStep();
  absl::Status IngestDerivedData();
  absl::Status RecordDerivedData();
  absl::Status Conclude();
  absl::Status MarkFinished();
  void DeleteDerivedData(env::KvBatch* batch) const;
  absl::Status IngestThen(env::BulkLoad& load, Step step);
  absl::Status MakeDurableThen(Step step);
  absl::Status Succeed();
  absl::Status SucceedUnchanged();

  absl::Status Compare(const env::KvReader& reader, const storage::RestoreMarker& expected,
                       Checked then);
  absl::Status CompareStep();
  absl::Status BlameFile(absl::Status status);
  absl::Status Then(Step step);
  absl::Status FlushThen(Step step);
  // False if `status` is final. Otherwise `again` runs after a pause.
  bool Retry(const absl::Status& status, absl::AnyInvocable<absl::Status(Restore&)> again);
  void EndIfError(absl::Status status);

  const Ports ports_;
  const Options options_;
  Done done_;
  FolderState folder_;
  bool marker_lost_ = false;

  snapshot::SnapshotReader reader_;
  uint64_t offset_ = 0;
  ElementStager stager_;
  // Versions at or below this timestamp are not staged.
  Timestamp stage_above_;
  // An error of ours that passed through the reader, which would add a line number to it.
  absl::Status sink_error_;
  snapshot::SnapshotSummary file_;

  std::optional<Comparison> comparison_;
  std::optional<DeltaCheck> delta_check_;
  const env::KvReader* staged_delta_ = nullptr;
  std::optional<Derivation> derivation_;
  bool extends_derived_ = false;  // the folder keeps its derived data, and gets that of the delta
  storage::RestoreMarker result_;
  Outcome outcome_ = Outcome::kWritten;
  std::string difference_;
  bool file_at_fault_ = false;
  int failed_in_a_row_ = 0;
};

}  // namespace graphdb::migrate
