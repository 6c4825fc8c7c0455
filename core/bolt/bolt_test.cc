// What real drivers do not send: malformed bytes, and messages at awkward moments.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "core/bolt/testing/test_host.h"

namespace graphdb::bolt {
namespace {

using ::testing::HasSubstr;

std::string Hex(absl::string_view digits) { return absl::HexStringToBytes(digits); }

TEST(PackStreamTest, RefusesWhatIsMalformedOrTooLarge) {
  for (const char* message :
       {"", "b110", "b110d6ffffffff", "b110d2ffffffff", "b110daffffffff", "b110a10101", "b110c7",
        "b0100f", "b110b14401ff", "b110b144cb7fffffffffffffff", "b110b34e0190a0"}) {
    EXPECT_FALSE(Decode(Hex(message)).ok()) << message;
  }
  const auto nested = [](size_t depth) { return Hex("b110") + std::string(depth, '\x91') + '\1'; };
  EXPECT_TRUE(Decode(nested(kNestingMax - 1)).ok());
  EXPECT_THAT(Decode(nested(1'000'000)).status().ToString(), HasSubstr("bolt.nesting_max"));
  const std::string many = Hex("b110d600400000") + std::string(4u << 20, '\1');
  EXPECT_THAT(DecodeRequest(many, 1000).status().ToString(), HasSubstr("bolt.values_max"));
}

TEST(PackStreamTest, PacksFloatsOnlyInTheParametersOfRun) {
  Packer map;
  map.Map(1).String("v").List(20);
  for (int i = 0; i < 20; ++i) map.Float(i + 0.5);
  const auto is_packed = [&map](const absl::StatusOr<Message>& message, size_t field) {
    const v1::Value& value = message.value().fields.at(field);
    EXPECT_EQ(Packer().Value(value).bytes(), map.bytes());
    return Entry(value, "v").list_value().floats_size() > 0;
  };
  const std::string fields = Hex("80") + map.bytes() + map.bytes();
  EXPECT_TRUE(is_packed(DecodeRequest(Hex("b310") + fields), 1));
  EXPECT_FALSE(is_packed(DecodeRequest(Hex("b310") + fields), 2));
  EXPECT_FALSE(is_packed(DecodeRequest(Hex("b366") + fields), 1));
  EXPECT_FALSE(is_packed(Decode(Hex("b310") + fields), 1));
}

TEST(PackStreamTest, PackedFloatsCountTowardsTheLimits) {
  Packer list;
  list.List(20);
  for (int i = 0; i < 20; ++i) list.Float(i);
  const auto run = [&list](size_t depth) {
    return Hex("b21080") + std::string(depth, '\x91') + list.bytes();
  };
  for (const size_t depth : {kNestingMax - 2, kNestingMax - 1}) {
    EXPECT_EQ(DecodeRequest(run(depth)).status(), Decode(run(depth)).status());
  }
  EXPECT_TRUE(DecodeRequest(run(0), 22).ok());
  EXPECT_FALSE(DecodeRequest(run(0), 21).ok());
  EXPECT_FALSE(DecodeRequest(run(0).substr(0, run(0).size() - 1)).ok());
}

TEST(PackStreamTest, ReplacesInvalidUtf8) {
  EXPECT_EQ(Decode(Hex("b110a181ffc0")).value().fields.at(0).map_value().entries(0).key(),
            Hex("efbfbd"));
  EXPECT_EQ(Decode(Hex("b11081ff")).value().fields.at(0).string_value(), Hex("efbfbd"));
}

TEST(PackStreamTest, Bolt44CountsTheSecondsOfADateTimeInItsOwnZone) {
  // 1970-01-01T02:00+01:00, as 7200 local seconds and as 3600 seconds of UTC.
  const std::string local = Hex("b346c91c2000c90e10");
  const v1::Value value = Decode(Hex("b110") + local).value().fields.at(0);
  EXPECT_EQ(Packer().Value(value).bytes(), Hex("b349c90e1000c90e10"));
  EXPECT_EQ(Packer({.utc = false}).Value(value).bytes(), local);
  const v1::Value named = Decode(Hex("b110b366c91c20008d") + "Europe/Berlin").value().fields.at(0);
  EXPECT_EQ(Packer().Value(named).bytes(), Hex("b369c90e10008d") + "Europe/Berlin");
}

TEST(FramingTest, AMessageArrivesInAnyPiecesUpToTheLimit) {
  const std::string message(70'000, 'x');
  std::string wire = Hex("0000");  // a keep-alive
  AppendChunked(message, &wire);
  Dechunker dechunker;
  std::optional<std::string> taken;
  for (const char& byte : wire) {
    absl::string_view piece(&byte, 1);
    taken = dechunker.Take(&piece).value();
  }
  EXPECT_EQ(taken, message);
  const std::string chunk = Hex("8000") + std::string(0x8000, 'x');
  for (size_t bytes = 0; bytes < kMessageBytesMax; bytes += 0x8000) {
    absl::string_view piece = chunk;
    ASSERT_EQ(dechunker.Take(&piece).value(), std::nullopt);
  }
  EXPECT_FALSE(dechunker.discards());
  wire = Hex("0001780000");
  absl::string_view end = wire;
  EXPECT_THAT(dechunker.Take(&end).status().ToString(), HasSubstr("bolt.message_bytes_max"));
}

TEST(FramingTest, ChoosesTheNewestCommonVersion) {
  EXPECT_EQ(Negotiate(Hex("6060b017000001ff000808050002040400000003")), (Version{5, 8}));
  EXPECT_EQ(Negotiate(Hex("6060b01700050505000000000000000000000000")), (Version{5, 4}));
  EXPECT_EQ(Negotiate(Hex("6060b01700020404000000030000000000000000")), (Version{4, 4}));
  EXPECT_EQ(Negotiate(Hex("6060b01700020304000000030000000000000000")), std::nullopt);
}

class SessionTest : public ::testing::Test {
 protected:
  SessionTest() {
    host_.Receive(Hex("b101a0"));
    End();
  }

  void End(v1::ErrorReason reason = v1::REASON_NONE) {
    v1::ClientResponse response;
    response.set_last(true);
    response.mutable_error()->set_reason(reason);
    response.mutable_error()->set_code(reason == v1::REASON_NONE ? 0 : 2);
    host_.Answer(response);
  }
  void RunAndPull() {
    host_.Receive(Hex("b3108178a0a0"));
    host_.Receive(Hex("b13fa1816eff"));
  }
  void Rows(v1::StatementKind kind = v1::STATEMENT_UNSPECIFIED) {
    v1::ClientResponse response;
    response.set_statement_kind(kind);
    response.mutable_rows()->add_rows()->add_values();
    host_.Answer(response);
  }

  TestHost host_{{5, 0}};
};

TEST(LoginTest, NothingRunsBeforeIt) {
  TestHost host({5, 4});
  host.Receive(Hex("b101a0"));
  host.Receive(Hex("b3108178a0a0"));
  EXPECT_EQ(host.sent(), "SF");
  EXPECT_TRUE(host.closed());
}

TEST_F(SessionTest, ResetInterruptsAStatement) {
  RunAndPull();
  host_.Receive(Hex("b00f"));
  EXPECT_EQ(host_.sent(), "SFIS");
  EXPECT_EQ(host_.requests().front().backlog(), std::nullopt);
}

TEST(SummaryTest, AnExplainedStatementOfAnOlderServerDoesNotPassForARead) {
  v1::ClientResponse response;
  response.set_last(true);
  response.set_statement_kind(v1::STATEMENT_EXPLAIN);
  Call call;
  call.Add(response);
  EXPECT_THAT(Summary(call, {.version = {5, 0}, .database = "neo4j"}).bytes(),
              HasSubstr("\x84type\x82rw"));
}

TEST_F(SessionTest, ASlowReaderShowsAsBacklog) {
  RunAndPull();
  Rows();
  host_.SetCongested(true);
  Rows();
  EXPECT_EQ(host_.sent(), "SSR");
  EXPECT_GT(host_.requests().front().backlog(), 0u);
  host_.SetCongested(false);
  EXPECT_EQ(host_.requests().front().backlog(), 0u);
}

TEST_F(SessionTest, AnUnknownOutcomeIsSettledInsteadOfBeingRetriedByTheDriver) {
  RunAndPull();
  const uint64_t sequence = host_.requests().front().request.sequence();
  End(v1::OUTCOME_UNKNOWN);
  End(v1::UNAVAILABLE_SHARD);
  End(v1::NOT_LEADER);
  EXPECT_EQ(host_.sent(), "S");
  EXPECT_TRUE(host_.requests().front().request.retry());
  EXPECT_EQ(host_.requests().front().request.sequence(), sequence);
  EXPECT_EQ(host_.requests().front().request.issued_unix_s(), 7u);
  End();
  EXPECT_EQ(host_.sent(), "SSS");
}

TEST_F(SessionTest, ARepeatedWriteHasItsParameters) {
  host_.Receive(Hex("b3108178a1817007a0"));  // {p: 7}
  End(v1::OUTCOME_UNKNOWN);
  const v1::ClientRequest& repeated = host_.requests().front().request;
  EXPECT_TRUE(repeated.retry());
  ASSERT_EQ(repeated.query().parameters().entries_size(), 1);
  EXPECT_EQ(repeated.query().parameters().entries(0).value().int_value(), 7);
}

TEST_F(SessionTest, AStepWithAnUnknownOutcomeMayBeRepeatedByTheDriver) {
  host_.Receive(Hex("b111a0"));
  v1::ClientResponse begun;
  begun.set_transaction_id("t");
  host_.Answer(begun);
  RunAndPull();
  host_.Answer({});  // moves the call that holds the transaction behind the step
  End(v1::OUTCOME_UNKNOWN);
  EXPECT_EQ(host_.sent(), "SSFI");
  EXPECT_THAT(host_.last_failure(), HasSubstr("Neo.TransientError"));
}

TEST_F(SessionTest, WithoutATimeoutTheLimitAppliesToEachBatch) {
  host_.Receive(Hex("b3108178a0a0"));
  const v1::ClientRequest& request = host_.requests().back().request;
  EXPECT_EQ(request.timeout_ms(), 600'000u);
  EXPECT_TRUE(request.query().timeout_per_batch());
}

TEST_F(SessionTest, ATimeoutOfHoursLimitsTheWholeStatement) {
  host_.Receive(Hex("b3108178a0a18a74785f74696d656f7574ca006ddd00"));  // {tx_timeout: 7200000}
  const v1::ClientRequest& request = host_.requests().back().request;
  EXPECT_EQ(request.timeout_ms(), 7'200'000u);
  EXPECT_FALSE(request.query().timeout_per_batch());
}

TEST_F(SessionTest, DiscardStopsARead) {
  host_.Receive(Hex("b3108178a0a0"));
  Rows(v1::STATEMENT_READ);
  host_.Receive(Hex("b12fa1816eff"));
  EXPECT_EQ(host_.sent(), "SSS");
  EXPECT_EQ(host_.requests().front().backlog(), std::nullopt);
}

TEST_F(SessionTest, DiscardLetsAnyOtherStatementFinish) {
  host_.Receive(Hex("b3108178a0a0"));
  Rows();
  host_.Receive(Hex("b12fa1816eff"));
  EXPECT_EQ(host_.sent(), "SS");
  EXPECT_EQ(host_.requests().front().backlog(), 0u);
  End();
  EXPECT_EQ(host_.sent(), "SSS");
}

v1::ClusterStatus StatusOf(const std::vector<v1::NodeHealth>& nodes) {
  v1::ClusterStatus status;
  for (const v1::NodeHealth health : nodes) {
    v1::NodeStatus* const node = status.add_nodes();
    node->set_health(health);
    node->set_bolt_address("node" + std::to_string(status.nodes_size()));
  }
  return status;
}

TEST(RoutingTest, ATableWithoutAllNodesExpiresSooner) {
  EXPECT_EQ(RoutesOf(StatusOf({v1::HEALTHY, v1::DEGRADED}), "").seconds, kRoutingSeconds);
  const Routes routes = RoutesOf(StatusOf({v1::HEALTHY, v1::UNREACHABLE, v1::HEALTHY}), "");
  EXPECT_THAT(routes.addresses, ::testing::ElementsAre("node1", "node3"));
  EXPECT_EQ(routes.seconds, kPartialRoutingSeconds);
}

TEST(RoutingTest, ANodeThatIsCutOffGivesNoTable) {
  const v1::ClusterStatus status = StatusOf({v1::DEGRADED, v1::UNREACHABLE, v1::UNREACHABLE});
  EXPECT_THAT(RoutesOf(status, "").addresses, ::testing::IsEmpty());
}

TEST(FailureTest, AFailedAssertionEndsWithTheTextOfTheApplication) {
  const std::string head =
      "line 1, column 6: f failed. Caused by: java.lang.RuntimeException: a\nb";
  const std::string tail = " (ProcedureError: ProcedureCallFailed)\nCALL f()\n     ^";
  v1::ErrorInfo error;
  error.set_error_type("ProcedureError");
  error.set_error_detail("ProcedureCallFailed");
  error.set_message(head + tail);
  EXPECT_EQ(FailureOf(error).message, head);
  error.set_reason(v1::PARTIALLY_APPLIED);
  EXPECT_EQ(FailureOf(error).message,
            "Earlier transactions of the statement may have committed.\n" + head);
  error.mutable_batches()->set_batches(2);
  error.set_message("Committed: 2 batches. " + head + tail);
  EXPECT_EQ(FailureOf(error).message, "Committed: 2 batches. " + head);
  error.set_message("line 1, column 6: no such index" + tail);
  EXPECT_EQ(FailureOf(error).message, error.message());
}

TEST(FailureTest, OnlyErrorsWithoutAnEffectAreTransient) {
  for (int number = v1::ErrorReason_MIN; number <= v1::ErrorReason_MAX; ++number) {
    v1::ErrorInfo error;
    error.set_reason(static_cast<v1::ErrorReason>(number));
    const bool passes = number == v1::CONFLICT || number == v1::NOT_LEADER ||
                        number == v1::FORMING || number == v1::UNAVAILABLE_SHARD ||
                        number == v1::DRAINING;
    EXPECT_EQ(FailureOf(error).code.starts_with("Neo.Transient"), passes) << number;
  }
}

}  // namespace
}  // namespace graphdb::bolt
