#include "sim/procedures/drills/access_table.h"

#include <google/protobuf/text_format.h>

#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace graphdb::sim {
namespace {

constexpr v1::Role kReader = v1::ROLE_READER;
constexpr v1::Role kWriter = v1::ROLE_WRITER;
constexpr v1::Role kAdmin = v1::ROLE_ADMIN;

struct Row {
  v1::Role needed;
  const char* request;  // a ClientRequest in protobuf's text format
  // The reason with which it fails if it is allowed.
  v1::ErrorReason outcome = v1::REASON_NONE;
  bool only_denied = false;  // it is not sent for a user who may run it
};

constexpr Row Denied(const char* request) { return {kAdmin, request, v1::REASON_NONE, true}; }

constexpr Row kRows[] = {
    {kReader, "query { text: 'RETURN 1' }"},
    {kReader, "query { text: 'MATCH (n:Drill) RETURN count(n)' }"},
    {kReader, "query { text: 'SHOW INDEXES' }"},
    {kReader, "query { text: 'SHOW DATABASES' }"},
    {kReader, "query { text: 'RETURN RETURN (' }", v1::SYNTAX},
    {kReader, "batch { ops { get_node { id: 1 } } }"},
    {kReader, "rollback {}"},
    {kReader, "discard {}"},
    {kReader, "commit {}", v1::CONFLICT},
    {kReader, "begin {} timeout_ms: 20", v1::TIMED_OUT},
    {kReader, "admin { cluster_status {} }"},
    {kReader, "admin { raft_stats { for_login: true } }"},
    {kReader, "admin { shard_map {} }"},
    {kReader, "admin { check_shard_map {} }"},
    {kReader, "admin { stats { counts_only: true } }"},
    {kReader, "admin { membership { list: true } }"},
    {kReader, "admin { migrate { route: true } }"},
    {kReader, "admin { backup { status: true } }"},
    {kReader, "admin { upgrade { status: true } }"},
    {kReader, "admin { scrub {} }"},
    {kReader, "admin { changes { from: 'never' } }", v1::SEMANTIC},
    {kWriter, "query { text: 'CREATE (:Drill)' }"},
    {kWriter, "query { text: 'CREATE (:Drill)' read_only: true }", v1::READ_ONLY},
    {kWriter, "query { text: 'DROP INDEX drill IF EXISTS' }"},
    {kWriter, "query { text: 'LOAD CSV FROM \"file:///drill.csv\" AS row RETURN row' }"},
    {kWriter, "batch { ops { get_node { id: 1 } } ops { create_node { labels: 'Drill' } } }"},
    {kWriter, "commit {} retry: true attempt: 1", v1::CONFLICT},
    {kAdmin, "query { text: 'SHOW USERS' }"},
    {kAdmin, "query { text: 'SHOW TRANSACTIONS' }"},
    {kAdmin, "query { text: 'TERMINATE TRANSACTION \"none\"' }"},
    {kAdmin, "admin {}", v1::SEMANTIC},
    {kAdmin, "admin { ask_nodes {} }"},
    {kAdmin, "admin { hold { list: true } }"},
    {kAdmin, "admin { user { list: true } }"},
    {kAdmin, "admin { user { add { name: 'a b' role: ROLE_READER } } }", v1::SEMANTIC},
    {kAdmin, "admin { user { add { name: 'x' } } }", v1::SEMANTIC},
    {kAdmin, "admin { user { add { name: 'x' role: 4 } } }", v1::SEMANTIC},
    {kAdmin, "admin { user { set_password { name: 'root' password_hash: 'plain' } } }",
     v1::SEMANTIC},
    {kAdmin, "admin { user { remove: '' } }", v1::SEMANTIC},
    {kAdmin, "admin { membership { drain: 'nobody' } }", v1::WRONG_STATE},
    {kAdmin, "admin { recover { lost: 'nobody' } }", v1::WRONG_STATE},
    Denied("admin { compact_log {} }"),
    Denied("admin { snapshot {} }"),
    Denied("admin { read_only { enable: true } }"),
    Denied("admin { import { run: 1 abort: true } }"),
    Denied("admin { scan {} }"),
    Denied("admin { migrate { abort: true } }"),
    Denied("admin { migration_link: '' }"),
    Denied("admin { repair {} }"),
    Denied("admin { scrub { start: true } }"),
    Denied("admin { membership { rebuild { name: 'node1' } } }"),
    Denied("admin { backup { start { url: 'x' } } }"),
    Denied("admin { backup { stop: true } }"),
    Denied("admin { backup { verify: true } }"),
    Denied("admin { upgrade { hold: true } }"),
    Denied("admin { upgrade { finalize: true } }"),
    Denied("admin { key { rotate_generation: 1 } }"),
    Denied("admin { membership { repair_after_ms: 5000 } }"),
};

void CheckRow(Console& console, const Row& row, const std::string& user, v1::Role role) {
  const v1::ErrorReason denial = DenialOf(role, row.needed);
  if (denial == v1::REASON_NONE && row.only_denied) return;
  v1::ClientRequest request;
  const bool parsed = google::protobuf::TextFormat::ParseFromString(row.request, &request);
  GRAPHDB_CHECK(parsed) << row.request;
  request = As(user, std::move(request));
  const auto code = denial == v1::NOT_LOGGED_IN ? absl::StatusCode::kUnauthenticated
                                                : absl::StatusCode::kPermissionDenied;
  v1::ErrorReason expected = denial == v1::REASON_NONE ? row.outcome : denial;
  // A refusal settles nothing about the earlier attempts of a retried write.
  if (denial != v1::REASON_NONE && request.retry()) expected = v1::OUTCOME_UNKNOWN;
  console.Eventually([&]() -> MaybeViolation {
    const CallResult result = console.Call(console.DrawGateway(), request);
    const v1::ErrorInfo& error = result.response.error();
    const bool right = result.kind == CallResult::Kind::kAnswered && error.reason() == expected &&
                       (error.code() == 0) == (expected == v1::REASON_NONE) &&
                       (denial == v1::REASON_NONE || error.code() == static_cast<int>(code));
    if (right) return std::nullopt;
    const std::string complaint =
        absl::StrCat("a request of ", user, " should end with ", v1::ErrorReason_Name(expected));
    console.ExpectAnswer(IsTransient(result), complaint, result);
    return Violation{"", absl::StrCat(complaint, "\n    request: ", row.request,
                                      "\n    answer: ", Describe(result))};
  });
}

}  // namespace

v1::ClientRequest As(const std::string& user, v1::ClientRequest request) {
  request.mutable_credentials()->set_user(user);
  return request;
}

const char* RoleName(v1::Role role) {
  return role == kAdmin ? "admin" : role == kWriter ? "writer" : "reader";
}

v1::ErrorReason DenialOf(v1::Role role, v1::Role needed) {
  if (role == v1::ROLE_NONE) return v1::NOT_LOGGED_IN;
  return role < needed ? v1::NOT_PERMITTED : v1::REASON_NONE;
}

void CheckAccessTable(Console& console, const std::map<std::string, v1::Role>& users) {
  console.Note("send every kind of request in every role");
  console.world().csv_files().Put("drill.csv", {});
  for (const auto& [user, role] : users) {
    for (const Row& row : kRows) CheckRow(console, row, user, role);
    if (role == v1::ROLE_NONE) continue;
    const CallResult shown =
        console.Settle(As(user, CypherCommand("SHOW CURRENT USER YIELD user")));
    const auto& rows = shown.response.rows().rows();
    console.ExpectAnswer(rows.size() == 1 && rows[0].values(0).string_value() == user,
                         "SHOW CURRENT USER does not name the user", shown);
  }
}

}  // namespace graphdb::sim
