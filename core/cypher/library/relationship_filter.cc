#include "core/cypher/library/relationship_filter.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/cypher/parser/lexer.h"

namespace graphdb::cypher::library {

RelationshipFilter::RelationshipFilter(absl::string_view text) {
  for (const absl::string_view part : absl::StrSplit(text, '|', absl::SkipWhitespace())) {
    // Between backticks, a type may have the characters of the notation.
    const size_t open = part.find('`');
    const size_t close = part.rfind('`');
    const bool quoted = open != close;
    const std::string signs =
        quoted ? absl::StrCat(part.substr(0, open), part.substr(close + 1)) : std::string(part);
    const std::string bare =
        absl::StrReplaceAll(part, {{"<", ""}, {">", ""}, {":", ""}, {"`", ""}});
    const std::string type(quoted ? part.substr(open + 1, close - open - 1)
                                  : absl::StripAsciiWhitespace(bare));
    const bool out = absl::StrContains(signs, '>');
    const bool in = absl::StrContains(signs, '<');
    if (out || !in) outgoing_.insert(type);
    if (in || !out) incoming_.insert(type);
  }
  if (outgoing_.empty() && incoming_.empty()) outgoing_ = incoming_ = {""};
}

bool RelationshipFilter::Allows(const graph::Relationship& relationship, ElementId from) const {
  const auto has = [&relationship](const std::set<std::string>& types) {
    return types.contains("") || types.contains(relationship.type);
  };
  return (relationship.start == from && has(outgoing_)) ||
         (relationship.end == from && has(incoming_));
}

std::optional<std::string> RelationshipFilter::Types(bool outgoing) const {
  const std::set<std::string>& types = outgoing ? outgoing_ : incoming_;
  if (types.empty()) return std::nullopt;
  std::string text;
  if (types.contains("")) return text;
  for (const std::string& type : types)
    absl::StrAppend(&text, text.empty() ? ":" : "|", QuoteIdentifier(type));
  return text;
}

}  // namespace graphdb::cypher::library
