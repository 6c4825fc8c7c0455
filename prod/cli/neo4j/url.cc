#include "prod/cli/neo4j/url.h"

#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace graphdb::cli::neo4j {
namespace {

constexpr absl::string_view kDefaultPort = "7687";

// Removes the scheme from `text`, and returns what it means.
std::optional<Url> TakeScheme(absl::string_view* text) {
  const size_t end = text->find("://");
  if (end == absl::string_view::npos) return std::nullopt;
  const std::string lower = absl::AsciiStrToLower(text->substr(0, end));
  absl::string_view scheme = lower;
  Url url;
  if (absl::ConsumeSuffix(&scheme, "+s")) {
    url.tls = Tls::kVerified;
  } else if (absl::ConsumeSuffix(&scheme, "+ssc")) {
    url.tls = Tls::kUnverified;
  }
  url.routes = scheme == "neo4j";
  if (!url.routes && scheme != "bolt") return std::nullopt;
  text->remove_prefix(end + 3);
  return url;
}

bool IsHost(absl::string_view host) {
  const bool bracketed = absl::ConsumePrefix(&host, "[");
  if (bracketed && !absl::ConsumeSuffix(&host, "]")) return false;
  return !host.empty() && absl::c_all_of(host, [bracketed](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || absl::StrContains(".-_", c) ||
           (bracketed && c == ':');
  });
}

}  // namespace

bool IsUrl(absl::string_view text) { return TakeScheme(&text).has_value(); }

absl::StatusOr<Url> ParseUrl(absl::string_view text) {
  if (absl::StrContains(text, '@')) {
    return absl::InvalidArgumentError(
        "the URL must not contain a login, which other users could see in the list of processes; "
        "use --from-user and --from-password-file");
  }
  absl::Status invalid = absl::InvalidArgumentError(absl::StrCat(
      "got '", text.substr(0, text.find('?')), absl::StrContains(text, '?') ? "?..." : "",
      "', expected a URL such as neo4j://HOST:7687, whose scheme is neo4j or bolt, "
      "with +s or +ssc for TLS, and which has no path or query"));
  std::optional<Url> url = TakeScheme(&text);
  if (!url.has_value()) return invalid;
  absl::ConsumeSuffix(&text, "/");
  const size_t colon = absl::EndsWith(text, "]") ? absl::string_view::npos : text.rfind(':');
  const absl::string_view port =
      colon == absl::string_view::npos ? kDefaultPort : text.substr(colon + 1);
  uint32_t number = 0;
  if (!IsHost(text.substr(0, colon)) || !absl::SimpleAtoi(port, &number) || number == 0 ||
      number > UINT16_MAX) {
    return invalid;
  }
  url->address = absl::StrCat(text.substr(0, colon), ":", number);
  return *url;
}

}  // namespace graphdb::cli::neo4j
