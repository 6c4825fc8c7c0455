// Contexts: names for clusters, stored in $XDG_CONFIG_HOME/graphdb/contexts.yaml.
//
//   contexts:
//     new:
//       address: 10.0.1.10:9000,10.0.1.11:9000
//       ca_file: /etc/graphdb/ca.crt
//       user: ada
//       password_file: new.password
//
// Thread-safe (no state).
#pragma once

#include <map>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "prod/cli/global_flags.h"

namespace graphdb::cli {

struct Context {
  std::string address;  // HOST:PORT, or several separated by commas
  std::string ca_file;  // empty for a connection without TLS
  Login login = {};
};

using Contexts = std::map<std::string, Context>;

// Falls back to $HOME/.config. Empty if neither variable is set.
std::string ContextsPath();

// A missing file holds no contexts. An error names the file and the line.
absl::StatusOr<Contexts> LoadContexts(const std::string& path);

// Loads the file, applies `change` and replaces the file atomically. Concurrent updates are
// serialised by a lock. The file is unchanged if any step fails.
absl::Status UpdateContexts(const std::string& path,
                            absl::FunctionRef<absl::Status(Contexts*)> change);

absl::Status CheckContextName(const std::string& name);

// The error for a name that is not in `contexts`, with a suggestion if one is close.
absl::Status NoSuchContext(const Contexts& contexts, const std::string& name);

// Interprets the value of `flag`, which is one of the following, tried in this order:
//   1. The name of a context.
//   2. NAME:PORT, where NAME is a context: its hosts and its CA, with that port.
//   3. A plain address, for which the result is unset.
absl::StatusOr<std::optional<Context>> ResolveContext(const Contexts& contexts,
                                                      const std::string& text,
                                                      const std::string& flag);

}  // namespace graphdb::cli
