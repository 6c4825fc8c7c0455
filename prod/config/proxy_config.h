// ProxyConfig: the settings of graphdb-write-proxy, from its config file and its flags.
// docs/operating/write-proxy.md describes every key. Errors are as in config.h.
//
// Invariants of a ProxyConfig that a function here returned:
//   1. Each side has at least one address, and no address appears twice.
//   2. No address of a side is, by its text, the proxy's own.
//
// Immutable value; thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/config/config.h"

namespace graphdb::config {

inline constexpr char kProxyConfigPath[] = "/etc/graphdb/write-proxy.yaml";
inline constexpr uint64_t kHeldRequestsMax = 4000;

// Each flag that is set replaces the file's value.
struct ProxyFlags {
  std::optional<std::string> listen;
  std::optional<std::string> primary;  // addresses, separated by commas
  std::optional<std::string> shadow;
  std::optional<std::string> metrics_listen;  // or "off"
  std::optional<std::string> bolt_listen = {};
};

struct ProxySideConfig {
  std::vector<HostPort> addresses;
  ClientTlsConfig tls;
  LoginConfig login;  // for the proxy's own questions; clients bring their credentials
};

struct ProxyConfig {
  HostPort listen_addr;
  TlsConfig tls;
  // Its `tls` is a copy of the above. If it listens on every interface and the file gives no
  // advertised_addr, advertised_addr.is_any_host() is true.
  std::optional<BoltConfig> bolt;
  ProxySideConfig primary;
  ProxySideConfig shadow;
  std::optional<HostPort> metrics_addr;  // unset: off
  uint64_t held_requests_max = kHeldRequestsMax;
  uint64_t held_bytes_max = uint64_t{256} << 20;

  std::map<std::string, std::string> origins;  // of each key that is given: its place or its flag
  std::vector<std::string> warnings;

  // How a message about the key begins: "FILE:LINE:COLUMN: key", or the flag that set it.
  std::string At(const std::string& key) const;
  // Whether the file gives bolt.advertised_addr.
  bool AdvertisesBolt() const { return origins.count("bolt.advertised_addr") > 0; }
};

// `file` is used in messages only.
absl::StatusOr<ProxyConfig> ParseProxyConfig(absl::string_view text, const std::string& file,
                                             const ProxyFlags& flags);
// Without a path, the flags alone must be complete.
absl::StatusOr<ProxyConfig> LoadProxyConfig(const std::optional<std::string>& path,
                                            const ProxyFlags& flags);

// What the settings mean, for --check-config; ends with a newline.
std::string Describe(const ProxyConfig& config);

}  // namespace graphdb::config
