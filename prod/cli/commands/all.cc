#include "prod/cli/commands/all.h"

#include "prod/cli/check_queries/command.h"
#include "prod/cli/commands/backup.h"
#include "prod/cli/commands/cert.h"
#include "prod/cli/commands/changes.h"
#include "prod/cli/commands/cluster.h"
#include "prod/cli/commands/cluster_key.h"
#include "prod/cli/commands/compare.h"
#include "prod/cli/commands/connectivity.h"
#include "prod/cli/commands/context.h"
#include "prod/cli/commands/debug.h"
#include "prod/cli/commands/export.h"
#include "prod/cli/commands/hold.h"
#include "prod/cli/commands/import.h"
#include "prod/cli/commands/logs.h"
#include "prod/cli/commands/metrics.h"
#include "prod/cli/commands/node.h"
#include "prod/cli/commands/query.h"
#include "prod/cli/commands/raft.h"
#include "prod/cli/commands/readonly.h"
#include "prod/cli/commands/recover.h"
#include "prod/cli/commands/scrub.h"
#include "prod/cli/commands/shard.h"
#include "prod/cli/commands/shard_move.h"
#include "prod/cli/commands/shard_repair.h"
#include "prod/cli/commands/shard_validate.h"
#include "prod/cli/commands/snapshot.h"
#include "prod/cli/commands/stats.h"
#include "prod/cli/commands/upgrade.h"
#include "prod/cli/commands/user.h"
#include "prod/cli/load_test/command.h"
#include "prod/cli/migrate/commands.h"
#include "prod/cli/shell/command.h"

namespace graphdb::cli {

CommandSet AllCommands() {
  CommandSet set;
  AddQueryCommands(&set);
  AddShellCommand(&set);
  AddChangesCommand(&set);
  AddCheckQueriesCommand(&set);
  AddStatsCommand(&set);
  AddClusterCommands(&set);
  AddConnectivityCommand(&set);
  AddRecoverCommand(&set);
  AddUpgradeCommands(&set);
  AddClusterKeyCommands(&set);
  AddNodeCommands(&set);
  AddScrubCommands(&set);
  AddShardCommands(&set);
  AddShardMoveCommands(&set);
  AddShardValidateCommands(&set);
  AddShardRepairCommand(&set);
  AddRaftCommands(&set);
  AddLogsCommand(&set);
  AddMetricsCommand(&set);
  AddDebugCommands(&set);
  AddLoadCommand(&set);
  AddBackupCommands(&set);
  AddSnapshotCommands(&set);
  AddExportCommand(&set);
  AddImportCommand(&set);
  AddHoldCommands(&set);
  AddReadOnlyCommands(&set);
  AddCompareCommands(&set);
  AddMigrateCommands(&set);
  AddUserCommands(&set);
  AddCertCommands(&set);
  AddContextCommands(&set);
  return set;
}

}  // namespace graphdb::cli
