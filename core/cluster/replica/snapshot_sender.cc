#include "core/cluster/replica/snapshot_sender.h"

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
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

}  // namespace

// Reads the pieces in order, on any thread.
class SnapshotSender::Source {
 public:
  Source(std::unique_ptr<env::KvReader> reader, std::vector<storage::KeyRange> ranges,
         const SnapshotTransfer& transfer)
      : reader_(std::move(reader)),
        ranges_(std::move(ranges)),
        piece_bytes_(transfer.piece_bytes),
        compresses_(transfer.pipelined) {}

  std::optional<Piece> Next() {
    Piece piece;
    std::string data;
    while (data.size() < piece_bytes_) {
      if (iterator_ == nullptr) {
        if (range_ == ranges_.size()) {
          piece.message.set_last(true);
          break;
        }
        iterator_ = reader_->Iterate(ranges_[range_].begin, ranges_[range_].end);
      }
      if (iterator_->Valid()) {
        PutStagedPair(&data, iterator_->key(), iterator_->value());
        iterator_->Next();
        continue;
      }
      if (!iterator_->status().ok()) return std::nullopt;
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
  const std::unique_ptr<env::KvReader> reader_;
  const std::vector<storage::KeyRange> ranges_;
  const size_t piece_bytes_;
  const bool compresses_;
  size_t range_ = 0;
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
  reading_ = true;
  if (!transfer_.pipelined || env_.workers == nullptr) return OnRead(source_->Next());
  const auto piece = std::make_shared<std::optional<Piece>>();
  env_.workers->Run(
      env::Workers::Lane::kBackground, "snapshot.read",
      [piece, source = source_] { *piece = source->Next(); },
      [this, piece, alive = alive_] {
        if (*alive && done_ != nullptr) OnRead(std::move(*piece));
      });
}

void SnapshotSender::OnRead(std::optional<Piece> piece) {
  if (!piece.has_value()) return Finish(false);
  piece->message.set_group(transfer_.group.value());
  piece->message.set_snapshot(transfer_.id);
  piece->message.set_meta(transfer_.meta);
  piece->message.set_to_replica(transfer_.to_replica.value());
  const Duration pause =
      link_.PaceTransfer(piece->message.compressed().size(), transfer_.bytes_per_second);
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
      return Finish(false);
    }
    for (const Piece& piece : unacknowledged_) Send(piece);
    AwaitAck();
  });
}

void SnapshotSender::OnAck(const v1::SnapshotAck& ack) {
  if (ack.snapshot() != transfer_.id || done_ == nullptr) return;
  if (ack.installed() || ack.refused()) return Finish(ack.installed());
  if (unacknowledged_.empty() || ack.offset() < unacknowledged_.front().end) return;
  resends_ = 0;
  if (unacknowledged_.front().message.last()) return;  // the receiver installs and then says so
  while (!unacknowledged_.empty() && !unacknowledged_.front().message.last() &&
         unacknowledged_.front().end <= ack.offset()) {
    acknowledged_ = unacknowledged_.front().end;
    unacknowledged_.pop_front();
  }
  moved_ = env_.clock.Monotonic();
  env_.scheduler.Cancel(timer_);
  if (!unacknowledged_.empty()) AwaitAck();
  ReadNext();
}

void SnapshotSender::Finish(bool installed) {
  env_.scheduler.Cancel(timer_);
  if (done_ == nullptr) return;
  std::exchange(done_, nullptr)(installed);  // may destroy this object
}

}  // namespace graphdb::cluster
