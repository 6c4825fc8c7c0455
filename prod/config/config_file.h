// What the config files of a node and of a write proxy share. Private to prod/config.
//
// Thread-safe (no state).
#pragma once

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/config/config.h"
#include "prod/config/yaml_section.h"

namespace graphdb::config {

// Reads at most one byte more than a config may have.
absl::StatusOr<std::string> ReadConfigFile(const std::string& path);
absl::Status CheckSize(absl::string_view text, const std::string& file);

// A typing mistake makes the parser misread the following lines, so it replaces their errors.
absl::Status WithBestReason(const absl::Status& error, absl::string_view text,
                            const std::string& file, FileKind kind);

// Reads the section `tls` of `parent`.
ClientTlsConfig ReadClientTls(const YamlSection& parent, Mistakes* mistakes);
LoginConfig ReadLogin(const YamlSection& parent);
std::string DescribeClientTls(const ClientTlsConfig& tls);

}  // namespace graphdb::config
