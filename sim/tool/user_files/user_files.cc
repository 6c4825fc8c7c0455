#include "sim/tool/user_files/user_files.h"

#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/status_macros.h"
#include "prod/config/config.h"
#include "prod/files/script.h"
#include "prod/files/text_input.h"
#include "sim/tool/user_files/bundle.h"

namespace graphdb::sim::rehearse {
namespace {

constexpr absl::string_view kModeledKeys[] = {"history.retention",   "holds.budget",
                                              "holds.lease",         "holds.retention",
                                              "node.zone",           "node_id",
                                              "query.memory_budget", "query.statement_memory",
                                              "raft.bootstrap",      "raft.max_append_entries",
                                              "raft.peers",          "raft.transfer_rate",
                                              "sharding.num_shards", "sharding.replication_factor",
                                              "storage.cache_size",  "storage.node_cache"};

constexpr size_t kBundleBytesMax = size_t{64} << 20;

constexpr char kDefaultScript[] = R"(
// @setup
UNWIND range(1, 20) AS id CREATE (:Rehearsal {id: id, count: 0});

// @name write
// @param a = integer(1, 20)
// @param b = integer(1, 20)
MATCH (a:Rehearsal {id: $a}), (b:Rehearsal {id: $b})
SET a.count = a.count + 1 MERGE (a)-[:REHEARSED]->(b) RETURN a.count;

// @name read
// @param a = integer(1, 20)
MATCH (a:Rehearsal {id: $a}) OPTIONAL MATCH (a)-[r]-() RETURN a.count, count(r);
)";

template <typename... Parts>
absl::Status Invalid(const std::string& place, const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(place, ": ", parts...));
}

absl::Status NamingFile(const std::string& path, const absl::Status& error) {
  // This program has no option --encoding.
  const std::string message =
      absl::StrReplaceAll(error.message(), {{prod::kEncodingAdvice, "save the file as UTF-8"}});
  return message.starts_with(path + ":") ? absl::InvalidArgumentError(message)
                                         : Invalid(path, message);
}

absl::Status ReadBytes(const std::string& path, ByteSink sink) {
  std::error_code ignored;
  if (path == "-" || std::filesystem::is_other(path, ignored)) {
    return absl::InvalidArgumentError("expected a regular file, because a replay reads it again");
  }
  prod::TextInput input(path, "", prod::TextInput::kOnce);
  for (;;) {  // each round consumes input
    GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view bytes, input.Next());
    if (bytes.empty()) return absl::OkStatus();
    GRAPHDB_RETURN_IF_ERROR(sink(bytes));
  }
}

NodeSettings SettingsOf(const config::Config& config) {
  NodeSettings node;
  if (config.raft.has_value()) {
    node.max_append_entries = config.raft->max_append_entries;
    node.transfer_bytes_per_second = config.raft->transfer_bytes_per_second;
  }
  node.adjacency_cache_lists = config.storage.cache_size;
  node.hold_retention = Duration::Seconds(static_cast<int64_t>(config.holds.retention_seconds));
  node.hold_lease = Duration::Seconds(static_cast<int64_t>(config.holds.lease_seconds));
  node.hold_budget_bytes = config.holds.budget_bytes;
  node.history_retention =
      Duration::Seconds(static_cast<int64_t>(config.history.retention_seconds));
  node.zone = config.zone;
  if (config.places.contains("query.statement_memory")) {
    node.statement_memory_bytes = config.resources.statement_memory_bytes;
  }
  // The defaults of these two depend on the machine, and a run must not.
  if (config.places.contains("storage.node_cache")) {
    node.node_cache_bytes = config.resources.node_cache_bytes;
  }
  if (config.places.contains("query.memory_budget")) {
    node.memory_budget_bytes = config.resources.memory_budget_bytes;
  }
  return node;
}

std::vector<std::string> PeersOf(const config::Config& config) {
  if (config.milestone2()) return {""};
  std::vector<std::string> peers;
  for (const config::Peer& peer : config.raft->peers) {
    peers.push_back(absl::StrCat(peer.name, " ", peer.address.ToString()));
  }
  return peers;
}

// A node without a file of its own gets the settings of the first file.
absl::StatusOr<Layout> LayoutOf(const std::vector<config::Config>& configs) {
  const config::Config& first = configs.front();
  Layout layout{.nodes = std::vector(PeersOf(first).size(), SettingsOf(first)),
                .shards = first.num_shards,
                .replication_factor = first.replication_factor,
                .standalone = first.milestone2(),
                .file = first.file};
  if (layout.size() > kSimulatedNodesMax) {
    return Invalid(first.At("raft.peers"), "at most ", kSimulatedNodesMax,
                   " nodes can be simulated");
  }
  if (layout.shards > kSimulatedShardsMax) {
    return Invalid(first.At("sharding.num_shards"), "at most ", kSimulatedShardsMax,
                   " shards can be simulated");
  }
  std::set<uint32_t> seen;
  bool founded = false;
  for (const config::Config& config : configs) {
    if (PeersOf(config) != PeersOf(first) || config.num_shards != first.num_shards) {
      const char* const key =
          config.num_shards == first.num_shards ? "raft.peers" : "sharding.num_shards";
      return Invalid(config.At(key), "differs from ", first.file,
                     "; pass the files of one cluster, as they are before the change");
    }
    if (!seen.insert(config.node_index).second) {
      return Invalid(config.At("node_id"), "another --config file already describes this node");
    }
    layout.nodes[config.node_index] = SettingsOf(config);
    if (config.milestone2() || !config.raft->bootstrap) continue;
    if (std::exchange(founded, true)) {
      return Invalid(config.At("raft.bootstrap"), "only one node may found the cluster");
    }
    layout.founder = config.node_index;
    layout.replication_factor = config.replication_factor;
  }
  return layout;
}

void AddUnmodeledKeys(const config::Config& config, std::set<std::string>* keys) {
  for (const auto& [key, place] : config.places) {
    const auto next = config.places.lower_bound(key + ".");
    const bool is_section = next != config.places.end() && next->first.starts_with(key + ".");
    if (!is_section && !absl::c_linear_search(kModeledKeys, key)) keys->insert(key);
  }
}

// The members come from the cluster's state, because raft.peers may be out of date. A node that did
// not answer gets the settings of the first that did.
absl::StatusOr<Layout> LayoutOf(const Bundle& bundle, const std::string& path,
                                std::set<std::string>* unmodeled) {
  std::map<std::string, NodeSettings> settings;
  Layout layout{.nodes = {}, .shards = bundle.shards, .file = path};
  NodeSettings first;
  for (const Bundle::Node& node : bundle.nodes) {
    if (node.config.empty()) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const config::Config config,
                             config::ParseConfig(node.config, absl::StrCat(path, ": ", node.name)));
    AddUnmodeledKeys(config, unmodeled);
    if (settings.empty()) {
      first = SettingsOf(config);
      layout.standalone = config.milestone2() && bundle.nodes.size() == 1;
      layout.replication_factor = config.replication_factor;
    }
    settings[node.name] = SettingsOf(config);
  }
  layout.replication_factor = bundle.replication_factor.value_or(layout.replication_factor);
  for (const Bundle::Node& node : bundle.nodes) {
    NodeSettings& own = layout.nodes.emplace_back(settings.emplace(node.name, first).first->second);
    if (!node.zone.empty() || node.config.empty()) own.zone = node.zone;
  }
  return layout;
}

absl::StatusOr<std::vector<Statement>> Compile(const std::string& path, absl::string_view text,
                                               ScriptKind kind) {
  ScriptFile file{path, absl::StrReplaceAll(text, {{"\r\n", "\n"}}), {}};
  absl::c_replace(file.text, '\r', '\n');
  const auto statements = prod::SplitScript(file.text, prod::ShellCommands::kAllowed);
  if (!statements.ok()) return NamingFile(path, statements.status());
  for (const prod::ScriptStatement& statement : *statements) {
    file.statements.push_back(statement.text);
  }
  return CompileScript(file, kind);
}

absl::Status CheckLayoutAllows(Change change, const Layout& layout) {
  const std::string& file = layout.file;
  constexpr uint32_t kReplicasToLoseOne = 3;
  if (layout.standalone && (change == Change::kAddNode || change == Change::kReplaceNode)) {
    return Invalid(file, ChangeName(change),
                   " requires a cluster, but the file has no raft section");
  }
  if (change == Change::kReplaceNode &&
      std::min(layout.size(), layout.replication_factor) < kReplicasToLoseOne) {
    return Invalid(file, "replace-node requires at least 3 replicas of each shard");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<Statement>> ReadScript(const std::string& path, ScriptKind kind) {
  std::string text;
  const absl::Status read = ReadBytes(path, [&text](absl::string_view bytes) {
    absl::StrAppend(&text, bytes);
    if (text.size() <= kScriptFileBytesMax) return absl::OkStatus();
    return absl::InvalidArgumentError(absl::StrCat("the script has more than ", kScriptFileBytesMax,
                                                   " bytes; pass the data with --snapshot"));
  });
  if (!read.ok()) return NamingFile(path, read);
  return Compile(path, text, kind);
}

absl::StatusOr<GraphSample> ReadSnapshot(const std::string& path, uint64_t elements_max) {
  absl::StatusOr<GraphSample> sample =
      SampleGraph([&path](ByteSink sink) { return ReadBytes(path, sink); }, elements_max);
  if (!sample.ok()) return NamingFile(path, sample.status());
  return sample;
}

absl::StatusOr<GraphSample> ReadWholeSnapshot(const std::string& path, uint64_t elements_max) {
  absl::StatusOr<GraphSample> graph =
      WholeGraph([&path](ByteSink sink) { return ReadBytes(path, sink); }, elements_max);
  if (!graph.ok()) return NamingFile(path, graph.status());
  return graph;
}

absl::StatusOr<std::vector<std::string>> ReadConfigs(const std::vector<std::string>& paths,
                                                     Change change, System* system) {
  std::vector<config::Config> source;
  std::vector<config::Config> cluster;
  std::set<std::string> keys;
  for (const std::string& path : paths) {
    GRAPHDB_ASSIGN_OR_RETURN(const config::Config config, config::LoadConfig(path));
    AddUnmodeledKeys(config, &keys);
    (config.milestone2() ? source : cluster).push_back(config);
  }
  std::vector<std::string> notes;
  if (!keys.empty()) notes.push_back("not modeled: " + absl::StrJoin(keys, ", "));
  if (!IsMigration(change) && cluster.empty()) cluster.swap(source);
  if (!source.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(system->source, LayoutOf(source));
    if (!IsMigration(change)) notes.push_back("not used without a migration: " + source[0].file);
  }
  if (!cluster.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(system->cluster, LayoutOf(cluster));
    GRAPHDB_RETURN_IF_ERROR(CheckLayoutAllows(change, system->cluster));
  }
  return notes;
}

absl::StatusOr<std::vector<std::string>> ReadBundle(const std::string& path, Change change,
                                                    System* system) {
  std::string text;
  const absl::Status read = ReadBytes(path, [&text](absl::string_view bytes) {
    absl::StrAppend(&text, bytes);
    if (text.size() <= kBundleBytesMax) return absl::OkStatus();
    return absl::InvalidArgumentError("the bundle has more than 64 MiB");
  });
  if (!read.ok()) return NamingFile(path, read);
  const absl::StatusOr<Bundle> bundle = ParseBundle(text);
  if (!bundle.ok()) return NamingFile(path, bundle.status());
  std::set<std::string> keys;
  GRAPHDB_ASSIGN_OR_RETURN(const Layout layout, LayoutOf(*bundle, path, &keys));
  const bool is_source = layout.standalone && IsMigration(change);
  Layout& place = is_source ? system->source : system->cluster;
  if (!place.file.empty()) return Invalid(place.file, "the bundle already describes these nodes");
  place = layout;
  GRAPHDB_RETURN_IF_ERROR(CheckLayoutAllows(change, system->cluster));
  std::vector<std::string> notes = {"bundle:"};
  for (size_t i = 0; i < bundle->nodes.size(); ++i) {
    const std::string& zone = layout.nodes[i].zone;
    absl::StrAppend(&notes[0], i == 0 ? " node" : ", node", i + 1, " is ", bundle->nodes[i].name,
                    zone.empty() ? "" : " in ", zone);
  }
  if (!bundle->outages.empty()) system->outages = bundle->outages;
  notes.push_back(absl::StrCat("outages: ", bundle->outages.size(),
                               bundle->outages.empty() ? ", so the faults are random" : ""));
  if (bundle->outages_left_out > 0) {
    absl::StrAppend(&notes.back(), "; left out ", bundle->outages_left_out,
                    " that are older or of other nodes");
  }
  if (!keys.empty()) notes.push_back("not modeled: " + absl::StrJoin(keys, ", "));
  return notes;
}

std::vector<Statement> DefaultStatements() {
  return Compile("the built-in statements", kDefaultScript, ScriptKind::kStatements).value();
}

}  // namespace graphdb::sim::rehearse
