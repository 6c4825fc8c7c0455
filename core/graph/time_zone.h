// Time zones: a fixed offset, or a name from the IANA database.
//
// The rules come from the operating system's tzdata package through Abseil, which caches them.
// A stored value whose zone this machine does not know keeps its offset.
//
// Nodes may have different rules, so only the gateway applies them, when it computes a value. The
// value stores its offset, and decoding, comparing and indexing never consult the rules. Reading
// tzdata is the one effect of core without a port, so a simulation with named zones replays only
// with the same rules. Rules compiled into the program would make each of their changes a release.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/graph/temporal.h"

namespace graphdb::graph {

struct Zone {
  int32_t offset = 0;     // with a name: preferred where a local time occurs twice
  std::string name = {};  // empty: the offset is fixed
};

inline Zone ZoneOf(const Temporal& value) { return {value.offset, value.zone}; }
// The zone of `value` for the local time of another value. It prefers no offset, because that of
// `value` belongs to another instant and must not decide a repeated hour.
Zone ZoneLentBy(const Temporal& value);

// kInvalidArgument if there is no zone of that name. A space may stand for an underscore.
absl::StatusOr<Zone> NamedZone(absl::string_view name);

// The kDateTime of an instant. The result has not been checked for its range.
Temporal AtInstant(int64_t epoch_seconds, int32_t nanos, const Zone& zone);
// The kDateTime with the date and time of `local`. A time that the zone skips moves forward by the
// length of the gap. Of a time that occurs twice, the first is taken unless zone.offset says
// otherwise.
Temporal AtLocalTime(const Temporal& local, const Zone& zone);

}  // namespace graphdb::graph
