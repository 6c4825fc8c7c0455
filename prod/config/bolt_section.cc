#include "prod/config/bolt_section.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"

namespace graphdb::config {
namespace {

constexpr char kOriginsKey[] = "allowed_origins";
constexpr char kExpectedOrigin[] = "an origin such as https://app.example.com:8443, or \"*\"";

bool IsScheme(absl::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '+' || c == '-' || c == '.';
  });
}

// Browsers write an IPv6 address in its shortest form.
absl::StatusOr<std::string> CanonicalHost(const std::string& host) {
  if (!absl::StrContains(host, ':')) return host;
  in6_addr address{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (inet_pton(AF_INET6, host.c_str(), &address) != 1) {
    return absl::InvalidArgumentError("not an IPv6 address");
  }
  return absl::StrCat("[", inet_ntop(AF_INET6, &address, text.data(), text.size()), "]");
}

// Returns the origin as a browser writes it in the Origin header (RFC 6454, section 6.2).
absl::StatusOr<std::string> ParseOrigin(absl::string_view written) {
  std::string text = absl::AsciiStrToLower(written);
  if (text == "*") return text;
  if (text == "null" || absl::StartsWith(text, "file:")) {
    return absl::InvalidArgumentError(
        "local files have no origin that another site cannot claim; serve the page over HTTP");
  }
  const size_t scheme_end = text.find("://");
  const std::string scheme = text.substr(0, scheme_end);
  if (scheme_end == std::string::npos || !IsScheme(scheme)) {
    return absl::InvalidArgumentError("no scheme");
  }
  if (scheme == "ws" || scheme == "wss" || absl::StartsWith(scheme, "bolt") ||
      absl::StartsWith(scheme, "neo4j")) {
    return absl::InvalidArgumentError("give the address of the page, not that of the database");
  }
  const std::string authority(absl::StripSuffix(text.substr(scheme_end + 3), "/"));
  if (authority.find_first_of("/?#") != std::string::npos) {
    return absl::InvalidArgumentError("an origin has no path");
  }
  if (absl::StrContains(authority, '*')) {
    return absl::InvalidArgumentError("patterns are not supported; list each origin");
  }
  const bool has_port = absl::StrContains(authority, ':') && authority.back() != ']';
  GRAPHDB_ASSIGN_OR_RETURN(const HostPort address,
                           ParseHostPort(has_port ? authority : authority + ":1"));
  GRAPHDB_ASSIGN_OR_RETURN(const std::string host, CanonicalHost(address.host));
  const bool is_default_port = !has_port || (scheme == "http" && address.port == 80) ||
                               (scheme == "https" && address.port == 443);
  return absl::StrCat(scheme, "://", host, is_default_port ? "" : absl::StrCat(":", address.port));
}

// The value is a list, or a single origin.
std::vector<std::string> ReadOrigins(const YamlSection& bolt, Mistakes* mistakes) {
  const YAML::Node* const given = bolt.Find(kOriginsKey);
  if (given == nullptr) return {};
  std::vector<YAML::Node> items;
  if (given->IsScalar()) {
    items.push_back(*given);
  } else if (given->IsSequence()) {
    for (const YAML::Node& item : *given) items.push_back(item);
  } else {
    bolt.AddValue(kOriginsKey, "a list such as [\"https://app.example.com\"]");
  }
  std::vector<std::string> origins;
  for (const YAML::Node& item : items) {
    if (!item.IsScalar() && !item.IsNull()) {
      mistakes->AddValue(item, bolt.PathOf(kOriginsKey), kExpectedOrigin);
      continue;
    }
    const absl::StatusOr<std::string> origin = ParseOrigin(item.IsNull() ? "null" : item.Scalar());
    if (origin.ok()) {
      origins.push_back(*origin);
    } else {
      mistakes->AddValue(item, bolt.PathOf(kOriginsKey),
                         absl::StrCat(kExpectedOrigin, " (", origin.status().message(), ")"));
    }
  }
  return origins;
}

}  // namespace

BoltConfig ReadBoltSection(const YamlSection& bolt, const std::string& reachable_host,
                           Mistakes* mistakes) {
  BoltConfig out;
  bolt.Require("listen_addr", "0.0.0.0:7687");
  bolt.Address("listen_addr", &out.listen_addr);
  out.advertised_addr = out.listen_addr;
  if (out.listen_addr.is_any_host() && !reachable_host.empty()) {
    out.advertised_addr.host = reachable_host;
  }
  bolt.Address("advertised_addr", &out.advertised_addr);
  if (bolt.Has("advertised_addr") && out.advertised_addr.is_any_host()) {
    bolt.AddValue("advertised_addr", "an address that drivers can connect to");
  }
  out.allowed_origins = ReadOrigins(bolt, mistakes);
  return out;
}

std::string DescribeOrigins(const BoltConfig& bolt) {
  if (bolt.allowed_origins.empty()) return "";
  return absl::StrCat("origins   ", absl::StrJoin(bolt.allowed_origins, ", "), "\n");
}

}  // namespace graphdb::config
