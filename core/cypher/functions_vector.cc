// The similarity of two vectors, as a score from 0 to 1.
#include <algorithm>
#include <cmath>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/arguments.h"
#include "core/cypher/function_tables.h"

namespace graphdb::cypher {
namespace {

using Result = absl::StatusOr<Datum>;

struct Sums {
  double product = 0;
  double left = 0;  // of squares, as the next two
  double right = 0;
  double difference = 0;
};

absl::StatusOr<Sums> SumsOf(absl::string_view call, const DatumList& a, const DatumList& b) {
  if (a.size() != b.size() || a.empty()) {
    return InvalidArgument(call,
                           absl::StrCat("the vectors must have the same number of dimensions, "
                                        "at least 1, but have ",
                                        a.size(), " and ", b.size()));
  }
  Sums sums;
  for (size_t i = 0; i < a.size(); ++i) {
    const double x = a[i].number();
    const double y = b[i].number();
    sums.product += x * y;
    sums.left += x * x;
    sums.right += y * y;
    sums.difference += (x - y) * (x - y);
  }
  if (!std::isfinite(sums.left + sums.right))
    return InvalidArgument(call, "a vector must be finite");
  return sums;
}

Result Cosine(EvalContext&, const Datum* args, size_t) {
  constexpr absl::string_view kName = "vector.similarity.cosine";
  GRAPHDB_ASSIGN_OR_RETURN(const Sums sums, SumsOf(kName, args[0].list(), args[1].list()));
  if (sums.left == 0 || sums.right == 0)
    return InvalidArgument(kName, "a vector cannot have the length 0");
  // One root is exact for parallel vectors, but the product under it may leave the range.
  const double squares = sums.left * sums.right;
  const double cosine =
      sums.product /
      (std::isnormal(squares) ? std::sqrt(squares) : std::sqrt(sums.left) * std::sqrt(sums.right));
  return Datum::Float(std::clamp((1 + cosine) / 2, 0.0, 1.0));
}

Result Euclidean(EvalContext&, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Sums sums,
                           SumsOf("vector.similarity.euclidean", args[0].list(), args[1].list()));
  return Datum::Float(1 / (1 + sums.difference));
}

constexpr FunctionSpec kSpecs[] = {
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

absl::Span<const FunctionSpec> VectorFunctions() { return kSpecs; }

}  // namespace graphdb::cypher
