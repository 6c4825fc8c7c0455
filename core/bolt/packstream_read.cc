// Decode, DecodeRequest and Entry.
// NOLINTBEGIN(misc-no-recursion): kNestingMax limits the depth.
#include <algorithm>
#include <bit>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/base/utf8.h"
#include "core/bolt/packstream.h"
#include "core/graph/calendar.h"
#include "core/graph/duration.h"
#include "core/graph/proto_convert.h"
#include "core/graph/proto_memory.h"
#include "core/graph/temporal_math.h"
#include "core/graph/time_zone.h"

namespace graphdb::bolt {
namespace {

// Go's strings may hold any bytes. As in Neo4j, a replacement character stands for each wrong one.
std::string WithValidUtf8(absl::string_view text) {
  std::string valid;
  while (const std::optional<size_t> wrong = FirstInvalidUtf8(text)) {
    absl::StrAppend(&valid, text.substr(0, *wrong), "\ufffd");
    text.remove_prefix(*wrong + 1);
  }
  valid.append(text.data(), text.size());
  return valid;
}

using graph::kNanosPerSecond;
using graph::Temporal;
using Kind = graph::TemporalKind;
using Fields = std::vector<v1::Value>;

constexpr size_t kFloatBytes = 9;  // with the marker
constexpr uint8_t kRunMessageTag = 0x10;
constexpr uint64_t kParametersField = 1;
// Room for further entries is allocated only as they are read, because the size may be wrong.
constexpr uint64_t kReservedEntriesMax = 16;
constexpr size_t kHoldStepBytes = 1u << 20;

[[gnu::cold, gnu::noinline]] absl::Status Malformed(absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("malformed message: ", what));
}

// `shape` has a letter for each field: i for an integer, f for a float and s for a string.
bool HasShape(const Fields& fields, absl::string_view shape) {
  if (fields.size() != shape.size()) return false;
  for (size_t i = 0; i < shape.size(); ++i) {
    const bool fits = shape[i] == 'i'   ? fields[i].has_int_value()
                      : shape[i] == 'f' ? fields[i].has_float_value()
                                        : fields[i].has_string_value();
    if (!fits) return false;
  }
  return true;
}

absl::StatusOr<graph::Zone> ZoneOf(const v1::Value& field) {
  if (field.has_string_value()) return graph::NamedZone(field.string_value());
  GRAPHDB_RETURN_IF_ERROR(graph::CheckField("an offset in seconds", field.int_value(),
                                            -graph::kOffsetSecondsMax, graph::kOffsetSecondsMax));
  return graph::Zone{static_cast<int32_t>(field.int_value())};
}

absl::StatusOr<Temporal> TemporalOf(uint8_t tag, const Fields& fields) {
  const auto is = [&](char wanted, absl::string_view shape) {
    return tag == wanted && HasShape(fields, shape);
  };
  const auto number = [&fields](size_t i) { return fields[i].int_value(); };
  if (is('D', "i")) return Temporal{.kind = Kind::kDate, .days = number(0)};
  if (is('E', "iiii")) {
    return graph::MakeDuration({absl::int128(number(0)) * graph::kNanosPerMonth,
                                absl::int128(number(1)) * graph::kNanosPerDay,
                                absl::int128(number(2)) * kNanosPerSecond + number(3)});
  }
  const bool time = is('t', "i") || is('T', "ii");
  const bool local_seconds = is('F', "iii") || is('f', "iis");  // the date-times of Bolt 4.4
  if (!time && !local_seconds && !is('d', "ii") && !is('I', "iii") && !is('i', "iis")) {
    return absl::InvalidArgumentError(absl::StrCat(
        "a structure with the tag ", tag, " and these fields cannot be a parameter; only temporal ",
        "values and points can"));
  }
  const bool zoned = tag != 't' && tag != 'd';
  GRAPHDB_ASSIGN_OR_RETURN(const graph::Zone zone, ZoneOf(zoned ? fields.back() : v1::Value()));
  if (time) {
    return Temporal{.kind = zoned ? Kind::kTime : Kind::kLocalTime,
                    .seconds = number(0) / kNanosPerSecond,
                    .nanos = static_cast<int32_t>(number(0) % kNanosPerSecond),
                    .offset = zone.offset};
  }
  GRAPHDB_RETURN_IF_ERROR(graph::CheckField("nanoseconds", number(1), 0, kNanosPerSecond - 1));
  if (local_seconds) {
    const Temporal local = Narrow(graph::AtInstant(number(0), static_cast<int32_t>(number(1)), {}),
                                  Kind::kLocalDateTime);
    GRAPHDB_RETURN_IF_ERROR(graph::CheckTemporal(local));
    return graph::AtLocalTime(local, zone);
  }
  return Narrow(graph::AtInstant(number(0), static_cast<int32_t>(number(1)), zone),
                zoned ? Kind::kDateTime : Kind::kLocalDateTime);
}

absl::Status ToValue(uint8_t tag, const Fields& fields, v1::Value* out) {
  if ((tag == 'X' && HasShape(fields, "iff")) || (tag == 'Y' && HasShape(fields, "ifff"))) {
    GRAPHDB_RETURN_IF_ERROR(graph::CheckField("srid", fields[0].int_value(), 0, UINT16_MAX));
    GRAPHDB_ASSIGN_OR_RETURN(
        const graph::Point point,
        graph::MakePoint(graph::Point{static_cast<uint32_t>(fields[0].int_value()),
                                      fields[1].float_value(), fields[2].float_value(),
                                      tag == 'Y' ? fields[3].float_value() : 0}));
    if (point.is_3d() != (tag == 'Y')) return Malformed("a point does not fit its srid");
    graph::ToProto(point, out->mutable_point_value());
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const Temporal temporal, TemporalOf(tag, fields));
  GRAPHDB_RETURN_IF_ERROR(graph::CheckTemporal(temporal));
  graph::ToProto(temporal, out->mutable_temporal_value());
  return absl::OkStatus();
}

class Reader {
 public:
  Reader(absl::string_view bytes, size_t values_max, MemoryHold* hold)
      : in_(bytes),
        values_max_(values_max),
        hold_(hold),
        is_large_(bytes.size() > kSmallMessageBytesMax),
        memory_bytes_(bytes.size()) {}

  absl::StatusOr<Message> Whole(bool packs_parameters) {
    uint8_t marker = 0;
    if (!in_.Fixed8(&marker)) return CutShort();
    if (marker >> 4 != 0xb) return Malformed("it is not a structure");
    GRAPHDB_ASSIGN_OR_RETURN(Message message, Structure(marker & 0xfu, 0, packs_parameters));
    if (!in_.empty()) return Malformed("bytes follow its last field");
    return message;
  }

 private:
  static absl::Status CutShort() { return Malformed("it ends inside a value"); }

  // Precedes the allocation.
  absl::Status Count(size_t values, size_t bytes) {
    values_ += values;
    memory_bytes_ += bytes;
    const bool is_small = !is_large_ && values_ <= kSmallMessageValuesMax;
    return is_small && values_ <= values_max_ ? absl::OkStatus() : CheckLimits();
  }

  [[gnu::noinline]] absl::Status CheckLimits() {
    if (values_ > values_max_) {
      return absl::ResourceExhaustedError(
          absl::StrCat("bolt.values_max: a message has more than ", values_max_, " values"));
    }
    if (hold_ == nullptr || memory_bytes_ <= hold_->bytes()) return absl::OkStatus();
    return hold_->Resize(memory_bytes_ + kHoldStepBytes);
  }

  bool AreFloatsNext(uint64_t count) const {
    const absl::string_view rest = in_.rest();
    if (count > rest.size() / kFloatBytes) return false;
    for (uint64_t i = 0; i < count; ++i) {
      if (rest[i * kFloatBytes] != '\xc1') return false;
    }
    return true;
  }

  absl::Status List(uint64_t size, v1::ListValue* list, int depth) {
    if (!packs_ || size < graph::kPackedFloatsMin() || depth >= kNestingMax ||
        !AreFloatsNext(size)) {
      while (size-- > 0) GRAPHDB_RETURN_IF_ERROR(Value(list->add_items(), depth + 1));
      return absl::OkStatus();
    }
    GRAPHDB_RETURN_IF_ERROR(Count(size, size * sizeof(double)));
    absl::string_view items;
    in_.Raw(size * kFloatBytes, &items);
    list->mutable_floats()->Reserve(static_cast<int>(size));
    double* const floats = list->mutable_floats()->AddNAlreadyReserved(static_cast<int>(size));
    for (uint64_t i = 0; i < size; ++i) {
      floats[i] = std::bit_cast<double>(LoadBig64(items.data() + i * kFloatBytes + 1));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Message> Structure(uint64_t fields, int depth, bool packs_parameters = false) {
    Message message;
    if (!in_.Fixed8(&message.tag)) return CutShort();
    message.fields.reserve(fields);
    for (uint64_t i = 0; i < fields; ++i) {
      // The other fields hold a transaction's metadata, which is shown to other nodes and clients.
      if (packs_parameters) packs_ = message.tag == kRunMessageTag && i == kParametersField;
      GRAPHDB_RETURN_IF_ERROR(Value(&message.fields.emplace_back(), depth + 1));
    }
    return message;
  }

  absl::Status Text(uint64_t size, std::string* out) {
    absl::string_view text;
    if (!in_.Raw(size, &text)) return CutShort();
    GRAPHDB_RETURN_IF_ERROR(Count(0, graph::kProtoHolderBytes + size));
    if (FirstInvalidUtf8(text).has_value()) {
      *out = WithValidUtf8(text);
    } else {
      out->append(text.data(), text.size());
    }
    return absl::OkStatus();
  }

  // `kind` is the upper half of the marker of the short form.
  absl::Status Sized(uint64_t kind, uint64_t size, v1::Value* out, int depth) {
    if (kind == 0x8) return Text(size, out->mutable_string_value());
    if (size > in_.rest().size()) return CutShort();
    GRAPHDB_RETURN_IF_ERROR(Count(0, graph::kProtoHolderBytes));
    if (kind == 0x9) return List(size, out->mutable_list_value(), depth);
    if (kind == 0xa) {
      v1::MapValue* const map = out->mutable_map_value();
      map->mutable_entries()->Reserve(static_cast<int>(std::min(size, kReservedEntriesMax)));
      while (size-- > 0) GRAPHDB_RETURN_IF_ERROR(MapEntry(map->add_entries(), depth + 1));
      return absl::OkStatus();
    }
    GRAPHDB_ASSIGN_OR_RETURN(const Message structure, Structure(size, depth));
    return ToValue(structure.tag, structure.fields, out);
  }

  absl::Status MapEntry(v1::MapEntry* entry, int depth) {
    // Most keys are strings in the short form, which need no v1::Value.
    if (!in_.empty() && static_cast<uint8_t>(in_.rest()[0]) >> 4 == 0x8) {
      uint8_t marker = 0;
      GRAPHDB_RETURN_IF_ERROR(BeginValue(depth, &marker));
      GRAPHDB_RETURN_IF_ERROR(Text(marker & 0xfu, entry->mutable_key()));
    } else {
      v1::Value key;
      GRAPHDB_RETURN_IF_ERROR(Value(&key, depth));
      if (!key.has_string_value()) return Malformed("the key of a dictionary is not a string");
      entry->set_key(std::move(*key.mutable_string_value()));
    }
    return Value(entry->mutable_value(), depth);
  }

  // The markers from C0 to DF. Their last two bits give the length of the number that follows.
  absl::Status Marked(uint64_t marker, v1::Value* out, int depth) {
    if (marker == 0xc0) return absl::OkStatus();
    if (marker == 0xc2 || marker == 0xc3) {
      out->set_bool_value(marker == 0xc3);
      return absl::OkStatus();
    }
    const uint64_t family = marker & ~uint64_t{3};
    const size_t size = marker == 0xc1 ? 8 : size_t{1} << (marker & 3);
    if (family == 0xc4 || family == 0xdc || (family > 0xc8 && size == 8)) {
      return Malformed(absl::StrCat("unknown marker ", marker));
    }
    absl::string_view bytes;
    if (!in_.Raw(size, &bytes)) return CutShort();
    uint64_t number = 0;
    for (const char byte : bytes) number = number << 8 | static_cast<uint8_t>(byte);
    if (marker == 0xc1) {
      out->set_float_value(std::bit_cast<double>(number));
    } else if (family == 0xc8) {
      const size_t unused = 64 - 8 * size;
      out->set_int_value(static_cast<int64_t>(number << unused) >> unused);
    } else if (family == 0xcc) {
      if (!in_.Raw(number, &bytes)) return CutShort();
      GRAPHDB_RETURN_IF_ERROR(Count(0, graph::kProtoHolderBytes + bytes.size()));
      out->set_bytes_value(bytes.data(), bytes.size());
    } else {
      return Sized(0x8 + (family - 0xd0) / 4, number, out, depth);
    }
    return absl::OkStatus();
  }

  [[gnu::cold, gnu::noinline]] static absl::Status TooDeep() {
    return absl::ResourceExhaustedError(
        absl::StrCat("bolt.nesting_max: a value is nested deeper than ", kNestingMax));
  }

  absl::Status BeginValue(int depth, uint8_t* marker) {
    if (depth > kNestingMax) return TooDeep();
    GRAPHDB_RETURN_IF_ERROR(Count(1, graph::kProtoValueBytes));
    return in_.Fixed8(marker) ? absl::OkStatus() : CutShort();
  }

  absl::Status Value(v1::Value* out, int depth) {
    uint8_t marker = 0;
    GRAPHDB_RETURN_IF_ERROR(BeginValue(depth, &marker));
    if (marker >= 0x80 && marker < 0xc0) return Sized(marker >> 4, marker & 0xfu, out, depth);
    if (marker >= 0xc0 && marker < 0xe0) return Marked(marker, out, depth);
    if (marker >> 4 == 0xe) return Malformed(absl::StrCat("unknown marker ", marker));
    out->set_int_value(static_cast<int8_t>(marker));
    return absl::OkStatus();
  }

  ByteReader in_;
  const size_t values_max_;
  MemoryHold* const hold_;
  const bool is_large_;
  size_t memory_bytes_;
  size_t values_ = 0;
  bool packs_ = false;  // in the field that is being read
};

}  // namespace

absl::StatusOr<Message> Decode(absl::string_view bytes) {
  return Reader(bytes, kValuesMax, nullptr).Whole(/*packs_parameters=*/false);
}

absl::StatusOr<Message> DecodeRequest(absl::string_view bytes, size_t values_max,
                                      MemoryHold* memory) {
  return Reader(bytes, values_max, memory).Whole(/*packs_parameters=*/true);
}

const v1::Value& Entry(const v1::Value& map, absl::string_view key) {
  const v1::Value* found = &v1::Value::default_instance();
  for (const v1::MapEntry& entry : map.map_value().entries()) {
    if (entry.key() == key) found = &entry.value();
  }
  return *found;
}

}  // namespace graphdb::bolt
// NOLINTEND(misc-no-recursion)
