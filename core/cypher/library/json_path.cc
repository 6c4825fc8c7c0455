#include "core/cypher/library/json_path.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/regex.h"
#include "core/cypher/expression/text_search.h"
#include "core/cypher/library/json.h"
#include "core/cypher/library/json_path_syntax.h"
#include "core/cypher/library/text_chunks.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"

// NOLINTBEGIN(misc-no-recursion): the depths of a visit and of a filter are limited.
namespace graphdb::cypher::library {
namespace {

struct JsonPathOptions {
  bool always_list = false;
  bool as_paths = false;
  bool leaf_to_null = false;  // a last name that is missing selects null
  bool require_names = false;
  bool suppress_errors = false;
};

absl::StatusOr<JsonPathOptions> JsonPathOptionsOf(absl::string_view call, const Datum& names) {
  constexpr std::pair<absl::string_view, bool JsonPathOptions::*> kOptions[] = {
      {"ALWAYS_RETURN_LIST", &JsonPathOptions::always_list},
      {"AS_PATH_LIST", &JsonPathOptions::as_paths},
      {"DEFAULT_PATH_LEAF_TO_NULL", &JsonPathOptions::leaf_to_null},
      {"REQUIRE_PROPERTIES", &JsonPathOptions::require_names},
      {"SUPPRESS_EXCEPTIONS", &JsonPathOptions::suppress_errors}};
  JsonPathOptions options{.leaf_to_null = names.is_null(), .suppress_errors = names.is_null()};
  for (const Datum& name : ItemsOf(names)) {
    const auto is_named = [&name](const auto& option) { return option.first == PlainText(name); };
    const auto* const found = std::ranges::find_if(kOptions, is_named);
    if (found == std::end(kOptions)) {
      const auto add_name = [](std::string* out, const auto& one) {
        absl::StrAppend(out, one.first);
      };
      return InvalidArgument(call, absl::StrCat("Invalid pathOptions. The allowed values are: [",
                                                absl::StrJoin(kOptions, ", ", add_name), "]"));
    }
    options.*found->second = true;
  }
  return options;
}

// Whether the path selects at most one part.
bool IsDefinite(const JsonPath& path) {
  return std::ranges::all_of(path.steps, [&path](const JsonStep& step) {
    if (step.at_any_depth) return false;
    if (step.kind == JsonStep::Kind::kPositions) return step.positions.size() == 1;
    const bool last = &step == &path.steps.back() && path.function.empty();
    return step.kind == JsonStep::Kind::kNames && (step.names.size() == 1 || last);
  });
}

// A number equals a string that has it, unless the comparison is `strict`.
bool JsonEquals(const Datum& a, const Datum& b, bool strict = false) {
  if (!strict && a.is_string() && b.is_number()) return JsonEquals(b, a);
  if (double number = 0; !strict && a.is_number() && b.is_string())
    return absl::SimpleAtod(b.string(), &number) && a.number() == number;
  return OrderCompare(a, b) == 0;
}

absl::StatusOr<bool> JsonHas(EvalContext& context, const Datum& list, const Datum& item) {
  if (!list.is_list()) return false;
  for (const Datum& one : list.list()) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, item.is_string() && one.is_number() ? item : one));
    if (JsonEquals(one, item)) return true;
  }
  return false;
}

// Whether some item of `items` is in `list`, or with `present` false is not.
absl::StatusOr<bool> JsonHasSome(EvalContext& context, const Datum& list, const Datum& items,
                                 bool present) {
  for (const Datum& item : items.list()) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool has, JsonHas(context, list, item));
    if (has == present) return true;
  }
  return false;
}

absl::StatusOr<bool> JsonCompares(EvalContext& context, absl::string_view op, const Datum& a,
                                  const Datum& b) {
  if (op[0] == '=' || op[0] == '!') return JsonEquals(a, b, op.size() == 3) == (op[0] == '=');
  if (op[0] == '<' || op[0] == '>') {
    if (!(a.is_number() && b.is_number()) && !(a.is_string() && b.is_string())) return false;
    const int order = OrderCompare(a, b);
    return order == 0 ? op.size() == 2 : (order < 0) == (op[0] == '<');
  }
  if (op == "in" || op == "nin") {
    GRAPHDB_ASSIGN_OR_RETURN(const bool has, JsonHas(context, b, a));
    return has == (op == "in");
  }
  if (op == "contains") {
    if (!a.is_string() || !b.is_string()) return JsonHas(context, a, b);
    return FindText(a.string(), b.string()) != absl::string_view::npos;
  }
  if (op == "size" || op == "empty") {
    if (!a.is_string() && !a.is_list()) return false;
    size_t size = a.is_list() ? a.list().size() : 0;
    if (a.is_string()) {
      GRAPHDB_ASSIGN_OR_RETURN(size, CountCodePoints(context, a.string()));
    }
    return JsonEquals(op == "size" ? Count(size) : Datum::Boolean(size == 0), b, true);
  }
  if (!a.is_list() || !b.is_list()) return false;
  if (op == "all") return JsonCompares(context, "subsetof", b, a);
  GRAPHDB_ASSIGN_OR_RETURN(const bool some, JsonHasSome(context, b, a, op != "subsetof"));
  return some == (op == "anyof");
}

Datum JsonStatistic(absl::string_view function, const DatumList& items) {
  std::vector<double> numbers;
  double sum = 0;
  double squares = 0;
  for (const Datum& item : items) {
    if (!item.is_number()) continue;
    numbers.push_back(item.number());
    sum += item.number();
    squares += item.number() * item.number();
  }
  if (numbers.empty()) return {};
  const auto count = static_cast<double>(numbers.size());
  if (function == "min") return Datum::Float(*std::ranges::min_element(numbers));
  if (function == "max") return Datum::Float(*std::ranges::max_element(numbers));
  if (function == "stddev")
    return Datum::Float(std::sqrt(squares / count - sum * sum / count / count));
  return Datum::Float(function == "avg" ? sum / count : sum);
}

Datum JsonFunction(const JsonPath& path, const JsonNode& node) {
  const std::string& name = path.function;
  const Datum& value = node.value;
  if (name == "keys") {
    DatumList keys;
    for (const JsonNode& part : node.parts) keys.push_back(Text(part.key));
    return value.is_map() ? Datum::List(std::move(keys)) : Datum();
  }
  const bool counts = name == "length" || name == "size";
  if (!value.is_list()) return counts && value.is_map() ? Count(value.map().size()) : Datum();
  const int64_t size = std::ssize(value.list());
  if (counts) return Datum::Integer(size);
  if (name != "first" && name != "last" && name != "index")
    return JsonStatistic(name, value.list());
  int64_t at = name == "last" ? -1 : path.function_argument;
  if (at < 0) at += size;
  return at >= 0 && at < size ? value.list()[static_cast<size_t>(at)] : Datum();
}

// Applies one path.
class JsonSelector {
 public:
  JsonSelector(EvalContext& context, const JsonNode& root, const JsonPath& path,
               JsonPathOptions options, size_t depth = 0)
      : context_(context), root_(root), path_(path), options_(options), depth_(depth) {}

  // Unset if the path needs a part that is missing.
  absl::StatusOr<std::optional<Datum>> Select(const JsonNode& start) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context_, path_.steps.size()));
    const bool definite = IsDefinite(path_);
    GRAPHDB_RETURN_IF_ERROR(Visit(start, 0, "$"));
    if (missing_ && !options_.suppress_errors) return std::nullopt;
    if (!path_.function.empty()) return ApplyFunction(definite);
    if (!definite || options_.always_list || options_.as_paths)
      return std::optional(Datum::List(std::move(values_)));
    return values_.empty() ? std::nullopt : std::optional(values_[0]);
  }

 private:
  // After "..", a function takes all that was found, and otherwise each part by itself.
  absl::StatusOr<std::optional<Datum>> ApplyFunction(bool definite) {
    const auto has_parts = [](const JsonNode* node) { return node->value.depth() > 0; };
    const bool together = std::ranges::any_of(path_.steps, &JsonStep::at_any_depth) ||
                          (!definite && !nodes_.empty() && std::ranges::none_of(nodes_, has_parts));
    DatumList items;
    for (const JsonNode* node : nodes_) {
      GRAPHDB_RETURN_IF_ERROR(CountWork(context_, 1 + node->parts.size()));
      if (together) GRAPHDB_RETURN_IF_ERROR(Reserve(context_, node->parts.size() * sizeof(Datum)));
      const DatumList more =
          together ? ItemsOf(node->value) : DatumList(1, JsonFunction(path_, *node));
      items.insert(items.end(), more.begin(), more.end());
    }
    if (together) items = {JsonFunction(path_, {Datum::List(std::move(items))})};
    if ((!definite && !together) || options_.always_list)
      return std::optional(Datum::List(std::move(items)));
    return items.empty() ? std::nullopt : std::optional(items[0]);
  }

  absl::Status Found(const Datum& value, const std::string& place) {
    values_.push_back(options_.as_paths ? Text(place) : value);
    GRAPHDB_RETURN_IF_ERROR(Reserve(context_, 2 * sizeof(Datum) + place.size()));
    return AllowItems(context_, values_.size());
  }

  // The place of a part is spelled out only if it is the result.
  std::string Below(const std::string& place, absl::string_view key) const {
    return options_.as_paths ? absl::StrCat(place, "['", key, "']") : "";
  }
  std::string Below(const std::string& place, const JsonNode& node, size_t at) const {
    if (node.value.is_map()) return Below(place, node.parts[at].key);
    return options_.as_paths ? absl::StrCat(place, "[", at, "]") : "";
  }

  // Applies the steps from the one numbered `at`.
  absl::Status Visit(const JsonNode& node, size_t at, const std::string& place) {
    if (depth_ > size_t{2} * context_.limits->nesting_depth_max) {
      return LimitError(
          "nesting_depth_max",
          "a JSON path and its filters descend more than twice nesting_depth_max levels");
    }
    ++depth_;
    absl::Status status = VisitParts(node, at, place);
    --depth_;
    return status;
  }

  absl::Status VisitParts(const JsonNode& node, size_t at, const std::string& place) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context_, 1 + node.parts.size()));
    if (at == path_.steps.size()) {
      nodes_.push_back(&node);
      return Found(node.value, place);
    }
    GRAPHDB_RETURN_IF_ERROR(Apply(node, at, place));
    for (size_t i = 0; path_.steps[at].at_any_depth && i < node.parts.size(); ++i) {
      if (node.parts[i].value.depth() > 0)
        GRAPHDB_RETURN_IF_ERROR(Visit(node.parts[i], at, Below(place, node, i)));
    }
    return absl::OkStatus();
  }

  absl::Status Apply(const JsonNode& node, size_t at, const std::string& place) {
    const JsonStep& step = path_.steps[at];
    if (step.kind == JsonStep::Kind::kNames && node.value.is_map())
      return ApplyNames(node, at, place);
    if (step.kind == JsonStep::Kind::kFilter && node.value.is_map()) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool holds, Holds(*step.filter, node));
      return holds ? Visit(node, at + 1, place) : absl::OkStatus();
    }
    if (!node.value.is_list() && step.kind != JsonStep::Kind::kAll) {
      missing_ = missing_ || IsDefiniteUpTo(at);
      return absl::OkStatus();
    }
    GRAPHDB_RETURN_IF_ERROR(CountWork(context_, step.positions.size()));
    for (const size_t i : PartsFor(node, at)) {
      if (step.kind == JsonStep::Kind::kFilter) {
        // At any depth, a map is tested when the search reaches it.
        if (step.at_any_depth && node.parts[i].value.is_map()) continue;
        GRAPHDB_ASSIGN_OR_RETURN(const bool holds, Holds(*step.filter, node.parts[i]));
        if (!holds) continue;
      }
      GRAPHDB_RETURN_IF_ERROR(Visit(node.parts[i], at + 1, Below(place, node, i)));
    }
    return absl::OkStatus();
  }

  std::vector<size_t> PartsFor(const JsonNode& node, size_t at) {
    const JsonStep& step = path_.steps[at];
    const int64_t size = std::ssize(node.parts);
    std::vector<int64_t> positions = step.positions;
    for (int64_t& position : positions) position += position < 0 ? size : 0;
    if (step.kind == JsonStep::Kind::kNames) {
      // $.a.0 is another way to write $.a[0].
      int64_t position = 0;
      if (!step.at_any_depth && absl::SimpleAtoi(step.names[0], &position))
        positions.push_back(position);
      missing_ = missing_ || (positions.empty() && IsDefiniteUpTo(at));
    }
    std::vector<size_t> parts;
    if (step.kind == JsonStep::Kind::kNames || step.kind == JsonStep::Kind::kPositions) {
      for (const int64_t position : positions) {
        if (position >= 0 && position < size) parts.push_back(static_cast<size_t>(position));
      }
      return parts;
    }
    const bool slice = step.kind == JsonStep::Kind::kSlice;
    const int64_t end = slice ? std::min(positions[1], size) : size;
    for (int64_t i = slice ? std::max<int64_t>(positions[0], 0) : 0; i < end; ++i)
      parts.push_back(static_cast<size_t>(i));
    return parts;
  }

  // Several names in the last step select one map.
  absl::Status ApplyNames(const JsonNode& node, size_t at, const std::string& place) {
    const JsonStep& step = path_.steps[at];
    const bool last = at + 1 == path_.steps.size() && path_.function.empty();
    const bool merges = last && step.names.size() > 1;
    const bool gives_null = last && options_.leaf_to_null;
    DatumMap merged;
    for (const std::string& name : step.names) {
      GRAPHDB_RETURN_IF_ERROR(CountWork(context_, 1 + node.parts.size()));
      const auto part = std::ranges::find(node.parts, name, &JsonNode::key);
      const bool found = part != node.parts.end();
      if (!found && !gives_null) {
        if (step.at_any_depth && merges) return absl::OkStatus();
        missing_ = missing_ || (options_.require_names && !step.at_any_depth) ||
                   (step.names.size() == 1 && IsDefiniteUpTo(at));
      } else if (merges) {
        merged[name] = found ? part->value : Datum();
      } else {
        GRAPHDB_RETURN_IF_ERROR(found ? Visit(*part, at + 1, Below(place, name))
                                      : Found(Datum(), Below(place, name)));
      }
    }
    if (!merges) return absl::OkStatus();
    GRAPHDB_RETURN_IF_ERROR(Reserve(context_, merged.size() * kMapEntryBytes));
    return Found(Datum::Map(std::move(merged)), Below(place, absl::StrJoin(step.names, "', '")));
  }

  // Whether the step numbered `at` is applied to one part only.
  bool IsDefiniteUpTo(size_t at) const {
    const auto selects_one = [](const JsonStep& step) {
      return !step.at_any_depth && step.kind != JsonStep::Kind::kAll &&
             step.names.size() + step.positions.size() == 1;
    };
    return !path_.steps[at].at_any_depth &&
           std::all_of(path_.steps.begin(), path_.steps.begin() + static_cast<ptrdiff_t>(at),
                       selects_one);
  }

  absl::StatusOr<std::optional<Datum>> ValueOf(const JsonOperand& operand, const JsonNode& node,
                                               JsonPathOptions options) {
    if (!operand.path.has_value()) return std::optional(operand.literal);
    return JsonSelector(context_, root_, *operand.path, options, depth_)
        .Select(operand.path->from_root ? root_ : node);
  }

  absl::StatusOr<bool> Holds(const JsonCondition& condition, const JsonNode& node) {
    if (!condition.parts.empty()) {
      for (const JsonCondition& part : condition.parts) {
        GRAPHDB_ASSIGN_OR_RETURN(const bool holds, Holds(part, node));
        if (condition.op == "!") return !holds;
        if (holds == (condition.op == "||")) return holds;
      }
      return condition.op == "&&";
    }
    if (condition.op.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Datum> value,
                               ValueOf(condition.operands[0], node, {.require_names = true}));
      return value.has_value();
    }
    const JsonPathOptions options = {.leaf_to_null = options_.leaf_to_null};
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Datum> a,
                             ValueOf(condition.operands[0], node, options));
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Datum> b,
                             ValueOf(condition.operands[1], node, options));
    if (!(a.has_value() && b.has_value()) && !options_.suppress_errors)
      return condition.op[0] == '!' || condition.op == "nin";
    return Compares(condition.op, a.value_or(Datum()), b.value_or(Datum()));
  }

  absl::StatusOr<bool> Compares(absl::string_view op, const Datum& a, const Datum& b) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context_, a));
    if (b.is_string()) GRAPHDB_RETURN_IF_ERROR(CountVisit(context_, b));
    if (op != "=~") return JsonCompares(context_, op, a, b);
    for (const Datum& item : ItemsOf(a)) {
      if (!b.is_string() || item.is_null() || item.depth() > 0) continue;
      GRAPHDB_RETURN_IF_ERROR(CountVisit(context_, b));
      GRAPHDB_ASSIGN_OR_RETURN(const bool matches,
                               MatchesRegex(PlainText(item), b.string(), context_));
      if (matches) return true;
    }
    return false;
  }

  EvalContext& context_;
  const JsonNode& root_;
  const JsonPath& path_;
  const JsonPathOptions options_;
  size_t depth_;  // of the calls of Visit, with those of the paths around a filter
  DatumList values_;
  std::vector<const JsonNode*> nodes_;  // for a function
  bool missing_ = false;
};

}  // namespace

absl::StatusOr<Datum> TakeJson(EvalContext& context, absl::string_view call,
                               absl::string_view& text, absl::string_view path,
                               const Datum& options) {
  const bool selects = !absl::StripAsciiWhitespace(path).empty();
  GRAPHDB_ASSIGN_OR_RETURN(const JsonNode root, TakeJsonNode(context, call, text, selects));
  if (!selects) return root.value;
  GRAPHDB_ASSIGN_OR_RETURN(const JsonPathOptions chosen, JsonPathOptionsOf(call, options));
  GRAPHDB_ASSIGN_OR_RETURN(const JsonPath parsed, ParseJsonPath(context, call, path));
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Datum> value,
                           JsonSelector(context, root, parsed, chosen).Select(root));
  if (value.has_value() || chosen.suppress_errors) return value.value_or(Datum());
  return InvalidArgument(
      call, "the JSON has nothing at the path; add the option SUPPRESS_EXCEPTIONS to get null");
}

}  // namespace graphdb::cypher::library
// NOLINTEND(misc-no-recursion)
