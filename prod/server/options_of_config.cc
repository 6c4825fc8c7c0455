#include "prod/server/options_of_config.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/program_version.h"

namespace graphdb::prod {
namespace {

// The engine is flushed when a group has applied twice as many. Each flush makes a table file
// that reads must search and a compaction must merge.
constexpr uint64_t kLogEntriesKept = 4096;
// Every create on a node waits while the node obtains its next block of identifiers.
constexpr uint32_t kIdBlock = 16'000;

}  // namespace

const char* VersionOf(const config::Config& config) {
  return config.milestone2() ? kMilestone2Version : kProgramVersion;
}

cluster::NodeOptions NodeOptionsOf(const config::Config& config) {
  cluster::NodeOptions options;
  options.self = NodeId(config.node_index);
  options.num_shards = static_cast<uint16_t>(config.num_shards);
  options.adjacency_cache_lists = config.storage.cache_size;
  options.log_entries_kept = kLogEntriesKept;
  options.tuning.id_block = kIdBlock;
  const auto periods = [](uint64_t seconds) { return static_cast<uint32_t>(2 * seconds); };
  options.tuning.version_retention_periods = periods(config.txn.version_retention_seconds);
  options.tuning.dedupe_retention_periods = periods(config.txn.dedupe_retention_seconds);
  options.tuning.session_retention_periods = periods(config.txn.session_retention_seconds);
  options.tuning.expired_sessions_max = static_cast<uint32_t>(config.txn.expired_sessions_max);
  options.checks_statements = config.txn.checks_statements;
  options.node_cache_bytes = config.resources.node_cache_bytes;
  options.memory_budget_bytes = config.resources.memory_budget_bytes;
  options.read_cache_bytes = config.resources.read_cache_bytes;
  options.read_cache_disk_bytes = config.resources.read_cache_disk_bytes;
  options.statement_memory_bytes = config.resources.statement_memory_bytes;
  options.statement_disk_bytes = config.resources.statement_disk_bytes;
  options.slow_statement =
      Duration::Milliseconds(static_cast<int64_t>(config.resources.slow_statement_ms));
  options.holds.retention = Duration::Seconds(static_cast<int64_t>(config.holds.retention_seconds));
  options.holds.lease = Duration::Seconds(static_cast<int64_t>(config.holds.lease_seconds));
  options.holds.budget_bytes = config.holds.budget_bytes;
  options.history.retention =
      Duration::Seconds(static_cast<int64_t>(config.history.retention_seconds));
  options.history.changes_retention =
      Duration::Seconds(static_cast<int64_t>(config.history.changes_retention_seconds));
  options.scrub.period = Duration::Seconds(static_cast<int64_t>(config.scrub.period_seconds));
  options.scrub.bytes_per_second = config.scrub.bytes_per_second;
  options.zone = config.zone;
  options.holds_upgrade = config.holds_upgrade;
  options.program = absl::StrCat("graphdb ", VersionOf(config));
  if (config.bolt.has_value()) options.bolt_address = config.bolt->advertised_addr.ToString();
  options.security_warnings = config::SecurityWarnings(config);
  options.warning_without_users = config::NoUsersWarning(config);
  if (config.milestone2()) {
    const std::string& address = config.AdvertisedClientAddress();
    options.peers = {{config.node_id, address, address}};
    options.bootstrap = true;  // a cluster of itself alone
    options.standalone = true;
    return options;
  }
  for (size_t i = 0; i < config.raft->peers.size(); ++i) {
    const config::Peer& peer = config.raft->peers[i];
    options.peers.push_back({peer.name, peer.address.ToString(), config.client_addresses[i]});
  }
  options.bootstrap = config.raft->bootstrap;
  options.replication_factor = config.replication_factor;
  options.replication_factor_given = config.places.contains("sharding.replication_factor");
  options.transfer_bytes_per_second = config.raft->transfer_bytes_per_second;
  options.max_append_entries = config.raft->max_append_entries;
  return options;
}

ConnectivityOptions ConnectivityOptionsOf(const config::Config& config, const TlsMaterial& tls,
                                          const std::vector<cluster::PeerSpec>& members) {
  ConnectivityOptions options;
  options.self = config.node_id;
  options.source_host = config.bind_addr;
  options.raft_tls = tls.raft_channel;
  for (const cluster::PeerSpec& peer : members) {
    if (peer.name == config.node_id || peer.removed) continue;
    options.peers.push_back({peer.name, peer.raft_address, peer.client_address});
  }
  // A single node has only its own client port to check.
  if (options.peers.empty()) {
    options.peers = {{config.node_id, "", config.AdvertisedClientAddress()}};
  }
  if (tls.grpc.has_value()) {
    options.certificates.push_back({"grpc.tls.cert_file", tls.grpc->cert_pem});
  }
  if (tls.raft_server.has_value()) {
    options.certificates.push_back({"raft.tls.cert_file", tls.raft_server->cert_pem});
    options.certificates.push_back({"raft.tls.ca_file", tls.raft_server->client_ca_pem});
  }
  return options;
}

}  // namespace graphdb::prod
