#include "core/cluster/schema/generated_names.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/hash128.h"
#include "core/base/utf8.h"
#include "core/graph/schema_proto.h"

namespace graphdb::cluster::schema {
namespace {

constexpr size_t kNameDigits = 8;
constexpr int64_t kJavaTrue = 1231;  // Boolean.hashCode
constexpr int64_t kJavaFalse = 1237;

// String.hashCode, which is defined on UTF-16.
int32_t JavaHashOf(absl::string_view text) {
  uint32_t hash = 0;
  while (!text.empty()) {
    const CodePoint point = DecodeUtf8(text);
    text.remove_prefix(std::max<size_t>(point.bytes, 1));
    const bool is_pair = point.value > 0xffff;
    if (is_pair) hash = 31 * hash + 0xd800 + ((point.value - 0x10000) >> 10);
    hash = 31 * hash + (is_pair ? 0xdc00 + (point.value & 0x3ff) : point.value);
  }
  return static_cast<int32_t>(hash);
}

// The rounds of xxHash64, applied to one word at a time. The length is added in each round, so the
// result is not that of the library.
class WordHash {
 public:
  explicit WordHash(uint64_t seed) : state_(seed + kPrimes[4]) {}

  void Add(int64_t word) {
    const uint64_t mixed = std::rotl(static_cast<uint64_t>(word) * kPrimes[1], 31) * kPrimes[0];
    state_ = std::rotl((state_ + sizeof(word)) ^ mixed, 27) * kPrimes[0] + kPrimes[3];
  }
  void Add(const std::vector<std::string>& names) {
    Add(std::ssize(names));
    for (const std::string& name : names) Add(JavaHashOf(name));
  }
  uint32_t Finish() const {
    uint64_t hash = (state_ ^ (state_ >> 33)) * kPrimes[1];
    hash = (hash ^ (hash >> 29)) * kPrimes[2];
    return static_cast<uint32_t>(hash);
  }

 private:
  static constexpr uint64_t kPrimes[] = {0x9e3779b185ebca87, 0xc2b2ae3d27d4eb4f, 0x165667b19e3779f9,
                                         0x85ebca77c2b2ae63, 0x27d4eb2f165667c5};
  uint64_t state_;
};

// Neo4j's number for the type of index. Unset for the constraints that its Community Edition lacks.
std::optional<int64_t> Neo4jTypeOf(graph::IndexKind kind) {
  switch (kind) {
    case graph::IndexKind::kFullText:
      return 1;
    case graph::IndexKind::kText:
      return 3;
    case graph::IndexKind::kRange:
      return 4;
    case graph::IndexKind::kPoint:
      return 5;
    case graph::IndexKind::kVector:
      return 6;
    default:
      return std::nullopt;
  }
}

std::optional<std::string> Neo4jNameOf(const graph::IndexDefinition& index) {
  const std::optional<int64_t> type = Neo4jTypeOf(index.kind);
  if (!type.has_value()) return std::nullopt;
  WordHash hash(index.unique ? kJavaTrue : kJavaFalse);
  hash.Add(index.relationships ? 1 : 0);
  hash.Add(index.kind == graph::IndexKind::kFullText ? 1 : 0);
  hash.Add(index.labels());
  hash.Add(index.properties);
  hash.Add(index.unique ? 0 : *type);
  hash.Add(index.unique ? *type : kJavaFalse);
  return absl::StrCat(index.unique ? "constraint_" : "index_", absl::Hex(hash.Finish()));
}

}  // namespace

std::string GeneratedName(v1::IndexDefinition definition) {
  definition.clear_name();
  definition.clear_analyzer_version();
  const std::string hash = KeyedHash128(Hash128(), definition.SerializeAsString()).ToHex();
  return absl::StrCat(graph::IsConstraint(definition) ? "constraint_" : "index_",
                      hash.substr(0, kNameDigits));
}

bool LooksGenerated(absl::string_view name) {
  return (absl::ConsumePrefix(&name, "index_") || absl::ConsumePrefix(&name, "constraint_")) &&
         name.size() <= kNameDigits && std::ranges::all_of(name, absl::ascii_isxdigit);
}

std::optional<std::string> FindByNeo4jName(const v1::Schema& schema, absl::string_view name) {
  for (const v1::SchemaIndex& index : schema.indexes()) {
    const v1::IndexDefinition& definition = index.definition();
    if (Neo4jNameOf(graph::FromProto(definition)) == name &&
        definition.name() == GeneratedName(definition)) {
      return definition.name();
    }
  }
  return std::nullopt;
}

}  // namespace graphdb::cluster::schema
