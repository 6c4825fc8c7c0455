// Loads the certificates and checks the listen addresses of a node or a write proxy. Errors begin
// with the place of the key, and have the codes that preflight.h describes.
//
// Thread-safe (no state).
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "prod/config/config.h"
#include "prod/rpc/credentials.h"

namespace graphdb::prod {

// Returns how a message about a key begins, such as "FILE:LINE:COLUMN: key".
using KeyPlace = std::function<std::string(const std::string& key)>;

// `key` is the path of the section.
absl::StatusOr<ServerTls> LoadServerTls(const KeyPlace& at, const config::TlsConfig& tls,
                                        const std::string& key);
// The result is unset if the section is not enabled.
absl::StatusOr<std::optional<ChannelTls>> LoadClientTls(const KeyPlace& at,
                                                        const config::ClientTlsConfig& tls,
                                                        const std::string& key);

// Returns the value of an `authorization` header; empty if no user is configured.
absl::StatusOr<std::string> LoadLogin(const KeyPlace& at, const config::LoginConfig& login,
                                      const std::string& key);
// Empty if `file` is. `key` is its path in the config.
absl::StatusOr<std::string> LoadSecret(const KeyPlace& at, const std::string& file,
                                       const std::string& key, size_t bytes_min = 1);

// Binds the address and releases it again.
absl::Status TryBind(const std::string& host, const std::string& port, bool listening);
absl::Status CheckListenAddress(const std::string& place, const config::HostPort& address);

}  // namespace graphdb::prod
