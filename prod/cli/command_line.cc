#include "prod/cli/command_line.h"

#include <CLI/CLI.hpp>
#include <map>
#include <memory>
#include <ostream>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/build_commit.h"
#include "core/base/escape.h"
#include "core/base/program_version.h"
#include "prod/config/nearest.h"

namespace graphdb::cli {
namespace {

constexpr char kProgram[] = "graphdb-cli";
constexpr int kHelpColumn = 28;

constexpr char kOverview[] = R"help(Examples:
  graphdb-cli cluster status
  graphdb-cli --address 10.0.1.11:9000 --ca-file ca.crt query "MATCH (n) RETURN count(n)"
  graphdb-cli snapshot create --help

The address comes from --cluster, --address, GRAPHDB_ADDRESS or the local config
file, in that order; the default is 127.0.0.1:9000. The CA certificate comes from
--ca-file, GRAPHDB_CA_FILE or the local config file.)help";

// Converts a number strictly: decimal only, and within the option's range.
template <typename Number>
void StoreNumber(const Option& option, const std::string& text, Number* out) {
  Number number = 0;
  bool valid = false;
  if constexpr (std::is_integral_v<Number>) {
    valid = absl::SimpleAtoi(text, &number);
  } else {
    valid = absl::SimpleAtod(text, &number) && std::isfinite(number);
  }
  std::string expected = std::is_integral_v<Number> ? "an integer" : "a number";
  if (option.range.has_value()) {
    const auto value = static_cast<double>(number);
    valid = valid && value >= option.range->min && value <= option.range->max;
    absl::StrAppendFormat(&expected, " from %.15g to %.15g", option.range->min, option.range->max);
  }
  if (!valid) {
    throw CLI::ValidationError(option.name, absl::StrCat("got '", text, "', expected ", expected));
  }
  *out = number;
}

CLI::Option* Declare(CLI::App* app, const Option& option) {
  if (bool* const* flag = std::get_if<bool*>(&option.value)) {
    return app->add_flag(option.name, **flag, option.help)->disable_flag_override();
  }
  CLI::Option* added = nullptr;
  if (auto* const* list = std::get_if<std::vector<std::string>*>(&option.value)) {
    added = app->add_option(option.name, **list, option.help);
    // Most flags take one value each time, because a positional argument may follow.
    if (absl::StartsWith(option.name, "-")) added->allow_extra_args(option.several);
  } else {
    const auto store = [option](const std::string& text) {
      if (auto* const* to = std::get_if<std::string*>(&option.value)) **to = text;
      if (auto* const* to = std::get_if<int64_t*>(&option.value)) StoreNumber(option, text, *to);
      if (auto* const* to = std::get_if<double*>(&option.value)) StoreNumber(option, text, *to);
    };
    added = app->add_option_function<std::string>(option.name, store, option.help);
  }
  const bool positional = !absl::StartsWith(option.name, "-");
  const bool unnamed = option.value_name.empty() && !positional;
  return added->type_name(unnamed ? "VALUE" : option.value_name)->required(option.required);
}

class Parser {
 public:
  Parser(const CommandSet& commands, std::ostream& out, std::ostream& err)
      : out_(out), err_(err), app_("Query and operate a GraphDB node or cluster.", kProgram) {
    app_.get_formatter()->column_width(kHelpColumn);
    app_.get_formatter()->label("REQUIRED", "(required)");
    app_.set_help_flag("-h,--help", "Show this help and exit");
    app_.set_version_flag("--version", absl::StrCat(kProgram, " ", kProgramVersion),
                          "Show the version and exit");
    app_.require_subcommand(0, 1);
    app_.fallthrough();
    app_.footer(kOverview);
    for (const Option& option : GlobalOptions({"table", "json"})) Declare(&app_, option);
    std::map<std::string, CLI::App*> by_name = {{"", &app_}};
    for (const Command& command : commands.commands()) {
      const size_t space = command.name.rfind(' ');
      const bool top = space == std::string::npos;
      CLI::App* const parent = by_name.at(top ? "" : command.name.substr(0, space));
      CLI::App* const app =
          parent->add_subcommand(command.name.substr(top ? 0 : space + 1), command.summary);
      app->require_subcommand(0, 1);
      app->footer(Footer(command, commands));
      for (const Option& option : command.options) Declare(app, option);
      by_name[command.name] = app;
      commands_[app] = &command;
    }
  }

  ParsedCommandLine Parse(const std::vector<std::string>& args) {
    try {
      app_.parse(std::vector<std::string>(args.rbegin(), args.rend()));
    } catch (const CLI::CallForHelp&) {
      out_ << Help();
      return {};
    } catch (const CLI::CallForVersion& version) {
      out_ << version.what() << "\n";
      err_ << BuildCommitLine();
      return {};
    } catch (const CLI::ParseError& error) {
      const std::vector<std::string> unknown = app_.remaining(true);
      return Usage(unknown.empty() ? error.what() : Unknown(unknown.front()));
    }
    const Command* const command = SelectedCommand();
    if (command == nullptr || command->run == nullptr) {
      err_ << kProgram << ": expected a command\n" << Help();
      return {.code = prod::kUsage, .flags = {}};
    }
    if (app_.count("--format") == 0) flags_.format = command->formats.front();
    if (!absl::c_linear_search(command->formats, flags_.format)) {
      return Usage(absl::StrCat("--format: got '", flags_.format, "', expected ",
                                absl::StrJoin(command->formats, " or ")));
    }
    if (app_.count("--cluster") > 0 && flags_.cluster.empty()) {
      return Usage("--cluster: got '', expected a context name or HOST:PORT");
    }
    if (app_.count("--config") > 0) flags_.config = config_;
    if (app_.count("--timeout") > 0) flags_.timeout_s = timeout_s_;
    return {.command = command, .flags = flags_};
  }

 private:
  std::vector<Option> GlobalOptions(const std::vector<std::string>& formats) {
    return {
        {"--address", "Node to connect to; separate several with commas", &flags_.address,
         "HOST:PORT"},
        {"--cluster", "Context (see `context set`) or HOST:PORT to connect to", &flags_.cluster,
         "NAME"},
        {"--ca-file", "CA certificate of the nodes, in PEM format", &flags_.ca_file, "FILE"},
        {"--no-tls", "Connect without TLS, even if the local config enables it", &flags_.no_tls},
        {"--user", "User to log in as (default: GRAPHDB_USER)", &flags_.login.user, "NAME"},
        {"--password-file", "File with the password (default: GRAPHDB_PASSWORD)",
         &flags_.login.password_file, "FILE"},
        {"--cert-file", "Client certificate to log in with", &flags_.login.cert_file, "FILE"},
        {"--key-file", "Private key of that certificate", &flags_.login.key_file, "FILE"},
        {"--config", "Local config file (default: /etc/graphdb/config.yaml)", &config_, "FILE"},
        {"--format",
         absl::StrCat(absl::StrJoin(formats, " or "), " (default: ", formats.front(), ")"),
         &flags_.format, "FORMAT"},
        {"--timeout",
         "Time limit (default: 30; 600 for exec, shell and CSV imports; none to read the whole "
         "graph)",
         &timeout_s_, "SECONDS", false, Option::Range{1, kTimeoutSecondsMax}}};
  }

  // A group shows the first example of each of its commands.
  std::string Footer(const Command& command, const CommandSet& commands) {
    std::string text = command.details.empty() ? "" : command.details + "\n\n";
    text += "Global options:\n";
    for (const Option& option : GlobalOptions(command.formats)) {
      absl::StrAppendFormat(&text, "  %-*s%s\n", kHelpColumn - 2,
                            absl::StrCat(option.name, " ", option.value_name), option.help);
    }
    std::vector<std::string> examples = command.examples;
    for (const Command& other : commands.commands()) {
      if (absl::StartsWith(other.name, command.name + " ") && !other.examples.empty()) {
        examples.push_back(other.examples.front());
      }
    }
    text += "\nExamples:";
    for (const std::string& example : examples) {
      const bool complete = absl::StrContains(example, kProgram);
      absl::StrAppend(&text, "\n  ", complete ? "" : "graphdb-cli ", example);
    }
    return text;
  }

  const CLI::App* SelectedApp() const {
    const CLI::App* app = &app_;
    while (!app->get_subcommands().empty()) app = app->get_subcommands().front();
    return app;
  }

  const Command* SelectedCommand() const {
    const auto found = commands_.find(SelectedApp());
    return found == commands_.end() ? nullptr : found->second;
  }

  // The program's name and the command words recognised so far.
  std::string SelectedPath() const {
    const Command* const command = SelectedCommand();
    return command == nullptr ? kProgram : absl::StrCat(kProgram, " ", command->name);
  }

  std::string Help() const {
    const std::string path = SelectedPath();
    const size_t space = path.rfind(' ');
    return SelectedApp()->help(space == std::string::npos ? "" : path.substr(0, space));
  }

  std::string UnknownOption(const std::string& name) const {
    std::vector<std::string> known;
    for (const CLI::App* app : {SelectedApp(), &app_}) {
      for (const CLI::Option* option : app->get_options()) known.push_back(option->get_name());
    }
    const std::optional<std::string> nearest = config::Nearest(name, known);
    return absl::StrCat("unknown option '", name, "'",
                        nearest.has_value() ? "; did you mean '" + *nearest + "'?" : "");
  }

  std::string Unknown(const std::string& word) const {
    if (absl::StartsWith(word, "-")) return UnknownOption(word.substr(0, word.find('=')));
    std::vector<std::string> known;
    for (const CLI::App* app : SelectedApp()->get_subcommands(nullptr)) {
      known.push_back(app->get_name());
    }
    if (known.empty()) return absl::StrCat("unexpected argument '", word, "'");
    std::vector<std::string> meant;
    if (const std::optional<std::string> nearest = config::Nearest(word, known)) {
      meant.push_back(absl::StrCat("'", SelectedPath(), " ", *nearest, "'"));
    }
    // The word may be right and its group missing or wrong, as in `graphdb-cli status`.
    for (const auto& [app, command] : commands_) {
      if (app->get_name() == word) meant.push_back("'graphdb-cli " + command->name + "'");
    }
    absl::c_sort(meant);
    return absl::StrCat(
        "unknown command '", word, "'",
        meant.empty() ? "" : "; did you mean " + absl::StrJoin(meant, " or ") + "?");
  }

  ParsedCommandLine Usage(const std::string& message) const {
    err_ << kProgram << ": " << EscapeControl(message) << "\nRun '" << SelectedPath()
         << " --help' for usage and examples.\n";
    return {.code = prod::kUsage, .flags = {}};
  }

  std::ostream& out_;
  std::ostream& err_;
  GlobalFlags flags_;
  std::string config_;
  int64_t timeout_s_ = 0;
  CLI::App app_;
  std::map<const CLI::App*, const Command*> commands_;
};

}  // namespace

ParsedCommandLine ParseCommandLine(const CommandSet& commands, const std::vector<std::string>& args,
                                   std::ostream& out, std::ostream& err) {
  return Parser(commands, out, err).Parse(args);
}

}  // namespace graphdb::cli
