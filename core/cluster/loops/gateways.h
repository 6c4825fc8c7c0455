// Gateways: the gateways of a node as its own loop sees them (rule W5). One runs on that loop, and
// one on each gateway loop.
//
// Invariants:
//   1. A request of a transaction runs on the loop that has begun the transaction.
//   2. After Refresh, no gateway loop admits a request by an older state of the node.
//
// It belongs to the node's loop.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "core/cluster/loops/gateway_loop.h"
#include "core/cluster/statement/forwarding_tickets.h"
#include "core/cluster/statement/gateway.h"

namespace graphdb::cluster {

class Gateways {
 public:
  struct Admission {
    bool knows_users = false;
    // Every query and batch that the sender's role allows would go to a gateway unchanged.
    bool admits_all = false;
  };
  // What the later packages contribute.
  struct Hooks {
    statement::MakeSchemaCommands make_schema_commands = nullptr;
    std::function<Admission()> admission;
    // These two are as in loops::NodeCalls.
    std::function<void(v1::ErrorInfo*)> explain_redirect;
    std::function<Task<bool>()> make_way;
  };

  // The arguments outlive it.
  Gateways(const NodeOptions& options, env::Env& env, Router& router);
  // Call it once, before any loop runs. `cluster` outlives every request.
  void Attach(const control::Context& cluster, Hooks hooks);

  Gateway& own() { return own_; }
  // Any thread.
  ClientLoop& client_loop(env::LoopId id) const { return *others_.at(id.value() - 1).state; }

  // As Gateway::Run.
  void Run(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user);
  Task<v1::StatementList> Serve(v1::StatementsRequest request);
  Task<v1::ForwardedAnswer> Serve(v1::ForwardedWrite write, bool is_ready);

  // Call it whenever the result of Hooks::admission or the state of the meta group may have
  // changed.
  void Refresh();
  // Call it several times a second.
  void Tick();
  // For a node that admits nothing new. Call it repeatedly, because the other loops answer later.
  bool AreIdle();
  Task<WorkStats> CollectWork();

  // These are only for the simulator, whose loops share one thread.
  WorkStats PeekAtWork();
  // Checks invariant 2 between two events. Returns whether the gateway loops admit requests.
  bool CheckView() const;
  void VisitAll(absl::FunctionRef<void(Gateway&)> visit);
  void SetImageListener(ImageListener listener);

 private:
  struct OtherLoop {
    std::unique_ptr<loops::GatewayLoop> state;  // used only through `ref`
    env::LoopRef<loops::GatewayLoop> ref;
    loops::Readers readers = {};  // as the router has them
    bool is_ticking = false;
  };

  // Calls `function` with the gateway of each loop, there. The own one is first.
  template <typename Function>
  auto AskAll(const char* kind, Function function);
  WorkStats Sum(const std::vector<WorkStats>& parts) const;
  // The facts are costly while a large schema changes, so the loops may be closed until they come.
  void Publish(bool with_facts);
  void SetReaders(OtherLoop& loop, loops::Readers readers);

  const NodeOptions& options_;
  env::Env& env_;
  Router& router_;
  const statement::HostLoop loop_ = statement::HostLoop::Of(env_);
  statement::NodeServices services_{options_, env_};
  Gateway own_{options_, loop_, router_, services_};
  statement::ForwardingTickets tickets_{env_.random.Stream("statement.tickets", 0)};
  const control::Context* cluster_ = nullptr;
  std::function<Admission()> admission_;
  loops::NodeCalls calls_;
  std::vector<OtherLoop> others_;  // does not change after Attach
  loops::NodeView view_;           // as last sent
  uint64_t facts_revision_ = 0;    // of the schema in its facts
  const absl::Status reader_waits_;
  const absl::Status reader_stopped_ = absl::CancelledError();
  enum class Idleness : uint8_t { kUnknown, kAsking, kIdle } others_idleness_ = Idleness::kUnknown;
};

}  // namespace graphdb::cluster
