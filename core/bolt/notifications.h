// The notifications in the summary of a statement, and the driver's filter for them.
//
// Pure functions; thread-safe.
#pragma once

#include "core/bolt/packstream.h"
#include "core/bolt/version.h"
#include "proto/client.pb.h"

namespace graphdb::bolt {

// Every notification of GraphDB is a WARNING of the category GENERIC.
struct NotificationFilter {
  bool off = false;
  bool hides_generic = false;

  bool Shows() const { return !off && !hides_generic; }
  // This filter, with the settings that the options of HELLO, BEGIN or RUN replace.
  NotificationFilter With(const v1::Value& extra) const;
};

using Notifications = google::protobuf::RepeatedPtrField<v1::Notification>;

// Adds one entry to the dictionary of a summary. `had_rows` says whether the result had a row.
void PackNotifications(const Notifications& notifications, Version version, bool had_columns,
                       bool had_rows, Packer& out);

}  // namespace graphdb::bolt
