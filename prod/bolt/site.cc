#include "prod/bolt/site.h"

#include <arpa/inet.h>

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace graphdb::bolt {
namespace {

constexpr absl::string_view kNotAnUpgradeText =
    "This is the Bolt port of GraphDB. Connect with a Neo4j driver and a bolt:// or neo4j:// URL; "
    "in a browser, the driver uses WebSocket on this port.\n";
constexpr absl::string_view kForeignOriginText =
    "Pages of this origin may not connect. Add the origin to bolt.allowed_origins in the server's "
    "config file.\n";
constexpr absl::string_view kForeignHostText =
    "The console is not served under this host name. Use the node's IP address or its "
    "bolt.advertised_addr, or add this page's origin, such as http://db.example.com:7687, to "
    "bolt.allowed_origins in the server's config file.\n";
constexpr absl::string_view kOversizedText =
    "bolt.http_request_bytes_max: the request has more than 32768 bytes\n";
static_assert(kRequestBytesMax == 32768);

// With Trusted Types, the browser refuses to turn any string into markup or a script.
constexpr absl::string_view kFileHeaders =
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
    "img-src 'self'; connect-src 'self'; worker-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types worker\r\n"
    "Cross-Origin-Resource-Policy: same-origin\r\n"
    "Referrer-Policy: no-referrer\r\n"
    "Cache-Control: no-cache\r\n"
    "Vary: Accept\r\n";

// Each line of `headers` ends with CRLF.
std::string HeadOf(absl::string_view status, absl::string_view headers,
                   absl::string_view content_type, size_t content_bytes) {
  return absl::StrCat("HTTP/1.1 ", status, "\r\n", headers,
                      "Connection: close\r\nX-Content-Type-Options: nosniff\r\nContent-Type: ",
                      content_type, "\r\nContent-Length: ", content_bytes, "\r\n\r\n");
}

WebResponse PlainText(absl::string_view status, absl::string_view text,
                      absl::string_view headers = "") {
  return {HeadOf(status, headers, "text/plain", text.size()), text};
}

absl::string_view WithoutPort(absl::string_view address) {
  const size_t colon = address.rfind(':');
  const bool has_port = colon != absl::string_view::npos && address.back() != ']';
  return has_port ? address.substr(0, colon) : address;
}

bool IsIpAddress(absl::string_view host) {
  in6_addr parsed{};
  if (!absl::StartsWith(host, "[") || !absl::EndsWith(host, "]")) {
    return inet_pton(AF_INET, std::string(host).c_str(), &parsed) == 1;
  }
  return inet_pton(AF_INET6, std::string(host.substr(1, host.size() - 2)).c_str(), &parsed) == 1;
}

// The port number and the IP address may differ from the local ones, as they do behind a
// container's published port or a tunnel.
bool IsOwnHost(const Site& site, absl::string_view host_header) {
  const absl::string_view host = WithoutPort(host_header);
  return !host.empty() && (host == "localhost" || IsIpAddress(host) ||
                           absl::EqualsIgnoreCase(host, WithoutPort(site.advertised_address)));
}

bool IsListed(const Site& site, const std::string& origin) {
  return absl::c_linear_search(site.allowed_origins, "*") ||
         absl::c_linear_search(site.allowed_origins, origin);
}

}  // namespace

// A browser always sends the header. Any other client could just as well connect without WebSocket.
bool Site::MayConnect(const WebRequest& request, const LocalEnd& local) const {
  const std::string same = absl::StrCat(local.has_tls ? "https://" : "http://", request.host);
  return absl::c_all_of(request.origins, [&](const std::string& origin) {
    return IsListed(*this, origin) || absl::c_linear_search(local.origins, origin) ||
           (origin == same && IsOwnHost(*this, request.host));
  });
}

WebResponse Site::Serve(const WebRequest& request, const LocalEnd& local) const {
  const std::string path = request.target.substr(0, request.target.find('?'));
  const auto file = std::ranges::find(files, absl::string_view(path), &WebFile::path);
  const bool wants_console = request.accepts_html || (file != files.end() && path != "/");
  // A key without an upgrade comes through a reverse proxy that has dropped the other headers.
  if (files.empty() || !wants_console || request.has_websocket_key ||
      (request.method != "GET" && request.method != "HEAD")) {
    return PlainText("426 Upgrade Required", kNotAnUpgradeText, "Upgrade: websocket\r\n");
  }
  // A reverse proxy may have ended the TLS of the page.
  if (!IsOwnHost(*this, request.host) && !IsListed(*this, "https://" + request.host) &&
      (local.has_tls || !IsListed(*this, "http://" + request.host))) {
    return PlainText("403 Forbidden", kForeignHostText);
  }
  if (file == files.end()) {
    return PlainText("404 Not Found", "There is no such page. The console of GraphDB is at /.\n");
  }
  const bool cached = absl::StrContains(request.if_none_match, file->etag);
  return {HeadOf(cached ? "304 Not Modified" : "200 OK",
                 absl::StrCat(kFileHeaders, "ETag: ", file->etag, "\r\n"), file->content_type,
                 file->content.size()),
          cached ? "" : file->content};
}

WebResponse MalformedRequest() { return PlainText("400 Bad Request", kNotAnUpgradeText); }

WebResponse OversizedRequest() {
  return PlainText("431 Request Header Fields Too Large", kOversizedText);
}

WebResponse ForeignOrigin() { return PlainText("403 Forbidden", kForeignOriginText); }

}  // namespace graphdb::bolt
