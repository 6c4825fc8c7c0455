// The functions that Cypher 25 takes from GQL, most of which are other names, and string.*.
#include <string>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cypher/expression/text_search.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/text_chunks.h"
#include "core/cypher/library/texts.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

Result Cardinality(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_list()) return Count(args[0].list().size());
  if (args[0].is_map()) return Count(args[0].map().size());
  if (args[0].is_path()) return Count(2 * args[0].path().relationships.size() + 1);
  return BadArgument("cardinality()", args[0]);
}

Result StringJoin(EvalContext& context, const Datum* args, size_t) {
  DatumList items = args[0].list();
  std::erase_if(items, [](const Datum& item) { return item.is_null(); });
  return JoinTexts(context, items, args[1].string());
}

Result StringIndexOf(EvalContext& context, const Datum* args, size_t) {
  const absl::string_view text = args[0].string();
  const size_t at = args[1].string().empty() ? 0 : FindText(text, args[1].string());
  if (at == absl::string_view::npos) return Datum::Integer(-1);
  GRAPHDB_ASSIGN_OR_RETURN(const size_t before, CountCodePoints(context, text.substr(0, at)));
  return Count(before);
}

Result StringRegexReplace(EvalContext& context, const Datum* args, size_t) {
  return ReplaceMatches(context, "string.regexReplace", args);
}

constexpr FunctionSpec OtherName(absl::string_view category, absl::string_view signature,
                                 absl::string_view same_as, absl::string_view description) {
  FunctionSpec spec(category, signature, description, nullptr);
  spec.same_as = same_as;
  if (signature_internal::IsAt(category, 0, "Aggregating")) spec.kind = FunctionKind::kAggregate;
  return spec;
}

constexpr FunctionSpec kGqlFunctions[] = {
    {"Scalar", "cardinality(input :: MAP | LIST<ANY> | PATH) :: INTEGER",
     "The number of entries of a map, of items of a list, or of elements of a path.", Cardinality},
    {"Predicate", "allReduce(accumulator :: ANY, variable :: ANY, predicate :: ANY) :: BOOLEAN",
     "allReduce(sum = 0, x IN list | sum + x, sum < 9) tells whether the predicate holds after "
     "each step.",
     nullptr},
    {"Predicate", "property_exists(element :: NODE | RELATIONSHIP, key :: ANY) :: BOOLEAN",
     "property_exists(n, name) tells whether n.name is not null.", nullptr},
    Bound("String", "string.indexOf(input :: STRING, value :: STRING) :: INTEGER",
          "The first position at which a string occurs, or -1.", StringIndexOf),
    Bound("String", "string.join(input :: LIST<STRING | NULL>, delimiter :: STRING) :: STRING",
          "Joins the items that are not null, with a delimiter between them.", StringJoin),
    Bound(
        "String",
        "string.regexReplace(original :: STRING, regex :: STRING, replacement :: STRING) :: STRING",
        "Replaces each match. $0 stands for the match, and $1, $2 and so on for its groups.",
        StringRegexReplace),
    OtherName("Numeric", "ceiling(input :: INTEGER | FLOAT) :: FLOAT", "ceil",
              "The same as ceil()."),
    OtherName("Logarithmic", "ln(input :: INTEGER | FLOAT) :: FLOAT", "log", "The same as log()."),
    OtherName("Scalar", "path_length(input :: PATH) :: INTEGER", "length", "The same as length()."),
    OtherName("Aggregating", "collect_list(input :: ANY) :: LIST<ANY>", "collect",
              "The same as collect()."),
    OtherName("Aggregating",
              "percentile_cont(input :: INTEGER | FLOAT, percentile :: FLOAT) :: ANY",
              "percentileCont", "The same as percentileCont()."),
    OtherName("Aggregating",
              "percentile_disc(input :: INTEGER | FLOAT, percentile :: FLOAT) :: ANY",
              "percentileDisc", "The same as percentileDisc()."),
    OtherName("Aggregating", "stdev_pop(input :: INTEGER | FLOAT) :: INTEGER | FLOAT", "stDevP",
              "The same as stDevP()."),
    OtherName("Aggregating", "stdev_samp(input :: INTEGER | FLOAT) :: INTEGER | FLOAT", "stDev",
              "The same as stDev()."),
    OtherName("Temporal", "duration_between(from :: ANY, to :: ANY) :: DURATION",
              "duration.between", "The same as duration.between()."),
    OtherName("Temporal", "local_datetime([input :: ANY], [pattern :: STRING]) :: LOCAL DATETIME",
              "localdatetime", "The same as localdatetime()."),
    OtherName("Temporal", "local_time([input :: ANY], [pattern :: STRING]) :: LOCAL TIME",
              "localtime", "The same as localtime()."),
    OtherName("Temporal", "zoned_datetime([input :: ANY], [pattern :: STRING]) :: ZONED DATETIME",
              "datetime", "The same as datetime()."),
    OtherName("Temporal", "zoned_time([input :: ANY], [pattern :: STRING]) :: ZONED TIME", "time",
              "The same as time()."),
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> GqlFunctions() { return library::kGqlFunctions; }

}  // namespace graphdb::cypher
