// Goal: for every RPC and every kind of administrative request, each role can do what the manual
// says and no more, and a request without valid credentials can do nothing.
// Method: a real node and generated stubs. The tables are checked against the protocol's
// descriptors, so that a new RPC cannot be left out.
#include <google/protobuf/text_format.h>
#include <grpcpp/grpcpp.h>

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/security/secrets.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/test_cluster.h"
#include "proto/service.grpc.pb.h"

namespace graphdb::prod {
namespace {

using Stub = v1::GraphService::Stub;
using Call = std::function<grpc::Status(Stub*, grpc::ClientContext*)>;

struct Case {
  std::string rpc;
  std::string text;
  v1::Role role;
};

template <typename Message>
Message Parse(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

template <typename Request, typename Response>
Call Unary(grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Response*),
           const std::string& text) {
  return [method, text](Stub* stub, grpc::ClientContext* context) {
    Response response;
    return (stub->*method)(context, Parse<Request>(text), &response);
  };
}

template <typename Method>
Call Streaming(Method method, const std::string& text) {
  return [method, text](Stub* stub, grpc::ClientContext* context) {
    const auto reader = (stub->*method)(context, Parse<v1::ClientRequest>(text));
    v1::ClientResponse response;
    while (reader->Read(&response)) response.Clear();
    return reader->Finish();
  };
}

std::map<std::string, Call> CallsWith(const std::string& text) {
  return {{"Query", Streaming(&Stub::Query, text)},  {"Admin", Streaming(&Stub::Admin, text)},
          {"Batch", Unary(&Stub::Batch, text)},      {"CreateNode", Unary(&Stub::CreateNode, text)},
          {"GetNode", Unary(&Stub::GetNode, text)},  {"CreateEdge", Unary(&Stub::CreateEdge, text)},
          {"Update", Unary(&Stub::Update, text)},    {"Delete", Unary(&Stub::Delete, text)},
          {"Begin", Streaming(&Stub::Begin, text)},  {"Commit", Unary(&Stub::Commit, text)},
          {"Rollback", Unary(&Stub::Rollback, text)}};
}

std::vector<Case> Cases() {
  const auto query = [](const char* text, v1::Role role) {
    return Case{"Query", absl::StrCat("query { text: '", text, "' }"), role};
  };
  std::vector<Case> cases = {
      query("MATCH (n) RETURN n", v1::ROLE_READER),
      query("SHOW INDEXES", v1::ROLE_READER),
      query("CREATE (:A)", v1::ROLE_WRITER),
      query("PROFILE CREATE (:A)", v1::ROLE_WRITER),
      query("MATCH (n) RETURN 1 AS a UNION MERGE (:B) RETURN 1 AS a", v1::ROLE_WRITER),
      query("CREATE INDEX FOR (a:A) ON (a.x)", v1::ROLE_WRITER),
      query("SHOW TRANSACTIONS", v1::ROLE_ADMIN),
      {"Batch", "batch { ops { get_node { id: 1 } } }", v1::ROLE_READER},
      {"Batch", "batch { ops { get_node { id: 1 } } ops { create_node {} } }", v1::ROLE_WRITER},
      query("LOAD CSV FROM \"file:///a.csv\" AS row RETURN row", v1::ROLE_WRITER),
      {"Begin", "begin {} timeout_ms: 50", v1::ROLE_READER},
      {"Query", "transaction { id: 'x' } query { text: 'CREATE ()' }", v1::ROLE_WRITER},
      {"Commit", "commit {} transaction { id: 'x' }", v1::ROLE_READER},
      {"Commit", "commit {} session: 1 sequence: 1 retry: true", v1::ROLE_WRITER},
      {"Rollback", "rollback {} transaction { id: 'x' }", v1::ROLE_READER},
      {"GetNode", "id: 1", v1::ROLE_READER},
      {"CreateNode", "node {}", v1::ROLE_WRITER},
      {"CreateEdge", "edge { type: 'T' }", v1::ROLE_WRITER},
      {"Update", "node {}", v1::ROLE_WRITER},
      {"Delete", "node {}", v1::ROLE_WRITER}};
  for (const char* text :
       {"cluster_status {}", "stats {}", "raft_stats {}", "shard_map {}", "check_shard_map {}",
        "migrate { status: true }", "migrate { route: true }", "membership { list: true }",
        "backup { status: true }", "upgrade { status: true }", "changes { until_now: true }",
        "scrub {}"}) {
    cases.push_back({"Admin", absl::StrCat("admin { ", text, " }"), v1::ROLE_READER});
  }
  for (const char* text : {"snapshot {}",
                           "read_only {}",
                           "hold { list: true }",
                           "import { run: 1 abort: true }",
                           "scan {}",
                           "compact_log {}",
                           "ask_nodes {}",
                           "migrate { abort: true }",
                           "migrate { audit: true }",
                           "migration_link: ''",
                           "membership { drain: 'x' }",
                           "membership { balance {} }",
                           "user { list: true }",
                           "user { remove: 'x' }",
                           "user { set_password { name: 'x' } }",
                           "recover { lost: 'x' }",
                           "repair { apply: true }",
                           "backup { start { url: 'x' } }",
                           "backup { stop: true }",
                           "backup { verify: true }",
                           "upgrade { hold: true }",
                           "upgrade { finalize: true }",
                           "scrub { start: true }",
                           "key {}"}) {
    cases.push_back({"Admin", absl::StrCat("admin { ", text, " }"), v1::ROLE_ADMIN});
  }
  return cases;
}

TEST(AccessTest, TheCasesCoverTheProtocol) {
  std::set<std::string> rpcs;
  std::set<int> admin_fields;
  for (const Case& one : Cases()) {
    rpcs.insert(one.rpc);
    if (one.rpc == "Admin")
      admin_fields.insert(Parse<v1::ClientRequest>(one.text).admin().request_case());
  }
  const auto* const service =
      v1::GetNodeRequest::descriptor()->file()->FindServiceByName("GraphService");
  EXPECT_EQ(rpcs.size(), service->method_count());
  EXPECT_EQ(admin_fields.size(), v1::AdminRequest::descriptor()->field_count());
}

TEST(AccessTest, EachRoleCanDoWhatItShouldAndNoMore) {
  TestCluster node(
      {.program = RunfilePath("prod/server/graphdb"), .folder = FreshFolder(), .nodes = 0});
  node.StartAll();
  ASSERT_TRUE(node.WaitHealthy(Duration::Seconds(60)).ok());
  const auto stub = v1::GraphService::NewStub(
      grpc::CreateChannel(node.client_address(0), grpc::InsecureChannelCredentials()));
  const auto code_of = [&stub](const std::string& login, const Case& one) {
    grpc::ClientContext context;
    if (!login.empty()) context.AddMetadata("authorization", "Basic " + absl::Base64Escape(login));
    return CallsWith(one.text).at(one.rpc)(stub.get(), &context).error_code();
  };
  const std::vector<v1::Role> roles = {v1::ROLE_ADMIN, v1::ROLE_WRITER, v1::ROLE_READER};
  for (const v1::Role role : roles) {
    const std::string add = absl::StrCat("admin { user { add { name: '", v1::Role_Name(role),
                                         "' role: ", v1::Role_Name(role), " password_hash: '",
                                         security::HashPassword("p:w"), "' } } }");
    ASSERT_EQ(code_of("ROLE_ADMIN:p:w", {"Admin", add, role}), grpc::OK);
  }
  // As from a node that has not yet learned of these users. The loop below shows that it adds none.
  const std::string late =
      absl::StrCat("admin { user { only_first: true add { name: 'nobody' role: ROLE_ADMIN ",
                   "password_hash: '", security::HashPassword("p:w"), "' } } }");
  ASSERT_EQ(code_of("ROLE_ADMIN:p:w", {"Admin", late, v1::ROLE_ADMIN}), grpc::OK);
  for (const Case& one : Cases()) {
    SCOPED_TRACE(one.rpc + " " + one.text);
    for (const char* login : {"", ":", "ROLE_ADMIN:wrong", "nobody:p:w"})
      EXPECT_EQ(code_of(login, one), grpc::UNAUTHENTICATED);
    for (const v1::Role role : roles) {
      const grpc::StatusCode code = code_of(v1::Role_Name(role) + ":p:w", one);
      EXPECT_NE(code, grpc::UNAUTHENTICATED);
      EXPECT_EQ(code == grpc::PERMISSION_DENIED, role < one.role) << v1::Role_Name(role);
    }
  }
}

}  // namespace
}  // namespace graphdb::prod
