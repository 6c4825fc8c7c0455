// The queue of messages, logins and routing. session_statements.cc has the rest of Session.
#include "core/bolt/session.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/program_version.h"
#include "core/base/threshold.h"
#include "core/bolt/framing.h"

namespace graphdb::bolt {
namespace {

// A driver gives up on a connection that is silent for this long while a request is open.
constexpr int64_t kReceiveTimeoutSeconds = 30;
// The connection is closed soon afterwards, so the client would not learn of a later failure.
constexpr uint32_t kLoginTimeoutMs = 25'000;

enum Tag : uint8_t {
  kHello = 0x01,
  kGoodbye = 0x02,
  kReset = 0x0f,
  kRun = 0x10,
  kBegin = 0x11,
  kCommit = 0x12,
  kRollback = 0x13,
  kDiscard = 0x2f,
  kPull = 0x3f,
  kTelemetry = 0x54,
  kRoute = 0x66,
  kLogOn = 0x6a,
  kLogOff = 0x6b,
};

bool Is(const Received& received, Tag tag) {
  return received.message.ok() && received.message->tag == tag;
}

bool AsksForUtc(const v1::Value& hello) {
  return absl::c_any_of(Entry(hello, "patch_bolt").list_value().items(),
                        [](const v1::Value& patch) { return patch.string_value() == "utc"; });
}

bool HasFields(const Message& message) {
  const std::vector<v1::Value>& fields = message.fields;
  switch (message.tag) {
    case kRun:
      return fields.size() == 3 && fields[0].has_string_value() && fields[1].has_map_value() &&
             fields[2].has_map_value();
    case kRoute:
      return fields.size() == 3;
    case kTelemetry:
      return fields.size() == 1;
    case kHello:
    case kLogOn:
    case kBegin:
    case kPull:
    case kDiscard:
      return fields.size() == 1 && fields[0].has_map_value();
    default:
      return fields.empty();
  }
}

}  // namespace

void Session::Receive(Received received) {
  if (Is(received, kReset)) ++resets_queued_;
  queue_.push_back(std::move(received));
}

void Session::Advance() {
  advance_again_ = true;
  if (std::exchange(advancing_, true)) return;
  const bool was_open = state_ != State::kClosed;
  while (std::exchange(advance_again_, false)) {
    while (state_ != State::kClosed && !queue_.empty() && !host_.IsCongested() &&
           Handle(queue_.front())) {
      if (Is(queue_.front(), kReset)) --resets_queued_;
      host_.Release(queue_.front().bytes);
      queue_.pop_front();
      progress_ = {};
    }
  }
  if (!output_.empty()) host_.Write(std::exchange(output_, {}));
  if (was_open && state_ == State::kClosed) host_.Close();
  advancing_ = false;
}

bool Session::Handle(Received& received) {
  const bool logged_in = state_ == State::kReady || state_ == State::kFailed;
  if (Is(received, kGoodbye) || received.fatal) {
    if (received.fatal) Fail(InvalidRequest(std::string(received.message.status().message())));
    EndTransaction();
    state_ = State::kClosed;
    return true;
  }
  if (logged_in && Is(received, kReset)) return Reset();
  // A RESET interrupts what comes before it, except a commit whose outcome is awaited.
  const bool commits = Is(received, kCommit) && progress_.call != nullptr &&
                       !GRAPHDB_MUTANT("bolt.reset-awaits-commit");
  if (logged_in && resets_queued_ > 0 && !commits) {
    EndTransaction();
    state_ = State::kFailed;
    if (progress_.call != nullptr || progress_.records > 0) {
      return Fail({"Neo.ClientError.Transaction.Terminated", "interrupted by the client"});
    }
  }
  if (state_ == State::kFailed && !GRAPHDB_MUTANT("bolt.ignores-after-failure")) {
    return Answer(Packer().Structure(kIgnored, 0));
  }
  if (!received.message.ok()) return Fail(received.message.status());
  if (!HasFields(*received.message)) return Fail(InvalidRequest("a message has wrong fields"));
  return Dispatch(*received.message);
}

bool Session::Dispatch(Message& message) {
  const uint8_t tag = message.tag;
  if (state_ == State::kNew && tag == kHello) return Hello(message);
  if (state_ == State::kLoggedOut && tag == kLogOn) return LogOn(message.fields[0], Success(0));
  if (state_ != State::kReady) return Fail(InvalidRequest("expected a login"));
  if (tag == kPull || tag == kDiscard) return Pull(message.fields[0], tag == kPull);
  if (transaction_.has_value()) {
    if (tag == kRun) return Run(message);
    if (tag == kCommit) return Commit();
    if (tag == kRollback) return Rollback();
  } else if (results_.empty()) {
    if (tag == kRun) return Run(message);
    if (tag == kBegin) return Begin(message.fields[0]);
    if (tag == kRoute) return Route(message);
    if (tag == kTelemetry) return Answer(Success(0));
    if (tag == kLogOff && options_.version >= kSinceLogOn) return LogOff();
  }
  return Fail(InvalidRequest(absl::StrCat("message ", tag, " is not allowed in this state")));
}

bool Session::Hello(const Message& message) {
  const v1::Value& extra = message.fields[0];
  const bool modern = options_.version >= kSinceElementIds;
  const bool patched = !modern && AsksForUtc(extra);
  dialect_ = {.element_ids = modern, .utc = modern || patched};
  filter_of_hello_ = NotificationFilter().With(extra);
  Packer success = Success(patched ? 4 : 3);
  if (patched) success.String("patch_bolt").List(1).String("utc");
  // Some drivers and tools refuse a server whose agent begins otherwise.
  success.String("server").String(
      absl::StrCat("Neo4j/5.26.0 compatible; GraphDB/", kProgramVersion));
  success.String("connection_id").String(absl::StrCat("bolt-", options_.id % 1'000'000'000));
  success.String("hints").Map(2);
  success.String("connection.recv_timeout_seconds").Integer(kReceiveTimeoutSeconds);
  const std::string& product = Entry(Entry(extra, "bolt_agent"), "product").string_value();
  may_guess_database_ = MayGuessDatabase(product) || options_.own_route.has_value();
  success.String("ssr.enabled").Boolean(may_guess_database_);  // every node accepts every statement
  if (options_.version < kSinceLogOn) return LogOn(extra, std::move(success));
  state_ = State::kLoggedOut;
  return Answer(success);
}

// The node checks the credentials with every request. This one only finds out early.
bool Session::LogOn(const v1::Value& token, Packer success) {
  if (progress_.call == nullptr) {
    const std::string& scheme = Entry(token, "scheme").string_value();
    credentials_.reset();
    if (scheme == "basic") {
      credentials_.emplace().set_user(Entry(token, "principal").string_value());
      credentials_->set_password(Entry(token, "credentials").string_value());
    } else if (!scheme.empty() && scheme != "none") {
      return Fail({"Neo.ClientError.Security.Unauthorized",
                   "the supported authentication schemes are 'basic' and 'none'"});
    }
    v1::ClientRequest request;
    request.mutable_admin()->mutable_raft_stats()->set_for_login(true);
    request.set_timeout_ms(kLoginTimeoutMs);
    progress_.call = Send(std::move(request));
  }
  if (!progress_.call->last().has_value()) return false;
  if (progress_.call->failed()) return Fail(progress_.call->last()->error());
  state_ = State::kReady;
  host_.NoteLoggedIn(true);
  return Answer(success);
}

bool Session::LogOff() {
  state_ = State::kLoggedOut;
  credentials_.reset();
  host_.NoteLoggedIn(false);
  return Answer(Success(0));
}

bool Session::Reset() {
  if (!GRAPHDB_MUTANT("bolt.reset-ends-transaction")) EndTransaction();
  state_ = State::kReady;
  return Answer(Success(0));
}

std::optional<Failure> Session::ChooseDatabase(const v1::Value& extra) {
  if (!Entry(extra, "imp_user").string_value().empty()) {
    return Failure{"Neo.ClientError.Security.Forbidden", "impersonation is not supported"};
  }
  database_ = absl::AsciiStrToLower(Entry(extra, "db").string_value());
  if (database_.empty()) database_ = "neo4j";
  if (database_ == "neo4j" || database_ == "graphdb" || database_ == "system") return std::nullopt;
  return Failure{"Neo.ClientError.Database.DatabaseNotFound",
                 absl::StrCat("there is no database '", database_,
                              "'; GraphDB has one, which is called 'graphdb' or 'neo4j'")};
}

bool Session::Route(const Message& message) {
  const std::string& asked = Entry(message.fields[0], "address").string_value();
  if (progress_.call == nullptr) {
    if (const auto failure = ChooseDatabase(message.fields[2])) return Fail(*failure);
    if (options_.own_route.has_value()) {
      return Answer(RoutingTable(RoutesOf(*options_.own_route, asked), database_));
    }
    v1::ClientRequest request;
    request.mutable_admin()->mutable_cluster_status()->set_skip_silent(true);
    progress_.call = Send(std::move(request));
  }
  if (!progress_.call->last().has_value()) return false;
  if (progress_.call->failed()) return Fail(progress_.call->last()->error());
  const Routes routes = RoutesOf(progress_.call->last()->admin().cluster_status(), asked);
  const bool unnamed =
      !may_guess_database_ && Entry(message.fields[2], "db").string_value().empty();
  if (!routes.addresses.empty()) return Answer(RoutingTable(routes, unnamed ? "" : database_));
  return Fail({"Neo.TransientError.General.DatabaseUnavailable",
               "this node does not reach a cluster that is ready"});
}

Session::CallRef Session::Send(v1::ClientRequest request) {
  if (credentials_.has_value()) *request.mutable_credentials() = *credentials_;
  auto call = std::make_shared<Call>();
  const std::weak_ptr<Call> weak = call;
  host_.Send(
      std::move(request),
      [weak, self = weak_from_this()](v1::ClientResponse response) {
        const std::shared_ptr<Session> session = self.lock();
        if (session == nullptr || weak.expired()) return;
        weak.lock()->Add(std::move(response));
        session->Advance();
      },
      [weak]() -> std::optional<size_t> {
        const CallRef alive = weak.lock();
        return alive == nullptr ? std::nullopt : std::optional(alive->backlog());
      });
  return call;
}

void Session::Write(const Packer& message) {
  constexpr Threshold kBytesPerWrite{"bolt-write-bytes", 64u << 10};
  AppendChunked(message.bytes(), &output_);
  if (output_.size() >= kBytesPerWrite()) host_.Write(std::exchange(output_, {}));
}

bool Session::Answer(const Packer& message) {
  Write(message);
  return true;
}

bool Session::Fail(const Failure& failure) {
  Write(FailureMessage(failure, options_.version));
  EndTransaction();
  state_ = state_ == State::kReady || state_ == State::kFailed ? State::kFailed : State::kClosed;
  return true;
}

bool Session::Fail(const absl::Status& status) {
  if (absl::IsResourceExhausted(status)) {
    return Fail({"Neo.ClientError.General.LimitExceeded", std::string(status.message())});
  }
  if (!absl::IsUnavailable(status)) return Fail(InvalidRequest(std::string(status.message())));
  v1::ErrorInfo error;
  error.set_code(static_cast<int32_t>(status.code()));
  error.set_reason(v1::UNAVAILABLE_SHARD);
  error.set_error_type("MemoryInUse");
  error.set_message(std::string(status.message()));
  return Fail(FailureOf(error));
}

// A step learns only that its transaction has ended. The call that began it knows why.
bool Session::Fail(const v1::ErrorInfo& error) {
  const bool ended = error.reason() == v1::CONFLICT && transaction_.has_value() &&
                     transaction_->begin->failed() &&
                     transaction_->begin->last()->error().reason() != v1::CONFLICT &&
                     transaction_->begin->last()->error().reason() != v1::OUTCOME_UNKNOWN;
  v1::ErrorInfo cause = ended ? transaction_->begin->last()->error() : error;
  // A node that stops gives every open call an unknown outcome, but only a commit or an auto-commit
  // write can have had an effect. The driver may repeat anything else.
  const bool pulls = Is(queue_.front(), kPull) || Is(queue_.front(), kDiscard);
  const bool may_have_effect =
      progress_.unsettled.has_value() || (pulls && !transaction_.has_value());
  if (cause.reason() == v1::OUTCOME_UNKNOWN && !may_have_effect) {
    cause.set_reason(v1::UNAVAILABLE_SHARD);
  }
  if (cause.reason() == v1::TIMED_OUT && has_own_timeout_) {
    cause.set_neo4j_code("ClientError.Transaction.TransactionTimedOutClientConfiguration");
  }
  const Failure failure = FailureOf(cause);
  if (error.reason() == v1::NOT_LOGGED_IN) state_ = State::kLoggedOut;
  return Fail(failure);
}

}  // namespace graphdb::bolt
