// BoltConnection: the server's end of one Bolt connection in a simulated process. It runs the
// shipped inbox and session on bytes, in place of the sockets and threads of prod/bolt.
//
// Invariants:
//   1. Requests are sent in order, each in an event of its own, as in the server.
//   2. No callback is made after the process has ended.
//
// Deterministic thread only. It must be owned by a shared_ptr. Destroying it is a disconnect, and
// must not happen inside `write` or `close`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/bolt/inbox.h"
#include "core/bolt/session.h"
#include "sim/env/event_loop.h"
#include "sim/env/sim_clock.h"

namespace graphdb::sim {

class BoltConnection final : public bolt::SessionHost,
                             public std::enable_shared_from_this<BoltConnection> {
 public:
  struct Options {
    Life life;             // of the server
    uint64_t session = 0;  // unique in the run, and not 0
    std::optional<bolt::OwnRoute> own_route = {};
    // Receives the answer to the handshake, and then whole messages.
    std::function<void(std::string bytes)> write;
    std::function<void()> close;
    std::function<void(v1::ClientRequest, bolt::Reply, bolt::Backlog)> send;
  };

  BoltConnection(EventLoop& loop, Options options);

  // These two must be called in an event of the server.
  void Receive(absl::string_view bytes);
  void SetCongested(bool congested);

  bool speaks_bolt() const { return session_ != nullptr; }
  // The names of the driver and of the library above it, as far as the client has sent them.
  std::string agent() const { return driver_agent_ + " " + library_agent_; }
  // Whether the client is waiting for an answer.
  bool has_open_request() const { return state_.unreleased_bytes > 0 || inbox_.has_messages(); }
  // Whether a transaction or statement is open in the database.
  bool has_open_call() const { return open_calls_ > 0; }
  // Whether the server would stop reading.
  bool IsFull() const { return inbox_.IsFull(state_); }

 private:
  struct Request {
    v1::ClientRequest message;
    bolt::Reply reply;
    bolt::Backlog backlog;
  };

  void Write(std::string bytes) override;
  bool IsCongested() const override { return congested_; }
  void Release(size_t bytes) override;
  void NoteLoggedIn(bool logged_in) override { state_.logged_in = logged_in; }
  void Close() override;
  void Send(v1::ClientRequest request, bolt::Reply reply, bolt::Backlog backlog) override;
  void After(Duration delay, absl::AnyInvocable<void()> callback) override;
  Instant Now() const override { return Instant() + loop_.now(); }
  int64_t WallUnixMilliseconds() const override {
    return ClockModel().wall_unix_ms_at_start + loop_.now().milliseconds();
  }

  void TakeHandshake(absl::string_view* bytes);
  void Pump();
  void NoteAgent(const bolt::Message& message);
  void SendOldest();
  void Post(const char* kind, void (BoltConnection::*step)());

  EventLoop& loop_;
  const Options options_;
  std::string handshake_;
  std::string driver_agent_;
  std::string library_agent_;
  bolt::Inbox inbox_;
  bolt::Inbox::SessionState state_;
  bool congested_ = false;
  std::deque<Request> unsent_;
  size_t open_calls_ = 0;
  std::shared_ptr<bolt::Session> session_;  // null until a version is agreed
};

}  // namespace graphdb::sim
