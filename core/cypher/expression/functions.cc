#include "core/cypher/expression/functions.h"

#include <algorithm>
#include <array>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/value_size.h"
#include "core/cypher/value/error.h"
#include "core/storage/image/graph_image.h"

namespace graphdb::cypher {
namespace {

absl::Status CheckResult(const Datum& result, const EvalContext& context) {
  if (result.is_string() && result.string().size() > context.limits->string_bytes_max) {
    return LimitError("string_bytes_max", "the result has more bytes than string_bytes_max");
  }
  if (result.is_list() && result.list_size() > context.limits->list_items_max) {
    return LimitError("list_items_max", "the result has more items than list_items_max");
  }
  return CheckValue(result, context);
}

}  // namespace

absl::Status BadArgument(absl::string_view function, const Datum& got) {
  return RuntimeError("TypeError", "InvalidArgumentValue",
                      absl::StrCat(function, " can't take ", WithArticle(got.kind())));
}

absl::StatusOr<Datum> CallFunction(const FunctionSpec& spec, EvalContext& context,
                                   const Datum* args, size_t count) {
  if (!spec.binds) return spec.body(context, args, count);
  std::array<Datum, Signature::kArgumentsMax> values;
  std::copy_n(args, count, values.begin());
  for (size_t i = 0; i < count && !spec.shares && !spec.searches; ++i) {
    // Many of these functions decode or normalize each character.
    if (args[i].is_string()) GRAPHDB_RETURN_IF_ERROR(CountWork(context, args[i].string().size()));
    if (args[i].depth() == 0) continue;
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, args[i].MemoryBytes() / sizeof(Datum)));
  }
  GRAPHDB_ASSIGN_OR_RETURN(const bool complete,
                           BindArguments(spec.signature, context, values.data()));
  if (!complete) return Datum();
  GRAPHDB_ASSIGN_OR_RETURN(Datum result, spec.body(context, values.data(), count));
  GRAPHDB_RETURN_IF_ERROR(CheckResult(result, context));
  if (!spec.shares) GRAPHDB_RETURN_IF_ERROR(Reserve(context, result.MemoryBytes()));
  return result;
}

absl::Status CheckArgumentCount(const Signature& signature, size_t count, bool any_more) {
  if (count >= signature.required && (any_more || count <= signature.count))
    return absl::OkStatus();
  const std::string most = any_more ? " or more" : absl::StrCat(" to ", signature.count);
  return SyntaxError("InvalidNumberOfArguments", kNoOffset,
                     absl::StrCat(signature.name, "() takes ", signature.required,
                                  any_more || signature.count > signature.required ? most : "",
                                  " arguments, not ", count));
}

absl::StatusOr<uint64_t> Draw(EvalContext& context) {
  if (context.random != nullptr) return context.random->Next();
  return RuntimeError("NotSupported", "NotSupported", "there is no source of chance here");
}

absl::Status CountWork(EvalContext& context, uint64_t items) {
  context.work += items;
  if (context.work > context.work_allowed) {
    context.postponed = true;
    return Postponed();
  }
  context.spent += items;
  return context.spent < context.interrupt_at ? absl::OkStatus() : context.interrupt(context.owner);
}

absl::Status CountCopy(EvalContext& context, const Datum& value) {
  constexpr size_t kBytesPerItem = 16;
  switch (value.kind()) {
    case Datum::Kind::kString:
      return CountWork(context, value.string().size() / kBytesPerItem);
    case Datum::Kind::kBytes:
      return CountWork(context, value.bytes().size() / kBytesPerItem);
    case Datum::Kind::kList:
      return CountWork(context, value.list_size());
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
  if (context.visits != nullptr && !GRAPHDB_MUTANT("rule-R3.visits-nodes")) {
    context.visits->AddNode(node.node.id);
  }
  const image::Number number =
      node.number != image::kNoNumber ? node.number : context.image->Find(node.node.id);
  return number == image::kNoNumber ? std::nullopt : std::optional(number);
}

absl::Status Postponed() { return absl::Status(absl::StatusCode::kDataLoss, ""); }

bool IsNeedsFetch(const absl::Status& status) {
  return status.code() == absl::StatusCode::kDataLoss;
}

}  // namespace graphdb::cypher
