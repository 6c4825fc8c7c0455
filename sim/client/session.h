// Session: one client as its library would be: a session id, a sequence per
// write, and retries that keep "exactly once" (rule T7): an unknown outcome is
// asked for again with the same sequence and retry = true, at another gateway.
//
//   Session session(world, client, rng, counters);
//   session.ConnectTo(gateways);  // if not the nodes of `world`
//   session.Run(op, {}, [](OpOutcome outcome) { ... });
//
// Invariants:
//   1. kOk and kFail are certain: kFail had no effect and never will have.
//   2. One request at a time.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/client/safe_retry.h"
#include "core/env/random.h"
#include "sim/check/client_reports.h"
#include "sim/client/operation.h"
#include "sim/client/stepwise.h"
#include "sim/deployment/gateways.h"

namespace graphdb::sim {

class BoltClient;
class BoltDialogueClient;

struct SessionPolicy {
  // Attempts before an outcome stays unknown; 0: until it is known and good.
  uint32_t attempts_max = 6;
  Duration timeout = Duration::Milliseconds(2000);
  std::optional<NodeId> gateway = {};  // it asks no other
  bool faultless = false;  // it always has a session, and sends no transaction of several steps
  // It repeats temporary refusals with a growing pause, as the client library does. Otherwise the
  // caller judges each refusal, and the client has the faults of RunOptions::clients.
  bool like_library = false;
  // These apply with `like_library`.
  bool anonymous = false;
  uint32_t impatient_percent = 0;  // of the attempts: abandoned within milliseconds
  uint32_t tardy_percent = 0;      // of the retries: sent seconds later
  std::optional<Duration> gives_up_after = {};
  std::function<void(const v1::ClientResponse&, bool repeats)> on_error = nullptr;
};

// The parts of the last response that the outcome has kept.
v1::ClientResponse ResponseOf(const OpOutcome& outcome);

class Session {
 public:
  using Done = absl::AnyInvocable<void(OpOutcome)>;

  // `world` and `counters` outlive it.
  Session(World& world, uint32_t client, Random rng, SessionCounters& counters);

  // Requires that no request is under way.
  void ConnectTo(Gateways gateways);
  void Run(const PlannedOp& op, SessionPolicy policy, Done done);
  // Like Run, but the caller sends the steps of a transaction to host() itself. It then calls
  // Commit with the last step, or Abort with the error.
  void Open(const PlannedOp& op, SessionPolicy policy, Done done);
  void Commit(const v1::ClientRequest& commit);
  void Abort(const v1::ErrorInfo& error);

  const v1::ClientRequest& request() const { return request_; }
  Host host() const { return gateways_.host(gateway_); }
  bool busy() const { return static_cast<bool>(done_); }
  uint32_t client() const { return client_; }
  uint64_t session() const { return session_; }
  Random& rng() { return rng_; }
  // What the request under way has met so far, for the report of a run that hangs.
  std::string Describe() const;

 private:
  World& world() const { return gateways_.world(); }
  bool Sometimes(uint32_t percent);
  // Whether the client behaves unlike others, now.
  bool Happens(ChoiceKind kind, uint32_t ppm);
  // Chooses the session and the time of issue of a write. `faulty`: as RunOptions::clients says.
  void IssueWrite(bool faulty);
  void Attempt();
  void RunOverBolt();
  void RunDialogue(const BoltDialogue& dialogue);
  // Sends the first request of `script_` that has no answer.
  void ContinueScript();
  void Send(World::Done done);
  // Asks the gateway so many nodes further on from now on.
  void TurnTo(uint64_t step);
  void OnResult(uint64_t attempt, CallResult result);
  void OnAnswer(v1::ClientResponse response);
  void RetryLikeLibrary(CallResult result);
  void AttemptAfter(Duration pause);
  // Repeats the request or gives it up.
  void Again(client::RetryAction action);
  void Record(TraceEvent::Kind kind, NodeId peer, absl::string_view text);
  void Finish(Outcome outcome, v1::ErrorReason reason, v1::ClientResponse response);

  Gateways gateways_;
  const uint32_t client_;
  uint64_t session_;
  Random rng_;
  SessionCounters& counters_;
  NodeId gateway_;
  v1::ClientRequest request_;
  std::optional<v1::ClientRequest> commit_;  // is sent in place of the first attempt
  bool multi_shard_ = false;
  std::shared_ptr<Stepwise> steps_;                // if the request is made as a transaction
  std::shared_ptr<BoltClient> bolt_;               // made for the first request over Bolt
  std::shared_ptr<BoltDialogueClient> dialogues_;  // likewise
  std::string protocol_error_;
  BoltTranscript transcript_;
  std::vector<v1::ClientRequest> script_;
  std::vector<v1::ClientResponse> answers_;
  v1::ErrorInfo error_;  // of the last attempt
  std::vector<v1::QueryRequest> earlier_;
  std::optional<Duration> pause_before_commit_;
  bool verbatim_ = false;
  bool write_ = false;
  client::SafeRetry retry_;
  SessionPolicy policy_;
  uint32_t attempts_ = 0;
  std::string last_refusal_;
  uint64_t attempt_id_ = 0;  // of the attempt whose answer counts
  uint64_t sequence_ = 0;
  uint64_t operations_ = 0;
  EventId timer_ = kNoEvent;
  Duration invoked_;
  Done done_;
};

}  // namespace graphdb::sim
