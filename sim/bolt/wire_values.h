// The tags of Bolt messages, and the values in their fields, as a driver knows them.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/client.pb.h"

namespace graphdb::sim {

using WireEntries = std::vector<std::pair<std::string, v1::Value>>;

inline constexpr uint8_t kSuccessAnswer = 0x70;
inline constexpr uint8_t kRecordAnswer = 0x71;
inline constexpr uint8_t kIgnoredAnswer = 0x7e;
inline constexpr uint8_t kFailureAnswer = 0x7f;
inline constexpr std::pair<const char*, uint8_t> kRequestTags[] = {
    {"HELLO", 0x01},     {"RESET", 0x0f},    {"RUN", 0x10},     {"BEGIN", 0x11},
    {"COMMIT", 0x12},    {"ROLLBACK", 0x13}, {"DISCARD", 0x2f}, {"PULL", 0x3f},
    {"TELEMETRY", 0x54}, {"ROUTE", 0x66},    {"LOGON", 0x6a},   {"LOGOFF", 0x6b}};

inline v1::Value WireInteger(int64_t number) {
  v1::Value value;
  value.set_int_value(number);
  return value;
}

inline v1::Value WireText(const std::string& text) {
  v1::Value value;
  value.set_string_value(text);
  return value;
}

inline v1::Value WireMap(const WireEntries& entries) {
  v1::Value value;
  v1::MapValue* const map = value.mutable_map_value();
  for (const auto& [key, item] : entries) {
    v1::MapEntry* const entry = map->add_entries();
    entry->set_key(key);
    *entry->mutable_value() = item;
  }
  return value;
}

inline const v1::Value& WireEntry(const v1::Value& map, absl::string_view key) {
  for (const v1::MapEntry& entry : map.map_value().entries()) {
    if (entry.key() == key) return entry.value();
  }
  return v1::Value::default_instance();
}

inline v1::Value WireList(const std::vector<v1::Value>& items) {
  v1::Value value;
  value.mutable_list_value()->mutable_items()->Add(items.begin(), items.end());
  return value;
}

// 0 if no request has that name.
inline uint8_t TagOfRequest(absl::string_view name) {
  for (const auto& [known, tag] : kRequestTags) {
    if (name == known) return tag;
  }
  return 0;
}

}  // namespace graphdb::sim
