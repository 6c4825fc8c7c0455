// The notifications in the summary of a statement, and the driver's filter for them.
//
// Pure functions; thread-safe.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/bolt/packstream.h"
#include "core/bolt/version.h"
#include "proto/client.pb.h"

namespace graphdb::bolt {

using Notifications = std::vector<const v1::Notification*>;

struct NotificationFilter {
  bool off = false;
  bool only_warnings = false;
  std::set<std::string> hidden_categories = {};  // only such as GraphDB uses

  // This filter, with the settings that the options of HELLO, BEGIN or RUN replace.
  NotificationFilter With(const v1::Value& extra) const;
  // Those of `rows` that pass.
  Notifications Shown(const v1::QueryRows& rows) const;
};

// Adds one entry to the dictionary of a summary. `had_rows` says whether the result had a row.
void PackNotifications(const Notifications& notifications, Version version, bool had_columns,
                       bool had_rows, Packer& out);

}  // namespace graphdb::bolt
