// Text: how several commands show the same kinds of value.
//
// Thread-safe (no state).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/client.pb.h"

namespace graphdb::cli {

std::string HealthText(v1::NodeHealth health);
std::string OrDash(const std::string& text);
// For example "512 B" or "1.5 MiB".
std::string BytesText(uint64_t bytes);
// For example "2026-01-02T15:04:05Z".
std::string TimeText(int64_t unix_seconds);
// For example "1 node" or "2 nodes".
std::string CountText(int64_t count, const std::string& noun);

// Copies a repeated field into a vector, which converts to a JSON array.
template <typename Repeated>
std::vector<typename Repeated::value_type> List(const Repeated& items) {
  return {items.begin(), items.end()};
}

}  // namespace graphdb::cli
