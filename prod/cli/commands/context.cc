#include "prod/cli/commands/context.h"

#include <filesystem>
#include <memory>
#include <string>

#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "nlohmann/json.hpp"
#include "prod/cli/contexts.h"
#include "prod/cli/invocation.h"
#include "prod/cli/login.h"
#include "prod/cli/table.h"
#include "prod/cli/target.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

Json ToJson(const std::string& name, const Context& context) {
  Json json = {{"name", name},
               {"address", context.address},
               {"ca_file", context.ca_file.empty() ? Json(nullptr) : Json(context.ca_file)}};
  const Login& login = context.login;
  for (const auto& [key, value] : {std::pair("user", login.user),
                                   {"password_file", login.password_file},
                                   {"cert_file", login.cert_file},
                                   {"key_file", login.key_file}}) {
    if (!value.empty()) json[key] = value;
  }
  return json;
}

std::string ToTable(const Contexts& contexts) {
  Table table({{"Name", 12}, {"Address", 0}, {"CA file", 0}});
  for (const auto& [name, context] : contexts) {
    table.AddRow({name, context.address, OrDash(context.ca_file)});
  }
  return table.ToString();
}

ExitCode Failed(const Invocation& call, const absl::Status& status) {
  return Fail(prod::ExitCodeOf(status), status.message(), call.console());
}

ExitCode PrintContext(const Invocation& call, const std::string& name, const Context& context) {
  if (call.json()) {
    PrintJson(ToJson(name, context), call.console());
  } else {
    call.console().out << ToTable({{name, context}});
  }
  return kOk;
}

absl::StatusOr<Context> ContextOfFlags(const GlobalFlags& flags) {
  if (flags.address.empty()) {
    return absl::InvalidArgumentError("context set needs --address HOST:PORT");
  }
  TargetInputs inputs;
  inputs.address_flag = flags.address;
  inputs.ca_flag = flags.ca_file;
  inputs.no_tls = flags.no_tls;
  GRAPHDB_ASSIGN_OR_RETURN(const Target target, ChooseTarget(inputs));
  Context context{absl::StrJoin(target.addresses, ","), ""};
  Login& login = context.login = flags.login;
  GRAPHDB_RETURN_IF_ERROR(CheckLoginFiles(login, target.tls));
  for (std::string* const file : {&login.password_file, &login.cert_file, &login.key_file}) {
    if (!file->empty()) *file = std::filesystem::absolute(*file);
  }
  if (target.ca_file.empty()) return context;
  GRAPHDB_RETURN_IF_ERROR(prod::ReadCertificateFile(target.ca_file).status());
  context.ca_file = std::filesystem::absolute(target.ca_file);
  return context;
}

ExitCode Set(const Invocation& call, const std::string& name) {
  if (const absl::Status valid = CheckContextName(name); !valid.ok()) return Failed(call, valid);
  const absl::StatusOr<Context> context = ContextOfFlags(call.flags());
  if (!context.ok()) return Failed(call, context.status());
  const absl::Status stored = UpdateContexts(ContextsPath(), [&](Contexts* contexts) {
    (*contexts)[name] = *context;
    return absl::OkStatus();
  });
  return stored.ok() ? PrintContext(call, name, *context) : Failed(call, stored);
}

ExitCode ListAll(const Invocation& call) {
  const absl::StatusOr<Contexts> contexts = LoadContexts(ContextsPath());
  if (!contexts.ok()) return Failed(call, contexts.status());
  if (!call.json()) {
    call.console().out << ToTable(*contexts);
    return kOk;
  }
  Json all = Json::array();
  for (const auto& [name, context] : *contexts) all.push_back(ToJson(name, context));
  PrintJson(all, call.console());
  return kOk;
}

ExitCode Show(const Invocation& call, const std::string& name) {
  const absl::StatusOr<Contexts> contexts = LoadContexts(ContextsPath());
  if (!contexts.ok()) return Failed(call, contexts.status());
  const auto found = contexts->find(name);
  if (found == contexts->end()) return Failed(call, NoSuchContext(*contexts, name));
  return PrintContext(call, name, found->second);
}

ExitCode Delete(const Invocation& call, const std::string& name) {
  const absl::Status deleted = UpdateContexts(ContextsPath(), [&](Contexts* contexts) {
    return contexts->erase(name) > 0 ? absl::OkStatus() : NoSuchContext(*contexts, name);
  });
  if (!deleted.ok()) return Failed(call, deleted);
  if (call.json()) {
    PrintJson({{"deleted", name}}, call.console());
  } else {
    call.console().out << "Deleted context " << name << ".\n";
  }
  return kOk;
}

}  // namespace

void AddContextCommands(CommandSet* set) {
  const auto name = std::make_shared<std::string>();
  const Option name_option{
      .name = "name", .help = "The name of the context", .value = name.get(), .required = true};
  set->AddGroup("context", "Name clusters for --cluster, --old, --new, --source and --target.");
  set->Add(
      {.name = "context set",
       .summary = "Store --address, --ca-file and the login flags under a name.",
       .details = "A context without a CA file connects without TLS. Contexts are stored in\n"
                  "$XDG_CONFIG_HOME/graphdb/contexts.yaml (default: ~/.config).",
       .examples = {"context set old --address 10.0.0.5:9000",
                    "context set new --address 10.0.1.10:9000,10.0.1.11:9000 --ca-file ca.crt"},
       .options = {name_option},
       .run = [name](Invocation& call) { return Set(call, *name); }});
  set->Add({.name = "context list",
            .summary = "List all contexts.",
            .examples = {"context list"},
            .run = ListAll});
  set->Add({.name = "context show",
            .summary = "Show one context.",
            .examples = {"context show old"},
            .options = {name_option},
            .run = [name](Invocation& call) { return Show(call, *name); }});
  set->Add({.name = "context delete",
            .summary = "Delete a context.",
            .examples = {"context delete old"},
            .options = {name_option},
            .run = [name](Invocation& call) { return Delete(call, *name); }});
}

}  // namespace graphdb::cli
