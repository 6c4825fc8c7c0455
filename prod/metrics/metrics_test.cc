#include <httplib.h>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/metrics/http_server.h"
#include "prod/metrics/request_metrics.h"
#include "prod/metrics/sample.h"
#include "prod/metrics/status_page.h"
#include "prod/testing/loopback.h"

namespace graphdb::prod {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST(SampleTest, IsPrometheusText) {
  Sample sample;
  sample.node = "node1";
  sample.version = "0.3.0";
  sample.ready = true;
  v1::RaftGroupStats* group = sample.raft.add_groups();
  group->set_group(65535);
  group->set_role("leader");
  group->set_commit(42);
  sample.adjacency_hits = 7;
  const std::string text = SampleText(sample);
  EXPECT_THAT(text, HasSubstr("# TYPE graphdb_raft_leader gauge\n"));
  EXPECT_THAT(text, HasSubstr("graphdb_raft_leader{group=\"meta\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("graphdb_raft_commit_index{group=\"meta\"} 42\n"));
  EXPECT_THAT(text, HasSubstr("graphdb_ready 1\n"));
  EXPECT_THAT(text, HasSubstr("graphdb_adjacency_cache_hits_total 7\n"));
  sample.problem = "the node has not received its replicas";
  EXPECT_THAT(SampleText(sample), HasSubstr("graphdb_ready 0\n"));
}

TEST(RequestMetricsTest, CountsByMethodAndCode) {
  RequestMetrics metrics;
  metrics.Count("Query", 0, 1500);
  metrics.Count("Query", 14, 10);
  EXPECT_THAT(metrics.Text(), HasSubstr("graphdb_requests_total{"));
  EXPECT_THAT(metrics.Text(), HasSubstr("code=\"UNAVAILABLE\""));
  EXPECT_THAT(metrics.Text(), HasSubstr("graphdb_request_seconds_count{method=\"Query\"} 2"));
}

TEST(HttpServerTest, AnswersAndRefusesATakenPort) {
  const ReservedPorts ports(1);
  bool ready = false;
  const HttpServer::Pages pages{
      [] { return absl::StatusOr<std::string>("m 1\n"); }, [] { return absl::OkStatus(); },
      [&] { return ready ? absl::OkStatus() : absl::UnavailableError("forming"); }};
  auto server = HttpServer::Start("127.0.0.1", ports.port(0), pages);
  ASSERT_TRUE(server.ok()) << server.status();
  httplib::Client client("127.0.0.1", ports.port(0));
  EXPECT_EQ(client.Get("/metrics")->body, "m 1\n");
  EXPECT_EQ(client.Get("/healthz")->status, 200);
  EXPECT_EQ(client.Get("/readyz")->status, 503);
  EXPECT_EQ(client.Get("/readyz")->body, "forming\n");
  ready = true;
  EXPECT_EQ(client.Get("/readyz")->status, 200);
  EXPECT_EQ(client.Get("/other")->status, 404);
  EXPECT_FALSE(HttpServer::Start("127.0.0.1", ports.port(0), pages).ok());
}

TEST(StatusPageTest, TextStaysText) {
  const std::string text = "<x a='\"&";
  StatusView view;
  view.node = view.version = view.problem = text;
  view.cluster.set_cluster_id(text);
  view.cluster.set_num_shards(1);
  v1::NodeStatus* const node = view.cluster.add_nodes();
  node->set_name(text);
  node->set_client_address(text);
  node->set_note(text);
  node->add_transfers()->set_to(text);
  view.members.add_shards();
  view.cluster.mutable_health()->add_groups()->add_down(text);
  view.cluster.mutable_health()->add_problems(text);
  view.cluster.mutable_health()->add_remedies("`" + text);
  view.migration.set_phase(v1::MIGRATION_STOPPED);
  view.migration.set_source(text);
  view.migration.set_problem(text);
  const std::string page = StatusPage(view);
  EXPECT_EQ(page.find("<x"), std::string::npos);
  EXPECT_NE(page.find("to &lt;x a=&#39;&quot;&amp;"), std::string::npos);
}

TEST(StatusPageTest, OnlyAWholeClusterIsGreen) {
  StatusView view;
  view.cluster.add_nodes()->set_name("node1");
  EXPECT_THAT(StatusPage(view), Not(HasSubstr(">Ready<")));
  v1::GroupHealth* const group = view.cluster.mutable_health()->add_groups();
  EXPECT_THAT(StatusPage(view), HasSubstr("<b class=good>Ready<"));
  group->set_state(v1::GroupHealth::NO_MAJORITY);
  group->add_down("node1");
  view.cluster.mutable_health()->add_problems("the problem");
  const std::string page = StatusPage(view);
  EXPECT_THAT(page, Not(HasSubstr(">Ready<")));
  EXPECT_THAT(page, HasSubstr("<div id=health class=bad>"));
  EXPECT_THAT(page, HasSubstr("<td class=down>"));
  EXPECT_LT(page.find("the problem"), page.find("id=state"));
}

TEST(StatusPageTest, ADegradedNodeOrALostBackupEndsTheGreenBanner) {
  const auto is_green = HasSubstr("<div id=health class=good>");
  StatusView view;
  view.cluster.mutable_health()->add_groups();
  v1::NodeStatus* const node = view.cluster.add_nodes();
  view.backup.mutable_settings();
  view.backup.set_running(true);
  view.backup.mutable_newest();
  EXPECT_THAT(StatusPage(view), is_green);
  node->set_health(v1::DEGRADED);
  EXPECT_THAT(StatusPage(view), Not(is_green));
  node->set_health(v1::HEALTHY);
  view.backup.clear_newest();
  view.backup.set_losses(1);
  view.backup.set_last_loss("names the bucket");
  const std::string page = StatusPage(view);
  EXPECT_THAT(page, Not(is_green));
  EXPECT_THAT(page, Not(HasSubstr("good>Running")));
  EXPECT_THAT(page, HasSubstr("found to be lost"));
  EXPECT_THAT(page, Not(HasSubstr("names the bucket")));
}

TEST(StatusPageTest, AZoneThatIsDownIsNotCalledSafe) {
  StatusView view;
  view.cluster.add_zones()->add_nodes("node1");
  view.cluster.add_nodes()->set_name("node1");
  EXPECT_THAT(StatusPage(view), HasSubstr("the cluster keeps serving"));
  view.cluster.mutable_nodes(0)->set_health(v1::UNREACHABLE);
  EXPECT_THAT(StatusPage(view), HasSubstr("it is already down"));
}

TEST(SampleTest, CountsMissingReplicas) {
  Sample sample;
  EXPECT_THAT(SampleText(sample), Not(HasSubstr("graphdb_group_")));
  v1::GroupHealth* const group = sample.health.add_groups();
  group->set_group(7);
  group->set_state(v1::GroupHealth::NO_MAJORITY);
  group->set_replicas_wanted(3);
  group->add_current("node1");
  EXPECT_THAT(SampleText(sample), HasSubstr("graphdb_group_replicas_missing{group=\"7\"} 2\n"));
  EXPECT_THAT(SampleText(sample), HasSubstr("graphdb_group_has_majority{group=\"7\"} 0\n"));
}

TEST(HistoryTest, APointDescribesOnlyItsOwnPeriod) {
  RequestMetrics requests;
  History history;
  for (const int microseconds : {900'000, 900}) {
    for (int i = 0; i < 100; ++i) requests.CountOperation(/*write=*/true, 0, microseconds);
    history.Add(requests.Operations(false), requests.Operations(true), Duration::Seconds(2));
  }
  EXPECT_EQ(history.points().front().writes.p99_ms, 1000);
  EXPECT_EQ(history.points().back().writes.p99_ms, 1);
  EXPECT_EQ(history.points().back().writes.per_second, 50);
  EXPECT_EQ(history.points().back().reads.per_second, 0);
}

}  // namespace
}  // namespace graphdb::prod
