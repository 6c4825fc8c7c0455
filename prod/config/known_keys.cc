#include "prod/config/known_keys.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "prod/config/nearest.h"

namespace graphdb::config {
namespace {

using Sections = std::vector<std::pair<std::string, std::vector<std::string>>>;

const Sections& NodeSections() {
  static const Sections* const sections = new Sections{
      {"",
       {"node_id", "bind_addr", "raft", "grpc", "storage", "sharding", "metrics", "holds",
        "migration", "query", "security", "bolt", "node", "history", "backup", "upgrade", "scrub",
        "txn"}},
      {"node", {"zone", "processors", "gateway_loops"}},
      {"history", {"retention", "changes_retention"}},
      {"txn",
       {"version_retention", "dedupe_retention", "session_retention", "expired_sessions_max",
        "check_constraints"}},
      {"backup", {"key_file", "s3"}},
      {"backup.s3",
       {"endpoint", "region", "credentials_file", "ca_file", "role_arn", "role_session_name",
        "web_identity_token_file", "sts_endpoint"}},
      {"upgrade", {"hold"}},
      {"scrub", {"period", "rate"}},
      {"raft",
       {"raft_addr", "listen_addr", "data_dir", "bootstrap", "peers", "max_append_entries", "tls",
        "transfer_rate", "join_secret_file"}},
      {"raft.tls", {"enabled", "cert_file", "key_file", "ca_file"}},
      {"grpc", {"listen_addr", "tls"}},
      {"grpc.tls", {"enabled", "cert_file", "key_file", "ca_file", "client_ca_file"}},
      {"storage",
       {"data_dir", "disk_backed_edges", "cache_size", "block_cache", "node_cache", "write_buffer",
        "compaction_threads", "min_free"}},
      {"query",
       {"memory_budget", "read_cache", "read_cache_disk", "statement_memory", "statement_disk",
        "worker_threads", "slow_threshold", "import_dir", "import_urls"}},
      {"bolt", {"listen_addr", "advertised_addr", "allowed_origins", "console", "tls"}},
      {"bolt.tls", {"enabled", "cert_file", "key_file", "ca_file", "client_ca_file"}},
      {"sharding", {"num_shards", "cluster_nodes", "replication_factor"}},
      {"security", {"audit_log", "recovery_password_file"}},
      {"metrics", {"listen_addr"}},
      {"holds", {"retention", "lease", "budget"}},
      {"migration", {"tls", "user", "password_file"}},
      {"migration.tls", {"enabled", "ca_file", "server_cert_file"}}};
  return *sections;
}

const Sections& ProxySections() {
  static const Sections* const sections =
      new Sections{{"", {"listen_addr", "tls", "primary", "shadow", "metrics", "held", "bolt"}},
                   {"bolt", {"listen_addr", "advertised_addr", "allowed_origins"}},
                   {"tls", {"enabled", "cert_file", "key_file"}},
                   {"primary", {"addresses", "tls", "user", "password_file"}},
                   {"primary.tls", {"enabled", "ca_file", "server_cert_file"}},
                   {"shadow", {"addresses", "tls", "user", "password_file"}},
                   {"shadow.tls", {"enabled", "ca_file", "server_cert_file"}},
                   {"metrics", {"listen_addr"}},
                   {"held", {"requests_max", "bytes_max"}}};
  return *sections;
}

const Sections& AllSections(FileKind kind) {
  return kind == FileKind::kNode ? NodeSections() : ProxySections();
}

}  // namespace

const std::vector<std::string>& KnownKeys(FileKind kind, const std::string& section) {
  const auto found = std::find_if(AllSections(kind).begin(), AllSections(kind).end(),
                                  [&](const auto& known) { return known.first == section; });
  GRAPHDB_CHECK(found != AllSections(kind).end()) << "no section " << section;
  return found->second;
}

bool IsSection(FileKind kind, const std::string& path) {
  return std::any_of(AllSections(kind).begin(), AllSections(kind).end(),
                     [&](const auto& known) { return known.first == path; });
}

bool IsKnownInSomeSection(FileKind kind, absl::string_view key) {
  return std::any_of(AllSections(kind).begin(), AllSections(kind).end(), [&](const auto& known) {
    return std::find(known.second.begin(), known.second.end(), key) != known.second.end();
  });
}

std::string JoinKeys(const std::string& section, absl::string_view key) {
  return section.empty() ? std::string(key) : absl::StrCat(section, ".", key);
}

std::vector<std::string> MeantKeys(FileKind kind, const std::string& section,
                                   absl::string_view written) {
  const std::string key = absl::AsciiStrToLower(written);
  const std::optional<std::string> near = Nearest(key, KnownKeys(kind, section));
  // Elsewhere only what is hardly a slip: a short word is near to too many.
  int best = static_cast<int>(key.size()) / 3;
  if (near.has_value()) best = std::min(best, EditDistance(key, *near) - 1);
  std::vector<std::string> elsewhere;
  for (const auto& [other, known] : AllSections(kind)) {
    if (other == section) continue;
    for (const std::string& candidate : known) {
      const int distance = EditDistance(key, candidate);
      if (distance > best) continue;
      if (distance < best) elsewhere.clear();
      best = distance;
      elsewhere.push_back(JoinKeys(other, candidate));
    }
  }
  if (elsewhere.empty() && near.has_value()) return {JoinKeys(section, *near)};
  return elsewhere;
}

}  // namespace graphdb::config
