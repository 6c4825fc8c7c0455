// The similarity of two vectors, as a score from 0 to 1.
#include <array>
#include <cmath>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/function_tables.h"
#include "core/graph/vector.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

using Vectors = std::array<graph::Vector, 2>;

absl::StatusOr<Vectors> VectorsOf(absl::string_view call, const Datum* args) {
  Vectors vectors = {args[0].numbers(), args[1].numbers()};
  const auto& [a, b] = vectors;
  if (a.size() != b.size() || a.empty()) {
    return InvalidArgument(call,
                           absl::StrCat("the vectors must have the same number of dimensions, "
                                        "at least 1, but have ",
                                        a.size(), " and ", b.size()));
  }
  if (!std::isfinite(graph::SquaredLength(a) + graph::SquaredLength(b)))
    return InvalidArgument(call, "a vector must be finite");
  return vectors;
}

Result Cosine(EvalContext&, const Datum* args, size_t) {
  constexpr absl::string_view kName = "vector.similarity.cosine";
  GRAPHDB_ASSIGN_OR_RETURN(const Vectors both, VectorsOf(kName, args));
  const std::optional<double> score = graph::CosineSimilarity(both[0], both[1]);
  if (!score.has_value()) return InvalidArgument(kName, "a vector cannot have the length 0");
  return Datum::Float(*score);
}

Result Euclidean(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Vectors both, VectorsOf("vector.similarity.euclidean", args));
  return Datum::Float(graph::EuclideanSimilarity(both[0], both[1]));
}

constexpr FunctionSpec kVectorFunctions[] = {
    Bound(
        "Vector",
        "vector.similarity.cosine(a :: LIST<INTEGER | FLOAT>, b :: LIST<INTEGER | FLOAT>) :: FLOAT",
        "(1 + c) / 2, where c is the cosine of the angle between two vectors.", Cosine),
    Bound("Vector",
          "vector.similarity.euclidean(a :: LIST<INTEGER | FLOAT>, b :: LIST<INTEGER | FLOAT>) :: "
          "FLOAT",
          "1 / (1 + d * d), where d is the distance between two vectors.", Euclidean),
};

}  // namespace

absl::Span<const FunctionSpec> VectorFunctions() { return kVectorFunctions; }

}  // namespace graphdb::cypher
