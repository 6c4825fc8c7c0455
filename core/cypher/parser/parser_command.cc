// Recognizes commands.
#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

// What Neo4j's administrative commands create, drop or change.
constexpr absl::string_view kAdministered = "ALIAS COMPOSITE DATABASE ROLE SERVER USER";

absl::Status UnsupportedAdministration(uint32_t begin) {
  return WithNeo4jCode(
      NotSupported(begin,
                   "commands that change databases, users, roles or servers, except for a change "
                   "of a password outside an explicit transaction; use graphdb-cli"),
      "ClientError.Statement.UnsupportedAdministrationCommand");
}

}  // namespace

bool Parser::AtCommand() const {
  if (AtWord("SHOW DROP TERMINATE")) return true;
  if (!AtKeyword(Keyword::kCreate)) return false;
  // "CREATE index = (a)-[:T]->(b)" names a path.
  if (AtWord("INDEX CONSTRAINT", 1)) return Peek(2).kind != TokenKind::kEqual;
  return Peek(1).kind == TokenKind::kIdentifier && AtWord("INDEX", 2);
}

absl::Status Parser::RefuseAdministration() const {
  const uint32_t begin = Peek().begin;
  // "CREATE user = (a)-[:T]->(b)" names a path.
  const bool creates = AtWord("CREATE") && Peek(2).kind != TokenKind::kEqual &&
                       (AtWord(kAdministered, 1) || AtWord("OR", 1));
  const bool changes = AtWord("DROP START STOP") && AtWord(kAdministered, 1);
  if (!creates && !changes &&
      !AtWord("ALTER DEALLOCATE DENY ENABLE GRANT REALLOCATE RENAME REVOKE")) {
    return absl::OkStatus();
  }
  return UnsupportedAdministration(begin);
}

absl::StatusOr<Query> Parser::ParseCommand() {
  Query query;
  query.begin = Peek().begin;
  SingleQuery& part = query.parts.emplace_back();
  if (AtWord("SHOW TERMINATE")) {
    GRAPHDB_RETURN_IF_ERROR(ParseShowOrTerminate(part));
    return ParseNext(std::move(query));
  }
  CommandClause command;
  const bool creates = Take().keyword == Keyword::kCreate;
  GRAPHDB_RETURN_IF_ERROR(creates ? ParseCreateIndex(command) : ParseDropIndex(command));
  part.clauses.push_back({query.begin, std::move(command)});
  return query;
}

}  // namespace graphdb::cypher
