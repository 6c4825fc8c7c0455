// Inbox: the messages of one connection between the socket and the session. A decoded message can
// take a hundred times its size, so the inbox keeps messages as bytes until the session has room.
// The connection can therefore read ahead, and sees a RESET or a disconnect behind large messages.
//
// Invariants:
//   1. Each message leaves as one Received, in order.
//   2. Before a login, messages leave one at a time, so that the outcome of the login decides
//      which limits apply to the messages that the client has sent behind it.
//   3. A large message is kept only as far as the pool has granted its memory.
//
// Not synchronised.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/bolt/framing.h"
#include "core/bolt/memory.h"
#include "core/bolt/session.h"

namespace graphdb::bolt {

class Inbox {
 public:
  static constexpr size_t kUnreleasedBytesMax = 1u << 20;
  static constexpr size_t kReadAheadBytesMax = 32u << 20;  // bolt.read_ahead_bytes_max
  static constexpr size_t kLoginBytesMax = 64u << 10;
  static constexpr size_t kLoginValuesMax = 1000;

  struct SessionState {
    size_t unreleased_bytes = 0;  // the sum of Received::bytes of the unanswered messages
    bool logged_in = false;
  };

  // `pool` may be null.
  explicit Inbox(std::shared_ptr<MemoryPool> pool = nullptr)
      : pool_(std::move(pool)), partial_memory_(pool_) {}

  void Add(absl::string_view bytes);
  // Returns the messages for which the session has room. After a fatal one, all input is dropped.
  std::vector<Received> Take(SessionState session);

  // Whether the connection must stop reading until the session has released a message.
  bool IsFull(SessionState session) const;
  bool has_messages() const { return !messages_.empty(); }
  bool has_partial_message() const { return dechunker_.message_bytes() > 0; }
  bool saw_goodbye() const { return saw_goodbye_; }
  bool refused() const { return refused_; }

 private:
  struct RawMessage {
    absl::StatusOr<std::string> bytes;
    MemoryHold memory;
  };

  absl::Status HoldPartialMessage(size_t bytes);
  RawMessage Pop();
  bool ExceedsLoginLimit() const;

  std::shared_ptr<MemoryPool> pool_;
  Dechunker dechunker_;
  MemoryHold partial_memory_;  // of the message in dechunker_
  std::deque<RawMessage> messages_;
  size_t bytes_ = 0;   // of messages_
  size_t resets_ = 0;  // in messages_
  bool saw_goodbye_ = false;
  bool refused_ = false;
};

}  // namespace graphdb::bolt
