// Functions of strings. Positions and lengths count code points.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/text_search.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/text_chunks.h"
#include "core/cypher/library/unicode_text.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

bool IsContinuation(char c) { return (static_cast<unsigned char>(c) & 0xc0) == 0x80; }

// Byte offset of code point `index`, or the size of the text.
size_t OffsetOf(absl::string_view text, int64_t index) {
  size_t at = 0;
  while (at < text.size() && index > 0) {
    ++at;
    while (at < text.size() && IsContinuation(text[at])) ++at;
    --index;
  }
  return at;
}

absl::Status Wrong(absl::string_view message) {
  return WithNeo4jCode(RuntimeError("ArgumentError", "InvalidArgumentType", std::string(message)),
                       kNeo4jTypeError);
}

Result Substring(EvalContext&, const Datum* args, size_t count) {
  const std::optional<int64_t> start = IntegerArgument(args[1]);
  const std::optional<int64_t> length = count > 2 ? IntegerArgument(args[2]) : INT64_MAX;
  if (!args[0].is_string() || !start.has_value() || !length.has_value()) {
    return Wrong("substring() takes a string and integers");
  }
  if ((*start < 0 || *length < 0) && !args[0].string().empty()) {
    return RuntimeError("ArgumentError", "NumberOutOfRange",
                        "start and length of substring() can't be negative");
  }
  absl::string_view text = args[0].string();
  text.remove_prefix(OffsetOf(text, *start));
  if (count > 2) text = text.substr(0, OffsetOf(text, *length));
  return Datum::String(std::string(text));
}

Result Left(EvalContext&, const Datum* args, size_t) {
  const std::optional<int64_t> length = IntegerArgument(args[1]);
  if (!args[0].is_string() || !length.has_value()) {
    return Wrong("left() takes a string and an integer");
  }
  if (*length < 0 && !args[0].string().empty()) {
    return RuntimeError("ArgumentError", "NumberOutOfRange",
                        "the length of left() can't be negative");
  }
  const std::string& text = args[0].string();
  return Datum::String(text.substr(0, OffsetOf(text, *length)));
}

Result Right(EvalContext&, const Datum* args, size_t) {
  const std::optional<int64_t> length = IntegerArgument(args[1]);
  if (!args[0].is_string() || !length.has_value()) {
    return Wrong("right() takes a string and an integer");
  }
  if (*length < 0) {
    return RuntimeError("ArgumentError", "NumberOutOfRange",
                        "the length of right() can't be negative");
  }
  const std::string& text = args[0].string();
  size_t at = text.size();
  for (int64_t left = *length; left > 0 && at > 0; --left) {
    --at;
    while (at > 0 && IsContinuation(text[at])) --at;
  }
  return Datum::String(text.substr(at));
}

Result Split(EvalContext& context, const Datum* args, size_t count);

// With an empty delimiter among others, Neo4j removes the others and splits the rest.
Result SplitRestIntoCharacters(EvalContext& context, std::string text,
                               const DatumList& delimiters) {
  const auto is_all = [&text](const Datum& one) { return one.string() == text; };
  if (!text.empty() && std::ranges::any_of(delimiters, is_all)) {
    return Datum::List({Datum::String(""), Datum::String("")});
  }
  const bool was_empty = text.empty();
  for (const Datum& one : delimiters) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1 + text.size()));
    if (!one.string().empty()) text = absl::StrReplaceAll(text, {{one.string(), ""}});
  }
  if (text.empty() && !was_empty) return Datum::List({});
  const Datum args[] = {Datum::String(std::move(text)), Datum::String("")};
  return Split(context, args, 2);
}

// At each position, the first delimiter of the list that matches is taken.
Result SplitAtAny(EvalContext& context, absl::string_view text, const DatumList& delimiters) {
  size_t bytes = 0;
  for (const Datum& delimiter : delimiters) {
    if (delimiter.is_null()) return text.empty() ? Datum::List({Datum::String("")}) : Datum();
    if (!delimiter.is_string()) return Wrong("split() takes a list of strings as delimiters");
    bytes += 1 + delimiter.string().size() / sizeof(Datum);
  }
  const auto is_first = [&](const Datum& one) { return one.string() == delimiters[0].string(); };
  if (!delimiters.empty() && std::ranges::all_of(delimiters, is_first)) {
    const Datum args[] = {Datum::String(std::string(text)), delimiters[0]};
    return Split(context, args, 2);
  }
  if (std::ranges::any_of(delimiters, [](const Datum& one) { return one.string().empty(); })) {
    return SplitRestIntoCharacters(context, std::string(text), delimiters);
  }
  DatumList parts;
  for (size_t begin = 0, at = 0; at <= text.size();) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, bytes));
    const auto found = std::find_if(delimiters.begin(), delimiters.end(), [&](const Datum& one) {
      return absl::StartsWith(text.substr(at), one.string());
    });
    if (found == delimiters.end() && at < text.size()) {
      ++at;
      continue;
    }
    parts.push_back(Datum::String(std::string(text.substr(begin, at - begin))));
    GRAPHDB_RETURN_IF_ERROR(Reserve(context, sizeof(Datum) + parts.back().MemoryBytes()));
    if (parts.size() > context.limits->list_items_max) {
      return LimitError("list_items_max", "split() makes more items than list_items_max");
    }
    begin = at += found == delimiters.end() ? 1 : found->string().size();
  }
  return Datum::List(std::move(parts));
}

Result Split(EvalContext& context, const Datum* args, size_t) {
  if (args[0].is_string() && args[1].is_list()) {
    return SplitAtAny(context, args[0].string(), args[1].list());
  }
  if (!args[0].is_string() || !args[1].is_string()) return Wrong("split() takes two strings");
  const absl::string_view text = args[0].string();
  const absl::string_view separator = args[1].string();
  DatumList parts;
  size_t begin = 0;
  while (begin <= text.size()) {
    size_t end = separator.empty()
                     ? (begin < text.size() ? OffsetOf(text.substr(begin), 1) + begin : text.npos)
                     : FindText(text, separator, begin);
    if (separator.empty() && begin == text.size() && begin > 0) break;
    if (end == text.npos) end = text.size() + 1;
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    parts.push_back(Datum::String(std::string(text.substr(begin, end - begin))));
    GRAPHDB_RETURN_IF_ERROR(Reserve(context, sizeof(Datum) + parts.back().MemoryBytes()));
    if (parts.size() > context.limits->list_items_max) {
      return LimitError("list_items_max", "split() makes more items than list_items_max");
    }
    begin = end + separator.size();
  }
  return Datum::List(std::move(parts));
}

Result Replace(EvalContext& context, const Datum* args, size_t count) {
  if (!args[0].is_string() || !args[1].is_string() || !args[2].is_string()) {
    return Wrong("replace() takes three strings");
  }
  const std::string& text = args[0].string();
  const std::string& old = args[1].string();
  const std::string& fresh = args[2].string();
  const int64_t limit = count > 3 ? IntegerArgument(args[3]).value_or(-1) : INT64_MAX;
  if (limit < 0) {
    return RuntimeError("ArgumentError", "NumberOutOfRange",
                        "the limit of replace() is an integer, 0 or more");
  }
  // The occurrence after the one at `at`. An empty string occurs before and after each character.
  const auto next = [&](size_t at) {
    if (!old.empty()) return FindText(text, old, at + old.size());
    return at < text.size() ? at + OffsetOf(absl::string_view(text).substr(at), 1) : text.npos;
  };
  const size_t first = old.empty() ? 0 : FindText(text, old);
  uint64_t size = text.size();
  int64_t found = 0;
  for (size_t at = first; at != text.npos && found < limit; at = next(at), ++found) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    size = size - old.size() + fresh.size();
  }
  if (size > context.limits->string_bytes_max) {
    return LimitError("string_bytes_max", "replace() makes more bytes than string_bytes_max");
  }
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, size));
  std::string out;
  out.reserve(size);
  size_t done = 0;
  for (size_t at = first; found > 0; at = next(at), --found) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    out.append(text, done, at - done).append(fresh);
    done = at + old.size();
  }
  out.append(text, done);
  return Datum::String(std::move(out));
}

Result Limited(std::string text, const EvalContext& context) {
  if (text.size() <= context.limits->string_bytes_max) return Datum::String(std::move(text));
  return LimitError("string_bytes_max", "the result has more bytes than string_bytes_max");
}

template <bool kFront, bool kBack>
Result Trim(EvalContext&, const Datum* args, size_t count) {
  if (!args[0].is_string() || !args[count - 1].is_string()) return Wrong("trim() takes a string");
  std::optional<absl::string_view> characters;
  if (count > 1) characters = args[1].string();
  return Datum::String(std::string(TrimText(args[0].string(), kFront, kBack, characters)));
}

Result ToUpper(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_string()) return Wrong("toUpper() takes a string");
  return Limited(ToUpperCase(args[0].string()), context);
}

Result ToLower(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_string()) return Wrong("toLower() takes a string");
  return Limited(ToLowerCase(args[0].string()), context);
}

Result Normalize(EvalContext& context, const Datum* args, size_t count) {
  constexpr absl::string_view kUsage = "normalize() takes a string and NFC, NFD, NFKC or NFKD";
  if (!args[0].is_string() || !args[count - 1].is_string()) return Wrong(kUsage);
  const std::string form = count > 1 ? args[1].string() : "NFC";
  std::string text;
  GRAPHDB_RETURN_IF_ERROR(ForEachChunk(context, args[0].string(), [&](absl::string_view chunk) {
    const std::optional<std::string> part = NormalizeText(chunk, form);
    if (!part.has_value()) return Wrong(kUsage);
    text += *part;
    return library::AllowText(context, text.size());
  }));
  return Datum::String(std::move(text));
}

constexpr FunctionSpec kSpecs[] = {
    {"String", "substring(original :: STRING, start :: INTEGER, [length :: INTEGER]) :: STRING",
     "A part of a string. The start counts from 0.", Substring, kOnShards},
    {"String", "left(original :: STRING, length :: INTEGER) :: STRING",
     "The first characters of a string.", Left, kOnShards},
    {"String", "right(original :: STRING, length :: INTEGER) :: STRING",
     "The last characters of a string.", Right, kOnShards},
    {"String", "split(original :: STRING, delimiter :: STRING | LIST<STRING>) :: LIST<STRING>",
     "The parts of a string between its delimiters.", Split, kOnShards},
    {"String",
     "replace(original :: STRING, search :: STRING, replace :: STRING, [limit :: INTEGER]) :: "
     "STRING",
     "Replaces each occurrence of a string, or the first few.", Replace, kOnShards},
    {"String", "trim(input :: STRING) :: STRING",
     "Removes white space from both ends. trim([BOTH, LEADING or TRAILING] [characters] FROM "
     "input) also works.",
     Trim<true, true>, kOnShards},
    {"String", "btrim(input :: STRING, [characters :: STRING]) :: STRING",
     "Removes white space or characters from both ends.", Trim<true, true>},
    {"String", "ltrim(input :: STRING, [characters :: STRING]) :: STRING",
     "Removes white space or characters from the start.", Trim<true, false>},
    {"String", "rtrim(input :: STRING, [characters :: STRING]) :: STRING",
     "Removes white space or characters from the end.", Trim<false, true>},
    {"String", "toUpper(input :: STRING) :: STRING",
     "A string in upper case, by Unicode's full mapping for no particular language.", ToUpper,
     kOnShards},
    {"String", "upper(input :: STRING) :: STRING", "The same as toUpper().", ToUpper, kOnShards},
    {"String", "toLower(input :: STRING) :: STRING",
     "A string in lower case, by Unicode's full mapping for no particular language.", ToLower,
     kOnShards},
    {"String", "lower(input :: STRING) :: STRING", "The same as toLower().", ToLower, kOnShards},
    {"String", "normalize(input :: STRING, [normalForm :: STRING]) :: STRING",
     "A string in the Unicode normal form NFC (the default), NFD, NFKC or NFKD.", Normalize},
};

}  // namespace

absl::Span<const FunctionSpec> StringFunctions() { return kSpecs; }

}  // namespace graphdb::cypher
