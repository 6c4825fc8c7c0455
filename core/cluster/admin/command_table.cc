#include "core/cluster/admin/command_table.h"

#include <string>

#include "core/cluster/admin/jobs.h"
#include "core/cluster/backup/commands.h"
#include "core/cluster/feed/stream.h"
#include "core/cluster/live/commands.h"
#include "core/cluster/live/side.h"

namespace graphdb::cluster::admin {
namespace {

using Request = v1::AdminRequest;

bool CarriesBatch(const Request& request) { return request.import().has_batch(); }

bool ShowsMigration(const Request& request, const std::string& /*user*/) {
  return request.migrate().has_route() || request.migrate().has_status();
}

bool ListsMembers(const Request& request, const std::string& /*user*/) {
  return request.membership().has_list();
}

bool ShowsBackup(const Request& request, const std::string& /*user*/) {
  return request.backup().has_status();
}

bool ShowsUpgrade(const Request& request, const std::string& /*user*/) {
  return request.upgrade().has_status();
}

bool ShowsScrub(const Request& request, const std::string& /*user*/) {
  return !request.scrub().start() && !request.scrub().acknowledge();
}

bool SetsOwnPassword(const Request& request, const std::string& user) {
  return request.user().has_set_password() && request.user().set_password().name() == user;
}

constexpr Command kCommands[] = {
    {Request::kClusterStatus, Requires::kNothing, v1::ROLE_READER, &ClusterStatus},
    {Request::kRaftStats, Requires::kNothing, v1::ROLE_READER, &RaftStats},
    {Request::kAskNodes, Requires::kNothing, v1::ROLE_ADMIN, &AskNodes},
    {Request::kShardMap, Requires::kMembership, v1::ROLE_READER, &ShardMap},
    {Request::kCheckShardMap, Requires::kMembership, v1::ROLE_READER, &CheckShardMap},
    {Request::kCompactLog, Requires::kMembership, v1::ROLE_ADMIN, &CompactLog},
    {Request::kRecover, Requires::kMembership, v1::ROLE_ADMIN, &Recover},
    {Request::kStats, Requires::kFormedCluster, v1::ROLE_READER, &Stats},
    {Request::kSnapshot, Requires::kFormedCluster, v1::ROLE_ADMIN, &Snapshot},
    {Request::kReadOnly, Requires::kFormedCluster, v1::ROLE_ADMIN, &ReadOnly},
    {Request::kHold, Requires::kFormedCluster, v1::ROLE_ADMIN, &Holds},
    {Request::kImport, Requires::kFormedCluster, v1::ROLE_ADMIN, &Import, nullptr, &CarriesBatch},
    {Request::kScan, Requires::kFormedCluster, v1::ROLE_ADMIN, &Scan},
    {Request::kMigrate, Requires::kFormedCluster, v1::ROLE_ADMIN, &live::Migrate, &ShowsMigration},
    {Request::kMigrationLink, Requires::kFormedCluster, v1::ROLE_ADMIN, &live::ServeLink},
    {Request::kMembership, Requires::kFormedCluster, v1::ROLE_ADMIN, &Membership, &ListsMembers},
    {Request::kUser, Requires::kFormedCluster, v1::ROLE_ADMIN, &Users, &SetsOwnPassword},
    {Request::kRepair, Requires::kFormedCluster, v1::ROLE_ADMIN, &Repair},
    {Request::kBackup, Requires::kFormedCluster, v1::ROLE_ADMIN, &backup::RunCommand, &ShowsBackup},
    {Request::kChanges, Requires::kFormedCluster, v1::ROLE_READER, &feed::StreamChanges},
    {Request::kUpgrade, Requires::kFormedCluster, v1::ROLE_ADMIN, &ControlUpgrade, &ShowsUpgrade},
    {Request::kKey, Requires::kFormedCluster, v1::ROLE_ADMIN, &ClusterKey},
    {Request::kScrub, Requires::kFormedCluster, v1::ROLE_ADMIN, &Scrub, &ShowsScrub},
};

}  // namespace

const Command* FindCommand(const v1::AdminRequest& request) {
  for (const Command& command : kCommands) {
    if (command.kind == request.request_case()) return &command;
  }
  return nullptr;
}

Requires RequirementOf(const v1::AdminRequest& request) {
  const Command* const command = FindCommand(request);
  return command == nullptr ? Requires::kFormedCluster : command->requirement;
}

v1::Role RequiredRole(const v1::AdminRequest& request, const std::string& user) {
  const Command* const command = FindCommand(request);
  if (command == nullptr) return v1::ROLE_ADMIN;
  const bool open = command->open_to_readers != nullptr && command->open_to_readers(request, user);
  return open ? v1::ROLE_READER : command->role;
}

bool AddsData(const v1::AdminRequest& request) {
  const Command* const command = FindCommand(request);
  return command != nullptr && command->adds_data != nullptr && command->adds_data(request);
}

}  // namespace graphdb::cluster::admin
