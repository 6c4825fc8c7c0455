// The messages that a Bolt server sends, from the answers of the client API.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "core/bolt/call.h"
#include "core/bolt/error_codes.h"
#include "core/bolt/notifications.h"
#include "core/bolt/packstream.h"
#include "core/bolt/version.h"
#include "proto/client.pb.h"

namespace graphdb::bolt {

inline constexpr uint8_t kSuccess = 0x70;
inline constexpr uint8_t kRecord = 0x71;
inline constexpr uint8_t kIgnored = 0x7e;
inline constexpr uint8_t kFailure = 0x7f;

Failure InvalidRequest(std::string message);

// The head of a SUCCESS, to which the caller adds so many entries.
Packer Success(size_t entries);
Packer FailureMessage(const Failure& failure, Version version);
std::string Bookmark(uint64_t timestamp);

struct SummaryOptions {
  Version version;
  std::string database;
  int64_t elapsed_ms = 0;
  bool with_bookmark = false;  // only an auto-commit transaction has one here
  NotificationFilter filter = {};
};
// What follows the last record. Requires the last response, or a running read.
Packer Summary(const Call& result, const SummaryOptions& options);

}  // namespace graphdb::bolt
