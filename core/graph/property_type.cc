#include "core/graph/property_type.h"

#include "absl/strings/str_cat.h"

namespace graphdb::graph {
namespace {

constexpr absl::string_view kNames[kScalarTypes] = {
    "BOOLEAN",    "STRING",         "INTEGER",        "FLOAT",    "DATE", "LOCAL TIME",
    "ZONED TIME", "LOCAL DATETIME", "ZONED DATETIME", "DURATION", "POINT"};
constexpr uint32_t kScalars = (1u << kScalarTypes) - 1;
constexpr uint32_t kInteger = 1u << 2;
constexpr uint32_t kFloat = 1u << 3;
constexpr uint32_t kDate = 1u << 4;

uint32_t ScalarTypeOf(const Value& value) {
  if (value.is_boolean()) return 1u << 0;
  if (value.is_string()) return 1u << 1;
  if (value.is_integer()) return kInteger;
  if (value.is_float()) return kFloat;
  if (value.is_temporal()) return kDate << (static_cast<unsigned>(value.temporal().kind) - 1);
  return value.is_point() ? 1u << 10 : 0;
}

std::string NameOf(int bit) {
  if (bit < kScalarTypes) return std::string(kNames[bit]);
  return absl::StrCat("LIST<", kNames[bit - kScalarTypes], " NOT NULL>");
}

}  // namespace

uint32_t TypesOf(const Value& value) {
  if (value.is_bytes()) return kInteger << kScalarTypes;
  if (!value.is_list()) return ScalarTypeOf(value);
  if (value.is_packed_list()) return kFloat << kScalarTypes;
  uint32_t items = kScalars;
  for (const Value& item : value.list()) items &= ScalarTypeOf(item);
  return items << kScalarTypes;
}

std::vector<std::string> TypeNames(uint32_t types) {
  std::vector<std::string> names;
  for (int bit = 0; bit < 2 * kScalarTypes; ++bit) {
    if ((types >> bit & 1) != 0) names.push_back(NameOf(bit));
  }
  return names;
}

uint32_t TypeNamed(absl::string_view name) {
  for (int bit = 0; bit < 2 * kScalarTypes; ++bit) {
    if (NameOf(bit) == name) return 1u << bit;
  }
  return 0;
}

}  // namespace graphdb::graph
