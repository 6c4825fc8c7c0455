// This is the only file of the simulator that includes CLI11, which is slow to compile.
#include "sim/tool/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/build_commit.h"
#include "core/base/nearest.h"
#include "core/base/program_version.h"
#include "core/base/status_macros.h"
#include "sim/tool/command_table.h"

namespace graphdb::sim {
namespace {

// `program`: the words before --help in the advice.
absl::Status Unknown(absl::string_view kind, absl::string_view word,
                     const std::vector<std::string>& known, absl::string_view program) {
  const std::optional<std::string> nearest = Nearest(word, known);
  return absl::InvalidArgumentError(
      absl::StrCat("unknown ", kind, " '", absl::Utf8SafeCEscape(word), "'; ",
                   nearest ? absl::StrCat("did you mean '", *nearest, "'?")
                           : absl::StrCat("see '", program, " --help'")));
}

absl::Status Unexpected(const CommandSpec& command, const std::string& word) {
  const std::string program = absl::StrCat("graphdb-sim ", command.name);
  if (!absl::StartsWith(word, "-")) {
    return absl::InvalidArgumentError(
        absl::StrCat("unexpected argument '", absl::Utf8SafeCEscape(word),
                     command.name == "test" ? "'; the command must follow --; see '" : "'; see '",
                     program, " --help'"));
  }
  std::vector<std::string> known = {"--help"};
  for (const OptionSpec& option : command.options) {
    if (!option.help.empty() && absl::StartsWith(option.name, "--")) known.push_back(option.name);
  }
  return Unknown("option", word.substr(0, word.find('=')), known, program);
}

void AddCommand(const CommandSpec& command, CLI::App* app, GivenOptions* given) {
  CLI::App* sub = app->add_subcommand(command.name, command.summary);
  sub->footer(command.footer)->allow_extras()->group("Commands");
  for (const OptionSpec& spec : command.options) {
    const bool flag = spec.value.empty() && absl::StartsWith(spec.name, "--");
    CLI::Option* option = nullptr;
    if (flag) {
      option = sub->add_flag(spec.name)->disable_flag_override();
    } else {
      option = sub->add_option(spec.name)->type_name(spec.value);
    }
    option->description(spec.help)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    option->each([given, flag, name = spec.name](const std::string& value) {
      given->push_back({name, flag ? "" : value});
    });
    if (spec.help.empty()) option->group("");  // hides it
  }
}

// CLI11 takes its arguments in reverse. It would read the word after "--name=" as the value, so
// the empty value becomes a word of its own.
std::vector<std::string> ForCli11(const std::vector<std::string>& args) {
  std::vector<std::string> words;
  for (const std::string& arg : args) {
    const bool empty_value = absl::StartsWith(arg, "--") && arg.find('=') == arg.size() - 1;
    words.push_back(empty_value ? arg.substr(0, arg.size() - 1) : arg);
    if (empty_value) words.emplace_back();
  }
  std::reverse(words.begin(), words.end());
  return words;
}

// `args` is not empty.
absl::StatusOr<CommandLine> Parse(const std::vector<std::string>& args) {
  const std::vector<CommandSpec> commands = Commands();
  CommandLine line;
  CLI::App app("Runs a GraphDB cluster in a deterministic simulation with injected faults.",
               "graphdb-sim");
  app.set_help_flag("-h,--help", "Print this help");
  app.set_version_flag("--version", absl::StrCat("graphdb-sim ", kProgramVersion),
                       "Print the version");
  app.require_subcommand(0, 1);
  app.get_formatter()->label("SUBCOMMAND", "COMMAND");
  std::vector<std::string> known = {"--help", "-h", "--version"};
  for (const CommandSpec& command : commands) {
    AddCommand(command, &app, &line.options);
    known.push_back(command.name);
  }
  app.footer(ProgramFooter());
  if (std::find(known.begin(), known.end(), args[0]) == known.end()) {
    return Unknown(absl::StartsWith(args[0], "-") ? "option" : "command", args[0], known,
                   "graphdb-sim");
  }
  // LINT-OK(exception): CLI11 reports by exceptions, and none leaves this function
  try {
    app.parse(ForCli11(args));
  } catch (const CLI::CallForHelp&) {  // LINT-OK(exception): as above
    line.text = app.help();
    return line;
  } catch (const CLI::CallForVersion& version) {  // LINT-OK(exception): as above
    line.text = absl::StrCat(version.what(), "\n");
    line.note = BuildCommitLine();
    return line;
  } catch (const CLI::ParseError& error) {  // LINT-OK(exception): as above
    const absl::string_view what = error.what();
    if (absl::EndsWith(what, " flag override")) {
      return absl::InvalidArgumentError(
          absl::StrCat("--", what.substr(0, what.find(' ')), " does not take a value"));
    }
    if (absl::EndsWith(what, " missing")) {
      return absl::InvalidArgumentError(absl::StrCat(args.back(), " requires a value"));
    }
    return absl::InvalidArgumentError(absl::Utf8SafeCEscape(what));
  }
  line.command = args[0];
  for (const CommandSpec& command : commands) {
    const std::vector<std::string> extras = app.get_subcommand(command.name)->remaining();
    if (!extras.empty()) return Unexpected(command, extras.front());
  }
  return line;
}

}  // namespace

absl::StatusOr<CommandLine> ParseCommandLine(std::vector<std::string> args) {
  if (args.empty()) return absl::InvalidArgumentError("no command given; see 'graphdb-sim --help'");
  if (args[0] == "help") {
    args.erase(args.begin());
    args.emplace_back("--help");
  }
  const auto between = args[0] == "diverge" || args[0] == "test"
                           ? std::find(args.begin(), args.end(), "--")
                           : args.end();
  GRAPHDB_ASSIGN_OR_RETURN(CommandLine line, Parse({args.begin(), between}));
  line.second_run = line.options;
  if (between == args.end() || !line.text.empty()) return line;
  if (args[0] == "test") {
    line.user_command.assign(between + 1, args.end());
    return line;
  }
  *between = args[0];
  GRAPHDB_ASSIGN_OR_RETURN(CommandLine second, Parse({between, args.end()}));
  line.text = std::move(second.text);
  line.second_run = std::move(second.options);
  return line;
}

}  // namespace graphdb::sim
