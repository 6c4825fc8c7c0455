// The clauses from which statements of the workload `phantoms` are composed, each with its
// meaning on the model. The reads cover every way in which a statement depends on the absence of
// an element, and the writes cover every way to make one appear or disappear.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>

#include "absl/types/span.h"
#include "sim/workload/phantom_statements.h"

namespace graphdb::sim {

inline constexpr int64_t kPoles = 4;
inline constexpr int64_t kValues = 4;  // properties and weights are in [0, kValues)

// The comments give the placeholders in the text of a clause. <A>, <B>, <R>, <S>, <Receipt> and
// <x> stand for names that are unique to the workload.
struct ClauseArguments {
  int64_t number = 0;  // <N>: the tag of a node that the statement creates
  char label = 'A';    // <L>
  char type = 'R';     // <T>
  int64_t p = 0;       // <P>: the id of the pole with this tag
  int64_t q = 0;       // <Q>: likewise
  int64_t v = 0;       // <V>: an integer or an equal float
  int64_t u = 0;       // <U>: likewise; <W>: an integer; <Y>: a long string that ends with it
};

struct ReadClause {
  const char* text;  // ends with `WITH expression`, whose value is a list of integers
  Seen (*run)(const PhantomGraph& graph, const ClauseArguments& arguments);
};

struct WriteClause {
  const char* text;
  void (*run)(PhantomGraph* graph, const ClauseArguments& arguments);
};

absl::Span<const ReadClause> ReadClauses();
// They begin at a pole and scan nothing. Each depends on little besides one kind of read.
absl::Span<const ReadClause> NeighborhoodClauses();
absl::Span<const WriteClause> WriteClauses();
const ReadClause& CountReceipts();
// Together they read everything that the model holds.
absl::Span<const ReadClause> DumpClauses();

}  // namespace graphdb::sim
