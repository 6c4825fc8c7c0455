// Config: what the operator wrote, checked and with its defaults filled in.
//
//   absl::StatusOr<Config> config = LoadConfig("/etc/graphdb/config.yaml");
//
// docs/config.md describes every key. An error is kInvalidArgument and holds one
// line per mistake: file, line, column, key, value, what was expected and, for
// an unknown key, the nearest known one. kNotFound where there is no such file.
//
// Invariants of a Config that a function here returned:
//   1. With `raft` set, node_index is this node's place in raft->peers, and
//      client_addresses has one address per peer, in the order of the peers.
//   2. Without it (Milestone 2 mode) there is one shard and one client address.
//   3. Every port is 1..65535, every address has a host.
//
// Immutable value; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::config {

inline constexpr char kDefaultConfigPath[] = "/etc/graphdb/config.yaml";
inline constexpr char kMilestone2ConfigPath[] = "/etc/graphdb/milestone2.yaml";
inline constexpr char kDefaultGrpcListenAddress[] = "0.0.0.0:9000";
inline constexpr char kDefaultMetricsListenAddress[] = "127.0.0.1:9464";
inline constexpr uint32_t kConfigBytesMax = 1u << 20;
inline constexpr uint32_t kPeersMax = 64;
inline constexpr uint32_t kShardsMax = 1024;

struct HostPort {
  std::string host;  // name or address, IPv6 without brackets
  uint16_t port = 0;

  // "host:port", IPv6 in brackets.
  std::string ToString() const;
  bool is_any_host() const { return host == "0.0.0.0" || host == "::"; }
  friend bool operator==(const HostPort&, const HostPort&) = default;
};

// "host:port", "[v6]:port". kInvalidArgument says what is wrong, without a position.
absl::StatusOr<HostPort> ParseHostPort(absl::string_view text);

struct TlsConfig {
  bool enabled = false;
  std::string cert_file;
  std::string key_file;
  std::string ca_file;
  std::string client_ca_file = {};  // of grpc.tls: users may log in with a certificate of this CA
};

// How this process logs in to another database. Both are set, or neither.
struct LoginConfig {
  std::string user;
  std::string password_file;
};

struct SecurityConfig {
  std::string audit_log;
  std::string recovery_password_file;  // may be empty
};

// How to trust a server that this process calls. If enabled, exactly one file is set.
struct ClientTlsConfig {
  bool enabled = false;
  std::string ca_file;
  std::string server_cert_file;  // the server must show exactly this certificate
};

struct Peer {
  std::string name;
  HostPort address;  // where it speaks Raft
};

struct RaftConfig {
  HostPort raft_addr;
  HostPort listen_addr;  // raft_addr unless the peers reach that through something else
  std::string data_dir;
  bool bootstrap = false;
  std::vector<Peer> peers;
  uint32_t max_append_entries = 1024;
  uint64_t transfer_bytes_per_second = uint64_t{64} << 20;  // raft.transfer_rate; 0: no limit
  std::string join_secret_file;                             // may be empty
  TlsConfig tls;
};

struct GrpcConfig {
  HostPort listen_addr;
  TlsConfig tls;
};

struct BoltConfig {
  HostPort listen_addr;
  HostPort advertised_addr;  // in routing tables
  TlsConfig tls;             // that of gRPC unless bolt.tls is given
  bool has_own_tls = false;
  // The web pages that may connect, each as a browser writes it in the Origin header, or "*".
  std::vector<std::string> allowed_origins;
  bool console = true;  // of a node; the write proxy has none
};

struct StorageConfig {
  std::string data_dir;
  bool disk_backed_edges = true;
  uint64_t cache_size = 100'000;           // adjacency lists
  std::optional<uint64_t> min_free_bytes;  // unset: by the size of the file system
};

struct MetricsConfig {
  std::optional<HostPort> listen_addr;  // unset: off
};

struct HoldsConfig {
  uint64_t retention_seconds = uint64_t{48} * 3600;  // 0: a finished snapshot keeps no changes
  uint64_t lease_seconds = 3600;
  uint64_t budget_bytes = uint64_t{10} << 30;
};

struct HistoryConfig {
  uint64_t retention_seconds = 600;                          // 0: the past cannot be read
  uint64_t changes_retention_seconds = uint64_t{24} * 3600;  // 0: there is no change feed
};

struct TxnConfig {
  uint64_t version_retention_seconds = 660;
  uint64_t dedupe_retention_seconds = 600;
  uint64_t session_retention_seconds = uint64_t{24} * 3600;
  uint64_t expired_sessions_max = 100'000;
  bool checks_statements = false;  // check_constraints is `statement`
};

struct ScrubConfig {
  uint64_t period_seconds = uint64_t{24} * 3600;  // 0: only on request
  uint64_t bytes_per_second = uint64_t{8} << 20;  // 0: no limit
};

// Every field may be empty.
struct BackupConfig {
  std::string key_file;
  std::string s3_endpoint;  // "http://host[:port]" or "https://host[:port]"
  std::string s3_region;
  std::string s3_credentials_file;
  std::string s3_ca_file;
  std::string s3_role_arn;
  std::string s3_role_session_name;
  std::string s3_web_identity_token_file;
  std::string s3_sts_endpoint;  // as s3_endpoint
};

// Whether it is a valid value of backup.s3.endpoint.
bool IsEndpoint(absl::string_view url);

// The defaults depend on the machine (machine.h).
struct ResourcesConfig {
  uint64_t block_cache_bytes = 0;                      // storage.block_cache
  uint64_t node_cache_bytes = 0;                       // storage.node_cache
  uint64_t write_buffer_bytes = 0;                     // storage.write_buffer
  uint64_t memory_budget_bytes = 0;                    // query.memory_budget
  uint64_t read_cache_bytes = 0;                       // query.read_cache
  uint64_t read_cache_disk_bytes = uint64_t{1} << 40;  // query.read_cache_disk
  uint64_t statement_memory_bytes = 512u << 20;        // query.statement_memory
  uint64_t statement_disk_bytes = uint64_t{1} << 40;   // query.statement_disk
  uint32_t worker_threads = 0;                         // query.worker_threads
  uint64_t slow_statement_ms = 1000;  // query.slow_threshold; 0: no statement is logged
  uint32_t compaction_threads = 0;    // storage.compaction_threads
  uint32_t subcompactions = 1;
  uint32_t gateway_loops = 0;  // node.gateway_loops
};

struct Config {
  std::string file;
  std::string node_id;
  std::string zone;       // node.zone; may be empty
  std::string bind_addr;  // may be empty
  std::optional<RaftConfig> raft;
  GrpcConfig grpc;
  std::optional<BoltConfig> bolt;
  std::string import_dir;                // query.import_dir; empty: statements read no files
  std::vector<std::string> import_urls;  // query.import_urls
  StorageConfig storage;
  MetricsConfig metrics;
  HoldsConfig holds;
  HistoryConfig history;
  TxnConfig txn;
  ScrubConfig scrub;
  BackupConfig backup;
  bool holds_upgrade = false;  // upgrade.hold
  ResourcesConfig resources;
  ClientTlsConfig migration_tls;  // towards the source of a live migration
  LoginConfig migration_login;
  SecurityConfig security;
  uint32_t num_shards = 1;
  uint32_t replication_factor = 3;

  uint32_t node_index = 0;
  std::vector<std::string> client_addresses;
  // The file without its comments and without query.import_urls, which may contain tokens.
  std::string shareable_text;

  std::map<std::string, std::string> places;  // "FILE:LINE:COLUMN" of each key that is given
  std::vector<std::string> warnings;  // Valid settings that are probably not what was intended.

  // "FILE:LINE:COLUMN: key", as messages begin; without line where the key isn't given.
  std::string At(const std::string& key) const;
  bool milestone2() const { return !raft.has_value(); }
  // The folder of the log: raft.data_dir, or below storage.data_dir in Milestone 2 mode.
  std::string LogFolder() const;
  // Where this node's listener of clients is reached by others.
  const std::string& AdvertisedClientAddress() const { return client_addresses[node_index]; }
};

// The file that the programs read without --config: kDefaultConfigPath, or kMilestone2ConfigPath
// if only that one exists.
std::string DefaultConfigPath();
// The file of the service graphdb-milestone2: the same two, in the opposite order.
std::string Milestone2ConfigPath();

// `file` is used in messages only.
absl::StatusOr<Config> ParseConfig(absl::string_view text, const std::string& file);
absl::StatusOr<Config> LoadConfig(const std::string& path);
// Reads a file that need not have the keys that only a running node requires.
absl::StatusOr<BackupConfig> LoadBackupSection(const std::string& path);

// Whether the file is one of a Milestone 2 node (no raft section), whatever else may be
// wrong with it. kNotFound where there is no such file, kInvalidArgument where it can't be
// read or isn't YAML.
absl::StatusOr<bool> IsMilestone2File(const std::string& path);

// About ports that listen beyond loopback without TLS, and about a recovery password.
std::vector<std::string> SecurityWarnings(const Config& config);
// The warning that applies while the database has no user; empty if the client port is on loopback.
std::string NoUsersWarning(const Config& config);

// What the file means, for `graphdb --check-config`; ends with a newline.
std::string Describe(const Config& config);

}  // namespace graphdb::config
