// Chooses and reads the credentials of a command.
//
// Thread-safe (no state).
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "prod/cli/global_flags.h"

namespace graphdb::cli {

// The value of an environment variable; empty if it is not set.
std::string Environment(const char* name);

struct Credentials {
  std::string user;
  std::string password;
  std::string cert_pem;
  std::string key_pem;
};

// The files that are named can be read and fit together.
absl::Status CheckLoginFiles(const Login& login, bool tls);

// Uses the first of the flags, the context and the environment that names a user or a certificate.
// Without a password file, the password is GRAPHDB_PASSWORD.
absl::StatusOr<Credentials> LoadCredentials(const Login& flags, const Login& context, bool tls);

}  // namespace graphdb::cli
