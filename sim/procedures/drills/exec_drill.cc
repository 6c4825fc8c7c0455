// `graphdb-cli exec` is interrupted, and the operator stops its write or repeats it with the
// request id, from machines whose clocks differ. The graph must agree with what the command says
// (rule T7).
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/client/request_id.h"
#include "core/client/safe_retry.h"
#include "sim/procedures/drills/drills.h"

namespace graphdb::sim {
namespace {

constexpr int kExecWrites = 5;
constexpr int64_t kNodesPerExec = 3;
constexpr uint32_t kExecAttemptsMax = 4;
constexpr uint32_t kExecTimeoutMs = 1000;
constexpr int64_t kClockOffsetMsMax = 5000;

class ExecDrill {
 public:
  explicit ExecDrill(Console& console) : console_(console), operator_(console.deployment()) {}

  void Run() {
    std::vector<Outcome> said;
    for (int number = 0; number < kExecWrites && console_.ok(); ++number) {
      said.push_back(InterruptAndSettle(number));
      console_.Calm();
    }
    console_.RunFor(Duration::Milliseconds(kExecTimeoutMs));
    for (size_t number = 0; number < said.size(); ++number) Check(number, said[number]);
  }

 private:
  using Outcome = client::StopOutcome;

  int64_t WallMs() const {
    return ClockModel().wall_unix_ms_at_start + console_.world().now().milliseconds();
  }

  static v1::ClientRequest RequestOf(const client::ResumedWrite& write, const std::string& text) {
    v1::ClientRequest request = CypherCommand(text);
    request.set_session(write.session);
    request.set_sequence(write.sequence);
    request.set_attempt(write.attempt);
    request.set_retry(write.attempt != 0);
    request.set_issued_unix_s(write.issued_unix_s);
    request.set_timeout_ms(kExecTimeoutMs);
    request.mutable_query()->set_timeout_per_batch(true);
    return request;
  }

  std::optional<v1::QueryRows> Resume(const client::ResumedWrite& write, const std::string& text) {
    v1::ClientRequest request = RequestOf(write, text);
    client::SafeRetry retry({.write = true, .resumed = true, .attempts_max = kExecAttemptsMax});
    while (console_.ok()) {
      const CallResult result =
          operator_.Await(operator_.Send(Side::kCluster, console_.DrawGateway(), request));
      if (Succeeded(result)) return result.response.rows();
      client::Attempt attempt{result.response.error(), Answered(result),
                              result.kind != CallResult::Kind::kRefused};
      if (!Answered(result))
        attempt.error.set_code(static_cast<int>(absl::StatusCode::kUnavailable));
      if (retry.After(request, attempt, Instant()).action != client::RetryAction::kRepeat) break;
      retry.PrepareRepeat(&request);
      console_.RunFor(Console::kPoll);
    }
    return std::nullopt;
  }

  Outcome InterruptAndSettle(int number) {
    const std::string text =
        absl::StrCat("UNWIND range(1, ", kNodesPerExec, ") AS i CREATE (:Drill {exec: ", number,
                     "})", rng_.Chance(1, 4) ? " RETURN i" : "");
    const auto id = client::RequestId::Make(rng_.Next() | 1, 1,
                                            static_cast<uint32_t>(WallMs() / 1000), text, {});
    console_.Abandon(RequestOf({id.session, id.sequence, 0, id.TimeOfIssue()}, text));
    if (rng_.Chance(1, 4)) console_.Disturb();
    console_.RunFor(rng_.UniformDuration(Duration::Microseconds(int64_t{100} << rng_.Below(13))));
    if (rng_.Chance(1, 2)) {
      console_.Note("stop the write");
      const Outcome outcome = client::StopWrite(
          id.OvertakeAt(WallMs()),
          [this](const auto& write, const auto& empty) { return Resume(write, empty); });
      if (outcome == Outcome::kStopped) GRAPHDB_COVER("drill.exec_stopped");
      if (outcome != Outcome::kUnknown) return outcome;
    }
    return Repeat(id.ToString(), text);
  }

  // The command is also repeated after it has succeeded.
  Outcome Repeat(const std::string& printed, const std::string& text) {
    Outcome outcome = Outcome::kUnknown;
    const absl::StatusOr<client::RequestId> id = client::RequestId::Parse(printed, text, {});
    if (!console_.Expect(id.ok(), id.status().message())) return outcome;
    for (int64_t left = rng_.Between(1, 3); left > 0; --left) {
      console_.Note("exec --request-id " + printed);
      const int64_t offset_ms = rng_.Between(-kClockOffsetMsMax, kClockOffsetMsMax);
      const std::optional<v1::QueryRows> result = Resume(id->ResumeAt(WallMs() + offset_ms), text);
      if (!result.has_value()) continue;
      GRAPHDB_COVER("drill.exec_repeated");
      console_.ExpectEqual("the created nodes that a repeated command reports", kNodesPerExec,
                           result->counters().nodes_created());
      outcome = Outcome::kCommitted;
    }
    return outcome;
  }

  void Check(size_t number, Outcome said) {
    const v1::ClientResponse found = console_.Insist(
        CypherCommand(absl::StrCat("MATCH (n:Drill {exec: ", number, "}) RETURN id(n)")));
    const int nodes = found.rows().rows_size();
    const bool committed = said == Outcome::kUnknown ? nodes != 0 : said == Outcome::kCommitted;
    console_.ExpectEqual(absl::StrCat("the nodes of interrupted write ", number),
                         committed ? kNodesPerExec : 0, nodes);
  }

  Console& console_;
  Operator operator_;
  Random& rng_ = console_.rng();
};

}  // namespace

void DrillExec(Console& console) { ExecDrill(console).Run(); }

}  // namespace graphdb::sim
