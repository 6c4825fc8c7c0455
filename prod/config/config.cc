#include "prod/config/config.h"

#include <unistd.h>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/env/loops.h"
#include "prod/config/bolt_section.h"
#include "prod/config/config_file.h"
#include "prod/config/cross_checks.h"
#include "prod/config/import_urls.h"
#include "prod/config/machine.h"
#include "prod/config/operations_sections.h"
#include "prod/config/units.h"
#include "prod/config/yaml_section.h"

namespace graphdb::config {
namespace {

bool IsHostCharacter(char c) {
  return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '-' || c == '_';
}

bool IsV6Character(char c) {
  return absl::ascii_isxdigit(static_cast<unsigned char>(c)) || c == ':' || c == '.' || c == '%';
}

template <typename Predicate>
bool All(absl::string_view text, Predicate predicate) {
  for (const char c : text) {
    if (!predicate(c)) return false;
  }
  return true;
}

TlsConfig ReadTls(const YamlSection& parent, bool ca_required, Mistakes* mistakes) {
  TlsConfig out;
  const YamlSection tls = parent.Section("tls");
  tls.Boolean("enabled", &out.enabled);
  tls.String("cert_file", &out.cert_file);
  tls.String("key_file", &out.key_file);
  tls.String("ca_file", &out.ca_file);
  if (!ca_required) tls.String("client_ca_file", &out.client_ca_file);
  CheckTls(tls, out, ca_required, mistakes);
  return out;
}

RaftConfig ReadRaft(const YamlSection& raft, Mistakes* mistakes) {
  RaftConfig out;
  raft.Require("raft_addr", "10.0.1.10:7000");
  raft.Require("data_dir", "/var/lib/graphdb/raft");
  raft.Require("peers", "[node1: 10.0.1.10:7000]");
  raft.Address("raft_addr", &out.raft_addr);
  out.listen_addr = out.raft_addr;
  raft.Address("listen_addr", &out.listen_addr);
  raft.String("data_dir", &out.data_dir);
  raft.Boolean("bootstrap", &out.bootstrap);
  ReadPeers(raft, mistakes, &out.peers);
  uint64_t max_append_entries = out.max_append_entries;
  raft.Integer("max_append_entries", 1, 65536, &max_append_entries);
  out.max_append_entries = static_cast<uint32_t>(max_append_entries);
  raft.Bytes("transfer_rate", 0, uint64_t{1} << 40, &out.transfer_bytes_per_second);
  if (out.transfer_bytes_per_second > 0 && out.transfer_bytes_per_second < (1u << 20)) {
    raft.AddValue("transfer_rate", "at least 1MiB (per second), or 0 for no limit");
  }
  raft.String("join_secret_file", &out.join_secret_file);
  out.tls = ReadTls(raft, true, mistakes);
  return out;
}

void ReadStorage(const YamlSection& storage, Mistakes* mistakes, StorageConfig* out) {
  storage.Require("data_dir", "/var/lib/graphdb/data");
  storage.String("data_dir", &out->data_dir);
  storage.Boolean("disk_backed_edges", &out->disk_backed_edges);
  if (!out->disk_backed_edges) {
    mistakes->AddValue(*storage.Find("disk_backed_edges"), storage.PathOf("disk_backed_edges"),
                       "true; keeping relationships only in memory is not supported");
  }
  storage.Integer("cache_size", 0, 1'000'000'000, &out->cache_size);
  if (storage.Has("min_free"))
    storage.Bytes("min_free", 0, uint64_t{1} << 50, &out->min_free_bytes.emplace());
}

void ReadMetrics(const YamlSection& metrics, MetricsConfig* out) {
  HostPort address = *ParseHostPort(kDefaultMetricsListenAddress);
  const YAML::Node* node = metrics.Find("listen_addr");
  if (node != nullptr && node->IsScalar() && node->Scalar() == "off") return;
  metrics.Address("listen_addr", &address);
  out->listen_addr = address;
}

void ReadHolds(const YamlSection& holds, HoldsConfig* out) {
  constexpr uint64_t kYearSeconds = uint64_t{365} * 86400;
  holds.Seconds("retention", 0, kYearSeconds, &out->retention_seconds);
  holds.Seconds("lease", 1, kYearSeconds, &out->lease_seconds);
  holds.Bytes("budget", uint64_t{1} << 10, uint64_t{1} << 50, &out->budget_bytes);
}

ResourcesConfig ReadResources(const YamlSection& node, const YamlSection& storage,
                              const YamlSection& query) {
  constexpr uint64_t kMiB = uint64_t{1} << 20;
  constexpr uint64_t kBytesMax = uint64_t{1} << 44;
  Machine machine = ThisMachine();
  uint64_t processors = machine.processors;
  node.Integer("processors", 1, kWorkerThreadsMax, &processors);
  machine.processors = static_cast<uint32_t>(processors);
  ResourcesConfig out = DefaultResources(machine);
  uint64_t loops = out.gateway_loops;
  node.Integer("gateway_loops", 0, env::kGatewayLoopsMax, &loops);
  out.gateway_loops = static_cast<uint32_t>(loops);
  storage.Bytes("block_cache", 8 * kMiB, kBytesMax, &out.block_cache_bytes);
  storage.Bytes("node_cache", 0, kBytesMax, &out.node_cache_bytes);
  storage.Bytes("write_buffer", kMiB, 4096 * kMiB, &out.write_buffer_bytes);
  constexpr uint64_t kCompactionThreadsMax = 64;
  uint64_t compactions = out.compaction_threads;
  storage.Integer("compaction_threads", 1, kCompactionThreadsMax, &compactions);
  out.compaction_threads = static_cast<uint32_t>(compactions);
  query.Bytes("memory_budget", 16 * kMiB, kBytesMax, &out.memory_budget_bytes);
  query.Bytes("read_cache", 0, kBytesMax, &out.read_cache_bytes);
  constexpr uint64_t kDiskBytesMax = uint64_t{16} << 40;
  query.Bytes("read_cache_disk", 0, kDiskBytesMax, &out.read_cache_disk_bytes);
  query.Bytes("statement_memory", 4 * kMiB, kBytesMax, &out.statement_memory_bytes);
  query.Bytes("statement_disk", 0, kDiskBytesMax, &out.statement_disk_bytes);
  uint64_t threads = out.worker_threads;
  query.Integer("worker_threads", 1, kWorkerThreadsMax, &threads);
  out.worker_threads = static_cast<uint32_t>(threads);
  if (const YAML::Node* const threshold = query.Find("slow_threshold")) {
    constexpr uint64_t kHourMs = 3'600'000;
    const auto ms = threshold->IsScalar() ? ParseMilliseconds(threshold->Scalar()) : std::nullopt;
    if (ms.has_value() && *ms <= kHourMs) {
      out.slow_statement_ms = *ms;
    } else {
      query.AddValue("slow_threshold", "a duration from 0 to 1h, such as 200ms or 5s");
    }
  }
  return out;
}

void ReadNodeId(const YamlSection& root, Mistakes* mistakes, std::string* out) {
  root.Require("node_id", "node1");
  root.String("node_id", out);
  // It becomes part of metrics, logs and file names.
  constexpr size_t kNodeIdBytesMax = 64;
  if (!All(*out, IsHostCharacter) || out->size() > kNodeIdBytesMax) {
    mistakes->AddValue(*root.Find("node_id"), "node_id",
                       "at most 64 letters, digits, '.', '-' and '_'");
    out->clear();
  }
}

// Cluster mode: raft and sharding together.
void ReadCluster(const Sections& in, Mistakes* mistakes, Config* config) {
  config->raft = ReadRaft(in.raft, mistakes);
  in.root.Require("sharding", "{num_shards: 9, cluster_nodes: [10.0.1.10:9000]}");
  uint64_t num_shards = 9;
  if (in.sharding.present()) {
    in.sharding.Require("num_shards", "9");
    in.sharding.Require("cluster_nodes", "[10.0.1.10:9000]");
    in.sharding.Integer("num_shards", 1, kShardsMax, &num_shards);
  }
  config->num_shards = static_cast<uint32_t>(num_shards);
  uint64_t factor = config->replication_factor;
  in.sharding.Integer("replication_factor", 1, kPeersMax, &factor);
  config->replication_factor = static_cast<uint32_t>(factor);
  CheckIdentity(in, mistakes, config);
  MatchClientAddresses(in, mistakes, config);
}

// Milestone 2 mode: one node, one shard, nobody else to name.
void ReadSingleNode(const Sections& in, Mistakes* mistakes, Config* config) {
  uint64_t num_shards = 1;
  in.sharding.Integer("num_shards", 1, kShardsMax, &num_shards);
  if (num_shards != 1) {
    mistakes->AddValue(*in.sharding.Find("num_shards"), "sharding.num_shards",
                       "1, because a file without a raft section describes a single node; add a "
                       "raft section to run a cluster");
  }
  if (in.sharding.Has("cluster_nodes")) {
    mistakes->Add(
        in.sharding.MarkOf("cluster_nodes"), "sharding.cluster_nodes",
        "set without a raft section; add a raft section to run a cluster, or remove this key");
  }
  config->num_shards = 1;
  HostPort advertised = config->grpc.listen_addr;
  if (advertised.is_any_host()) {
    advertised.host = config->bind_addr.empty() ? "127.0.0.1" : config->bind_addr;
  }
  config->client_addresses = {advertised.ToString()};
}

// After the client addresses are known.
void ReadBolt(const YamlSection& bolt, Mistakes* mistakes, Config* config) {
  if (!bolt.present()) return;
  std::string client_host;
  if (config->node_index < config->client_addresses.size()) {
    client_host = ParseHostPort(config->AdvertisedClientAddress()).value_or(HostPort()).host;
  }
  BoltConfig& out = config->bolt.emplace(ReadBoltSection(bolt, client_host, mistakes));
  if (const YAML::Node* const console = bolt.Find("console")) {
    // Tools that write YAML 1.1 turn on and off into true and false.
    const std::string word = console->IsScalar() ? console->Scalar() : "";
    out.console = word == "on" || word == "true";
    if (!out.console && word != "off" && word != "false") bolt.AddValue("console", "on or off");
  }
  out.has_own_tls = bolt.Has("tls");
  out.tls = out.has_own_tls ? ReadTls(bolt, false, mistakes) : config->grpc.tls;
}

std::string DescribeTls(const TlsConfig& tls) {
  if (!tls.enabled) return "no TLS";
  return absl::StrCat("TLS with ", tls.cert_file, tls.ca_file.empty() ? "" : ", CA ", tls.ca_file);
}

std::string ShareableText(const YAML::Node& document) {
  YAML::Node copy = YAML::Clone(document);
  copy.remove("query.import_urls");
  if (document["query"].IsDefined() && document["query"].IsMap())
    copy["query"].remove("import_urls");
  return YAML::Dump(copy) + "\n";
}

absl::StatusOr<Config> ReadDocument(absl::string_view text, const std::string& file) {
  GRAPHDB_ASSIGN_OR_RETURN(const YAML::Node document, LoadYaml(text, file, FileKind::kNode));
  Config config;
  config.file = file;
  Mistakes mistakes(file, FileKind::kNode);
  const YamlSection root(&mistakes, "", document, document.Mark());
  if (!document.IsMap()) return mistakes.ToStatus();
  const YamlSection raft = root.Section("raft");
  const YamlSection grpc = root.Section("grpc");
  const YamlSection storage = root.Section("storage");
  const YamlSection sharding = root.Section("sharding");
  const YamlSection metrics = root.Section("metrics");

  ReadNodeId(root, &mistakes, &config.node_id);
  root.IpAddress("bind_addr", &config.bind_addr);
  config.grpc.listen_addr = *ParseHostPort(kDefaultGrpcListenAddress);
  grpc.Address("listen_addr", &config.grpc.listen_addr);
  config.grpc.tls = ReadTls(grpc, false, &mistakes);
  root.Require("storage", "{data_dir: /var/lib/graphdb/data}");
  if (storage.present()) ReadStorage(storage, &mistakes, &config.storage);
  ReadMetrics(metrics, &config.metrics);
  ReadHolds(root.Section("holds"), &config.holds);
  ReadOperationsSections(root, &config);
  const YamlSection query = root.Section("query");
  config.resources = ReadResources(root.Section("node"), storage, query);
  query.String("import_dir", &config.import_dir);
  config.import_urls = ReadImportUrls(query, &mistakes);
  const YamlSection migration = root.Section("migration");
  config.migration_tls = ReadClientTls(migration, &mistakes);
  config.migration_login = ReadLogin(migration);
  const YamlSection security = root.Section("security");
  security.String("audit_log", &config.security.audit_log);
  security.String("recovery_password_file", &config.security.recovery_password_file);
  const YamlSection bolt = root.Section("bolt");
  const Sections sections{root, raft, grpc, storage, sharding, metrics, bolt};
  if (raft.present()) {
    ReadCluster(sections, &mistakes, &config);
  } else {
    ReadSingleNode(sections, &mistakes, &config);
  }
  ReadBolt(bolt, &mistakes, &config);
  CheckListenAddresses(sections, &mistakes, config);
  CheckFolders(sections, &mistakes, config);
  if (!mistakes.empty()) return mistakes.ToStatus();
  config.places = mistakes.places();
  config.warnings = mistakes.warnings();
  config.shareable_text = ShareableText(document);
  return config;
}

bool IsLoopback(const HostPort& address) {
  const bool numeric = All(address.host, [](char c) { return c == '.' || (c >= '0' && c <= '9'); });
  return address.host == "localhost" || address.host == "::1" ||
         (numeric && absl::StartsWith(address.host, "127."));
}

// Returns `preferred` if neither exists, so that the error names that one.
std::string FirstExisting(const char* preferred, const char* other) {
  return access(preferred, F_OK) != 0 && access(other, F_OK) == 0 ? other : preferred;
}

}  // namespace

std::string HostPort::ToString() const {
  const bool v6 = host.find(':') != std::string::npos;
  return v6 ? absl::StrCat("[", host, "]:", port) : absl::StrCat(host, ":", port);
}

absl::StatusOr<HostPort> ParseHostPort(absl::string_view text) {
  constexpr size_t kHostBytesMax = 253;
  const size_t colon = text.rfind(':');
  if (colon == absl::string_view::npos) return absl::InvalidArgumentError("no port");
  absl::string_view host = text.substr(0, colon);
  const absl::string_view port_text = text.substr(colon + 1);
  const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (bracketed) host = host.substr(1, host.size() - 2);
  if (host.empty()) return absl::InvalidArgumentError("no host");
  if (host.size() > kHostBytesMax) return absl::InvalidArgumentError("the host is too long");
  if (bracketed ? !All(host, IsV6Character) : !All(host, IsHostCharacter)) {
    return absl::InvalidArgumentError("not a host name or address");
  }
  uint32_t port = 0;
  const bool digits = !port_text.empty() && port_text.size() <= 5 &&
                      All(port_text, [](char c) { return c >= '0' && c <= '9'; });
  if (!digits || !absl::SimpleAtoi(port_text, &port) || port < 1 || port > 65535) {
    return absl::InvalidArgumentError("the port is not a number from 1 to 65535");
  }
  return HostPort{std::string(host), static_cast<uint16_t>(port)};
}

std::string Config::At(const std::string& key) const {
  const auto place = places.find(key);
  return absl::StrCat(place == places.end() ? file : place->second, ": ", key);
}

std::string Config::LogFolder() const {
  return raft.has_value() ? raft->data_dir : absl::StrCat(storage.data_dir, "/raft");
}

std::string DefaultConfigPath() { return FirstExisting(kDefaultConfigPath, kMilestone2ConfigPath); }

std::string Milestone2ConfigPath() {
  return FirstExisting(kMilestone2ConfigPath, kDefaultConfigPath);
}

absl::StatusOr<Config> ParseConfig(absl::string_view text, const std::string& file) {
  GRAPHDB_RETURN_IF_ERROR(CheckSize(text, file));
  absl::StatusOr<Config> config = ReadDocument(text, file);
  if (!config.ok()) return WithBestReason(config.status(), text, file, FileKind::kNode);
  return config;
}

absl::StatusOr<Config> LoadConfig(const std::string& path) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text, ReadConfigFile(path));
  return ParseConfig(text, path);
}

absl::StatusOr<BackupConfig> LoadBackupSection(const std::string& path) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text, ReadConfigFile(path));
  GRAPHDB_RETURN_IF_ERROR(CheckSize(text, path));
  const absl::StatusOr<YAML::Node> document = LoadYaml(text, path, FileKind::kNode);
  if (!document.ok()) return WithBestReason(document.status(), text, path, FileKind::kNode);
  Config config;
  Mistakes mistakes(path, FileKind::kNode);
  const YamlSection root(&mistakes, "", *document, document->Mark());
  if (document->IsMap()) ReadOperationsSections(root, &config);
  if (!mistakes.empty()) return WithBestReason(mistakes.ToStatus(), text, path, FileKind::kNode);
  return config.backup;
}

absl::StatusOr<bool> IsMilestone2File(const std::string& path) {
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text, ReadConfigFile(path));
  GRAPHDB_RETURN_IF_ERROR(CheckSize(text, path));
  const absl::StatusOr<YAML::Node> loaded = LoadYaml(text, path, FileKind::kNode);
  if (!loaded.ok()) return WithBestReason(loaded.status(), text, path, FileKind::kNode);
  const YAML::Node& document = *loaded;
  if (!document.IsMap()) {
    return absl::InvalidArgumentError(absl::StrCat(path, ": got ", Shown(document),
                                                   ", expected a map with keys such as node_id"));
  }
  for (const auto& item : document) {
    const std::string key = item.first.IsScalar() ? item.first.Scalar() : "";
    if (key == "raft" || absl::StartsWith(key, "raft.")) return false;
  }
  return true;
}

std::vector<std::string> SecurityWarnings(const Config& config) {
  std::vector<std::string> warnings;
  if (!config.grpc.tls.enabled && !IsLoopback(config.grpc.listen_addr)) {
    warnings.push_back(absl::StrCat("the client port ", config.grpc.listen_addr.ToString(),
                                    " has no TLS, so data and passwords ",
                                    "cross the network in plain text; create certificates with "
                                    "`graphdb-cli cert` and set grpc.tls"));
  }
  if (config.bolt.has_value() && !config.bolt->tls.enabled &&
      !IsLoopback(config.bolt->listen_addr)) {
    warnings.push_back(absl::StrCat("the Bolt port ", config.bolt->listen_addr.ToString(),
                                    " has no TLS, so data and passwords cross the network in plain "
                                    "text; set grpc.tls or bolt.tls"));
  }
  if (config.bolt.has_value() && absl::c_linear_search(config.bolt->allowed_origins, "*")) {
    warnings.emplace_back(
        "bolt.allowed_origins contains \"*\", so every web page can connect through the browser of "
        "anyone who can reach the Bolt port; list the origins of your own pages instead");
  }
  if (config.raft.has_value() && !config.raft->tls.enabled &&
      !IsLoopback(config.raft->listen_addr)) {
    warnings.push_back(absl::StrCat("the Raft port ", config.raft->listen_addr.ToString(),
                                    " has no TLS, so data and the cluster ",
                                    "key cross the network in plain text; create certificates with "
                                    "`graphdb-cli cert` and set raft.tls"));
  }
  if (!config.security.recovery_password_file.empty()) {
    warnings.emplace_back(
        "security.recovery_password_file lets the user 'recovery' do everything; remove the key "
        "and restart the node once an admin can log in again");
  }
  return warnings;
}

std::string NoUsersWarning(const Config& config) {
  const bool by_bolt = IsLoopback(config.grpc.listen_addr) && config.bolt.has_value();
  const HostPort& address = by_bolt ? config.bolt->listen_addr : config.grpc.listen_addr;
  if (IsLoopback(address)) return "";
  return absl::StrCat(
      "there are no users, so anyone who can reach ", address.ToString(),
      " can read and change everything; run `graphdb-cli user add NAME --role admin ",
      "--password-stdin`");
}

std::string Describe(const Config& config) {
  std::string out = absl::StrCat(config.file, ": ok\n");
  if (config.milestone2()) {
    absl::StrAppend(&out, "mode      Milestone 2: one node, one shard (no raft section)\n");
  } else {
    absl::StrAppend(&out, "mode      cluster of ", config.raft->peers.size(), " nodes, ",
                    config.num_shards, " shards", config.raft->bootstrap ? ", bootstrap" : "",
                    "\n");
  }
  absl::StrAppend(&out, "node      ", config.node_id, "\n");
  absl::StrAppend(&out, "clients   ", config.grpc.listen_addr.ToString(), ", reached at ",
                  config.AdvertisedClientAddress(), ", ", DescribeTls(config.grpc.tls), "\n");
  if (config.bolt.has_value()) {
    absl::StrAppend(&out, "bolt      ", config.bolt->listen_addr.ToString(), ", reached at ",
                    config.bolt->advertised_addr.ToString(), ", ", DescribeTls(config.bolt->tls),
                    "\n", DescribeOrigins(*config.bolt));
  }
  if (!config.import_dir.empty()) absl::StrAppend(&out, "import    ", config.import_dir, "\n");
  for (const std::string& prefix : config.import_urls)
    absl::StrAppend(&out, "import    ", prefix, "\n");
  if (!config.milestone2()) {
    absl::StrAppend(&out, "peers     ", config.raft->listen_addr.ToString(), ", ",
                    DescribeTls(config.raft->tls), "\n");
    for (size_t i = 0; i < config.raft->peers.size(); ++i) {
      absl::StrAppend(&out, "          ", config.raft->peers[i].name, " ",
                      config.raft->peers[i].address.ToString(), ", clients ",
                      config.client_addresses[i], "\n");
    }
  }
  absl::StrAppend(&out, "data      ", config.storage.data_dir, ", log in ", config.LogFolder(),
                  "\n");
  absl::StrAppend(&out, "cache     ", config.storage.cache_size, " adjacency lists\n");
  const ResourcesConfig& resources = config.resources;
  absl::StrAppend(&out, "memory    block cache ", FormatBytes(resources.block_cache_bytes),
                  ", node cache ", FormatBytes(resources.node_cache_bytes), ", write buffer ",
                  FormatBytes(resources.write_buffer_bytes), ", query budget ",
                  FormatBytes(resources.memory_budget_bytes), ", read cache ",
                  FormatBytes(resources.read_cache_bytes), "\n");
  absl::StrAppend(&out, "workers   ", resources.worker_threads, "\n");
  absl::StrAppend(&out, "holds     retention ", FormatSeconds(config.holds.retention_seconds),
                  ", lease ", FormatSeconds(config.holds.lease_seconds), ", budget ",
                  FormatBytes(config.holds.budget_bytes), "\n");
  out += DescribeOperations(config);
  if (config.migration_tls.enabled) {
    absl::StrAppend(&out, "migration ", DescribeClientTls(config.migration_tls), "\n");
  }
  absl::StrAppend(&out, "metrics   ",
                  config.metrics.listen_addr ? config.metrics.listen_addr->ToString() : "off",
                  "\n");
  return out;
}

}  // namespace graphdb::config
