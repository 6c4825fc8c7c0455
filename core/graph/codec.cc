#include "core/graph/codec.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"

namespace graphdb::graph {
namespace {

constexpr uint64_t kCanonicalNan = 0x7ff8000000000000u;
// Room for more labels is allocated only as they are read, because the count may be damaged.
constexpr size_t kReservedLabelsMax = 16;
constexpr size_t kNumberBytes = 1 + sizeof(uint64_t);  // with its kind

[[gnu::cold, gnu::noinline]] absl::Status Damaged(absl::string_view what) {
  return absl::DataLossError(absl::StrCat("element record: ", what));
}

[[gnu::noinline]] absl::Status ReadLongCount(ByteReader* in, uint64_t* count) {
  const absl::string_view before = in->rest();
  if (!in->Varint64(count)) return Damaged("a count is cut short");
  const size_t used = before.size() - in->rest().size();
  if (before[used - 1] == 0) return Damaged("a count is not in its shortest form");
  return absl::OkStatus();
}

// A count or length; refuses a longer form of the same number (invariant 1).
inline absl::Status ReadCount(ByteReader* in, uint64_t* count) {
  if (in->empty() || static_cast<uint8_t>(in->rest()[0]) >= 0x80) return ReadLongCount(in, count);
  in->Varint64(count);
  return absl::OkStatus();
}

inline absl::Status ReadText(ByteReader* in, absl::string_view* text) {
  uint64_t size = 0;
  GRAPHDB_RETURN_IF_ERROR(ReadCount(in, &size));
  return in->Raw(size, text) ? absl::OkStatus() : Damaged("a text is longer than its record");
}

absl::Status ReadText(ByteReader* in, std::string* text) {
  absl::string_view bytes;
  GRAPHDB_RETURN_IF_ERROR(ReadText(in, &bytes));
  text->assign(bytes.data(), bytes.size());
  return absl::OkStatus();
}

// The number of items to follow, each at least one byte long.
inline absl::Status ReadItems(ByteReader* in, uint64_t* count) {
  GRAPHDB_RETURN_IF_ERROR(ReadCount(in, count));
  if (*count > in->rest().size()) return Damaged("more items than bytes");
  return absl::OkStatus();
}

uint64_t FloatBits(double v) { return std::isnan(v) ? kCanonicalNan : std::bit_cast<uint64_t>(v); }

// The decoders write into the place where the value stays, which holds null or is empty before.
absl::Status DecodeNested(ByteReader* in, int depth, Value* out);

absl::Status DecodeMap(ByteReader* in, int depth, PropertyMap* map) {
  uint64_t count = 0;
  GRAPHDB_RETURN_IF_ERROR(ReadItems(in, &count));
  absl::string_view key;
  for (uint64_t i = 0; i < count; ++i) {
    const absl::string_view before = key;
    GRAPHDB_RETURN_IF_ERROR(ReadText(in, &key));
    if (i > 0 && key <= before) return Damaged("keys are not in order");
    const auto entry = map->emplace_hint(map->end(), std::piecewise_construct,
                                         std::tuple(key.data(), key.size()), std::tuple());
    GRAPHDB_RETURN_IF_ERROR(DecodeNested(in, depth, &entry->second));
  }
  return absl::OkStatus();
}

inline absl::Status ReadFloat(ByteReader* in, double* number) {
  uint64_t bits = 0;
  if (!in->Fixed64(&bits)) return Damaged("a float is cut short");
  *number = std::bit_cast<double>(bits);
  return bits == FloatBits(*number) ? absl::OkStatus() : Damaged("a NaN with payload bits");
}

// Zigzag coding: small numbers of either sign are short.
void PutSigned(std::string* out, int64_t value) {
  PutVarint64(out, (static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63));
}

template <typename Integer>
absl::Status ReadSigned(ByteReader* in, Integer* value) {
  uint64_t bits = 0;
  GRAPHDB_RETURN_IF_ERROR(ReadCount(in, &bits));
  const auto number = static_cast<int64_t>((bits >> 1) ^ (0 - (bits & 1)));
  *value = static_cast<Integer>(number);
  return *value == number ? absl::OkStatus() : Damaged("a number is out of range");
}

void EncodeTemporal(std::string* out, const Temporal& value) {
  out->push_back(static_cast<char>(value.kind));
  if (value.is_duration()) PutSigned(out, value.months);
  if (value.is_duration() || HasDate(value.kind)) PutSigned(out, value.days);
  if (value.kind == TemporalKind::kDate) return;
  PutSigned(out, value.seconds);
  PutSigned(out, value.nanos);
  if (HasZone(value.kind)) PutSigned(out, value.offset);
  if (value.kind == TemporalKind::kDateTime) PutBytes(out, value.zone);
}

absl::Status DecodeTemporal(ByteReader* in, Value* out) {
  uint8_t kind = 0;
  if (!in->Fixed8(&kind)) return Damaged("a temporal value is cut short");
  Temporal value{.kind = static_cast<TemporalKind>(kind)};
  if (value.is_duration()) GRAPHDB_RETURN_IF_ERROR(ReadSigned(in, &value.months));
  if (value.is_duration() || HasDate(value.kind)) {
    GRAPHDB_RETURN_IF_ERROR(ReadSigned(in, &value.days));
  }
  if (value.kind != TemporalKind::kDate) {
    GRAPHDB_RETURN_IF_ERROR(ReadSigned(in, &value.seconds));
    GRAPHDB_RETURN_IF_ERROR(ReadSigned(in, &value.nanos));
  }
  if (HasZone(value.kind)) GRAPHDB_RETURN_IF_ERROR(ReadSigned(in, &value.offset));
  if (value.kind == TemporalKind::kDateTime) GRAPHDB_RETURN_IF_ERROR(ReadText(in, &value.zone));
  const absl::Status valid = CheckTemporal(value);
  if (!valid.ok()) return Damaged(valid.message());
  *out = Value::OfTemporal(std::move(value));
  return absl::OkStatus();
}

void EncodePoint(std::string* out, const Point& point) {
  PutSigned(out, point.srid);
  PutFixed64(out, FloatBits(point.x));
  PutFixed64(out, FloatBits(point.y));
  if (point.is_3d()) PutFixed64(out, FloatBits(point.z));
}

absl::Status DecodePoint(ByteReader* in, Value* out) {
  Point point;
  GRAPHDB_RETURN_IF_ERROR(ReadSigned(in, &point.srid));
  for (double* coordinate : {&point.x, &point.y, &point.z}) {
    if (coordinate == &point.z && !point.is_3d()) break;
    GRAPHDB_RETURN_IF_ERROR(ReadFloat(in, coordinate));
  }
  const absl::Status valid = CheckPoint(point);
  if (!valid.ok()) return Damaged(valid.message());
  *out = Value::OfPoint(point);
  return absl::OkStatus();
}

// How many of the first `count` values are integers or floats. An embedding consists of thousands.
size_t LeadingNumbers(absl::string_view values, uint64_t count) {
  const size_t most = std::min<uint64_t>(count, values.size() / kNumberBytes);
  for (size_t i = 0; i < most; ++i) {
    const auto kind = static_cast<Value::Kind>(values[i * kNumberBytes]);
    if (kind != Value::Kind::kFloat && kind != Value::Kind::kInteger) return i;
  }
  return most;
}

bool AreFloats(absl::string_view values, uint64_t count) {
  if (count > values.size() / kNumberBytes) return false;
  for (size_t i = 0; i < count; ++i) {
    if (static_cast<Value::Kind>(values[i * kNumberBytes]) != Value::Kind::kFloat) return false;
  }
  return true;
}

// Requires AreFloats.
absl::Status DecodeFloats(ByteReader* in, size_t count, Value* out) {
  absl::string_view values;
  const bool is_complete = in->Raw(count * kNumberBytes, &values);
  GRAPHDB_CHECK(is_complete);
  std::vector<double> floats(count);
  for (size_t i = 0; i < count; ++i) {
    const uint64_t bits = LoadFixed64(values.data() + i * kNumberBytes + 1);
    floats[i] = std::bit_cast<double>(bits);
    if (bits != FloatBits(floats[i])) return Damaged("a NaN with payload bits");
  }
  *out = Value::PackedList(PackFloats(std::move(floats)));
  return absl::OkStatus();
}

absl::Status DecodeList(ByteReader* in, int depth, Value* out) {
  uint64_t count = 0;
  GRAPHDB_RETURN_IF_ERROR(ReadItems(in, &count));
  if (count > 0 && depth >= kValueDepthMax) return Damaged("values are nested too deep");
  if (count >= kPackedFloatsMin() && AreFloats(in->rest(), count)) {
    return DecodeFloats(in, count, out);
  }
  ValueList list;
  absl::string_view numbers;
  in->Raw(LeadingNumbers(in->rest(), count) * kNumberBytes, &numbers);
  list.reserve(numbers.size() / kNumberBytes);
  ByteReader items(numbers);
  for (uint8_t kind = 0; items.Fixed8(&kind);) {
    uint64_t bits = 0;
    items.Fixed64(&bits);
    const double number = std::bit_cast<double>(bits);
    const bool is_float = static_cast<Value::Kind>(kind) == Value::Kind::kFloat;
    if (is_float && bits != FloatBits(number)) return Damaged("a NaN with payload bits");
    list.push_back(is_float ? Value::Float(number) : Value::Integer(static_cast<int64_t>(bits)));
  }
  while (list.size() < count)
    GRAPHDB_RETURN_IF_ERROR(DecodeNested(in, depth, &list.emplace_back()));
  *out = Value::List(std::move(list));
  return absl::OkStatus();
}

// Recursion is bounded by kValueDepthMax.
absl::Status DecodeNested(ByteReader* in, int depth, Value* out) {
  if (depth >= kValueDepthMax) return Damaged("values are nested too deep");
  uint8_t kind = 0;
  if (!in->Fixed8(&kind)) return Damaged("a value is missing");
  switch (static_cast<Value::Kind>(kind)) {
    case Value::Kind::kNull:
      return absl::OkStatus();
    case Value::Kind::kBoolean: {
      uint8_t flag = 0;
      if (!in->Fixed8(&flag) || flag > 1) return Damaged("a boolean is neither 0 nor 1");
      *out = Value::Boolean(flag == 1);
      return absl::OkStatus();
    }
    case Value::Kind::kInteger: {
      uint64_t bits = 0;
      if (!in->Fixed64(&bits)) return Damaged("an integer is cut short");
      *out = Value::Integer(static_cast<int64_t>(bits));
      return absl::OkStatus();
    }
    case Value::Kind::kFloat: {
      double number = 0;
      GRAPHDB_RETURN_IF_ERROR(ReadFloat(in, &number));
      *out = Value::Float(number);
      return absl::OkStatus();
    }
    case Value::Kind::kString:
    case Value::Kind::kBytes: {
      absl::string_view text;
      GRAPHDB_RETURN_IF_ERROR(ReadText(in, &text));
      const bool is_string = static_cast<Value::Kind>(kind) == Value::Kind::kString;
      *out = is_string ? Value::String(std::string(text)) : Value::OfBytes(std::string(text));
      return absl::OkStatus();
    }
    case Value::Kind::kList:
      return DecodeList(in, depth + 1, out);
    case Value::Kind::kMap: {
      PropertyMap map;
      GRAPHDB_RETURN_IF_ERROR(DecodeMap(in, depth + 1, &map));
      *out = Value::Map(std::move(map));
      return absl::OkStatus();
    }
    case Value::Kind::kTemporal:
      return DecodeTemporal(in, out);
    case Value::Kind::kPoint:
      return DecodePoint(in, out);
  }
  return Damaged(absl::StrCat("unknown kind of value ", kind));
}

// Skips a list of only numbers or only strings. Consumes nothing and returns false otherwise.
bool SkipSimpleList(ByteReader* in) {
  ByteReader list(in->rest().substr(1));
  uint64_t count = 0;
  absl::string_view skipped;
  if (!ReadItems(&list, &count).ok()) return false;
  if (LeadingNumbers(list.rest(), count) == count) {
    list.Raw(count * kNumberBytes, &skipped);
  } else {
    for (uint8_t kind = 0; count > 0; --count) {
      if (!list.Fixed8(&kind) || static_cast<Value::Kind>(kind) != Value::Kind::kString ||
          !ReadText(&list, &skipped).ok()) {
        return false;
      }
    }
  }
  *in = list;
  return true;
}

// False if the value is damaged.
inline bool SkipValue(ByteReader* in) {
  if (in->empty()) return false;
  absl::string_view skipped;
  switch (static_cast<Value::Kind>(in->rest().front())) {
    case Value::Kind::kBoolean:
      return in->Raw(2, &skipped) && static_cast<uint8_t>(skipped[1]) <= 1;
    case Value::Kind::kInteger:
    case Value::Kind::kFloat:
      return in->Raw(kNumberBytes, &skipped);
    case Value::Kind::kString:
    case Value::Kind::kBytes:
      return in->Raw(1, &skipped) && in->Bytes(&skipped);
    case Value::Kind::kList:
      return SkipSimpleList(in) || DecodeValue(in).ok();
    default:
      return DecodeValue(in).ok();
  }
}

bool IsText(absl::string_view text) {
  char bits = 0;
  for (const char c : text) bits = static_cast<char>(bits | c);
  return (bits & 0x80) == 0 || IsValidUtf8(text);
}

bool IsName(absl::string_view name) {
  return !name.empty() && name.size() <= kNameBytesMax && IsText(name);
}

// False unless it is a valid boolean, number or string.
bool SkipPlainValue(ByteReader* in) {
  uint8_t byte = 0;
  absl::string_view text;
  double number = 0;
  if (!in->Fixed8(&byte)) return false;
  switch (static_cast<Value::Kind>(byte)) {
    case Value::Kind::kBoolean:
      return in->Fixed8(&byte) && byte <= 1;
    case Value::Kind::kInteger:
      return in->Raw(sizeof(int64_t), &text);
    case Value::Kind::kFloat:
      return ReadFloat(in, &number).ok();
    case Value::Kind::kString:
      return ReadText(in, &text).ok() && IsText(text);
    default:
      return false;
  }
}

void EncodeFloats(std::string* out, const std::vector<double>& floats, int depth) {
  GRAPHDB_CHECK_LT(depth, kValueDepthMax);
  const size_t begin = out->size();
  out->resize(begin + floats.size() * kNumberBytes, static_cast<char>(Value::Kind::kFloat));
  char* item = out->data() + begin;
  for (const double number : floats) {
    StoreFixed64(item + 1, FloatBits(number));
    item += kNumberBytes;
  }
}

void EncodeNested(std::string* out, const Value& value, int depth) {
  GRAPHDB_CHECK_LT(depth, kValueDepthMax);
  out->push_back(static_cast<char>(value.kind()));
  switch (value.kind()) {
    case Value::Kind::kNull:
      return;
    case Value::Kind::kBoolean:
      return out->push_back(value.boolean() ? 1 : 0);
    case Value::Kind::kInteger:
      return PutFixed64(out, static_cast<uint64_t>(value.integer()));
    case Value::Kind::kFloat:
      return PutFixed64(out, FloatBits(value.float_value()));
    case Value::Kind::kString:
      return PutBytes(out, value.string());
    case Value::Kind::kBytes:
      return PutBytes(out, value.bytes());
    case Value::Kind::kList:
      PutVarint64(out, value.list_size());
      if (value.is_packed_list()) return EncodeFloats(out, *value.packed_list(), depth + 1);
      for (const Value& item : value.list()) EncodeNested(out, item, depth + 1);
      return;
    case Value::Kind::kMap:
      PutVarint64(out, value.map().size());
      for (const auto& [key, item] : value.map()) {
        PutBytes(out, key);
        EncodeNested(out, item, depth + 1);
      }
      return;
    case Value::Kind::kTemporal:
      return EncodeTemporal(out, value.temporal());
    case Value::Kind::kPoint:
      return EncodePoint(out, value.point());
  }
}

// Usually a few bytes more than EncodeProperties writes, so that a record is allocated once.
size_t ExpectedBytes(const PropertyMap& properties) {
  constexpr size_t kHeadBytes = 4;  // a kind and a length
  size_t bytes = kHeadBytes;
  for (const auto& [key, value] : properties) {
    bytes += 1 + key.size();
    bytes += value.is_string()        ? kHeadBytes + value.string().size()
             : value.is_packed_list() ? kHeadBytes + value.list_size() * kNumberBytes
                                      : kNumberBytes;
  }
  return bytes;
}

absl::Status ReadLabels(ByteReader* in, std::vector<std::string>* labels) {
  uint64_t count = 0;
  GRAPHDB_RETURN_IF_ERROR(ReadItems(in, &count));
  labels->reserve(std::min<uint64_t>(count, kReservedLabelsMax));
  absl::string_view label;
  for (uint64_t i = 0; i < count; ++i) {
    const absl::string_view before = label;
    GRAPHDB_RETURN_IF_ERROR(ReadText(in, &label));
    if (i > 0 && label <= before) return Damaged("labels are not in order");
    labels->emplace_back(label.data(), label.size());
  }
  return absl::OkStatus();
}

absl::Status ReadVersion(ByteReader* in) {
  uint8_t version = 0;
  if (!in->Fixed8(&version)) return Damaged("is empty");
  if (version != kRecordVersion) {
    return absl::UnimplementedError(absl::StrCat("element record has version ", version,
                                                 ", this program knows ", kRecordVersion));
  }
  return absl::OkStatus();
}

absl::Status ReadEnd(const ByteReader& in) {
  if (!in.empty()) return Damaged(absl::StrCat(in.rest().size(), " bytes too many"));
  return absl::OkStatus();
}

}  // namespace

void EncodeValue(std::string* out, const Value& value) { EncodeNested(out, value, 0); }

absl::StatusOr<Value> DecodeValue(ByteReader* in) {
  Value value;
  GRAPHDB_RETURN_IF_ERROR(DecodeNested(in, 0, &value));
  return value;
}

void EncodeProperties(std::string* out, const PropertyMap& properties) {
  PutVarint64(out, properties.size());
  for (const auto& [key, value] : properties) {
    PutBytes(out, key);
    EncodeValue(out, value);
  }
}

absl::StatusOr<PropertyMap> DecodeProperties(ByteReader* in) {
  PropertyMap properties;
  GRAPHDB_RETURN_IF_ERROR(DecodeMap(in, 0, &properties));
  return properties;
}

void EncodeLabels(std::string* out, const std::vector<std::string>& labels) {
  PutVarint64(out, labels.size());
  for (size_t i = 0; i < labels.size(); ++i) {
    GRAPHDB_CHECK(i == 0 || labels[i - 1] < labels[i]) << "labels are sorted and unique";
    PutBytes(out, labels[i]);
  }
}

absl::StatusOr<std::vector<std::string>> DecodeLabels(ByteReader* in) {
  std::vector<std::string> labels;
  GRAPHDB_RETURN_IF_ERROR(ReadLabels(in, &labels));
  return labels;
}

std::string EncodeNode(const Node& node) {
  size_t bytes = 2 + ExpectedBytes(node.properties);
  for (const std::string& label : node.labels) bytes += 1 + label.size();
  std::string out(1, static_cast<char>(kRecordVersion));
  out.reserve(bytes);
  EncodeLabels(&out, node.labels);
  EncodeProperties(&out, node.properties);
  return out;
}

absl::StatusOr<Node> DecodeNode(ElementId id, absl::string_view bytes) {
  ByteReader in(bytes);
  GRAPHDB_RETURN_IF_ERROR(ReadVersion(&in));
  Node node;
  node.id = id;
  GRAPHDB_RETURN_IF_ERROR(ReadLabels(&in, &node.labels));
  GRAPHDB_RETURN_IF_ERROR(DecodeMap(&in, 0, &node.properties));
  GRAPHDB_RETURN_IF_ERROR(ReadEnd(in));
  return node;
}

absl::StatusOr<bool> NodeHasLabel(absl::string_view bytes, absl::string_view label) {
  ByteReader in(bytes);
  GRAPHDB_RETURN_IF_ERROR(ReadVersion(&in));
  uint64_t count = 0;
  GRAPHDB_RETURN_IF_ERROR(ReadItems(&in, &count));
  bool found = false;
  absl::string_view own;
  for (uint64_t i = 0; i < count; ++i) {
    const absl::string_view before = own;
    if (!in.Bytes(&own)) return Damaged("a text is longer than its record");
    if (i > 0 && own <= before) return Damaged("labels are not in order");
    found = found || own == label;
  }
  return found;
}

absl::StatusOr<EncodedNode> SplitNode(absl::string_view bytes) {
  ByteReader in(bytes);
  GRAPHDB_RETURN_IF_ERROR(ReadVersion(&in));
  const absl::string_view both = in.rest();
  uint64_t count = 0;
  absl::string_view label;
  GRAPHDB_RETURN_IF_ERROR(ReadItems(&in, &count));
  for (uint64_t i = 0; i < count; ++i) {
    if (!in.Bytes(&label)) return Damaged("a text is longer than its record");
  }
  return EncodedNode{both.substr(0, both.size() - in.rest().size()), in.rest()};
}

absl::StatusOr<absl::string_view> SplitRelationshipProperties(absl::string_view bytes) {
  ByteReader in(bytes);
  GRAPHDB_RETURN_IF_ERROR(ReadVersion(&in));
  return in.rest();
}

absl::Status ForEachEncodedLabel(absl::string_view labels,
                                 absl::FunctionRef<void(absl::string_view label)> visit) {
  ByteReader in(labels);
  uint64_t count = 0;
  GRAPHDB_RETURN_IF_ERROR(ReadItems(&in, &count));
  absl::string_view label;
  for (uint64_t i = 0; i < count; ++i) {
    const absl::string_view before = label;
    GRAPHDB_RETURN_IF_ERROR(ReadText(&in, &label));
    if (i > 0 && label <= before) return Damaged("labels are not in order");
    visit(label);
  }
  return ReadEnd(in);
}

bool ArePlainLabels(absl::string_view labels) {
  bool valid = true;
  const auto check = [&valid](absl::string_view label) { valid = valid && IsName(label); };
  return ForEachEncodedLabel(labels, check).ok() && valid;
}

bool ArePlainProperties(absl::string_view properties) {
  ByteReader in(properties);
  uint64_t count = 0;
  if (!ReadItems(&in, &count).ok()) return false;
  for (absl::string_view key; count > 0; --count) {
    const absl::string_view before = key;
    if (!ReadText(&in, &key).ok() || key <= before || !IsName(key) || !SkipPlainValue(&in)) {
      return false;
    }
  }
  return in.empty();
}

absl::Status ForEachEncodedProperty(
    absl::string_view properties,
    absl::FunctionRef<void(absl::string_view key, absl::string_view value)> visit) {
  ByteReader in(properties);
  uint64_t count = 0;
  absl::string_view key;
  GRAPHDB_RETURN_IF_ERROR(ReadItems(&in, &count));
  for (uint64_t i = 0; i < count; ++i) {
    if (!in.Bytes(&key)) return Damaged("a text is longer than its record");
    const absl::string_view value = in.rest();
    if (!SkipValue(&in)) return Damaged("a value cannot be read");
    visit(key, value.substr(0, value.size() - in.rest().size()));
  }
  return ReadEnd(in);
}

absl::StatusOr<Value> DecodeNodeProperty(absl::string_view bytes, absl::string_view key) {
  GRAPHDB_ASSIGN_OR_RETURN(const EncodedNode parts, SplitNode(bytes));
  ByteReader in(parts.properties);
  uint64_t count = 0;
  absl::string_view name;
  GRAPHDB_RETURN_IF_ERROR(ReadItems(&in, &count));
  for (uint64_t i = 0; i < count; ++i) {
    if (!in.Bytes(&name)) return Damaged("a text is longer than its record");
    if (name == key) return DecodeValue(&in);
    if (!SkipValue(&in)) return Damaged("a value cannot be read");
  }
  return Value::Null();
}

std::string EncodeRelationshipProperties(const PropertyMap& properties) {
  std::string out(1, static_cast<char>(kRecordVersion));
  out.reserve(1 + ExpectedBytes(properties));
  EncodeProperties(&out, properties);
  return out;
}

absl::StatusOr<PropertyMap> DecodeRelationshipProperties(absl::string_view bytes) {
  ByteReader in(bytes);
  GRAPHDB_RETURN_IF_ERROR(ReadVersion(&in));
  PropertyMap properties;
  GRAPHDB_RETURN_IF_ERROR(DecodeMap(&in, 0, &properties));
  GRAPHDB_RETURN_IF_ERROR(ReadEnd(in));
  return properties;
}

std::string EncodeEnds(const RelationshipEnds& ends) {
  std::string out(1, static_cast<char>(kRecordVersion));
  PutBytes(&out, ends.type);
  PutFixed64(&out, ends.start.value());
  PutFixed64(&out, ends.end.value());
  return out;
}

absl::StatusOr<RelationshipEnds> DecodeEnds(absl::string_view bytes) {
  ByteReader in(bytes);
  GRAPHDB_RETURN_IF_ERROR(ReadVersion(&in));
  RelationshipEnds ends;
  GRAPHDB_RETURN_IF_ERROR(ReadText(&in, &ends.type));
  uint64_t start = 0;
  uint64_t end = 0;
  if (!in.Fixed64(&start)) return Damaged("the start is cut short");
  if (!in.Fixed64(&end)) return Damaged("the end is cut short");
  ends.start = ElementId(start);
  ends.end = ElementId(end);
  GRAPHDB_RETURN_IF_ERROR(ReadEnd(in));
  return ends;
}

}  // namespace graphdb::graph
