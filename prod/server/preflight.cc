#include "prod/server/preflight.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <string>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "prod/backup/targets.h"
#include "prod/server/data_folder.h"
#include "prod/server/disk_space.h"
#include "prod/server/endpoints.h"

namespace graphdb::prod {
namespace {

// With less than this, the storage engine cannot even write its metadata files.
constexpr uint64_t kStartFreeBytesMin = uint64_t{1} << 20;
constexpr uint64_t kStartFreeFilesMin = 32;

KeyPlace PlacesOf(const config::Config& config) {
  return [&config](const std::string& key) { return config.At(key); };
}

absl::Status CheckFree(const config::Config& config, const char* key,
                       const config::HostPort& address) {
  return CheckListenAddress(config.At(key), address);
}

// Comparable: absolute, without dots, without a slash at the end.
std::filesystem::path Whole(const std::string& folder) {
  const std::filesystem::path whole = std::filesystem::absolute(folder).lexically_normal();
  return whole.has_filename() ? whole : whole.parent_path();
}

// The folder is there, or can be made; nothing is made yet. `made_before` will be there by then.
absl::Status CheckFolder(const config::Config& config, const char* key, const std::string& folder,
                         const std::string& made_before) {
  const auto mistake = [&](absl::string_view what) {
    return absl::FailedPreconditionError(absl::StrCat(config.At(key), ": ", folder, ": ", what));
  };
  std::error_code error;
  const std::filesystem::file_status there = std::filesystem::status(folder, error);
  const bool exists = std::filesystem::exists(there);
  if (exists && !std::filesystem::is_directory(there)) {
    return mistake("not a folder");
  }
  const std::filesystem::path parent = Whole(folder).parent_path();
  if (!exists && !made_before.empty() && parent == Whole(made_before)) return absl::OkStatus();
  const std::string writable = exists ? folder : parent.string();
  if (access(writable.c_str(), W_OK | X_OK) == 0) return absl::OkStatus();
  const std::string reason = std::strerror(errno);
  if (exists)
    return mistake(absl::StrCat("cannot write to the folder: ", reason,
                                "; it must belong to the user who runs graphdb"));
  return mistake(absl::StrCat("cannot create the folder in ", writable, ": ", reason,
                              "; the parent folder must exist and be writable"));
}

absl::Status CheckRoom(const config::Config& config, const char* key, const std::string& folder) {
  struct statvfs disk{};
  // A folder that does not exist yet will be on the file system of the nearest one above it.
  for (std::filesystem::path path = Whole(folder); statvfs(path.c_str(), &disk) != 0;
       path = path.parent_path()) {
    if (!path.has_relative_path()) return absl::OkStatus();
  }
  const uint64_t free_bytes = (geteuid() == 0 ? disk.f_bfree : disk.f_bavail) * disk.f_frsize;
  // Some file systems do not count blocks or files, and report a total of 0.
  const bool no_bytes = disk.f_blocks > 0 && free_bytes < kStartFreeBytesMin;
  const bool no_files = disk.f_files > 0 && disk.f_favail < kStartFreeFilesMin;
  if (!no_bytes && !no_files) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      config.At(key), ": ", folder, ": No space left on device (",
      no_bytes ? absl::StrCat(free_bytes, " bytes") : absl::StrCat(disk.f_favail, " inodes"),
      " free); free some space on that file system"));
}

}  // namespace

absl::StatusOr<TlsMaterial> LoadTls(const config::Config& config) {
  constexpr size_t kSecretBytesMin = 16;
  TlsMaterial out;
  const KeyPlace at = PlacesOf(config);
  GRAPHDB_ASSIGN_OR_RETURN(out.migration_authorization,
                           LoadLogin(at, config.migration_login, "migration"));
  GRAPHDB_ASSIGN_OR_RETURN(out.recovery_password,
                           LoadSecret(at, config.security.recovery_password_file,
                                      "security.recovery_password_file", kSecretBytesMin));
  if (config.raft.has_value()) {
    GRAPHDB_ASSIGN_OR_RETURN(out.join_secret, LoadSecret(at, config.raft->join_secret_file,
                                                         "raft.join_secret_file", kSecretBytesMin));
  }
  GRAPHDB_ASSIGN_OR_RETURN(out.migration,
                           LoadClientTls(PlacesOf(config), config.migration_tls, "migration.tls"));
  if (config.grpc.tls.enabled) {
    GRAPHDB_ASSIGN_OR_RETURN(out.grpc,
                             LoadServerTls(PlacesOf(config), config.grpc.tls, "grpc.tls"));
  }
  if (config.bolt.has_value() && config.bolt->tls.enabled) {
    GRAPHDB_ASSIGN_OR_RETURN(
        out.bolt,
        LoadServerTls(at, config.bolt->tls, config.bolt->has_own_tls ? "bolt.tls" : "grpc.tls"));
  }
  if (!config.grpc.tls.ca_file.empty()) {
    // The server doesn't use it, the CLI beside it does: better said now.
    const absl::StatusOr<std::string> ca = ReadCertificateFile(config.grpc.tls.ca_file);
    if (!ca.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(config.At("grpc.tls.ca_file"), ": ", ca.status().message()));
    }
  }
  if (!config.raft.has_value() || !config.raft->tls.enabled) return out;
  GRAPHDB_ASSIGN_OR_RETURN(out.raft_server,
                           LoadServerTls(PlacesOf(config), config.raft->tls, "raft.tls"));
  const absl::StatusOr<std::string> ca = ReadCertificateFile(config.raft->tls.ca_file);
  if (!ca.ok()) {
    return absl::InvalidArgumentError(
        absl::StrCat(config.At("raft.tls.ca_file"), ": ", ca.status().message()));
  }
  // Both ends show a certificate: a peer is one that the CA vouches for.
  out.raft_server->client_ca_pem = *ca;
  out.raft_channel = ChannelTls{"", *ca, out.raft_server->cert_pem, out.raft_server->key_pem};
  return out;
}

absl::Status CheckBindAddress(const config::Config& config) {
  if (config.bind_addr.empty()) return absl::OkStatus();
  const absl::Status tried = TryBind(config.bind_addr, "0", false);
  if (tried.ok()) return tried;
  return absl::Status(
      tried.code(), absl::StrCat(config.At("bind_addr"), ": got ", config.bind_addr,
                                 ", expected an address of this machine (", tried.message(), ")"));
}

absl::Status CheckFolders(const config::Config& config) {
  GRAPHDB_RETURN_IF_ERROR(CheckFolder(config, "storage.data_dir", config.storage.data_dir, ""));
  if (config.raft.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(
        CheckFolder(config, "raft.data_dir", config.raft->data_dir, config.storage.data_dir));
  }
  if (config.security.audit_log.empty()) return DataFolder::Check(config);
  const std::filesystem::path audit = Whole(config.security.audit_log);
  if (audit.parent_path() != Whole(config.storage.data_dir)) {
    std::error_code error;
    const std::filesystem::path target =
        std::filesystem::exists(audit, error) ? audit : audit.parent_path();
    if (std::filesystem::is_directory(audit, error) || access(target.c_str(), W_OK) != 0) {
      return absl::FailedPreconditionError(
          absl::StrCat(config.At("security.audit_log"), ": ", config.security.audit_log,
                       ": expected a file that the user who runs graphdb can write or create"));
    }
  }
  return DataFolder::Check(config);
}

absl::StatusOr<TlsMaterial> CheckMachine(const config::Config& config) {
  GRAPHDB_ASSIGN_OR_RETURN(TlsMaterial tls, LoadTls(config));
  GRAPHDB_RETURN_IF_ERROR(backup::CheckSecretFiles(config));
  GRAPHDB_RETURN_IF_ERROR(CheckBindAddress(config));
  GRAPHDB_RETURN_IF_ERROR(CheckFolders(config));
  return tls;
}

absl::Status CheckPorts(const config::Config& config) {
  if (config.raft.has_value()) {
    const config::HostPort& address = config.raft->listen_addr;
    const bool as_known = address == config.raft->raft_addr;
    GRAPHDB_RETURN_IF_ERROR(
        CheckFree(config, as_known ? "raft.raft_addr" : "raft.listen_addr", address));
  }
  GRAPHDB_RETURN_IF_ERROR(CheckFree(config, "grpc.listen_addr", config.grpc.listen_addr));
  if (config.bolt.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(CheckFree(config, "bolt.listen_addr", config.bolt->listen_addr));
  }
  if (config.metrics.listen_addr.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(CheckFree(config, "metrics.listen_addr", *config.metrics.listen_addr));
  }
  return absl::OkStatus();
}

absl::Status CheckDiskSpace(const config::Config& config) {
  DiskSpace(config).ReleaseIfLow();
  GRAPHDB_RETURN_IF_ERROR(CheckRoom(config, "storage.data_dir", config.storage.data_dir));
  if (!config.raft.has_value()) return absl::OkStatus();
  return CheckRoom(config, "raft.data_dir", config.raft->data_dir);
}

absl::Status CheckStart(const config::Config& config) {
  GRAPHDB_RETURN_IF_ERROR(CheckMachine(config).status());
  GRAPHDB_RETURN_IF_ERROR(CheckPorts(config));
  return CheckDiskSpace(config);
}

}  // namespace graphdb::prod
