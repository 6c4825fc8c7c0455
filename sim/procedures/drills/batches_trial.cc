#include "sim/procedures/drills/batches_trial.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

// The driving read pauses before each group of nodes, so that it reads long after it has begun.
constexpr int kBatchedGroups = 4;
constexpr int kBatchedPerGroup = 2;
// In periods of half a second.
constexpr uint32_t kShortLifePeriods = 4;
constexpr uint32_t kShortRetentionPeriodsMax = 8;
constexpr uint32_t kOutlastsOutagePeriods = 60;

enum class EarlyEnd : uint8_t { kError, kTimeout, kTermination };

std::string DrivingRead(int pause_ms) {
  std::string text;
  for (int group = 0; group < kBatchedGroups; ++group) {
    absl::StrAppend(&text, group == 0 ? "" : " UNION ALL ", "CALL apoc.util.sleep(", pause_ms,
                    ") MATCH (n:Batched", group, ") RETURN n");
  }
  return text;
}

class BatchesTrial {
 public:
  explicit BatchesTrial(Console& console)
      : console_(console), world_(console.world()), gateway_(console.DrawNode()) {}

  void Run() {
    const NodeKnobs& knobs = world_.options().knobs;
    if (knobs.txn_life_periods < kShortLifePeriods) return;  // a slow link would end a snapshot
    const bool short_retention = knobs.txn_life_periods == kShortLifePeriods &&
                                 knobs.version_retention_periods <= kShortRetentionPeriodsMax;
    const bool bears_outage =
        std::min(knobs.txn_life_periods, knobs.dedupe_retention_periods) >= kOutlastsOutagePeriods;
    for (const EarlyEnd end : {EarlyEnd::kError, EarlyEnd::kTimeout, EarlyEnd::kTermination}) {
      EndEarly(end);
    }
    if (short_retention) return OutlastTheRetention();
    if (!bears_outage || console_.rng().Chance(1, 3)) return OutlastTheTimeout();
    OutlastAnOutage();
  }

  // The gateway gives up on the commit that is under way, and must settle it after the outage.
  void SettleABatch() {
    const NodeKnobs& knobs = world_.options().knobs;
    if (std::min(knobs.txn_life_periods, knobs.dedupe_retention_periods / 2) <
        kOutlastsOutagePeriods) {
      return;
    }
    console_.Note("lose the outcome of a batch");
    constexpr int kBatches = 40;
    const Console::Pending call = Begin(CypherCommand(
        absl::StrCat("UNWIND range(1, ", kBatches,
                     ") AS i CALL (i) { CREATE (:Settled {i: i}) } IN TRANSACTIONS OF 1 ROW")));
    const std::string count = "MATCH (n:Settled) RETURN count(n)";
    bool has_begun = false;
    while (console_.ok() && !has_begun && !call->has_value()) has_begun = Number(count) > 0;
    if (!has_begun) return;
    console_.RunFor(console_.rng().UniformDuration(Duration::Milliseconds(5)));
    console_.Isolate(gateway_);
    console_.RunUntil(Duration::Seconds(20), [&call] { return call->has_value(); });
    console_.Calm();
    const CallResult result = console_.Await(call);
    console_.ExpectAnswer(Succeeded(result), "a statement in batches did not finish", result);
    console_.ExpectEqual("the nodes of all batches", kBatches, Number(count));
  }

 private:
  // Unlike the console's calls, it adds no timeout.
  Console::Pending Begin(const v1::ClientRequest& request) {
    const Console::Pending last = std::make_shared<std::optional<CallResult>>();
    World::Reader reader;
    reader.backlog = [] { return std::optional<size_t>(0); };
    reader.on_part = [](const v1::ClientResponse&) {};
    world_.Stream(Console::kClient, gateway_, console_.Complete(request), std::move(reader),
                  [last](CallResult result) { *last = std::move(result); });
    return last;
  }

  int64_t Number(const std::string& query) {
    const v1::QueryRows rows = console_.Insist(CypherCommand(query)).rows();
    return rows.rows().empty() ? 0 : rows.rows(0).values(0).int_value();
  }

  // Creates the nodes, and returns a statement that visits each of them.
  v1::ClientRequest VisitAll(int read_pause_ms, int batch_pause_ms, bool batch_reads = false) {
    for (int group = 0; group < kBatchedGroups; ++group) {
      console_.Insist(
          CypherCommand(absl::StrCat("UNWIND range(1, ", kBatchedPerGroup,
                                     ") AS i CREATE (:Batched:Batched", group, " {visits: 0})")));
    }
    const std::string read = DrivingRead(read_pause_ms);
    const std::string visit = absl::StrCat("CALL apoc.util.sleep(", batch_pause_ms, ") ",
                                           batch_reads ? "OPTIONAL MATCH (n)-[:NONE]->() " : "",
                                           "SET n.visits = n.visits + 1");
    if (console_.rng().Chance(1, 3)) {
      return CypherCommand(absl::StrCat("CALL () { ", read, " } CALL (n) { ", visit,
                                        " } IN 2 CONCURRENT TRANSACTIONS OF 1 ROW"));
    }
    return CypherCommand(
        absl::StrCat("CALL apoc.periodic.iterate('", read, "', '", visit, "', {batchSize: 1})"));
  }

  void ExpectOneVisitEach(const Console::Pending& call) {
    const CallResult result = console_.Await(call);
    console_.ExpectAnswer(Succeeded(result), "a statement in batches did not finish", result);
    console_.ExpectEqual("the nodes that one batch has updated",
                         uint64_t{kBatchedGroups} * kBatchedPerGroup,
                         Number("MATCH (n:Batched {visits: 1}) RETURN count(n)"));
  }

  std::set<std::string> ReaderHolds() {
    const v1::HoldList list = console_.Insist(AdminCommand("hold { list: true }")).admin().holds();
    std::set<std::string> ids;
    for (const v1::HoldInfo& hold : list.holds()) {
      if (hold.kind() == v1::HOLD_READER) ids.insert(hold.id());
    }
    return ids;
  }

  // A snapshot without a hold is kept for 20 s, and its versions for at most 4 s more.
  void OutlastTheRetention() {
    console_.Note("run batches for longer than versions are kept");
    GRAPHDB_COVER("drill.batches_outlast_retention");
    const std::set<std::string> before = ReaderHolds();
    ExpectOneVisitEach(Begin(VisitAll(8'000, 0)));
    console_.Eventually([&]() -> MaybeViolation {
      if (std::ranges::includes(before, ReaderHolds())) return std::nullopt;
      return Violation{"", "a statement that has ended still holds its versions"};
    });
  }

  void OutlastTheTimeout() {
    console_.Note("run batches for longer than the limit of one");
    v1::ClientRequest request = VisitAll(1'000, 0);
    request.set_timeout_ms(3'500);
    request.mutable_query()->set_timeout_per_batch(true);
    request.mutable_query()->set_report_progress(true);
    ExpectOneVisitEach(Begin(request));
  }

  void OutlastAnOutage() {
    console_.Note("run batches through an outage");
    GRAPHDB_COVER("drill.batches_outlast_outage");
    // The outage meets either the read of a batch, or else a commit or the driving read.
    const bool batch_reads = console_.rng().Chance(1, 2);
    const Console::Pending call = Begin(VisitAll(200, batch_reads ? 400 : 50, batch_reads));
    // Until it has its snapshot, the statement may fail, and its client would repeat it.
    console_.Eventually([&]() -> MaybeViolation {
      if (Number("MATCH (n:Batched {visits: 1}) RETURN count(n)") > 0 || call->has_value()) {
        return std::nullopt;
      }
      return Violation{"", "no batch commits"};
    });
    console_.RunFor(console_.rng().UniformDuration(Duration::Milliseconds(400)));
    if (console_.rng().Chance(1, 3)) {
      console_.Crash(console_.Pick(console_.AllBut(gateway_)));
    } else {
      console_.Isolate(gateway_);
    }
    console_.RunUntil(Duration::Seconds(5), [&call] { return call->has_value(); });
    console_.Calm();
    ExpectOneVisitEach(call);
    AwaitWhole(console_);
  }

  // It is repeated, because a listing may miss the statement.
  void TerminateOnceItWrites(const std::string& label, const Console::Pending& call) {
    while (console_.ok() && !call->has_value()) {
      console_.RunFor(Console::kPoll);
      if (Number(absl::StrCat("MATCH (n:", label, ") RETURN count(n)")) == 0) continue;
      const v1::ClientResponse listed = console_.Insist(CypherCommand(
          absl::StrCat("SHOW TRANSACTIONS YIELD transactionId, currentQuery WHERE currentQuery "
                       "STARTS WITH 'UNWIND' AND currentQuery CONTAINS '",
                       label, "'")));
      for (const v1::Row& row : listed.rows().rows()) {
        const CallResult result = console_.Settle(CypherCommand(
            absl::StrCat("TERMINATE TRANSACTION '", row.values(0).string_value(), "'")));
        const bool refused = absl::StrContains(result.response.DebugString(), "cannot be stopped");
        console_.ExpectAnswer(!refused, "a statement in batches cannot be terminated", result);
      }
    }
  }

  void EndEarly(EarlyEnd end) {
    console_.Note("end a statement between its batches");
    const std::string label = absl::StrCat("Unfinished", static_cast<int>(end));
    v1::ClientRequest request = CypherCommand(absl::StrCat(
        "UNWIND range(1, 2000) AS i CALL (i) { CALL apoc.util.sleep(10) CREATE (:", label,
        " {x: 1 / (i - ", end == EarlyEnd::kError ? console_.rng().Between(1, 9) : 0,
        ")}) } IN TRANSACTIONS OF 2 ROWS"));
    if (end == EarlyEnd::kTimeout) {
      request.set_timeout_ms(static_cast<uint32_t>(console_.rng().Between(20, 400)));
    }
    const Console::Pending call = Begin(request);
    if (end == EarlyEnd::kTermination) TerminateOnceItWrites(label, call);
    const CallResult result = console_.Await(call);
    const v1::ErrorInfo& error = result.response.error();
    const auto found =
        static_cast<uint64_t>(Number(absl::StrCat("MATCH (n:", label, ") RETURN count(n)")));
    const uint64_t batches = error.batches().batches();
    const bool is_true = found >= 2 * batches &&
                         found <= 2 * (batches + error.batches().in_doubt()) &&
                         error.batches().rows() == 2 * batches &&
                         (found == 0 || error.reason() == v1::PARTIALLY_APPLIED);
    const bool says_it =
        absl::StartsWith(error.message(), absl::StrCat("Committed: ", batches, " ")) &&
        (found == 0 || !absl::StrContains(error.message(), "nothing was written"));
    console_.ExpectAnswer(
        is_true && says_it,
        absl::StrCat("the error does not begin with the ", found, " rows that were committed"),
        result);
  }

  Console& console_;
  World& world_;
  const NodeId gateway_;
};

}  // namespace

void TryBatches(Console& console) { BatchesTrial(console).Run(); }

void TryBatchInDoubt(Console& console) { BatchesTrial(console).SettleABatch(); }

}  // namespace graphdb::sim
