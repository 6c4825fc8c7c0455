#include "prod/server/warnings.h"

#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "prod/security/certificates.h"
#include "prod/server/data_folder.h"

namespace graphdb::prod {
namespace {

constexpr int kExpiryWarningDays = 30;

std::string UsersFile(const config::Config& config) {
  return absl::StrCat(config.storage.data_dir, "/", kUsersNoteName);
}

}  // namespace

std::map<std::string, int64_t> CertificatesExpire(const TlsMaterial& tls) {
  std::map<std::string, int64_t> out;
  const auto add = [&out](const char* key, const std::string& pem, bool authority) {
    if (const auto info = security::Examine(pem, authority)) out[key] = info->not_after_unix_s;
  };
  if (tls.grpc.has_value()) {
    add("grpc.tls.cert_file", tls.grpc->cert_pem, false);
    add("grpc.tls.client_ca_file", tls.grpc->client_ca_pem, true);
  }
  if (tls.raft_server.has_value()) {
    add("raft.tls.cert_file", tls.raft_server->cert_pem, false);
    add("raft.tls.ca_file", tls.raft_server->client_ca_pem, true);
  }
  return out;
}

std::vector<std::string> ExpiryWarnings(const TlsMaterial& tls) {
  std::vector<std::string> out;
  const absl::Time now = absl::Now();
  for (const auto& [key, seconds] : CertificatesExpire(tls)) {
    const absl::Time end = absl::FromUnixSeconds(seconds);
    if (end > now + absl::Hours(24) * kExpiryWarningDays) continue;
    out.push_back(absl::StrCat("the certificate in ", key,
                               end < now ? " expired on " : " expires on ",
                               absl::FormatTime("%Y-%m-%d", end, absl::UTCTimeZone()),
                               "; replace the file, which needs no restart"));
  }
  return out;
}

void NoteUsers(const config::Config& config, bool exist) {
  std::error_code ignored;  // A missing note costs only a warning, or asks for the password.
  if (exist) {
    const std::ofstream note(UsersFile(config));
  } else {
    std::filesystem::remove(UsersFile(config), ignored);
  }
}

bool HasNotedUsers(const config::Config& config) {
  std::error_code ignored;
  return std::filesystem::exists(UsersFile(config), ignored);
}

std::vector<std::string> StartWarnings(const config::Config& config, const TlsMaterial& tls,
                                       const AdminPassword& admin) {
  std::vector<std::string> out = config::SecurityWarnings(config);
  out.insert(out.end(), admin.warnings.begin(), admin.warnings.end());
  const std::string no_users = config::NoUsersWarning(config);
  if (!no_users.empty() && !admin.requires_login && !HasNotedUsers(config)) out.push_back(no_users);
  const std::vector<std::string> expiry = ExpiryWarnings(tls);
  out.insert(out.end(), expiry.begin(), expiry.end());
  return out;
}

}  // namespace graphdb::prod
