#include "core/cypher/runtime/spill/row_keys.h"

#include <bit>
#include <cmath>

#include "core/base/coding.h"
#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/cypher/value/compare.h"
#include "core/graph/temporal.h"

namespace graphdb::cypher {
namespace {

// The first byte of a key, in the order of ORDER BY.
enum class KeyRank : uint8_t {
  kEnd,
  kMap,
  kNode,
  kRelationship,
  kList,
  kPath,
  kBytes,
  kPoint,
  kTemporal,
  kString,
  kBoolean,
  kNumber,
  kNull,
  kHash,
};

constexpr size_t kExactKeyBytesMax = 64;
constexpr Hash128 kGroupHashKey{0x6772617068646220, 0x67726f7570206b31};

void PutRank(KeyRank rank, std::string* key) { key->push_back(static_cast<char>(rank)); }

void PutRankedWord(KeyRank rank, uint64_t word, std::string* key) {
  PutRank(rank, key);
  PutBig64(key, word);
}

void PutRankedText(KeyRank rank, absl::string_view text, std::string* key) {
  PutRank(rank, key);
  for (size_t zero = text.find('\0'); zero != absl::string_view::npos; zero = text.find('\0')) {
    key->append(text.data(), zero + 1).push_back('\xff');
    text.remove_prefix(zero + 1);
  }
  key->append(text.data(), text.size()).append({0, 1});
}

// A number is the nearest float, followed by what an integer differs from that by.
void PutRankedNumber(double nearest, int difference, std::string* key) {
  constexpr uint64_t kSign = uint64_t{1} << 63;
  constexpr int kNoDifference = 0x8000;
  const auto bits = std::bit_cast<uint64_t>(nearest == 0 ? 0.0 : nearest);
  const uint64_t ordered = (bits & kSign) != 0 ? ~bits : bits | kSign;
  PutRankedWord(KeyRank::kNumber, std::isnan(nearest) ? UINT64_MAX : ordered, key);
  PutBig16(key, static_cast<uint16_t>(kNoDifference + difference));
}

void PutRankedInteger(int64_t value, std::string* key) {
  constexpr double kExactBelow = 0x1p53;
  __extension__ using Wide = __int128;
  const auto nearest = static_cast<double>(value);
  const bool exact = std::abs(nearest) < kExactBelow;
  PutRankedNumber(nearest, exact ? 0 : static_cast<int>(value - static_cast<Wide>(nearest)), key);
}

// Bytes and the list of their values form one group, but have different places in an order.
enum class KeyUse : uint8_t { kOrder, kGroup };

// NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
void PutRankedValue(const Datum& value, KeyUse use, std::string* key) {
  switch (value.kind()) {
    case Datum::Kind::kNull:
      return PutRank(KeyRank::kNull, key);
    case Datum::Kind::kBoolean:
      PutRank(KeyRank::kBoolean, key);
      return key->push_back(value.boolean() ? '1' : '0');
    case Datum::Kind::kInteger:
      return PutRankedInteger(value.integer(), key);
    case Datum::Kind::kFloat:
      return PutRankedNumber(value.float_value(), 0, key);
    case Datum::Kind::kString:
      return PutRankedText(KeyRank::kString, value.string(), key);
    case Datum::Kind::kBytes:
      return PutRankedText(KeyRank::kBytes, value.bytes(), key);
    case Datum::Kind::kNode:
      return PutRankedWord(KeyRank::kNode, value.node()->node.id.value(), key);
    case Datum::Kind::kRelationship:
      return PutRankedWord(KeyRank::kRelationship, value.relationship()->relationship.id.value(),
                           key);
    case Datum::Kind::kTemporal:
      PutRank(KeyRank::kTemporal, key);
      key->push_back(static_cast<char>(graph::SortRank(value.temporal().kind)));
      return graph::AppendSortKey(value.temporal(), key);
    case Datum::Kind::kPoint:
      PutRankedWord(KeyRank::kPoint, value.point().srid, key);
      for (const double at : {value.point().x, value.point().y, value.point().z})
        PutRankedNumber(at, 0, key);
      return;
    case Datum::Kind::kList:
      if (const auto bytes = use == KeyUse::kGroup ? BytesOfList(value.list()) : std::nullopt) {
        return PutRankedText(KeyRank::kBytes, *bytes, key);
      }
      PutRank(KeyRank::kList, key);
      for (const Datum& item : value.list()) PutRankedValue(item, use, key);
      break;
    case Datum::Kind::kMap:
      PutRankedWord(KeyRank::kMap, value.map().size(), key);
      for (const auto& [name, item] : value.map()) PutRankedText(KeyRank::kString, name, key);
      for (const auto& [name, item] : value.map()) PutRankedValue(item, use, key);
      break;
    case Datum::Kind::kPath:
      PutRankedWord(KeyRank::kPath, value.path().nodes[0]->node.id.value(), key);
      for (const RelationshipRef& step : value.path().relationships) {
        PutRankedWord(KeyRank::kRelationship, step->relationship.id.value(), key);
      }
      break;
  }
  PutRank(KeyRank::kEnd, key);
}

void PutRankedCell(const Column& column, size_t row, KeyUse use, std::string* key) {
  switch (column.IsNull(row) ? Column::Type::kNull : column.type) {
    case Column::Type::kInteger:
      return PutRankedInteger(column.Integer(row), key);
    case Column::Type::kText:
      return PutRankedText(KeyRank::kString, column.Text(row), key);
    case Column::Type::kNode:
      return PutRankedWord(KeyRank::kNode, column.image->nodes.IdOf(column.Number(row)).value(),
                           key);
    case Column::Type::kRelationship:
      return PutRankedWord(KeyRank::kRelationship,
                           column.image->relationships.IdOf(column.Number(row)).value(), key);
    case Column::Type::kDatum:
      return PutRankedValue(column.datums[row], use, key);
    default:
      return PutRankedValue(column.At(row), use, key);
  }
}

}  // namespace

void AppendOrderKey(const Column& column, size_t row, bool descending, std::string* key) {
  const size_t begin = key->size();
  PutRankedCell(column, row, KeyUse::kOrder, key);
  if (!descending || GRAPHDB_MUTANT("query.spill-descends")) return;
  for (char& byte : absl::MakeSpan(*key).subspan(begin)) byte = static_cast<char>(~byte);
}

void GroupKeys::Append(size_t row, std::string* key) {
  for (size_t k = 0; k < columns_.size(); ++k) {
    const Column& column = *columns_[k];
    Hashed& hashed = hashed_[k];
    if (hashed.value == nullptr || !hashed.value->SharesWith(column.datums[row])) {
      const size_t begin = key->size();
      PutRankedCell(column, row, KeyUse::kGroup, key);
      if (key->size() - begin <= kExactKeyBytesMax) continue;
      const Hash128 hash = KeyedHash128(kGroupHashKey, absl::string_view(*key).substr(begin));
      key->resize(begin);
      if (column.type == Column::Type::kDatum) hashed.value = &column.datums[row];
      hashed.key.clear();
      PutRankedWord(KeyRank::kHash, hash.high, &hashed.key);
      PutBig64(&hashed.key, hash.low);
    }
    key->append(hashed.key);
  }
}

}  // namespace graphdb::cypher
