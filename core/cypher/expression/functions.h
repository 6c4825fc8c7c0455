// What a function is, how it is called, and what its body may use. The functions themselves are in
// library/builtin_functions.h.
//
// Pure; thread-safe.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/cypher/api/execution_host.h"
#include "core/cypher/api/visits.h"
#include "core/cypher/expression/signature.h"
#include "core/cypher/value/datum.h"
#include "core/cypher/value/limits.h"
#include "core/env/random.h"

namespace graphdb::image {
struct GraphImage;
}

namespace graphdb::cypher {

class ListIndexes;
class RememberedValues;
struct RegexCache;

// What evaluation may use beside the row.
struct EvalContext {
  const DatumMap* parameters = nullptr;
  const Limits* limits = nullptr;
  Random* random = nullptr;
  uint64_t work = 0;  // that CountWork has counted; set back once per batch
  // Above it the evaluation is postponed as by NeedsFetch, so that it can move to a worker.
  uint64_t work_allowed = UINT64_MAX;
  bool postponed = false;
  // All work so far, including one for each evaluated part of an expression. `interrupt` is called
  // when it reaches `interrupt_at`, and raises that. Once it has failed, it fails every time.
  uint64_t spent = 0;
  uint64_t interrupt_at = UINT64_MAX;
  absl::Status (*interrupt)(void* owner) = nullptr;
  // If set, it answers for the nodes that are not fetched.
  const image::GraphImage* image = nullptr;
  Visits* visits = nullptr;  // as in ExecuteOptions
  // Records that were asked for something nobody has fetched yet. Null if records are shared with
  // other threads, so that none may be fetched.
  std::vector<NodeRef>* wanted = nullptr;
  // The record of a node of which only the id is known.
  NodeRef (*unfetched)(void* owner, ElementId id) = nullptr;
  // Is told that the values under construction take `bytes`. An error ends the evaluation.
  absl::Status (*hold)(void* owner, size_t bytes) = nullptr;
  // Is told that `list_indexes` and `remembered` grow or shrink, and may refuse the former. The
  // owner may drop both whenever memory is reserved.
  bool (*resize_caches)(void* owner, int64_t bytes) = nullptr;
  void* owner = nullptr;
  // The bytes of the new values of one row that no operator has charged yet, and how many of them
  // `hold` has allowed.
  size_t building = 0;
  size_t building_held = 0;
  int64_t unix_ms = 0;                     // the present, for the whole statement
  std::map<int, const Datum*> outer_rows;  // of the subqueries that are running, by Query::number
  std::shared_ptr<RegexCache> regexes;
  std::shared_ptr<ListIndexes> list_indexes;
  std::shared_ptr<RememberedValues> remembered;
  bool writes = false;
  // If not 0, no record of an element changes while it has the same value.
  uint64_t evaluation = 0;
  const Datum* case_subject = nullptr;  // of the innermost ExprKind::kExtendedCase
  uint64_t virtual_elements = 0;        // made so far; their ids count down from -1
  int64_t transaction_unix_ms = 0;
  ExecutionHost* host = nullptr;  // null: the time stands at `unix_ms`
};

inline int64_t RealUnixMs(const EvalContext& context) {
  return context.unix_ms + (context.host != nullptr ? context.host->MillisecondsSinceStart() : 0);
}

inline void Warn(const EvalContext& context, Notification notification) {
  if (context.host != nullptr) context.host->Notify(std::move(notification));
}

// 64 random bits.
absl::StatusOr<uint64_t> Draw(EvalContext& context);

// Counts `items` of work, each about as much as copying an item of a list. This is where a
// statement leaves the event loop, lets others have its worker, and learns that it has been
// stopped. A loop that may take long must therefore call it as it goes, and return its error.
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

// labels(value).
absl::StatusOr<Datum> LabelsOf(EvalContext& context, const Datum& value);
// The start or end node of a relationship. It may be virtual, or not fetched yet.
Datum EndOf(EvalContext& context, const RelationshipRecord& record, bool start);
// The labels or types that a string names, or a list of strings and of such lists.
absl::StatusOr<std::vector<std::string>> DynamicNames(const Datum& value);
// keys(value).
absl::StatusOr<Datum> AllKeys(EvalContext& context, const Datum& value);
// properties(value).
absl::StatusOr<Datum> AllProperties(EvalContext& context, const Datum& value);

// Says that `node` is not fetched: it is added to `wanted`, and the caller
// fetches all of those at once and evaluates again.
absl::Status NeedsFetch(EvalContext& context, const NodeRef& node);
// Likewise for a caller that can also use NodeRecord::stored.
absl::Status NeedsRecord(EvalContext& context, const NodeRef& node);
// The status of an evaluation that is to be repeated on a worker.
absl::Status Postponed();
bool IsNeedsFetch(const absl::Status& status);
// The number of a node that is not fetched in EvalContext::image, which counts as a visit of the
// node. Unset without an image.
std::optional<uint32_t> NumberInImage(const EvalContext& context, const NodeRecord& node);

using FunctionBody = absl::StatusOr<Datum> (*)(EvalContext& context, const Datum* args,
                                               size_t count);

enum class FunctionKind : uint8_t { kScalar, kAggregate };

enum class ClockUse : uint8_t {
  kNever,
  kAlways,
  kByDefault,  // without its optional arguments, or if the last one is a map with a time zone
};

// Flags for a row of the table.
enum FunctionTrait : uint16_t {
  kOnShards = 1 << 0,    // every release has it, and it needs neither the clock nor time zones
  kRandom = 1 << 1,      // it may differ from call to call
  kTakesNull = 1 << 2,   // its body is called with null, which otherwise gives null
  kShares = 1 << 3,      // its value is an argument or a part of one, so nothing is copied
  kFirstValue = 1 << 4,  // its value is the first that is not null of any number of arguments
  kReadsClock = 1 << 5,
  kClockByDefault = 1 << 6,
  kLateTypes = 1 << 7,      // an argument of the wrong kind is an error only when it is evaluated
  kUnlisted = 1 << 8,       // the parser or a procedure calls it, and it is not documented
  kMakesElements = 1 << 9,  // that are not in the graph
  kGuards = 1 << 10,    // it fails on purpose, so it sees only rows that all other conditions pass
  kSearches = 1 << 15,  // it looks a value up in its first argument, as IN does
};

struct FunctionSpec {
  constexpr FunctionSpec(absl::string_view group, absl::string_view text, absl::string_view about,
                         FunctionBody code, unsigned traits = 0)
      : signature(text),
        name(signature.name),
        category(group),
        description(about),
        result(signature_internal::KindsOf(signature.result)),
        body(code),
        random((traits & (kRandom | kMakesElements)) != 0),
        takes_null((traits & kTakesNull) != 0),
        first_value((traits & kFirstValue) != 0),
        shares((traits & kShares) != 0),
        on_shards((traits & kOnShards) != 0),
        late_types((traits & kLateTypes) != 0),
        unlisted((traits & kUnlisted) != 0),
        makes_elements((traits & kMakesElements) != 0),
        guards((traits & kGuards) != 0),
        searches((traits & kSearches) != 0),
        clock((traits & kReadsClock) != 0       ? ClockUse::kAlways
              : (traits & kClockByDefault) != 0 ? ClockUse::kByDefault
                                                : ClockUse::kNever) {}

  Signature signature;
  absl::string_view name;
  absl::string_view category;
  absl::string_view description;
  StaticType result;
  FunctionBody body;  // null if it aggregates, has an expansion or has a syntax of its own
  bool random;
  bool takes_null;
  bool first_value;
  bool shares;
  bool on_shards;
  bool late_types;
  bool unlisted;
  bool makes_elements;
  bool guards;
  bool searches;
  ClockUse clock;
  FunctionKind kind = FunctionKind::kScalar;
  bool binds = false;  // see Bound
  // If set, the parser replaces a call by this expression, in which $0 is the list of arguments.
  absl::string_view expansion = {};
  absl::string_view same_as = {};  // if set, FindFunction gives the function of this name instead
};

// A function whose body receives every argument of the signature, as BindArguments leaves them.
// The result is null if that returns false, and is checked against the limits otherwise.
constexpr FunctionSpec Bound(absl::string_view category, absl::string_view signature,
                             absl::string_view description, FunctionBody body,
                             unsigned traits = 0) {
  FunctionSpec spec(category, signature, description, body, traits | kTakesNull);
  spec.binds = true;
  return spec;
}

absl::StatusOr<Datum> CallFunction(const FunctionSpec& spec, EvalContext& context,
                                   const Datum* args, size_t count);

// The error of a function for an argument of the wrong kind.
absl::Status BadArgument(absl::string_view function, const Datum& got);

// A SyntaxError without a position, unless a call may have so many arguments.
absl::Status CheckArgumentCount(const Signature& signature, size_t count, bool any_more = false);

}  // namespace graphdb::cypher
