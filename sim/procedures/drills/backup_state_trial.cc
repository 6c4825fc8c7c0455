// The status of a backup in states that a run seldom has. It promises nothing of a target that is
// emptied or taken, names every problem, and lists the holes that matter (rules B9, B11 and B12).
// A piece that fails leaves no parts behind, unless its manifest may exist (rule B2).
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/cluster/backup/notes.h"
#include "core/cluster/backup/piece_writer.h"
#include "core/cluster/backup/state.h"
#include "core/env/memory_object_store.h"
#include "proto/live.pb.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"

namespace graphdb::sim {
namespace {

// Every Put takes effect, but one of them reports an error.
class UnsureTarget final : public env::ObjectStore {
 public:
  bool encrypts() const override { return false; }
  Completion<absl::Status> Put(std::string name, std::string bytes) override {
    store.objects[std::move(name)] = std::move(bytes);
    Completion<absl::Status> done;
    done.Resolve(failure.Next());
    return done;
  }
  Completion<absl::Status> Remove(std::string name) override { return store.Remove(name); }
  Completion<absl::StatusOr<std::string>> Get(std::string name) override { return store.Get(name); }
  Completion<absl::StatusOr<env::ObjectPage>> List(std::string after) override {
    return store.List(after);
  }

  env::MemoryObjectStore store;
  SingleFailure failure;
};

class BackupStateTrial : public PartTrial {
 public:
  explicit BackupStateTrial(Random& rng) : PartTrial("backup", rng) {
    state_.mutable_settings()->set_keep_ms(1);
    state_.set_running(rng_.Chance(3, 4));
    state_.mutable_hold()->set_begin(1);
    v1::FullBackup& full = *state_.add_fulls();
    full.set_history(kHistory);
    full.set_chain(1);
    full.mutable_moment()->set_timestamp(2);
    state_.mutable_through()->set_timestamp(5);
    *state_.mutable_newest() = state_.through();
  }

  void Run() {
    CheckProblems();
    CheckHoles();
    CheckExpiry();
    if (rng_.Chance(1, 4)) CheckFailedPiece();
  }

 private:
  using Note = v1::BackupNote;

  static constexpr char kHistory[] = "77777777777777777777777777777777";

  static Task<bool> GiveUp(int) { co_return false; }

  void CheckProblems() {
    const uint64_t problem = rng_.Below(6);
    if (problem == 0) state_.set_log_problem("problem");
    if (problem == 1) state_.set_full_problem("problem");
    if (problem == 2) state_.set_prune_problem("problem");
    state_.set_marker_missing(rng_.Chance(1, 3));
    state_.set_displaced(rng_.Chance(1, 6));
    SetInput(state_.ShortDebugString());
    const v1::BackupStatus status = cluster::backup::StatusOf(meta_, 0);
    // A backup that still stores its log has its marker, whatever one check has found.
    const bool stores = state_.running() && problem != 0;
    ExpectEqual("that the status promises a period",
                !state_.displaced() && (stores || !state_.marker_missing()), status.has_newest());
    ExpectEqual("the problem", state_.running() && problem < 3 ? "problem" : "", status.problem());
  }

  // The notes of one timestamp describe at most one end of a chain.
  void CheckHoles() {
    constexpr size_t kNotesKept = 32;
    std::map<uint64_t, std::set<Note::Kind>> notes;
    const bool overflows = rng_.Chance(1, 8);
    for (uint64_t i = 0; i < (overflows ? kNotesKept + 3 : 4); ++i) {
      const uint64_t at = overflows ? i * 11 % 37 : rng_.Below(3);
      const Note::Kind kind =
          Pick({Note::ENDS_AT_SWITCH, Note::ENDS_EARLY, Note::BEGINS_LATE, Note::PRIMARY_LOST});
      cluster::backup::RecordNote(cluster::backup::MakeNote(kind, kHistory, Timestamp(at)),
                                  &state_);
      notes[at].insert(kind);
      if (notes[at].contains(Note::ENDS_AT_SWITCH)) notes[at].erase(Note::ENDS_EARLY);
      if (notes.size() > kNotesKept) notes.erase(notes.begin());
    }
    state_.set_pruned_below(rng_.Below(3));
    size_t holes = 0;
    for (const auto& [at, kinds] : notes) {
      if (at >= state_.pruned_below()) holes += kinds.size() - kinds.count(Note::ENDS_AT_SWITCH);
    }
    if (rng_.Chance(1, 2) && AddEarlyCutover(notes.rbegin()->first)) ++holes;
    SetInput(meta_.ShortDebugString());
    ExpectEqual("the number of holes", holes, cluster::backup::HolesOf(meta_).size());
  }

  // An earlier release has made this cluster the primary, and has left neither a time nor a note.
  // Returns whether the backup has missed commits that no note describes.
  bool AddEarlyCutover(uint64_t last_note) {
    const uint64_t innocence = rng_.Below(8);
    v1::LiveState live;
    live.set_cluster_is_primary(innocence != 0);
    live.mutable_last_switch()->set_unix_ms(innocence == 1 ? 5 : 0);
    live.mutable_last_switch()->set_fence_timestamp(last_note + 3);
    live.add_audit()->set_event(innocence == 2 ? "start" : "cutover");
    live.mutable_audit(0)->set_unix_ms(10);
    state_.set_started_unix_ms(innocence == 3 ? 11 : 10);
    meta_.mutable_live()->set_state(live.SerializeAsString());
    return innocence > 3;
  }

  // Rule B3: the log after the full snapshot at the horizon stays, and so do other histories.
  void CheckExpiry() {
    const bool has_horizon = rng_.Chance(2, 3);
    meta_.mutable_past()->set_clock_ms(has_horizon ? 1 : 0);
    const bool is_own = rng_.Chance(2, 3);
    const bool full = rng_.Chance(1, 2);
    const uint64_t to = 1 + rng_.Below(3);
    ExpectEqual(
        "that a piece has expired", has_horizon && is_own && to < (full ? 2u : 3u),
        cluster::backup::IsExpired(meta_, is_own ? kHistory : "other", full, Timestamp(to)));
    // What a loss has left of an earlier period is promised only as far as it is kept.
    state_.set_usable_from(6);
    state_.mutable_remains()->mutable_first()->set_timestamp(1);
    state_.mutable_remains()->mutable_last()->set_timestamp(to);
    const uint64_t first = has_horizon && state_.running() ? 2 : 1;
    ExpectEqual("the beginning of the remaining period", first <= to ? first : 0,
                cluster::backup::PeriodOf(meta_).value_or(v1::BackupRange()).first().timestamp());
  }

  void CheckFailedPiece() {
    UnsureTarget target;
    target.failure = SingleFailure(rng_, 8, absl::UnavailableError("injected"));
    const cluster::backup::Piece piece{kHistory, Timestamp(1), false, Timestamp(1), Timestamp(2)};
    cluster::backup::PieceWriter writer(target, nullptr, piece, {.pause = GiveUp});
    absl::Status status;
    for (int part = 0; part < 2 && status.ok(); ++part) {
      status = env::RunBlocking(writer.Flush(), nullptr);
    }
    const bool has_parts = status.ok();
    if (has_parts) status = env::RunBlocking(writer.Finish({}), nullptr);
    ExpectEqual("that a piece is stored", !target.failure.struck(), status.ok());
    if (!status.ok()) ExpectOk("discarding a piece", env::RunBlocking(writer.Discard(), nullptr));
    ExpectEqual("the objects of a piece", has_parts ? 3 : 0, target.store.objects.size());
  }

  v1::MetaStateView meta_;
  v1::BackupState& state_ = *meta_.mutable_backup();
};

}  // namespace

MaybeViolation TryBackupStates(Random& rng) { return RepeatTrial<BackupStateTrial>(8, rng); }

}  // namespace graphdb::sim
