#include "core/migrate/neo4j/bolt_client.h"

#include <optional>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace graphdb::migrate::neo4j {
namespace {

constexpr uint8_t kHello = 0x01;
constexpr uint8_t kRun = 0x10;
constexpr uint8_t kPull = 0x3f;
constexpr uint8_t kRoute = 0x66;
constexpr uint8_t kLogon = 0x6a;
constexpr uint8_t kSuccess = 0x70;
constexpr uint8_t kRecord = 0x71;
constexpr uint8_t kFailure = 0x7f;

constexpr char kAgent[] = "graphdb-cli/1";
// The preamble, then the versions 5.4 to 5.0 and 4.4.
constexpr char kHandshake[] = {'\x60', '\x60', '\xb0', '\x17', 0, 4, 4, 5, 0, 0,
                               4,      4,      0,      0,      0, 0, 0, 0, 0, 0};
constexpr size_t kVersionBytes = 4;

absl::Status ServerError(const v1::Value& failure) {
  const std::string& code = bolt::Entry(failure, "code").string_value();
  const std::string text =
      absl::StrCat(bolt::Entry(failure, "message").string_value(), " (", code, ")");
  if (absl::EndsWith(code, ".Forbidden")) return absl::PermissionDeniedError(text);
  if (absl::StartsWith(code, "Neo.ClientError.Security.")) {
    return absl::UnauthenticatedError("the login was refused: " + text);
  }
  if (absl::EndsWith(code, ".DatabaseNotFound")) return absl::NotFoundError(text);
  if (absl::StrContains(code, "Memory")) return absl::ResourceExhaustedError(text);
  // A read fails in several ways if it meets an element that is being deleted.
  const bool may_pass = !absl::StartsWith(code, "Neo.ClientError.") ||
                        absl::StartsWith(code, "Neo.ClientError.Cluster.") ||
                        absl::EndsWith(code, ".EntityNotFound");
  return may_pass ? absl::UnavailableError(text) : absl::InvalidArgumentError(text);
}

absl::Status NotBolt(absl::string_view problem) {
  return absl::FailedPreconditionError(
      absl::StrCat("the server ", problem, "; expected the Bolt port of Neo4j 4.4 or later"));
}

absl::Status RefuseRecord(absl::string_view) {
  return NotBolt("sent a record without a statement");
}

void PackCredentials(const Endpoint& endpoint, bolt::Packer* out) {
  out->String("scheme").String(endpoint.user.empty() ? "none" : "basic");
  if (endpoint.user.empty()) return;
  out->String("principal").String(endpoint.user).String("credentials").String(endpoint.password);
}

}  // namespace

absl::StatusOr<BoltClient> BoltClient::Open(const env::Connector& connect,
                                            const Endpoint& endpoint) {
  GRAPHDB_ASSIGN_OR_RETURN(BoltClient client, LogIn(connect, endpoint, endpoint.address));
  if (!endpoint.routes) return client;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string leader, client.FindLeader(endpoint));
  if (leader.empty() || leader == endpoint.address) return client;
  absl::StatusOr<BoltClient> other = LogIn(connect, endpoint, leader);
  if (other.ok()) return other;
  return absl::Status(
      other.status().code(),
      absl::StrCat("its leader at ", leader, ": ", other.status().message(),
                   "; if the leader has another address here, use that with bolt://"));
}

absl::StatusOr<BoltClient> BoltClient::LogIn(const env::Connector& connect,
                                             const Endpoint& endpoint, const std::string& address) {
  GRAPHDB_ASSIGN_OR_RETURN(std::unique_ptr<env::ByteStream> stream, connect(address));
  BoltClient client(std::move(stream), endpoint.database);
  GRAPHDB_ASSIGN_OR_RETURN(const int version, client.Negotiate());
  const absl::Status greeted = client.Greet(endpoint, version);
  if (absl::IsUnauthenticated(greeted) && endpoint.user.empty()) {
    return absl::UnauthenticatedError(
        "the login was refused: no password was given; use --from-password-file or set "
        "NEO4J_PASSWORD");
  }
  GRAPHDB_RETURN_IF_ERROR(greeted);
  return client;
}

absl::StatusOr<int> BoltClient::Negotiate() {
  GRAPHDB_RETURN_IF_ERROR(stream_->Write({kHandshake, sizeof(kHandshake)}));
  std::string answer;
  while (answer.size() < kVersionBytes) {
    const absl::StatusOr<absl::string_view> piece = stream_->Read();
    if (!piece.ok()) {
      return absl::Status(piece.status().code(),
                          absl::StrCat(piece.status().message(), " during the Bolt handshake; ",
                                       "if the server requires TLS, use the scheme neo4j+s"));
    }
    absl::StrAppend(&answer, *piece);
  }
  if (absl::StartsWith(answer, "HTTP")) return NotBolt("answers with HTTP");
  const int version = answer[3] * 10 + answer[2];
  const bool offered = answer.size() == kVersionBytes && answer[0] == 0 && answer[1] == 0 &&
                       (version == 44 || (version >= 50 && version <= 54));
  if (!offered) return NotBolt("speaks neither Bolt 4.4 nor Bolt 5");
  return version;
}

absl::Status BoltClient::Greet(const Endpoint& endpoint, int version) {
  const bool logs_on = version >= 51;
  const size_t credentials = endpoint.user.empty() ? 1 : 3;
  bolt::Packer hello;
  hello.Structure(kHello, 1).Map(2 + (endpoint.routes ? 1 : 0) + (logs_on ? 0 : credentials));
  hello.String("user_agent").String(kAgent);
  // Without the patch, a date-time in the hour that its zone repeats would be ambiguous.
  if (version < 50) hello.String("patch_bolt").List(1).String("utc");
  if (version >= 50) hello.String("bolt_agent").Map(1).String("product").String(kAgent);
  if (endpoint.routes) hello.String("routing").Map(1).String("address").String(endpoint.address);
  if (!logs_on) PackCredentials(endpoint, &hello);
  GRAPHDB_ASSIGN_OR_RETURN(const v1::Value greeting, Ask(hello));
  product_ = bolt::Entry(greeting, "server").string_value();
  if (version < 50 && bolt::Entry(greeting, "patch_bolt").list_value().items().empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        product_, " cannot send all date-times exactly; upgrade it to the latest release of 4.4"));
  }
  if (!logs_on) return absl::OkStatus();
  bolt::Packer logon;
  PackCredentials(endpoint, &logon.Structure(kLogon, 1).Map(credentials));
  return Ask(logon).status();
}

absl::StatusOr<std::string> BoltClient::FindLeader(const Endpoint& endpoint) {
  bolt::Packer route;
  route.Structure(kRoute, 3).Map(1).String("address").String(endpoint.address).List(0);
  route.Map(database_.empty() ? 0 : 1);
  if (!database_.empty()) route.String("db").String(database_);
  GRAPHDB_ASSIGN_OR_RETURN(const v1::Value answer, Ask(route));
  std::set<std::string> servers;
  std::string leader;
  for (const v1::Value& role :
       bolt::Entry(bolt::Entry(answer, "rt"), "servers").list_value().items()) {
    for (const v1::Value& address : bolt::Entry(role, "addresses").list_value().items()) {
      servers.insert(address.string_value());
      if (bolt::Entry(role, "role").string_value() == "WRITE") leader = address.string_value();
    }
  }
  // A database that has been set to read-only has no leader.
  return servers.size() > 1 ? leader : std::string();
}

absl::StatusOr<StatementSummary> BoltClient::Run(const Statement& statement, OnRecord on_record) {
  bolt::Packer run;
  run.Structure(kRun, 3).String(statement.text);
  bolt::Packer extra;
  extra.Map(1 + (database_.empty() ? 0 : 1) + (statement.bookmark.empty() ? 0 : 1));
  extra.String("mode").String("r");
  if (!database_.empty()) extra.String("db").String(database_);
  if (!statement.bookmark.empty()) extra.String("bookmarks").List(1).String(statement.bookmark);
  std::string requests;
  bolt::AppendChunked(absl::StrCat(run.bytes(), statement.parameters.bytes(), extra.bytes()),
                      &requests);
  bolt::AppendChunked(bolt::Packer().Structure(kPull, 1).Map(1).String("n").Integer(-1).bytes(),
                      &requests);
  GRAPHDB_RETURN_IF_ERROR(stream_->Write(requests));
  GRAPHDB_ASSIGN_OR_RETURN(const v1::Value head, Receive(RefuseRecord));
  GRAPHDB_ASSIGN_OR_RETURN(const v1::Value end, Receive(on_record));
  StatementSummary summary;
  for (const v1::Value& column : bolt::Entry(head, "fields").list_value().items()) {
    summary.columns.push_back(column.string_value());
  }
  summary.bookmark = bolt::Entry(end, "bookmark").string_value();
  return summary;
}

absl::StatusOr<v1::Value> BoltClient::Ask(const bolt::Packer& request) {
  std::string bytes;
  bolt::AppendChunked(request.bytes(), &bytes);
  GRAPHDB_RETURN_IF_ERROR(stream_->Write(bytes));
  return Receive(RefuseRecord);
}

absl::StatusOr<v1::Value> BoltClient::Receive(OnRecord on_record) {
  for (;;) {  // ends with the result
    if (unread_.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(unread_, stream_->Read());
    }
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> bytes, dechunker_.Take(&unread_));
    if (!bytes.has_value()) continue;
    if (bytes->size() > 1 && (*bytes)[1] == kRecord) {
      GRAPHDB_RETURN_IF_ERROR(on_record(*bytes));
      continue;
    }
    absl::StatusOr<bolt::Message> message = bolt::Decode(*bytes);
    if (!message.ok() || message->fields.size() != 1) return NotBolt("sent a malformed message");
    if (message->tag == kSuccess) return std::move(message->fields[0]);
    return message->tag == kFailure ? ServerError(message->fields[0])
                                    : NotBolt("sent an unexpected message");
  }
}

}  // namespace graphdb::migrate::neo4j
