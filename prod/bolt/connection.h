// Connection: one Bolt client on the network thread. It performs the handshakes, passes whole
// messages to the session, and writes the session's answers.
//
// Invariants:
//   1. It notices a disconnect at any time, also while its Inbox is full and it does not read.
//   2. Without a login, it lives for at most Options::login_timeout.
//   3. While a request is open, it writes something at least every Options::keep_alive_interval.
//      A NOOP passes through the event loop first, so a node whose loop hangs is silent.
//   4. With Options::run_aside, the network thread decodes no more than about kInlineBytesMax at
//      once. Meanwhile another thread has the Inbox to itself.
//
// The public methods may be called on any thread. The events are called on the network thread.
#pragma once

#include <array>
#include <atomic>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "core/bolt/inbox.h"
#include "core/bolt/memory.h"
#include "core/bolt/session.h"
#include "core/bolt/version.h"
#include "prod/bolt/socket_stream.h"
#include "prod/bolt/websocket.h"

namespace graphdb::bolt {

class Connection : public std::enable_shared_from_this<Connection> {
 public:
  static constexpr size_t kUnwrittenBytesMax = 256u << 10;
  static constexpr size_t kInlineBytesMax = 256u << 10;
  // How often a connection that does not read looks for a disconnect.
  static constexpr std::chrono::milliseconds kProbeInterval{50};

  struct Options {
    Site site;
    std::chrono::nanoseconds keep_alive_interval;
    std::chrono::nanoseconds login_timeout;
    std::shared_ptr<MemoryPool> memory = {};  // may be null
    // Runs `work` on another thread, and then `done` on the network thread. May be null.
    std::function<void(absl::AnyInvocable<void()> work, absl::AnyInvocable<void()> done)>
        run_aside = nullptr;
  };
  struct Client {
    Version version;
    std::string peer;              // as gRPC writes it
    std::string certificate_name;  // empty without a verified certificate
  };
  struct Events {
    std::function<void(std::shared_ptr<Connection>, Client)> opened;
    // Also called without messages when the connection is no longer congested.
    std::function<void(std::vector<Received>)> received;
    // Asks the event loop to call AnswerNoopDue.
    std::function<void(std::shared_ptr<Connection>)> noop_due;
    std::function<void()> closed;         // exactly once, also without `opened`
    std::function<void()> socket_closed;  // exactly once, after `closed`
  };

  // `options` outlives the network thread.
  Connection(std::shared_ptr<SocketStream> socket, const Options& options, Events events);

  void Start();
  // `bytes` are whole messages, so a NOOP may follow them.
  void Write(std::string bytes);
  // Without `writes`, it asks again later.
  void AnswerNoopDue(bool writes);
  bool IsCongested() const { return unwritten_ >= kUnwrittenBytesMax; }
  void Release(size_t bytes);
  // Must precede the Release of the message that has changed it.
  void NoteLoggedIn(bool logged_in);
  void CloseAfterWrites();

 private:
  using Step = void (Connection::*)();

  Stream& stream();
  // Returns a callback that closes the connection after an error, and otherwise takes the step.
  Stream::Done Then(Step step);
  // Takes the step on the network thread, unless the connection is closed by then.
  void Post(Step step);
  void After(asio::steady_timer& timer, std::chrono::nanoseconds delay, Step step);

  void AwaitLogin();
  void CloseUnlessLoggedIn();
  void ReadHandshake();
  void OnHandshakeBytes();
  void AcceptWebSocket();

  Inbox::SessionState session_state() const;
  void Pump();
  void DecodeAside();
  void PassOn(std::vector<Received> messages);
  void Read();
  void OnInput(size_t bytes);
  void Probe();

  bool HasOpenRequest() const;
  void ScheduleKeepAlive();
  void KeepAlive();
  void AskForNoop();
  void AppendNoop();
  void SkipNoop() { noop_asked_ = false; }

  void WriteNext();
  void BeginClosing();
  void Finish();
  void Close();

  const std::shared_ptr<SocketStream> socket_;
  const asio::any_io_executor executor_;
  const Options& options_;
  const Events events_;
  std::unique_ptr<WebSocket> websocket_;  // null for plain Bolt
  asio::steady_timer deadline_timer_;
  asio::steady_timer keep_alive_timer_;
  asio::steady_timer probe_timer_;

  std::array<char, 16u << 10> input_{};
  std::string handshake_;
  Inbox inbox_;
  bool reading_ = false;  // stays set once the input has ended
  bool probing_ = false;
  size_t input_bytes_ = 0;  // since the inbox was last empty
  bool decoding_aside_ = false;
  std::optional<size_t> read_meanwhile_;  // into `input_`

  std::string writing_;
  std::string to_write_;
  bool keeping_alive_ = false;
  bool wrote_recently_ = false;
  bool noop_asked_ = false;

  enum class State : uint8_t { kOpen, kFlushing, kFinishing, kClosed };
  State state_ = State::kOpen;

  std::atomic<size_t> unreleased_{0};
  std::atomic<size_t> unwritten_{0};
  std::atomic<bool> pump_on_release_{false};
  std::atomic<bool> logged_in_{false};
};

}  // namespace graphdb::bolt
