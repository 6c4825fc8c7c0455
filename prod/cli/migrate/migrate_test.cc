// Runs the `migrate` commands against a fake node that reports what a healthy cluster does not
// produce on demand: a damaged audit log, differences between the sides, and missing measurements.
#include "core/base/sha256.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/cli/commands/all.h"
#include "prod/cli/testing/command_runner.h"
#include "prod/rpc/errors.h"
#include "proto/operator.pb.h"

namespace graphdb::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kSource[] = "127.0.0.1:1";

class MigrateTest : public ::testing::Test {
 protected:
  MigrateTest() {
    cli_.node.meanwhile = [this] { cli_.node.responses = {Answer(cli_.node.last_request)}; };
    status().set_migration_id("m1");
    status().set_phase(v1::MIGRATION_STREAMING);
    status().set_source(kSource);
    status().set_source_cluster("old");
    cluster_.add_nodes()->set_name("node1");
    metrics_.set_uptime_ms(7'200'000);
  }

  v1::MigrationStatus& status() { return *migrate_.mutable_status(); }
  bool AtSource() const { return cli_.node.last_address == kSource; }

  v1::OperatorAnswer AnswerQuestion(const std::string& bytes) {
    v1::OperatorQuestion question;
    EXPECT_TRUE(question.ParseFromString(bytes));
    v1::OperatorAnswer answer;
    if (question.has_logs()) *answer.mutable_logs() = logs_;
    if (question.has_connectivity()) *answer.mutable_connectivity() = connectivity_;
    if (question.has_metrics()) {
      *answer.mutable_metrics() = metrics_;
      if (between_samples_) between_samples_();
    }
    return answer;
  }

  v1::ClientResponse Answer(const v1::ClientRequest& request) {
    v1::ClientResponse response;
    if (request.has_query()) {
      if (row_ == 0) return response;
      response.mutable_rows()->add_rows()->add_values()->set_int_value(AtSource() ? 1 : row_);
      return response;
    }
    const v1::AdminRequest& admin = request.admin();
    v1::AdminResponse& out = *response.mutable_admin();
    if (admin.has_migrate()) {
      sent_ = admin.migrate();
      *out.mutable_migrate() = migrate_;
    } else if (admin.has_cluster_status()) {
      *out.mutable_cluster_status() = cluster_;
      out.mutable_cluster_status()->set_cluster_id(AtSource() ? "old" : "new");
    } else if (admin.has_ask_nodes()) {
      v1::NodeAnswer* const node = out.mutable_node_answers()->add_nodes();
      node->set_node("node1");
      node->set_answer(AnswerQuestion(admin.ask_nodes().question()).SerializeAsString());
    } else if (admin.has_hold()) {
      v1::HoldInfo* const hold = out.mutable_holds()->add_holds();
      hold->set_id("h");
      hold->set_timestamp(50);
      hold->set_copied(!AtSource());
    } else if (admin.has_scan()) {
      v1::ScanPage* const page = out.mutable_scan();
      if (AtSource() && !admin.scan().relationships()) page->add_elements()->set_key("extra");
    }
    return response;
  }

  void AddAuditEntry(const std::string& event) {
    v1::MigrationAuditEntry entry;
    entry.set_number(static_cast<uint64_t>(migrate_.audit_size()) + 1);
    entry.set_event(event);
    const std::string previous = migrate_.audit().empty() ? "" : migrate_.audit().rbegin()->hash();
    entry.set_hash(Sha256Of(previous + entry.SerializeAsString()).ToHex());
    *migrate_.add_audit() = entry;
  }

  void Expect(std::vector<std::string> args, ExitCode code, const std::string& text) {
    if (args[0] != "readonly") args.insert(args.begin(), "migrate");
    EXPECT_EQ(cli_.Run(args), code) << cli_.out << cli_.err;
    EXPECT_THAT(cli_.out + cli_.err, HasSubstr(text));
  }

  void Postflight(const std::string& line) {
    Expect({"postflight", "--observe=1ms"}, kRefused, line);
  }

  CommandRunner cli_{[](CommandSet* set) { *set = AllCommands(); }};
  v1::MigrateRequest sent_;
  v1::MigrateResponse migrate_;
  v1::ClusterStatus cluster_;
  v1::LogsAnswer logs_;
  v1::MetricsAnswer metrics_;
  v1::ConnectivityAnswer connectivity_;
  std::function<void()> between_samples_;
  int64_t row_ = 1;  // the cluster's result of every query; 0: neither side has rows
};

TEST_F(MigrateTest, ASwitchIsRepeatedOnlyAfterAChangeOfTheSchema) {
  std::vector<std::string> refusals;
  cli_.node.meanwhile = [&] {
    cli_.node.responses = {Answer(cli_.node.last_request)};
    cli_.node.error.Clear();
    if (refusals.empty()) return;
    cli_.node.responses.clear();
    cli_.node.error =
        prod::MakeError(absl::StatusCode::kFailedPrecondition, v1::WRONG_STATE, refusals.back());
    refusals.pop_back();
  };
  const std::string changed = "the primary's indexes or constraints have just changed";
  refusals.assign(2, changed);
  Expect({"rollback"}, kOk, "the source is the primary");
  refusals.assign(3, changed);
  Expect({"rollback"}, kRefused, changed);
  refusals.assign(1, "it took more than 5000 ms");
  Expect({"rollback"}, kRefused, "5000 ms");
}

TEST_F(MigrateTest, StatusShowsExactProgressAndEscapesText) {
  status().set_phase(v1::MIGRATION_BACKFILLING);
  status().set_keys_copied(99'999);
  status().set_keys_total(100'000);
  status().set_remaining_ms(7'500'000);
  status().set_problem("a\x1b[2Jb");
  status().set_next_command("graphdb-cli migrate status --wait-synced");
  Expect({"status"}, kOk, "Backfill:  99999 of 100000 keys (99.9%)\nLag:       unknown\n");
  EXPECT_THAT(cli_.out, HasSubstr("Remaining: about 2 h 5 min\n"));
  EXPECT_THAT(cli_.out, HasSubstr("Next:      graphdb-cli migrate status --wait-synced\n"));
  EXPECT_THAT(cli_.out, Not(HasSubstr("\x1b")));
  Expect({"status", "--format=json"}, kOk, "\"lag_ms\": null");
}

TEST_F(MigrateTest, WaitingEndsWhenTheFollowerCannotCatchUp) {
  status().set_phase(v1::MIGRATION_STOPPED);
  status().set_next_command("graphdb-cli migrate repair");
  Expect({"status", "--wait-synced"}, kRefused, "is stopped; run `graphdb-cli migrate repair`");
  status().set_phase(v1::MIGRATION_STREAMING);
  Expect({"status", "--wait-synced", "--timeout=1"}, kUnavailable, "not synced after 1 s");
  status().set_paused(true);
  Expect({"status", "--wait-synced"}, kRefused, "is paused");
}

TEST_F(MigrateTest, BadArgumentsSendNothing) {
  Expect({"shift-reads", "101"}, kUsage, "got '101', expected an integer from 0 to 100");
  Expect({"shift-reads", "10,,50", "--interval=1s"}, kUsage, "got ''");
  Expect({"shift-reads", "10,50"}, kUsage, "needs --interval");
  Expect({"shift-reads", "10", "--interval=1s"}, kUsage, "needs a schedule");
  Expect({"shift-reads", "10,50", "--interval=5"}, kUsage, "expected a duration");
  Expect({"throttle", "fast"}, kUsage, "expected an integer");
  Expect({"start", "--source", "127.0.0.1:x"}, kUsage, "--source");
  Expect({"start", "--source", ""}, kUsage, "--source");
  Expect({"readonly", "disable", "--migration-id=m1"}, kUsage, "needs --arbiter-lost");
  EXPECT_EQ(cli_.node.last_address, "");
  Expect({"shift-reads", "0,25%,100", "--interval=1h"}, kOk, "0% of the reads");
  EXPECT_THAT(sent_.shift_reads().percents(), ElementsAre(0, 25, 100));
  EXPECT_EQ(sent_.shift_reads().interval_ms(), 3'600'000u);
  EXPECT_THAT(sent_.actor(), HasSubstr("@"));
}

TEST_F(MigrateTest, AnUnansweredCommandDoesNotClaimThatNothingChanged) {
  cli_.node.error = prod::MakeError(absl::StatusCode::kUnavailable, v1::TIMED_OUT, "no answer");
  Expect({"cutover", "--timeout=1"}, kUnavailable, "may have taken effect");
  EXPECT_THAT(cli_.err, Not(HasSubstr("Nothing was changed")));
}

TEST_F(MigrateTest, ADryRunFailsWithItsCheck) {
  status().add_checks()->set_remedy("run this");
  Expect({"cutover", "--dry-run"}, kRefused, "FAILED   run this");
  EXPECT_TRUE(sent_.cutover().dry_run());
  Expect({"rollback", "--dry-run"}, kOk, "the source is the primary");
  status().mutable_checks(0)->set_passed(true);
  Expect({"cutover", "--dry-run"}, kOk, "the cutover can begin");
}

TEST_F(MigrateTest, AuditFindsAChangedOrMissingEntry) {
  for (const char* event : {"start", "pause", "resume"}) AddAuditEntry(event);
  const v1::MigrateResponse intact = migrate_;
  Expect({"audit"}, kOk, "the hash chain is intact");
  migrate_.mutable_audit(1)->set_actor("somebody else");
  Expect({"audit"}, kRefused, "entry 2 does not match its hash");
  migrate_.mutable_audit()->DeleteSubrange(1, 1);
  Expect({"audit"}, kRefused, "entry 2 is missing");
  migrate_ = intact;
  migrate_.mutable_audit()->DeleteSubrange(0, 1);
  Expect({"audit"}, kRefused, "entry 1 is missing");
  migrate_.set_audit_base_hash(intact.audit(0).hash());
  Expect({"audit"}, kOk, "the entries before 2 have been dropped");
}

TEST_F(MigrateTest, VerifyRecordsADifferenceAndRefusesAnotherSource) {
  Expect({"verify"}, kRefused, "1 only in source");
  EXPECT_EQ(sent_.verified().differences(), 1u);
  EXPECT_EQ(sent_.verified().timestamp(), 50u);
  Expect({"verify", "--source=127.0.0.1:2"}, kRefused,
         "the source of the migration is cluster old");
  EXPECT_FALSE(sent_.has_verified());
}

TEST_F(MigrateTest, PreflightNeverPassesWhatItCannotMeasure) {
  Expect({"preflight"}, kRefused, "passed        source");
  for (const char* line : {"not measured  backup", "FAILED        nodes", "not measured  network",
                           "FAILED        tls", "not measured  rollback"}) {
    EXPECT_THAT(cli_.out, HasSubstr(line));
  }
  Expect({"preflight", "--backup=/nonexistent"}, kRefused, "FAILED        backup");
  Expect({"preflight", "--skip=tsl"}, kUsage, "expected one of source, backup");
  connectivity_.add_probes()->set_raft(true);
  connectivity_.add_probes()->set_error("refused");
  connectivity_.add_certificates()->set_not_after_unix_s(29 * 86'400);
  logs_.add_entries()->set_text("disk full");
  AddAuditEntry("rollback");
  Expect({"preflight"}, kRefused, "1 error logged, such as node1: disk full");
  for (const char* line : {"passed        network", "FAILED        ports", "FAILED        tls",
                           "passed        rollback"}) {
    EXPECT_THAT(cli_.out, HasSubstr(line));
  }
  connectivity_.mutable_certificates(0)->set_not_after_unix_s(30 * 86'400);
  Expect({"preflight", "--skip=source", "--skip=nodes", "--skip=ports"}, kRefused,
         "3 passed, 0 failed, 1 not measured, 3 skipped");
}

TEST_F(MigrateTest, PostflightComparesBothSides) {
  Postflight("0 on the cluster and 1 on the source");
  EXPECT_THAT(cli_.out, HasSubstr("FAILED        node-count"));
  EXPECT_THAT(cli_.out, HasSubstr("passed        queries"));
  EXPECT_THAT(cli_.out, HasSubstr("passed        indexes"));
  row_ = 2;
  Postflight("FAILED        queries");
  row_ = 0;
  Postflight("not measured  queries");
  status().set_paused(true);
  Postflight("the migration is paused");
  status().set_phase(v1::MIGRATION_FINALIZED);
  Postflight("not measured  node-count");
  Expect({"postflight", "--observe=1ms", "--nodes=7"}, kRefused, "FAILED        node-count");
}

TEST_F(MigrateTest, PostflightNeedsTheWholeLogWindow) {
  Postflight("passed        logs");
  logs_.set_incomplete(true);
  Postflight("not measured  logs");
  logs_.Clear();
  metrics_.set_uptime_ms(600'000);
  Postflight("node1 has been running for only 10 min");
  EXPECT_THAT(cli_.out, HasSubstr("not measured  logs"));
}

TEST_F(MigrateTest, PostflightJudgesTheCountersOfItsPeriod) {
  Postflight("not measured  read-latency");
  EXPECT_THAT(cli_.out, HasSubstr("not measured  writes"));
  for (v1::OperationCounts* kind : {metrics_.mutable_reads(), metrics_.mutable_writes()}) {
    kind->add_bounds_us(50'000);
    kind->add_counts(0);
  }
  between_samples_ = [this] {
    for (v1::OperationCounts* kind : {metrics_.mutable_reads(), metrics_.mutable_writes()}) {
      kind->set_counts(0, kind->counts(0) + 100);
      kind->set_errors(kind->errors() + 2);
    }
    metrics_.set_elections(metrics_.elections() + 1);
  };
  cluster_.mutable_nodes(0)->set_health(v1::DEGRADED);
  Postflight("4 of 200 requests failed");
  for (const char* line :
       {"FAILED        health", "FAILED        read-latency", "passed        write-latency",
        "FAILED        metrics", "FAILED        leaders"}) {
    EXPECT_THAT(cli_.out, HasSubstr(line));
  }
}

}  // namespace
}  // namespace graphdb::cli
