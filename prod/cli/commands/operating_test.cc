// Runs the operating commands against a fake node that reports faults which a real cluster does not
// produce on demand, and checks the help of every command.
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/cli/commands/all.h"
#include "prod/cli/testing/command_runner.h"
#include "prod/rpc/errors.h"
#include "proto/operator.pb.h"

namespace graphdb::cli {
namespace {

using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;

class OperatingTest : public ::testing::Test {
 protected:
  OperatingTest() { cli_.node.responses.resize(1); }

  v1::AdminResponse& admin() { return *cli_.node.responses[0].mutable_admin(); }

  void Answer(const v1::OperatorAnswer& answer) {
    admin().Clear();
    v1::NodeAnswer* const node = admin().mutable_node_answers()->add_nodes();
    node->set_node("node1");
    node->set_answer(answer.SerializeAsString());
  }

  // One valid shard with two replicas.
  v1::Stats& ValidStats() {
    admin().Clear();
    v1::Stats& stats = *admin().mutable_stats();
    stats.set_replicas_equal(true);
    stats.set_halves_equal(true);
    for (const char* node : {"node1", "node2"}) {
      v1::ShardStats* const replica = stats.add_shards();
      replica->set_node(node);
      replica->set_out_ends("0");
    }
    stats.mutable_shards(0)->set_leader(true);
    return stats;
  }

  void Expect(const std::vector<std::string>& args, ExitCode code, const std::string& text) {
    EXPECT_EQ(cli_.Run(args), code) << cli_.out << cli_.err;
    EXPECT_THAT(cli_.out + cli_.err, HasSubstr(text));
  }

  CommandRunner cli_{[](CommandSet* set) { *set = AllCommands(); }};
};

TEST_F(OperatingTest, EveryCommandHasItsOwnExamplesAndTheGlobalFlags) {
  const CommandSet all = AllCommands();
  for (const Command& command : all.commands()) {
    std::vector<std::string> args = absl::StrSplit(command.name, ' ');
    args.emplace_back("--help");
    Expect(args, kOk, "Usage: graphdb-cli " + command.name);
    EXPECT_THAT(cli_.out, HasSubstr("--timeout SECONDS"));
    EXPECT_THAT(cli_.out.substr(cli_.out.find("Examples:")), HasSubstr(command.name));
  }
}

TEST_F(OperatingTest, MistakesGetSuggestions) {
  Expect({"shard", "map", "valdiate"}, kUsage, "did you mean 'graphdb-cli shard map validate'?");
  Expect({"logs", "--folow"}, kUsage, "did you mean '--follow'?");
  Expect({"logs", "--level=loud"}, kUsage, "expected debug, info, warning or error");
  Expect({"logs", "--since=5"}, kUsage, "expected an age such as");
  Expect({"stats", "--format=jsonl"}, kUsage, "expected table or json");
  Expect({"metrics", "--interval=0"}, kUsage, "expected a number from 0.1 to 3600");
}

TEST_F(OperatingTest, ShardValidateFindsEachKindOfFault) {
  const std::vector<std::string> args = {"shard", "validate"};
  ValidStats();
  Expect(args, kOk, "All shards are valid");
  ValidStats().mutable_shards(1)->set_digest("other");
  Expect(args, kRefused, "shard 0 on node2 differs from the leader, node1");
  ValidStats().mutable_shards(1)->set_in_ends("other");
  Expect(args, kRefused, "shard 0 on node2 differs");
  ValidStats().set_halves_equal(false);
  Expect(args, kRefused, "some relationship is missing");
  ValidStats().mutable_shards(1)->set_dangling(2);
  Expect(args, kRefused, "whose node does not exist: 2");
  ValidStats().add_skipped()->set_node("node3");
  Expect(args, kUnavailable, "2 of 3");
  ValidStats().mutable_shards(1)->clear_out_ends();
  Expect(args, kRefused, "node2 runs a version that cannot validate shards");
}

TEST_F(OperatingTest, ShardMapValidateReportsProblems) {
  admin().mutable_shard_map_check()->add_problems("node2 has epoch 1");
  Expect({"shard", "map", "validate"}, kRefused, "Problem: node2 has epoch 1");
}

TEST_F(OperatingTest, StatusShowsFenceImportOriginAndNotes) {
  v1::ClusterStatus& status = *admin().mutable_cluster_status();
  status.set_cluster_version(2);
  status.mutable_origin()->set_cluster_id("abc");
  ASSERT_EQ(cli_.Run({"cluster", "status"}), kOk);
  EXPECT_EQ(cli_.out, "Node          Role      Status    Shards\n");
  Expect({"cluster", "status", "--format=json"}, kOk, "\"cluster_version\": 2");
  status.mutable_read_only()->set_num_shards(9);
  status.mutable_read_only()->set_shards_read_only(4);
  Expect({"cluster", "status"}, kOk, "Read-only: 4 of 9 shards");
  status.mutable_read_only()->set_shards_read_only(9);
  status.mutable_read_only()->set_fence_timestamp(42);
  status.mutable_origin()->set_importing(true);
  status.add_nodes()->set_note("no\nfounder");
  for (const char* text :
       {"fence timestamp 42", "Import: in progress", "Origin: cluster abc", "no\\nfounder"}) {
    Expect({"cluster", "status"}, kOk, text);
  }
}

TEST_F(OperatingTest, RefusedWritesAndWrongStatesExitWithOne) {
  cli_.node.responses.clear();
  for (const v1::ErrorReason reason : {v1::WRITES_DISABLED, v1::WRONG_STATE}) {
    cli_.node.error = prod::MakeError(absl::StatusCode::kFailedPrecondition, reason, "no");
    Expect({"exec", "CREATE ()"}, kRefused, "graphdb-cli: no\n");
  }
}

TEST_F(OperatingTest, MetricsComparesTheIntervalWithTheTargets) {
  v1::OperatorAnswer answer;
  v1::MetricsAnswer& metrics = *answer.mutable_metrics();
  for (v1::OperationCounts* counts : {metrics.mutable_reads(), metrics.mutable_writes()}) {
    for (const uint64_t bound : {20'000, 50'000}) counts->add_bounds_us(bound);
    for (const uint64_t count : {0, 0, 1000}) counts->add_counts(count);
  }
  cli_.node.meanwhile = [&] {
    metrics.set_uptime_ms(metrics.uptime_ms() + 2000);
    metrics.mutable_reads()->set_counts(0, metrics.reads().counts(0) + 98);
    metrics.mutable_reads()->set_counts(1, metrics.reads().counts(1) + 2);
    metrics.mutable_writes()->set_counts(1, metrics.writes().counts(1) + 99);
    metrics.mutable_writes()->set_counts(2, metrics.writes().counts(2) + 1);
    metrics.set_cache_hits(metrics.cache_hits() + 3);
    metrics.set_cache_misses(metrics.cache_misses() + 1);
    metrics.set_elections(metrics.elections() + 7);
    Answer(answer);
  };
  Expect(
      {"metrics", "--interval=0.1"}, kOk,
      "Read p99: 50 ms, ABOVE the target of 20 ms\nWrite p99: 50 ms, within the target of 50 ms");
  EXPECT_THAT(cli_.out, ContainsRegex("node1 +50.0 +50.0 +0.0 +50 ms +50 ms +75.0% +7 "));
  EXPECT_THAT(cli_.out, HasSubstr("Write p99: >50 ms, ABOVE")) << "since the start";
}

TEST_F(OperatingTest, ConnectivityFailsForACertificateOutsideItsValidity) {
  v1::OperatorAnswer answer;
  v1::CertificateValidity* const certificate = answer.mutable_connectivity()->add_certificates();
  certificate->set_not_before_unix_s(100);
  certificate->set_not_after_unix_s(200);
  for (const auto& [now, text] : {std::pair{99, "NOT YET VALID"}, std::pair{201, "EXPIRED"}}) {
    answer.mutable_connectivity()->set_now_unix_s(now);
    Answer(answer);
    Expect({"cluster", "connectivity"}, kRefused, text);
  }
}

TEST_F(OperatingTest, ARequestIdFitsOnlyItsOwnStatement) {
  cli_.node.responses.clear();
  cli_.node.error = prod::MakeError(absl::StatusCode::kUnknown, v1::OUTCOME_UNKNOWN, "lost");
  Expect({"exec", "CREATE ({a: 'x'})", "--timeout=1"}, kUnknown, R"( 'CREATE ({a: '\''x'\''})')");
  const v1::ClientRequest first = cli_.node.last_request;
  std::string id = cli_.err.substr(cli_.err.find("Request id: ") + 12, 32);
  cli_.node.error.Clear();
  ASSERT_EQ(cli_.Run({"exec", "--request-id", id, "CREATE ({a: 'x'})"}), kOk);
  EXPECT_EQ(cli_.node.last_request.session(), first.session());
  EXPECT_EQ(cli_.node.last_request.sequence(), first.sequence());
  EXPECT_TRUE(cli_.node.last_request.retry());
  EXPECT_GT(cli_.node.last_request.attempt(), first.attempt());
  EXPECT_NE(first.issued_unix_s(), 0u);
  EXPECT_EQ(cli_.node.last_request.issued_unix_s(), first.issued_unix_s());
  Expect({"exec", "--request-id", id, "CREATE ()"}, kUsage, "different statement");
  Expect({"exec", "--request-id", "", "CREATE ()"}, kUsage, "32 hexadecimal digits");
  id[0] = id[0] == '1' ? '2' : '1';
  Expect({"exec", "--request-id", id, "CREATE ({a: 'x'})"}, kUsage, "mistyped");
}

TEST_F(OperatingTest, TheCaretFollowsEscapesInAnExcerpt) {
  cli_.node.error =
      prod::MakeError(absl::StatusCode::kInvalidArgument, v1::SYNTAX, "bad `a\nb`\n\x1b x\n  ^");
  cli_.node.responses.clear();
  EXPECT_EQ(cli_.Run({"query", "x"}), kRefused);
  EXPECT_EQ(cli_.err, "graphdb-cli: bad `a\\nb`\n\\u001b x\n       ^\n");
  EXPECT_THAT(cli_.err, Not(HasSubstr("\x1b")));
}

}  // namespace
}  // namespace graphdb::cli
