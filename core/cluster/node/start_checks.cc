#include "core/cluster/node/start_checks.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/api/repair.h"
#include "core/cluster/node/bootstrap.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/shard_host.h"
#include "core/raft/log/block.h"
#include "core/shard/meta_state_machine.h"

namespace graphdb::cluster {

absl::Status CheckIdentity(const NodeOptions& options, const Identity& identity) {
  const std::string& name = options.peers[options.self.value()].name;
  if (identity.node != name) {
    return absl::FailedPreconditionError(
        absl::StrCat("node_id is ", name, ", but the data folder belongs to ", identity.node,
                     "; correct node_id or the folders in the config"));
  }
  // Nobody has admitted it yet, so there is nothing that a config could contradict.
  if (identity.state == Identity::State::kAlone) return absl::OkStatus();
  if (identity.num_shards != options.num_shards) {
    return absl::FailedPreconditionError(absl::StrCat(
        "sharding.num_shards is ", options.num_shards, ", but the data folder was created with ",
        identity.num_shards, "; the number cannot be changed, so set it back"));
  }
  if (identity.record.outdated()) return absl::DataLossError(OutdatedText(identity.node));
  if (!identity.record.cluster_key().empty()) {
    return shard::CheckClusterVersion("the cluster of raft.data_dir",
                                      shard::VersionWith(&shard::Features::membership),
                                      options.newest_version);
  }
  const std::string peers = PeersText(options);
  // A node without peers has nobody to agree with, so its address may change.
  const bool single = options.peers.size() == 1 && identity.peers.find(',') == std::string::npos;
  if (identity.peers != peers && !single) {
    return absl::FailedPreconditionError(absl::StrCat(
        "raft.peers is ", peers, ", but the data folder was created with ", identity.peers,
        "; set the list back. Members and addresses can be changed once the cluster has version "
        "4"));
  }
  return absl::OkStatus();
}

absl::Status CheckRestored(const NodeOptions& options, const env::KvReader& engine) {
  GRAPHDB_ASSIGN_OR_RETURN(const FoundingState state, options.founding_state(engine));
  if (!state.restored || options.bootstrap) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "raft.bootstrap is false on ", options.peers[options.self.value()].name,
      ", whose data folder holds a restored snapshot. Joining a cluster would replace that data; "
      "set raft.bootstrap to true on this node and to false on all others"));
}

absl::Status CheckVersions(const NodeOptions& options, const env::KvReader& engine) {
  if (GRAPHDB_MUTANT("upgrade.start-unchecked")) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const v1::MetaStateView meta, shard::MetaStateMachine::Load(engine));
  GRAPHDB_RETURN_IF_ERROR(shard::CheckClusterVersion(
      "the cluster of raft.data_dir", meta.cluster_version(), options.newest_version));
  for (uint16_t i = 0; i < options.num_shards; ++i) {
    GRAPHDB_RETURN_IF_ERROR(CheckShardVersion(options, ShardId(i), engine));
  }
  return absl::OkStatus();
}

absl::Status CheckNoLog(const NodeOptions& options, env::Disk& disk, const env::KvReader& engine) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::vector<std::string> names, disk.List());
  for (const std::string& name : names) {
    if (raft::SegmentOfName(name) == 0) continue;
    return absl::DataLossError(
        absl::StrCat("raft.data_dir: the file 'identity' is missing, although the log file ", name,
                     " exists; put the missing file back"));
  }
  return CheckLogAgainstEngine(options, raft::RecoveredLog(), engine);
}

absl::Status CheckLogAgainstEngine(const NodeOptions& options, const raft::RecoveredLog& log,
                                   const env::KvReader& engine) {
  for (uint32_t i = 0; i <= options.num_shards; ++i) {
    const ShardId group = i == options.num_shards ? kMetaGroup : ShardId(static_cast<uint16_t>(i));
    if (log.groups.count(group) > 0) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const std::optional<AppliedRecord> applied,
                             ReadApplied(engine, group));
    if (!applied.has_value()) continue;
    return absl::DataLossError(
        absl::StrCat("raft.data_dir: the log has no entries for ", GroupText(group),
                     ", but storage.data_dir has applied them up to index ", applied->index.value(),
                     "; log files are missing or empty, so put them back"));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cluster
