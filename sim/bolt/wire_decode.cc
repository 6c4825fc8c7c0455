// DecodeWireMessage.
#include <bit>
#include <cstdlib>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "sim/bolt/wire.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
namespace graphdb::sim {
namespace {

using Fields = std::vector<v1::Value>;
using Time = v1::TemporalValue;

constexpr int64_t kBillion = 1'000'000'000;

// One letter for the kind of each field.
std::string ShapeOf(const Fields& fields) {
  std::string shape;
  for (const v1::Value& field : fields) {
    shape += field.has_int_value()      ? 'i'
             : field.has_float_value()  ? 'f'
             : field.has_string_value() ? 's'
             : field.has_list_value()   ? 'l'
             : field.has_map_value()    ? 'm'
                                        : '?';
  }
  return shape;
}

uint64_t IdOf(const v1::Value& field) { return static_cast<uint64_t>(field.int_value()); }

void SetLocalSeconds(int64_t seconds, Time* out) {
  out->set_seconds((seconds % 86'400 + 86'400) % 86'400);
  out->set_days((seconds - out->seconds()) / 86'400);
}

class Decoder {
 public:
  Decoder(absl::string_view bytes, WireDialect dialect) : rest_(bytes), dialect_(dialect) {}

  absl::StatusOr<WireMessage> Message() {
    const uint64_t marker = Number(1);
    Require(marker >> 4 == 0xb, "it is not a structure");
    WireMessage message = Structure(marker & 0xf);
    Require(rest_.empty(), "bytes follow its last field");
    if (problem_.empty()) return message;
    return absl::InvalidArgumentError("a Bolt answer is malformed: " + problem_);
  }

 private:
  bool Require(bool condition, absl::string_view problem) {
    if (!condition && problem_.empty()) problem_ = std::string(problem);
    return condition;
  }

  std::string Take(uint64_t size) {
    Require(size <= rest_.size(), "it ends inside a value");
    std::string bytes(rest_.substr(0, size));
    rest_.remove_prefix(bytes.size());
    return bytes;
  }

  uint64_t Number(uint64_t size) {
    uint64_t number = 0;
    for (const char byte : Take(size)) number = number << 8 | static_cast<uint8_t>(byte);
    return number;
  }

  WireMessage Structure(uint64_t fields) {
    WireMessage message{static_cast<uint8_t>(Number(1)), {}};
    while (fields-- > 0) message.fields.push_back(Value());
    return message;
  }

  // The size of a string, list, dictionary or byte array.
  uint64_t Size(uint64_t marker) {
    if (marker < 0xc0) return marker & 0xf;
    const uint64_t form = marker & 3;
    const uint64_t size = Number(uint64_t{1} << form);
    const uint64_t least = form == 2 ? 65'536 : form == 1 ? 256 : marker == 0xcc ? 0 : 16;
    Require(form < 3 && size >= least, "a size is not in its shortest form");
    return size;
  }

  v1::Value Value() {
    v1::Value out;
    const uint64_t marker = Number(1);
    const uint64_t family = marker < 0xc0 ? marker & 0xf0 : marker & 0xfc;
    if (marker < 0x80 || marker >= 0xf0) {
      out.set_int_value(static_cast<int8_t>(marker));
    } else if (marker == 0xc1) {
      out.set_float_value(std::bit_cast<double>(Number(8)));
    } else if (marker == 0xc2 || marker == 0xc3) {
      out.set_bool_value(marker == 0xc3);
    } else if (family == 0xc8) {
      const int form = static_cast<int>(marker & 3);
      const int unused = 64 - (8 << form);
      out.set_int_value(static_cast<int64_t>(Number(uint64_t{1} << form) << unused) >> unused);
      Require(form == ShortestIntegerForm(out.int_value()), "an integer is too wide");
    } else if (family == 0xcc) {
      out.set_bytes_value(Take(Size(marker)));
    } else if (family == 0x80 || family == 0xd0) {
      out.set_string_value(Take(Size(marker)));
    } else if (family == 0x90 || family == 0xd4) {
      v1::ListValue* const list = out.mutable_list_value();
      for (uint64_t n = Size(marker); n > 0 && problem_.empty(); --n) *list->add_items() = Value();
    } else if (family == 0xa0 || family == 0xd8) {
      Entries(Size(marker), out.mutable_map_value());
    } else if (family == 0xb0) {
      const WireMessage structure = Structure(marker & 0xf);
      Convert(static_cast<char>(structure.tag), structure.fields, &out);
    } else {
      Require(marker == 0xc0, "a marker is unknown");
    }
    return out;
  }

  void Entries(uint64_t count, v1::MapValue* map) {
    for (; count > 0 && problem_.empty(); --count) {
      const v1::Value key = Value();
      Require(key.has_string_value(), "a key is not a string");
      v1::MapEntry* const entry = map->add_entries();
      entry->set_key(key.string_value());
      *entry->mutable_value() = Value();
    }
  }

  // The element ids follow the other fields, and repeat the numbers at the start.
  bool IsElement(const Fields& fields, absl::string_view shape, size_t ids) {
    if (!dialect_.element_ids) ids = 0;
    if (ShapeOf(fields) != absl::StrCat(shape, std::string(ids, 's'))) return false;
    for (size_t i = 0; i < ids; ++i) {
      Require(fields[shape.size() + i].string_value() == absl::StrCat(fields[i].int_value()),
              "an element id differs from the id");
    }
    return true;
  }

  void Convert(char tag, const Fields& f, v1::Value* out) {
    const std::string shape = tag + ShapeOf(f);
    if (tag == 'N' && IsElement(f, "ilm", 1)) {
      v1::NodeValue* const node = out->mutable_node_value();
      node->set_id(IdOf(f[0]));
      for (const v1::Value& label : f[1].list_value().items())
        node->add_labels(label.string_value());
      *node->mutable_properties() = f[2].map_value();
    } else if ((tag == 'R' && IsElement(f, "iiism", 3)) || (tag == 'r' && IsElement(f, "ism", 1))) {
      v1::RelationshipValue* const edge = out->mutable_relationship_value();
      const size_t type = tag == 'R' ? 3 : 1;
      edge->set_id(IdOf(f[0]));
      edge->set_start(tag == 'R' ? IdOf(f[1]) : 0);
      edge->set_end(tag == 'R' ? IdOf(f[2]) : 0);
      edge->set_type(f[type].string_value());
      *edge->mutable_properties() = f[type + 1].map_value();
    } else if (shape == "Plll") {
      Path(f[0].list_value(), f[1].list_value(), f[2].list_value(), out->mutable_path_value());
    } else if (shape == "Xiff" || shape == "Yifff") {
      v1::PointValue* const point = out->mutable_point_value();
      point->set_srid(static_cast<uint32_t>(f[0].int_value()));
      point->set_x(f[1].float_value());
      point->set_y(f[2].float_value());
      point->set_z(tag == 'Y' ? f[3].float_value() : 0);
      Require((tag == 'Y') == (point->srid() == 4979 || point->srid() == 9157), "a wrong srid");
    } else {
      Temporal(shape, f, out->mutable_temporal_value());
    }
  }

  void Path(const v1::ListValue& nodes, const v1::ListValue& edges, const v1::ListValue& steps,
            v1::PathValue* out) {
    std::set<uint64_t> ids;
    for (const v1::Value& node : nodes.items()) ids.insert(node.node_value().id());
    const bool distinct = !ids.empty() && std::ssize(ids) == nodes.items_size();
    if (!Require(distinct && steps.items_size() == 2 * edges.items_size(), "a wrong path")) return;
    *out->add_nodes() = nodes.items(0).node_value();
    for (int i = 0; i < steps.items_size(); i += 2) {
      const auto number = static_cast<int>(steps.items(i).int_value());
      const auto next = static_cast<int>(steps.items(i + 1).int_value());
      const bool known = number != 0 && std::abs(number) <= edges.items_size() && next >= 0 &&
                         next < nodes.items_size();
      if (!Require(known, "a step of a path is out of range")) return;
      v1::RelationshipValue* const edge = out->add_relationships();
      *edge = edges.items(std::abs(number) - 1).relationship_value();
      Require(edge->start() == 0, "a relationship of a path has ends");
      const uint64_t from = out->nodes(i / 2).id();
      const uint64_t to = nodes.items(next).node_value().id();
      edge->set_start(number > 0 ? from : to);
      edge->set_end(number > 0 ? to : from);
      *out->add_nodes() = nodes.items(next).node_value();
    }
  }

  void Temporal(const std::string& shape, const Fields& f, Time* out) {
    const auto number = [&f](size_t i) { return f[i].int_value(); };
    if (shape == "Di") {
      out->set_kind(Time::DATE);
      out->set_days(number(0));
    } else if (shape == "Eiiii") {
      out->set_kind(Time::DURATION);
      out->set_months(number(0));
      out->set_days(number(1));
      out->set_seconds(number(2));
      out->set_nanos(static_cast<int32_t>(number(3)));
    } else if (shape == "ti" || shape == "Tii") {
      out->set_kind(shape == "ti" ? Time::LOCAL_TIME : Time::TIME);
      out->set_seconds(number(0) / kBillion);
      out->set_nanos(static_cast<int32_t>(number(0) % kBillion));
      if (shape == "Tii") out->set_offset_seconds(static_cast<int32_t>(number(1)));
    } else if (shape == "dii") {
      out->set_kind(Time::LOCAL_DATE_TIME);
      out->set_nanos(static_cast<int32_t>(number(1)));
      SetLocalSeconds(number(0), out);
    } else if (Require(dialect_.utc ? shape == "Iiii" || shape == "iiis"
                                    : shape == "Fiii" || shape == "fiis",
                       "this version has no structure " + shape)) {
      out->set_kind(Time::DATE_TIME);
      out->set_nanos(static_cast<int32_t>(number(1)));
      out->set_zone(f[2].string_value());
      out->set_offset_seconds(f[2].has_int_value() ? static_cast<int32_t>(number(2))
                                                   : OffsetOf(out->zone(), number(0)));
      SetLocalSeconds(number(0) + (dialect_.utc ? out->offset_seconds() : 0), out);
    }
  }

  int32_t OffsetOf(const std::string& name, int64_t seconds) {
    absl::TimeZone zone;
    Require(absl::LoadTimeZone(name, &zone), "a time zone is unknown");
    const absl::CivilSecond local = absl::CivilSecond(1970) + seconds;
    return zone.At(dialect_.utc ? absl::FromUnixSeconds(seconds) : zone.At(local).pre).offset;
  }

  absl::string_view rest_;
  const WireDialect dialect_;
  std::string problem_;  // the first one
};

}  // namespace

absl::StatusOr<WireMessage> DecodeWireMessage(absl::string_view bytes, WireDialect dialect) {
  return Decoder(bytes, dialect).Message();
}

}  // namespace graphdb::sim
// NOLINTEND(misc-no-recursion)
