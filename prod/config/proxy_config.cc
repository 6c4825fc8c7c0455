#include "prod/config/proxy_config.h"

#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "prod/config/bolt_section.h"
#include "prod/config/config_file.h"
#include "prod/config/cross_checks.h"
#include "prod/config/units.h"
#include "prod/config/yaml_section.h"

namespace graphdb::config {
namespace {

constexpr char kListenKey[] = "listen_addr";
constexpr char kBoltKey[] = "bolt.listen_addr";
constexpr char kMetricsKey[] = "metrics.listen_addr";
constexpr char kPrimaryKey[] = "primary.addresses";
constexpr char kShadowKey[] = "shadow.addresses";

absl::StatusOr<HostPort> ParseAddress(absl::string_view text) {
  absl::StatusOr<HostPort> address = ParseHostPort(absl::StripAsciiWhitespace(text));
  if (address.ok()) return address;
  return absl::InvalidArgumentError(absl::StrCat("got '", Escaped(text),
                                                 "', expected host:port such as 10.0.1.10:9000 (",
                                                 address.status().message(), ")"));
}

absl::Status AppendAddresses(absl::string_view list, std::vector<HostPort>* out) {
  for (const absl::string_view part : absl::StrSplit(list, ',')) {
    GRAPHDB_ASSIGN_OR_RETURN(HostPort address, ParseAddress(part));
    out->push_back(std::move(address));
  }
  return absl::OkStatus();
}

// `addresses` is a list, or one string in the form of the flag.
ProxySideConfig ReadSide(const YamlSection& side, Mistakes* mistakes) {
  ProxySideConfig out;
  out.tls = ReadClientTls(side, mistakes);
  out.login = ReadLogin(side);
  const YAML::Node* const given = side.Find("addresses");
  if (given == nullptr) return out;
  std::vector<YAML::Node> items;
  if (given->IsScalar()) items.push_back(*given);
  if (given->IsSequence()) {
    for (const YAML::Node& item : *given) items.push_back(item);
  }
  if (items.empty()) side.AddValue("addresses", "a list such as [10.0.1.10:9000]");
  for (const YAML::Node& item : items) {
    if (!item.IsScalar()) {
      mistakes->AddValue(item, side.PathOf("addresses"), "host:port such as 10.0.1.10:9000");
      continue;
    }
    const absl::Status status = AppendAddresses(item.Scalar(), &out.addresses);
    if (!status.ok()) mistakes->Add(item.Mark(), side.PathOf("addresses"), status.message());
  }
  return out;
}

absl::StatusOr<ProxyConfig> ReadDocument(absl::string_view text, const std::string& file) {
  GRAPHDB_ASSIGN_OR_RETURN(const YAML::Node document, LoadYaml(text, file, FileKind::kProxy));
  if (document.IsMap() && document["node_id"].IsDefined()) {
    return absl::InvalidArgumentError(
        absl::StrCat(file, ": this is the config of a node; a write proxy has a file of its own, ",
                     "usually ", kProxyConfigPath));
  }
  ProxyConfig config;
  Mistakes mistakes(file, FileKind::kProxy);
  const YamlSection root(&mistakes, "", document, document.Mark());
  root.Address(kListenKey, &config.listen_addr);
  const YamlSection tls = root.Section("tls");
  tls.Boolean("enabled", &config.tls.enabled);
  tls.String("cert_file", &config.tls.cert_file);
  tls.String("key_file", &config.tls.key_file);
  CheckTls(tls, config.tls, /*ca_required=*/false, &mistakes);
  if (const YamlSection bolt = root.Section("bolt"); bolt.present()) {
    config.bolt = ReadBoltSection(bolt, /*reachable_host=*/"", &mistakes);
    config.bolt->tls = config.tls;
  }
  config.primary = ReadSide(root.Section("primary"), &mistakes);
  config.shadow = ReadSide(root.Section("shadow"), &mistakes);
  const YamlSection metrics = root.Section("metrics");
  const YAML::Node* const address = metrics.Find("listen_addr");
  if (address != nullptr && !(address->IsScalar() && address->Scalar() == "off")) {
    metrics.Address("listen_addr", &config.metrics_addr.emplace());
  }
  const YamlSection held = root.Section("held");
  held.Integer("requests_max", 0, kHeldRequestsMax, &config.held_requests_max);
  held.Bytes("bytes_max", uint64_t{1} << 10, uint64_t{1} << 40, &config.held_bytes_max);
  if (!mistakes.empty()) return mistakes.ToStatus();
  for (const auto& [key, place] : mistakes.places()) {
    config.origins[key] = absl::StrCat(place, ": ", key);
  }
  config.warnings = mistakes.warnings();
  return config;
}

absl::Status Mistake(const ProxyConfig& config, const std::string& key, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat(config.At(key), ": ", what));
}

absl::Status ApplyBoltFlag(const std::string& text, ProxyConfig* config) {
  config->origins[kBoltKey] = "--bolt-listen";
  const absl::StatusOr<HostPort> address = ParseAddress(text);
  if (!address.ok()) return Mistake(*config, kBoltKey, address.status().message());
  if (!config->bolt.has_value()) config->bolt.emplace().tls = config->tls;
  config->bolt->listen_addr = *address;
  if (!config->AdvertisesBolt()) config->bolt->advertised_addr = *address;
  return absl::OkStatus();
}

absl::Status ApplyFlags(const ProxyFlags& flags, ProxyConfig* config) {
  if (flags.bolt_listen.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(ApplyBoltFlag(*flags.bolt_listen, config));
  }
  if (flags.listen.has_value()) {
    config->origins[kListenKey] = "--listen";
    const absl::StatusOr<HostPort> address = ParseAddress(*flags.listen);
    if (!address.ok()) return Mistake(*config, kListenKey, address.status().message());
    config->listen_addr = *address;
  }
  if (flags.metrics_listen == "off") {
    config->metrics_addr.reset();
  } else if (flags.metrics_listen.has_value()) {
    config->origins[kMetricsKey] = "--metrics-listen";
    const absl::StatusOr<HostPort> address = ParseAddress(*flags.metrics_listen);
    if (!address.ok()) return Mistake(*config, kMetricsKey, address.status().message());
    config->metrics_addr = *address;
  }
  const auto apply = [config](const std::optional<std::string>& list, const char* flag,
                              const char* key, ProxySideConfig* side) {
    if (!list.has_value()) return absl::OkStatus();
    config->origins[key] = flag;
    side->addresses.clear();
    const absl::Status status = AppendAddresses(*list, &side->addresses);
    return status.ok() ? status : Mistake(*config, key, status.message());
  };
  GRAPHDB_RETURN_IF_ERROR(apply(flags.primary, "--primary", kPrimaryKey, &config->primary));
  return apply(flags.shadow, "--shadow", kShadowKey, &config->shadow);
}

bool IsLocal(const HostPort& address) {
  return address.is_any_host() || address.host == "localhost" || address.host == "127.0.0.1" ||
         address.host == "::1";
}

// Other names of the proxy's address are found when it polls them.
bool Reaches(const HostPort& address, const HostPort& listener) {
  return address == listener ||
         (address.port == listener.port && listener.is_any_host() && IsLocal(address));
}

absl::Status CheckSide(const ProxyConfig& config, const char* key, const ProxySideConfig& side,
                       std::set<std::string>* seen) {
  if (side.addresses.size() > kPeersMax) {
    return Mistake(config, key, absl::StrCat("a side has at most ", kPeersMax, " addresses"));
  }
  for (const HostPort& address : side.addresses) {
    const std::string text = address.ToString();
    if (Reaches(address, config.listen_addr)) {
      return Mistake(config, key,
                     text + " is the proxy's own address; give the address of the database");
    }
    if (!seen->insert(text).second) {
      return Mistake(config, key,
                     text +
                         " is given twice; the primary is the old database, and the shadow is "
                         "the new cluster");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckBoltPort(const ProxyConfig& config, const HostPort& other, const char* key) {
  if (!config.bolt.has_value()) return absl::OkStatus();
  const HostPort& bolt = config.bolt->listen_addr;
  const bool hosts_overlap = bolt.host == other.host || bolt.is_any_host() || other.is_any_host();
  if (bolt.port != other.port || !hosts_overlap) return absl::OkStatus();
  return Mistake(config, kBoltKey,
                 absl::StrCat(bolt.ToString(), " uses the same port as ", key, " (",
                              other.ToString(), "); choose another port"));
}

absl::StatusOr<ProxyConfig> Complete(ProxyConfig config, const ProxyFlags& flags) {
  GRAPHDB_RETURN_IF_ERROR(ApplyFlags(flags, &config));
  std::vector<std::string> missing;
  const auto require = [&missing](bool given, const char* what, const char* flag, const char* key) {
    if (given) return;
    missing.push_back(
        absl::StrCat(what, " is missing; give ", flag, " or set ", key, " in the config file"));
  };
  require(config.listen_addr.port != 0, "the address for clients", "--listen", kListenKey);
  require(!config.primary.addresses.empty(), "the old database", "--primary", kPrimaryKey);
  require(!config.shadow.addresses.empty(), "the new cluster", "--shadow", kShadowKey);
  if (!missing.empty()) return absl::InvalidArgumentError(absl::StrJoin(missing, "\n"));
  std::set<std::string> seen;
  GRAPHDB_RETURN_IF_ERROR(CheckSide(config, kPrimaryKey, config.primary, &seen));
  GRAPHDB_RETURN_IF_ERROR(CheckSide(config, kShadowKey, config.shadow, &seen));
  const HostPort metrics = config.metrics_addr.value_or(HostPort());
  if (Reaches(metrics, config.listen_addr) || Reaches(config.listen_addr, metrics)) {
    return Mistake(config, kMetricsKey, "clients use this port; choose another one");
  }
  GRAPHDB_RETURN_IF_ERROR(CheckBoltPort(config, config.listen_addr, kListenKey));
  GRAPHDB_RETURN_IF_ERROR(CheckBoltPort(config, metrics, kMetricsKey));
  return config;
}

std::string DescribeSide(const ProxySideConfig& side) {
  const auto format = [](std::string* out, const HostPort& address) {
    out->append(address.ToString());
  };
  return absl::StrCat(absl::StrJoin(side.addresses, ",", format), ", ",
                      DescribeClientTls(side.tls));
}

std::string DescribeServerTls(const TlsConfig& tls) {
  return tls.enabled ? absl::StrCat("TLS with ", tls.cert_file) : "no TLS";
}

std::string DescribeBolt(const std::optional<BoltConfig>& bolt) {
  if (!bolt.has_value()) return "";
  const HostPort& advertised = bolt->advertised_addr;
  return absl::StrCat("bolt      ", bolt->listen_addr.ToString(),
                      advertised.is_any_host() ? "" : ", reached at " + advertised.ToString(), ", ",
                      DescribeServerTls(bolt->tls), "\n", DescribeOrigins(*bolt));
}

}  // namespace

std::string ProxyConfig::At(const std::string& key) const {
  const auto origin = origins.find(key);
  return origin == origins.end() ? key : origin->second;
}

absl::StatusOr<ProxyConfig> ParseProxyConfig(absl::string_view text, const std::string& file,
                                             const ProxyFlags& flags) {
  GRAPHDB_RETURN_IF_ERROR(CheckSize(text, file));
  absl::StatusOr<ProxyConfig> config = ReadDocument(text, file);
  if (!config.ok()) return WithBestReason(config.status(), text, file, FileKind::kProxy);
  return Complete(*std::move(config), flags);
}

absl::StatusOr<ProxyConfig> LoadProxyConfig(const std::optional<std::string>& path,
                                            const ProxyFlags& flags) {
  if (!path.has_value()) return Complete(ProxyConfig(), flags);
  GRAPHDB_ASSIGN_OR_RETURN(const std::string text, ReadConfigFile(*path));
  return ParseProxyConfig(text, *path, flags);
}

std::string Describe(const ProxyConfig& config) {
  return absl::StrCat(
      "clients   ", config.listen_addr.ToString(), ", ", DescribeServerTls(config.tls), "\n",
      DescribeBolt(config.bolt), "primary   ", DescribeSide(config.primary), "\nshadow    ",
      DescribeSide(config.shadow), "\nheld      at most ", config.held_requests_max,
      " requests and ", FormatBytes(config.held_bytes_max), "\nmetrics   ",
      config.metrics_addr.has_value() ? config.metrics_addr->ToString() : "off", "\n");
}

}  // namespace graphdb::config
