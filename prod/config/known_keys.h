// The keys that a config file may have, and what somebody probably meant who
// wrote another one. Private to prod/config; docs/config.md describes them.
//
//   MeantKeys(FileKind::kNode, "", "cache_size")  ->  {"storage.cache_size"}
//
// Thread-safe (no state).
#pragma once

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace graphdb::config {

// A node and a write proxy have different keys.
enum class FileKind { kNode, kProxy };

// `section` is a path such as "grpc.tls"; "" is the top of the file.
const std::vector<std::string>& KnownKeys(FileKind kind, const std::string& section);

// Whether `path` names a section, such as "grpc.tls".
bool IsSection(FileKind kind, const std::string& path);
bool IsKnownInSomeSection(FileKind kind, absl::string_view key);

// "grpc", "tls" -> "grpc.tls"
std::string JoinKeys(const std::string& section, absl::string_view key);

// The nearest known key of the section; where another section has a nearer one, as after
// wrong indentation, that of each such section. Paths; empty where nothing is near.
std::vector<std::string> MeantKeys(FileKind kind, const std::string& section,
                                   absl::string_view written);

}  // namespace graphdb::config
