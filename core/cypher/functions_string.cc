// Functions of strings. Positions and lengths count code points.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/error.h"
#include "core/cypher/functions.h"
#include "core/cypher/text_search.h"
#include "core/cypher/unicode_text.h"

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
  return RuntimeError("ArgumentError", "InvalidArgumentType", std::string(message));
}

Result Substring(EvalContext&, const Datum* args, size_t count) {
  if (!args[0].is_string() || !args[1].is_integer() || (count > 2 && !args[2].is_integer())) {
    return Wrong("substring() takes a string and integers");
  }
  if (args[1].integer() < 0 || (count > 2 && args[2].integer() < 0)) {
    return RuntimeError("ArgumentError", "NumberOutOfRange",
                        "start and length of substring() can't be negative");
  }
  absl::string_view text = args[0].string();
  text.remove_prefix(OffsetOf(text, args[1].integer()));
  if (count > 2) text = text.substr(0, OffsetOf(text, args[2].integer()));
  return Datum::String(std::string(text));
}

Result Left(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_string() || !args[1].is_integer()) {
    return Wrong("left() takes a string and an integer");
  }
  if (args[1].integer() < 0) {
    return RuntimeError("ArgumentError", "NumberOutOfRange",
                        "the length of left() can't be negative");
  }
  const std::string& text = args[0].string();
  return Datum::String(text.substr(0, OffsetOf(text, args[1].integer())));
}

Result Right(EvalContext&, const Datum* args, size_t) {
  if (!args[0].is_string() || !args[1].is_integer()) {
    return Wrong("right() takes a string and an integer");
  }
  if (args[1].integer() < 0) {
    return RuntimeError("ArgumentError", "NumberOutOfRange",
                        "the length of right() can't be negative");
  }
  const std::string& text = args[0].string();
  size_t at = text.size();
  for (int64_t left = args[1].integer(); left > 0 && at > 0; --left) {
    --at;
    while (at > 0 && IsContinuation(text[at])) --at;
  }
  return Datum::String(text.substr(at));
}

Result Split(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_string() || !args[1].is_string()) return Wrong("split() takes two strings");
  const absl::string_view text = args[0].string();
  const absl::string_view separator = args[1].string();
  DatumList parts;
  size_t begin = 0;
  while (begin <= text.size()) {
    size_t end = separator.empty()
                     ? (begin < text.size() ? OffsetOf(text.substr(begin), 1) + begin : text.npos)
                     : FindText(text, separator, begin);
    if (separator.empty() && begin == text.size()) break;
    if (end == text.npos) end = text.size() + 1;
    parts.push_back(Datum::String(std::string(text.substr(begin, end - begin))));
    GRAPHDB_RETURN_IF_ERROR(Reserve(context, sizeof(Datum) + parts.back().MemoryBytes()));
    if (parts.size() > context.limits->list_items_max) {
      return LimitError("list_items_max", "split() makes more items than list_items_max");
    }
    begin = end + separator.size();
  }
  return Datum::List(std::move(parts));
}

Result Replace(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_string() || !args[1].is_string() || !args[2].is_string()) {
    return Wrong("replace() takes three strings");
  }
  const std::string& text = args[0].string();
  const std::string& old = args[1].string();
  const std::string& fresh = args[2].string();
  if (old.empty()) return args[0];
  uint64_t size = text.size();
  for (size_t at = FindText(text, old); at != text.npos;
       at = FindText(text, old, at + old.size())) {
    size = size - old.size() + fresh.size();
  }
  if (size > context.limits->string_bytes_max) {
    return LimitError("string_bytes_max", "replace() makes more bytes than string_bytes_max");
  }
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, size));
  std::string out;
  out.reserve(size);
  size_t done = 0;
  for (size_t at = FindText(text, old); at != text.npos; at = FindText(text, old, done)) {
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
  std::optional<std::string> text;
  if (args[0].is_string() && args[count - 1].is_string()) {
    text = NormalizeText(args[0].string(), count > 1 ? args[1].string() : "NFC");
  }
  if (!text.has_value()) return Wrong("normalize() takes a string and NFC, NFD, NFKC or NFKD");
  return Limited(*std::move(text), context);
}

constexpr FunctionSpec Spec(absl::string_view name, int args_min, int args_max, FunctionBody body,
                            StaticType result = TypeOf(kStringBit)) {
  FunctionSpec spec;
  spec.name = name;
  spec.args_min = args_min;
  spec.args_max = args_max;
  spec.first = kStringBit;
  spec.result = result;
  spec.body = body;
  return spec;
}

constexpr FunctionSpec NotOnShards(FunctionSpec spec) {
  spec.on_shards = false;
  return spec;
}

constexpr FunctionSpec kSpecs[] = {
    Spec("substring", 2, 3, Substring),
    Spec("left", 2, 2, Left),
    Spec("right", 2, 2, Right),
    Spec("split", 2, 2, Split, ListOf(kStringBit)),
    Spec("replace", 3, 3, Replace),
    Spec("trim", 1, 1, Trim<true, true>),
    NotOnShards(Spec("btrim", 1, 2, Trim<true, true>)),
    NotOnShards(Spec("ltrim", 1, 2, Trim<true, false>)),
    NotOnShards(Spec("rtrim", 1, 2, Trim<false, true>)),
    Spec("toupper", 1, 1, ToUpper),
    Spec("upper", 1, 1, ToUpper),
    Spec("tolower", 1, 1, ToLower),
    Spec("lower", 1, 1, ToLower),
    NotOnShards(Spec("normalize", 1, 2, Normalize)),
};

}  // namespace

absl::Span<const FunctionSpec> StringFunctions() { return kSpecs; }

}  // namespace graphdb::cypher
