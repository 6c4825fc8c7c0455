// PackStream, the encoding of Bolt's messages, to and from the values of the client API.
//
// Invariant: decoding allocates only for what the message really holds, and stops at the limits.
//
// Not synchronised.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/bolt/memory.h"
#include "proto/client.pb.h"

namespace graphdb::bolt {

inline constexpr int kNestingMax = 100;           // bolt.nesting_max
inline constexpr size_t kValuesMax = 64'000'000;  // bolt.values_max: of one message

struct Message {
  uint8_t tag = 0;
  std::vector<v1::Value> fields;
};

// kInvalidArgument names what is malformed or cannot be a parameter, kResourceExhausted a limit.
absl::StatusOr<Message> Decode(absl::string_view bytes);

// As Decode, but lists of floats in the parameters of RUN may be packed (ListValue.floats).
// `memory` may be null. For a large message it grows to cover the bytes and the result, and its
// errors are returned.
absl::StatusOr<Message> DecodeRequest(absl::string_view bytes, size_t values_max = kValuesMax,
                                      MemoryHold* memory = nullptr);

// The value of a key of a dictionary; null if there is none.
const v1::Value& Entry(const v1::Value& map, absl::string_view key);

// How values are written. Bolt 4.4 has neither feature, unless the driver asks for the second.
struct Dialect {
  bool element_ids = true;
  bool utc = true;  // a date-time counts its seconds in UTC, not in its own zone
};

// After the head of a list, a dictionary or a structure, the caller adds its items.
class Packer {
 public:
  explicit Packer(Dialect dialect = {}) : dialect_(dialect) {}

  Packer& Null() { return Byte(0xc0); }
  Packer& Boolean(bool value) { return Byte(value ? 0xc3 : 0xc2); }
  Packer& Integer(int64_t value);
  Packer& Float(double value);
  Packer& String(absl::string_view text);
  Packer& List(size_t items) { return Head(0x90, 0xd4, items); }
  Packer& Map(size_t entries) { return Head(0xa0, 0xd8, entries); }
  Packer& Structure(uint8_t tag, size_t fields);
  Packer& Value(const v1::Value& value);
  template <typename Texts>
  Packer& Strings(const Texts& texts) {
    List(static_cast<size_t>(texts.size()));
    for (const auto& text : texts) String(text);
    return *this;
  }

  const std::string& bytes() const { return out_; }
  void Clear() { out_.clear(); }

 private:
  Packer& Byte(uint8_t byte);
  Packer& BigEndian(uint64_t value, size_t bytes);
  // `tiny` is 0 for a kind without a short form. The three longer forms follow `first`.
  Packer& Head(uint8_t tiny, uint8_t first, size_t size);
  Packer& Properties(const v1::MapValue& map);
  Packer& Node(const v1::NodeValue& node);
  Packer& Relationship(const v1::RelationshipValue& relationship, bool with_ends);
  Packer& Path(const v1::PathValue& path);
  Packer& Temporal(const v1::TemporalValue& value);
  Packer& DateTime(const v1::TemporalValue& value);

  Dialect dialect_;
  std::string out_;
};

}  // namespace graphdb::bolt
