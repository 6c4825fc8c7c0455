// Site: what the Bolt port is to a browser. It decides which pages may open a WebSocket, and serves
// the files of the console.
//
// The metrics port cannot serve the console, because it has no logins, and a third port would need
// its own certificates and logins.
//
// Invariants:
//   1. A host name counts as the port's own only if the config names it or it is `localhost`,
//      because any site can make its own name resolve to this port (DNS rebinding).
//   2. A response contains nothing of the request, and nothing but the embedded files.
//   3. A client that asks neither for HTML nor for a file that the page loads gets status 426, as
//      if there were no console. Health checks may rely on that status.
//
// Thread-safe (plain values).
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace graphdb::bolt {

inline constexpr size_t kRequestBytesMax = 32u << 10;  // bolt.http_request_bytes_max

struct WebFile {
  absl::string_view path;
  absl::string_view content_type;
  absl::string_view etag;  // with its quotes
  absl::string_view content;
};

struct WebRequest {
  std::string method = "GET";
  std::string target = "/";
  std::string host = {};                  // in lower case; may be empty
  std::vector<std::string> origins = {};  // one for each Origin header, in lower case
  std::string if_none_match = {};
  bool has_websocket_key = false;
  bool accepts_html = false;  // by name, as a browser does when it opens a page
};

struct WebResponse {
  std::string head;        // ends with the empty line
  absl::string_view body;  // lives as long as the program
};

// The server's end of one connection.
struct LocalEnd {
  bool has_tls = false;
  std::vector<std::string> origins = {};  // of the IP address that the client connected to
};

struct Site {
  // Each as a browser writes it in the Origin header, or "*".
  std::vector<std::string> allowed_origins = {};
  std::string advertised_address = {};
  std::span<const WebFile> files = {};  // empty: there is no console

  // For a request to upgrade to WebSocket.
  bool MayConnect(const WebRequest& request, const LocalEnd& local) const;
  // For any other request.
  WebResponse Serve(const WebRequest& request, const LocalEnd& local) const;
};

WebResponse MalformedRequest();
WebResponse OversizedRequest();
WebResponse ForeignOrigin();

}  // namespace graphdb::bolt
