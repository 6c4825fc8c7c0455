// GlobalFlags: the flags that every graphdb-cli command accepts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace graphdb::cli {

inline constexpr int64_t kTimeoutSecondsDefault = 30;
inline constexpr int64_t kWriteTimeoutSecondsDefault = 600;
// The longest deadline that a server accepts.
inline constexpr int64_t kTimeoutSecondsMax = int64_t{30} * 24 * 3600;

// How to log in. Every field may be empty.
struct Login {
  std::string user = {};
  std::string password_file = {};
  std::string cert_file = {};
  std::string key_file = {};
};

struct GlobalFlags {
  std::string address;
  std::string cluster;
  std::string ca_file;
  bool no_tls = false;
  Login login;
  std::optional<std::string> config;
  std::string format;  // one of the command's formats
  std::optional<int64_t> timeout_s;
};

}  // namespace graphdb::cli
