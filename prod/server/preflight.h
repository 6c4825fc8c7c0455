// Preflight: what can be checked of a config on this machine before anything is
// started: certificates, bind_addr, folders, ports. `graphdb --check-config` calls
// CheckMachine; a start calls CheckStart.
//
// Errors name file, line, key and value. They are kUnavailable if the cause can go away without
// a change to the config (an address that is not up, a name that does not resolve, a full disk),
// and otherwise kInvalidArgument or kFailedPrecondition.
//
// Thread-safe (no state).
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "prod/config/config.h"
#include "prod/rpc/credentials.h"

namespace graphdb::prod {

struct TlsMaterial {
  std::optional<ServerTls> grpc;
  std::optional<ServerTls> bolt;
  std::optional<ServerTls> raft_server;
  std::optional<ChannelTls> raft_channel;
  std::optional<ChannelTls> migration;
  // Each may be empty.
  std::string migration_authorization;
  std::string join_secret;
  std::string recovery_password;
};

// Reads and checks the files that the config names.
absl::StatusOr<TlsMaterial> LoadTls(const config::Config& config);

// bind_addr is an address of this machine.
absl::Status CheckBindAddress(const config::Config& config);
// The data folders are there, or can be made; what is in them belongs to this node.
absl::Status CheckFolders(const config::Config& config);
// All of the above, in this order.
absl::StatusOr<TlsMaterial> CheckMachine(const config::Config& config);
// Each listen address is free. Not for --check-config: the node may be running.
absl::Status CheckPorts(const config::Config& config);
// The file systems of the data folders have room for the files that a start writes.
absl::Status CheckDiskSpace(const config::Config& config);
// CheckMachine, CheckPorts and CheckDiskSpace.
absl::Status CheckStart(const config::Config& config);

}  // namespace graphdb::prod
