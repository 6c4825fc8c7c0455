// Command: the declaration of one graphdb-cli command. Only command_line.cc knows the argument
// parser, which is slow to compile.
//
//   void AddExampleCommands(CommandSet* set) {
//     set->AddGroup("hold", "List and release holds.");
//     const auto id = std::make_shared<std::string>();
//     set->Add({.name = "hold release",
//               .summary = "Release a hold.",
//               .examples = {"hold release 5f0c"},
//               .options = {{.name = "id", .help = "The hold", .value = id.get(), .required =
//               true}}, .run = [id](Invocation& call) { return Release(call, *id); }});
//   }
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "prod/exit/exit_code.h"

namespace graphdb::cli {

class Invocation;

struct Option {
  struct Range {
    double min = 0;
    double max = 0;
  };

  std::string name;  // "--flag", or a plain word for a positional argument
  std::string help;
  // Receives the value; it is left unchanged if the option is absent. A bool is a flag without a
  // value. A vector is a repeatable flag, or all remaining positional arguments. The variable must
  // live as long as Command::run.
  std::variant<bool*, std::string*, std::vector<std::string>*, int64_t*, double*> value;
  std::string value_name = {};  // shown in the help, for example "FILE"
  bool required = false;
  std::optional<Range> range = {};  // of a number, inclusive
  bool several = false;             // a repeatable flag takes all the values that follow it
};

struct Command {
  std::string name;  // the words that select it, for example "snapshot create"
  std::string summary;
  std::string details = {};                // further lines for the command's own help
  std::vector<std::string> examples = {};  // without the program's name, unless they are pipelines
  std::vector<Option> options = {};
  // The values that --format accepts: "table", "json" or "jsonl". The first is the default.
  std::vector<std::string> formats = {"table", "json"};
  std::function<prod::ExitCode(Invocation&)> run = nullptr;  // null for a group
};

// A group or a command is added before the commands below it. The help lists them in this order.
class CommandSet {
 public:
  void AddGroup(std::string name, std::string summary) {
    Add({.name = std::move(name), .summary = std::move(summary)});
  }
  void Add(Command command) { commands_.push_back(std::move(command)); }
  const std::vector<Command>& commands() const { return commands_; }

 private:
  std::vector<Command> commands_;
};

}  // namespace graphdb::cli
