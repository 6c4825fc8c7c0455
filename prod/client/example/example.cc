// Example application: writes with Cypher, reads the result back, and handles errors.
//
//   example HOST:PORT [HOST:PORT...]
//
// docs/developing/cpp-client.md explains it, and its commands run it as a test.
#include <iostream>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "prod/client/client.h"
#include "prod/client/grpc_transport.h"
#include "prod/rpc/errors.h"
#include "proto/client.pb.h"

namespace {

namespace v1 = graphdb::v1;
using graphdb::client::Client;
using graphdb::client::QueryResult;

// The client has already retried everything that is safe to retry.
int Report(const absl::Status& status) {
  const v1::ErrorInfo error = graphdb::prod::ToErrorInfo(status);
  std::cerr << "example: " << error.message() << "\n";
  // With OUTCOME_UNKNOWN the write may still commit, so the caller must not simply repeat it.
  return error.reason() == v1::OUTCOME_UNKNOWN ? 4 : 1;
}

int RecordVisit(Client& client, const std::string& name) {
  v1::MapValue parameters;
  v1::MapEntry* entry = parameters.add_entries();
  entry->set_key("name");
  entry->mutable_value()->set_string_value(name);
  const absl::StatusOr<QueryResult> written =
      client.Query("MERGE (p:Person {name: $name}) SET p.visits = coalesce(p.visits, 0) + 1",
                   parameters, /*read_only=*/false);
  if (!written.ok()) return Report(written.status());
  std::cout << "nodes created: " << written->counters.nodes_created() << "\n";

  const absl::StatusOr<QueryResult> read = client.Query(
      "MATCH (p:Person {name: $name}) RETURN p.name, p.visits", parameters, /*read_only=*/true);
  if (!read.ok()) return Report(read.status());
  for (const v1::Row& row : read->rows) {
    std::cout << row.values(0).string_value() << ", visits: " << row.values(1).int_value() << "\n";
  }
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 2) {
    std::cerr << "usage: example HOST:PORT [HOST:PORT...]\n";
    return 2;
  }
  const std::unique_ptr<graphdb::client::Transport> transport =
      graphdb::client::MakeGrpcTransport(/*tls=*/std::nullopt);
  graphdb::client::ClientOptions options;
  options.addresses.assign(argv + 1, argv + argc);
  Client client(options, transport.get());
  return RecordVisit(client, "Ada");
}
