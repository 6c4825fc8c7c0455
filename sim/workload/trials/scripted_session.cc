#include "sim/workload/trials/scripted_session.h"

#include <utility>

namespace graphdb::sim {

absl::Status CountingPool::Resize(size_t from, size_t to) {
  if (to > from && held - from + to > available) return absl::UnavailableError("in use");
  held = held - from + to;
  return absl::OkStatus();
}

ScriptedSession::ScriptedSession(const char* scene, Random& rng, TrialReport& report,
                                 std::optional<bolt::OwnRoute> own_route)
    : version(OneOf(rng, {44, 50, 51, 54, 56, 57, 58})), rng_(rng), report_(report) {
  report.BeginCase(absl::StrCat(scene, " in Bolt ", version / 10, ".", version % 10));
  session_ = std::make_shared<bolt::Session>(
      *this, bolt::Session::Options{{version / 10, version % 10}, kId, std::move(own_route), pool});
}

WireEntries ScriptedSession::Token() const {
  if (user.empty()) return {{"scheme", WireText("none")}};
  return {{"scheme", WireText("basic")},
          {"principal", WireText(user)},
          {"credentials", WireText(user + "'s password")}};
}

void ScriptedSession::AcceptLogin() {
  report_.Expect(!logged_in, "the login does not wait for the node");
  Take(v1::ClientRequest::kAdmin).reply(RowsResponse(0, true));
  report_.Expect(logged_in, "the login has no effect");
}

v1::Value ScriptedSession::Greet(WireEntries extra) {
  const WireEntries token = Token();
  if (version < 51) extra.insert(extra.end(), token.begin(), token.end());
  Post("HELLO", {WireMap(extra)});
  if (version < 51) AcceptLogin();
  v1::Value answer = ExpectAnswers("S");
  LogIn();
  return answer;
}

void ScriptedSession::LogIn() {
  if (version < 51) return;
  Post("LOGON", {WireMap(Token())});
  AcceptLogin();
  ExpectAnswers("S");
}

void ScriptedSession::Post(absl::string_view name, std::vector<v1::Value> fields) {
  constexpr uint8_t kGoodbye = 0x02;
  const uint8_t tag = name == "GOODBYE" ? kGoodbye : TagOfRequest(name);
  std::string bytes = EncodeWireMessage({tag, std::move(fields)}, {}, rng_);
  bolt::Received received{bolt::DecodeRequest(bytes), bytes.size()};
  if (rng_.Chance(1, 2)) received.encoded = std::move(bytes);  // as for a long message
  session_->Receive(std::move(received));
  session_->Advance();
}

void ScriptedSession::Pass(Duration time) {
  elapsed_ = elapsed_ + time;
  while (!timers_.empty() && timers_.begin()->first <= elapsed_) {
    timers_.extract(timers_.begin()).mapped()();
  }
}

ScriptedSession::Request ScriptedSession::Take(v1::ClientRequest::BodyCase body) {
  if (!report_.Expect(has_request(), absl::StrCat("the node gets no request of kind ", body))) {
    return {};
  }
  Request request = std::move(requests_.front());
  requests_.pop_front();
  const v1::Credentials& credentials = request.message.credentials();
  report_.ExpectEqual("the kind of the request", body, request.message.body_case());
  report_.ExpectEqual("the credentials", user.empty() ? "" : user + user + "'s password",
                      credentials.user() + credentials.password());
  return request;
}

v1::Value ScriptedSession::ExpectAnswers(absl::string_view letters) {
  report_.ExpectEqual("the answers", letters, std::exchange(letters_, {}));
  return std::exchange(last_field_, {});
}

v1::Value ScriptedSession::ExpectFailure(absl::string_view code) {
  v1::Value failure = ExpectAnswers("F");
  report_.ExpectEqual("the code of the failure", absl::StrCat("Neo.", code),
                      WireEntry(failure, version >= 57 ? "neo4j_code" : "code").string_value());
  return failure;
}

void ScriptedSession::Write(std::string bytes) {
  for (absl::string_view rest = bytes; !rest.empty();) {
    const std::string message = dechunker_.Take(&rest).value_or(std::nullopt).value_or("");
    const absl::StatusOr<WireMessage> answer = DecodeWireMessage(message, {});
    if (!report_.Expect(answer.ok(), answer.status().message())) return;
    letters_ += answer->tag == kSuccessAnswer   ? 'S'
                : answer->tag == kRecordAnswer  ? 'R'
                : answer->tag == kIgnoredAnswer ? 'I'
                                                : 'F';
    if (!answer->fields.empty()) last_field_ = answer->fields[0];
  }
}

void ScriptedSession::Send(v1::ClientRequest request, bolt::Reply reply, bolt::Backlog backlog) {
  requests_.push_back({std::move(request), std::move(reply), std::move(backlog)});
}

void ScriptedSession::After(Duration delay, absl::AnyInvocable<void()> callback) {
  timers_.emplace(elapsed_ + delay, std::move(callback));
}

v1::ClientResponse RowsResponse(int rows, bool last, v1::StatementKind kind) {
  v1::ClientResponse response;
  response.set_last(last);
  response.set_statement_kind(kind);
  response.mutable_rows()->add_columns("v");
  for (int i = 0; i < rows; ++i)
    response.mutable_rows()->add_rows()->add_values()->set_int_value(i);
  return response;
}

v1::ClientResponse FailedResponse(v1::ErrorReason reason) {
  v1::ClientResponse response;
  response.set_last(true);
  response.mutable_error()->set_code(static_cast<int32_t>(absl::StatusCode::kAborted));
  response.mutable_error()->set_reason(reason);
  response.mutable_error()->set_message("the cause");
  return response;
}

std::vector<v1::Value> RunFields(const WireEntries& extra, const WireEntries& parameters) {
  return {WireText("RETURN 1"), WireMap(parameters), WireMap(extra)};
}

std::vector<v1::Value> FetchFields(int64_t count, int64_t qid) {
  return {WireMap({{"n", WireInteger(count)}, {"qid", WireInteger(qid)}})};
}

}  // namespace graphdb::sim
