#include "core/cluster/replica/snapshot_stage.h"

#include <utility>

#include "absl/strings/str_format.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cluster/replica/piece_codec.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kSilenceMax = Duration::Seconds(20);           // its sender gives up sooner
constexpr Duration kPipelinedSilenceMax = Duration::Seconds(70);  // likewise
constexpr size_t kEarlyPiecesMax = 64;                            // at least the sender's window
constexpr Threshold kSyncBytes{"snapshot-sync-bytes", 16u << 20};
constexpr Threshold kVerifyBytes{"snapshot-verify-bytes", 1u << 20};  // in one event

}  // namespace

SnapshotStage::SnapshotStage(env::Env& env, PeerLink& link, NodeId from,
                             const v1::SnapshotPiece& first, Done done)
    : env_(env),
      link_(link),
      from_(from),
      group_(first.group()),
      id_(first.snapshot()),
      done_(std::move(done)) {
  staged_.file = absl::StrFormat("%s%05d-%016x", kStagedPrefix, group_, id_);
  staged_.meta = first.meta();
  held_ = first;
}

void SnapshotStage::Start(bool compresses) {
  staged_.compressed = compresses && !held_->compressed().empty();
  env_.disk.Create(staged_.file, 0,
                   [self = shared_from_this(), this](absl::StatusOr<env::FileId> file) {
                     if (file.ok()) file_ = *file;
                     if (!GoesOn(file.status())) return;
                     phase_ = Phase::kIdle;
                     const v1::SnapshotPiece piece = *std::move(held_);
                     held_.reset();
                     OnPiece(piece);
                   });
}

void SnapshotStage::OnPiece(const v1::SnapshotPiece& piece) {
  const bool receives = phase_ == Phase::kIdle || phase_ == Phase::kWriting;
  if (receives && !piece.compressed().empty() && piece.offset() > received_ &&
      early_.size() < kEarlyPiecesMax) {
    early_.emplace(piece.offset(), piece);
  }
  if (phase_ == Phase::kCreating || phase_ == Phase::kWriting || phase_ == Phase::kFailed) return;
  if (phase_ == Phase::kIdle && piece.offset() == received_) {
    WritePiece(piece);
    return;
  }
  Ack(false, false);
}

void SnapshotStage::WritePiece(const v1::SnapshotPiece& piece) {
  GRAPHDB_CHECK(phase_ == Phase::kIdle && file_.has_value() && piece.offset() == received_);
  phase_ = Phase::kWriting;
  env_.scheduler.Cancel(silence_);
  const bool pipelined = !piece.compressed().empty();
  std::optional<std::string> data = pipelined ? DecompressPiece(piece.compressed()) : piece.data();
  const uint32_t crc = piece.crc32c();
  if (!data.has_value() || Crc32c(*data, received_crc_) != crc) {
    Fail(absl::DataLossError("a snapshot piece with a wrong checksum"));
    return;
  }
  const bool last = piece.last();
  const uint64_t received = received_ + data->size();
  if (staged_.compressed && !data->empty()) {
    const std::string plain = std::exchange(*data, {});
    PutStagedFrame(&*data, pipelined ? piece.compressed() : CompressPiece(plain));
  }
  const uint64_t bytes = staged_.bytes + data->size();
  const uint32_t file_crc = staged_.compressed ? Crc32c(*data, staged_.crc32c) : crc;
  auto done = [=, self = shared_from_this(), this](absl::Status status) {
    if (!GoesOn(std::move(status))) return;
    GRAPHDB_CHECK(phase_ == Phase::kWriting);
    received_ = received;
    received_crc_ = crc;
    staged_.crc32c = file_crc;
    staged_.bytes = bytes;
    phase_ = last ? Phase::kSealing : Phase::kIdle;
    Ack(false, false);
    if (last) {
      Seal();
      return;
    }
    early_.erase(early_.begin(), early_.lower_bound(received));
    if (const auto next = early_.extract(received)) return WritePiece(next.mapped());
    silence_ = env_.scheduler.After(
        pipelined ? kPipelinedSilenceMax : kSilenceMax, "snapshot.silence",
        [self, this] { GiveUp(absl::DeadlineExceededError("no more of it has come")); });
  };
  // Now and then, or the log's syncs would wait for gigabytes at the end.
  if (last || bytes / kSyncBytes() > staged_.bytes / kSyncBytes()) {
    env_.disk.WriteSynced(*file_, staged_.bytes, *std::move(data), std::move(done));
  } else {
    env_.disk.Write(*file_, staged_.bytes, *std::move(data), std::move(done));
  }
}

void SnapshotStage::Seal() {
  CloseFile();
  env_.disk.SyncDir([self = shared_from_this(), this](absl::Status status) {
    if (!GoesOn(std::move(status))) return;
    reader_.emplace(env_.disk, staged_);
    Verify();
  });
}

void SnapshotStage::Verify() {
  const bool whole = reader_->done() || GRAPHDB_MUTANT("rule-L6.verify");
  if (!GoesOn(whole ? absl::OkStatus() : reader_->Next(kVerifyBytes()).status())) return;
  if (!whole) {
    env_.scheduler.Post("snapshot.verify", [self = shared_from_this(), this] { Verify(); });
    return;
  }
  GRAPHDB_CHECK(phase_ == Phase::kSealing && !file_.has_value());
  GRAPHDB_CHECK_SIM(staged_.compressed ||
                    (staged_.bytes == received_ && staged_.crc32c == received_crc_));
  phase_ = Phase::kStaged;
  Done done = std::move(done_);
  done(staged_);
}

void SnapshotStage::GiveUp(absl::Status why) {
  given_up_ = std::move(why);
  if (phase_ == Phase::kIdle) (void)GoesOn(absl::OkStatus());  // else the call under way ends it
}

bool SnapshotStage::GoesOn(absl::Status status) {
  if (status.ok()) status = given_up_;
  if (status.ok()) return true;
  Fail(std::move(status));
  return false;
}

void SnapshotStage::CloseFile() {
  if (file_.has_value()) env_.disk.Close(*file_);
  file_.reset();
}

void SnapshotStage::Fail(absl::Status status) {
  GRAPHDB_CHECK_SIM(phase_ != Phase::kFailed && phase_ != Phase::kStaged);
  phase_ = Phase::kFailed;
  env_.scheduler.Cancel(silence_);
  CloseFile();
  // If the name was taken, the file is that of an earlier stage of this transfer, which removes it.
  if (!absl::IsAlreadyExists(status)) env_.disk.Remove(staged_.file, [](absl::Status) {});
  Ack(false, true);
  Done done = std::move(done_);
  done(std::move(status));  // may destroy this object
}

void SnapshotStage::Answer(bool installed) { Ack(installed, !installed); }

void SnapshotStage::Ack(bool installed, bool refused) {
  v1::PeerMessage message;
  v1::SnapshotAck* ack = message.mutable_snapshot_ack();
  ack->set_group(group_);
  ack->set_snapshot(id_);
  ack->set_offset(received_);
  ack->set_installed(installed);
  ack->set_refused(refused);
  link_.Send(from_, std::move(message));
}

}  // namespace graphdb::cluster
