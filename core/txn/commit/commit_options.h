// CommitOptions: how often and how fast a commit coordinator sends its requests.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>

#include "core/env/time.h"

namespace graphdb::txn {

struct CommitOptions {
  uint32_t attempts_max = 6;  // of one request, and of settling, each
  Duration retry_after = Duration::Milliseconds(50);
  uint32_t pieces_in_flight_max = 3;  // of one transaction, before its last pieces
  uint32_t spare_timestamps = 0;      // after start_ts, which the transaction has given to no shard
  // The client only serializes requests, so a part may travel in them as an unknown field.
  bool parts_as_bytes = false;
};

}  // namespace graphdb::txn
