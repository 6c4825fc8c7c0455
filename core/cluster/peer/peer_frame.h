// PeerFrame: what nearly every PeerMessage (proto/peer.proto) holds, Raft's messages or one half
// of a call, as plain values. The generated code, which is slow to make, move and destroy so
// many, reads and writes all others. bench/handwritten_benchmark.cc compares the two.
//
//   network.Send(to, EncodeFrame({.cluster_id = id, .store = store, .raft = {bytes}}));
//   PeerFrame frame;
//   if (!DecodeFrame(wire, &frame)) ... v1::PeerMessage::ParseFromString, then TakeFrame ...
//
// Invariants:
//   1. The bytes are those of a PeerMessage (protobuf.dev/programming-guides/encoding): either
//      code reads what the other has written.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "proto/peer.pb.h"

namespace graphdb::cluster {

struct RpcRequest {
  uint64_t id = 0;
  ShardId group = {};
  std::string body = {};
  bool pass_on = false;  // to the group's leader, or to `node` where it is for a node itself
  NodeId node = NodeId(0);
  Term term = {};  // of the sender's replica of `group`; 0: not stated

  friend bool operator==(const RpcRequest&, const RpcRequest&) = default;
};

struct RpcResponse {
  uint64_t id = 0;
  absl::Status status = {};  // of handing the request on; OK where `body` answers
  std::string body = {};

  friend bool operator==(const RpcResponse&, const RpcResponse&) = default;
};

struct PeerFrame {
  absl::string_view cluster_id = {};
  StoreId store = {};
  bool declines_leadership = false;
  uint32_t newest_version = 0;                          // 0: the first
  absl::InlinedVector<absl::string_view, 8> raft = {};  // none of them empty
  // One of the two at most.
  std::optional<RpcRequest> request = {};
  std::optional<RpcResponse> response = {};

  friend bool operator==(const PeerFrame&, const PeerFrame&) = default;
};

std::string EncodeFrame(const PeerFrame& frame);
// Into an empty frame, whose views are then of `bytes`. False: they hold something else, such as
// the failure of a call or a field of a later version, or are damaged; the generated code tells.
bool DecodeFrame(absl::string_view bytes, PeerFrame* frame);
// The views are of `message`, which loses the body of its call.
PeerFrame TakeFrame(v1::PeerMessage* message);

}  // namespace graphdb::cluster
