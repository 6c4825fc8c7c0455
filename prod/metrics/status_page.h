// The read-only status page: one HTML document without scripts or external resources.
//
// Pure functions.
#pragma once

#include <deque>
#include <string>

#include "prod/metrics/history.h"
#include "proto/client.pb.h"

namespace graphdb::prod {

// A part that could not be obtained is empty.
struct StatusView {
  std::string node;
  std::string version;
  std::string problem;  // why this node is not ready
  v1::ClusterStatus cluster;
  v1::MembershipState members;
  v1::MigrationStatus migration;
  v1::BackupStatus backup;
  bool shows_backup_target = false;  // and the errors, which may name it
  std::deque<History::Point> history;
};

std::string StatusPage(const StatusView& view);

}  // namespace graphdb::prod
