// The functions that stand for a piece of syntax, and those that have a syntax of their own.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/text_chunks.h"
#include "core/cypher/library/unicode_text.h"
#include "core/cypher/value/error.h"
#include "core/cypher/value/value_type.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

// Sorted.
absl::StatusOr<std::vector<std::string>> LabelsOrType(EvalContext& context, const Datum& element) {
  if (element.is_relationship()) return std::vector{element.relationship()->relationship.type};
  GRAPHDB_ASSIGN_OR_RETURN(const Datum labels, LabelsOf(context, element));
  return DynamicNames(labels);
}

template <bool kAll>
Result HasLabels(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> wanted, DynamicNames(args[1]));
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> own, LabelsOrType(context, args[0]));
  const auto has = [&own](const std::string& name) {
    return std::binary_search(own.begin(), own.end(), name);
  };
  return Datum::Boolean(kAll ? std::all_of(wanted.begin(), wanted.end(), has)
                             : std::any_of(wanted.begin(), wanted.end(), has));
}

Result HasSomeLabel(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> own, LabelsOrType(context, args[0]));
  return Datum::Boolean(!own.empty());
}

Result Concatenate(EvalContext& context, const Datum* args, size_t) {
  if (args[0].kind() == args[1].kind() && (args[0].is_string() || args[0].is_list())) {
    return Arithmetic(Op::kAdd, args[0], args[1], context);
  }
  return RuntimeError(
      "TypeError", "InvalidArgumentType",
      absl::StrCat("'||' joins two strings or two lists, not ", WithArticle(args[0].kind()),
                   " and ", WithArticle(args[1].kind())));
}

Result IsNormalized(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_string()) return Datum();
  bool normalized = true;
  GRAPHDB_RETURN_IF_ERROR(ForEachChunk(context, args[0].string(), [&](absl::string_view chunk) {
    normalized = normalized && NormalizeText(chunk, args[1].string()) == chunk;
    return absl::OkStatus();
  }));
  return Datum::Boolean(normalized);
}

Result TypeName(EvalContext&, const Datum* args, size_t) {
  return Datum::String(ValueType::Of(args[0]).Text());
}

constexpr FunctionSpec kSyntaxFunctions[] = {
    Bound("Scalar", "valueType(input :: ANY) :: STRING",
          "The most precise type of a value, such as INTEGER NOT NULL.", TypeName),
    Bound("", "graphdb.hasAllLabels(element :: NODE | RELATIONSHIP, names :: ANY) :: BOOLEAN", "",
          HasLabels<true>, kUnlisted),
    Bound("", "graphdb.hasAnyLabel(element :: NODE | RELATIONSHIP, names :: ANY) :: BOOLEAN", "",
          HasLabels<false>, kUnlisted),
    Bound("", "graphdb.hasSomeLabel(element :: NODE | RELATIONSHIP) :: BOOLEAN", "", HasSomeLabel,
          kUnlisted),
    Bound("", "graphdb.isNormalized(input :: ANY, form :: STRING) :: BOOLEAN", "", IsNormalized,
          kUnlisted),
    {"", "graphdb.concatenate(left :: ANY, right :: ANY) :: STRING | LIST<ANY>", "", Concatenate,
     kUnlisted},
    {"Predicate", "all(variable :: ANY, list :: LIST<ANY>) :: BOOLEAN",
     "all(x IN list WHERE predicate) tells whether the predicate holds for all items.", nullptr},
    {"Predicate", "any(variable :: ANY, list :: LIST<ANY>) :: BOOLEAN",
     "any(x IN list WHERE predicate) tells whether the predicate holds for some item.", nullptr},
    {"Predicate", "none(variable :: ANY, list :: LIST<ANY>) :: BOOLEAN",
     "none(x IN list WHERE predicate) tells whether the predicate holds for no item.", nullptr},
    {"Predicate", "single(variable :: ANY, list :: LIST<ANY>) :: BOOLEAN",
     "single(x IN list WHERE predicate) tells whether the predicate holds for exactly one item.",
     nullptr},
    {"List", "reduce(accumulator :: ANY, variable :: ANY) :: ANY",
     "reduce(sum = 0, x IN list | sum + x) folds a list into one value.", nullptr},
    {"Scalar", "file() :: STRING", "The path or web address of the file that LOAD CSV is reading.",
     nullptr},
    {"Scalar", "linenumber() :: INTEGER", "The number of the line that LOAD CSV has read.",
     nullptr},
};

}  // namespace

absl::Span<const FunctionSpec> SyntaxFunctions() { return kSyntaxFunctions; }

}  // namespace graphdb::cypher
