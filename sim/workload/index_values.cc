#include "sim/workload/index_values.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sim/model/naive_constants.h"

namespace graphdb::sim {
namespace {

constexpr int64_t kTwo53 = int64_t{1} << 53;
constexpr double kTwo63 = 9223372036854775808.0;
constexpr double kInfinity = std::numeric_limits<double>::infinity();
// An index key holds a string of up to 93 bytes, or a list of up to 8 numbers, in full.
constexpr size_t kLongStringBytes[] = {92, 93, 94, 95, 100, 100, 100, 100};
constexpr size_t kLongListItems = 8;

template <typename T, size_t kCount>
const T& OneOf(const T (&items)[kCount], Random& rng) {
  return items[rng.Below(kCount)];
}

NaiveValue SmallNumber(Random& rng) {
  const int64_t whole = rng.Between(-1, 3);
  const uint64_t form = rng.Below(5);
  if (form < 3) return NaiveValue::Of(whole);
  return NaiveValue::Float(static_cast<double>(whole) + (form == 3 ? 0 : 0.5));
}

NaiveValue Number(Random& rng) {
  static constexpr int64_t kIntegers[] = {
      255,           kTwo53 - 1,       kTwo53,      kTwo53 + 1,   kTwo53 + 2,
      kTwo53 + 3,    -kTwo53,          -kTwo53 - 1, -kTwo53 - 2,  INT64_MAX,
      INT64_MAX - 1, INT64_MAX - 1023, INT64_MIN,   INT64_MIN + 1};
  static constexpr double kFloats[] = {-0.0,
                                       -0.0,
                                       kTwo53,
                                       kTwo53 + 2,
                                       -kTwo53,
                                       kTwo63,
                                       kTwo63 - 1024,
                                       -kTwo63,
                                       kInfinity,
                                       -kInfinity,
                                       std::numeric_limits<double>::quiet_NaN(),
                                       -std::numeric_limits<double>::quiet_NaN()};
  const uint64_t dice = rng.Below(4);
  if (dice == 0) return NaiveValue::Of(OneOf(kIntegers, rng));
  return dice == 1 ? NaiveValue::Float(OneOf(kFloats, rng)) : SmallNumber(rng);
}

std::string ShortString(Random& rng) {
  static constexpr absl::string_view kPieces[] = {
      "a", "a", "b", absl::string_view("\0", 1), "\1", "\xc3\xa9", "\xf4\x8f\xbf\xbf"};
  std::string text;
  for (uint64_t left = rng.Below(4); left > 0; --left) absl::StrAppend(&text, OneOf(kPieces, rng));
  return text;
}

NaiveValue List(Random& rng) {
  NaiveList list(rng.Chance(1, 3) ? kLongListItems : 0, NaiveValue::Of(1));
  for (uint64_t left = rng.Below(3); left > 0; --left) {
    const uint64_t dice = rng.Below(8);
    if (dice > 2) {
      list.push_back(SmallNumber(rng));
    } else {
      list.push_back(dice == 0 ? Number(rng) : NaiveValue::Text(ShortString(rng)));
    }
  }
  return NaiveValue::List(std::move(list));
}

}  // namespace

ValueFamily FamilyOf(const NaiveValue& value) {
  if (const std::string* text = value.As<std::string>()) {
    return text->size() < kLongStringBytes[0] ? ValueFamily::kString : ValueFamily::kLongString;
  }
  if (value.As<NaiveList>() != nullptr) return ValueFamily::kList;
  if (value.As<bool>() != nullptr) return ValueFamily::kBoolean;
  return value.As<NaiveConstant>() != nullptr ? ValueFamily::kConstant : ValueFamily::kNumber;
}

ValueFamily DrawFamily(Random& rng) {
  using F = ValueFamily;
  static constexpr F kWeighted[] = {F::kNumber, F::kNumber,     F::kNumber,     F::kString,
                                    F::kString, F::kLongString, F::kLongString, F::kLongString,
                                    F::kList,   F::kBoolean,    F::kConstant,   F::kConstant};
  return OneOf(kWeighted, rng);
}

NaiveValue DrawIndexValue(ValueFamily family, Random& rng) {
  switch (family) {
    case ValueFamily::kNumber:
      return Number(rng);
    case ValueFamily::kString:
      return NaiveValue::Text(ShortString(rng));
    case ValueFamily::kLongString: {
      const std::string prefix(OneOf(kLongStringBytes, rng), 'a');
      return NaiveValue::Text(prefix + ShortString(rng));
    }
    case ValueFamily::kList:
      return List(rng);
    case ValueFamily::kBoolean:
      return NaiveValue::Boolean(rng.Chance(1, 2));
    case ValueFamily::kConstant:
      break;
  }
  return NaiveValue::Constant(rng.Below(NaiveConstants().size()));
}

bool HasTemporalOrPoint(const NaiveValue& value) {
  if (const NaiveList* list = value.As<NaiveList>()) {
    return std::any_of(list->begin(), list->end(), HasTemporalOrPoint);
  }
  const NaiveConstant* constant = value.As<NaiveConstant>();
  return constant != nullptr &&
         NaiveConstants()[constant->index].type != NaiveConstantSpec::Type::kBytes;
}

}  // namespace graphdb::sim
