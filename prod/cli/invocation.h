// Invocation: what a running command receives: its console, the global flags and connections.
//
//   ExitCode Run(Invocation& call) {
//     client::Client* const client = call.Connect({.long_running = true});
//     if (client == nullptr) return kUsage;
//     ...
//   }
//
// Not synchronised.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/env/time.h"
#include "prod/cli/batch_watch.h"
#include "prod/cli/console.h"
#include "prod/cli/global_flags.h"
#include "prod/client/client.h"
#include "prod/rpc/credentials.h"

namespace graphdb::cli {

using TransportFactory =
    std::function<std::unique_ptr<client::Transport>(std::optional<prod::ChannelTls>)>;

struct ConnectOptions {
  // A context name or an address, and the flag that supplied it, for error messages. If `cluster`
  // is empty, the global flags, the environment and the local config choose the target.
  std::string cluster = {};
  std::string flag = {};
  // Unless --timeout is given, each call may take 30 days. A call that fails is still retried for
  // only 30 seconds.
  bool long_running = false;
  // If set, the time limit of each call, regardless of --timeout.
  std::optional<Duration> timeout = {};
  // If set, connects to this address with the target's TLS settings, and does not retry.
  std::string only_node = {};
  // If set, queries run at this timestamp of a live migration (MigrationRouting.read_at).
  uint64_t read_at = 0;
  // Unless --timeout is given, each call may take 10 minutes, which is the longest that a server
  // allows a statement. A call that fails, or whose outcome is unknown, is retried for 30 seconds.
  bool large_write = false;
  // Statements may run in batches. Unless --timeout is given, those have no limit as a whole.
  bool allows_batches = false;
  // The number of a client among several of one command. It selects the address to begin with, and
  // only client 0 reports that it is still waiting.
  size_t number = 0;
  // If set, lets another thread end a call. It cannot be combined with `read_at`.
  client::Cancellation* cancellation = nullptr;
};

class Invocation {
 public:
  Invocation(GlobalFlags flags, std::ostream& out, std::ostream& err, TransportFactory transports);

  const Console& console() const { return console_; }
  bool json() const { return console_.format != Format::kTable; }
  const GlobalFlags& flags() const { return flags_; }
  // --timeout, or its default.
  Duration timeout() const;
  // What the node has reported of the running statement in batches.
  BatchWatch& batches() { return batches_; }

  // Returns a client that lives as long as this object. Each call makes a new one, and nothing is
  // sent yet. If the target is invalid, prints why and returns null; the command returns kUsage.
  client::Client* Connect(const ConnectOptions& options = {});

  // Connects, sends one request and stores the response. On failure, prints the error and returns
  // its exit status.
  ExitCode Admin(v1::AdminRequest request, v1::AdminResponse* response,
                 const ConnectOptions& options = {});

 private:
  const GlobalFlags flags_;
  const Console console_;
  const TransportFactory make_transport_;
  BatchWatch batches_;
  std::vector<std::unique_ptr<client::Transport>> transports_;
  std::vector<std::unique_ptr<client::Client>> clients_;
};

}  // namespace graphdb::cli
