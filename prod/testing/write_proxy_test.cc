// Goal: graphdb-write-proxy serves the whole client API, survives its primary's restart, and ends
// as documented.
// Method: the real program in front of a real single node. Only one test starts a cluster.
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/codegen/client_unary_call.h>
#include <httplib.h>

#include <chrono>
#include <csignal>
#include <future>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/client/grpc_transport.h"
#include "prod/client/transaction.h"
#include "prod/rpc/errors.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/test_cluster.h"
#include "proto/health.grpc.pb.h"
#include "proto/service.grpc.pb.h"

namespace graphdb::prod {
namespace {

using ::testing::HasSubstr;

constexpr Duration kPatience = Duration::Seconds(60);

template <typename Condition>
bool Eventually(const Condition& holds) {
  constexpr int kChecksMax = 3000;
  for (int i = 0; i < kChecksMax; ++i) {
    if (holds()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return false;
}

class WriteProxyProgramTest : public ::testing::Test {
 protected:
  void StartNode(const std::string& grpc_more = "") {
    node_.emplace(TestClusterOptions{.program = RunfilePath("prod/server/graphdb"),
                                     .folder = folder_,
                                     .nodes = 0,
                                     .grpc_more = grpc_more});
    node_->StartAll();
    ASSERT_TRUE(Eventually([&] { return absl::StrContains(node_->log(0), "server: ready"); }));
  }

  std::vector<std::string> Line(const std::string& primary) const {
    return {program_,   "--listen", ports_.address(0),  "--primary",      primary,
            "--shadow", shadow_,    "--metrics-listen", ports_.address(2)};
  }

  void StartProxy(const std::vector<std::string>& more = {}) {
    std::vector<std::string> line = Line(node_->client_address(0));
    line.insert(line.end(), more.begin(), more.end());
    proxy_.emplace(ProcessOptions{.argv = line, .out = "", .err = folder_ + "/proxy.log"});
    ASSERT_TRUE(Eventually([&] { return absl::StrContains(Log(), "listening for clients"); }));
  }

  // Makes a self-signed certificate, and returns the config line that serves it.
  std::string ServedTls(const char* name) const {
    const std::string path = folder_ + name;
    const Finished made = RunProgram(
        {"/usr/bin/openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
         "-nodes", "-days", "2", "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1",
         "-keyout", path + ".key", "-out", path + ".crt"},
        folder_);
    EXPECT_EQ(made.code, 0) << made.err;
    return absl::StrCat("tls: {enabled: true, cert_file: ", path, ".crt, key_file: ", path,
                        ".key}\n");
  }

  std::string Log() const { return ReadWholeFile(folder_ + "/proxy.log"); }
  std::string Page(const char* path) const {
    const httplib::Result page = httplib::Client("http://" + ports_.address(2)).Get(path);
    return page ? page->body : "";
  }
  client::Client Connect() const {
    return client::Client({.addresses = {ports_.address(0)}}, transport_.get());
  }

  const std::string folder_ = FreshFolder();
  const std::string program_ = RunfilePath("prod/proxy/graphdb-write-proxy");
  const ReservedPorts ports_{3};
  std::string shadow_ = ports_.address(1);
  std::optional<TestCluster> node_;
  std::optional<ChildProcess> proxy_;
  std::unique_ptr<client::Transport> transport_ = client::MakeGrpcTransport(std::nullopt);
};

// Calls a unary method whose messages are given as bytes.
std::string CallRaw(grpc::Channel* channel, const char* name, const std::string& bytes) {
  grpc::ClientContext context;
  const grpc::Slice slice(bytes);
  grpc::ByteBuffer answer;
  const grpc::Status status = grpc::internal::BlockingUnaryCall(
      channel, grpc::internal::RpcMethod(name, grpc::internal::RpcMethod::NORMAL_RPC), &context,
      grpc::ByteBuffer(&slice, 1), &answer);
  grpc::Slice whole;
  if (!status.ok() || !answer.DumpToSingleSlice(&whole).ok()) return status.error_message();
  return {whole.begin(), whole.end()};
}

template <typename Out, typename In>
absl::StatusOr<Out> Call(v1::GraphService::Stub& stub,
                         grpc::Status (v1::GraphService::Stub::*method)(grpc::ClientContext*,
                                                                        const In&, Out*),
                         const In& request) {
  grpc::ClientContext context;
  Out out;
  const grpc::Status status = (stub.*method)(&context, request, &out);
  if (status.ok()) return out;
  return absl::Status(static_cast<absl::StatusCode>(status.error_code()), status.error_message());
}

TEST_F(WriteProxyProgramTest, PassesTransactionsOfSeveralStatementsOn) {
  ASSERT_NO_FATAL_FAILURE(StartNode());
  ASSERT_NO_FATAL_FAILURE(StartProxy());
  client::Client client = Connect();
  for (const bool commits : {true, false}) {
    const auto transaction = client.Begin();
    ASSERT_EQ(transaction.status(), absl::OkStatus());
    ASSERT_EQ((*transaction)->Query("CREATE (:A)").status(), absl::OkStatus());
    ASSERT_EQ((*transaction)->Query("MATCH (a:A) CREATE (a)-[:R]->()").status(), absl::OkStatus());
    if (!commits) continue;
    EXPECT_EQ((*transaction)->Commit().status(), absl::OkStatus());
  }
  EXPECT_EQ(client.Query("MATCH (n) RETURN n", {}, true).value().rows.size(), 2u);
}

TEST_F(WriteProxyProgramTest, ServesTheElementCallsHealthAndReflection) {
  using Stub = v1::GraphService::Stub;
  ASSERT_NO_FATAL_FAILURE(StartNode());
  ASSERT_NO_FATAL_FAILURE(StartProxy());
  const auto channel = grpc::CreateChannel(ports_.address(0), grpc::InsecureChannelCredentials());
  Stub stub(channel);
  v1::CreateNodeRequest create;
  create.mutable_node()->add_labels("A");
  const auto created = Call(stub, &Stub::CreateNode, create);
  ASSERT_TRUE(created.ok()) << created.status();
  const uint64_t id = created->node().id();
  v1::CreateEdgeRequest edge;
  edge.mutable_edge()->set_type("T");
  edge.mutable_edge()->mutable_start()->set_id(id);
  edge.mutable_edge()->mutable_end()->set_id(id);
  EXPECT_TRUE(Call(stub, &Stub::CreateEdge, edge).ok());
  v1::UpdateRequest update;
  update.mutable_node()->set_id(id);
  update.mutable_node()->add_add_labels("B");
  EXPECT_TRUE(Call(stub, &Stub::Update, update).ok());
  v1::GetNodeRequest get;
  get.set_id(id);
  EXPECT_EQ(Call(stub, &Stub::GetNode, get).value_or(v1::GetNodeResponse()).node().labels_size(),
            2);
  v1::DeleteRequest remove;
  remove.mutable_node()->set_id(id);
  remove.mutable_node()->set_detach(true);
  EXPECT_TRUE(Call(stub, &Stub::Delete, remove).ok());
  EXPECT_TRUE(absl::IsNotFound(Call(stub, &Stub::GetNode, get).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(Call(stub, &Stub::Batch, v1::ClientRequest()).status()));

  EXPECT_EQ(CallRaw(channel.get(), "/grpc.health.v1.Health/Check", ""), "\x08\x01");
  EXPECT_THAT(CallRaw(channel.get(), "/grpc.health.v1.Health/Check", "\x0a\x01x"),
              HasSubstr("the only service"));
  EXPECT_THAT(
      CallRaw(channel.get(), "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
              std::string("\x3a\x00", 2)),
      HasSubstr("graphdb.v1.GraphService"));
  EXPECT_THAT(Page("/metrics"), HasSubstr("graphdb_proxy_side_requests_total{side=\"source\"} 6"));
  EXPECT_THAT(Page("/metrics"), HasSubstr("graphdb_proxy_side_up{side=\"cluster\"} 0"));
}

TEST_F(WriteProxyProgramTest, StreamsLongAndDeepAnswersAndPassesOnErrors) {
  ASSERT_NO_FATAL_FAILURE(StartNode());
  ASSERT_NO_FATAL_FAILURE(StartProxy());
  client::Client client = Connect();
  const auto rows = client.Query("UNWIND range(1, 50000) AS i RETURN i", {}, true);
  ASSERT_TRUE(rows.ok()) << rows.status();
  ASSERT_EQ(rows->rows.size(), 50000u);
  EXPECT_EQ(rows->rows.back().values(0).int_value(), 50000);
  const auto deep = client.Query("RETURN reduce(m = 1, i IN range(1, 200) | {a: m})", {}, true);
  EXPECT_TRUE(deep.ok()) << deep.status();
  EXPECT_EQ(ToErrorInfo(client.Query("RETRUN 1", {}, false).status()).reason(), v1::SYNTAX);
  ASSERT_TRUE(client.Query("CREATE (:Kept)", {}, false).ok());
  v1::AdminRequest snapshot;
  snapshot.mutable_snapshot();
  std::string file;
  const absl::Status streamed = client.AdminStream(snapshot, [&](const v1::AdminResponse& chunk) {
    file += chunk.snapshot().data();
    return true;
  });
  EXPECT_TRUE(streamed.ok()) << streamed;
  EXPECT_THAT(file, HasSubstr("Kept"));
}

TEST_F(WriteProxyProgramTest, HoldsAWriteWhileThePrimaryIsDownAndDrainsIt) {
  ASSERT_NO_FATAL_FAILURE(StartNode());
  ASSERT_NO_FATAL_FAILURE(StartProxy());
  node_->Kill(0);
  ASSERT_TRUE(Eventually([&] { return Page("/readyz") == "the primary does not answer\n"; }));
  client::Client client = Connect();
  auto written = std::async([&] { return client.Query("CREATE ()", {}, false).status(); });
  ASSERT_TRUE(Eventually(
      [&] { return absl::StrContains(Page("/metrics"), "\ngraphdb_proxy_held_requests 1"); }));
  using Health = grpc::health::v1::HealthCheckResponse;
  grpc::health::v1::Health::Stub health(
      grpc::CreateChannel(ports_.address(0), grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  const auto watch = health.Watch(&context, {});
  Health state;
  EXPECT_TRUE(watch->Read(&state) && state.status() == Health::SERVING);
  proxy_->Signal(SIGTERM);
  EXPECT_TRUE(watch->Read(&state) && state.status() == Health::NOT_SERVING);
  EXPECT_EQ(watch->Finish().error_code(), grpc::StatusCode::UNAVAILABLE);
  ASSERT_TRUE(Eventually([&] { return Page("/readyz") == "the proxy is draining\n"; }));
  node_->Start(0);
  const absl::Status status = written.get();
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_EQ(proxy_->Wait(kPatience), 0) << Log();
}

TEST_F(WriteProxyProgramTest, UsesTlsOnBothSides) {
  ASSERT_NO_FATAL_FAILURE(StartNode("  " + ServedTls("/node")));
  const std::string proxy_tls = ServedTls("/proxy");
  ChannelTls trust;
  trust.ca_pem = ReadWholeFile(folder_ + "/proxy.crt");
  transport_ = client::MakeGrpcTransport(trust);
  const auto start = [&](const char* key, const char* trusted) {
    proxy_.reset();
    WriteWholeFile(folder_ + "/proxy.log", "");
    WriteWholeFile(folder_ + "/proxy.yaml", absl::StrCat(proxy_tls, "primary.tls: {enabled: true, ",
                                                         key, ": ", folder_, trusted, "}\n"));
    StartProxy({"--config", folder_ + "/proxy.yaml"});
  };
  for (const char* key : {"ca_file", "server_cert_file"}) {
    start(key, "/node.crt");
    EXPECT_TRUE(Connect().Query("CREATE ()", {}, false).ok()) << key << Log();
    start(key, "/proxy.crt");
    EXPECT_TRUE(Eventually([&] { return absl::StrContains(Log(), "cannot connect with TLS"); }));
  }
}

TEST_F(WriteProxyProgramTest, MigratesASourceThatUsesTlsAndExportsTheMigration) {
  ASSERT_NO_FATAL_FAILURE(StartNode("  " + ServedTls("/node")));
  const std::string trust =
      absl::StrCat(".tls: {enabled: true, ca_file: ", folder_, "/node.crt}\n");
  TestCluster cluster({.program = RunfilePath("prod/server/graphdb"),
                       .folder = folder_ + "/new",
                       .nodes = 1,
                       .shards = 2});
  cluster.EditConfig(0, "node_id:", absl::StrCat("migration", trust, "node_id:"));
  cluster.StartAll();
  ASSERT_TRUE(cluster.WaitHealthy(kPatience).ok()) << cluster.log(0);
  shadow_ = cluster.client_address(0);
  WriteWholeFile(folder_ + "/proxy.yaml", "primary" + trust);
  ASSERT_NO_FATAL_FAILURE(StartProxy({"--config", folder_ + "/proxy.yaml"}));
  client::Client client = Connect();
  ASSERT_TRUE(client.Query("CREATE ()", {}, false).ok());
  const auto shows = [&](const char* line) { return absl::StrContains(Page("/metrics"), line); };

  v1::AdminRequest admin;
  admin.mutable_migrate()->set_start(node_->client_address(0));
  ASSERT_TRUE(client.Admin(admin).ok());
  ASSERT_TRUE(Eventually([&] { return shows("graphdb_migration_phase{phase=\"streaming\"} 1"); }));
  EXPECT_THAT(httplib::Client("http://" + cluster.metrics_address(0)).Get("/metrics")->body,
              HasSubstr("\ngraphdb_migration_lag_seconds "));
  admin.mutable_migrate()->mutable_shift_reads()->add_percents(100);
  ASSERT_TRUE(Eventually([&] { return client.Admin(admin).ok(); }));
  EXPECT_TRUE(Eventually([&] {
    EXPECT_TRUE(client.Query("MATCH (n) RETURN n", {}, true).ok());
    return !shows("\ngraphdb_proxy_shadow_reads_total 0");
  }));
  admin.mutable_migrate()->mutable_cutover();
  ASSERT_TRUE(Eventually([&] { return client.Admin(admin).ok(); }));

  // A new proxy finds the primary although it never sees the source.
  node_->Kill(0);
  proxy_.reset();
  ASSERT_NO_FATAL_FAILURE(StartProxy({"--config", folder_ + "/proxy.yaml"}));
  const auto found = client.Query("MATCH (n) SET n.moved = true RETURN n", {}, false);
  ASSERT_TRUE(found.ok()) << found.status();
  EXPECT_EQ(found->rows.size(), 1u);
  EXPECT_EQ(cluster.Terminate(0, kPatience), 0) << "while it is calling the source";
}

TEST_F(WriteProxyProgramTest, ExitsWithStatus2ForAMistake) {
  const auto refusal = [&](const std::vector<std::string>& line) {
    const Finished run = RunProgram(line, folder_);
    EXPECT_EQ(run.code, 2) << run.err;
    return run.err;
  };
  EXPECT_THAT(refusal({program_, "--shadwo", "a:1"}), HasSubstr("Did you mean '--shadow'?"));
  EXPECT_THAT(refusal({program_, "--config", folder_ + "/none"}), HasSubstr("cannot read"));
  EXPECT_THAT(refusal(Line(ports_.address(0))), HasSubstr("is the proxy's own address"));
  EXPECT_THAT(refusal(Line(absl::StrCat("localhost:", ports_.port(0)))),
              HasSubstr("is a write proxy, possibly this one"));
  ASSERT_NO_FATAL_FAILURE(StartNode());
  ASSERT_NO_FATAL_FAILURE(StartProxy());
  EXPECT_THAT(refusal(Line(node_->client_address(0))), HasSubstr("--listen: cannot listen on"));
}

}  // namespace
}  // namespace graphdb::prod
