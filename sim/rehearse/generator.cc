#include "sim/rehearse/generator.h"

#include <cmath>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/cypher/api/query.h"
#include "sim/rehearse/model_graph.h"

namespace graphdb::sim::rehearse {
namespace {

// With this bound, neither a range nor a sequence overflows.
constexpr int64_t kMagnitudeMax = 1'000'000'000'000'000'000;
constexpr int64_t kListItemsMax = 1000;

struct GeneratorForm {
  absl::string_view name;
  Generator::Kind kind;
  absl::string_view usage;
};
constexpr GeneratorForm kGeneratorForms[] = {
    {"integer", Generator::Kind::kInteger,
     "integer(LOW, HIGH) with integers from -10^18 to 10^18 and LOW <= HIGH"},
    {"float", Generator::Kind::kFloat, "float(LOW, HIGH) with finite numbers and LOW <= HIGH"},
    {"choice", Generator::Kind::kChoice, "choice(VALUE, ...) with at least one value"},
    {"sequence", Generator::Kind::kSequence,
     "sequence(START) with an integer from -10^18 to 10^18"},
    {"uuid", Generator::Kind::kUuid, "uuid() without arguments"},
    {"query", Generator::Kind::kQuery, "query(CYPHER) that only reads and returns one column"},
};

double NumberOf(const v1::Value& value) {
  if (value.has_int_value()) return static_cast<double>(value.int_value());
  return value.has_float_value() ? value.float_value() : std::nan("");
}

bool HasValidArguments(const Generator& generator) {
  const std::vector<v1::Value>& values = generator.values;
  const bool integers = absl::c_all_of(values, [](const v1::Value& value) {
    return value.has_int_value() && value.int_value() >= -kMagnitudeMax &&
           value.int_value() <= kMagnitudeMax;
  });
  switch (generator.kind) {
    case Generator::Kind::kInteger:
      return values.size() == 2 && integers && values[0].int_value() <= values[1].int_value();
    case Generator::Kind::kFloat:
      return values.size() == 2 && NumberOf(values[0]) <= NumberOf(values[1]) &&
             std::isfinite(NumberOf(values[1]) - NumberOf(values[0]));
    case Generator::Kind::kSequence:
      return values.size() == 1 && integers;
    case Generator::Kind::kChoice:
      return !values.empty();
    default:
      return values.empty();
  }
}

// `cause` may be OK. Its position is dropped, because it does not refer to the user's file.
absl::Status Misused(const GeneratorForm& form, const absl::Status& cause) {
  const std::optional<cypher::Error> error = cypher::ErrorOf(cause);
  return absl::InvalidArgumentError(
      absl::StrCat("expected ", form.usage, error ? ": " + error->message : ""));
}

absl::StatusOr<Generator> ParseItem(absl::string_view text) {
  text = absl::StripAsciiWhitespace(text);
  const absl::string_view head = text.substr(0, text.find('('));
  const std::string name = absl::AsciiStrToLower(absl::StripAsciiWhitespace(head));
  const auto form = absl::c_find_if(kGeneratorForms, [&](auto& one) { return one.name == name; });
  if (form == std::end(kGeneratorForms)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "unknown generator '", head,
        "'; expected integer, float, choice, sequence, uuid, query or a list of these"));
  }
  absl::string_view arguments = text.substr(head.size());
  if (!absl::ConsumePrefix(&arguments, "(") || !absl::ConsumeSuffix(&arguments, ")")) {
    return absl::InvalidArgumentError(
        absl::StrCat("expected ", form->usage, "; the line must end with the closing parenthesis"));
  }
  Generator generator;
  generator.kind = form->kind;
  if (form->kind == Generator::Kind::kQuery) {
    generator.query = std::string(arguments);
    const auto plan = cypher::Prepare(arguments, {});
    if (plan.ok() && !(*plan)->is_write() && (*plan)->columns().size() == 1) return generator;
    return Misused(*form, plan.status());
  }
  const std::string query = absl::StrCat("UNWIND [", arguments, "] AS v RETURN v");
  if (const auto plan = cypher::Prepare(query, {}); plan.ok() && !(*plan)->is_repeatable()) {
    return absl::InvalidArgumentError(
        "the arguments must be constant; use the current time or rand() in the statement itself");
  }
  const auto list = ModelGraph().Evaluate(query);
  if (!list.ok()) return Misused(*form, list.status());
  for (const v1::Row& row : list->rows[0].rows()) generator.values.push_back(row.values(0));
  if (!HasValidArguments(generator)) return Misused(*form, absl::OkStatus());
  return generator;
}

}  // namespace

std::string DrawUuid(Random& random) {
  const uint64_t high = random.Next();
  const uint64_t low = random.Next();
  return absl::StrFormat("%08x-%04x-4%03x-8%03x-%012x", high >> 32, high >> 16 & 0xffff,
                         high & 0xfff, low & 0xfff, low >> 16);
}

v1::Value Generator::Draw(Random& random, uint64_t request) const {
  if (!list.has_value()) return DrawItem(random, request);
  v1::Value value;
  v1::ListValue& items = *value.mutable_list_value();
  const auto count = static_cast<uint64_t>(random.Between(list->first, list->second));
  for (uint64_t i = 0; i < count; ++i) {
    *items.add_items() = DrawItem(random, request * static_cast<uint64_t>(list->second) + i);
  }
  return value;
}

v1::Value Generator::DrawItem(Random& random, uint64_t request) const {
  v1::Value value;
  switch (kind) {
    case Kind::kInteger:
      value.set_int_value(random.Between(values[0].int_value(), values[1].int_value()));
      break;
    case Kind::kFloat: {
      const double share = std::ldexp(static_cast<double>(random.Next() >> 11), -53);
      const double low = NumberOf(values[0]);
      value.set_float_value(low + share * (NumberOf(values[1]) - low));
      break;
    }
    case Kind::kSequence:
      value.set_int_value(values[0].int_value() + static_cast<int64_t>(request));
      break;
    case Kind::kUuid:
      value.set_string_value(DrawUuid(random));
      break;
    case Kind::kChoice:
    case Kind::kQuery:
      return values[random.Below(values.size())];
  }
  return value;
}

absl::StatusOr<Generator> ParseGenerator(absl::string_view text) {
  text = absl::StripAsciiWhitespace(text);
  const absl::string_view head = text.substr(0, text.find('('));
  if (absl::AsciiStrToLower(absl::StripAsciiWhitespace(head)) != "list") return ParseItem(text);
  const std::vector<absl::string_view> arguments =
      absl::StrSplit(absl::ClippedSubstr(text, head.size() + 1), absl::MaxSplits(',', 2));
  int64_t least = 0;
  int64_t most = 0;
  if (arguments.size() != 3 || text.back() != ')' || !absl::SimpleAtoi(arguments[0], &least) ||
      !absl::SimpleAtoi(arguments[1], &most) || least < 0 || least > most || most > kListItemsMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "expected list(LOW, HIGH, GENERATOR) with 0 <= LOW <= HIGH <= ", kListItemsMax));
  }
  absl::StatusOr<Generator> generator = ParseItem(absl::StripSuffix(arguments[2], ")"));
  if (generator.ok()) generator->list = {least, most};
  return generator;
}

}  // namespace graphdb::sim::rehearse
