#include "core/cypher/expression/value_size.h"

#include "absl/strings/str_cat.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

absl::Status TooManyBytes(const EvalContext& context) {
  return LimitError("memory_bytes_max",
                    absl::StrCat("a value has more bytes than memory_bytes_max = ",
                                 context.limits->memory_bytes_max));
}

absl::Status CountPart(const Datum& part, size_t cell_bytes, EvalContext& context, size_t* bytes) {
  const size_t overhead = *bytes == 0 ? kValueOverheadBytes : 0;
  *bytes += sizeof(Datum) + part.MemoryBytes();
  if (*bytes > context.limits->memory_bytes_max) return TooManyBytes(context);
  return Reserve(context, overhead + cell_bytes);
}

size_t BytesWithoutItems(const Datum& value) {
  if (value.is_list()) return kValueOverheadBytes + value.list_size() * sizeof(Datum);
  if (value.is_map()) return kValueOverheadBytes + value.map().size() * kMapEntryBytes;
  return value.is_node() || value.is_relationship() ? 0 : value.MemoryBytes();
}

}  // namespace

absl::Status CheckValue(const Datum& value, const EvalContext& context) {
  const Limits& limits = *context.limits;
  if (value.depth() > limits.nesting_depth_max) {
    return LimitError("nesting_depth_max",
                      absl::StrCat("a value is nested deeper than nesting_depth_max = ",
                                   limits.nesting_depth_max));
  }
  return value.MemoryBytes() <= limits.memory_bytes_max ? absl::OkStatus() : TooManyBytes(context);
}

absl::Status TooLongAList() {
  return LimitError("list_items_max", "'+' makes a list of more items than list_items_max");
}

absl::Status CountItem(const Datum& item, EvalContext& context, size_t* bytes) {
  return CountPart(item, sizeof(Datum), context, bytes);
}

absl::Status CountEntry(const Datum& value, EvalContext& context, size_t* bytes) {
  return CountPart(value, kMapEntryBytes, context, bytes);
}

absl::Status ReserveRest(const Datum& value, size_t before, EvalContext& context) {
  const size_t needed = before + BytesWithoutItems(value);
  return needed > context.building ? Reserve(context, needed - context.building) : absl::OkStatus();
}

}  // namespace graphdb::cypher
