// NOLINTBEGIN(misc-no-recursion): kValueDepthMax limits the depth.
#include "core/migrate/neo4j/value_reader.h"

#include <bit>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/bolt/packstream.h"
#include "core/graph/codec.h"
#include "core/graph/proto_convert.h"

namespace graphdb::migrate::neo4j {
namespace {

using graph::Value;

constexpr uint8_t kOfString = 0x8, kOfList = 0x9, kOfMap = 0xa, kOfStructure = 0xb;
constexpr uint8_t kOfNull = 0xc0, kOfFloat = 0xc1, kOfFalse = 0xc2, kOfTrue = 0xc3;
constexpr uint8_t kOfInteger = 0xc8, kOfBytes = 0xcc, kFirstLongForm = 0xd0;

}  // namespace

Value ValueReader::Fail() {
  malformed_ = true;
  rest_ = {};
  return {};
}

absl::string_view ValueReader::Raw(uint64_t size) {
  if (size > rest_.size()) Fail();
  const absl::string_view bytes = rest_.substr(0, size);
  rest_.remove_prefix(bytes.size());
  return bytes;
}

ValueReader::Head ValueReader::ReadHead() {
  const absl::string_view first = Raw(1);
  if (first.empty()) return {kOfNull};
  const auto marker = static_cast<uint8_t>(first[0]);
  if (marker < 0x80 || marker >= 0xf0) {
    return {kOfInteger, static_cast<uint64_t>(int64_t{static_cast<int8_t>(marker)})};
  }
  if (marker < kOfNull) return {static_cast<uint8_t>(marker >> 4), marker & 0xfu};
  if (marker == kOfNull || marker == kOfFalse || marker == kOfTrue) return {marker};
  // The last two bits of the marker give the length of the number that follows.
  const auto family = static_cast<uint8_t>(marker == kOfFloat ? marker : marker & ~3);
  const size_t size = marker == kOfFloat ? 8 : size_t{1} << (marker & 3);
  if (size == 8 && family > kOfInteger) Fail();  // no size has 64 bits
  uint64_t number = 0;
  for (const char byte : Raw(size)) number = number << 8 | static_cast<uint8_t>(byte);
  if (family == kOfInteger) {
    const size_t unused = 64 - 8 * size;
    return {family, static_cast<uint64_t>(static_cast<int64_t>(number << unused) >> unused)};
  }
  if (family < kFirstLongForm || family > kFirstLongForm + 8) return {family, number};
  return {static_cast<uint8_t>(kOfString + (family - kFirstLongForm) / 4), number};
}

uint64_t ValueReader::ListHead() {
  const Head head = ReadHead();
  if (head.kind != kOfList || head.number > rest_.size()) Fail();
  return malformed_ ? 0 : head.number;
}

std::optional<graph::PropertyMap> ValueReader::Properties() {
  const Head head = ReadHead();
  if (head.kind == kOfMap) return ReadEntries(head.number, 0);
  if (head.kind != kOfNull) Fail();
  return std::nullopt;
}

graph::PropertyMap ValueReader::ReadEntries(uint64_t count, int depth) {
  graph::PropertyMap map;
  for (; count > 0 && !malformed_; --count) {
    const Head head = ReadHead();
    if (head.kind != kOfString) Fail();
    const absl::string_view key = Raw(head.number);
    const bool had_problem = !problem.empty();
    Value value = Read(depth + 1);
    if (!value.is_null()) map.emplace(key, std::move(value));
    if (depth == 0 && !had_problem && !problem.empty()) {
      problem = absl::StrCat("its property `", key, "` ", problem);
    }
  }
  return map;
}

Value ValueReader::Read(int depth) {
  if (depth > graph::kValueDepthMax) return Fail();
  const absl::string_view begin = rest_;
  const Head head = ReadHead();
  switch (head.kind) {
    case kOfNull:
      return {};
    case kOfFalse:
    case kOfTrue:
      return Value::Boolean(head.kind == kOfTrue);
    case kOfInteger:
      return Value::Integer(static_cast<int64_t>(head.number));
    case kOfFloat:
      return Value::Float(std::bit_cast<double>(head.number));
    case kOfString:
      return Value::String(std::string(Raw(head.number)));
    case kOfBytes:
      return Value::OfBytes(std::string(Raw(head.number)));
    case kOfList: {
      graph::ValueList items;
      for (uint64_t i = 0; i < head.number && !malformed_; ++i) items.push_back(Read(depth + 1));
      return Value::List(std::move(items));
    }
    case kOfMap: {
      // Bolt 5 has a map in the place of a value of a newer type. No property can be a map.
      graph::PropertyMap entries = ReadEntries(head.number, depth + 1);
      const Value& type = entries["originalType"];
      if (problem.empty()) {
        problem = absl::StrCat("has the type ", type.is_string() ? type.string() : "MAP",
                               ", which GraphDB cannot store");
      }
      return {};
    }
    case kOfStructure:
      return ReadStructure(begin, head.number, depth);
    default:
      return Fail();
  }
}

// The server's decoder knows the temporal values and points.
Value ValueReader::ReadStructure(absl::string_view begin, uint64_t fields, int depth) {
  Raw(1);
  for (; fields > 0; --fields) Read(depth + 1);
  if (malformed_) return {};
  const absl::StatusOr<bolt::Message> alone =
      bolt::Decode(absl::StrCat("\xb1\x71", begin.substr(0, begin.size() - rest_.size())));
  absl::StatusOr<Value> value = alone.ok() ? graph::FromProto(alone->fields[0]) : alone.status();
  if (value.ok()) return *std::move(value);
  if (problem.empty()) problem = absl::StrCat("cannot be stored: ", value.status().message());
  return {};
}

}  // namespace graphdb::migrate::neo4j
// NOLINTEND(misc-no-recursion)
