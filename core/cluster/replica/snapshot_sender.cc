#include "core/cluster/replica/snapshot_sender.h"

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/counting_reader.h"
#include "core/cluster/replica/damage.h"
#include "core/cluster/replica/piece_codec.h"
#include "core/cluster/replica/staged_snapshot.h"
#include "core/env/workers.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kResendAfter = Duration::Milliseconds(500);
// As where an answer takes longer than that.
constexpr Duration kResendSoon = Duration::Microseconds(100);
// Far less than kSnapshotResendsMax resends take, even where some of them come soon.
constexpr Duration kSilentMin = Duration::Seconds(2);
// A pipelined transfer that has begun is continued after a silence of up to a minute.
constexpr int kResumedResendsMax = 120;
// Several fit into the silence that a receiver accepts.
constexpr Duration kKeepAlivePeriod = Duration::Seconds(3);

}  // namespace

// Reads the pieces in order, on any thread.
class SnapshotSender::Source {
 public:
  Source(std::unique_ptr<env::KvReader> reader, std::vector<storage::KeyRange> ranges,
         const SnapshotTransfer& transfer)
      : reader_(std::move(reader), transfer.group, transfer.from_name),
        ranges_(std::move(ranges)),
        piece_bytes_(transfer.piece_bytes),
        compresses_(transfer.pipelined) {}

  const std::vector<storage::KeyRange>& ranges() const { return ranges_; }

  absl::StatusOr<Piece> Next() {
    Piece piece;
    std::string data;
    while (data.size() < piece_bytes_) {
      if (iterator_ == nullptr) {
        if (range_ == ranges_.size()) {
          GRAPHDB_ASSIGN_OR_RETURN(const bool confirmed, CheckStream());
          piece.message.set_last(confirmed);
          piece.awaits_verification = !confirmed;
          break;
        }
        iterator_ = reader_.Iterate(ranges_[range_].begin, ranges_[range_].end);
      }
      if (iterator_->Valid()) {
        // The receiver's sorted load relies on the order.
        GRAPHDB_CHECK_SIM(std::exchange(last_key_, std::string(iterator_->key())) <
                          iterator_->key());
        PutStagedPair(&data, iterator_->key(), iterator_->value());
        iterator_->Next();
        continue;
      }
      GRAPHDB_RETURN_IF_ERROR(iterator_->status());
      iterator_ = nullptr;
      ++range_;
    }
    crc_ = Crc32c(data, crc_);
    piece.message.set_crc32c(crc_);
    piece.message.set_offset(offset_);
    piece.end = offset_ += data.size();
    if (compresses_) {
      piece.message.set_compressed(CompressPiece(data));
    } else {
      piece.message.set_data(std::move(data));
    }
    return piece;
  }

 private:
  // False if the files must be verified first. The caller asks again when they have been.
  absl::StatusOr<bool> CheckStream() {
    if (std::exchange(checked_, true) || GRAPHDB_MUTANT("rule-K1.transfer-counts")) return true;
    GRAPHDB_ASSIGN_OR_RETURN(const bool confirmed, reader_.CompareCounts());
    if (!ranges_.empty()) GRAPHDB_RETURN_IF_ERROR(reader_.CheckOwnRecords());
    return confirmed || GRAPHDB_MUTANT("rule-K1.transfer-files");
  }

  const CountingReader reader_;
  const std::vector<storage::KeyRange> ranges_;
  const size_t piece_bytes_;
  const bool compresses_;
  bool checked_ = false;
  size_t range_ = 0;
  std::string last_key_;  // only with costly checks
  std::unique_ptr<env::KvIterator> iterator_;
  uint64_t offset_ = 0;
  uint32_t crc_ = 0;  // of the stream up to offset_
};

SnapshotSender::SnapshotSender(env::Env& env, PeerLink& link, SnapshotTransfer transfer,
                               std::unique_ptr<env::KvReader> reader,
                               std::vector<storage::KeyRange> ranges, Done done)
    : env_(env),
      link_(link),
      transfer_(std::move(transfer)),
      source_(std::make_shared<Source>(std::move(reader), std::move(ranges), transfer_)),
      done_(std::move(done)) {}

SnapshotSender::~SnapshotSender() {
  env_.scheduler.Cancel(timer_);
  env_.scheduler.Cancel(pause_);
  *alive_ = false;
}

void SnapshotSender::Start() {
  moved_ = env_.clock.Monotonic();
  ReadNext();
}

void SnapshotSender::ReadNext() {
  const size_t window = acknowledged_ == 0 ? 1 : transfer_.window;
  if (reading_ || done_ == nullptr || unacknowledged_.size() >= window) return;
  if (!unacknowledged_.empty() && unacknowledged_.back().message.last()) return;
  if (unverified_end_.has_value()) {
    // Not sooner, or every attempt to reach a dead node would read all files.
    if (unacknowledged_.empty()) VerifyFiles();
    return;
  }
  reading_ = true;
  if (!transfer_.pipelined || env_.workers == nullptr) return OnRead(source_->Next());
  const auto piece = std::make_shared<absl::StatusOr<Piece>>();
  env_.workers->Run(
      env::Workers::Lane::kBackground, "snapshot.read",
      [piece, source = source_] { *piece = source->Next(); },
      [this, piece, alive = alive_] {
        if (*alive && done_ != nullptr) OnRead(std::move(*piece));
      });
}

void SnapshotSender::OnRead(absl::StatusOr<Piece> piece) {
  if (!piece.ok()) return Fail(piece.status());
  piece->message.set_group(transfer_.group.value());
  piece->message.set_snapshot(transfer_.id);
  piece->message.set_meta(transfer_.meta);
  piece->message.set_to_replica(transfer_.to_replica.value());
  if (piece->awaits_verification) {
    unverified_end_.emplace(*piece);
    v1::SnapshotPiece& empty = unverified_end_->message;
    empty.clear_data();
    empty.clear_compressed();
    empty.set_offset(piece->end);
    if (piece->message.offset() == piece->end) {
      reading_ = false;
      return ReadNext();
    }
  }
  const Duration pause =
      link_.PaceTransfer(piece->message.compressed().size(), transfer_.bytes_per_second);
  GRAPHDB_CHECK_SIM(piece->message.offset() ==
                    (unacknowledged_.empty() ? acknowledged_ : unacknowledged_.back().end));
  GRAPHDB_CHECK_SIM(unacknowledged_.size() < (acknowledged_ == 0 ? 1 : transfer_.window));
  GRAPHDB_CHECK_SIM(!piece->message.last() || !unverified_end_.has_value());
  unacknowledged_.push_back(*std::move(piece));
  Send(unacknowledged_.back());
  if (unacknowledged_.size() == 1) AwaitAck();
  const auto go_on = [this] {
    reading_ = false;
    ReadNext();
  };
  if (pause == Duration()) return go_on();
  pause_ = env_.scheduler.After(pause, "snapshot.throttle", go_on);
}

void SnapshotSender::VerifyFiles() {
  reading_ = true;
  if (acknowledged_ > 0) KeepAlive();
  env::KvVerification what;
  for (const auto& range : source_->ranges()) what.ranges.emplace_back(range.begin, range.end);
  env_.kv.Verify(std::move(what), [this, alive = alive_](const absl::Status& verified) {
    if (!*alive || done_ == nullptr) return;
    env_.scheduler.Cancel(timer_);
    const absl::Status error = FileCheckError(transfer_.from_name, verified);
    if (absl::IsDataLoss(error)) return env_.process.Halt(error);
    if (!error.ok()) return Fail(error);
    unverified_end_.reset();
    reading_ = false;
    ReadNext();
  });
}

void SnapshotSender::KeepAlive() {
  timer_ = env_.scheduler.After(kKeepAlivePeriod, "snapshot.keep_alive", [this] {
    Send(*unverified_end_);
    KeepAlive();
  });
}

void SnapshotSender::Fail(const absl::Status& why) {
  env_.log.Log(
      absl::IsDataLoss(why) ? env::LogLevel::kError : env::LogLevel::kWarning, "cluster",
      absl::StrCat(GroupText(transfer_.group), ": a snapshot was not sent: ", why.message()));
  Finish(why);
}

void SnapshotSender::Send(const Piece& piece) {
  v1::PeerMessage message;
  *message.mutable_snapshot_piece() = piece.message;
  if (GRAPHDB_BUGGIFY("cluster.snapshot_piece_again")) link_.Send(transfer_.to, message);
  link_.Send(transfer_.to, std::move(message));
}

void SnapshotSender::AwaitAck() {
  const bool soon = GRAPHDB_BUGGIFY("cluster.snapshot_resent_soon");
  timer_ = env_.scheduler.After(soon ? kResendSoon : kResendAfter, "snapshot.resend", [this] {
    const bool resumes = transfer_.pipelined && acknowledged_ > 0;
    if (++resends_ > (resumes ? kResumedResendsMax : kSnapshotResendsMax)) {
      GRAPHDB_CHECK_SIM(env_.clock.Monotonic() - moved_ >= kSilentMin)
          << "a snapshot that gets on is given up, at byte " << acknowledged_;
      return Finish(absl::DeadlineExceededError("the receiver does not answer"));
    }
    for (const Piece& piece : unacknowledged_) Send(piece);
    AwaitAck();
  });
}

void SnapshotSender::OnAck(const v1::SnapshotAck& ack) {
  if (ack.snapshot() != transfer_.id || done_ == nullptr) return;
  if (ack.installed()) return Finish(absl::OkStatus());
  if (ack.refused()) return Finish(absl::AbortedError("the receiver has refused it"));
  if (unacknowledged_.empty() || ack.offset() < unacknowledged_.front().end) return;
  resends_ = 0;
  if (unacknowledged_.front().message.last()) return;  // the receiver installs and then says so
  while (!unacknowledged_.empty() && !unacknowledged_.front().message.last() &&
         unacknowledged_.front().end <= ack.offset()) {
    acknowledged_ = unacknowledged_.front().end;
    unacknowledged_.pop_front();
  }
  GRAPHDB_CHECK_SIM(acknowledged_ <= ack.offset());
  GRAPHDB_CHECK_SIM(unacknowledged_.empty() ||
                    unacknowledged_.front().message.offset() == acknowledged_);
  moved_ = env_.clock.Monotonic();
  env_.scheduler.Cancel(timer_);
  if (!unacknowledged_.empty()) AwaitAck();
  ReadNext();
}

void SnapshotSender::Finish(const absl::Status& result) {
  env_.scheduler.Cancel(timer_);
  if (done_ == nullptr) return;
  std::exchange(done_, nullptr)(result);  // may destroy this object
}

}  // namespace graphdb::cluster
