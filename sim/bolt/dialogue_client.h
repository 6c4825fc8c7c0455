// BoltDialogueClient: a driver that opens a connection, sends given messages one at a time, and
// returns the answers without judging them.
//
// Invariant: it has no timeout, so a session that never answers fails the run's liveness.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "core/bolt/framing.h"
#include "sim/bolt/socket.h"
#include "sim/bolt/transcript.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class BoltDialogueClient {
 public:
  using Done = absl::AnyInvocable<void(BoltTranscript)>;

  BoltDialogueClient(const Gateways& gateways, uint32_t client)
      : gateways_(gateways), client_(client) {}
  ~BoltDialogueClient();
  BoltDialogueClient(const BoltDialogueClient&) = delete;
  BoltDialogueClient& operator=(const BoltDialogueClient&) = delete;

  // One dialogue at a time. It has at least one message.
  void Run(NodeId gateway, BoltDialogue dialogue, Done done);

 private:
  void OnBytes(absl::string_view bytes);
  void SendCurrent();
  // `lost` says that the previous check found the connection broken.
  void WatchConnection(bool lost);
  void Finish();

  const Gateways gateways_;
  World& world_ = gateways_.world();
  const uint32_t client_;
  uint64_t dialogues_ = 0;
  std::shared_ptr<BoltSocket> socket_;  // null without a connection
  bolt::Dechunker dechunker_;
  BoltDialogue dialogue_;
  size_t current_ = 0;  // the message that is waiting for its answer
  BoltTranscript transcript_;
  Done done_;
};

}  // namespace graphdb::sim
