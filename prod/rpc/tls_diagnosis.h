// Finds out whether a connection has failed because of its TLS settings. gRPC does not say why a
// handshake fails, so this makes one of its own.
//
// Thread-safe (no state). Blocks for up to a few seconds.
#pragma once

#include <optional>
#include <string>

#include "prod/rpc/credentials.h"

namespace graphdb::prod {

// `tls` is unset for plain text. Empty if the settings are not the cause, as far as it can tell.
std::string DiagnoseTls(const std::string& address, const std::optional<ChannelTls>& tls);

}  // namespace graphdb::prod
