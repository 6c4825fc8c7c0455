#include "core/cypher/library/texts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/regex.h"

namespace graphdb::cypher::library {
namespace {

// $1 is a group, and a backslash protects the next character.
absl::Status AppendReplacement(absl::string_view call, absl::string_view with, const Groups& groups,
                               std::string& out) {
  for (size_t i = 0; i < with.size(); ++i) {
    const bool more = i + 1 < with.size();
    if (with[i] != '$' || !more || !absl::ascii_isdigit(static_cast<unsigned char>(with[i + 1]))) {
      out += with[with[i] == '\\' && more ? ++i : i];
      continue;
    }
    auto group = static_cast<size_t>(with[++i] - '0');
    while (i + 1 < with.size() && absl::ascii_isdigit(static_cast<unsigned char>(with[i + 1]))) {
      const size_t longer = group * 10 + static_cast<size_t>(with[i + 1] - '0');
      if (longer >= groups.size()) break;
      group = longer;
      ++i;
    }
    if (group >= groups.size()) {
      return InvalidArgument(call, absl::StrCat("the expression has no group ", group));
    }
    absl::StrAppend(&out, groups[group]);
  }
  return absl::OkStatus();
}

}  // namespace

Result ReplaceMatches(EvalContext& context, absl::string_view call, const Datum* args) {
  const std::string& text = args[0].string();
  const std::string& with = args[2].string();
  const auto references = static_cast<size_t>(std::count(with.begin(), with.end(), '$'));
  std::string out;
  size_t done = 0;
  const auto found = [&](const Groups& groups) -> absl::Status {
    GRAPHDB_RETURN_IF_ERROR(CountCopy(context, args[2]));
    GRAPHDB_RETURN_IF_ERROR(AllowText(context, out.size() + references * groups[0].size()));
    out.append(text, done, OffsetIn(text, groups[0]) - done);
    done = OffsetIn(text, groups[0]) + groups[0].size();
    return AppendReplacement(call, with, groups, out);
  };
  GRAPHDB_RETURN_IF_ERROR(ForEachMatch(text, args[1].string(), context, found));
  return Datum::String(out.append(text, done));
}

Result JoinTexts(EvalContext& context, const DatumList& items, const std::string& delimiter) {
  GRAPHDB_RETURN_IF_ERROR(AllowText(context, delimiter.size(), items.size()));
  std::string joined;
  for (const Datum& item : items) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, item));
    if (&item != items.data()) joined += delimiter;
    joined += PlainText(item);
  }
  return Datum::String(std::move(joined));
}

}  // namespace graphdb::cypher::library
