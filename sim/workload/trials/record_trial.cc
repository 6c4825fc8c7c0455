// TryRecords.
#include <bit>
#include <cmath>
#include <limits>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/numeric/int128.h"
#include "absl/strings/escaping.h"
#include "core/base/coding.h"
#include "core/graph/codec.h"
#include "core/graph/element_digest.h"
#include "core/graph/proto_convert.h"
#include "core/graph/random_element.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

using graph::Temporal;
using graph::Value;

constexpr int kRecordCases = 40;
constexpr size_t kShownRecordBytes = 200;

// The fields that a record has for each type of temporal value, by its number.
constexpr absl::string_view kTemporalFields[] = {"", "d", "sn", "sno", "dsn", "dsnoz", "mdsn", ""};

bool HasField(const Temporal& value, char field) {
  return kTemporalFields[static_cast<size_t>(value.kind)].find(field) != absl::string_view::npos;
}

bool HasHeight(uint32_t srid) { return srid == 4979 || srid == 9157; }

// NOLINTBEGIN(misc-no-recursion): the depth of a drawn value is limited.
// Writes records from the description of their format. It counts the places at which a record can
// be malformed, and makes the one with the number `flawed_place` so.
class FormatWriter {
 public:
  explicit FormatWriter(uint64_t flawed_place = UINT64_MAX) : flawed_place_(flawed_place) {}

  FormatWriter& Byte(uint64_t byte) {
    bytes.push_back(static_cast<char>(byte));
    return *this;
  }
  FormatWriter& Word(uint64_t word) {
    for (int i = 0; i < 8; ++i) Byte(word >> (8 * i));
    return *this;
  }
  FormatWriter& Text(const std::string& text) {
    Varint(text.size());
    bytes += text;
    return *this;
  }
  FormatWriter& Labels(std::vector<std::string> labels) {
    Disorder(&labels);
    Varint(labels.size());
    for (const std::string& label : labels) Text(label);
    return *this;
  }
  FormatWriter& Map(const graph::PropertyMap& map) {
    std::vector<std::string> keys;
    for (const auto& [key, value] : map) keys.push_back(key);
    Disorder(&keys);
    Varint(keys.size());
    for (const std::string& key : keys) Text(key).Any(map.at(key));
    return *this;
  }
  FormatWriter& Any(const Value& value) {
    Byte(Flaw("an unknown kind") ? 10 : static_cast<uint64_t>(value.kind()));
    if (value.is_boolean()) Byte(Flaw("the boolean 2") ? 2 : value.boolean() ? 1 : 0);
    if (value.is_integer()) Word(static_cast<uint64_t>(value.integer()));
    if (value.is_float()) Float(value.float_value());
    if (value.is_string()) Text(value.string());
    if (value.is_bytes()) Text(value.bytes());
    if (value.is_map()) Map(value.map());
    if (value.is_temporal()) Time(value.temporal());
    if (value.is_point()) Place(value.point());
    if (!value.is_list()) return *this;
    Varint(value.list().size());
    for (const Value& item : value.list()) Any(item);
    return *this;
  }
  FormatWriter& End() { return Flaw("a trailing byte") ? Byte(0) : *this; }

  std::string bytes;
  uint64_t places = 0;
  const char* flaw = "no flaw";

 private:
  bool Flaw(const char* name) {
    if (places++ != flawed_place_) return false;
    flaw = name;
    return true;
  }
  void Disorder(std::vector<std::string>* names) {
    if (!names->empty() && Flaw("a repeated name")) names->push_back(std::string(names->back()));
    if (names->size() > 1 && Flaw("unsorted names")) std::swap(names->front(), names->back());
  }
  void Varint(uint64_t number) {
    for (; number >= 0x80; number >>= 7) Byte(number | 0x80);
    Flaw("a padded varint") ? Byte(number | 0x80).Byte(0) : Byte(number);
  }
  void Zigzag(int64_t number) {
    const auto bits = static_cast<uint64_t>(number);
    Varint(number < 0 ? 2 * ~bits + 1 : 2 * bits);
  }
  void Zigzag32(int64_t number) {
    Zigzag(number + (Flaw("a number beyond 32 bits") ? int64_t{1} << 32 : 0));
  }
  void Float(double number) {
    constexpr uint64_t kNan = 0x7ff8'0000'0000'0000;
    const uint64_t bits = std::isnan(number) ? kNan : std::bit_cast<uint64_t>(number);
    Word(Flaw("a NaN with a payload") ? kNan + 1 : bits);
  }
  void Time(const Temporal& value) {
    Byte(static_cast<uint64_t>(value.kind));
    if (HasField(value, 'm')) Zigzag(value.months);
    if (HasField(value, 'd')) Zigzag(value.days);
    if (HasField(value, 's')) Zigzag(value.seconds);
    if (HasField(value, 'n')) Zigzag32(value.nanos);
    if (HasField(value, 'o')) Zigzag32(value.offset);
    if (HasField(value, 'z')) Text(value.zone);
  }
  void Place(const graph::Point& point) {
    Zigzag32(point.srid);
    Float(point.x);
    Float(point.y);
    if (HasHeight(point.srid)) Float(point.z);
  }

  const uint64_t flawed_place_;
};
// NOLINTEND(misc-no-recursion)

void BeginRecord(absl::string_view kind, const FormatWriter& writer, TrialReport& report) {
  report.BeginCase(absl::StrCat(kind, " with ", writer.flaw, " (",
                                absl::BytesToHexString(writer.bytes.substr(0, kShownRecordBytes)),
                                ")"));
}

// Returns the bytes that `write` gives without a flaw.
template <typename Content, typename Write, typename Decode>
std::string TryRecord(const Content& content, Write write, Decode decode, Random& rng,
                      TrialReport& report) {
  FormatWriter intact;
  write(intact.Byte(1)).End();
  BeginRecord("a record", intact, report);
  const absl::StatusOr<Content> decoded = decode(intact.bytes);
  report.Expect(decoded.ok() && *decoded == content, "it is not decoded to its content");
  const size_t cut = rng.Below(intact.bytes.size());
  report.Expect(absl::IsDataLoss(decode(intact.bytes.substr(0, cut)).status()),
                absl::StrCat("its first ", cut, " bytes are not refused"));
  report.Expect(absl::IsUnimplemented(decode("\x02" + intact.bytes.substr(1)).status()),
                "another version of it is not refused");
  FormatWriter flawed(rng.Below(intact.places));
  write(flawed.Byte(1)).End();
  BeginRecord("a record", flawed, report);
  report.Expect(absl::IsDataLoss(decode(flawed.bytes).status()), "it is not refused");
  BeginRecord("a record", intact, report);
  return intact.bytes;
}

// The readers that skip parts of a record may overlook damage there, but must not answer wrongly.
void TryPartialReaders(const graph::Node& node, absl::string_view bytes, size_t size,
                       TrialReport& report) {
  const bool whole = size == bytes.size();
  const bool has_labels = size > FormatWriter().Labels(node.labels).bytes.size();
  const absl::string_view record = bytes.substr(0, size);
  const std::string of_cut = absl::StrCat(" in its first ", size, " bytes");
  for (const char* const label : {"Person", "a", "absent"}) {
    const absl::StatusOr<bool> found = graph::NodeHasLabel(record, label);
    report.Expect(found.ok() ? has_labels && *found == absl::c_linear_search(node.labels, label)
                             : !has_labels,
                  "a label is misread" + of_cut);
  }
  graph::PropertyMap wanted = node.properties;
  wanted["~absent"];
  for (const auto& [key, value] : wanted) {
    const absl::StatusOr<Value> found = graph::DecodeNodeProperty(record, key);
    report.Expect(found.ok() ? *found == value && (whole || !value.is_null()) : !whole,
                  "a property is misread" + of_cut);
  }
  const absl::StatusOr<graph::EncodedNode> parts = graph::SplitNode(record);
  report.Expect(parts.ok() == has_labels, "the end of the labels is misread" + of_cut);
  if (!parts.ok()) return;
  FormatWriter listed;
  const absl::Status status = graph::ForEachEncodedProperty(
      parts->properties, [&listed](absl::string_view key, absl::string_view value) {
        absl::StrAppend(&listed.Text(std::string(key)).bytes, value);
      });
  report.Expect(status.ok() ? whole && listed.bytes == parts->properties.substr(1) : !whole,
                "the properties are listed wrongly" + of_cut);
}

FormatWriter DigestHead(char tag, uint64_t id, std::optional<Timestamp> version) {
  FormatWriter head;
  head.Byte(static_cast<uint8_t>(tag)).Word(id).Byte(version.has_value() ? 'v' : '-');
  if (version.has_value()) head.Word(version->value());
  return head;
}

void TryElementRecords(Random& rng, TrialReport& report) {
  graph::Node node = graph::RandomNode(&rng, ElementId(rng.Next()));
  node.properties["nested"] = Value::List({graph::RandomValue(&rng, 3)});
  if (rng.Chance(1, 2)) {
    node.properties["numbers"] =
        Value::List({Value::Float(0.5), Value::Integer(-7), graph::RandomScalar(&rng)});
  }
  const graph::Relationship edge{RelationshipId(rng.Next()), "KNOWS", node.id, ElementId(7),
                                 node.properties};
  const auto of_node = [&](FormatWriter& out) -> FormatWriter& {
    return out.Labels(node.labels).Map(node.properties);
  };
  const auto of_edge = [&](FormatWriter& out) -> FormatWriter& { return out.Map(edge.properties); };
  const auto of_ends = [&](FormatWriter& out) -> FormatWriter& {
    return out.Text(edge.type).Word(edge.start.value()).Word(edge.end.value());
  };
  const auto decode = [&](absl::string_view bytes) { return graph::DecodeNode(node.id, bytes); };
  const std::string record = TryRecord(node, of_node, decode, rng, report);
  report.Expect(graph::EncodeNode(node) == record, "the node is encoded otherwise");
  TryPartialReaders(node, record, record.size(), report);
  TryPartialReaders(node, record, rng.Below(record.size()), report);
  TryPartialReaders(node, record, rng.Below(std::min<size_t>(record.size(), 24)), report);
  report.Expect(TryRecord(edge.properties, of_edge, graph::DecodeRelationshipProperties, rng,
                          report) == graph::EncodeRelationshipProperties(edge.properties),
                "the properties are encoded otherwise");
  const graph::RelationshipEnds ends{edge.type, edge.start, edge.end};
  report.Expect(TryRecord(ends, of_ends, graph::DecodeEnds, rng, report) == graph::EncodeEnds(ends),
                "the ends are encoded otherwise");

  const Hash128 key{rng.Next(), rng.Next()};
  const auto version = rng.Chance(1, 2) ? std::optional(Timestamp(rng.Next())) : std::nullopt;
  FormatWriter node_bytes = DigestHead('n', node.id.value(), version);
  FormatWriter edge_bytes = DigestHead('e', edge.id.value(), version);
  report.Expect(
      graph::NodeDigest(key, node, version) == KeyedHash128(key, of_node(node_bytes).bytes) &&
          graph::RelationshipDigest(key, edge, version) ==
              KeyedHash128(key, of_edge(of_ends(edge_bytes)).bytes),
      "its digest is of other bytes");
}

// `stored` and `sent` are what a record and a message must yield; unset if they must be refused.
void ExpectAccepted(const Value& value, const std::optional<Value>& stored,
                    const std::optional<Value>& sent, TrialReport& report) {
  FormatWriter writer;
  writer.Any(value);
  BeginRecord("a value", writer, report);
  ByteReader in(writer.bytes);
  const absl::StatusOr<Value> decoded = graph::DecodeValue(&in);
  report.Expect(decoded.ok() ? stored == *decoded : !stored.has_value(),
                "its record is wrongly accepted or refused");
  v1::Value message;
  graph::ToProto(value, &message);
  const absl::StatusOr<Value> converted = graph::FromProto(message);
  report.Expect(converted.ok() ? sent == *converted : !sent.has_value(),
                "its message is wrongly accepted or refused");
}

std::optional<Value> IfValid(const Temporal& value) {
  const bool is_duration = HasField(value, 'm');
  const absl::int128 length =
      absl::int128(value.months) * 2'629'746 + absl::int128(value.days) * 86'400 + value.seconds;
  const bool in_calendar = value.days >= -365'243'219'162 && value.days <= 365'241'780'471 &&
                           value.seconds >= 0 && value.seconds < 86'400;
  const bool valid = (HasField(value, 'd') || HasField(value, 's')) &&
                     (is_duration ? length >= INT64_MIN && length <= INT64_MAX : in_calendar) &&
                     value.nanos >= 0 && value.nanos <= 999'999'999 &&
                     std::abs(value.offset) <= 18 * 3600 && value.zone.size() <= 64 &&
                     value.zone.find_first_of(" ]") == std::string::npos;
  return valid ? std::optional(Value::OfTemporal(value)) : std::nullopt;
}

void TryTemporalLimits(Random& rng, TrialReport& report) {
  Temporal value{.kind = static_cast<graph::TemporalKind>(rng.Below(std::size(kTemporalFields)))};
  Temporal stored = value;
  const char field = OneOf(rng, {'m', 'd', 's', 'n', 'o', 'z'});
  if (field == 'm') value.months = OneOf<int64_t>(rng, {1, -1, INT64_MAX / 8, INT64_MIN / 8});
  if (field == 'd') {
    value.days =
        OneOf<int64_t>(rng, {-365'243'219'163, -365'243'219'162, 365'241'780'471, 365'241'780'472});
  }
  if (field == 's') value.seconds = OneOf<int64_t>(rng, {-1, 1, 86'399, 86'400});
  if (field == 'n') value.nanos = OneOf(rng, {-1, 1, 999'999'999, 1'000'000'000});
  if (field == 'o') value.offset = OneOf(rng, {-64'801, -64'800, 64'800, 64'801});
  if (field == 'z') {
    value.zone = OneOf<std::string>(
        rng, {"Etc/GMT+1", "A_b-c", "a b", "a]", std::string(64, 'z'), std::string(65, 'z')});
  }
  if (HasField(value, field)) stored = value;
  ExpectAccepted(Value::OfTemporal(value), IfValid(stored),
                 HasField(value, field) ? IfValid(value) : std::nullopt, report);
}

void TryPointLimits(Random& rng, TrialReport& report) {
  using Limits = std::numeric_limits<double>;
  graph::Point point{OneOf<uint32_t>(rng, {4326, 4979, 7203, 9157, 4327})};
  *OneOf(rng, {&point.x, &point.y, &point.z}) = OneOf(
      rng, {-0.0, 90.0, -90.5, 180.0, -180.0, 180.5, Limits::infinity(), Limits::quiet_NaN()});
  const bool on_earth = point.srid == 4326 || point.srid == 4979;
  const auto if_valid = [on_earth](const graph::Point& one) {
    const auto is_plain = [](double c) { return std::isfinite(c) && (c != 0 || !std::signbit(c)); };
    const bool valid = one.srid != 4327 && is_plain(one.x) && is_plain(one.y) && is_plain(one.z) &&
                       (HasHeight(one.srid) || one.z == 0) &&
                       (!on_earth || (std::abs(one.x) <= 180 && std::abs(one.y) <= 90));
    return valid ? std::optional(Value::OfPoint(one)) : std::nullopt;
  };
  // Adding 0 turns -0.0 into 0.0.
  const double x = on_earth && point.x == 180.5 ? -179.5 : point.x + 0.0;
  ExpectAccepted(Value::OfPoint(point),
                 if_valid({point.srid, point.x, point.y, HasHeight(point.srid) ? point.z : 0}),
                 if_valid({point.srid, x, point.y + 0.0, point.z + 0.0}), report);
}

void TryNestingLimit(Random& rng, TrialReport& report) {
  const int64_t depth = rng.Between(32, 33);
  Value value = rng.Chance(1, 2) ? Value::Integer(1) : Value::String("a");
  for (int64_t level = 1; level < depth; ++level) {
    value = rng.Chance(1, 2) ? Value::List({value}) : Value::Map({{"k", value}});
  }
  const auto accepted = depth == 32 ? std::optional(value) : std::nullopt;
  ExpectAccepted(value, accepted, accepted, report);
}

}  // namespace

void TryRecords(Random& rng, TrialReport& report) {
  for (int i = 0; i < kRecordCases && report.ok(); ++i) {
    if (i % 2 == 0) TryElementRecords(rng, report);
    if (i % 8 == 0) TryNestingLimit(rng, report);
    TryTemporalLimits(rng, report);
    TryPointLimits(rng, report);
  }
}

}  // namespace graphdb::sim
