// What a backup states besides the graph and its schema: the history that it belongs to, and the
// users (docs/formats/snapshot.md).
//
// Plain values.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/ids.h"

namespace graphdb::graph {

// One line of commits. A restore or a recovery begins a new one, so two states of the same history
// differ only by the commits between their timestamps. The first history of a database has the id
// of its cluster.
struct History {
  std::string id;       // 32 hex digits; empty in the files of releases that record none
  std::string parent;   // the history that this one was forked from; may be empty
  Timestamp forked_at;  // The commits of this history are above it, and inherited ones are not.

  friend bool operator==(const History&, const History&) = default;
};

struct UserRecord {
  // The numbers are stored, and equal those of v1::Role.
  enum class Role : uint8_t { kReader = 1, kWriter = 2, kAdmin = 3 };

  std::string name;
  Role role = Role::kReader;
  std::string password_hash;  // Empty if only a client certificate identifies the user.

  friend bool operator==(const UserRecord&, const UserRecord&) = default;
};

}  // namespace graphdb::graph
