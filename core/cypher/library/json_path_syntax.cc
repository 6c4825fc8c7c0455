#include "core/cypher/library/json_path_syntax.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/json.h"

// NOLINTBEGIN(misc-no-recursion): kJsonFilterDepthMax limits it.
namespace graphdb::cypher::library {
namespace {

constexpr int kJsonFilterDepthMax = 32;  // json_filter_depth_max

// An operator comes before those that it begins with.
constexpr absl::string_view kJsonComparisons[] = {
    "===", "!==", "==",       "!=",    "<=",     ">=",   "=~",    "<",        ">",
    "in",  "nin", "subsetof", "anyof", "noneof", "size", "empty", "contains", "all"};
constexpr absl::string_view kJsonFunctions[] = {"avg", "first", "index", "keys",   "last", "length",
                                                "max", "min",   "size",  "stddev", "sum"};

class JsonPathParser {
 public:
  JsonPathParser(EvalContext& context, absl::string_view call, absl::string_view text)
      : context_(context), call_(call), rest_(text) {}

  absl::StatusOr<JsonPath> Whole() {
    GRAPHDB_ASSIGN_OR_RETURN(JsonPath path, Path(0));
    if (!rest_.empty()) return Expected("the end of the path");
    return path;
  }

 private:
  absl::Status Expected(absl::string_view what) const {
    return InvalidArgument(call_, absl::StrCat("the JSON path is not valid: expected ", what, ", ",
                                               rest_.size(), " bytes before its end"));
  }

  bool Take(absl::string_view token) {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    if (!absl::StartsWithIgnoreCase(rest_, token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  absl::string_view TakeUntilAny(absl::string_view ends) {
    const absl::string_view taken = rest_.substr(0, rest_.find_first_of(ends));
    rest_.remove_prefix(taken.size());
    return taken;
  }

  bool AtAny(absl::string_view characters) {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    return !rest_.empty() && absl::StrContains(characters, rest_[0]);
  }

  // Begins at $ or @. `depth` is 0 outside of filters.
  absl::StatusOr<JsonPath> Path(int depth) {
    const absl::string_view ends = depth == 0 ? ".[(" : ".[() \t\r\n=!<>&|";
    JsonPath path{.from_root = rest_[0] == '$'};
    rest_.remove_prefix(1);
    while (!rest_.empty() && (depth == 0 || rest_[0] == '.' || rest_[0] == '[')) {
      GRAPHDB_RETURN_IF_ERROR(CountWork(context_, 1));
      GRAPHDB_RETURN_IF_ERROR(Reserve(context_, sizeof(JsonStep)));
      JsonStep step{.at_any_depth = absl::ConsumePrefix(&rest_, "..")};
      if (!step.at_any_depth) absl::ConsumePrefix(&rest_, ".");
      if (absl::ConsumePrefix(&rest_, "[")) {
        if (Take("]")) continue;
        GRAPHDB_RETURN_IF_ERROR(Bracket(step, depth));
        if (!Take("]")) return Expected("']'");
      } else {
        const bool quoted = depth == 0 && absl::StartsWith(rest_, "'");
        absl::string_view name = TakeUntilAny(quoted ? ".[" : ends);
        if (absl::ConsumePrefix(&rest_, "(")) return WithFunction(std::move(path), name);
        if (name.empty() && step.at_any_depth) return Expected("a name after '..'");
        if (name.empty()) continue;
        if (name == "*") step.kind = JsonStep::Kind::kAll;
        if (absl::ConsumePrefix(&name, "'")) absl::ConsumeSuffix(&name, "'");
        step.names.emplace_back(name);
      }
      path.steps.push_back(std::move(step));
    }
    return path;
  }

  absl::StatusOr<JsonPath> WithFunction(JsonPath path, absl::string_view name) {
    if (std::ranges::find(kJsonFunctions, name) == std::end(kJsonFunctions))
      return Expected("one of avg, first, index, keys, last, length, max, min, stddev and sum");
    path.function = std::string(name);
    if (name == "index" && !absl::SimpleAtoi(TakeUntilAny(")"), &path.function_argument))
      return Expected("a position");
    if (!Take(")")) return Expected("')'");
    return path;
  }

  // A single name without escapes may contain quotes, as in ['it's'].
  bool AtOneName() const {
    const size_t end = rest_.find_first_of("],\\");
    return end != absl::string_view::npos && end >= 2 && rest_.substr(end - 1, 2) == "']";
  }

  absl::Status Bracket(JsonStep& step, int depth) {
    if (Take("*")) {
      step.kind = JsonStep::Kind::kAll;
    } else if (Take("?")) {
      step.kind = JsonStep::Kind::kFilter;
      GRAPHDB_ASSIGN_OR_RETURN(JsonCondition condition, Junction("||", depth + 1));
      step.filter = std::make_shared<JsonCondition>(std::move(condition));
    } else if (AtAny("'") && AtOneName()) {
      const absl::string_view name = TakeUntilAny("]");
      step.names.emplace_back(name.substr(1, name.size() - 2));
    } else if (AtAny("'\"")) {
      do {
        if (!AtAny("'\"")) return Expected("a name in quotes");
        GRAPHDB_ASSIGN_OR_RETURN(const JsonNode name, TakeJsonNode(context_, call_, rest_, false));
        step.names.push_back(name.value.string());
      } while (Take(","));
    } else {
      return Positions(TakeUntilAny("]"), step);
    }
    return absl::OkStatus();
  }

  absl::Status Positions(absl::string_view text, JsonStep& step) {
    const bool slice = absl::StrContains(text, ':');
    step.kind = slice ? JsonStep::Kind::kSlice : JsonStep::Kind::kPositions;
    for (const absl::string_view part : absl::StrSplit(text, slice ? ':' : ',')) {
      GRAPHDB_RETURN_IF_ERROR(CountWork(context_, 1));
      int64_t position = step.positions.empty() ? 0 : INT64_MAX;
      const bool open_end = slice && absl::StripAsciiWhitespace(part).empty();
      if (open_end || absl::SimpleAtoi(part, &position)) {
        step.positions.push_back(position);
        continue;
      }
      if (text.find_first_of("(:,") != absl::string_view::npos) return Expected("positions");
      step.kind = JsonStep::Kind::kNames;
      step.names.emplace_back(text);
    }
    return slice && step.positions.size() > 2 ? Expected("a slice without a step")
                                              : absl::OkStatus();
  }

  absl::StatusOr<JsonCondition> Junction(absl::string_view op, int depth) {
    JsonCondition all{std::string(op)};
    do {
      GRAPHDB_RETURN_IF_ERROR(Reserve(context_, sizeof(JsonCondition) + 2 * sizeof(JsonOperand)));
      GRAPHDB_ASSIGN_OR_RETURN(JsonCondition part,
                               op == "||" ? Junction("&&", depth) : Condition(depth));
      all.parts.push_back(std::move(part));
    } while (Take(op));
    if (all.parts.size() == 1) return std::move(all.parts[0]);
    return all;
  }

  absl::StatusOr<JsonCondition> Condition(int depth) {
    if (depth > kJsonFilterDepthMax)
      return Expected(absl::StrCat("at most ", kJsonFilterDepthMax, " levels in a filter"));
    JsonCondition condition;
    if (Take("!")) {
      GRAPHDB_ASSIGN_OR_RETURN(JsonCondition negated, Condition(depth + 1));
      condition.op = "!";
      condition.parts.push_back(std::move(negated));
      return condition;
    }
    if (Take("(")) {
      GRAPHDB_ASSIGN_OR_RETURN(condition, Junction("||", depth + 1));
      if (!Take(")")) return Expected("')'");
      return condition;
    }
    GRAPHDB_RETURN_IF_ERROR(Operand(condition.operands.emplace_back(), depth));
    for (const absl::string_view op : kJsonComparisons) {
      if (!Take(op)) continue;
      condition.op = std::string(op);
      GRAPHDB_RETURN_IF_ERROR(Operand(condition.operands.emplace_back(), depth));
      return condition;
    }
    if (!condition.operands[0].path.has_value()) return Expected("a comparison");
    return condition;
  }

  absl::Status Operand(JsonOperand& operand, int depth) {
    if (AtAny("$@")) {
      GRAPHDB_ASSIGN_OR_RETURN(operand.path, Path(depth));
    } else if (Take("/")) {
      size_t end = 0;
      while (end < rest_.size() && rest_[end] != '/') end += rest_[end] == '\\' ? 2 : 1;
      if (end >= rest_.size()) return Expected("the '/' that ends the regular expression");
      const absl::string_view pattern = rest_.substr(0, end);
      rest_.remove_prefix(end + 1);
      const absl::string_view flags = TakeUntilAny(" )&|]");
      operand.literal = Datum::String(flags.empty() ? std::string(pattern)
                                                    : absl::StrCat("(?", flags, ")", pattern));
    } else {
      GRAPHDB_ASSIGN_OR_RETURN(const JsonNode literal, TakeJsonNode(context_, call_, rest_, false));
      operand.literal = literal.value;
    }
    return absl::OkStatus();
  }

  EvalContext& context_;
  const absl::string_view call_;
  absl::string_view rest_;
};

}  // namespace

absl::StatusOr<JsonPath> ParseJsonPath(EvalContext& context, absl::string_view call,
                                       absl::string_view text) {
  text = absl::StripAsciiWhitespace(text);
  const bool rooted = absl::StartsWith(text, "$") || text == "@" || absl::StartsWith(text, "@.") ||
                      absl::StartsWith(text, "@[");
  const std::string whole = absl::StrCat(rooted ? "" : "$.", text);
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, whole.size()));
  return JsonPathParser(context, call, whole).Whole();
}

}  // namespace graphdb::cypher::library
// NOLINTEND(misc-no-recursion)
