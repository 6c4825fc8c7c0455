// graphdb-write-proxy: the proxy of a live migration (docs/operating/write-proxy.md).
#include <sys/prctl.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/build_commit.h"
#include "core/base/program_version.h"
#include "prod/config/nearest.h"
#include "prod/config/proxy_config.h"
#include "prod/exit/exit_code.h"
#include "prod/proxy/proxy_server.h"
#include "prod/server/process_setup.h"

namespace graphdb::prod {
namespace {

constexpr char kProgram[] = "graphdb-write-proxy";
constexpr char kDescription[] =
    "Passes client requests to the primary of a live migration, and holds them during a\n"
    "cutover or rollback. It stores nothing, and several proxies may run at once.";
constexpr char kExamples[] = R"(
Examples:
  graphdb-write-proxy --listen 0.0.0.0:9100 --primary 10.0.0.5:9000 \
      --shadow 10.0.1.10:9000,10.0.1.11:9000,10.0.1.12:9000
  graphdb-write-proxy --config /etc/graphdb/write-proxy.yaml --check-config

A flag replaces the value in the config file. Without --config, --primary and
--shadow, the file is /etc/graphdb/write-proxy.yaml. TLS is set in the file.
Keep --primary and --shadow as they are after a cutover; the proxy follows it.
docs/operating/write-proxy.md describes every key.)";

struct Flags {
  config::ProxyFlags proxy;
  std::optional<std::string> config;
  bool check_config = false;
  bool version = false;
};

int Report(const absl::Status& status) {
  if (!status.ok()) {
    std::fprintf(stderr, "%s: %s\n", kProgram, std::string(status.message()).c_str());
  }
  return ExitCodeOf(status);
}

std::string UsageError(const CLI::App* app, const CLI::Error& error) {
  std::string hint;
  if (const std::vector<std::string> unknown = app->remaining(); !unknown.empty()) {
    std::vector<std::string> known;
    for (const CLI::Option* option : app->get_options()) known.push_back(option->get_name());
    const std::string word = unknown.front().substr(0, unknown.front().find('='));
    if (const std::optional<std::string> nearest = config::Nearest(word, known)) {
      hint = absl::StrCat("Did you mean '", *nearest, "'?\n");
    } else if (absl::StrContains(word, ':')) {
      hint = "Separate addresses with commas and no spaces.\n";
    }
  }
  return absl::StrCat(kProgram, ": ", absl::Utf8SafeCHexEscape(error.what()), "\n", hint, "Run '",
                      kProgram, " --help' for usage.\n");
}

void AddFlags(CLI::App& app, Flags* flags) {
  app.add_option("--listen", flags->proxy.listen, "Address on which clients reach the proxy")
      ->type_name("HOST:PORT");
  app.add_option("--bolt-listen", flags->proxy.bolt_listen,
                 "Address on which Neo4j's drivers reach the proxy (default: none)")
      ->type_name("HOST:PORT");
  app.add_option("--primary", flags->proxy.primary, "Client address of the old database")
      ->type_name("HOST:PORT");
  app.add_option("--shadow", flags->proxy.shadow, "Client addresses of the new cluster")
      ->type_name("HOST:PORT,...");
  app.add_option("--metrics-listen", flags->proxy.metrics_listen,
                 "Address of /metrics, /healthz and /readyz (default: off)")
      ->type_name("HOST:PORT");
  app.add_option("--config", flags->config, "Config file to read")->type_name("FILE");
  app.add_flag("--check-config", flags->check_config,
               "Check the settings and certificates, then exit");
  app.add_flag("--version", flags->version, "Print the version, then exit");
}

absl::StatusOr<config::ProxyConfig> LoadConfig(const Flags& flags) {
  const bool default_file = !flags.config.has_value() && !flags.proxy.primary.has_value() &&
                            !flags.proxy.shadow.has_value();
  if (!default_file) return config::LoadProxyConfig(flags.config, flags.proxy);
  absl::StatusOr<config::ProxyConfig> config =
      config::LoadProxyConfig(config::kProxyConfigPath, flags.proxy);
  if (!absl::IsNotFound(config.status())) return config;
  return absl::NotFoundError(absl::StrCat(config.status().message(),
                                          "; create it, or give --listen, --primary and --shadow"));
}

int Main(int argc, char** argv) {
  CLI::App app(kDescription, kProgram);
  app.failure_message(UsageError);
  app.footer(kExamples);
  Flags flags;
  AddFlags(app, &flags);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? kOk : kUsage;
  }
  if (flags.version) {
    std::printf("%s v%s\n", kProgram, kProgramVersion);
    std::fflush(stdout);
    std::fputs(BuildCommitLine().c_str(), stderr);
    return kOk;
  }
  const absl::StatusOr<config::ProxyConfig> config = LoadConfig(flags);
  if (!config.ok()) return Report(config.status());
  if (flags.check_config) {
    for (const std::string& warning : config->warnings) {
      std::fprintf(stderr, "%s: warning: %s\n", kProgram, warning.c_str());
    }
    const absl::Status checked = CheckProxy(*config);
    if (checked.ok()) std::fputs(config::Describe(*config).c_str(), stdout);
    return Report(checked);
  }
  BlockStopSignals();
  DisableDeadlockDetection();
  RaiseFileLimit();
  return Report(RunProxy(*config));
}

}  // namespace
}  // namespace graphdb::prod

int main(int argc, char** argv) {
  // Started from the single file, the process would be named after a memory file.
  prctl(PR_SET_NAME, graphdb::prod::kProgram);
  const int code = graphdb::prod::Main(argc, argv);
  std::fflush(nullptr);
  // Without static destructors: gRPC's threads and the signal thread still run.
  _exit(code);
}
