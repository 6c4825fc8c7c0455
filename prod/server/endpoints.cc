#include "prod/server/endpoints.h"

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/security/secrets.h"

namespace graphdb::prod {

absl::StatusOr<ServerTls> LoadServerTls(const KeyPlace& at, const config::TlsConfig& tls,
                                        const std::string& key) {
  const auto in_key = [&](const char* name, const absl::Status& status) {
    return absl::InvalidArgumentError(
        absl::StrCat(at(absl::StrCat(key, ".", name)), ": ", status.message()));
  };
  ServerTls out;
  const absl::StatusOr<std::string> cert = ReadCertificateFile(tls.cert_file);
  if (!cert.ok()) return in_key("cert_file", cert.status());
  const absl::StatusOr<std::string> private_key = ReadPemFile(tls.key_file);
  if (!private_key.ok()) return in_key("key_file", private_key.status());
  out.cert_pem = *cert;
  out.key_pem = *private_key;
  const absl::Status pair = CheckKeyPair(out, tls.cert_file, tls.key_file);
  if (!pair.ok()) return in_key("key_file", pair);
  if (tls.client_ca_file.empty()) return out;
  const absl::StatusOr<std::string> ca = ReadCertificateFile(tls.client_ca_file);
  if (!ca.ok()) return in_key("client_ca_file", ca.status());
  out.client_ca_pem = *ca;
  out.client_cert_optional = true;
  return out;
}

absl::StatusOr<std::optional<ChannelTls>> LoadClientTls(const KeyPlace& at,
                                                        const config::ClientTlsConfig& tls,
                                                        const std::string& key) {
  if (!tls.enabled) return std::optional<ChannelTls>();
  const bool pinned = tls.ca_file.empty();
  const absl::StatusOr<std::string> pem =
      ReadCertificateFile(pinned ? tls.server_cert_file : tls.ca_file);
  if (!pem.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        at(key + (pinned ? ".server_cert_file" : ".ca_file")), ": ", pem.status().message()));
  }
  ChannelTls out;
  (pinned ? out.pinned_pem : out.ca_pem) = *pem;
  return std::optional<ChannelTls>(out);
}

absl::StatusOr<std::string> LoadSecret(const KeyPlace& at, const std::string& file,
                                       const std::string& key, size_t bytes_min) {
  if (file.empty()) return std::string();
  absl::StatusOr<std::string> secret = security::ReadSecretFile(file);
  if (secret.ok() && secret->size() >= bytes_min) return secret;
  return absl::InvalidArgumentError(
      absl::StrCat(at(key), ": ",
                   secret.ok() ? absl::StrCat(file, " has fewer than ", bytes_min, " characters")
                               : std::string(secret.status().message())));
}

absl::StatusOr<std::string> LoadLogin(const KeyPlace& at, const config::LoginConfig& login,
                                      const std::string& key) {
  if (login.user.empty()) return std::string();
  GRAPHDB_ASSIGN_OR_RETURN(const std::string password,
                           LoadSecret(at, login.password_file, key + ".password_file"));
  return "Basic " + absl::Base64Escape(absl::StrCat(login.user, ":", password));
}

absl::Status TryBind(const std::string& host, const std::string& port, bool listening) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_PASSIVE;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host.c_str(), port.c_str(), &hints, &found);
  if (error != 0) {
    return absl::UnavailableError(absl::StrCat("the name does not resolve: ", gai_strerror(error)));
  }
  const int fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  if (fd >= 0) setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const bool good = fd >= 0 && bind(fd, found->ai_addr, found->ai_addrlen) == 0 &&
                    (!listening || listen(fd, 1) == 0);
  const int reason = errno;
  freeaddrinfo(found);
  if (fd >= 0) close(fd);
  if (good) return absl::OkStatus();
  return reason == EADDRNOTAVAIL ? absl::UnavailableError(std::strerror(reason))
                                 : absl::FailedPreconditionError(std::strerror(reason));
}

absl::Status CheckListenAddress(const std::string& place, const config::HostPort& address) {
  absl::Status tried = TryBind(address.host, absl::StrCat(address.port), true);
  if (tried.ok()) return tried;
  return absl::Status(
      tried.code(),
      absl::StrCat(place, ": cannot listen on ", address.ToString(), ": ", tried.message(),
                   "; it must be an address of this machine with a free port"));
}

}  // namespace graphdb::prod
