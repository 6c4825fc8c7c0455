#include "core/graph/index_key.h"

#include <cmath>
#include <cstdint>
#include <limits>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "gtest/gtest.h"

namespace graphdb::graph {
namespace {

constexpr int64_t kIntMax = std::numeric_limits<int64_t>::max();
constexpr int64_t kIntMin = std::numeric_limits<int64_t>::min();
constexpr double kInfinity = std::numeric_limits<double>::infinity();

Value Int(int64_t value) { return Value::Integer(value); }
Value Real(double value) { return Value::Float(value); }
Value Text(std::string value) { return Value::String(std::move(value)); }

std::string Key(const Value& value) { return IndexKeyOf({{"a", value}}, {"a"})->bytes; }
std::string Exact(const Value& value) { return *ExactKeyOf({{"a", value}}, {"a"}); }
bool Has(const IndexRange& range, const Value& value) {
  return range.begin <= Key(value) && Key(value) < range.end;
}

// As ORDER BY sorts them.
std::vector<Value> Ascending() {
  return {Value::List({}),
          Value::List({Text("a")}),
          Value::List({Int(1)}),
          Value::List({Int(1), Int(0)}),
          Value::OfBytes("a"),
          Text(""),
          Text(std::string(1, '\0')),
          Text(std::string("\0\1", 2)),
          Text("a"),
          Text(std::string("a\0", 2)),
          Text("ab"),
          Text("\xc3\xa9"),
          Value::Boolean(false),
          Value::Boolean(true),
          Real(-kInfinity),
          Int(kIntMin),
          Int(kIntMin + 1),
          Real(-1.5),
          Int(-1),
          Int(0),
          Real(5e-324),
          Int(int64_t{1} << 53),
          Int((int64_t{1} << 53) + 1),
          Real(9007199254740994.0),
          Int(kIntMax - 1),
          Int(kIntMax),
          Real(9223372036854775808.0),
          Real(kInfinity),
          Real(std::nan(""))};
}

TEST(IndexKeyTest, GoldenBytes) {
  EXPECT_EQ(absl::BytesToHexString(Key(Int(1))), "70bff00000000000000000");
  EXPECT_EQ(absl::BytesToHexString(Key(Int(kIntMax))), "70c3dfffffffffffff03ff");
  EXPECT_EQ(absl::BytesToHexString(Key(Real(-2))), "703fffffffffffffff0000");
  EXPECT_EQ(absl::BytesToHexString(Key(Text(std::string("a\0", 2)))), "506100ff0001");
  EXPECT_EQ(absl::BytesToHexString(Key(Value::List({Value::Boolean(true)}))), "20600100");
  EXPECT_EQ(absl::BytesToHexString(Key(Text(std::string(200, 'x'))).substr(94)),
            "787846cfe317c12017f1");
}

TEST(IndexKeyTest, KeysFollowTheOrderAndAreNoPrefixes) {
  const std::vector<Value> values = Ascending();
  for (size_t i = 0; i < values.size(); ++i) {
    for (size_t j = i + 1; j < values.size(); ++j) {
      EXPECT_LT(Key(values[i]), Key(values[j])) << values[i].ToString() << values[j].ToString();
      EXPECT_FALSE(Key(values[j]).starts_with(Key(values[i]))) << values[j].ToString();
    }
  }
}

TEST(IndexKeyTest, EqualValuesShareAKey) {
  EXPECT_EQ(Key(Int(1)), Key(Real(1)));
  EXPECT_EQ(Key(Int(0)), Key(Real(-0.0)));
  EXPECT_EQ(Key(Int(kIntMin)), Key(Real(-9223372036854775808.0)));
  EXPECT_EQ(Key(Value::List({Int(2)})), Key(Value::List({Real(2)})));
}

TEST(IndexKeyTest, ANodeWithoutOneOfThePropertiesHasNoKey) {
  EXPECT_FALSE(IndexKeyOf({{"a", Int(1)}}, {"a", "b"}).has_value());
}

TEST(IndexKeyTest, BoundsStayWithinTheirKind) {
  const IndexRange above = BoundedRange({}, IndexBound{Int(0), false}, std::nullopt);
  const IndexRange below = BoundedRange({}, std::nullopt, IndexBound{Real(0), true});
  for (const Value& value : Ascending()) {
    EXPECT_EQ(Has(above, value), value.is_number() && Key(value) > Key(Int(0))) << value.ToString();
    EXPECT_EQ(Has(below, value), value.is_number() && !Has(above, value)) << value.ToString();
  }
  EXPECT_TRUE(Normalize({BoundedRange({}, IndexBound{Int(0)}, IndexBound{Text("z")})}).empty());
  EXPECT_TRUE(Normalize({BoundedRange({}, IndexBound{Value()}, std::nullopt)}).empty());
}

TEST(IndexKeyTest, LongValuesAreFoundByEveryKindOfRange) {
  const std::string common(300, 'x');
  const Value low = Text(common + "a");
  const Value high = Text(common + "b");
  EXPECT_EQ(Key(low).size(), kIndexValueBytesMax + 8);
  EXPECT_LT(Exact(low), Exact(high));
  EXPECT_TRUE(Has(EqualRange({low}), low));
  EXPECT_FALSE(Has(EqualRange({low}), high));
  EXPECT_TRUE(Has(BoundedRange({}, IndexBound{low, false}, std::nullopt), high));
  EXPECT_TRUE(Has(BoundedRange({}, std::nullopt, IndexBound{high, false}), low));
  EXPECT_TRUE(Has(PrefixRange({}, common), low));
  EXPECT_TRUE(Has(PrefixRange({}, "xx"), low));
  EXPECT_FALSE(Has(PrefixRange({}, "xy"), low));
}

TEST(IndexKeyTest, NormalizeJoinsWhatTouches) {
  EXPECT_EQ(Normalize({{"d", "e"}, {"b", "c"}, {"x", "x"}, {"a", "b"}, {"a", "aa"}}),
            (std::vector<IndexRange>{{"a", "c"}, {"d", "e"}}));
}

}  // namespace
}  // namespace graphdb::graph
