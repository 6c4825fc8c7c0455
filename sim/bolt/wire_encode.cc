// EncodeWireMessage.
#include <bit>

#include "sim/bolt/wire.h"

// NOLINTBEGIN(misc-no-recursion): the depth of a value is limited.
namespace graphdb::sim {
namespace {

class Encoder {
 public:
  Encoder(WireDialect dialect, Random& rng) : dialect_(dialect), rng_(rng) {}

  std::string Message(const WireMessage& message) {
    Structure(message.tag, message.fields.size());
    for (const v1::Value& field : message.fields) Value(field);
    return out_;
  }

 private:
  void Put(uint64_t number, int bytes = 1) {
    for (int i = bytes - 1; i >= 0; --i) out_ += static_cast<char>(number >> (8 * i));
  }

  void Structure(uint8_t tag, size_t fields) { Put((0xb0 + fields) << 8 | tag, 2); }

  // `tiny` is the marker of the short form, or 0. `wide` is that of the form with an 8-bit size.
  void Header(uint64_t tiny, uint64_t wide, size_t size) {
    int form = size < 16 && tiny != 0 ? -1 : size < 256 ? 0 : size < 65536 ? 1 : 2;
    if (rng_.Chance(1, 8)) form = static_cast<int>(rng_.Between(form, 2));
    if (form < 0) return Put(tiny + size);
    Put(wide + static_cast<uint64_t>(form));
    Put(size, 1 << form);
  }

  void Integer(int64_t number) {
    int form = ShortestIntegerForm(number);
    if (rng_.Chance(1, 8)) form = static_cast<int>(rng_.Between(form, 3));
    if (form >= 0) Put(0xc8 + static_cast<uint64_t>(form));
    Put(static_cast<uint64_t>(number), form < 0 ? 1 : 1 << form);
  }

  void Float(double number) {
    Put(0xc1);
    Put(std::bit_cast<uint64_t>(number), 8);
  }

  void String(const std::string& text) {
    Header(0x80, 0xd0, text.size());
    out_ += text;
  }

  void Integers(char tag, std::initializer_list<int64_t> numbers, size_t further_fields = 0) {
    Structure(static_cast<uint8_t>(tag), numbers.size() + further_fields);
    for (const int64_t number : numbers) Integer(number);
  }

  void Temporal(const v1::TemporalValue& value) {
    using T = v1::TemporalValue;
    if (value.kind() == T::DURATION) {
      return Integers('E', {value.months(), value.days(), value.seconds(), value.nanos()});
    }
    const int64_t time = value.seconds() * 1'000'000'000 + value.nanos();
    const int64_t local = value.days() * 86'400 + value.seconds();
    const int64_t offset = value.offset_seconds();
    if (value.kind() == T::DATE) return Integers('D', {value.days()});
    if (value.kind() == T::LOCAL_TIME) return Integers('t', {time});
    if (value.kind() == T::TIME) return Integers('T', {time, offset});
    if (value.kind() == T::LOCAL_DATE_TIME) return Integers('d', {local, value.nanos()});
    const int64_t seconds = dialect_.utc ? local - offset : local;
    if (value.zone().empty()) {
      return Integers(dialect_.utc ? 'I' : 'F', {seconds, value.nanos(), offset});
    }
    Integers(dialect_.utc ? 'i' : 'f', {seconds, value.nanos()}, 1);
    String(value.zone());
  }

  void Point(const v1::PointValue& point) {
    const bool has_z = point.srid() == 4979 || point.srid() == 9157;
    Integers(has_z ? 'Y' : 'X', {point.srid()}, has_z ? 3 : 2);
    Float(point.x());
    Float(point.y());
    if (has_z) Float(point.z());
  }

  void Value(const v1::Value& value) {
    if (value.has_bool_value()) return Put(value.bool_value() ? 0xc3 : 0xc2);
    if (value.has_int_value()) return Integer(value.int_value());
    if (value.has_float_value()) return Float(value.float_value());
    if (value.has_string_value()) return String(value.string_value());
    if (value.has_temporal_value()) return Temporal(value.temporal_value());
    if (value.has_point_value()) return Point(value.point_value());
    if (value.has_bytes_value()) {
      Header(0, 0xcc, value.bytes_value().size());
      out_ += value.bytes_value();
    } else if (value.has_list_value()) {
      Header(0x90, 0xd4, static_cast<size_t>(value.list_value().items_size()));
      for (const v1::Value& item : value.list_value().items()) Value(item);
    } else if (value.has_map_value()) {
      Header(0xa0, 0xd8, static_cast<size_t>(value.map_value().entries_size()));
      for (const v1::MapEntry& entry : value.map_value().entries()) {
        String(entry.key());
        Value(entry.value());
      }
    } else {
      Put(0xc0);
    }
  }

  const WireDialect dialect_;
  Random& rng_;
  std::string out_;
};

}  // namespace

int ShortestIntegerForm(int64_t number) {
  if (number >= -16 && number < 128) return -1;
  const int64_t size = number < 0 ? ~number : number;
  return size < 0x80 ? 0 : size < 0x8000 ? 1 : size < 0x8000'0000 ? 2 : 3;
}

std::string EncodeWireMessage(const WireMessage& message, WireDialect dialect, Random& rng) {
  return Encoder(dialect, rng).Message(message);
}

}  // namespace graphdb::sim
// NOLINTEND(misc-no-recursion)
