// TryBoltRequests.
#include <string>
#include <utility>
#include <vector>

#include "sim/workload/trials/scripted_session.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

using Body = v1::ClientRequest;
using NodeRequest = ScriptedSession::Request;

constexpr int kBoltRequestRounds = 6;
constexpr char kOpenId[] = "open";
constexpr char kUnavailableCode[] = "TransientError.General.DatabaseUnavailable";
constexpr char kOutdatedCode[] = "TransientError.Transaction.Outdated";
constexpr char kTerminatedCode[] = "ClientError.Transaction.Terminated";

// Returns the request that holds the transaction open.
NodeRequest OpenTransaction(ScriptedSession& session, const WireEntries& extra = {}) {
  session.Post("BEGIN", {WireMap(extra)});
  NodeRequest begin = session.Take(Body::kBegin);
  v1::ClientResponse begun;
  begun.set_transaction_id(kOpenId);
  begin.reply(begun);
  session.ExpectAnswers("S");
  return begin;
}

NodeRequest TakeStep(ScriptedSession& session, Body::BodyCase body, uint64_t step,
                     TrialReport& report) {
  NodeRequest request = session.Take(body);
  report.ExpectEqual("the transaction of a step", kOpenId, request.message.transaction().id());
  report.ExpectEqual("the number of a step", step, request.message.transaction().step());
  return request;
}

void TryLogins(Random& rng, TrialReport& report) {
  ScriptedSession session("logins", rng, report);
  const bool is_known = rng.Chance(1, 2);
  session.user = "";
  const v1::Value token = WireMap({{"scheme", WireText(is_known ? "none" : "kerberos")}});
  if (session.version < 51) {
    session.Post("HELLO", {token});
  } else {
    for (const char* const user : {"ada", "", "bob"}) {
      session.user = user;
      session.user == "ada" ? void(session.Greet()) : session.LogIn();
      session.Post("LOGOFF");
      session.ExpectAnswers("S");
      report.Expect(!session.logged_in, "LOGOFF has no effect");
    }
    session.user = "";
    session.Post("LOGON", {token});
  }
  if (is_known) session.Take(Body::kAdmin).reply(FailedResponse(v1::NOT_LOGGED_IN));
  session.Post("RUN", RunFields());
  session.ExpectFailure("ClientError.Security.Unauthorized");
  report.Expect(session.closed && !session.logged_in && !session.has_request(),
                "the session goes on after a refused login");
}

void TryOptions(Random& rng, TrialReport& report) {
  ScriptedSession session("the options of a transaction", rng, report);
  session.Greet();
  const bool is_run = rng.Chance(1, 2);
  const bool reads = rng.Chance(1, 2);
  const auto timeout = OneOf<int64_t>(rng, {0, -1, 5, 700'000, int64_t{1} << 33});
  const std::string database = OneOf(rng, {"", "neo4j", "SYSTEM", "graphdb", "", "other"});
  const v1::Value at = OneOf(rng, {v1::Value(), WireInteger(9), WireText("9"), WireList({})});
  const v1::Value metadata = WireMap({{"app", WireText("a")}, {"graphdb.at", at}});
  const bool impersonates = rng.Chance(1, 8);
  const WireEntries extra = {{"mode", WireText(reads ? "r" : "w")},
                             {"tx_timeout", WireInteger(timeout)},
                             {"db", WireText(database)},
                             {"imp_user", impersonates ? WireText("bob") : v1::Value()},
                             {"tx_metadata", metadata}};
  is_run ? session.Post("RUN", RunFields(extra)) : session.Post("BEGIN", {WireMap(extra)});
  if (at.has_list_value() || impersonates || database == "other") {
    session.ExpectFailure(at.has_list_value() ? "ClientError.Statement.ArgumentError"
                          : impersonates      ? "ClientError.Security.Forbidden"
                                              : "ClientError.Database.DatabaseNotFound");
    report.Expect(!session.has_request(), "a refused request reaches the node");
    return;
  }
  NodeRequest taken = session.Take(is_run ? Body::kQuery : Body::kBegin);
  const v1::ClientRequest& request = taken.message;
  const int64_t most = is_run ? int64_t{UINT32_MAX} : 600'000;
  report.ExpectEqual("the timeout", timeout > 0 ? std::min(timeout, most) : 600'000,
                     request.timeout_ms());
  report.ExpectEqual("the moment", at.kind_case() == v1::Value::KIND_NOT_SET ? "" : "9",
                     request.at());
  report.Expect(request.metadata().SerializeAsString() == metadata.map_value().SerializeAsString(),
                "the metadata is lost");
  report.Expect((is_run ? request.query().read_only() : request.begin().read_only()) == reads,
                "the access mode is lost");
  report.Expect(!is_run || (request.query().timeout_per_batch() == (timeout <= 0) &&
                            request.query().administrative_only() == (database == "SYSTEM")),
                "the statement has the wrong kind of timeout, or the wrong database");
  taken.reply(FailedResponse(v1::TIMED_OUT));
  session.ExpectFailure(absl::StrCat("ClientError.Transaction.TransactionTimedOut",
                                     timeout > 0 ? "ClientConfiguration" : ""));
}

// Answers a write and its repetitions until the driver must have been told something (rule T7).
// Returns the code of that failure, or nothing.
std::string AnswerAttempts(ScriptedSession& session, NodeRequest attempt, Random& rng,
                           TrialReport& report) {
  v1::ClientRequest due = attempt.message;
  report.Expect(due.session() == ScriptedSession::kId && !due.retry(), "a write has no identity");
  std::optional<Instant> unknown_since;
  while (report.ok()) {
    v1::ErrorReason reason = OneOf(rng, {v1::REASON_NONE, v1::CONFLICT, v1::CONSTRAINT,
                                         v1::UNAVAILABLE_SHARD, v1::DRAINING, v1::OUTCOME_UNKNOWN});
    if (rng.Chance(1, 2)) reason = v1::OUTCOME_UNKNOWN;
    v1::ClientResponse response = FailedResponse(reason);
    const bool is_late = reason == v1::OUTCOME_UNKNOWN && rng.Chance(1, 8);
    if (is_late) {
      response.mutable_error()->set_code(static_cast<int32_t>(absl::StatusCode::kDeadlineExceeded));
    }
    attempt.reply(reason == v1::REASON_NONE ? RowsResponse(0, true, v1::STATEMENT_WRITE)
                                            : response);
    if (reason == v1::REASON_NONE) return "";
    if (reason == v1::CONFLICT) return kOutdatedCode;
    if (reason == v1::CONSTRAINT) return "ClientError.Schema.ConstraintValidationFailed";
    if (reason != v1::OUTCOME_UNKNOWN && !unknown_since.has_value()) return kUnavailableCode;
    unknown_since = unknown_since.value_or(session.Now());
    if ((is_late && due.has_query()) || session.Now() - *unknown_since >= Duration::Seconds(30)) {
      return "DatabaseError.Transaction.TransactionCommitFailed";
    }
    session.Pass(Duration::Seconds(OneOf(rng, {1, 14, 29})));
    session.ExpectAnswers("");
    attempt = session.Take(due.body_case());
    due.set_retry(true);
    due.set_attempt(due.attempt() + 1);
    report.ExpectEqual("the repeated request", due.ShortDebugString(),
                       attempt.message.ShortDebugString());
  }
  return "";
}

void TryUnknownOutcomes(Random& rng, TrialReport& report) {
  ScriptedSession session("a write with an unknown outcome", rng, report);
  session.Greet();
  uint64_t last_sequence = 0;
  for (int round = 0; round < 3; ++round) {
    const bool is_explicit = rng.Chance(1, 2);
    const int64_t issued_unix_s = session.WallUnixMilliseconds() / 1000;
    NodeRequest begin;
    if (is_explicit) begin = OpenTransaction(session);
    session.Pass(Duration::Seconds(is_explicit ? 2 : 0));
    is_explicit ? session.Post("COMMIT")
                : session.Post("RUN", RunFields({}, {{"p", WireText("")}}));
    NodeRequest write = session.Take(is_explicit ? Body::kCommit : Body::kQuery);
    const v1::ClientRequest first = write.message;
    report.Expect(first.sequence() > std::exchange(last_sequence, first.sequence()) &&
                      (!is_explicit || first.sequence() == begin.message.sequence()),
                  "a write has the wrong sequence number");
    report.ExpectEqual("the time of issue", issued_unix_s, first.issued_unix_s());
    report.ExpectEqual("the parameters", is_explicit ? 0 : 1,
                       first.query().parameters().entries_size());
    const std::string code = AnswerAttempts(session, std::move(write), rng, report);
    code.empty() ? session.ExpectAnswers("S") : session.ExpectFailure(code);
    if (is_explicit && !code.empty()) session.Take(Body::kRollback);
    session.Pass(Duration::Seconds(1));
    session.Post("RESET");
    session.ExpectAnswers("S");
    report.Expect(!session.has_request(), "a settled write is repeated");
  }
}

// However the transaction ends, the node must learn that its client has gone.
void TryEndings(Random& rng, TrialReport& report) {
  ScriptedSession session("the end of a transaction", rng, report);
  session.Greet();
  NodeRequest begin = OpenTransaction(session);
  session.Post("RUN", RunFields());
  NodeRequest step = TakeStep(session, Body::kQuery, 1, report);
  const uint64_t dice = rng.Below(6);
  if (dice == 0) {
    session.Post("PULL", FetchFields());
    session.Post("RESET");
    session.ExpectAnswers("FIS");
  } else if (dice == 1) {
    step.reply(FailedResponse(v1::OUTCOME_UNKNOWN));  // only a commit has an effect
    session.ExpectFailure(kUnavailableCode);
  } else if (dice == 2) {
    const v1::ErrorReason cause = OneOf(rng, {v1::TERMINATED, v1::CONFLICT, v1::OUTCOME_UNKNOWN});
    begin.reply(FailedResponse(cause));
    step.reply(FailedResponse(v1::CONFLICT));
    session.ExpectFailure(cause == v1::TERMINATED ? kTerminatedCode : kOutdatedCode);
  } else if (dice == 3) {
    // The next request waits for the statement, which must be able to end, and gets its error.
    step.reply(RowsResponse(1, false));
    session.ExpectAnswers("S");
    rng.Chance(1, 2) ? session.Post("COMMIT") : session.Post("RUN", RunFields());
    report.Expect(step.backlog() == 0u && !session.has_request(), "the statement is not awaited");
    step.reply(FailedResponse(v1::CONFLICT));
    session.ExpectFailure(kOutdatedCode);
  } else {
    step.reply(RowsResponse(1, false));
    const std::string ending = OneOf(rng, {"ROLLBACK", "RESET", "GOODBYE", "LOGOFF"});
    session.Post(ending);
    session.ExpectAnswers(ending == "GOODBYE" ? "S" : ending == "LOGOFF" ? "SF" : "SS");
    report.Expect(session.closed == (ending == "GOODBYE"), "only GOODBYE closes the connection");
  }
  if (dice != 2) TakeStep(session, Body::kRollback, 0, report);
  report.Expect(
      !begin.backlog().has_value() && !step.backlog().has_value() && !session.has_request(),
      "the node is not told, or gets a further request");
}

void TryResetDuringCommit(Random& rng, TrialReport& report) {
  ScriptedSession session("a RESET during a commit", rng, report);
  session.Greet();
  const NodeRequest begin = OpenTransaction(session);
  session.Post("COMMIT");
  NodeRequest commit = TakeStep(session, Body::kCommit, 1, report);
  session.Post("RUN", RunFields());
  session.Post("RESET");
  session.ExpectAnswers("");
  commit.reply(RowsResponse(0, true));
  session.ExpectAnswers("SIS");
  report.Expect(!session.has_request(), "the node gets a further request");
}

void TryDiscards(Random& rng, TrialReport& report) {
  ScriptedSession session("an unwanted result", rng, report);
  session.Greet();
  const bool is_explicit = rng.Chance(1, 2);
  const bool reads = rng.Chance(2, 3);
  NodeRequest begin;
  if (is_explicit) begin = OpenTransaction(session);
  session.Post("RUN", RunFields());
  NodeRequest statement = session.Take(Body::kQuery);
  const v1::StatementKind kind = reads ? v1::STATEMENT_READ : v1::STATEMENT_READ_WRITE;
  statement.reply(RowsResponse(3, false, kind));
  report.Expect(statement.backlog() > 0u, "unread rows do not slow the statement");
  session.Post("PULL", FetchFields(2));
  session.Post("DISCARD", FetchFields(1));
  session.ExpectAnswers("SRRSS");
  report.Expect(statement.backlog() == 0u && !session.has_request(),
                "a statement whose rows were taken does not go on");
  session.Post("DISCARD", FetchFields());
  if (reads && !is_explicit) {
    session.ExpectAnswers("S");
    report.Expect(!statement.backlog().has_value(), "a discarded read is not stopped");
    return;
  }
  if (reads) TakeStep(session, Body::kDiscard, 1, report);
  statement.reply(RowsResponse(2, false, kind));
  session.ExpectAnswers("");
  const bool fails = rng.Chance(1, 2);
  statement.reply(fails ? FailedResponse(v1::OUTCOME_UNKNOWN) : RowsResponse(1, true, kind));
  if (fails) {
    session.ExpectFailure(is_explicit ? kUnavailableCode
                                      : "DatabaseError.Transaction.TransactionCommitFailed");
  } else {
    session.ExpectAnswers("S");
    report.Expect(!session.has_request(), "a statement is discarded twice");
  }
}

// From 1,000 unread results on, they count toward the memory budget.
void TryUnreadResults(Random& rng, TrialReport& report) {
  ScriptedSession session("many unread results", rng, report);
  session.Greet();
  const bool has_room = rng.Chance(1, 2);
  if (!has_room) session.pool->available = 0;
  const NodeRequest begin = OpenTransaction(session);
  for (int i = 0; i < 1'000 && report.ok(); ++i) {
    session.Post("RUN", RunFields());
    session.Take(Body::kQuery).reply(RowsResponse(1, true));
    session.ExpectAnswers("S");
  }
  report.ExpectEqual("the memory of a few results", 0, session.pool->held);
  session.Post("RUN", RunFields());
  if (!has_room) {
    session.ExpectFailure("TransientError.General.MemoryPoolOutOfMemoryError");
    session.Take(Body::kRollback);
    return;
  }
  session.Take(Body::kQuery).reply(RowsResponse(1, true));
  const size_t held = session.pool->held;
  session.Post("PULL", FetchFields(-1, 0));
  session.ExpectAnswers("SRS");
  report.Expect(session.pool->held > 0 && session.pool->held < held,
                "their memory is not counted, or not returned");
  session.Post("ROLLBACK");
  report.ExpectEqual("the memory after the transaction", 0, session.pool->held);
}

}  // namespace

void TryBoltRequests(Random& rng, TrialReport& report) {
  for (int i = 0; i < kBoltRequestRounds && report.ok(); ++i) {
    for (const auto scene : {TryLogins, TryOptions, TryUnknownOutcomes, TryEndings, TryDiscards}) {
      scene(rng, report);
    }
  }
  TryResetDuringCommit(rng, report);
  if (rng.Chance(1, 6)) TryUnreadResults(rng, report);
}

}  // namespace graphdb::sim
