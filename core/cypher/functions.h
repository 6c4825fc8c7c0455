// The table of functions: names, arities, kinds of arguments, and bodies.
//
// A new scalar function is a row of the table in functions.cc or one of its
// siblings; an aggregating one is a row here and an Aggregator.
//
// Pure; thread-safe.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/cypher/datum.h"
#include "core/cypher/limits.h"
#include "core/cypher/static_type.h"
#include "core/env/random.h"

namespace graphdb::image {
struct GraphImage;
}

namespace graphdb::cypher {

struct RegexCache;

// What evaluation may use beside the row.
struct EvalContext {
  const DatumMap* parameters = nullptr;
  const Limits* limits = nullptr;
  Random* random = nullptr;
  uint64_t work = 0;  // see Limits::expression_work_max; set back once per batch
  // Above it the evaluation is postponed as by NeedsFetch, so that it can move to a worker.
  uint64_t work_allowed = UINT64_MAX;
  bool postponed = false;
  // If set, it answers for the nodes that are not fetched.
  const image::GraphImage* image = nullptr;
  // Records that were asked for something nobody has fetched yet. Null if records are shared with
  // other threads, so that none may be fetched.
  std::vector<NodeRef>* wanted = nullptr;
  // The record of a node of which only the id is known.
  NodeRef (*unfetched)(void* owner, ElementId id) = nullptr;
  // Is told that the values under construction take `bytes`. An error ends the evaluation.
  absl::Status (*hold)(void* owner, size_t bytes) = nullptr;
  void* owner = nullptr;
  // The bytes of the new values of one row that no operator has charged yet, and how many of them
  // `hold` has allowed.
  size_t building = 0;
  size_t building_held = 0;
  int64_t unix_ms = 0;                     // the present, for the whole statement
  std::map<int, const Datum*> outer_rows;  // of the subqueries that are running, by Query::number
  std::shared_ptr<RegexCache> regexes;
};

// Counts `items` of work; LimitExceeded above expression_work_max.
absl::Status CountWork(EvalContext& context, uint64_t items);
// Counts a value that is copied or read to its end: its items, or its text, a
// byte of which is a fraction of an item.
absl::Status CountCopy(EvalContext& context, const Datum& value);
// Counts a comparison. Texts, lists and maps are compared part by part: `value`,
// `times` over, with all of `other` at most.
absl::Status CountComparison(EvalContext& context, const Datum& value, size_t times,
                             const Datum& other);
// What a text, list or map takes apart from its content, and what a map takes for each entry.
inline constexpr size_t kValueOverheadBytes = 48;
inline constexpr size_t kMapEntryBytes = 96;
// Counts memory that a new value takes or is about to take. Evaluate gives back what its result
// does not keep.
absl::Status Reserve(EvalContext& context, size_t bytes);
// The value of a property, copied and counted.
absl::StatusOr<Datum> CopyOf(EvalContext& context, const graph::Value& property);

// properties(value).
absl::StatusOr<Datum> AllProperties(EvalContext& context, const Datum& value);

// Says that `node` is not fetched: it is added to `wanted`, and the caller
// fetches all of those at once and evaluates again.
absl::Status NeedsFetch(EvalContext& context, const NodeRef& node);
// Likewise for a caller that can also use NodeRecord::stored.
absl::Status NeedsRecord(EvalContext& context, const NodeRef& node);
bool IsNeedsFetch(const absl::Status& status);
// The number of a node that is not fetched in EvalContext::image. Unset without an image.
std::optional<uint32_t> NumberInImage(const EvalContext& context, const NodeRecord& node);

using FunctionBody = absl::StatusOr<Datum> (*)(EvalContext& context, const Datum* args,
                                               size_t count);

enum class FunctionKind : uint8_t { kScalar, kAggregate };

enum class ClockUse : uint8_t {
  kNever,
  kAlways,
  kByDefault,  // without its optional arguments, or if the last one is a map with a time zone
};

struct FunctionSpec {
  absl::string_view name;  // lower case
  int args_min = 0;
  int args_max = 0;
  KindMask first = kAnyBits;  // kinds of the first argument
  KindMask others = kAnyBits;
  StaticType result;
  FunctionBody body = nullptr;  // of a scalar function
  FunctionKind kind = FunctionKind::kScalar;
  bool random = false;       // may differ from call to call
  bool takes_null = false;   // else null in any argument gives null
  bool first_value = false;  // its value is that of the first argument that isn't null
  bool shares = false;       // its value is an argument or a part of one: nothing is copied
  bool on_shards = true;     // false: it needs the clock or the time zones, or older nodes lack it
  bool internal = false;     // only built-in procedures may call it
  ClockUse clock = ClockUse::kNever;
};

constexpr FunctionSpec TakesNull(FunctionSpec spec) {
  spec.takes_null = true;
  return spec;
}

// The error of a function for an argument of the wrong kind.
absl::Status BadArgument(absl::string_view function, const Datum& got);

// Index in the table, or -1; the case of letters doesn't matter.
int FindFunction(absl::string_view name);
const FunctionSpec& FunctionAt(int index);
int FunctionCount();

// The parts of the table (functions_*.cc).
absl::Span<const FunctionSpec> GraphFunctions();
absl::Span<const FunctionSpec> ListFunctions();
absl::Span<const FunctionSpec> StringFunctions();
absl::Span<const FunctionSpec> MathFunctions();
absl::Span<const FunctionSpec> TemporalFunctions();
absl::Span<const FunctionSpec> SpatialFunctions();
absl::Span<const FunctionSpec> ProcedureFunctions();

}  // namespace graphdb::cypher
