// What a statement may say about where and how it runs: USE, and the hints of a MATCH. They are
// checked and then have no effect.
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/parser/parser_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

absl::Status SkipNames(TokenReader& in, absl::string_view what) {
  do {
    GRAPHDB_RETURN_IF_ERROR(in.TakeName(what).status());
  } while (in.TryTake(TokenKind::kComma));
  return absl::OkStatus();
}

}  // namespace

absl::Status SkipUse(TokenReader& in) {
  if (!in.TryWord("USE")) return absl::OkStatus();
  const uint32_t begin = in.Peek().begin;
  GRAPHDB_ASSIGN_OR_RETURN(const std::string name, in.TakeName("the name of a database"));
  const bool simple = !in.At(TokenKind::kDot) && !in.At(TokenKind::kMinus);
  const auto is = [&](const char* known) { return simple && absl::EqualsIgnoreCase(name, known); };
  if (is("neo4j") || is("graphdb") || (is("system") && in.AtWord("SHOW TERMINATE"))) {
    return absl::OkStatus();
  }
  if (is("system")) return NotSupported(begin, "USE system before anything but SHOW or TERMINATE");
  return NotSupported(begin, "USE of another database than neo4j; a cluster holds one graph");
}

absl::Status SkipHints(TokenReader& in) {
  while (in.TryWord("USING")) {
    if (in.TryPhrase("JOIN ON")) {
      GRAPHDB_RETURN_IF_ERROR(SkipNames(in, "a variable"));
      continue;
    }
    const bool scan = in.TryWord("SCAN");
    if (!scan) {
      in.TryWord("RANGE TEXT POINT");
      if (!in.TryWord("INDEX")) return in.Unexpected("INDEX, SCAN or JOIN ON");
      if (in.Peek(1).kind != TokenKind::kColon) in.TryWord("SEEK");
    }
    GRAPHDB_RETURN_IF_ERROR(in.TakeName("a variable").status());
    GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kColon, "':' and a label"));
    GRAPHDB_RETURN_IF_ERROR(in.TakeName("a label").status());
    if (scan) continue;
    GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kLeftParen, "'(' and a property"));
    GRAPHDB_RETURN_IF_ERROR(SkipNames(in, "a property"));
    GRAPHDB_RETURN_IF_ERROR(in.Expect(TokenKind::kRightParen, "',' or ')'"));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
