// A managed transaction of the JavaScript driver, which runs again after a transient error or a
// broken connection. The server's Bolt session runs beside the client, so that its requests meet
// the faults of the network. A request that breaks stands for a broken Bolt connection.
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "core/bolt/framing.h"
#include "core/bolt/packstream.h"
#include "sim/bolt/connection.h"
#include "sim/bolt/script.h"
#include "sim/bolt/wire.h"
#include "sim/client/operator.h"
#include "sim/rehearse/bolt_tags.h"
#include "sim/rehearse/connector.h"

namespace graphdb::sim::rehearse {
namespace {

constexpr bolt::Version kDriverVersion{5, 0};
constexpr Duration kDriverRetryTime = Duration::Seconds(30);

bolt::Packer BoltMessage(BoltTag tag, size_t fields) {
  return std::move(bolt::Packer().Structure(tag, fields));
}

// Each attempt has a connection of its own, on which it sends one message at a time.
class BoltConnector final : public Connector {
 public:
  BoltConnector(World& world, uint32_t client, std::function<bool()> loses_commits)
      : client_(client), loses_commits_(std::move(loses_commits)), gateways_(world) {}

  Identity Start(Gateways gateways, Random random, Attempt attempt) override {
    gateways_ = std::move(gateways);
    random_ = random;
    // The sessions of the other clients are below 2^32.
    const uint64_t session = (uint64_t{client_} + 1) << 32 | ++attempts_;
    open_ = {.attempt = std::move(attempt),
             .session = session,
             .gateway = NodeId(static_cast<uint32_t>(random_.Below(gateways_.size())))};
    World& world = gateways_.world();
    open_.server = std::make_shared<BoltConnection>(
        world.loop(),
        BoltConnection::Options{.life = world.ClientLife(client_),
                                .session = session,
                                .write = std::bind_front(&BoltConnector::OnBytes, this),
                                .close = [] {},
                                .send = std::bind_front(&BoltConnector::Forward, this)});
    open_.server->Receive(BoltHandshake(kDriverVersion));
    open_.unread.clear();
    Send(BoltMessage(kBoltHello, 1).Map(0));
    return {session, 1};
  }

  std::optional<Duration> Backoff(uint32_t attempts, Duration spent) override {
    if (spent > kDriverRetryTime) return std::nullopt;
    return Duration::Milliseconds(random_.Between(800, 1200) << (attempts - 1));
  }

 private:
  struct Open {
    Attempt attempt = {};
    uint64_t session = 0;
    NodeId gateway = {};
    std::shared_ptr<BoltConnection> server = nullptr;
    std::string transaction = {};  // its id
    std::string unread = {};
    uint8_t awaited = 0;  // the tag of the last message
    size_t sent = 0;      // statements
    bool may_commit = false;
    v1::QueryRows rows = {};
  };

  void Send(const bolt::Packer& message) {
    open_.awaited = static_cast<uint8_t>(message.bytes()[1]);
    std::string chunks;
    bolt::AppendChunked(message.bytes(), &chunks);
    open_.server->Receive(chunks);
  }

  void Forward(const v1::ClientRequest& request, bolt::Reply reply, const bolt::Backlog&) {
    const auto answer = [this, session = open_.session, commits = request.has_commit(),
                         shared =
                             std::make_shared<bolt::Reply>(std::move(reply))](CallResult result) {
      if (session != open_.session) return;
      if (!Answered(result) || (commits && open_.attempt.writes && loses_commits_()))
        return Break();
      if (open_.transaction.empty()) open_.transaction = result.response.transaction_id();
      (*shared)(std::move(result.response));
    };
    gateways_.Call(client_, open_.gateway, request, /*write=*/false, answer,
                   request.has_begin() ? World::Done(answer) : nullptr);
  }

  // The session is on the stack, so its answers are read in a later event.
  void OnBytes(const std::string& bytes) {
    open_.unread += bytes;
    World& world = gateways_.world();
    world.loop().Soon(world.ClientLife(client_), "rehearse.driver", [this] { ReadAnswers(); });
  }

  void ReadAnswers() {
    const std::string bytes = std::exchange(open_.unread, {});
    for (absl::string_view rest = bytes; !rest.empty();) {
      const auto message =
          DecodeWireMessage(bolt::Dechunker().Take(&rest).value().value_or(""), {});
      GRAPHDB_CHECK_OK(message.status());
      const v1::Value& field = message->fields.at(0);
      if (message->tag != kBoltRecord) {
        return message->tag == kBoltSuccess ? OnSuccess(field) : OnFailure(field);
      }
      *open_.rows.add_rows()->mutable_values() = field.list_value().items();
    }
  }

  void OnSuccess(const v1::Value& summary) {
    const Attempt& attempt = open_.attempt;
    if (open_.awaited == kBoltHello && attempt.in_transaction) {
      return Send(
          BoltMessage(kBoltBegin, 1).Map(1).String("mode").String(attempt.writes ? "w" : "r"));
    }
    if (open_.awaited == kBoltRun) {
      for (const v1::Value& name : bolt::Entry(summary, "fields").list_value().items()) {
        open_.rows.add_columns(name.string_value());
      }
      return Send(BoltMessage(kBoltPull, 1).Map(1).String("n").Integer(-1));
    }
    if (open_.awaited == kBoltPull) attempt.on_rows(std::exchange(open_.rows, {}));
    const std::string& bookmark = bolt::Entry(summary, "bookmark").string_value();
    uint64_t ts = 0;
    if (!absl::SimpleAtoi(absl::StripPrefix(bookmark, "graphdb:"), &ts)) return Continue();
    open_.transaction.clear();
    Finish({.ts = Timestamp(ts)});
  }

  void Continue() {
    const bool commits = open_.sent++ == open_.attempt.statements;
    open_.may_commit = open_.attempt.writes && (commits || !open_.attempt.in_transaction);
    if (commits) return Send(BoltMessage(kBoltCommit, 0));
    const std::optional<v1::QueryRequest> query = open_.attempt.next();
    if (!query.has_value()) return Finish({});
    v1::Value parameters;
    *parameters.mutable_map_value() = query->parameters();
    Send(BoltMessage(kBoltRun, 3).String(query->text()).Value(parameters).Map(0));
  }

  void OnFailure(const v1::Value& error) {
    const std::string& code = bolt::Entry(error, "code").string_value();
    const bool unknown = open_.may_commit && code.ends_with(".TransactionCommitFailed");
    Finish(
        {.outcome = unknown ? Outcome::kInfo : Outcome::kFail,
         .error = code,
         .message = CauseOf(bolt::Entry(error, "message").string_value()),
         .caused_by_statement =
             absl::StrContains(code, ".Statement.") || absl::StrContains(code, ".Schema.") ||
             absl::StrContains(code, ".Procedure.") || code.ends_with(".LimitExceeded"),
         .may_repeat = code.starts_with("Neo.TransientError.") || code.ends_with(".NotALeader")});
  }

  void Break() {
    Finish({.outcome = open_.may_commit ? Outcome::kInfo : Outcome::kFail,
            .error = "SessionExpired",
            .message = "the connection broke",
            .may_repeat = true});
  }

  // The rollback stands for the server's reaction to a closed connection.
  void Finish(AttemptResult result) {
    const Open ended = std::exchange(open_, {});
    if (!ended.transaction.empty()) {
      v1::ClientRequest rollback;
      rollback.mutable_rollback();
      rollback.mutable_transaction()->set_id(ended.transaction);
      gateways_.Call(client_, ended.gateway, rollback, /*write=*/false, [](const CallResult&) {});
    }
    result.may_repeat &= ended.attempt.in_transaction;
    ended.attempt.done(std::move(result));
  }

  const uint32_t client_;
  const std::function<bool()> loses_commits_;
  Gateways gateways_;
  Random random_{0};
  uint64_t attempts_ = 0;
  Open open_;
};

}  // namespace

std::unique_ptr<Connector> MakeBoltConnector(World& world, uint32_t client,
                                             std::function<bool()> loses_commits) {
  return std::make_unique<BoltConnector>(world, client, std::move(loses_commits));
}

}  // namespace graphdb::sim::rehearse
