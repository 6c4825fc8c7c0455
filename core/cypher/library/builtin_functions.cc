#include "core/cypher/library/builtin_functions.h"

#include "absl/strings/match.h"
#include "core/base/status_macros.h"
#include "core/cypher/library/function_tables.h"

namespace graphdb::cypher {
namespace {

constexpr FunctionSpec Aggregate(absl::string_view signature, absl::string_view description) {
  FunctionSpec spec("Aggregating", signature, description, nullptr, kOnShards);
  spec.kind = FunctionKind::kAggregate;
  return spec;
}

constexpr FunctionSpec kAggregates[] = {
    Aggregate("count(input :: ANY) :: INTEGER",
              "The number of values that are not null. count(*) counts rows."),
    Aggregate("sum(input :: ANY) :: ANY", "The sum of numbers or durations."),
    Aggregate("avg(input :: ANY) :: ANY", "The mean of numbers or durations."),
    Aggregate("min(input :: ANY) :: ANY", "The least value."),
    Aggregate("max(input :: ANY) :: ANY", "The greatest value."),
    Aggregate("collect(input :: ANY) :: LIST<ANY>", "A list of the values that are not null."),
    Aggregate("stDev(input :: INTEGER | FLOAT) :: INTEGER | FLOAT",
              "The standard deviation of a sample."),
    Aggregate("stDevP(input :: INTEGER | FLOAT) :: INTEGER | FLOAT",
              "The standard deviation of a population."),
    Aggregate("percentileCont(input :: INTEGER | FLOAT, percentile :: FLOAT) :: ANY",
              "A percentile between 0.0 and 1.0, interpolated between two values."),
    Aggregate("percentileDisc(input :: INTEGER | FLOAT, percentile :: FLOAT) :: ANY",
              "The value that is nearest to a percentile between 0.0 and 1.0."),
};

absl::Span<const FunctionSpec> Aggregates() { return kAggregates; }

using Part = absl::Span<const FunctionSpec> (*)();
constexpr Part kParts[] = {
    Aggregates,           GraphFunctions,    ListFunctions,        StringFunctions,
    MathFunctions,        TemporalFunctions, SpatialFunctions,     SyntaxFunctions,
    VectorFunctions,      CollFunctions,     GqlFunctions,         FormatFunctions,
    ApocCollFunctions,    ApocMapFunctions,  ApocTextFunctions,    ApocSimilarityFunctions,
    ApocConvertFunctions, ApocDateFunctions, ApocElementFunctions, ApocUtilFunctions,
    ApocAggFunctions};

}  // namespace

std::vector<const FunctionSpec*> BuiltinFunctions() {
  std::vector<const FunctionSpec*> all;
  for (const Part part : kParts) {
    for (const FunctionSpec& spec : part()) all.push_back(&spec);
  }
  return all;
}

const FunctionSpec* FindFunction(absl::string_view name) {
  for (const Part part : kParts) {
    for (const FunctionSpec& spec : part()) {
      if (!absl::EqualsIgnoreCase(spec.name, name)) continue;
      return spec.same_as.empty() ? &spec : FindFunction(spec.same_as);
    }
  }
  return nullptr;
}

absl::StatusOr<absl::string_view> FunctionExpansion(absl::string_view name, size_t arguments) {
  // Only library functions have one, and all of these have a namespace.
  const FunctionSpec* const spec = absl::StrContains(name, '.') ? FindFunction(name) : nullptr;
  if (spec == nullptr || spec->expansion.empty()) return absl::string_view();
  GRAPHDB_RETURN_IF_ERROR(CheckArgumentCount(spec->signature, arguments));
  return spec->expansion;
}

}  // namespace graphdb::cypher
