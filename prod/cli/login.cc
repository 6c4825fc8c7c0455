#include "prod/cli/login.h"

#include <cstdlib>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/rpc/credentials.h"
#include "prod/security/secrets.h"

namespace graphdb::cli {
namespace {

bool NamesSomebody(const Login& login) {
  return !login.user.empty() || !login.cert_file.empty() || !login.key_file.empty();
}

absl::StatusOr<Credentials> Read(const Login& login, bool tls) {
  Credentials out;
  out.user = login.user;
  if (!absl::c_all_of(out.user,
                      [](char c) { return absl::ascii_isgraph(static_cast<unsigned char>(c)); })) {
    return absl::InvalidArgumentError(
        "the user name contains a space or a character that is not ASCII");
  }
  if (!login.password_file.empty()) {
    if (login.user.empty()) return absl::InvalidArgumentError("--password-file needs --user");
    GRAPHDB_ASSIGN_OR_RETURN(out.password, security::ReadSecretFile(login.password_file));
  }
  if (login.cert_file.empty() != login.key_file.empty()) {
    return absl::InvalidArgumentError("--cert-file and --key-file must be given together");
  }
  if (login.cert_file.empty()) return out;
  if (!tls) return absl::InvalidArgumentError("a client certificate needs TLS; add --ca-file");
  GRAPHDB_ASSIGN_OR_RETURN(out.cert_pem, prod::ReadCertificateFile(login.cert_file));
  GRAPHDB_ASSIGN_OR_RETURN(out.key_pem, prod::ReadPemFile(login.key_file));
  GRAPHDB_RETURN_IF_ERROR(
      prod::CheckKeyPair({out.cert_pem, out.key_pem, ""}, login.cert_file, login.key_file));
  return out;
}

}  // namespace

std::string Environment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

absl::Status CheckLoginFiles(const Login& login, bool tls) { return Read(login, tls).status(); }

absl::StatusOr<Credentials> LoadCredentials(const Login& flags, const Login& context, bool tls) {
  Login login = NamesSomebody(flags) ? flags : context;
  if (!NamesSomebody(login)) {
    login = {Environment("GRAPHDB_USER"), "", Environment("GRAPHDB_CERT_FILE"),
             Environment("GRAPHDB_KEY_FILE")};
  }
  if (!flags.password_file.empty()) login.password_file = flags.password_file;
  GRAPHDB_ASSIGN_OR_RETURN(Credentials out, Read(login, tls));
  if (out.password.empty()) out.password = Environment("GRAPHDB_PASSWORD");
  if (out.user.empty() || !out.password.empty()) return out;
  return absl::InvalidArgumentError(absl::StrCat("no password for user ", out.user,
                                                 "; set GRAPHDB_PASSWORD or use --password-file"));
}

}  // namespace graphdb::cli
