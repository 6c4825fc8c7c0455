// Runs commands against a fake node and checks their requests, output and exit statuses.
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "nlohmann/json.hpp"
#include "prod/cli/commands/cluster.h"
#include "prod/cli/commands/query.h"
#include "prod/cli/commands/stats.h"
#include "prod/cli/format_value.h"
#include "prod/cli/parameters.h"
#include "prod/cli/testing/command_runner.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli {
namespace {

using ::testing::HasSubstr;

void AddCommands(CommandSet* set) {
  AddQueryCommands(set);
  AddStatsCommand(set);
  AddClusterCommands(set);
}

TEST(CommandsTest, QueryPassesParametersAndRefusesWritesByName) {
  CommandRunner f(AddCommands);
  f.node.error =
      prod::MakeError(absl::StatusCode::kFailedPrecondition, v1::READ_ONLY, "CREATE writes");
  EXPECT_EQ(f.Run({"query", "CREATE (n)", "--param", "age=42", "--param", "name=Alice"}), kRefused);
  EXPECT_TRUE(f.node.last_request.query().read_only());
  const v1::MapValue& parameters = f.node.last_request.query().parameters();
  ASSERT_EQ(parameters.entries_size(), 2);
  EXPECT_EQ(parameters.entries(0).value().int_value(), 42);
  EXPECT_EQ(parameters.entries(1).value().string_value(), "Alice");
  EXPECT_THAT(f.err, HasSubstr("graphdb-cli: CREATE writes\n"));
  EXPECT_THAT(f.err, HasSubstr("graphdb-cli exec"));
  EXPECT_EQ(f.out, "");
}

TEST(ParametersTest, NumbersThatNoValueHoldsAreRefused) {
  const auto error = [](const char* parameter) {
    return std::string(ParseParameters({parameter}).status().message());
  };
  EXPECT_EQ(error("a=99999999999999999999"),
            "--param a: got 99999999999999999999, expected a 64-bit integer: "
            "-9223372036854775808 to 9223372036854775807");
  EXPECT_THAT(error("a=18446744073709551615"), HasSubstr("expected a 64-bit integer"));
  EXPECT_THAT(error("a=[1, -9223372036854775809]"), HasSubstr("got -9223372036854775809"));
  EXPECT_THAT(error("a={\"b\": 1e400}"), HasSubstr("got 1e400, expected a 64-bit float"));
  EXPECT_EQ(ParseParameters({"a=99999999999999999999 b"})->entries(0).value().string_value(),
            "99999999999999999999 b");
  EXPECT_EQ(ParseParameters({"a=1e20"})->entries(0).value().float_value(), 1e20);
  EXPECT_EQ(ParseParameters({"a=-9223372036854775808"})->entries(0).value().int_value(), INT64_MIN);
  EXPECT_EQ(ParseParameters({"a=\"1e400\""})->entries(0).value().string_value(), "1e400");
}

TEST(ParametersTest, TextHasToBeUtf8) {
  EXPECT_EQ(ParseParameters({"a=x\xff"}).status().message(),
            "--param a: byte 4 is not valid UTF-8");
}

TEST(CommandsTest, AStatementHasToBeUtf8) {
  CommandRunner f(AddCommands);
  EXPECT_EQ(f.Run({"query", "RETURN '\xff'"}), kRefused);
  EXPECT_THAT(f.err, HasSubstr("byte 9 of the statement is not valid UTF-8"));
}

TEST(CommandsTest, BadParametersAreUsage) {
  CommandRunner f(AddCommands);
  EXPECT_EQ(f.Run({"query", "x", "--param", "novalue"}), kUsage);
  EXPECT_EQ(f.Run({"query", "x", "--param", "a=1", "--param", "a=2"}), kUsage);
  const auto nested = ParseParameters({R"(m={"b":[1,2.5,null],"a":true})"});
  ASSERT_TRUE(nested.ok());
  EXPECT_EQ(ValueText(nested->entries(0).value()), "{a: true, b: [1, 2.5, null]}");
}

TEST(CommandsTest, UnhealthyInTimeIsUnavailable) {
  CommandRunner f(AddCommands);
  v1::ClientResponse response;
  response.mutable_admin()->mutable_cluster_status()->set_configured(3);
  f.node.responses = {response};
  EXPECT_EQ(f.Run({"cluster", "status", "--wait-healthy", "--timeout=1"}), kUnavailable);
  EXPECT_THAT(f.err, HasSubstr("not healthy"));
  EXPECT_THAT(f.err, HasSubstr("forming: 0 of 3"));
}

TEST(CommandsTest, DifferingReplicasFail) {
  CommandRunner f(AddCommands);
  v1::ClientResponse response;
  response.mutable_admin()->mutable_stats();
  f.node.responses = {response};
  EXPECT_EQ(f.Run({"stats", "--digest"}), kRefused);
  EXPECT_EQ(f.Run({"stats"}), kOk);
}

TEST(CommandsTest, ReplicasThatWereNotComparedAreUnavailable) {
  CommandRunner f(AddCommands);
  v1::ClientResponse response;
  v1::Stats* stats = response.mutable_admin()->mutable_stats();
  for (const char* const node : {"node1", "node2"}) {
    v1::ShardStats* scanned = stats->add_shards();
    scanned->set_node(node);
    scanned->set_digest("abc");
  }
  v1::SkippedReplica* skipped = stats->add_skipped();
  skipped->set_node("node3");
  skipped->set_reason("the node does not answer");
  f.node.responses = {response};
  EXPECT_EQ(f.Run({"stats", "--digest"}), kUnavailable);
  EXPECT_THAT(f.out, HasSubstr("Replicas: equal as far as compared\n"
                               "Not compared: shard 0 on node3: the node does not answer\n"));
  EXPECT_THAT(f.err, HasSubstr("1 replica could not be compared"));
  EXPECT_EQ(StatsJson(*stats, {}, true)["not_compared"][0]["node"], "node3");
  EXPECT_EQ(StatsJson(*stats, {}, true)["replicas_equal"], false);

  stats->mutable_shards(1)->set_digest("other");
  f.node.responses = {response};
  EXPECT_EQ(f.Run({"stats", "--digest"}), kRefused) << "what differs, differs";
  EXPECT_THAT(f.out, HasSubstr("Replicas: NOT EQUAL\n"));
}

TEST(CommandsTest, AReadsOutcomeIsNeverUnknown) {
  CommandRunner f(AddCommands);
  for (const v1::ErrorReason reason : {v1::TIMED_OUT, v1::OUTCOME_UNKNOWN}) {
    f.node.error = prod::MakeError(absl::StatusCode::kDeadlineExceeded, reason, "late");
    EXPECT_EQ(f.Run({"query", "RETURN 1", "--timeout=1"}), kUnavailable);
    if (reason == v1::TIMED_OUT) {
      EXPECT_THAT(f.err, HasSubstr("Raise --timeout to allow more time.\n"));
    }
  }
  EXPECT_EQ(f.Run({"exec", "CREATE ()", "--timeout=1"}), kUnknown);
  EXPECT_LT(f.node.last_request.timeout_ms(), 1000u) << "the node's word comes first";
}

}  // namespace
}  // namespace graphdb::cli
