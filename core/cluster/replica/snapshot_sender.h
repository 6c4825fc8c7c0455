// SnapshotSender: sends the whole of one shard to one replica, piece by piece.
//
// Place: made by the group host when Raft finds that a follower needs entries
// that are compacted away; reads a stable engine snapshot taken at the applied
// index that `meta` names (rule L6).
//
// Invariants:
//   1. At most `window` pieces are unacknowledged, and only one until the receiver
//      has acknowledged the first. After a silence, all of them are sent again.
//   2. `done` is called exactly once: with OK when the receiver has installed, and with kDataLoss
//      if the stream contradicts the shard's counts or records.
//   3. However often pieces are lost, who gets on is not given up.
//   4. The last piece, without which nothing is installed, is sent only after the stream has been
//      checked against the shard's counts or, without counts, the engine's files have been verified
//      (rule K1). A damaged file halts the process.
//
// Bytes of the stream: for every key in order, varint length and key, varint
// length and value. Deterministic thread only.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/cluster/peer/peer_link.h"
#include "core/cluster/replica/state_machine.h"
#include "core/env/env.h"
#include "core/env/kv_engine.h"

namespace graphdb::cluster {

inline constexpr int kSnapshotResendsMax = 20;

struct SnapshotTransfer {
  ShardId group;
  std::string from_name;  // of this node, for errors
  NodeId to;
  ReplicaId to_replica;
  uint64_t id = 0;         // drawn; names the transfer in pieces and acks
  std::string meta;        // an encoded raft snapshot message
  LogIndex index;          // that `meta` names
  size_t piece_bytes = 0;  // about
  // Since cluster version 4: pieces are read and compressed on a worker, and a transfer that has
  // begun outlasts a longer loss of the connection.
  bool pipelined = false;
  uint32_t window = 1;
  uint64_t bytes_per_second = 0;  // of all transfers from this node; 0: no limit
};

class SnapshotSender {
 public:
  using Done = absl::AnyInvocable<void(const absl::Status& result)>;

  SnapshotSender(env::Env& env, PeerLink& link, SnapshotTransfer transfer,
                 std::unique_ptr<env::KvReader> reader, std::vector<storage::KeyRange> ranges,
                 Done done);
  ~SnapshotSender();

  void Start();
  void OnAck(const v1::SnapshotAck& ack);
  const SnapshotTransfer& transfer() const { return transfer_; }
  uint64_t acknowledged() const { return acknowledged_; }

 private:
  class Source;
  struct Piece {
    v1::SnapshotPiece message;
    uint64_t end = 0;                  // in the stream
    bool awaits_verification = false;  // only an empty last piece follows
  };

  void ReadNext();
  void OnRead(absl::StatusOr<Piece> piece);
  void VerifyFiles();
  // The receiver gives up after a silence, so it gets empty pieces while the files are verified.
  void KeepAlive();
  void Fail(const absl::Status& why);
  void Send(const Piece& piece);
  void AwaitAck();
  void Finish(const absl::Status& result);

  env::Env& env_;
  PeerLink& link_;
  const SnapshotTransfer transfer_;
  const std::shared_ptr<Source> source_;  // shared with a worker
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  Done done_;

  // The last piece stays until the end, because it also asks whether the install is done.
  std::deque<Piece> unacknowledged_;
  uint64_t acknowledged_ = 0;
  bool reading_ = false;  // or waiting for the throttle or the verification
  // The end of the stream, from when it has been read until the files have been verified.
  std::optional<Piece> unverified_end_;
  int resends_ = 0;
  Instant moved_;  // when acknowledged_ rose last
  env::TimerId timer_ = env::kNoTimer;
  env::TimerId pause_ = env::kNoTimer;
};

}  // namespace graphdb::cluster
