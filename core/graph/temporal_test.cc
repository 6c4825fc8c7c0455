#include "core/graph/temporal.h"

#include <string>
#include <vector>

#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/graph/random_element.h"
#include "core/graph/temporal_math.h"
#include "core/graph/temporal_text.h"
#include "gtest/gtest.h"

namespace graphdb::graph {
namespace {

std::vector<Temporal> RandomTemporals() {
  Random random(7);
  std::vector<Temporal> values;
  while (values.size() < 300) {
    const Value value = RandomScalar(&random);
    if (value.is_temporal()) values.push_back(value.temporal());
  }
  return values;
}

TEST(TemporalTest, TextGivesTheValueBack) {
  for (const Temporal& value : RandomTemporals()) {
    const std::string text = TemporalText(value);
    const absl::StatusOr<Temporal> again = ParseStoredTemporal(value.kind, text);
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_EQ(*again, value) << text;
  }
}

TEST(TemporalTest, IndexKeysHaveTheOrderOfTheValues) {
  const auto key = [](const Temporal& value) {
    return ExactKeyOf({{"p", Value::OfTemporal(value)}}, {"p"}).value_or("");
  };
  const std::vector<Temporal> values = RandomTemporals();
  for (const Temporal& a : values) {
    for (const Temporal& b : values) {
      ASSERT_EQ(key(a) < key(b), CompareTemporal(a, b) < 0) << TemporalText(a) << TemporalText(b);
      ASSERT_EQ(key(a) == key(b), a == b);
    }
  }
}

TEST(TemporalTest, AddingTheDurationBetweenTwoValuesLeadsToTheSecond) {
  const std::vector<Temporal> values = RandomTemporals();
  for (const Temporal& a : values) {
    for (const Temporal& b : values) {
      if (a.kind != b.kind || a.is_duration() || HasZone(a.kind)) continue;
      EXPECT_EQ(AddDuration(a, DurationBetween(a, b, BetweenUnit::kAll).value()).value(), b)
          << TemporalText(a) << " " << TemporalText(b);
    }
  }
}

// These bytes are stored since cluster version 5.
TEST(TemporalTest, EncodingIsStable) {
  std::string bytes;
  const char* const text = "1970-01-02T00:00:01.000000002+01:00[Europe/Oslo]";
  EncodeValue(&bytes, Value::OfTemporal(ParseTemporal(TemporalKind::kDateTime, text).value()));
  EXPECT_EQ(bytes,
            "\x08\x05\x02\x02\x04\xa0\x38\x0b"
            "Europe/Oslo");
  bytes.clear();
  EncodeValue(&bytes, Value::OfPoint({kCartesian, 2, 0}));
  EXPECT_EQ(bytes, std::string("\x09\xc6\x70\0\0\0\0\0\0\0\x40\0\0\0\0\0\0\0\0", 19));
}

TEST(TemporalTest, RefusesMalformedText) {
  for (const char* text : {"", "2015-", "2015-13", "20150721T", "2015-07-21T24:00", "2015-W54",
                           "2015-07-21T12:00+19:00", "2015-07-21T12:00[", "2015-07-21T12:00[]",
                           "2015-07-21T12:00:00.1234567891", "2015-07-21T12:00Zx"}) {
    EXPECT_FALSE(ParseTemporal(TemporalKind::kDateTime, text).ok()) << text;
  }
  for (const char* text : {"", "P", "PT", "P1", "P1S", "P1D1Y", "P9999999999999999999Y"}) {
    EXPECT_FALSE(ParseTemporal(TemporalKind::kDuration, text).ok()) << text;
  }
}

}  // namespace
}  // namespace graphdb::graph
