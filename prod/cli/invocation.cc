#include "prod/cli/invocation.h"

#include <unistd.h>

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "prod/cli/contexts.h"
#include "prod/cli/login.h"
#include "prod/cli/target.h"

namespace graphdb::cli {
namespace {

Format FormatOf(const std::string& name) {
  if (name == "json") return Format::kJson;
  return name == "jsonl" ? Format::kJsonLines : Format::kTable;
}

// The target for `address`, or for the default address if it is empty.
absl::StatusOr<Target> TargetOfAddress(const std::string& address, const GlobalFlags& flags,
                                       const Console& console) {
  TargetInputs inputs;
  inputs.address_flag = address;
  inputs.address_env = Environment("GRAPHDB_ADDRESS");
  inputs.ca_flag = flags.ca_file;
  inputs.ca_env = Environment("GRAPHDB_CA_FILE");
  inputs.no_tls = flags.no_tls;
  const std::string path = flags.config.value_or(config::DefaultConfigPath());
  absl::StatusOr<config::Config> local = config::LoadConfig(path);
  if (local.ok()) {
    inputs.local = *std::move(local);
  } else if (flags.config.has_value()) {
    return local.status();
  } else if (access(path.c_str(), R_OK) == 0) {
    // With an explicit address, the default config file could only have supplied the CA.
    if (address.empty() && inputs.address_env.empty()) return local.status();
    PrintError(absl::StrCat("ignoring the local config: ", local.status().message()), console);
  }
  return ChooseTarget(inputs);
}

absl::StatusOr<Target> ResolveTarget(const ConnectOptions& options, const GlobalFlags& flags,
                                     const Console& console) {
  const bool global = options.cluster.empty();
  if (global && flags.cluster.empty()) return TargetOfAddress(flags.address, flags, console);
  if (global && !flags.address.empty()) {
    return absl::InvalidArgumentError("--cluster and --address cannot be used together");
  }
  const std::string& text = global ? flags.cluster : options.cluster;
  GRAPHDB_ASSIGN_OR_RETURN(const Contexts contexts, LoadContexts(ContextsPath()));
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<Context> context,
                           ResolveContext(contexts, text, global ? "--cluster" : options.flag));
  if (!context.has_value()) return TargetOfAddress(text, flags, console);
  // A context carries its own trust. A command with two targets applies --ca-file and --no-tls
  // only to those given as addresses.
  TargetInputs inputs;
  inputs.address_flag = context->address;
  inputs.ca_env = context->ca_file;
  if (global) {
    inputs.ca_flag = flags.ca_file;
    inputs.no_tls = flags.no_tls;
  }
  GRAPHDB_ASSIGN_OR_RETURN(Target target, ChooseTarget(inputs));
  target.login = context->login;
  return target;
}

absl::StatusOr<std::optional<prod::ChannelTls>> TlsOf(const Target& target) {
  std::optional<prod::ChannelTls> tls;
  if (!target.tls) return tls;
  tls.emplace();
  if (!target.ca_file.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(tls->ca_pem, prod::ReadCertificateFile(target.ca_file));
  } else {
    GRAPHDB_ASSIGN_OR_RETURN(tls->pinned_pem, prod::ReadCertificateFile(target.pinned_file));
  }
  return tls;
}

class ReadAtTransport final : public client::Transport {
 public:
  ReadAtTransport(std::unique_ptr<client::Transport> inner, uint64_t timestamp)
      : inner_(std::move(inner)), timestamp_(timestamp) {}

  client::Attempt Call(const std::string& address, const v1::ClientRequest& request,
                       Duration timeout, OnResponse on_response) override {
    v1::ClientRequest routed = request;
    routed.mutable_routing()->set_read_at(timestamp_);
    return inner_->Call(address, routed, timeout, on_response);
  }

 private:
  const std::unique_ptr<client::Transport> inner_;
  const uint64_t timestamp_;
};

}  // namespace

Invocation::Invocation(GlobalFlags flags, std::ostream& out, std::ostream& err,
                       TransportFactory transports)
    : flags_(std::move(flags)),
      console_{out, err, FormatOf(flags_.format)},
      make_transport_(std::move(transports)) {}

Duration Invocation::timeout() const {
  return Duration::Seconds(flags_.timeout_s.value_or(kTimeoutSecondsDefault));
}

client::Client* Invocation::Connect(const ConnectOptions& options) {
  const absl::StatusOr<Target> target = ResolveTarget(options, flags_, console_);
  absl::StatusOr<std::optional<prod::ChannelTls>> tls =
      target.ok() ? TlsOf(*target) : target.status();
  // As with trust, a command with two targets applies the flags only if the context names nobody.
  const bool own_login = target.ok() && !options.cluster.empty() &&
                         (!target->login.user.empty() || !target->login.cert_file.empty());
  const absl::StatusOr<Credentials> credentials =
      tls.ok() ? LoadCredentials(own_login ? Login() : flags_.login, target->login, target->tls)
               : tls.status();
  if (!credentials.ok()) {
    // A config file's error has one line for each mistake.
    for (const absl::string_view line : absl::StrSplit(credentials.status().message(), '\n')) {
      PrintError(line, console_);
    }
    return nullptr;
  }
  if (tls->has_value()) {
    (*tls)->cert_pem = credentials->cert_pem;
    (*tls)->key_pem = credentials->key_pem;
  }
  client::ClientOptions client_options;
  client_options.user = credentials->user;
  client_options.password = credentials->password;
  client_options.addresses = target->addresses;
  client_options.cancellation = options.cancellation;
  client_options.timeout = options.timeout.value_or(timeout());
  if (options.long_running && !flags_.timeout_s.has_value()) {
    client_options.retry_for = client_options.timeout;
    client_options.timeout = Duration::Seconds(kTimeoutSecondsMax);
  }
  if (options.large_write && !flags_.timeout_s.has_value()) {
    client_options.retry_for = client_options.settle_for = client_options.timeout;
    client_options.timeout = Duration::Seconds(kWriteTimeoutSecondsDefault);
  }
  if (options.allows_batches) batches_.Attach(!flags_.timeout_s.has_value(), &client_options);
  std::vector<std::string>& addresses = client_options.addresses;
  absl::c_rotate(addresses,
                 addresses.begin() + static_cast<ptrdiff_t>(options.number % addresses.size()));
  if (!options.only_node.empty()) {
    client_options.addresses = {options.only_node};
    client_options.retry_for = Duration::Nanoseconds(1);
  }
  client_options.on_long_wait =
      [this, limit = options.timeout.value_or(timeout())](const v1::ErrorInfo& last) {
        PrintError(absl::StrCat("still trying, for up to ", limit.milliseconds() / 1000,
                                " s (--timeout): ", last.message()),
                   console_);
      };
  if (options.number != 0) client_options.on_long_wait = nullptr;
  std::unique_ptr<client::Transport> transport = make_transport_(*std::move(tls));
  if (options.read_at != 0) {
    transport = std::make_unique<ReadAtTransport>(std::move(transport), options.read_at);
  }
  transports_.push_back(std::move(transport));
  clients_.push_back(std::make_unique<client::Client>(client_options, transports_.back().get()));
  return clients_.back().get();
}

ExitCode Invocation::Admin(v1::AdminRequest request, v1::AdminResponse* response,
                           const ConnectOptions& options) {
  client::Client* const client = Connect(options);
  if (client == nullptr) return kUsage;
  absl::StatusOr<v1::AdminResponse> answer = client->Admin(std::move(request));
  if (!answer.ok()) return Report(answer.status(), console_);
  *response = *std::move(answer);
  return kOk;
}

}  // namespace graphdb::cli
