// The form in which gRPC and Bolt send the message of an error.
//
// Pure function; thread-safe.
#pragma once

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::client {

// A status travels in gRPC metadata, of which clients accept 8 KiB by default. The message is in it
// three times, once percent-encoded.
inline constexpr size_t kErrorMessageBytesMax = 1200;

// Makes a message safe to send: valid UTF-8 of at most kErrorMessageBytesMax bytes. A longer
// message loses its middle, because the cause is at its start or its end.
std::string FitErrorMessage(absl::string_view message);

}  // namespace graphdb::client
