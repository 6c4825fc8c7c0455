// SnapshotStage: the receiving end of a whole-shard snapshot. Writes the pieces
// into a staging file, and once the last one is there and the checksum is
// right, makes file and name durable and hands the file over.
//
// Place: one per group that is being sent a snapshot; the group host installs
// what comes out (rule L6: stage and verify first).
//
// Invariants:
//   1. Pieces are written in order, one at a time. Compressed pieces that come
//      early wait; any other piece is answered with what has been received.
//   2. A staged snapshot handed over has been read back from the disk with the
//      checksum of what was written. Each piece had the sender's checksum.
//   3. One that fails or is given up leaves no file, and none open: an open
//      one would keep its space without a name.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/cluster/peer/peer_link.h"
#include "core/cluster/replica/staged_snapshot.h"
#include "core/env/env.h"

namespace graphdb::cluster {

// Held by shared_ptr: a completion of the disk may outlive the owner's interest.
class SnapshotStage : public std::enable_shared_from_this<SnapshotStage> {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<StagedSnapshot>)>;

  SnapshotStage(env::Env& env, PeerLink& link, NodeId from, const v1::SnapshotPiece& first,
                Done done);

  // With `compresses`, compressed pieces are stored as they are.
  void Start(bool compresses = false);
  uint64_t id() const { return id_; }
  void OnPiece(const v1::SnapshotPiece& piece);
  // Ends it with `why`, once the disk has answered what it was asked.
  void GiveUp(absl::Status why);
  // Tells the sender how it ended.
  void Answer(bool installed);

 private:
  enum class Phase { kCreating, kIdle, kWriting, kSealing, kStaged, kFailed };

  void WritePiece(const v1::SnapshotPiece& piece);
  void Seal();
  // One piece in each event: the node has other groups to serve.
  void Verify();
  // After each call of the disk. False: it has ended, and may be destroyed.
  bool GoesOn(absl::Status status);
  void CloseFile();
  void Fail(absl::Status status);
  void Ack(bool installed, bool refused);

  env::Env& env_;
  PeerLink& link_;
  const NodeId from_;
  const uint32_t group_;
  const uint64_t id_;
  Done done_;
  StagedSnapshot staged_;
  uint64_t received_ = 0;            // of the stream, which is the file unless that is compressed
  uint32_t received_crc_ = 0;        // likewise
  std::optional<env::FileId> file_;  // while it is open
  std::optional<StagedReader> reader_;  // while it is verified
  Phase phase_ = Phase::kCreating;
  absl::Status given_up_;  // OK: it isn't
  env::TimerId silence_ = env::kNoTimer;
  std::optional<v1::SnapshotPiece> held_;        // the first piece, until the file is there
  std::map<uint64_t, v1::SnapshotPiece> early_;  // by offset
};

}  // namespace graphdb::cluster
