// Compresses the pieces of a replica's snapshot with Zstandard.
//
// Pure functions; thread-safe.
#pragma once

#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace graphdb::cluster {

// The result is never empty.
std::string CompressPiece(absl::string_view data);
// Saves about half of the time, also of DecompressPiece, and takes a third more space.
std::string CompressPieceQuickly(absl::string_view data);
// Unset if the frame is damaged, or holds more than a message could.
std::optional<std::string> DecompressPiece(absl::string_view frame);

}  // namespace graphdb::cluster
