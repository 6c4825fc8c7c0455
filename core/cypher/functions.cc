#include "core/cypher/functions.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/cypher/error.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {
namespace {

constexpr FunctionSpec Aggregate(absl::string_view name, int args, StaticType result) {
  FunctionSpec spec;
  spec.name = name;
  spec.args_min = args;
  spec.args_max = args;
  spec.result = result;
  spec.kind = FunctionKind::kAggregate;
  return spec;
}

constexpr FunctionSpec kAggregates[] = {
    Aggregate("count", 1, TypeOf(kIntegerBit)),
    Aggregate("sum", 1, TypeOf(kAnyBits)),
    Aggregate("avg", 1, TypeOf(kAnyBits)),
    Aggregate("min", 1, TypeOf(kAnyBits)),
    Aggregate("max", 1, TypeOf(kAnyBits)),
    Aggregate("collect", 1, ListOf(kAnyBits)),
    Aggregate("stdev", 1, TypeOf(kNumberBits)),
    Aggregate("stdevp", 1, TypeOf(kNumberBits)),
    Aggregate("percentilecont", 2, TypeOf(kAnyBits)),
    Aggregate("percentiledisc", 2, TypeOf(kAnyBits)),
};

constexpr int kParts = 8;

absl::Span<const FunctionSpec> Part(int i) {
  switch (i) {
    case 0:
      return kAggregates;
    case 1:
      return GraphFunctions();
    case 2:
      return ListFunctions();
    case 3:
      return StringFunctions();
    case 4:
      return MathFunctions();
    case 5:
      return TemporalFunctions();
    case 6:
      return SpatialFunctions();
    default:
      return ProcedureFunctions();
  }
}

}  // namespace

absl::Status BadArgument(absl::string_view function, const Datum& got) {
  return RuntimeError("TypeError", "InvalidArgumentValue",
                      absl::StrCat(function, " can't take ", WithArticle(got.kind())));
}

int FindFunction(absl::string_view name) {
  int index = 0;
  for (int part = 0; part < kParts; ++part) {
    for (const FunctionSpec& spec : Part(part)) {
      if (absl::EqualsIgnoreCase(spec.name, name)) return index;
      ++index;
    }
  }
  return -1;
}

const FunctionSpec& FunctionAt(int index) {
  auto left = static_cast<size_t>(index);
  for (int part = 0; part < kParts; ++part) {
    const absl::Span<const FunctionSpec> specs = Part(part);
    if (left < specs.size()) return specs[left];
    left -= specs.size();
  }
  GRAPHDB_CHECK(false) << "no function " << index;
  __builtin_unreachable();
}

int FunctionCount() {
  size_t count = 0;
  for (int part = 0; part < kParts; ++part) count += Part(part).size();
  return static_cast<int>(count);
}

absl::Status CountWork(EvalContext& context, uint64_t items) {
  context.work += items;
  if (context.work <= context.limits->expression_work_max) {
    if (context.work <= context.work_allowed) return absl::OkStatus();
    context.postponed = true;
    return absl::Status(absl::StatusCode::kDataLoss, "");  // as NeedsFetch
  }
  return LimitError("expression_work_max",
                    absl::StrCat("the expressions walk more list items than expression_work_max = ",
                                 context.limits->expression_work_max));
}

absl::Status CountCopy(EvalContext& context, const Datum& value) {
  constexpr size_t kBytesPerItem = 16;
  switch (value.kind()) {
    case Datum::Kind::kString:
      return CountWork(context, value.string().size() / kBytesPerItem);
    case Datum::Kind::kBytes:
      return CountWork(context, value.bytes().size() / kBytesPerItem);
    case Datum::Kind::kList:
      return CountWork(context, value.list().size());
    case Datum::Kind::kMap:
      return CountWork(context, value.map().size());
    default:
      return absl::OkStatus();
  }
}

absl::Status CountComparison(EvalContext& context, const Datum& value, size_t times,
                             const Datum& other) {
  constexpr size_t kItemBytes = 128;  // a name is less, and costs nothing more
  if (!value.is_string() && value.depth() == 0) return absl::OkStatus();
  return CountWork(context, std::min(value.MemoryBytes() / kItemBytes * times,
                                     other.MemoryBytes() / kItemBytes));
}

absl::Status Reserve(EvalContext& context, size_t bytes) {
  constexpr size_t kUnreportedBytesMax = 16u << 10;
  context.building += bytes;
  if (context.building <= context.building_held + kUnreportedBytesMax || context.hold == nullptr) {
    return absl::OkStatus();
  }
  GRAPHDB_RETURN_IF_ERROR(context.hold(context.owner, context.building));
  context.building_held = context.building;
  return absl::OkStatus();
}

absl::StatusOr<Datum> CopyOf(EvalContext& context, const graph::Value& property) {
  Datum copy = FromGraphValue(property);
  // All of it is new; the items of a copied list are shared.
  const size_t bytes = copy.MemoryBytes();
  if (bytes == 0) return copy;
  GRAPHDB_RETURN_IF_ERROR(CountWork(context, bytes / sizeof(Datum)));
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, bytes));
  return copy;
}

absl::Status NeedsFetch(EvalContext& context, const NodeRef& node) {
  if (context.wanted != nullptr) node->wanted_whole = true;
  return NeedsRecord(context, node);
}

absl::Status NeedsRecord(EvalContext& context, const NodeRef& node) {
  if (context.wanted != nullptr) context.wanted->push_back(node);
  return absl::Status(absl::StatusCode::kDataLoss, "");  // without text nothing is allocated
}

std::optional<uint32_t> NumberInImage(const EvalContext& context, const NodeRecord& node) {
  if (context.image == nullptr || node.fetched) return std::nullopt;
  const image::Number number =
      node.number != image::kNoNumber ? node.number : context.image->Find(node.node.id);
  return number == image::kNoNumber ? std::nullopt : std::optional(number);
}

bool IsNeedsFetch(const absl::Status& status) {
  return status.code() == absl::StatusCode::kDataLoss;
}

}  // namespace graphdb::cypher
