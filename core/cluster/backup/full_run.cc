#include "core/cluster/backup/full_run.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/sha256.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cluster/control/past.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/shard_control.h"
#include "core/cluster/control/standing_hold.h"
#include "core/env/workers.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster::backup {
namespace {

// Part n has at most n times as many elements, so that the first checkpoint comes early.
constexpr Threshold kFirstPartElements{"backup-part-elements", 10'000};

std::string DigestOfParts(const std::vector<std::string>& hashes) {
  return Sha256Of(absl::StrJoin(hashes, "")).ToHex();
}

PieceWriter::Options OptionsOfRun(const control::Context& context, const v1::StandingHold& hold) {
  PieceWriter::Options options = WriterOptions(context, hold);
  options.part_bytes = 0;  // the run decides
  return options;
}

absl::Status EndedElsewhere() {
  return absl::AbortedError("another node has finished or abandoned the full snapshot");
}

bool IsSameRun(const v1::BackupState& state, const v1::RunningFull& run) {
  return state.has_running_full() &&
         state.running_full().full().moment().timestamp() == run.full().moment().timestamp();
}

}  // namespace

Piece PieceOfRun(const v1::RunningFull& run) {
  const v1::FullBackup& full = run.full();
  return {full.history(),
          Timestamp(full.chain()),
          true,
          Timestamp(),
          Timestamp(full.moment().timestamp()),
          full.moment().unix_ms()};
}

FullRun::FullRun(const control::Context& context, v1::MetaStateView meta, v1::RunningFull run,
                 StoreRef store, Progress* progress)
    : context_(context),
      meta_(std::move(meta)),
      backup_hold_(meta_.backup().hold()),
      run_(std::move(run)),
      store_(std::move(store)),
      progress_(*progress),
      writer_(*store_, context.env.workers, PieceOfRun(run_), OptionsOfRun(context, backup_hold_)),
      may_be_recorded_(run_.full().parts() > 0 || IsAtSwitch()),
      any_role_(IsAtSwitch()) {
  if (run_.full().parts() == 0) run_.set_encoder(EncoderVersion());
}

Task<absl::Status> FullRun::Write() {
  const v1::FullBackup& full = run_.full();
  GRAPHDB_CHECK_SIM(run_.backup_hold() == backup_hold_.id() &&
                    full.moment().timestamp() >= backup_hold_.begin())
      << "the snapshot of timestamp " << full.moment().timestamp() << " is of another chain";
  GRAPHDB_CHECK_SIM(!IsAtSwitch() || IsSameRun(meta_.backup(), run_))
      << "the snapshot at a switch is not recorded";
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Open());
  GRAPHDB_CHECK_SIM(writer_.parts() == full.parts()) << "the stored parts were not taken over";
  GRAPHDB_CO_RETURN_IF_ERROR(co_await CopyElements());
  co_return co_await Finish();
}

void FullRun::ReleaseVersions() {
  if (shared_hold_ != nullptr) shared_hold_->ReleaseInBackground();
  LeaveVersions();
}

void FullRun::LeaveVersions() {
  if (own_hold_ != nullptr) std::exchange(own_hold_, nullptr)->ReleaseInBackground();
  if (shared_hold_ != nullptr) std::exchange(shared_hold_, nullptr)->StopRenewing();
}

// `meta` was read after the timestamp was issued.
snapshot::SnapshotHeader FullRun::HeaderOf(v1::MetaStateView meta) const {
  if (IsAtSwitch()) {
    meta.set_id_bound(run_.id_bound());
    *meta.mutable_schema()->mutable_indexes() = run_.catalog().indexes();
    *meta.mutable_users()->mutable_users() = run_.catalog().users();
  }
  snapshot::SnapshotHeader header;
  header.cluster = absl::BytesToHexString(context_.identity.cluster_id);
  header.created_by = context_.options.program;
  header.to_seq = Timestamp(run_.full().moment().timestamp());
  header.shards = context_.options.num_shards;
  header.id_bound = meta.id_bound();
  header.snapshot_id =
      absl::StrFormat("%s%016x", backup_hold_.id().substr(0, 16), header.to_seq.value());
  header.indexes = schema::InForceThroughout((IsAtSwitch() ? meta : meta_).schema(), meta.schema());
  header.history = control::HistoryOf(meta);
  header.users = control::UsersOf(meta);
  return header;
}

Task<absl::Status> FullRun::Open() {
  const Timestamp at(run_.full().moment().timestamp());
  if (run_.versions_hold().empty() && !IsAtSwitch()) {
    own_hold_ = control::Hold::ForReader(context_);
    own_hold_->TakeIfSlow(at);
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context_.MetaState());
  if (meta.copy().phase() != v1::COPY_IDLE) co_return absl::AbortedError("an import is running");
  GRAPHDB_CO_RETURN_IF_ERROR(control::CheckHistoryOf(backup_hold_, meta));
  GRAPHDB_CO_ASSIGN_OR_RETURN(shard::ShardMap map, shard::ShardMap::FromProto(meta.map()));
  file_.emplace(HeaderOf(meta));
  TakeOutput();
  source_.emplace(context_, std::move(map), at, run_.cursor());
  if (any_role_) source_->ReadInAnyRole();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckGraphIsKept());
  if (run_.full().parts() > 0) co_return co_await Resume();
  co_return absl::OkStatus();
}

// The backfill of a follower removes its graph, and with it every hold on versions. What the shards
// answer from then on is no longer the graph of this snapshot, even if the backfill never ends.
Task<absl::Status> FullRun::CheckGraphIsKept() {
  if (!any_role_ || GRAPHDB_MUTANT("rule-B11.notices-backfill")) co_return absl::OkStatus();
  const v1::ShardControl nothing;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                              co_await control::ControlAll(context_, nothing));
  const std::string& id = IsAtSwitch() ? backup_hold_.id() : run_.versions_hold();
  const auto keeps_graph = [&id](const v1::ShardControlReply& shard) {
    return absl::c_any_of(shard.holds(), [&id](const v1::ShardHold& hold) {
      return hold.id() == id && hold.keeps_versions_from() != 0;
    });
  };
  if (absl::c_all_of(shards, keeps_graph)) co_return absl::OkStatus();
  co_return absl::AbortedError("a live migration has replaced the graph of the full snapshot");
}

Task<absl::Status> FullRun::Resume() {
  writer_.data()->clear();  // the first part has the true header
  ByteReader state(run_.file_state());
  absl::string_view program;
  if (run_.encoder() != EncoderVersion() || !state.Bytes(&program) ||
      program != context_.options.program || !file_->Restore(&state) || !state.empty()) {
    co_return absl::AbortedError("another version of the program began the full snapshot");
  }
  if (!run_.versions_hold().empty()) {
    shared_hold_ = control::Hold::Adopt(context_, run_.versions_hold());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await shared_hold_->Renew());
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadBackParts());
  if (!GRAPHDB_MUTANT("rule-B10.keeps-parts")) {
    writer_.Continue(progress_.full_hashes, run_.stored_bytes());
  }
  progress_.full_bytes = run_.stored_bytes();
  GRAPHDB_COVER("backup.full_resumed");
  context_.env.log.Log(
      env::LogLevel::kInfo, "backup",
      absl::StrCat("the full snapshot continues after part ", run_.full().parts()));
  co_return absl::OkStatus();
}

Task<absl::Status> FullRun::ReadBackParts() {
  const Piece piece = PieceOfRun(run_);
  std::vector<std::string>& hashes = progress_.full_hashes;
  if (std::exchange(progress_.hashed_full, piece.to.value()) != piece.to.value()) hashes.clear();
  while (hashes.size() < run_.full().parts()) {
    const std::string name = piece.ObjectName(static_cast<uint32_t>(hashes.size() + 1));
    auto fetch = store_->Get(name);
    const absl::StatusOr<std::string> object = co_await fetch;
    GRAPHDB_CO_RETURN_IF_ERROR(AboutObject(name, object.status()));
    auto hashed = OnWorker(context_.env.workers, env::Workers::Lane::kBackground, "backup.decode",
                           [&object] { return Sha256Of(*object); });
    const Sha256Digest hash = co_await hashed;
    hashes.emplace_back(hash.bytes.begin(), hash.bytes.end());
    if (!IsInCharge(context_, backup_hold_)) co_return absl::CancelledError("");
  }
  hashes.resize(run_.full().parts());
  if (DigestOfParts(hashes) == run_.parts_digest()) co_return absl::OkStatus();
  co_return absl::DataLossError("a part of the unfinished full snapshot has changed in the target");
}

bool FullRun::IsPartFull() {
  return writer_.data()->size() >= run_.part_bytes() ||
         elements_in_part_ >= kFirstPartElements() * (writer_.parts() + 1);
}

Task<absl::Status> FullRun::CopyElements() {
  const control::SnapshotSource::Visit add = [this](const snapshot::SnapshotRecord& element) {
    ++elements_in_part_;
    absl::Status added = file_->Add(element);
    TakeOutput();
    return added;
  };
  const auto is_full = [this] { return elements_in_part_ > 0 && IsPartFull(); };
  source_->PauseWhen(is_full);
  source_->YieldToClients();
  while (!source_->done()) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await source_->Next(add));
    if (is_full()) GRAPHDB_CO_RETURN_IF_ERROR(co_await EndPart());
    if (!IsInCharge(context_, backup_hold_)) co_return absl::CancelledError("");
  }
  co_return absl::OkStatus();
}

Task<absl::Status> FullRun::EndPart() {
  elements_in_part_ = 0;
  run_.clear_file_state();
  PutBytes(run_.mutable_file_state(), context_.options.program);
  file_->Save(run_.mutable_file_state());
  TakeOutput();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await writer_.Flush());
  progress_.full_bytes = writer_.stored_bytes();
  progress_.hashed_full = run_.full().moment().timestamp();
  progress_.full_hashes = writer_.hashes();
  if (!context_.router.features().resumed_backups ||
      GRAPHDB_MUTANT("rule-B10.records-checkpoint")) {
    co_return absl::OkStatus();
  }
  // Without a hold, the snapshot can be continued only while the shards have its versions anyway.
  if (shared_hold_ == nullptr && !IsAtSwitch()) {
    const std::shared_ptr<control::Hold> hold = control::Hold::ForReader(context_);
    const absl::Status taken = co_await hold->Take(Timestamp(run_.full().moment().timestamp()));
    if (taken.ok()) {
      shared_hold_ = hold;
      run_.set_versions_hold(hold->id());
    }
    (taken.ok() ? own_hold_ : hold)->ReleaseInBackground();
    if (taken.ok()) own_hold_ = nullptr;
  }
  co_return co_await RecordCheckpoint();
}

Task<absl::Status> FullRun::RecordCheckpoint() {
  GRAPHDB_CHECK_SIM(writer_.parts() > run_.full().parts() && writer_.data()->empty())
      << "the checkpoint covers elements that are in no part";
  run_.mutable_full()->set_parts(writer_.parts());
  run_.set_stored_bytes(writer_.stored_bytes());
  run_.set_parts_digest(DigestOfParts(writer_.hashes()));
  *run_.mutable_cursor() = source_->Cursor();
  const uint64_t at = run_.full().moment().timestamp();
  const Edit record = [&](const v1::MetaStateView&, v1::BackupState* state) {
    const bool known = IsSameRun(*state, run_);
    // A snapshot that has left the state never enters it again, because its parts may be gone.
    const bool enters = !state->has_running_full() && state->last_full_begun() < at;
    if (known ? state->running_full().abandoned() : !enters) return EndedElsewhere();
    const v1::RunningFull& stored = state->running_full();
    GRAPHDB_CHECK_SIM(stored.file_state() != run_.file_state() ||
                      stored.parts_digest() == run_.parts_digest())
        << "two nodes have divided the snapshot of timestamp " << at << " into different parts";
    if (known && state->running_full().full().parts() >= writer_.parts()) return absl::OkStatus();
    run_.set_finishing(state->running_full().finishing());
    *state->mutable_running_full() = run_;
    // The chain of a later switch may have begun beside this snapshot.
    if (at > state->last_full_begun()) state->set_last_full_begun(at);
    return absl::OkStatus();
  };
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta_, co_await context_.MetaState());
  may_be_recorded_ = true;
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta_, co_await Update(context_, meta_, record));
  co_return absl::OkStatus();
}

Task<absl::Status> FullRun::Finish() {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckGraphIsKept());
  file_->Finish();
  TakeOutput();
  GRAPHDB_CO_ASSIGN_OR_RETURN(meta_, co_await context_.MetaState());
  GRAPHDB_CO_RETURN_IF_ERROR(control::CheckHistoryOf(backup_hold_, meta_));
  const Edit mark = [this](const v1::MetaStateView&, v1::BackupState* state) {
    if (!IsSameRun(*state, run_) || state->running_full().abandoned()) return EndedElsewhere();
    state->mutable_running_full()->set_finishing(true);
    return absl::OkStatus();
  };
  if (may_be_recorded_) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(meta_, co_await Update(context_, meta_, mark));
  }
  GRAPHDB_CHECK_SIM(source_->done()) << "the snapshot lacks elements";
  GRAPHDB_CHECK_SIM(!IsSameRun(meta_.backup(), run_) || meta_.backup().running_full().finishing())
      << "another node may remove the parts of this manifest";
  v1::BackupPiece manifest;
  if (run_.writer() != 0) manifest.add_writers(run_.writer());
  co_return co_await writer_.Finish(manifest);
}

}  // namespace graphdb::cluster::backup
