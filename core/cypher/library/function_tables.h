// The parts of the table of functions (builtin_functions.h).
#pragma once

#include "absl/types/span.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher {

// functions_*.cc
absl::Span<const FunctionSpec> GraphFunctions();
absl::Span<const FunctionSpec> ListFunctions();
absl::Span<const FunctionSpec> StringFunctions();
absl::Span<const FunctionSpec> MathFunctions();
absl::Span<const FunctionSpec> TemporalFunctions();
absl::Span<const FunctionSpec> SpatialFunctions();
absl::Span<const FunctionSpec> SyntaxFunctions();
absl::Span<const FunctionSpec> VectorFunctions();
absl::Span<const FunctionSpec> CollFunctions();
absl::Span<const FunctionSpec> GqlFunctions();
absl::Span<const FunctionSpec> FormatFunctions();

// library/apoc_*.cc
absl::Span<const FunctionSpec> ApocAggFunctions();
absl::Span<const FunctionSpec> ApocCollFunctions();
absl::Span<const FunctionSpec> ApocMapFunctions();
absl::Span<const FunctionSpec> ApocTextFunctions();
absl::Span<const FunctionSpec> ApocSimilarityFunctions();
absl::Span<const FunctionSpec> ApocConvertFunctions();
absl::Span<const FunctionSpec> ApocDateFunctions();
absl::Span<const FunctionSpec> ApocElementFunctions();
absl::Span<const FunctionSpec> ApocUtilFunctions();

}  // namespace graphdb::cypher
