// What a statement may say about where and how it runs: USE, and the hints of a MATCH. They are
// checked and then have no effect.
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {

absl::Status Parser::SkipUse() {
  if (!TryWord("USE")) return absl::OkStatus();
  const uint32_t begin = Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string name, TakeName("the name of a database"));
  const bool simple = !At(TokenKind::kDot) && !At(TokenKind::kMinus);
  const auto is = [&](const char* known) { return simple && absl::EqualsIgnoreCase(name, known); };
  if (is("neo4j") || is("graphdb") || (is("system") && AtWord("SHOW TERMINATE"))) {
    return absl::OkStatus();
  }
  if (is("system")) return NotSupported(begin, "USE system before anything but SHOW or TERMINATE");
  return NotSupported(begin, "USE of another database than neo4j; a cluster holds one graph");
}

absl::Status Parser::SkipNames(absl::string_view what) {
  do {
    GRAPHDB_RETURN_IF_ERROR(TakeName(what).status());
  } while (TryTake(TokenKind::kComma));
  return absl::OkStatus();
}

absl::Status Parser::SkipHints() {
  while (TryWord("USING")) {
    if (TryPhrase("JOIN ON")) {
      GRAPHDB_RETURN_IF_ERROR(SkipNames("a variable"));
      continue;
    }
    const bool scan = TryWord("SCAN");
    if (!scan) {
      TryWord("RANGE TEXT POINT");
      if (!TryWord("INDEX")) return Unexpected("INDEX, SCAN or JOIN ON");
      if (Peek(1).kind != TokenKind::kColon) TryWord("SEEK");
    }
    GRAPHDB_RETURN_IF_ERROR(TakeName("a variable").status());
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kColon, "':' and a label"));
    GRAPHDB_RETURN_IF_ERROR(TakeName("a label").status());
    if (scan) continue;
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kLeftParen, "'(' and a property"));
    GRAPHDB_RETURN_IF_ERROR(SkipNames("a property"));
    GRAPHDB_RETURN_IF_ERROR(Expect(TokenKind::kRightParen, "',' or ')'"));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
