// Goal: a packed list of floats cannot be told from the same list of separate values.
// Method: the list of separate values gives each expected result.
#include "core/graph/list_items.h"

#include <bit>
#include <limits>
#include <string>
#include <vector>

#include "core/graph/codec.h"
#include "core/graph/property_type.h"
#include "core/graph/proto_convert.h"
#include "core/graph/vector.h"
#include "gtest/gtest.h"

namespace graphdb::graph {
namespace {

const std::vector<double> kFiniteFloats = {0.5, -0.0, 0.0, 3, -1e30, 5e-324, 7, 8, 9};

std::vector<double> WithLastFloat(double last) {
  std::vector<double> floats = kFiniteFloats;
  floats.back() = last;
  return floats;
}

Value SeparateFloats(const std::vector<double>& floats) {
  ValueList items;
  for (const double item : floats) items.push_back(Value::Float(item));
  return Value::List(items);
}

std::string RecordWith(const Value& value) {
  return EncodeNode({ElementId(1), {"L"}, {{"a", value}, {"z", Value::Integer(1)}}});
}

v1::Value MessageOf(const Value& value) {
  v1::Value message;
  ToProto(value, &message);
  return message;
}

v1::Value PackedMessageOf(const std::vector<double>& floats) {
  v1::Value message;
  message.mutable_list_value()->mutable_floats()->Add(floats.begin(), floats.end());
  return message;
}

TEST(PackedListTest, BehavesAsItsItems) {
  for (const double last : {9.0, 1e300, std::numeric_limits<double>::infinity(),
                            std::bit_cast<double>(uint64_t{0xfff8000000000123})}) {
    const std::vector<double> floats = WithLastFloat(last);
    const Value plain = SeparateFloats(floats);
    const Value packed = Value::PackedList(PackFloats(floats));
    EXPECT_EQ(RecordWith(packed), RecordWith(plain));
    EXPECT_EQ(MessageOf(packed).SerializeAsString(), MessageOf(plain).SerializeAsString());
    EXPECT_EQ(TypesOf(packed), TypesOf(plain));
    EXPECT_EQ(IsStorable(packed), IsStorable(plain));
    EXPECT_EQ(VectorOf(packed, floats.size()), VectorOf(plain, floats.size()));
    EXPECT_EQ(VectorOf(packed, 2), VectorOf(plain, 2));
    EXPECT_EQ(packed.list_size(), plain.list().size());
    EXPECT_EQ(packed.ToString(), plain.ToString());
    EXPECT_EQ(packed, plain);
    EXPECT_EQ(&packed.list(), &packed.list());
    const Value decoded = *DecodeNodeProperty(RecordWith(plain), "a");
    EXPECT_TRUE(decoded.is_packed_list());
    EXPECT_EQ(decoded, packed);
    EXPECT_EQ(decoded, plain);
  }
  EXPECT_FALSE(Value::PackedList(PackFloats({0.0})) == Value::PackedList(PackFloats({-0.0})));
  EXPECT_FALSE(Value::PackedList(PackFloats({1})) == Value::PackedList(PackFloats({1, 1})));
}

TEST(PackedListTest, AListWithAnIntegerKeepsIt) {
  ValueList items = SeparateFloats(kFiniteFloats).list();
  items.back() = Value::Integer(9);
  EXPECT_EQ(*DecodeNodeProperty(RecordWith(Value::List(items)), "a"), Value::List(items));
}

TEST(PackedListTest, ADamagedListIsRefused) {
  const auto decode = [](const std::string& bytes) {
    ByteReader in(bytes);
    return DecodeValue(&in).status();
  };
  std::string bytes;
  EncodeValue(&bytes, SeparateFloats(WithLastFloat(std::numeric_limits<double>::quiet_NaN())));
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_TRUE(absl::IsDataLoss(decode(bytes.substr(0, size)))) << size;
  }
  std::string nested = bytes;
  for (int depth = 2; depth < kValueDepthMax; ++depth) nested.insert(0, "\x06\x01");
  EXPECT_TRUE(decode(nested).ok());
  EXPECT_EQ(decode("\x06\x01" + nested).message(), "element record: values are nested too deep");
  bytes[bytes.size() - 8] = 1;
  EXPECT_EQ(decode(bytes).message(), "element record: a NaN with payload bits");
}

TEST(PackedListTest, FloatsOfAMessageCountTowardsItsDepth) {
  for (const int lists : {kValueDepthMax - 2, kValueDepthMax - 1}) {
    const auto accepts = [lists](const v1::Value& innermost) {
      v1::Value outer;
      v1::Value* at = &outer;
      for (int i = 0; i < lists; ++i) at = at->mutable_list_value()->add_items();
      *at = innermost;
      return FromProto(outer).ok();
    };
    EXPECT_EQ(accepts(PackedMessageOf({1})), accepts(MessageOf(SeparateFloats({1}))));
  }
}

// The parameter is a list of one map, whose only value is `vector`.
v1::ClientRequest RequestWithVector(const v1::Value& vector) {
  v1::ClientRequest request;
  v1::Value* rows = request.mutable_query()->mutable_parameters()->add_entries()->mutable_value();
  v1::Value* row = rows->mutable_list_value()->add_items();
  *row->mutable_map_value()->add_entries()->mutable_value() = vector;
  return request;
}

TEST(PackedListTest, FloatsStayPackedOnlyInARequestThatEarlierReleasesReject) {
  v1::ClientRequest request = RequestWithVector(PackedMessageOf(kFiniteFloats));
  UnpackForEarlierReleases(&request);
  EXPECT_EQ(request.SerializeAsString(),
            RequestWithVector(MessageOf(SeparateFloats(kFiniteFloats))).SerializeAsString());

  request = RequestWithVector(PackedMessageOf(std::vector<double>(1u << 20)));
  const size_t packed_bytes = request.ByteSizeLong();
  ASSERT_GT(packed_bytes, 8u << 20);
  UnpackForEarlierReleases(&request);
  EXPECT_EQ(request.ByteSizeLong(), packed_bytes);

  request.mutable_commit();
  UnpackForEarlierReleases(&request);
  EXPECT_TRUE(request.has_commit());
}

}  // namespace
}  // namespace graphdb::graph
