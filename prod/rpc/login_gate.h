// LoginGate: bounds the memory of each connection to the client port that has not logged in. It
// decides when the connection's ReadMeter gets more credit.
//
// A request cannot be refused from its metadata, because released clients may put their password at
// the end of a first request of 8 MiB. A connection that has logged in stays unmetered even if its
// user is removed, although its requests are then refused.
//
// Invariants, for such a connection while logins are required:
//   1. One call at a time has the turn, in which it receives a request and has its credentials
//      checked. Flow control limits each of the others to kWindowBytes.
//   2. A call is refused as soon as more has arrived than its request may contain.
//   3. Nothing more is read while the connection has too many open calls.
//   4. The connection is closed if it sends more than kIdleBytesMax that no call receives.
//
// Private to prod/rpc. The loop's thread only, except for OnSpent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "prod/rpc/queue_loop.h"
#include "prod/rpc/read_meter.h"
#include "proto/client.pb.h"

namespace graphdb::prod {

class LoginGate {
 public:
  // HTTP/2's default window of a stream. The server must not enlarge it.
  static constexpr size_t kWindowBytes = 64u << 10;
  static constexpr size_t kCallsMax = 256;
  // More calls than this may together receive no more than one request of the largest size.
  static constexpr size_t kFewCalls = 32;
  // What may arrive while a call without a turn waits for a message.
  static constexpr size_t kSideBytesMax = 1u << 20;
  static constexpr size_t kIdleBytesMax = 2u << 20;

  // The gate's view of a call.
  class Visitor {
   public:
    virtual ~Visitor();

   protected:
    // Call this first. On a connection that is not limited, the others then have nothing to do.
    void Enter(LoginGate* gate, const std::function<std::string()>& peer);
    bool awaits_login() const;
    // Calls OnTurn, possibly at once.
    void AwaitTurn();
    void BeginRead();
    void EndRead();
    // Also ends the wait for a turn.
    void EndTurn();
    // Lifts the limits of the connection.
    void NoteLogin();

    virtual void OnTurn() {}
    // Must end the call. Its turn and its read have already been ended.
    virtual void OnRefused(v1::ErrorInfo error) = 0;

   private:
    friend class LoginGate;

    LoginGate* gate_ = nullptr;
    std::shared_ptr<ReadMeter> meter_;  // null if the connection was not limited
    bool waiting_ = false;
    bool reading_ = false;
    uint64_t read_from_ = 0;  // the meter's count when the read began
    size_t companions_ = 0;   // other calls that were open during the read
  };

  // `required` may be empty, which means never.
  LoginGate(QueueLoop* loop, std::function<bool()> required)
      : loop_(loop), required_(std::move(required)) {}

  void set_port(int port) { port_ = port; }
  bool required() const { return required_ && required_(); }
  // For ReadMeter. Any thread.
  void OnSpent(std::shared_ptr<ReadMeter> meter);

 private:
  struct Connection;

  static Connection& ConnectionOf(ReadMeter& meter);
  static void Refuse(Visitor& call, v1::ErrorInfo error);
  static void RefuseLongReads(Connection& connection, uint64_t bytes_read);
  static void RefuseWaitingCalls(Connection& connection);
  void Review(ReadMeter& meter) const;
  void ReviewWhenSettled(std::shared_ptr<ReadMeter> meter, uint64_t entered_max);
  void ReviewLater(const std::shared_ptr<ReadMeter>& meter);

  QueueLoop* const loop_;
  const std::function<bool()> required_;
  int port_ = 0;
  uint64_t entered_ = 0;  // calls so far on connections that were limited
};

}  // namespace graphdb::prod
