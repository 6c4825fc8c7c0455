// Notifications: the warnings of one attempt of a statement.
//
// Invariants:
//   1. Each is kept once, in the order of its first occurrence.
//   2. There are at most kNotificationsMax. If more were sent, the last one says so.
//   3. A description is valid UTF-8, as protobuf requires.
//
// Called on the statement's own thread.
#pragma once

#include <cstddef>
#include <vector>

#include "core/cypher/api/query.h"
#include "proto/client.pb.h"

namespace graphdb::cluster::statement {

inline constexpr size_t kNotificationsMax = 20;        // query.notifications_max
inline constexpr size_t kNotificationBytesMax = 1000;  // query.notification_bytes_max

class Notifications {
 public:
  void Add(cypher::Notification notification);
  // `text` is that of the statement.
  void AppendTo(absl::string_view text, v1::QueryRows* rows) const;

 private:
  std::vector<cypher::Notification> kept_;
  bool overflowed_ = false;
};

}  // namespace graphdb::cluster::statement
