// Session: the state machine of one Bolt connection. It turns messages into requests of the client
// API, and knows nothing of sockets or threads.
//
// Bolt therefore has the same logins, roles and limits as gRPC, and the simulator and the fuzzers
// can run it.
//
// Invariants:
//   1. Every message but GOODBYE gets exactly one SUCCESS, FAILURE or IGNORED, in order, unless the
//      connection ends.
//   2. No statement runs before a login has succeeded.
//   3. Dropping a Call tells the node that its client has gone. So a failure, a RESET or the end of
//      the session stops the statements and rolls the transaction back.
//
// The loop's thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/bolt/call.h"
#include "core/bolt/memory.h"
#include "core/bolt/notifications.h"
#include "core/bolt/packstream.h"
#include "core/bolt/responses.h"
#include "core/bolt/routing.h"
#include "core/bolt/version.h"
#include "core/client/safe_retry.h"
#include "core/env/time.h"

namespace graphdb::bolt {

using Reply = absl::AnyInvocable<void(v1::ClientResponse)>;
using Backlog = std::function<std::optional<size_t>()>;

class SessionHost {
 public:
  virtual ~SessionHost() = default;
  virtual void Write(std::string bytes) = 0;
  // While it is true no records are written. Session::Advance is called when it has changed.
  virtual bool IsCongested() const = 0;
  // The session is done with a message of this size.
  virtual void Release(size_t bytes) = 0;
  virtual void NoteLoggedIn(bool logged_in) = 0;
  // After what has been written.
  virtual void Close() = 0;
  virtual void Send(v1::ClientRequest request, Reply reply, Backlog backlog) = 0;
  virtual void After(Duration delay, absl::AnyInvocable<void()> callback) = 0;
  virtual Instant Now() const = 0;
  virtual int64_t WallUnixMilliseconds() const = 0;
};

struct Received {
  absl::StatusOr<Message> message;
  size_t bytes = 0;
  bool fatal = false;        // nothing can be read after it
  std::string encoded = {};  // of a long message
  MemoryHold memory = {};
};

class Session : public std::enable_shared_from_this<Session> {
 public:
  struct Options {
    Version version;
    uint64_t id = 0;  // random and not 0; also the session of its writes (rule T7)
    std::optional<OwnRoute> own_route = {};
    std::shared_ptr<MemoryPool> memory = {};  // for unread results; may be null
  };

  // `host` outlives the session.
  Session(SessionHost& host, Options options) : host_(host), options_(std::move(options)) {}

  void Receive(Received received);
  // Works on the messages until it has to wait.
  void Advance();

 private:
  enum class State : uint8_t { kNew, kLoggedOut, kReady, kFailed, kClosed };
  using CallRef = std::shared_ptr<Call>;
  struct Transaction {
    CallRef begin;
    uint64_t steps = 0;
  };
  // Of the message at the front of the queue.
  struct Progress {
    CallRef call;
    Instant began;
    std::optional<v1::ClientRequest> unsettled;  // a write, as it has to be repeated
    client::SafeRetry retry;                     // of `unsettled`
    bool pausing = false;
    CallRef discard;  // the request that stops a read in a transaction
    int64_t records = 0;
  };

  // Each returns false if the message is not answered yet; it is then called again.
  bool Handle(Received& received);
  bool Dispatch(Message& message);
  bool Hello(const Message& message);
  bool LogOn(const v1::Value& token, Packer success);
  bool LogOff();
  bool Reset();
  bool Route(const Message& message);
  bool Begin(const v1::Value& extra);
  bool Run(Message& message);
  bool Pull(const v1::Value& extra, bool sends);
  // The end of an auto-commit read whose remaining rows are not wanted.
  bool Abandon();
  bool Commit();
  bool Rollback();

  CallRef Send(v1::ClientRequest request);
  // Applies the options of RUN or BEGIN. Returns the failure, if there is one.
  std::optional<Failure> Prepare(const v1::Value& extra, v1::ClientRequest* request);
  std::optional<Failure> ChooseDatabase(const v1::Value& extra);
  void DiscardStep();
  void AddStep(v1::ClientRequest* request);
  // Whether the earlier statements of the transaction have ended, or a failure has been sent.
  bool AwaitStatements();
  absl::Status HoldUnreadResults();
  // Keeps a write, so that Settles can repeat it. It leaves `request` as it was.
  void KeepForRetry(v1::ClientRequest& request);
  v1::ClientRequest UnsettledRequest() const;
  // Whether the outcome of progress_.call is unknown and is being asked for again.
  bool Settles();
  void EndTransaction();
  void Write(const Packer& message);
  // These return true.
  bool Answer(const Packer& message);
  bool Fail(const Failure& failure);
  bool Fail(const v1::ErrorInfo& error);
  // For an error of Decode or of a MemoryHold.
  bool Fail(const absl::Status& status);

  SessionHost& host_;
  const Options options_;
  Dialect dialect_;
  NotificationFilter filter_of_hello_;
  bool may_guess_database_ = true;  // see MayGuessDatabase
  State state_ = State::kNew;
  std::optional<v1::Credentials> credentials_;
  uint64_t sequence_ = 0;
  uint64_t issued_unix_s_ = 0;  // of that sequence
  // Of the current transaction or auto-commit statement.
  std::string database_;
  NotificationFilter filter_;
  bool has_own_timeout_ = false;  // the client has given the transaction one

  std::deque<Received> queue_;
  size_t resets_queued_ = 0;
  Progress progress_;
  bool advancing_ = false;
  bool advance_again_ = false;
  std::string output_;

  std::optional<Transaction> transaction_;
  std::map<int64_t, CallRef> results_;  // open ones, by qid
  int64_t last_qid_ = -1;
  const std::shared_ptr<Call::Unread> unread_ = std::make_shared<Call::Unread>();
  MemoryHold unread_memory_{options_.memory};
};

}  // namespace graphdb::bolt
